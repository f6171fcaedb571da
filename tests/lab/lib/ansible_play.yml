# SPDX-License-Identifier: GPL-2.0-or-later
# The playbook of the case ansible. It runs on n1.
- hosts: localhost
  gather_facts: false
  vars:
    https: {endpoints: ["https://10.77.0.1", "https://10.77.0.2"], ca_path: "{{ folder }}/cert.pem"}
    web1: "{{ lookup('file', folder + '/web1.xml') }}"
  tasks:
    - include_tasks: ansible_thrice.yml
      loop:
        - [setting, {name: vm.stop_timeout_s, value: 83}]
        - [volume, {name: store, where: "dir:{{ store }}", create: {declared-shared: true, for: backups}}]
        - [vm, {name: web1, definition: "{{ web1 }}", settings: {tags: [web, a-b], stop_timeout: 1m, max_cpu_wait: 90%}, state: running}]
        - [node, {name: n1, state: drained, settings: {failure_domain: rack1}}]
        - [node, {name: n1, state: active, settings: {failure_domain: ""}}]
        - [vm, {name: web1, definition: "{{ web1 | replace('</name>', '</name><title>new</title>') }}"}]
        - [vm, {name: db1, create: {disk: ["shared:16M"], firmware: bios}, memory_mib: 128}]
        - [vm, {name: db2, clone_of: db1, memory_mib: 160}]
        - [vm, {name: db1, vcpus: 1, memory_mib: 192, settings: {priority: high, balance: false}}]
      loop_control: {label: "{{ item[0] }} {{ item[1].name }}"}

    - name: no result and no diff has the password of a screen
      clusterd.cluster.vm: {name: web1, definition: "{{ web1 | replace('</devices>', screen + '</devices>') }}"}
      vars: {screen: "<graphics type='vnc' passwd='hush1234'/>"}
      register: edited
    - clusterd.cluster.vm_info: {name: web1, with_secrets: false}
      register: hidden
    - clusterd.cluster.vm_info: {name: web1}
      register: whole
    - assert:
        that:
          - edited is changed and 'hush1234' not in [edited, hidden] | to_json
          - "'hush1234' in whole.vms[0].xml"

    - name: refusals
      clusterd.cluster.vm: "{{ https | combine(item[1]) }}"
      register: result
      failed_when: result.code != item[0] or result.changed
      loop:
        - [denied, {name: web1, state: absent, force: true, key: "{{ lookup('file', folder + '/operator') }}"}]
        - [invalid, {name: web1, settings: {priority: utmost}}]
        - [invalid, {name: web1, definition: "{{ hidden.vms[0].xml }}"}]
        - [invalid, {name: other, definition: "{{ web1 }}"}]
        - [invalid, {name: web1, endpoints: ["http://10.77.0.2"]}]
        - [not-ready, {name: web1, ca_path: null}]
      loop_control: {label: "{{ item[0] }}"}

    - clusterd.cluster.vm: {name: web1, settings: {managed: false}}
    - name: check mode foresees that a VM cannot be removed
      clusterd.cluster.vm: {name: web1, state: absent}
      check_mode: true
      register: result
      failed_when: result.code != 'wrong-state'
    - clusterd.cluster.vm: {name: web1, settings: {managed: true}}

    - clusterd.cluster.vm: {name: web1, settings: {notes: !unsafe "{{ 6 * 7 }}"}}
    - clusterd.cluster.vm_info: {tag: web}
      register: info
    - meta: refresh_inventory
    - assert:
        that:
          - info.vms | map(attribute='name') | list == ['web1']
          - groups.tag_a_b == ['web1'] and groups.state_running == ['web1'] and 'node_n1' not in groups
          - "'6 * 7' in hostvars.web1.clusterd.notes"
          - hostvars.db1.clusterd.priority == 'high' and hostvars.db2.clusterd.at_next_start.memory_mib == 160

    - include_tasks: ansible_thrice.yml
      loop:
        - [vm, {name: web1, state: absent, force: true}]
        - [volume, {name: store, state: absent}]
    - clusterd.cluster.vm: {name: "{{ item }}", state: absent, with_disks: true, assume_unused: "{{ item == 'db1' }}"}
      loop: [db2, db1]
    - clusterd.cluster.setting: {name: vm.stop_timeout_s, value: default}
