# shellcheck shell=bash disable=SC2154
# tools/repository publishes packages that apt accepts
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# setup: packages
# limit: 400
. "$lab_home/lib/packages.sh"
package_test repository
