# shellcheck shell=bash disable=SC2154
# a guest with its disk on a SAN's volume moves, and outlives an array that is away, and its node
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --lun-size 1024
# set: storage
# limit: 1800
. "$lab_home/lib/volumes.sh"
name=on-san

prepare_nodes n1 n2
add_volume data1
add_on_volume $name data1 n2
one_boot=$(boot $name)
is_confined $name n2

note "it moves as on any storage that libvirt knows to be shared"
done_ ctl vm migrate $name n1 --live
equal "owner" n1 "$(owner $name)"
is_confined $name n1
writes_on $name data1 n1
never_unsafe

note "the array is away for all nodes, for as long as controllers need to change"
outlives $name data1 30
no_disk_errors $name
equal "its boot" "$one_boot" "$(boot $name)"

note "its node loses its power: it starts on the other one, and finds what it had written"
may_fence n1
via=n2
# shellcheck disable=SC2016	# the guest's shell reads it
ask_guest $name '^written' 'echo mark | dd of=/dev/vda bs=4096 seek=256 conv=sync,fsync && echo writ""ten'
before=$(ticks $name)
lab kill n1
until_true "$name ticks on n2" ticked_on $name n2 "$before"
is_confined $name n2
equal "what it wrote last" mark "$(block_of $name data1 n2 256)"
writes_on $name data1 n2
lab start n1
until_true "both are up" all_up
until_true "n1 reaches the volume again" access_is data1 n1 direct
remove_volume data1 $name
