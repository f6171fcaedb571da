# shellcheck shell=bash disable=SC2154
# the guide's import with one reboot runs a VM on a VMDK and a VHDX, and no command changes these files
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 2
# setup: extra
# limit: 600
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
need_programs bindfs:bindfs
name=server
old=$scratch/old
share=/var/old

# The commands of a section of the guide, with the names of this lab.
guide() { # PATTERN
	sed -n '/^## With one reboot/,/^## While/s/^    clusterctl //p' "$lab_home/../../doc/import.md" | grep -e "$1" |
		sed -e 's/   .*//' -e "s|/mnt/old|$share|" -e 's/data1/shared/' -e 's/ --network br0//'
}
type_guide() { # PATTERN [WORD...]
	local lines line
	lines=$(guide "$1") || fail "the guide has no command with $1"
	while read -ra line; do done_ ctl "${line[@]}" "${@:2}"; done <<<"$lines"
}
originals() { (cd "$old" && find . -mindepth 1 -printf '%p %U:%G %m %s %T@ %C@\n' | sort && sha256sum -- */*); }
are_untouched() { equal "the original files after $1" "$before" "$(originals)"; }

note "libvirt gives images to QEMU's user, as on a real node"
for node in $(nodes); do
	lab exec "$node" sed -i 's/^dynamic_ownership = 0/dynamic_ownership = 1/' /etc/libvirt/qemu.conf
	lab service "$node" restart libvirtd
	until_true "libvirt is back on $node" lab exec "$node" virsh version
done
until_true "the agents have libvirt" agents_ok
add_vault

note "the old host's files: a descriptor with a flat file, as on ESXi, and a VHDX"
mkdir -p "$old/$name"
"$lab_home/guest/stepper" "$scratch" stepper >/dev/null
cp "$scratch/stepper/vda.raw" "$old/$name/server-flat.vmdk"
printf '%s\n' '# Disk DescriptorFile' version=1 CID=fffffffe parentCID=ffffffff 'createType="vmfs"' \
	'# Extent description' 'RW 16384 VMFS "server-flat.vmdk"' >"$old/$name/server.vmdk"
qemu-img convert -O vhdx "$scratch/stepper/vdb.qcow2" "$old/$name/data.vhdx"
cat >"$old/$name/server.vmx" <<-END
	config.version = "8"
	displayName = "$name"
	memsize = "32"
	numvcpus = "1"
	scsi0.present = "TRUE"
	scsi0:0.present = "TRUE"
	scsi0:0.fileName = "server.vmdk"
	scsi0:1.present = "TRUE"
	scsi0:1.fileName = "data.vmdk"
END
qemu-img create -q -f vmdk -o subformat=twoGbMaxExtentSparse "$old/$name/split.vmdk" 8M
qemu-img create -q -f vmdk -o subformat=monolithicFlat "$old/$name/shifted.vmdk" 8M
sed -i 's/-flat.vmdk" 0/-flat.vmdk" 8/' "$old/$name/shifted.vmdk"
gzip -c "$scratch/stepper/vda.raw" >"$old/$name/packed.raw.gz"
chown -R 4711:4712 "$old"
# Files behind the .vmx stand in for its disks, so one VM has both formats.
disks=("$share/$name/server.vmdk" "$share/$name/data.vhdx")
before=$(originals)

note "the nodes mount the share for writing; its file system is one that they do not take for their own"
for node in $(nodes); do
	done_ lab exec "$node" sh -ec "mkdir $share; bindfs $old $share </dev/null >/dev/null 2>&1"
done

note "what cannot be an original is refused"
try() { ctl vm import --overlay --name other --volume shared "$@"; }
cp "$scratch/stepper/vda.raw" "$lab_dir/shared/inside.raw"
refused 1 'is on volume shared' try /clusterstorage/inside.raw
refused 1 'other files than a single flat one' try "$share/$name/split.vmdk"
refused 1 'other files than a single flat one|is not complete|incomplete' try "$share/$name/shifted.vmdk"
refused 1 'it is compressed' try "$share/$name/packed.raw.gz"
refused 2 'always qcow2' try "$share/$name/data.vhdx" --format raw
done_ test ! -e "$lab_dir/shared/other"

note "the VM starts on overlays; the stepping guest is emulated, and needs a port for its steps"
listen_to_steps
import_it() {
	type_guide '--overlay$' --stopped "${disks[@]}"
	ctl vm dumpxml $name | /usr/bin/python3 -IS -c '
import re, sys
port = "<serial type=\"udp\"><source mode=\"connect\" host=\"%s\" service=\"%s\"/></serial>" % tuple(sys.argv[1:])
xml = re.sub(r"<(serial|console|pvspinlock)\b[^>]*?(/>|>.*?</\1>)", "", sys.stdin.read(), flags=re.S)
print(re.sub(r"<domain type=.kvm.", "<domain type=\"qemu\"", xml).replace("</devices>", port + "</devices>"))' \
		"$steps_address" "$steps_port" >"$scratch/edited.xml"
	done_ lab exec n1 env EDITOR="cp $scratch/edited.xml" clusterctl vm edit $name
}
type_guide '--print$' "${disks[@]}"
import_it
refused 1 "already used by $name" try "$share/$name/data.vhdx"
done_ ctl vm start $name
steps_on
are_untouched "the start"

note "a snapshot with a boot and a merge, a backup and a clone"
refused 1 'vhdx format .* does not support live migration' ctl vm migrate $name
done_ ctl vm snapshot add $name first
check_by_boot $name
done_ ctl vm snapshot remove $name first --yes
done_ ctl vm backup now $name
done_ ctl vm clone $name copy --stopped
done_ ctl vm remove copy --with-disks --yes --assume-unused
refused 3 'no ISO, image or disk' ctl image remove "$share/$name/server-flat.vmdk" --yes
are_untouched "this work"

note "the disks move while the guest runs; with only the flat file left, it can migrate"
boots=$(step_boots)
type_guide 'disk move server vdb'
done_ ctl vm migrate $name
type_guide 'disk move server vda'
steps_on
equal "the boots" "$boots" "$(step_boots)"
equal "the backing files" 0 "$(vm_of $name 'sum(len(k["chain"]) for k in d["essence"]["disks"])')"
are_untouched "the moves"

note "the VM boots without the share"
for node in $(nodes); do done_ lab exec "$node" mount -t tmpfs none $share; done
check_by_boot $name
for node in $(nodes); do done_ lab exec "$node" umount $share; done
done_ ctl vm stop $name --force
done_ ctl vm remove $name --with-disks --yes

note "a definition that names an owner for its files"
expect_revert 0 0
import_it
label="<seclabel type='static' model='dac' relabel='yes'><label>+0:+0</label></seclabel>"
ctl vm dumpxml $name | sed "s|</domain>|$label&|" >"$scratch/edited.xml"
done_ lab exec n1 env EDITOR="cp $scratch/edited.xml" clusterctl vm edit $name
done_ ctl vm start $name
steps_on
are_untouched "a start with that owner"

note "the guide's way back, from a VM that is still on its overlays and has a snapshot"
done_ ctl vm snapshot add $name second
done_ ctl vm snapshot revert $name second --stop --yes
type_guide 'vm stop'
type_guide 'vm remove' --yes
done_ test ! -e "$lab_dir/shared/$name"
are_untouched "the removal"
