# SPDX-License-Identifier: GPL-2.0-or-later
# The case ansible_spec checks what tasks report about the things that ansible_new.yml has created.
- hosts: localhost
  gather_facts: false
  tasks:
    - check_mode: true
      block:
        - clusterd.cluster.channel: {name: hook, kind: webhook, secrets: {token: hush-token, sign: hush-0123456789abcdef}}
        - clusterd.cluster.image: {name: later.iso, volume: data, url: "http://10.77.0.3:8080/hush-link.iso"}
        - clusterd.cluster.vm: {name: app2, spec: {cd: "data:iso/later.iso"}}
          register: result
          failed_when: result is not changed or 'state' in result.diff.before or result.diff.before.spec.cd != 'data:iso/tools.iso'
        - clusterd.cluster.vm: {name: app2, with_disks: true, state: absent}
          register: result
          failed_when: result.said | select('search', '/data/.* would be removed') | list == []
        - clusterd.cluster.command: {name: key list}
          register: keys
        - assert: {that: [keys is not changed, keys.result | length > 0]}

    - name: one of two backup stores cannot be read
      block:
        - clusterd.cluster.command: {name: vm set, args: ["app1,app2", backup_to=store]}
        - clusterd.cluster.volume: {name: lost, where: "dir:{{ scratch }}/lost", create: {declared-shared: true, for: backups}}
        - command: mv {{ scratch }}/lost {{ scratch }}/away
        - clusterd.cluster.command: {name: vm backup list}
          register: points
        - clusterd.cluster.restore_point: {vm: "{{ item }}"}
          loop: [app1, app2]
          register: backups
        - assert:
            that:
              - points.exit != 0 and points.result | length == 1
              - backups.results | map(attribute='changed') | list == [true, false]
        - clusterd.cluster.volume: {name: lost, state: absent}
