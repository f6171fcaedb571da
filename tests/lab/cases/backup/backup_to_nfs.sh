# shellcheck shell=bash disable=SC2154
# a guest on GFS2 is backed up to an NFS server, and runs and moves while that server hangs
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --luns 2 --lun-size 1024
# set: storage
# setup: extra
# limit: 3600
. "$lab_home/lib/volumes.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/nas.sh"
name=to-nfs

start_nas
prepare_nodes n1 n2
add_volume data1
done_ ctl volume add store $nas:/squashed --for backups --timeout 600s
add_on_volume $name data1 n1
one_boot=$(boot $name)
refused 1 "denies access.*root_squash" ctl vm backup now $name --timeout 600s
remove_store
done_ ctl volume add store $nas:/store --for backups --timeout 600s
back_up_from_both $name

note "the server hangs during a copy"
done_ ctl settings set backup.stall_s 60
done_ ctl vm backup now $name --full --no-wait
# The server sees the draft at once; an answer of the cluster may take as long as the copy.
until_true "it is being copied" compgen -G "$nas_dir/store/$name-*/.draft-*"
signal_nas STOP
put_mark $name unsaved
done_ ctl node drain n2 --timeout 600s
done_ ctl node resume n2
until_true "its snapshot is merged, though AppArmor has new rules for it" is_tidy $name
has "the warning" "backup failed" "$(ctl vm show $name)"
put_mark $name unsaved
signal_nas CONT
done_ ctl settings set backup.stall_s 600
for node in n1 n2; do until_true "$node has the store again" has_full_access store $node; done
back_up_mark $name four tracked
equal "its boot" "$one_boot" "$(boot $name)"
no_disk_errors $name

restore_mark $name four
remove_volume data1 $name
remove_store
