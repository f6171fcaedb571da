# shellcheck shell=bash disable=SC2154
# Ansible's modules foresee a change, make it, and then find nothing to do, on a node and by HTTPS; its inventory
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
. "$lab_home/lib/ansible.sh"

guests+=(web1)
lab guest web1 96 >"$home/web1.xml"
# The first endpoint has no gate.
cat >"$home/clusterd.yml" <<END
plugin: clusterd.cluster.vms
endpoints: [https://10.77.0.1, https://10.77.0.2]
ca_path: $gate_dir/cert.pem
END

done_ with_ansible ansible-doc clusterd.cluster.{vm,vm_info,node,volume,setting}
with_ansible ansible-playbook --diff -i "$gate_dir/clusterd.yml" -e "folder=$gate_dir store=$scratch/store" \
	"$lab_home/lib/ansible_play.yml" || fail "the playbook has failed"
stop_gates
