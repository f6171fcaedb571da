# shellcheck shell=bash disable=SC2154
# the web console adds volumes on an array: by an iSCSI target, and from the list of LUNs
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --luns 2 --lun-size 512
# set: storage
# limit: 1800
# shellcheck disable=SC1091
. "$lab_home/lib/console.sh"
# shellcheck disable=SC1091
. "$lab_home/lib/volumes.sh"

prepare_nodes n1 n2
touch "$lab_dir/formatted"
CONSOLE_LIMIT_S=400 SAN_PORTAL=${array_portals%,*} SAN_FIRST=$(wwid_of 1) SAN_SECOND=$(wwid_of 2) in_browser san
for volume in data2 data1; do
	done_ ctl volume offline $volume --timeout 900s
	done_ ctl volume remove $volume --yes
done
