# shellcheck shell=bash disable=SC2154
# balance --now and consolidate --now: what they say they would do, they do
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
on() { ctl vm list --json | field "sum(vm['owner_name'] == '$1' for vm in d)"; }
moves() { ctl "$1" --json | field "len(d['moves'])"; }
is_even() { (($(on n1) && $(on n2) && $(on n3))); }
is_narrow() { (($(on n1) == 0 || $(on n2) == 0 || $(on n3) == 0)); }

tell_own_load n1 n2 n3
for name in carry-a carry-b carry-c; do
	guest_mib=256 add_on $name n1
done
(($(moves balance) > 0)) || fail "three VMs on one of three nodes are even: $(ctl balance)"
equal "VMs on n1 after a look" 3 "$(on n1)"
done_ ctl balance --now
is_even || fail "it was to be even: $(ctl vm list)"
has "what is left to do" 'othing' "$(ctl balance)"

(($(moves consolidate) > 0)) || fail "three small VMs need three nodes: $(ctl consolidate)"
done_ ctl consolidate --now
is_narrow || fail "a node was to be empty: $(ctl vm list)"
for name in carry-a carry-b carry-c; do
	ticks_on $name
	equal "boots of $name" 1 "$(boots $name)"
done
