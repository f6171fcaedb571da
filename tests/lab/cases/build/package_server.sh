# shellcheck shell=bash disable=SC2154
# the packages on a server with systemd: installed, upgraded from the last release below a running guest, removed
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# setup: packages
# build: last
# limit: 600
. "$lab_home/lib/packages.sh"
if find_released_packages; then
	package_test run "$released_packages"
else
	package_test run
	skip "it has passed, but without the upgrade from the last release, which this clone lacks"
fi
