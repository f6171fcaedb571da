# shellcheck shell=bash disable=SC2154
# the destination falls silent while local disks are copied, and the guest goes on writing
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
# limit: 400
. "$lab_home/lib/local_disks.sh"
name=stepper
images=/var/lib/local-images
is_copying() { [[ $(lab exec n1 virsh blockjob $name vda 2>&1) == *%* ]]; }
has_stayed() { [[ $(vm_of $name '[c["step"] for c in d["carries"]] == ["stayed"]') == true ]]; }
may_fence n2
add_with_local_disks n1

done_ ctl settings set migration.bandwidth_mib_s 1
until_true "it begins to move" ctl vm migrate $name n2 --with-disks --no-wait
until_true "its disks are copied" is_copying
lab cut n2
until_true "the copy is given up" has_stayed
steps_on
# libvirt notices the silence later than the cluster does.
always 15 "it stays where it is" runs_on $name n1
steps_on

note "the node is back, and takes the VM after all"
done_ ctl settings set migration.bandwidth_mib_s 0
lab join n2
lab start n2
until_true "all are up" all_up
one_copy_on n1
until_true "it moves" ctl vm migrate $name n2 --with-disks
steps_on
one_copy_on n2
check_by_boot $name
remove_local_disks
