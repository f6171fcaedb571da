# shellcheck shell=bash disable=SC2154
# the whole cluster is stopped, its nodes are switched off, and what ran goes on
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
add_on stop-db n1
add_on stop-web n2 --set after=stop-db
add stop-idle --stopped
all_off() { [[ $(state stop-db) != running && $(state stop-web) != running ]]; }

refused 1 '--yes to confirm without a prompt' ctl cluster stop </dev/null
done_ ctl cluster stop --guests save --yes
all_off || fail "something runs after the stop"
refused 1 'the cluster is stopped' ctl vm start stop-idle
has "the status" 'they start again when you run clusterctl cluster start' "$(ctl status || true)"

note "all plugs are pulled, and nobody is fenced for it"
lab kill n1 & lab kill n2 & lab kill n3 & wait
for node in n1 n2 n3; do lab start "$node"; done
until_true "all are up" all_up
until_true "stop-db runs" runs stop-db
until_true "stop-web runs" runs stop-web
ticks_on stop-db
ticks_on stop-web
equal "boots of stop-db, which went on" 1 "$(boots stop-db)"
equal "the VM that was off" stopped "$(state stop-idle)"
equal "fencings" 0 "$(count_events fence.begun)"

note "saved memory that is cut short is named, with the way to boot without it"
done_ ctl cluster stop --guests save --yes
image=$(vm_of stop-web 'd["image"]')
done_ lab exec n1 truncate -s 1M "$image"
has "the answer" "the cluster is starting the VMs" "$(ctl cluster start 2>&1)"
is_given_up() { [[ $(state stop-web) == failed ]]; }
until_true "stop-web is given up" is_given_up
has "the status" "its saved memory in $image is incomplete" "$(ctl status || true)"
refused 1 'clusterctl vm start stop-web --cold' ctl vm start stop-web
done_ ctl vm start stop-web --cold
ticks_on stop-web
equal "boots of stop-web" 2 "$(boots stop-web)"

note "a node that is switched off sends its VMs away"
node=$(ctl vm show stop-web --json | field 'd["owner_name"]')
done_ ctl_on "$node" node drain --shutdown
equal "its processes there" "" "$(qemu_pids "$node" stop-web)"
ticks_on stop-web
lab kill "$node"
lab start "$node"
until_true "all are up" all_up
takes_vms() { [[ $(ctl node show "$1" --json | field 'd["drained"]') != true ]]; }
until_true "$node takes VMs again" takes_vms "$node"
