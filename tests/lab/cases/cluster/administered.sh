# shellcheck shell=bash disable=SC2154
# the random administrator repeats the steps by which it has found faults, in a lab of its own
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 600
. "$lab_home/lib/administer.sh"
administer --replay "$lab_home/lib/admin/found.json"
administer --replay "$lab_home/lib/admin/found-sites.json"
