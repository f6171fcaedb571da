# shellcheck shell=bash disable=SC2154
# a GFS2 volume with a VM's snapshot: a copy of the LUN opens beside it, and it opens again once removed
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --luns 2 --lun-size 1024
# set: storage
# limit: 2400
. "$lab_home/lib/volumes.sh"
. "$lab_home/lib/existing.sh"
name=copied-on-gfs2

prepare_nodes n1 n2
first_portals=${array_portals%:*}:3261 add_volume data1
add_on_volume $name data1 n1
guest_writes $name 256 early
done_ ctl vm snapshot add $name first --timeout 600s

done_ ctl volume set data1 "portals=$array_portals" --timeout 600s

copy_opens_beside $name gfs2

note "the copy's login by the new portal gave the mounted original a path, which must have had its key first"
until_true "n1 has both paths" has_full_access data1 n1
lab cut-storage n1 1
until_true "n1 misses a path" volume_reports data1 n1 lun.some-paths
guest_writes $name 258 by-one-path
no_disk_errors $name
if has_withdrawn n1; then fail "GFS2 has withdrawn"; fi
lab join-storage n1 1
until_true "n1 has both paths again" has_full_access data1 n1

removed_opens_again $name gfs2
