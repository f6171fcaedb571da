# shellcheck shell=bash disable=SC2154
# a guest keeps its queues and passes large frames after migrations and a failover; pinned VMs that share a CPU are named
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 600
. "$lab_home/lib/debian_guest.sh"
name=jumbo
mac=52:54:00:aa:00:01
problems() { { ctl status --json || true; } | field '"; ".join(p["reason"] for p in d["tuning_problems"])'; }
mtus_are() { [[ $(ctl node list --json | field '[n["facts"]["bridge_mtus"][n["facts"]["bridges"].index("br0")] for n in d]') == "$1" ]]; }
set_mtu() { lab exec "$1" ip link set to-guests mtu "$2"; } # NODE MTU

# The switch answers a ping that fills a frame. The counter of fragments shows that it was not split either way.
guest_has() { # QUEUES MTU
	# shellcheck disable=SC2016	# the guest's shell expands it
	ask_guest $name '^card: .*' 'for m in failover net_failover virtio_net; do insmod /modules/$m.ko; done 2>/dev/null
cd /sys/class/net/eth0; busybox ifconfig eth0 '$guest_address' up
busybox ping -c 1 -W 20 -s $(($(cat mtu) - 28)) 10.81.0.254 >/dev/null; lost=$?
split=$(busybox awk "/^Ip: [0-9]/ { print \$15 + \$18 }" /proc/net/snmp); set -- queues/rx-*
echo; echo "card: $# $(cat mtu) $lost $split"'
	equal "its queues, MTU, lost pings and fragments" "card: $1 $2 0 0" "$answer"
}

wire_guests
for node in $(nodes); do in_switch ip link set "guests-$node" mtu 9000; done
set_mtu n1 9000
set_mtu n2 9000
until_true "the nodes report their MTUs" mtus_are "[9000, 9000, 1500]"

note "a new card has a queue for each vCPU, and the VM avoids the small bridge"
guests+=("$name")
cpus=$(awk '$1 == "Cpus_allowed_list:" { print $2 }' /proc/self/status)
lab guest $name 128 | sed "s|<vcpu>1|<vcpu cpuset='$cpus'>2|" >"$scratch/$name.xml"
done_ ctl vm add "$scratch/$name.xml" --stopped
refused 1 "requires a virtio" ctl vm nic add $name bridge=br0 queues=2 --model e1000
has "the warning" "on n3 supports only 1500" "$(ctl vm nic add $name bridge=br0 mtu=9000 --mac $mac 2>&1)"
done_ ctl vm set $name prefer=n3,n1
done_ ctl vm start $name
equal "its node" n1 "$(owner $name)"
until_true "it ticks" is_booted $name 0
guest_has 2 9000
refused 1 "supports only MTU 1500" ctl vm migrate $name n3
done_ ctl vm migrate $name n2 --live
guest_has 2 9000

note "a change waits for the next start, through a hot-plug and a quick migration"
has "the answer" "at its next start" "$(ctl vm nic set $name mtu=8000 2>&1)"
done_ ctl vm nic add $name bridge=br0 queues=3 mtu=9000 --mac ${mac%1}2
has "the new card" "queues='3'" "$(lab exec n2 virsh dumpxml $name)"
done_ ctl vm nic set $name ${mac%1}2 link=down
done_ ctl vm migrate $name n1 --quick
guest_has 2 9000
equal "what is pending" "nic $mac: mtu 9000 -> 8000" "$(vm_of $name 'd["pending"]')"
done_ ctl vm nic set $name $mac mtu=9000
equal "what is pending with the old value" false "$(vm_of $name 'd["pending_restart"]')"
done_ ctl vm nic set $name $mac queues=1
done_ ctl vm discard-edit $name
equal "its cards" "[(2, 9000), (3, 9000)]" "$(ctl vm nic list $name --json | field '[(c["queues"], c["mtu"]) for c in d]')"
done_ ctl vm nic set $name $mac mtu=8000
equal "changes from outside" 0 "$(count_events vm.changed-outside,vm.change-adopted)"

note "a second VM on the same CPUs"
lab guest rival 96 | sed "s|<vcpu>|<vcpu cpuset='$cpus'>|" >"$scratch/rival.xml"
done_ ctl vm add "$scratch/rival.xml" --stopped --set prefer=n1 --nic bridge=br0,queues=2,mtu=9000
has "its hardware" "2 queues, MTU 9000.*host CPUs $cpus" "$(ctl vm show rival)"
has "the warning" "pinned to the same host CPUs" "$(ctl vm start rival 2>&1)"
has "the status" "rival and $name are pinned" "$(ctl status 2>&1 || true)"
done_ ctl vm stop rival --force
equal "the problems" "" "$(problems)"

note "its node dies"
via=n2
may_fence n1
lab kill n1
until_true "it runs on the other node with large frames" runs_on $name n2
until_true "it ticks" is_booted $name "$(ticks $name)"
guest_has 2 8000
equal "the MTU of the bridge, which follows the tap" 8000 "$(lab exec n2 cat /sys/class/net/br0/mtu)"
set_mtu n2 8500
until_true "n2 reports the MTU of its uplink" mtus_are "[9000, 8500, 1500]"
has "the problems" "on n2 supports only 8500" "$(problems)"
lab start n1
until_true "all are up" all_up
