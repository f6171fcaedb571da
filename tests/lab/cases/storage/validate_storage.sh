# shellcheck shell=bash disable=SC2154
# clusterctl validate storage finds what is wrong with an array, and tries out an empty LUN while a volume is in use
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage --luns 2
# set: storage
# limit: 1800
. "$lab_home/lib/volumes.sh"
place=/clusterstorage/data1

# Prints a check's result and nodes, such as "fail n1 n2". The exit status of validate does not matter here.
result() { # CHECK [OPTION...]
	{ ctl validate storage --json "${@:2}" || true; } |
		field "[c['result'] + ' ' + ' '.join(c['nodes']) for c in d['checks'] if c['check'] == 'storage.$1'][0]"
}
is_result() { # CHECK RESULT
	local seen
	seen=$(result "$1") && echo "$seen" && [[ $seen == "$2" ]]
}
on_disks() { # NODE ATTRIBUTE VALUE: of each path of the volume
	# shellcheck disable=SC2016	# the node's shell expands it
	done_ lab exec "$1" sh -c 'for disk in /sys/block/sd*; do
		[ "$(cat $disk/device/wwid)" != "$0" ] || echo "$2" >$disk/$1; done' "$wwid" "$2" "$3"
}
keys_on() { lab exec n1 sg_persist --in --read-keys --device="$1" | grep -c '^ *0x' || true; }

prepare_nodes n1 n2
add_volume data1
wwid=$(ctl volume show data1 --json | field 'd["wwid"]')
other=$(lab exec n1 sh -c 'cat /sys/block/sd*/device/wwid' | sort -u | grep -vxF "$wwid")
disk=/dev/$(lab exec n1 sh -c "grep -lxF '$other' /sys/block/sd*/device/wwid" | head -1 | cut -d / -f 4)

note "an array that is well, but for what tgt really lacks"
until_true "multipathd knows the keys of both nodes" is_result state "pass "
# The speed of an emulated machine is unpredictable.
{ ctl validate storage --json || true; } >"$scratch/well.json"
equal "alarms" "storage.abort" \
	"$(field "' '.join(c['check'] for c in d['checks'] if c['result'] in ('warn', 'fail') and
		c['check'] != 'storage.slow')" <"$scratch/well.json")"

note "n2 writes to the volume meanwhile"
done_ lab exec n2 sh -c "while [ ! -e $place/enough ]; do
	dd if=/dev/zero of=$place/written bs=64k count=4 oflag=direct 2>/dev/null || exit 1; sleep 0.3; done" &
writer=$!

note "the volume has each node as its owner, and then the first one again"
owner_of() { ctl volume show data1 --json | field 'd["owner_name"]'; }
had=$(owner_of)
equal "what came of it" "pass " "$(result owners --move-owners)"
equal "the owner" "$had" "$(owner_of)"
for node in n1 n2; do
	happened volume.owner-why volume=data1 node=$node reason:volume.as-asked || fail "$node was not the owner"
done
ctl validate storage --move-owners >"$scratch/moves" 2>&1 &
test=$!
other_owner() { [[ $(owner_of) != "$had" ]]; }
until_true "it has begun once more" other_owner
done_ lab exec "$via" pkill -KILL -x clusterctl
wait $test || true
differ "the owner, if that is cut off" "" "$(owner_of)"

note "two nodes try out the empty LUN"
equal "what came of it" "pass " "$(result reservations --device "$other")"
done_ lab exec n1 touch $place/enough
wait $writer || fail "a write of n2 to the volume failed"
equal "keys that are left" 0 "$(keys_on "$disk")"

note "a test that was cut off is tidied up by the next one"
ctl validate storage --device "$other" >"$scratch/cut-off" 2>&1 &
test=$!
has_keys() { (($(keys_on "$disk") > 0)); }
until_true "it has begun" has_keys
done_ lab exec "$via" pkill -KILL -x clusterctl
wait $test || true
equal "what came of the next one" "pass " "$(result reservations --device "$other")"
equal "keys that are left" 0 "$(keys_on "$disk")"

note "what is not to be tried out is left alone: the volume, and a LUN with the key of another cluster"
refused 1 'is the LUN of volume data1' ctl validate storage --device "$wwid"
done_ lab exec n1 sg_persist --out --register-ignore --param-sark=0xbad "$disk"
refused 1 'something else has registered the key 0x0000000000000bad' ctl validate storage --device "$other"
equal "keys that are left" 1 "$(keys_on "$disk")"
done_ lab exec n1 sg_persist --out --register-ignore --param-sark=0 "$disk"

note "faults: a path that is cut, a node that knows of no cache, other timers"
on_disks n2 queue/write_cache "write through"
on_disks n2 device/timeout 99
lab cut-storage n2 2
until_true "the path is missed" is_result paths "warn n2"
# With two nodes, the check cannot tell which one is right.
equal "the cache" "fail n1 n2" "$(result cache)"
equal "the timers" "warn n1 n2" "$(result timers)"

note "n2 is told another name for the volume's LUN; nobody is cut off meanwhile"
done_ ctl disarm --for 30m --reason 'a name that is wrong'
# shellcheck disable=SC2016	# the node's shell expands it
done_ lab exec n2 sh -c 'echo "$0" >/run/wwid; for file in $(grep -lxF "$1" /sys/block/sd*/device/wwid); do
	mount --bind /run/wwid $file; done' naa.60000000000000000e00000000010001 "$wwid"
equal "who sees another LUN" "fail n2" "$(result luns)"
done_ lab exec n2 sh -c 'grep -o "/sys/[^ ]*/wwid" /proc/mounts | xargs umount'
until_true "n2 sees it again" access_is data1 n2 direct
done_ ctl arm

note "mended"
lab join-storage n2 2
on_disks n2 queue/write_cache "write back"
on_disks n2 device/timeout 30
until_true "the path is back" is_result paths "pass "
equal "the cache" "pass " "$(result cache)"
done_ ctl volume offline data1 --timeout 900s
done_ ctl volume remove data1 --yes

note "an array that says it has cut a node off, and has not"
for node in n1 n2; do
	lab exec $node sh -c "setsid python3 -I $lab_home/lib/no_preempt.py ${array_portals%,*} >/run/no_preempt 2>&1 &"
	until_true "it is in the way of $node" lab exec $node grep -q ready /run/no_preempt
	# clusterd stays logged in for the LUN that it has not got.
	done_ lab exec $node sh -c "iscsiadm -m node -T $array_iqn --logout &&
		iscsiadm -m node -T $array_iqn -p 127.0.0.1:3260 -o new &&
		iscsiadm -m node -T $array_iqn -p 127.0.0.1:3260 --login"
done
has "what was found" 'n. cannot cut off the other node: .*the array reported success, but the command had no effect' \
	"$(ctl validate storage --device "$other" || true)"
