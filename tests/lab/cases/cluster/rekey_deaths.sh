# shellcheck shell=bash disable=SC2154
# a daemon, a node or all nodes die in the steps of a rekey, and it ends with the same keys everywhere
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh --create
# limit: 1500
. "$lab_home/lib/keys.sh"
. "$lab_home/lib/deaths.sh"
limit_s=180
# The stage of each step from OFFER to DROP; the sixth is between the file of Corosync and its reload.
stages=('"private"' '"begun":[2-7]' '"begun":[3-7]' '"begun":[4-7]' '"begun":[5-7]' '"switched"' '"begun":7')

rekey_until() { # NODE STAGE
	note "a rekey until $1 has $2"
	old=$(keys_of n1)
	# shellcheck disable=SC2016	# the node's shell expands it
	at_stage "$1" "$2" 'pkill -STOP -P $(cat /run/lab/clusterd.pid) -f agent-keys' &
	done_ ctl cluster rekey --yes --no-wait
	wait $!
}

add_on stays n1
for stage in "${stages[@]}"; do
	rekey_until n1 "$stage"
	kill_daemon n1
	keys_are_new "$old"
done
no_wrong_fence
may_fence n3
done_ ctl settings set fence.budget 64
for stage in "${stages[3]}" "${stages[5]}"; do
	rekey_until n3 "$stage"
	power_cycle n3
	keys_are_new "$old"
done

for later in nothing refusal; do
	note "a node is given up midway, and returns after the end; in between comes: $later"
	rekey_until n3 "${stages[5]}"
	lab kill n3
	until_true "n3 is away" lost_or_off n3
	has "the status" 'waiting for n3' "$(ctl status || true)"
	refused 1 'being replaced' ctl node add n4 --address 10.77.0.4
	done_ ctl node confirm-dead n3 --yes n3-is-off
	done_ ctl node set n3 gone=yes
	until_true "the others have finished" rekey_is_done
	has "the steps that are left" 'n3 dropped out midway' "$(ctl cluster rekey --status 2>&1)"
	if [[ $later == refusal ]]; then
		lab exec n2 mount --bind /bin/false /usr/sbin/corosync
		refused 1 'no key was replaced' ctl cluster rekey --yes
		lab exec n2 umount /usr/sbin/corosync
	fi
	boot_all
	until_true "n3 has caught up" has_no_stage n3
	equal "its keys" "$(keys_of n1)" "$(keys_of n3)"
done
done_ ctl vm migrate stays n3 --live
equal "boots of the guest" 1 "$(boots stays)"
no_wrong_fence
remove_vms

note "a blackout, after which the two nodes that return have different keys for Corosync"
allow_deaths
rekey_until n1 "${stages[5]}"
until_true "n2 has the new key" lab exec n2 grep -q switched /etc/clusterd/rekey.key
lab exec n1 /usr/bin/python3 -IS -c 'import json
stage = json.load(open("/etc/clusterd/rekey.key"))
open("/etc/corosync/authkey", "wb").write(bytes.fromhex(stage["old"]["authkey"]))'
for node in $(nodes); do lab kill "$node"; done
for node in n1 n2; do lab start $node; done
until_true "they have a quorum" open_on n1
boot_all
keys_are_new "$old"

note "a node that has lost the quorum in RESEAL tries the new key, and finds its way back"
rekey_until n2 "${stages[4]}"
until_true "n1 is in that step" lab exec n1 grep -qE "${stages[4]}" /etc/clusterd/rekey.key
lab kill n2
lab kill n3
until_true "n1 tries the new key" lab exec n1 grep -q switched /etc/clusterd/rekey.key
boot_all
keys_are_new "$old"
done_ ctl fence test n2
