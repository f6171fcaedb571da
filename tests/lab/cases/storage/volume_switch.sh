# shellcheck shell=bash disable=SC2154
# the cluster's switch is off, and the SAN is not: nodes that end their guests themselves hold their leases by the LUN
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 3 --storage=lio --lun-size 1024
# set: storage
# limit: 2400
. "$lab_home/lib/volumes.sh"
. "$lab_home/lib/isolation.sh"
prepare_nodes n1 n2 n3
add_volume data1 --driver lvm
add_on_volume on-san data1 n2
for node in $(nodes); do done_ lab exec "$node" modprobe softdog; done
arm_nodes
nodes_before=$(boots_of_nodes)

outlive_switch on-san
equal "boots of the nodes" "$nodes_before" "$(boots_of_nodes)"
equal "where its guest is" n2 "$(owner on-san)"
equal "boots of its guest" 1 "$(boots on-san)"
no_disk_errors on-san
for node in $(nodes); do
	until_true "$node reaches the volume" access_is data1 "$node" direct
done
writes_on on-san data1 n2

done_ ctl settings set fence.self no
until_true "no node holds a lease" disarmed
remove_volume data1 on-san
