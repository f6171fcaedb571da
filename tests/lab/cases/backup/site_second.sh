# shellcheck shell=bash disable=SC2154,SC2034
# a VM is sent and switched in both directions between this version and a second site that has the second release
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# lab: fresh -n 2 --far 1
# build: second
# limit: 900
far_level=2
. "$lab_home/lib/released_site.sh"
