# shellcheck shell=bash disable=SC2154
# a VM is made again of orphaned disks, but only of the newest image of a chain, and no disk gets two VMs
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
add_small() { ctl vm add "$1" --stopped --firmware bios --memory 32M --cpus 1 "${@:2}"; }
first_disk() { vm_of "$1" 'd["essence"]["disks"][0]["source"]'; }
on_node() { done_ lab exec n1 "$@"; }

done_ add_small gone --disk shared:4M,format=raw --disk shared:4M,format=qcow2
base=$(first_disk gone)
done_ ctl vm snapshot add gone before
top=$(first_disk gone)
on_node qemu-io -c 'write -P 7 1M 64k' "$top"
on_node ln -s "$top" /clusterstorage/link.qcow2
refused 1 'already used by gone' add_small thief --disk /clusterstorage/link.qcow2
refused 1 'already used by gone' add_small thief --disk "$base"
on_node cp "$top" /clusterstorage/copy.qcow2
refused 1 'which gone writes to' add_small thief --disk /clusterstorage/copy.qcow2
on_node rm /clusterstorage/copy.qcow2
done_ ctl vm remove gone --yes

note "only the top of a chain"
refused 1 'use only the newest image' add_small again --disk "$base"
refused 1 'use only the newest image' add_small again --disk "$top" --disk "$base"
on_node touch -d '1 hour ago' "$top"
refused 1 'If it was merged into that image, delete it first' add_small again --disk "$base"
on_node touch "$top"
refused 1 'the same file' add_small again --disk "$top" --disk /clusterstorage/link.qcow2
on_node sh -ec "mkdir /clusterstorage/far; truncate -s 4M /clusterstorage/far/lone.raw
	qemu-img create -q -f qcow2 -F raw -b /clusterstorage/far/lone.raw /clusterstorage/child.qcow2"
refused 1 'child.qcow2 is built on' add_small again --disk /clusterstorage/far/lone.raw --plan
guests+=(host)
done_ add_small host --disk shared:4M
refused 1 'child.qcow2 is built on' ctl vm disk add host /clusterstorage/far/lone.raw --format raw
echo '{"spec": {"disks": [{"target": "vda"}, {"file": "/clusterstorage/far/lone.raw"}]}}' >"$scratch/spec.json"
refused 1 'child.qcow2 is built on' ctl vm apply host "$scratch/spec.json"
done_ ctl vm remove host --with-disks --yes

note "the command of volume vms; its VM has not run yet, so no record has its backing files"
command=$(ctl volume vms shared | grep 'vm add gone ') || fail "volume vms offers no VM"
on_node sh -c "$command --memory 32M --cpus 1"
equal "its disk" "$top" "$(first_disk gone)"
refused 1 'already used by gone' add_small thief --disk "$base"
on_node qemu-img create -q -f qcow2 -F qcow2 -b "$top" /clusterstorage/far/above.qcow2
refused 1 'which gone writes to' add_small thief --disk /clusterstorage/far/above.qcow2
done_ ctl vm start gone
done_ ctl vm stop gone --force
on_node qemu-io -r -c 'read -P 7 1M 64k' "$(first_disk gone)"
equal "the VMs" gone "$(ctl vm list --json | field '" ".join(v["name"] for v in d)')"
