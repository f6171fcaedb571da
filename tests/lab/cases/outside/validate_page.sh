# shellcheck shell=bash disable=SC2154
# the page of clusterctl validate --html in a browser
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# setup: extra
# limit: 900
need_programs chromium:chromium chromedriver:chromium-driver
done_ "$lab_home/page"
