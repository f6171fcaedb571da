# SPDX-License-Identifier: GPL-2.0-or-later
# The playbook of the case built_from_outside. It runs on n1.
- hosts: localhost
  gather_facts: false
  vars:
    https: {endpoints: ["https://10.77.0.2"], ca_path: "{{ folder }}/cert.pem"}
  tasks:
    - name: the order of cards does not matter
      include_tasks: ansible_thrice.yml
      loop:
        - [switch, {name: guests, uplinks: [eno4, eno3], node_uplinks: {n3: [ens2, ens1]}, bond: lacp, mtu: 9000}]
        - [network, {name: dmz, vlan: 20}]
        - [switch, {name: guests, mtu: 4000, bond: active-backup}]
        - [switch, {name: guests, uplinks: [eno4], node_uplinks: {n2: [eno3], n3: []}}]
    - clusterd.cluster.switch: {name: guests}
      register: found
    - assert:
        that:
          - "found.switch.build == {'uplinks': ['eno4'], 'bond': 'active-backup', 'mtu': 4000}"
          - found.switch.nodes | map(attribute='build.uplinks') | list == [['eno4'], ['eno3'], ['eno4']]
          - found.switch.networks == ['dmz']

    - name: check mode finds mistakes
      include_tasks: ansible_once.yml
      loop:
        - [switch, {name: guests, mtu: 100}, invalid]
        - [switch, {name: guests, uplinks: [eth0]}, invalid]
        - [switch, {name: guests, node_uplinks: {n9: [eno3]}}, no-such]
        - [switch, {name: guests, bridge: br0}, invalid]
    - include_tasks: ansible_thrice.yml
      loop:
        - [network, {name: dmz, state: absent}]
        - [switch, {name: guests, state: absent}]

    - name: n1 cannot build a switch
      copy: {dest: /run/lab/ip.fails, content: ""}
    - name: each run fails, and only the first one changes something
      clusterd.cluster.switch: {name: guests, uplinks: [eno3]}
      register: result
      failed_when: result.code | default('') != 'failed' or 'on n1' not in result.msg or result.changed != item
      loop: [true, false]
    - file: {path: /run/lab/ip.fails, state: absent}
    - name: the node builds it after the repair
      clusterd.cluster.switch: {name: guests, uplinks: [eno3]}
      register: result
      until: result is not failed and result is not changed
      retries: 120
      delay: 1
    - clusterd.cluster.switch: {name: guests, state: absent}
