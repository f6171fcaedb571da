# shellcheck shell=bash disable=SC2154,SC2034
# a node dies while an NFS server holds its lock on a disk: with the default settings the VM starts after the lease
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm --storage --unconfined
# set: storage
# setup: extra
# limit: 1500
. "$lab_home/lib/volumes.sh"
. "$lab_home/lib/nas.sh"
name=on-nfs
# Linux's own server has 90 s, which emulated nodes can take for their first start.
nas_lease_s=120

start_nas
done_ ctl volume add data1 "$nas:/vms" --timeout 600s
add_on_volume $name data1 n3
put_mark $name kept

may_fence n3
lab kill n3
count=$(ticks $name)
runs_elsewhere() { runs_on $name n1 || runs_on $name n2; }
until_true "the VM runs elsewhere" runs_elsewhere
events=$(ctl events --json)
until_true "it ticks there" ticked_on $name "$(owner $name)" "$count"
done_ ctl vm stop $name --force
equal "the mark on its disk" kept "$(mark_in n1 /clusterstorage/data1/$name/vda.raw)"
lab start n3
until_true "all are up" all_up
remove_volume data1 $name
[[ $events == *"an NFS lock"* ]] || skip "no start has met the lock: the first one came after the lease"
