# shellcheck shell=bash disable=SC2154,SC2034
# a switch with uplinks, a bond and an MTU is planned, added, changed and removed by HTTPS and by Ansible
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 600
# This case checks the records and the answers. The case switches has real bonds and VLANs.
ansible_gates="n1 n2"
. "$lab_home/lib/ansible.sh"
need_validator

have_cards() { ctl switch add guests --uplinks eno3,eno4 --uplinks n3=ens1,ens2 --plan; }

for node in $(nodes); do
	done_ lab exec "$node" sh -ec "ip link add eno3 type veth peer name eno4; cp /usr/bin/ip /run/lab/ip
		mount --bind $lab_home/lib/plain_bridges /usr/bin/ip; mount --bind /usr/bin/true /usr/sbin/bridge"
done
done_ lab exec n3 ip link add ens1 type veth peer name ens2
until_true "the nodes have reported their cards" have_cards

lab exec n1 /usr/bin/python3 -B "$lab_home/lib/gate_resources.py" "$scratch" BuiltSwitch || fail "a test of the gate has failed"
with_ansible ansible-playbook --diff -e "folder=$gate_dir" "$lab_home/lib/ansible_switch.yml" || fail "the playbook has failed"
stop_gates
