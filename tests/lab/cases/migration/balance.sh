# shellcheck shell=bash disable=SC2154
# a node that is too busy for a while: what is recommended, and a VM that leaves it by itself
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: core
# alone: it measures the load of guests
# limit: 900
#
# The case derives the limit for a busy node from the load of two guests that never rest.
load_of() { ctl vm show "$1" --json | field "d['load'] and d['load']['$2'] or 0"; }
is_known() { (($(load_of "$1" cpu) > 0)); }
has_left() { ! runs_on busy-a n1 || ! runs_on busy-b n1; }

tell_own_load n1 n2 n3
set_for_now balance.mode recommend
set_for_now balance.window_s 10
guest_mib=256 guest_options="tick.dirty_mb_s=1000 tick.wss_mb=32" add_on busy-a n1
guest_mib=256 guest_options="tick.dirty_mb_s=1000 tick.wss_mb=32" add_on busy-b n1
until_true "how busy busy-a is, is known" is_known busy-a
until_true "how busy busy-b is, is known" is_known busy-b

note "between what one of them does at most, and what both do, in percent of two processors"
peak=$(($(load_of busy-a peak) > $(load_of busy-b peak) ? $(load_of busy-a peak) : $(load_of busy-b peak)))
both=$(($(load_of busy-a cpu) + $(load_of busy-b cpu)))
low=$(((peak + both) / 2 / 20))
note "one: $peak, both: $both thousandths of a processor; the limit is $low %"
set_for_now balance.low_percent $low
set_for_now balance.high_percent $low
until_true "it is recommended" happened vm.advice
runs_on busy-a n1 && runs_on busy-b n1 || fail "one of them was moved without leave"

note "and done, if that is set"
set_for_now balance.mode automatic
until_true "one of them has left n1" has_left
until_true "busy-a has arrived" settled busy-a
until_true "busy-b has arrived" settled busy-b
ticks_on busy-a
ticks_on busy-b
equal "migrations for that" 1 "$(count_events vm.migrates-live,vm.migrates-quick by:vm.balance,why:balance.busy,node=n1)"
