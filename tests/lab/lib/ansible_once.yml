# SPDX-License-Identifier: GPL-2.0-or-later
# item is a module, its options, and the code of the refusal that check mode must foresee. Without a code it must make a change.
- action: clusterd.cluster.{{ item[0] }}
  args: "{{ item[1] }}"
  check_mode: "{{ item[2] is defined }}"
  register: result
  failed_when: result.code | default('') != item[2] | default('') or (result is changed) == (item[2] is defined)
