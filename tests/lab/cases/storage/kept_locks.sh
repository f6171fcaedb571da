# shellcheck shell=bash disable=SC2154
# a node is cut off, but its kernel keeps the locks of GFS2: it is emptied and powered off, and the guest restarts
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --lun-size 384 --token 20000 --unconfined
# set: storage
# limit: 2400
. "$lab_home/lib/volumes.sh"

prepare_nodes n1 n2
add_volume data1
add_on_volume held data1 n2
add_on bystander n2 --set max_blackout=60s

note "GFS2 on n2 can neither write nor fail, so it never withdraws"
may_fence n2
before=$(ticks held)
done_ lab exec n2 dmsetup suspend --nolockfs --noflush "$(lab exec n2 findmnt -no SOURCE /clusterstorage/data1)"
lab cut-storage n2
until_true "it is cut off" happened volume.cut-off volume=data1 node=n2
until_true "it is to be powered off" happened stranded.locks-begun "node n2" volume=data1
until_true "held ticks on n1" ticked_on held n1 "$before"
before fence.begun "node n2" -- vm.runs-on "vm held" node=n1
equal "owner of the bystander" n1 "$(owner bystander)"
equal "boots of the bystander" 1 "$(boots bystander)"
writes_on held data1 n1

note "with its paths it has the volume again when it has booted"
lab join-storage n2
boot_all
until_true "n2 reaches it again" access_is data1 n2 direct
remove_volume data1 held
