# shellcheck shell=bash disable=SC2154
# a node that is too busy for a while: what is recommended, and a VM that leaves it by itself
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: core
# alone: it measures the load of guests
# limit: 900

# The limit is between what one of them does at most and what both do. It follows their load, which is that of
# their boots at first, and depends on the machine.
with_limit() { # COMMAND...
	local peak both percent
	! "$@" || return 0
	read -r peak both < <(ctl vm list --json |
		field '"%d %d" % (max(v["load"]["peak"] for v in d), sum(v["load"]["cpu"] for v in d))') || return 1
	percent=$(((peak + both) / 2 / (10 * cpus)))
	echo "one: $peak, both: $both thousandths of a CPU; the limit is $percent %"
	if ((4 * peak < 3 * both)) && [[ $(ctl settings get balance.high_percent) != "$percent" ]]; then
		ctl settings set balance.high_percent 100
		ctl settings set balance.low_percent $percent
		ctl settings set balance.high_percent $percent
	fi
	sleep 1
	return 1
}
has_left() { ! runs_on busy-a n1 || ! runs_on busy-b n1; }

tell_own_load n1 n2 n3
set_for_now balance.mode recommend
set_for_now balance.window_s 10
set_for_now balance.wait_percent 100
guest_mib=256 guest_options="tick.dirty_mb_s=1000 tick.wss_mb=32" add_on busy-a n1
guest_mib=256 guest_options="tick.dirty_mb_s=1000 tick.wss_mb=32" add_on busy-b n1
set_for_now balance.low_percent 1
set_for_now balance.high_percent 100
cpus=$(node_of n1 'd["facts"]["cpus"]')
limit_s=300 until_true "it is recommended" with_limit happened vm.advice
runs_on busy-a n1 && runs_on busy-b n1 || fail "one of them was moved without leave"

note "and done, if that is set"
set_for_now balance.mode automatic
limit_s=300 until_true "one of them has left n1" with_limit has_left
until_true "busy-a has arrived" settled busy-a
until_true "busy-b has arrived" settled busy-b
ticks_on busy-a
ticks_on busy-b
equal "migrations for that" 1 "$(count_events vm.migrates-live,vm.migrates-quick by:vm.balance,why:balance.busy,node=n1)"
