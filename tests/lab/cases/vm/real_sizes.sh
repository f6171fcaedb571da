# shellcheck shell=bash disable=SC2154
# VMs with 30 and 64 disks, a thin disk of 64 TiB and 256 vCPUs go through snapshots, backups, restores and moves
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 900
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/gate.sh"
of_disks() { # NAME FIELD
	vm_of "$1" '" ".join(k["'"$2"'"] for k in sorted(d["essence"]["disks"], key=lambda k: k["target"].rjust(4)))'
}
sources() { of_disks "$1" source; }
here() { sed "s|/clusterstorage|$lab_dir/shared|g; s|/var/second|$second|g"; }
# The guests have no system, so QEMU writes for them.
write_in() { # NAME DISK-NUMBER BYTE OFFSET
	done_ lab exec "$(owner "$1")" virsh qemu-monitor-command "$1" --hmp \
		"qemu-io -d /machine/peripheral/virtio-disk$2/virtio-backend \"write -P $3 $4 64k\""
}
holds() { # IMAGE BYTE OFFSET
	qemu-io -r -U -c "read -P $2 $3 64k" "$1" >/dev/null || fail "$1 lacks the bytes $2 at $3"
}
small=(--memory 32M --cpus 1 --firmware bios)

add_vault
add_second_volume

note "30 disks"
guests+=(wide copy)
disks=()
for _ in {1..29}; do disks+=(--disk "shared:1M,thin,format=qcow2"); done
done_ ctl vm add wide "${small[@]}" "${disks[@]}" --stopped
done_ ctl vm disk add wide shared:1M
equal "its disks" "$(echo vd{a..z} vda{a..d})" "$(of_disks wide target)"
files=$(sources wide)
has "the file of the last one" '/vdad\.qcow2$' "$files"
done_ ctl vm start wide
write_in wide 0 1 0
done_ ctl vm snapshot add wide one
write_in wide 29 2 0
done_ ctl vm migrate wide --live
note "backup"
done_ ctl vm backup now wide
until_true "its snapshot is merged" is_tidy wide
note "restore"
done_ ctl vm backup restore wide --as copy
read -ra restored <<<"$(sources copy | here)"
equal "restored disks" 30 ${#restored[@]}
holds "${restored[0]}" 1 0
holds "${restored[29]}" 2 0
note "merge"
done_ ctl vm snapshot remove wide one
equal "its files after the merge" "$files" "$(sources wide)"
done_ ctl vm stop wide --force
holds "$(disk_of wide vdad | here)" 2 0

note "64 disks"
guests+=(widest copy64)
mkdir "$lab_dir/shared/w"
for n in {0..63}; do
	truncate -s 64K "$lab_dir/shared/w/$n"
	printf "<disk type='file'><driver type='raw'/><source file='/clusterstorage/w/%s'/><target dev='%s' bus='scsi'/></disk>" \
		"$n" "$(echo sd{a..z} sd{a,b}{a..z} | cut -d ' ' -f $((n + 1)))"
done >"$scratch/disks"
printf last | dd of="$lab_dir/shared/w/63" conv=notrunc status=none
# Each quote has two bytes in JSON, so that the VM is larger than a record of the control socket.
echo "<domain type='qemu'><name>widest</name><description>$(printf '"%.0s' {1..15000})</description>
	<memory unit='MiB'>32</memory><os><type machine='pc'>hvm</type></os>
	<devices><controller type='scsi' model='virtio-scsi'/>$(cat "$scratch/disks")</devices></domain>" | done_ ctl vm add -
ask() { echo "$1" | ctl relay | field "(lambda d: $2)(d['data'])"; }
whole='"%d %d" % (len(d["essence"]["disks"]), d["xml"].count("<disk "))'
equal "a client that takes no parts" true "$(ask '{"id":1,"do":"vm","name":"widest","whole":false}' 'd["xml_left_out"]')"
equal "clusterctl" "64 64" "$(vm_of widest "$whole")"
equal "the relay" "64 64" "$(ask '{"id":1,"do":"vm","name":"widest"}' "$whole")"
start_gates n1
equal "HTTPS" "64 64" "$(lab exec n1 curl -sS --noproxy '*' --cacert "$gate_dir/cert.pem" \
	-H "Authorization: Bearer $(cat "$lab_dir/shared/gate/reader")" https://10.77.0.1:16526/v1/vms/widest | field "$whole")"
stop_gates
done_ ctl vm stop widest --force
done_ ctl vm backup now widest
done_ ctl vm backup restore widest --as copy64
read -ra restored <<<"$(sources copy64 | here)"
equal "restored disks, and the last one" "64 last" "${#restored[@]} $(head -c 4 "${restored[63]}")"

note "256 vCPUs"
if [[ $(node_of n1 'd["facts"]["kvm"] and d["facts"]["max_vcpus"] >= 256') == true ]]; then
	guests+=(many)
	done_ ctl vm add many --memory 64M --cpus 256 --firmware bios --disk shared:1M
	done_ ctl vm migrate many --live
	equal "its vCPUs in QEMU" 256 "$(lab exec "$(owner many)" virsh qemu-monitor-command many --hmp info cpus | grep -c 'CPU #')"
	has "its IOMMU" 'intel-iommu.*"eim":"on"' "$(lab exec "$(owner many)" pgrep -af guest=many,)"
	equal "what differs from its definition" "" "$(vm_of many 'd["changed_outside"]')"
	done_ ctl vm stop many --force
else
	note "left out: they need KVM"
fi

note "64 TiB"
guests+=(deep)
last=$(((64 << 40) - 65536))
done_ ctl vm add deep "${small[@]}" --disk shared:32T,thin,format=qcow2
done_ ctl vm disk grow deep vda 64T
write_in deep 0 3 $last
done_ ctl vm snapshot add deep one
write_in deep 0 4 $((40 << 40))
note "backup"
done_ ctl vm backup now deep
until_true "its snapshot is merged" is_tidy deep
holds "$vault/$(last_point deep)/vda.qcow2" 3 $last
holds "$vault/$(last_point deep)/vda.qcow2" 4 $((40 << 40))
done_ ctl vm snapshot remove deep one

note "a move, with clusters of 2 MiB: those of 64 KiB would make QEMU write 8 GiB of tables"
done_ ctl vm stop deep --force
image=$(disk_of deep vda | here)
holds "$image" 4 $((40 << 40))
qemu-img create -q -f qcow2 -o cluster_size=2M "$image" 64T
qemu-io -c "write -P 5 $last 64k" "$image" >/dev/null
done_ ctl vm disk move deep vda second
image=$(disk_of deep vda | here)
has "the copy" "\.second/.*64 TiB.*cluster_size: 2097152" "$(qemu-img info "$image" | xargs)"
holds "$image" 5 $last
