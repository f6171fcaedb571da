# shellcheck shell=bash disable=SC2154
# in a browser, storage and devices are chosen from lists, and a node is shut down
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 900
# shellcheck disable=SC1091
. "$lab_home/lib/console.sh"
# shellcheck disable=SC1091
. "$lab_home/lib/offers.sh"

start_server
plug_devices n1
add_on web n1
device() { ctl node devices n1 --json | field "[$2 for x in d['devices'] if x['id'] == 'pci 0000:$1'][0]"; } # ADDRESS EXPRESSION

equal "a free card" "1 True " "$(device 01:00.0 '"%(iommu_group)s %(ready)s %(obstacle)s" % x')"
equal "the console's card" "it is not bound to vfio-pci" "$(device 02:00.0 'x["obstacle"]')"
has "a shared group" "0000:03:00.1 in its IOMMU group is bound to igb" "$(device 03:00.0 'x["obstacle"]')"
LISTS_SERVER=$server LISTS_PASSWORD=$chap_password in_browser lists
table=$(ctl node devices 2>&1 | tee /dev/stderr)
has "the table" "VM web" "$table"
has "the table" "the devices of n3 are not known" "$table"
has_no_power() { ! is_on "$1"; }
until_true "n3 has no power" has_no_power n3
lab start n3
until_true "all are up" all_up
