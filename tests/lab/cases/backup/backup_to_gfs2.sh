# shellcheck shell=bash disable=SC2154
# a guest on an NFS server is backed up to a LUN with GFS2, from both nodes, and restored
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --luns 2 --lun-size 1024
# set: storage
# limit: 3000
. "$lab_home/lib/volumes.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/nas.sh"
name=to-gfs2

start_nas
prepare_nodes n1 n2
done_ ctl volume add data1 $nas:/vms --timeout 600s
add_volume store --for backups
add_on_volume $name data1 n1
one_boot=$(boot $name)
back_up_from_both $name
equal "its boot" "$one_boot" "$(boot $name)"
no_disk_errors $name

restore_mark $name three
remove_volume data1 $name
remove_store
