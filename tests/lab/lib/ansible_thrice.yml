# SPDX-License-Identifier: GPL-2.0-or-later
# item is a module and its options.
- name: check mode foresees a change
  action: clusterd.cluster.{{ item[0] }}
  args: "{{ item[1] }}"
  check_mode: true
  register: result
  failed_when: result is failed or result is not changed
- name: it is still to be made, by HTTPS
  action: clusterd.cluster.{{ item[0] }}
  args: "{{ item[1] | combine(https) }}"
  register: result
  failed_when: result is failed or result is not changed or result.diff.before == result.diff.after
- name: nothing is left to do
  action: clusterd.cluster.{{ item[0] }}
  args: "{{ item[1] }}"
  register: result
  failed_when: result is failed or result is changed
