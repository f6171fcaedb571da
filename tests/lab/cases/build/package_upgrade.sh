# shellcheck shell=bash disable=SC2154
# three servers install the last release with apt, and upgrade themselves while guests run
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# setup: packages
# build: last
# limit: 900
. "$lab_home/lib/packages.sh"
find_released_packages || skip "this clone lacks the last release"
package_test upgrade "$released_packages"
