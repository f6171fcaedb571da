# shellcheck shell=bash disable=SC2154
# Ansible's module for images changes nothing in a second run, also if the cluster has unpacked the file
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
# limit: 300
need_programs ansible:ansible-core
mkdir -p "$scratch/collections/ansible_collections/clusterd"
cp -r "$lab_home/../../frontends/ansible" "$scratch/collections/ansible_collections/clusterd/cluster"
image() {
	lab exec n1 env LC_ALL=C.UTF-8 HOME="$scratch" ANSIBLE_HOME="$scratch" ANSIBLE_REMOTE_TMP="$scratch/tmp" \
		ANSIBLE_PIPELINING=1 ansible localhost -m clusterd.cluster.image -a "volume=shared $*" </dev/null 2>&1 | cat
}
truncate -s 4M "$scratch/plain.img"
gzip <"$scratch/plain.img" >"$scratch/gzip.img"
qemu-img convert -f raw -O vpc -o subformat=fixed "$scratch/plain.img" "$scratch/vhd.img"

for file in gzip.img vhd.img; do
	has "the first run" CHANGED "$(image "name=$file src=$scratch/$file")"
	has "the second run" SUCCESS "$(image "name=$file src=$scratch/$file")"
done
has "another file" 'has another size' "$(image "name=gzip.img src=$lab_home/run-tests")"
has "a name that would change" 'not a valid name' "$(image "name=a.raw.gz src=$scratch/gzip.img")"
has "its removal" 'not a valid name' "$(image "name=a.vmdk state=absent")"
