# shellcheck shell=bash disable=SC2154
# a running guest on a logical volume is backed up, and restored to another one
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --luns 2 --lun-size 1024
# set: storage
# limit: 1800
. "$lab_home/lib/volumes.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/nas.sh"
name=backed-up-lvm
its_disk() { vm_of "$1" '" ".join(d["essence"]["disks"][0][k] for k in ("kind", "source"))'; }

prepare_nodes n1 n2
add_volume data1 --driver lvm
start_nas
done_ ctl volume add store $nas:/store --for backups --timeout 600s
add_on_volume $name data1 n1
one_boot=$(boot $name)
put_mark $name mark

done_ ctl vm backup now $name --timeout 600s
equal "its disk" "block /clusterstorage/data1/$name/vda.raw" "$(its_disk $name)"
writes_on $name data1 n1
done_ ctl vm migrate $name n2 --live
done_ ctl vm backup now $name --timeout 600s
writes_on $name data1 n2
equal "its boot" "$one_boot" "$(boot $name)"

done_ ctl vm backup restore $name --as again --timeout 600s
equal "the restored disk" "block /clusterstorage/data1/again/vda.raw" "$(its_disk again)"
equal "what it has" mark "$(block_of again data1 n2 256)"
equal "changes by other tools" 0 "$(count_events snapshot.lost,vm.change-adopted,vm.changed-outside)"
done_ ctl vm remove again --with-disks
remove_volume data1 $name
remove_store
