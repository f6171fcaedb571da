# shellcheck shell=bash disable=SC2154
# an lvm volume: a disk grows under its guest, a copy of the LUN opens beside it, and it opens again once removed
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --luns 2 --lun-size 1024
# set: storage
# limit: 2400
. "$lab_home/lib/volumes.sh"
. "$lab_home/lib/existing.sh"
name=grows-on-lvm

prepare_nodes n1 n2
add_volume data1 --driver lvm
add_on_volume $name data1 n1
guest_writes $name 256 early

note "its disk grows while it runs, and has nothing of what the LUN held there"
# The first disk ends 25 MiB into the LUN.
head -c 32M /dev/urandom | dd of="$lab_dir/array/lun1" bs=1M seek=25 conv=notrunc status=none
done_ ctl vm disk grow $name vda +8M --timeout 600s
# shellcheck disable=SC2016	# the guest's shell expands it
ask_guest $name '^new-.*' \
	'echo new-$(cat /sys/block/vda/size)-$(dd if=/dev/vda bs=1M skip=16 2>/dev/null | tr -d "\000" | wc -c)'
equal "its sectors, and new bytes that are not 0" new-49152-0 "$answer"
equal "its bytes on the other node" $((24 << 20)) \
	"$(lab exec n2 blockdev --getsize64 /clusterstorage/data1/$name/vda.raw)"
writes_on $name data1 n2

note "its portals change, and come back"
refused 1 'currently uses the portals' ctl volume set data1 "portals=${array_portals%%:*}:3261" --timeout 600s
done_ ctl volume set data1 "portals=${array_portals%,*}" --timeout 600s
until_true "n1 names the other one" volume_reports data1 n1 lun.former-portal "portal=${array_portals#*,}"
writes_on $name data1 n2
done_ ctl volume set data1 "portals=$array_portals" --timeout 600s
until_true "n1 has nothing to tell" has_full_access data1 n1

copy_opens_beside $name lvm
removed_opens_again $name lvm
