# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# Ansible on n1, with the collection of these sources, and a gate on n2, or on the nodes of $ansible_gates.
. "$lab_home/lib/gate.sh"

need_programs ansible-playbook:ansible-core
# shellcheck disable=SC2086 # a word for each node
start_gates ${ansible_gates:-n2}
home=$lab_dir/shared/gate
mkdir -p "$home/collections/ansible_collections/clusterd" "$scratch/store"
cp -r "$lab_home/../../frontends/ansible" "$home/collections/ansible_collections/clusterd/cluster"

with_ansible() {
	lab exec n1 env LC_ALL=C.UTF-8 HOME="$gate_dir" ANSIBLE_HOME="$gate_dir" ANSIBLE_REMOTE_TMP="$gate_dir/tmp" \
		ANSIBLE_PIPELINING=1 CLUSTERD_KEY="$(cat "$home/administrator")" "$@" </dev/null 2>&1 | cat
}
