# shellcheck shell=bash disable=SC2154
# a node alone loses its NFS server, and its guest hangs in the kernel: the guest restarts elsewhere
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage --unconfined
# set: storage
# setup: extra
# limit: 2400
. "$lab_home/lib/volumes.sh"
. "$lab_home/lib/nas.sh"
. "$lab_home/lib/survives.sh"
allow_failures
start_nas
done_ ctl volume add data1 "$nas:/vms" --timeout 600s
done_ ctl volume set data1 on_loss=fence
add_on_volume hit data1 n2
add_on bystander n2 --set max_blackout=60s
cause path/n2/data1 'goes-on 0 1'
equal "boots of the bystander" 1 "$(boots bystander)"
writes_on hit data1 n1
remove_volume data1 hit
