# shellcheck shell=bash disable=SC2154
# three whole machines with a LUN: a pulled cord and a lost path end as clusterctl survives has forecast
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm --storage=lio --lun-size 1024
# set: storage
# limit: 2400
. "$lab_home/lib/volumes.sh"
. "$lab_home/lib/survives.sh"
allow_failures
prepare_nodes n1 n2 n3
add_volume data1 --driver lvm
add_on_volume kept data1 n3
cause power/n3 'goes-on 0 1'
ctl incident show
cause "path/$(owner kept)/data1" 'goes-on 0 1'
cause volume/data1 'goes-on 1 0'
remove_volume data1 kept
