# shellcheck shell=bash disable=SC2154
# a guest on a bridge of Open vSwitch starts, migrates live and quickly, and restarts after its node has died
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# setup: extra
# The datapath is the one in user space, because not every kernel has the other.
need_programs ovs-vsctl:openvswitch-switch
may_fence n1
name=switched

has_bridge() { [[ $(ctl node list --json | field 'all(n["facts"]["ovs_bridges"] == ["ovsbr0"] for n in d)') == true ]]; }
ports_on() { lab exec "$1" ovs-vsctl list-ports ovsbr0 | grep -c '^vnet' || true; }
# A migration is over when the guest runs on its destination. The source removes its port afterwards.
has_ports() { [[ "$(ports_on n1) $(ports_on n2)" == "$1" ]]; }

for node in $(nodes); do
	lab exec "$node" sh -ec 'mkdir -p /run/openvswitch; cd /run/openvswitch
		ovsdb-tool create conf.db /usr/share/openvswitch/vswitch.ovsschema
		ovsdb-server conf.db --remote=punix:db.sock --pidfile --detach
		ovs-vsctl --no-wait init
		ovs-vswitchd --pidfile --detach
		ovs-vsctl --timeout=100 add-br ovsbr0 -- set bridge ovsbr0 datapath_type=netdev
		ip link set ovsbr0 up' </dev/null >/dev/null 3>&-
done
until_true "all nodes have the bridge" has_bridge

add $name --stopped
done_ ctl vm nic add $name bridge=ovsbr0
start_on $name n1
equal "its ports on n1" 1 "$(ports_on n1)"
first_boot=$(boot $name)
done_ ctl vm migrate $name n2 --live
until_true "only n2 has its port" has_ports "0 1"
done_ ctl vm migrate $name n1 --quick
until_true "only n1 has its port" has_ports "1 0"
ticks_on $name
equal "its boot" "$first_boot" "$(boot $name)"
equal "what was taken for a change from outside" 0 "$(count_events vm.changed-outside,vm.change-adopted)"
equal "a pending restart" false "$(vm_of $name 'd["pending_restart"]')"

via=n2
lab kill n1
until_true "$name has booted elsewhere" other_boot $name "$first_boot"
equal "its ports there" 1 "$(ports_on "$(owner $name)")"
abandon_lab
