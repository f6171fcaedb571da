# shellcheck shell=bash disable=SC2154
# servers with systemd and the packages form a cluster
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# setup: packages
# limit: 600
. "$lab_home/lib/packages.sh"
package_test cluster
