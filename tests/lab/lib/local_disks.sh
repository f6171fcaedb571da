# shellcheck shell=bash disable=SC2154,SC2086
# SPDX-License-Identifier: GPL-2.0-or-later
# The stepping guest with its two disks in a directory that each node has for itself, and a third one on the volume.
# A case sets $name, and $images to that directory.
. "$lab_home/lib/steps.sh"

files_on() { lab exec "$1" find $images -type f -printf '%f\n' | sort | xargs; }
is_tidy() { [[ $(vm_of $name 'not d["carries"] and not d["op"]') == true ]]; }
is_prepared() { [[ $(vm_of $name 'all(c["step"] not in ("measure", "make") for c in d["carries"])') == true ]]; }

# It runs on the node afterwards. Behind its steps, vda has 6 MiB of noise that nothing writes.
add_with_local_disks() { # NODE
	local node shared=$lab_dir/shared/$name
	add_stepping $name
	done_ ctl vm remove $name
	for node in $(nodes); do lab exec "$node" mkdir -p $images; done
	head -c 6M /dev/urandom >"$scratch/noise"
	cat "$scratch/noise" >>"$shared/vda.raw"
	lab exec "$1" mv /clusterstorage/$name/vda.raw /clusterstorage/$name/vdb.qcow2 $images/
	head -c 1M /dev/urandom | tee "$scratch/vdc" >"$shared/vdc.raw"
	sed -e "s|/clusterstorage/$name/|$images/|" -e "/<serial/i <disk type='file' device='disk'>\
		<driver name='qemu' type='raw' cache='none'/><source file='/clusterstorage/$name/vdc.raw'/>\
		<target dev='vdc' bus='virtio'/></disk>" "$scratch/$name.xml" >"$scratch/local.xml"
	done_ ctl_on "$1" vm add - --stopped <"$scratch/local.xml"
	done_ ctl vm set $name prefer="$1"
	until_true "it takes a start" ctl vm start $name
	until_true "$name runs on $1" runs_on $name "$1"
	done_ ctl vm set $name prefer=
	steps_on
}

knows_its_disks() { [[ $(node_of "$1" "not any(name.startswith('$images') for name in d['facts']['lacks'])") == true ]]; }

one_copy_on() { # NODE
	local node
	until_true "one copy is left" is_tidy
	until_true "$1 has reported its disks" knows_its_disks "$1"
	equal "files on $1" "vda.raw vdb.qcow2" "$(files_on "$1")"
	for node in $(others "$1"); do equal "files on $node" "" "$(files_on "$node")"; done
	equal "the noise" "$(sha1sum <"$scratch/noise")" "$(lab exec "$1" tail -c 6M $images/vda.raw | sha1sum)"
	cmp "$scratch/vdc" "$lab_dir/shared/$name/vdc.raw" || fail "the shared disk has changed"
}

remove_local_disks() {
	local node
	remove_vms
	for node in $(nodes); do lab exec "$node" rm -rf $images; done
	rm -r "${lab_dir:?}/shared/$name"
}
