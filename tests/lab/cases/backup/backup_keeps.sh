# shellcheck shell=bash disable=SC2154
# restore points go only with a word; a merge without free space leaves its snapshot, and backups go on
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
need_programs genisoimage:genisoimage
. "$lab_home/lib/backups.sh"
name=tight
points() { ctl vm backup list $name --json | field '" ".join(p["point"] for p in d)'; }
snapshot() { vm_of $name 'd["snapshots"][0]["'"$1"'"]'; }
on_n1() { lab exec n1 clusterctl "$@"; }
# Only n1 has the images, so on n2 the refusal is that of the VM's node.
on_n2() { lab exec n2 clusterctl "$@"; }
write() { # LENGTH
	local command
	for command in "write -P 1 1M $1" flush; do
		done_ lab exec n1 virsh qemu-monitor-command $name --hmp \
			"qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend \"$command\""
	done
}
add_tight() { # OPTION OF qemu-img...
	done_ lab exec n1 qemu-img create -f qcow2 "$@"
	cat >"$scratch/$name.xml" <<-END
		<domain type='qemu'><name>$name</name><memory unit='MiB'>32</memory>
		<os><type arch='x86_64' machine='pc'>hvm</type></os><devices><disk type='file' device='disk'>
		<driver name='qemu' type='qcow2'/><source file='/var/small/vda.qcow2'/><target dev='vda' bus='virtio'/>
		</disk></devices></domain>
	END
	done_ ctl vm add - --stopped --set owners=n1 <"$scratch/$name.xml"
}

add_vault
done_ lab exec n1 sh -c 'mkdir /var/small && mount -t tmpfs -o size=64M none /var/small'
done_ ctl volume add small dir:/var/small --declared-shared --no-wait
add_tight /var/small/vda.qcow2 60M

note "a VM that has never run is off when its backup has ended"
until_true "n1 has the volume" ctl vm backup now $name --plan
done_ ctl vm backup now $name
equal "its state" stopped "$(state $name)"

note "retention names what it removes"
first=$(points)
done_ ctl vm backup now $name
equal "points by default" 2 "$(points | wc -w)"
done_ ctl vm set $name backup_keep=2
has "the plan" "would remove these restore points: $first\. " "$(ctl vm backup now $name --plan 2>&1)"
has "the answer" "has removed these restore points: $first" "$(ctl vm backup now $name 2>&1)"
equal "events" 1 "$(count_events backup.points-removed "points=$first")"

note "another cluster has made the older point, and somebody deletes the newest"
read -r first last <<<"$(points)"
record=$(echo "$vault/$name"-*/"$first/backup.json")
uuid=$(ctl status --json | field 'd["cluster"]["uuid"]' || true)
equal "the cluster of a point" "$uuid" "$(field 'd["cluster"]' <"$record")"
sed -i "s/$uuid/11111111-7a52-4d0c-9a55-3f2f6c1d8e01/" "$record"
equal "points that the plan names" 0 "$(ctl vm backup now $name --plan 2>&1 | grep -c "$first" || true)"
rm -r "${vault:?}/$name"-*/"$last"
equal "its points" "$first" "$(points)"
equal "events" 1 "$(count_events backup.last-lost "point=$last")"
done_ ctl vm set $name backup_keep=1
done_ ctl vm backup now $name
has "its points" "^$first [^ ]*$" "$(points)"

note "the VM's directory is deleted in the store"
last=$(points | cut -d " " -f 2)
rm -r "${vault:?}/$name"-*
refused 3 "no backup" ctl vm backup list $name
equal "events" 1 "$(count_events backup.points-lost "point=$last")"
done_ ctl vm set $name backup_keep=1
has "the answer" "$last and all earlier restore points are no longer" "$(ctl vm backup now $name 2>&1)"

note "a merge for which there is no space"
done_ ctl vm start $name
done_ ctl vm snapshot add $name s
write 40M
refused 1 "is unchanged.*free some space" on_n1 vm snapshot remove $name s --plan
refused 1 "is unchanged.*free some space" on_n1 vm snapshot remove $name s
refused 1 "is unchanged.*free some space" on_n2 vm snapshot remove $name s
equal "its snapshot" "ready false" "$(snapshot state) $(snapshot partly_merged)"
done_ ctl vm backup now $name
done_ on_n1 vm snapshot revert $name s --stop --yes

note "a merge that has begun is a problem until the command is repeated"
write 8M
done_ lab exec n1 virsh blockcommit $name vda --active --shallow --bandwidth 20000 --bytes
done_ ctl vm snapshot remove $name s --no-wait
has_begun() { [[ $(snapshot partly_merged) == true ]]; }
until_true "it has begun" has_begun
done_ ctl vm cancel $name
has "the status" "cannot be backed up.*vm snapshot remove $name s " "$(ctl status || true)"
done_ lab exec n1 fallocate -l 45M /var/small/ballast
refused 1 "no longer blocks backups" on_n1 vm snapshot remove $name s
equal "problems" "[]" "$({ ctl status --json || true; } | field 'd["stalled_disks"]')"
refused 1 "may have partly merged" on_n1 vm snapshot revert $name s --stop --yes
done_ lab exec n1 rm /var/small/ballast
done_ ctl vm backup now $name

note "the copy of a VM that is removed during its backup"
done_ ctl settings set backup.bandwidth_mib_s 1
has "the answer" "will remove these restore points: $(points)\. " \
	"$(ctl vm backup now $name --full --no-wait 2>&1)"
done_ ctl vm backup cancel $name
until_true "the store is free" ctl vm backup remove $name --all --yes
until_true "the snapshot is merged" is_tidy $name
done_ ctl vm backup now $name --no-wait
has_image() { [[ -n $(find "$vault" -name '*.qcow2') ]]; }
until_true "it is being copied" has_image
done_ ctl vm stop $name --force
done_ ctl vm remove $name
until_true "the store is free" ctl vm backup remove $name --all --yes
! has_image || fail "its draft stays"

note "an image that has all its space needs none for a merge"
done_ lab exec n1 sh -c 'rm /var/small/vda.*'
add_tight -o preallocation=falloc /var/small/vda.qcow2 30M
done_ ctl vm start $name
done_ ctl vm snapshot add $name s
write 20M
done_ on_n1 vm snapshot remove $name s

note "a restored VM has its own cloud-init seed"
guests+=(seeded twin)
seed_of() { echo "$lab_dir/shared/$1/cloud-init.iso"; }
has_own_seed() { # NAME
	has "its disks" "/$1/cloud-init.iso" "$(ctl vm disk list "$1")"
	cmp "$(seed_of "$1")" "$scratch/seed" || fail "$1 has another seed"
	equal "the mode of its seed" 600 "$(stat -c %a "$(seed_of "$1")")"
}
done_ ctl settings set backup.bandwidth_mib_s 0
done_ ctl vm add seeded --disk shared:1M --memory 32M --cpus 1 --stopped --cloud-init user=admin
cp "$(seed_of seeded)" "$scratch/seed"
done_ ctl vm backup now seeded
done_ ctl vm backup restore seeded --as twin
done_ ctl vm remove seeded --with-disks --yes
has_own_seed twin
done_ ctl vm backup restore seeded
has_own_seed seeded
rm "$(seed_of seeded)"
done_ ctl vm backup restore seeded --in-place --yes
has_own_seed seeded

note "a second VM has other MAC addresses than its seed names, unless it gets a new seed"
guests+=(wired plain renewed)
in_seed() { isoinfo -R -x "/$2" -i "$(seed_of "$1")"; }
done_ ctl vm add - --disk shared:1M --stopped --cloud-init ip=192.0.2.10/24 <<-END
	<domain type='qemu'><name>wired</name><memory unit='MiB'>32</memory>
	<os><type arch='x86_64' machine='pc'>hvm</type></os>
	<devices><interface type='user'><model type='virtio'/></interface></devices></domain>
END
# The first disk and the seed go to one volume, and this disk to another.
mkdir "$lab_dir/shared/.second"
for node in $(nodes); do lab exec "$node" ln -s /clusterstorage/.second /var/second; done
done_ ctl volume add second dir:/var/second --declared-shared
done_ ctl vm disk add wired second:1M
done_ ctl vm backup now wired
has "the answer" "may have no network.*--cloud-init" "$(ctl vm backup restore wired --as plain 2>&1)"
refused 2 "add --as" ctl vm backup restore wired --in-place --cloud-init ip=dhcp
done_ ctl vm backup restore wired --as renewed --cloud-init ip=192.0.2.11/24 --plan
[[ ! -e $lab_dir/shared/renewed ]] || fail "--plan has made files"
made=$(ctl vm backup restore wired --as renewed --cloud-init ip=192.0.2.11/24 --json)
equal "its files" "vda vdb vdc" "$(field '" ".join(sorted(f["target"] for f in d["files"]))' <<<"$made")"
equal "its seeds" "['/clusterstorage/renewed/cloud-init.iso']" \
	"$(vm_of renewed '[k["source"] for k in d["essence"]["disks"] if k["readonly"]]')"
equal "seeds on the other volume" "" "$(find "$lab_dir/shared/.second" -name '*.iso')"
has "its network" "$(vm_of renewed 'd["essence"]["nics"][0]["mac"]').*192\.0\.2\.11/24" "$(in_seed renewed network-config)"
differ "the instances" "$(in_seed wired meta-data | grep instance-id)" "$(in_seed renewed meta-data | grep instance-id)"
