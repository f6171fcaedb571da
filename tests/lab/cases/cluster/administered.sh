# shellcheck shell=bash disable=SC2154
# the random administrator repeats the steps by which it has found faults, in labs of its own
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 1200
. "$lab_home/lib/administer.sh"
for script in "$lab_home"/lib/admin/found*.json; do
	administer --replay "$script"
done
