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
# Linux's own NFS server has a lease of 90 s, too.
nas_lease_s=90

start_nas
done_ ctl volume add data1 "$nas:/vms" --timeout 600s
add_on_volume $name data1 n3
put_mark $name kept

may_fence n3
# Emulated nodes can take longer than a lease for their first start. Real ones start at once, and meet all of the lease.
stop_nas_clock
lab kill n3
count=$(ticks $name)
until_true "a start has met the dead node's lock" happened any "vm $name" 'text~an NFS lock'
start_nas_clock
runs_elsewhere() { runs_on $name n1 || runs_on $name n2; }
until_true "the VM runs elsewhere" runs_elsewhere
until_true "it ticks there" ticked_on $name "$(owner $name)" "$count"
done_ ctl vm stop $name --force
equal "the mark on its disk" kept "$(mark_in n1 /clusterstorage/data1/$name/vda.raw)"
lab start n3
until_true "all are up" all_up
remove_volume data1 $name
