# shellcheck shell=bash disable=SC2154
# three nodes: each failure ends as clusterctl survives has forecast, and its remedies help
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
# limit: 1500
. "$lab_home/lib/survives.sh"
. "$lab_home/lib/isolation.sh"
allow_failures
add_idle db n3
add_idle bound n3
done_ ctl vm set bound ha=no
ctl survives || equal "its exit status with one link" 2 "$?"
done_ ctl survives --ignore link,power,path
for words in 'n1' '--while sleep n1' '--while drain n9' '--show node/n9' '--ignore nodes'; do
	# shellcheck disable=SC2086
	has "the answer to survives $words" '^UNKNOWN: ' "$(ctl survives $words || true)"
done
equal "the forecast while n2 is drained" 'goes-on 1 1' "$(forecast_of node/n3 --while drain n2)"
equal "the forecast while n2 is off" 'stops 2 0' "$(forecast_of node/n3 --while off n2)"
has "the metrics" 'survives_lost_vms\{failure="power/n3"\} 2' "$(ctl_on n1 metrics)"

note "a lost uplink"
set_for_now network.grace_s 1
for node in n1 n2; do
	lab exec $node sh -ec 'ip link add br0 up type bridge
		ip link add uplink0 up master br0 type veth peer name switch0; ip link set switch0 up'
done
until_true "n1 has its uplink" forecast_is uplink/n1/br0 'goes-on 0 0'
add_idle web n1 "s|</devices>|<interface type='bridge'><source bridge='br0'/><model type='virtio'/></interface>&|"
cause uplink/n1/br0 'goes-on 0 1'
done_ ctl vm stop web --force

cause link/0 'stops 0 0'
cause volume/shared 'goes-on 2 0'
has "the warning" 'would miss back=5s.*boot of its guest' "$(ctl vm set db ready=delay:20s back=5s 2>&1)"
has "the status" 'VM db would miss back=5s' "$(ctl status || true)"
done_ ctl vm set db ready=delay:1s back=none
cause node/n3 'goes-on 1 1'
ctl incident show | tee "$scratch/incident"
has "the incident" 'ready .* after the failure; forecast: at least' "$(<"$scratch/incident")"
done_ ctl vm set db back=1s
has "the incident" 'LATE for its back=1s' "$(ctl incident show)"
done_ ctl vm set db back=none
bring_to db n3
equal "the remedy" 'clusterctl settings set fence.self yes' "$(remedy_of power/n3)"
cause power/n3 'goes-on 2 0'
arm_nodes
bring_to db n3
cause power/n3 'goes-on 1 1'
disarm_nodes
