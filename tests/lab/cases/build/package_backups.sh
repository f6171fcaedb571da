# shellcheck shell=bash disable=SC2154
# servers with systemd and the packages send backups to a vault and a second site
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# setup: packages
# limit: 600
. "$lab_home/lib/packages.sh"
package_test backups
