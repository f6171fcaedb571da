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
add_volume data1
add_on_volume $name data1 n1
guest_writes $name 256 early
done_ ctl vm snapshot add $name first --timeout 600s

copy_opens_beside $name gfs2
removed_opens_again $name gfs2
