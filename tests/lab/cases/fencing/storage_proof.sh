# shellcheck shell=bash disable=SC2154
# a node out of the network, whose power device is silent, too: its guest starts elsewhere, for it can write no more
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm --cpu n1=EPYC --cpu n2=Westmere --cpu n3=Skylake-Server --storage=lio --lun-size 384 --token 20000
# set: machines
# limit: 2400
. "$lab_home/lib/volumes.sh"
name=on-lun
elsewhere() { ticked_on $name n1 "$count" || ticked_on $name n2 "$count"; }
refused_by_lun() { lab exec n3 dmesg | grep -i 'reservation conflict'; }

prepare_nodes n1 n2 n3
add_volume data1
# shellcheck disable=SC2016	# the node's shell expands it
is_unwatched() { lab exec n1 sh -c 'cd /run/udev && ! [ -L "watch/b$(cat /sys/block/sda/dev)" ] && ! [ -e queue ]'; }
until_true "udev no longer examines the LUN after each heartbeat" is_unwatched
add_on_volume $name data1 n3

note "n3 is alone, and lives"
may_fence n3
lab bmc n3 cut
count=$(ticks $name)
lab cut n3
until_true "n3 is cut off" happened volume.cut-off volume=data1 node=n3
until_true "$name ticks elsewhere" elsewhere
before volume.cut-off volume=data1 node=n3 -- vm.runs-on "vm $name" 'node~^n[12]$'
until_true "n3 has ended its own" no_qemu n3 $name
until_true "the array has refused what it wrote" refused_by_lun
equal "proofs of death" 0 "$(count_events fence.proven-off)"

note "it comes back, and gets the volume when it has booted"
lab bmc n3 join
lab join n3
power_cycle n3
until_true "n3 reaches it again" access_is data1 n3 direct
remove_volume data1 $name
