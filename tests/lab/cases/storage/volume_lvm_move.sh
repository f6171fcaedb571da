# shellcheck shell=bash disable=SC2154
# the disk of a running guest moves from a logical volume to a file, and back
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --luns 2 --lun-size 1024
# set: storage
# limit: 1800
. "$lab_home/lib/volumes.sh"
name=moves-off-lvm
disks() { ctl volume show data1 --json | field '" ".join(k["name"] + "=" + k["state"] for k in d["disks"])'; }
has_disks() { [[ $(disks) == "$1" ]]; }
its_disk() { vm_of $name '" ".join(d["essence"]["disks"][0][k] for k in ("kind", "format"))'; }

prepare_nodes n1 n2
add_volume data1 --driver lvm
add_on_volume $name data1 n1
one_boot=$(boot $name)
ask_guest $name '^written' 'echo mark | dd of=/dev/vda bs=4096 seek=256 conv=sync,fsync && echo writ""ten'

done_ ctl vm disk move $name vda shared --format qcow2 --timeout 600s
equal "its disk" "file qcow2" "$(its_disk)"
until_true "its logical volume is gone" has_disks ''
refused 1 "omit --format" ctl vm disk move $name vda data1 --format qcow2

done_ ctl vm disk move $name vda data1 --timeout 600s
equal "its disk" "block raw" "$(its_disk)"
equal "its files" "" "$(find "$lab_dir/shared/$name" -type f)"
equal "what it wrote before" mark "$(block_of $name data1 n2 256)"
writes_on $name data1 n1
done_ ctl vm migrate $name n2 --live
writes_on $name data1 n2
equal "its boot" "$one_boot" "$(boot $name)"
equal "changes by other tools" 0 "$(count_events vm.change-adopted,vm.changed-outside)"
remove_volume data1 $name
