# shellcheck shell=bash disable=SC2154
# NUT reports a low battery: VMs stop by priority and deadline, the nodes go off, and all comes back with the power
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# lab: fresh
# setup: extra
need_programs upsd:nut-server upsmon:nut-client
with_nut() { lab exec "$1" env NUT_CONFPATH=/run/nut sh -ec "exec 3>&-; mkdir -p /run/nut; $2"; }
battery() { with_nut n1 "echo ups.status: $1 >/run/nut/ups.seq"; }
clients_are() { [[ $(lab exec n1 upsc -c ups | wc -l) == "$1" ]]; }
has_no_power() { ! is_on "$1"; }

add_on gold n1 --set priority=high
add_on tin n2 --set priority=low
# It stays in its firmware, and ignores the power button.
done_ ctl vm add deaf --memory 64M --cpus 1 --firmware bios --disk shared:1M
gold_boot=$(boot gold) tin_boot=$(boot tin)

with_nut n1 'cd /run/nut
	printf "[ups]\ndriver = dummy-ups\nport = ups.seq\n" >ups.conf
	echo "ups.status: OL" >ups.seq
	echo "LISTEN 0.0.0.0" >upsd.conf
	printf "[lab]\npassword = lab\nupsmon primary\n" >upsd.users
	/lib/nut/dummy-ups -a ups -u root; /lib/nut/upsd -u root'
for node in $(nodes); do
	with_nut "$node" 'cat >/run/nut/upsmon.conf; /lib/nut/upsmon -u root' <<-END
		MONITOR ups@10.77.0.1 1 lab lab $([[ $node == n1 ]] && echo primary || echo secondary)
		POLLFREQ 1
		POLLFREQALERT 1
		FINALDELAY 0
		$(sed -n 's/^ *\(SHUTDOWNCMD.*\) 3m/\1 18s/p' "$lab_home/../../doc/maintenance.md")
	END
done
until_true "all nodes watch the UPS" clients_are 3

done_ battery "OB LB"
for node in $(nodes); do
	until_true "$node is off" has_no_power "$node"
done

note "the power is back"
for node in $(nodes); do lab start "$node"; done
until_true "gold runs again" other_boot gold "$gold_boot"
until_true "tin runs again" other_boot tin "$tin_boot"
until_true "deaf runs again" runs deaf
until_true "all are up" all_up
done_ happened vm.forced-by-deadline 'vm deaf'
done_ happened cluster.vms-off
equal "drained nodes" 0 "$(ctl node list --json | field 'sum(n["drained"] for n in d)')"
has "the warning of a stop by hand" 'Warning: vm deaf' "$(ctl cluster stop --yes --deadline 3s 2>&1)"
done_ ctl cluster start
