# shellcheck shell=bash disable=SC2154
# clusterctl validate finds what is wrong with a node, and raises no alarm about what is not
# SPDX-License-Identifier: GPL-2.0-or-later
# set: core
# limit: 600
failed() { field "'; '.join(c['check'] + ' ' + ' '.join(c['nodes']) for c in d['checks'] if c['result'] == 'fail')"; }
# Prints a check's result and nodes, such as "fail n3". The exit status of validate does not matter here.
verdict() { # CHECK
	field "[c['result'] + ' ' + ' '.join(c['nodes']) for c in d['checks'] if c['check'] == '$1'][0]"
}
result() { # CHECK [KIND]
	{ ctl validate "${2:-${1%%.*}}" --json || true; } | verdict "$1"
}
is_result() { # CHECK RESULT: as it is now
	local seen
	seen=$(result "$1") && echo "$seen" && [[ $seen == "$2" ]]
}

note "a cluster that is well: only what a lab really lacks"
ctl validate --json >"$scratch/well.json"
# The nodes of a lab report the swap and the disk of the machine below.
may_warn='system.time-service system.swap system.write system.memory-killer inventory.kvm fencing.proofs network.two-links'
may_warn+=' storage.space storage.slow system.hardware-watched system.pstore system.journal'
odd=$(field "' '.join(c['check'] for c in d['checks'] if c['result'] == 'warn' and c['check'] not in '$may_warn'.split())" \
	<"$scratch/well.json")
equal "false alarms" "" "$odd"
equal "two proofs of each node's death" "warn n1 n2 n3" "$(result fencing.proofs)"

note "encryption is slower than the link, unless the bandwidth is limited"
set_for_now migration.channels 1
set_for_now migration.tls yes
too_slow=$(ctl node list --json | field "' '.join(n['name'] for n in d if 0 < n['channels_mbit'] < n['link_mbit'])")
[[ -z $too_slow ]] || equal "the check of encryption" "warn $too_slow" "$(result network.encryption)"
set_for_now migration.bandwidth_mib_s 1
has "the check with a limit" '^pass' "$(result network.encryption)"
done_ ctl settings set migration.tls no
done_ ctl settings set migration.bandwidth_mib_s 0

note "faults: a full disk on n1, a VM that libvirt starts by itself on n2, small packets and a dead BMC on n3"
add validated --stopped
lab exec n1 mount -t tmpfs -o size=8m tmpfs /var/log
lab exec n2 virsh define /dev/stdin <"$scratch/validated.xml"
lab exec n2 virsh autostart validated
# Only for what it sends. Packets that it cannot receive stall the ring until the others have measured that, for minutes.
lab exec n3 bash -e <<-'END'
	ip link add name small link eth0 mtu 1200 up type macvlan
	for other in 10.77.0.1 10.77.0.2; do
		read -r _ _ mac _ < <(ip neighbour show $other dev eth0)
		ip neighbour add $other lladdr "$mac" dev small
		ip route add $other dev small src 10.77.0.3
	done
END
lab bmc n3 cut
until_true "Corosync has measured it" is_result network.mtu "fail n3"
status=0
ctl validate --json --html /root/validate.html >"$scratch/faults.json" || status=$?
equal "what it ends with" 1 "$status"
equal "what has failed" \
	"system.space n1; system.autostart n2; fencing.answer n3; fencing.proofs n3; network.mtu n3" \
	"$(failed <"$scratch/faults.json")"
has "what is new" 'system.autostart.*network.mtu' "$(field "' '.join(d['last']['new'])" <"$scratch/faults.json")"
has "the page" 'libvirt starts validated at boot' "$(lab exec "$via" cat /root/validate.html)"

note "mended"
lab exec n1 umount /var/log
lab exec n2 virsh undefine validated
lab exec n3 ip link delete small
lab bmc n3 join
before_ms=$(date +%s%3N)
ctl validate --json >"$scratch/mended.json" || true # Corosync looks at packets every 30 s
has "what is good again" 'system.space system.autostart fencing.answer' \
	"$(field "' '.join(d['last']['gone'])" <"$scratch/mended.json")"

note "n3 gets another bridge, of which it tells when it has seen that twice"
is_measured() { node_of "$1" "d['validated_ms'] > $before_ms" | grep -x true; }
for node in n1 n2 n3; do
	until_true "$node has said what it is like" is_measured $node
done
lab exec n3 ip link add br7 type bridge
lab service n3 restart clusterd
until_true "all are up" all_up

note "libvirt on n3 is set up in another way"
lab exec n3 sed -i 's/^user/#user/' /etc/libvirt/qemu.conf
equal "whose settings differ" "warn n3" "$(result inventory.libvirt-settings)"
lab exec n3 sed -i 's/^#user/user/' /etc/libvirt/qemu.conf
equal "with the same again" "pass " "$(result inventory.libvirt-settings)"

note "nodes are to end their VMs themselves, and have no watchdog"
set_for_now fence.self yes
equal "who has none" "fail n1 n2 n3" "$(result system.watchdog)"
done_ ctl settings set fence.self no

note "a firewall on n2 that knows nothing of VMs that move"
lab exec n2 nft -f - <<-'END'
	table ip strict {
		chain input {
			type filter hook input priority 0;
			tcp dport 49152-49215 drop
		}
	}
END
equal "who keeps the others out" "fail n2" "$(result network.ports)"
lab exec n2 nft delete table ip strict
equal "without it" "pass " "$(result network.ports)"

note "n3 sends through a queue that is full"
lab exec n3 bash -e <<-'END'
	tc qdisc add dev eth0 root handle 1: htb default 1
	tc class add dev eth0 parent 1: classid 1:1 htb rate 10gbit
	tc class add dev eth0 parent 1: classid 1:2 htb rate 128kbit
	tc qdisc add dev eth0 parent 1:2 bfifo limit 4000
	tc filter add dev eth0 parent 1: protocol ip u32 match ip protocol 1 0xff flowid 1:2
END
equal "who is slow" "warn n3" "$(result network.latency)"
lab exec n3 tc qdisc delete dev eth0 root

note "n3 has a slow card"
# For TCP only: Corosync would lose its token in that queue, and the answers would come late.
lab exec n3 bash -e <<-'END'
	tc qdisc add dev eth0 root handle 1: htb default 1
	tc class add dev eth0 parent 1: classid 1:1 htb rate 10gbit quantum 60000
	tc class add dev eth0 parent 1: classid 1:2 htb rate 10gbit quantum 60000
	tc qdisc add dev eth0 parent 1:2 tbf rate 4mbit burst 20k latency 200ms
	tc filter add dev eth0 parent 1: protocol ip u32 match ip protocol 6 0xff flowid 1:2
END
ctl validate network --speed --json >"$scratch/card.json" || true
lab exec n3 tc qdisc delete dev eth0 root
has "what it sends" 'n3: n1: less than 1 MiB/s' \
	"$(field "[c['detail'] for c in d['checks'] if c['check'] == 'network.speed'][0]" <"$scratch/card.json")"

drop_pings() { # NODE RULE...: of what it is asked
	printf '%s\n' 'table ip strict {' 'chain input {' 'type filter hook input priority 0' \
		"${@:2}" '}' '}' | lab exec "$1" nft -f -
	ctl validate network --json >"$scratch/pings.json" || true
	lab exec "$1" nft delete table ip strict
}
note "of what n2 is sent, a third is lost"
drop_pings n2 'icmp type echo-request numgen inc mod 3 == 0 drop'
equal "what is lost" "fail n2" "$(verdict network.loss <"$scratch/pings.json")"

note "a firewall on n2 lets 60 pings of each node pass in a second"
drop_pings n2 'ip saddr 10.77.0.1 icmp type echo-request limit rate 60/second accept' \
	'ip saddr 10.77.0.3 icmp type echo-request limit rate 60/second accept' \
	'icmp type echo-request drop'
equal "what it limits" "warn n2" "$(verdict network.pings <"$scratch/pings.json")"
equal "nothing is lost for that" "pass " "$(verdict network.loss <"$scratch/pings.json")"

note "n1 and n2 have one address"
for node in n1 n2; do
	lab exec $node ip address add 10.77.0.99/24 dev eth0
done
equal "who has a twin" "fail n1 n2" "$(result network.twins)"
for node in n1 n2; do
	lab exec $node ip address delete 10.77.0.99/24 dev eth0
done
equal "one machine, one address" "pass " "$(result network.twins)"

until_true "n3's bridge is told" happened node.drift 'node n3' 'changes=bridge br7 is new'
equal "how often anybody told of a change" 1 "$(count_events node.drift)"
has "what status says" 'changed  n3: changed since the last validation' "$(ctl status || true)"
lab exec n3 ip link delete br7

note "at night"
has "without the setting" 'validate.nightly is not set' "$(ctl validate --if-due 2>&1)"
set_for_now validate.nightly yes
has "so soon after the last one" 'less than 12 hours old' "$(ctl validate --if-due 2>&1)"
