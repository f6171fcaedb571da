# shellcheck shell=bash disable=SC2154
# a node is switched off and on by its fence device, to see that this works: nobody misses it
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 480
# validate exits with 1 if a check fails.
switched() {
	{ ctl validate fencing --json || true; } |
		field "[c['result'] + ' ' + c['detail'] for c in d['checks'] if c['check'] == 'fencing.switched'][0]"
}
boot_of() { lab exec n3 cat /proc/sys/kernel/random/boot_id; }
has_booted_twice() { (($(boots rehearsal) == 2)); }
add_on rehearsal n2
first_event=$(last_event)

note "not while something could be lost"
refused 1 'clusterctl node drain n3' ctl validate fencing --switch n3 --yes n3
refused 1 'run this on another node' ctl_on n3 validate fencing --switch n3 --yes n3
refused 1 '--yes n3 to confirm without a prompt' ctl validate fencing --switch n3
done_ ctl node drain n3
done_ ctl disarm --for 10m
refused 1 'arm it first' ctl validate fencing --switch n3 --yes n3
done_ ctl arm

note "n3 is switched off, is seen to be gone, and comes back"
boot=$(boot_of)
done_ ctl validate fencing --switch n3 --yes n3
equal "n3" up "$(node_of n3 'd["state"]')"
differ "the boot of n3" "$boot" "$(boot_of)"
before power-test.begun 'node n3' device=bmc-n3 -- fence.proven-off 'node n3'
before fence.proven-off 'node n3' -- incident.power-on 'node n3' device=bmc-n3
before incident.power-on 'node n3' device=bmc-n3 -- power-test.good 'node n3' device=bmc-n3
equal "fencings" 0 "$(count_events fence.begun)"
equal "how often it was called lost" 0 "$(count_events node.lost 'node n3')"
has "what is on record" '^pass n3: bmc-n3 20' "$(switched)"

note "the node that gave the order dies before n3 is on again"
ctl_on n2 validate fencing --switch n3 --yes n3 >"$scratch/switch.log" 2>&1 &
until_true "n3 is off" node_is n3 off
lab service n2 kill clusterd
until_true "n3 is up" node_is n3 up
until_true "no operation is in progress" nothing_under_way
equal "boots of the guest" 1 "$(boots rehearsal)"

note "its device is that of n2: that one goes off, comes back, and the device is used no more"
parameters=$(ctl fence list --json | field \
	'" ".join(p["key"] + "=" + p["value"] for f in d if f["name"] == "bmc-n2" for p in f["params"])')
done_ ctl fence remove bmc-n2
done_ ctl fence remove bmc-n3
# shellcheck disable=SC2086
done_ ctl fence add bmc-n3 fence_ipmilan --node n3 --secret-stdin $parameters <<<"password=test"
boot=$(boot_of)
refused 1 'controls another machine, which is on again' ctl validate fencing --switch n3 --yes n3
until_true "n2 is up" node_is n2 up
until_true "no operation is in progress" nothing_under_way
equal "the boot of n3" "$boot" "$(boot_of)"
refused 1 'it controls another machine, not n3' ctl fence test bmc-n3 n3
has "what is on record" '^fail n3: bmc-n3' "$(switched)"
until_true "the guest has booted anew" has_booted_twice
done_ ctl node resume n3
