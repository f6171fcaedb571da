# shellcheck shell=bash disable=SC2154
# a running guest with disks on LVM and on NFS is backed up to GFS2 from both nodes, and restored
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --luns 2 --lun-size 1024
# set: storage
# setup: extra
# limit: 3600
. "$lab_home/lib/volumes.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/nas.sh"
name=backed-up-lvm
its_disk() { vm_of "$1" '" ".join(d["essence"]["disks"][0][k] for k in ("kind", "source"))'; }

# Slow nodes report now and then that the volume does not answer, and it drops no disk meanwhile.
remove_guest() { # NAME
	done_ ctl vm remove "$1"
	until_true "its disk is dropped" ctl volume set data1 "drop=$1/vda.raw"
	rm -r "${nas_dir:?}/vms/$1"
}

prepare_nodes n1 n2
add_volume data1 --driver lvm
start_nas
done_ ctl volume add files $nas:/vms --timeout 600s
volume_lun=2 add_volume store --for backups
add_on_volume $name data1 n1
done_ ctl vm set $name backup_keep=1
one_boot=$(boot $name)
put_mark $name first
done_ ctl vm disk add $name files:8M --timeout 600s

done_ ctl vm backup now $name --timeout 600s
equal "snapshots that are left" 0 "$(vm_of $name 'len(d["snapshots"])')"
equal "its disk" "block /clusterstorage/data1/$name/vda.raw" "$(its_disk $name)"
writes_on $name data1 n1
back_up_mark $name second tracked
put_mark $name mark
done_ ctl vm migrate $name n2 --live
done_ ctl vm backup now $name --timeout 600s
equal "its problem" "" "$(vm_of $name 'd["backup"]["problem"]')"
equal "points after the join" 1 "$(ctl vm backup list $name --json | field 'len(d)')"
writes_on $name data1 n2
equal "its boot" "$one_boot" "$(boot $name)"

done_ ctl vm backup restore $name --as again --timeout 600s
equal "the restored disk" "block /clusterstorage/data1/again/vda.raw" "$(its_disk again)"
equal "what it has" mark "$(block_of again data1 n2 256)"
equal "changes by other tools" 0 "$(count_events snapshot.lost,vm.change-adopted,vm.changed-outside)"
done_ ctl vm stop $name --force
remove_guest again
remove_guest $name
done_ ctl volume offline data1 --timeout 900s
done_ ctl volume remove data1 --yes
remove_store
done_ ctl volume offline files --timeout 900s
done_ ctl volume remove files --yes
