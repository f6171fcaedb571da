# shellcheck shell=bash disable=SC2154
# the web console in a browser while its daemon restarts, another node dies, and then its own
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# shellcheck disable=SC1091
. "$lab_home/lib/console.sh"

may_fence n1 n3
add_on web1 n3
add_on db1 n3

in_browser failures

lab start n1
until_true "n1 has a quorum" open_on n1
lab start n3
until_true "all are up" all_up
done_ ctl node resume n2
