# shellcheck shell=bash disable=SC2154
# a disk moves from a node's own file to a volume, while its guest writes faster than the copy goes; and off a full volume
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
# limit: 900
. "$lab_home/lib/steps.sh"
name=stepper
write_vdb() { # FROM MIB
	lab exec n1 virsh qemu-monitor-command $name --hmp \
		"qemu-io -d /machine/peripheral/virtio-disk1/virtio-backend \"write -P 7 $1M $2M\""
}
is_over() { [[ $(vm_of $name 'not d["op"]') == true ]]; }
is_over_while_written() { write_vdb 8 24 >/dev/null && is_over; }
is_stopped() { [[ $(vm_of $name 'd["seen_reason"]') == nospace ]]; }

add_second_volume
add_stepping $name
done_ ctl vm set $name owners=n1
done_ lab exec n1 qemu-img create -q -f qcow2 /var/own.qcow2 32M
done_ lab exec n1 env EDITOR="sed -i s,/clusterstorage/$name/vdb.qcow2,/var/own.qcow2," TMPDIR="$scratch" \
	"$LAB_BUILD/clusterctl/clusterctl" vm edit $name
done_ ctl vm start $name
steps_on

note "the guest outruns the copy"
write_vdb 8 24
has "the plan" "will not be deleted" "$(ctl vm disk move $name vdb second --plan 2>&1)"
done_ ctl vm disk move $name vdb second --rate 1M --no-wait
until_true "it has moved" is_over_while_written
has "its disk" "^/var/second/" "$(disk_of $name vdb)"
done_ lab exec n1 test -s /var/own.qcow2
equal "events about the old file" 1 "$(count_events disk-move.image-stays)"
done_ ctl vm set $name owners=n2
check_by_boot $name
equal "its node" n2 "$(owner $name)"

note "a guest that a full volume has stopped goes on when its disk has left that"
lab exec n2 bash -c 'mkdir /var/small && mount -t tmpfs -o size=40m small /var/small'
via=n2
done_ ctl volume add small dir:/var/small --declared-shared --no-wait
is_warned_of() { [[ $(ctl vm disk move $name vda small --plan 2>&1) == *"no longer be able to run on n1, n3, where"* ]]; }
until_true "the plan says that the other nodes lack it" is_warned_of
until_true "it is on the small volume" ctl vm disk move $name vda small --format qcow2
lab exec n2 bash -c 'head -c 64M /dev/zero >/var/small/filler' 2>/dev/null || true
until_true "it stands still for want of room" is_stopped
done_ ctl vm disk move $name vda shared
steps_on
check_by_boot $name
