# shellcheck shell=bash disable=SC2154
# the random administrator repeats the steps by which it has found faults, in a lab of its own
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 600
[[ -e /dev/loop-control ]] || skip "this machine has no loop devices"
"$lab_home/administer" --replay "$lab_home/lib/admin/found.json" --shrink 0 --patience 60 --output "$scratch/findings" 2>&1 |
	tee "$scratch/administer" || fail "$(sed -n 's/.*FAILED //p' "$scratch/administer" | head -n 1)"
