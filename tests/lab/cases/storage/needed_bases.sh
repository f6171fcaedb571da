# shellcheck shell=bash disable=SC2154
# no file is an orphan, or is deleted, while a VM may need it: other nodes' images, odd names, overlays
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
shared=$lab_dir/shared dir=/clusterstorage/bases own=/var/own.qcow2

# define NAME FORMAT PATH OPTION...: a VM that has never run.
define() {
	done_ ctl vm add - --stopped "${@:4}" <<-XML
		<domain type='qemu'><name>$1</name><memory unit='MiB'>32</memory><vcpu>1</vcpu>
		<os><type arch='x86_64' machine='pc'>hvm</type></os><devices>
		<disk type='file' device='disk'><driver name='qemu' type='$2' cache='none'/>
		<source file='$3'/><target dev='vda' bus='virtio'/></disk></devices></domain>
	XML
}
image() { done_ lab exec "$1" qemu-img create -q -u -f qcow2 ${3:+-F qcow2 -b "$3"} "$2" 4M; } # NODE PATH [BASE]
status_of() { # FILE: its users, or orphan, or unknown
	ctl_on n1 volume content shared --json | field '[",".join(f["used_by"]) or
		("orphan" if f["orphan"] else f["doubt"] and "unknown") for f in d["files"] if f["id"] == "shared:'"$1"'"][0]'
}
is_kept_for() { # FILE VM
	equal "the users of $1" "$2" "$(status_of "$1")"
	refused 1 "still used by $2" ctl_on n1 image remove "shared:$1" --yes --assume-unused
}
mkdir "$shared"/{bases,maker,leaver}
for name in local file json linked target former near spare; do
	image n1 $dir/$name.qcow2
done

note "the names that QEMU accepts, and links"
image n1 $dir/on-file.qcow2 file:$dir/file.qcow2
image n1 $dir/on-json.qcow2 'json:{"driver":"qcow2","file":{"driver":"file","filename":"'$dir/json.qcow2'"}}'
image n1 $dir/on-linked.qcow2 linked.qcow2
ln -s on-linked.qcow2 "$shared/bases/link.qcow2"
define by-file qcow2 $dir/on-file.qcow2
define by-json qcow2 $dir/on-json.qcow2
define by-link qcow2 $dir/link.qcow2
is_kept_for bases/file.qcow2 by-file
is_kept_for bases/json.qcow2 by-json
is_kept_for bases/linked.qcow2 by-link

note "a chain on the disk of n2, while n1 has another image by that name"
image n1 $own
image n2 /var/middle.qcow2 $dir/local.qcow2
image n2 $own middle.qcow2
done_ lab exec n2 ln -s $dir/target.qcow2 /var/link.raw
define local qcow2 $own --set owners=n2
define local-link raw /var/link.raw --set owners=n2
is_kept_for bases/local.qcow2 local
is_kept_for bases/target.qcow2 local-link
equal "a file that nothing needs" orphan "$(status_of bases/spare.qcow2)"
done_ ctl_on n1 image remove shared:bases/spare.qcow2 --plan

note "a disk that only a snapshot has, and a top image, both known only on a volume that n1 lacks"
done_ lab exec n2 mkdir /var/far
done_ ctl_on n2 volume add far dir:/var/far --declared-shared
image n2 /var/far/reverts.qcow2 $dir/near.qcow2
define reverts qcow2 /var/far/reverts.qcow2 --set owners=n2
is_kept_for bases/near.qcow2 reverts
done_ ctl vm disk add reverts shared:bases/former.qcow2 --readonly
until_true "n2 has the volume" ctl vm snapshot add reverts one --plan
done_ ctl vm snapshot add reverts one
done_ ctl vm disk remove reverts vdb --yes
has "its definition" ^/var/ "$(vm_of reverts 'd["snapshots"][0]["definition"]')"
is_kept_for bases/former.qcow2 reverts

note "vm remove has the same rule"
image n1 /clusterstorage/maker/vda.qcow2
define maker qcow2 /clusterstorage/maker/vda.qcow2
done_ lab exec n2 qemu-img rebase -u -F qcow2 -b /clusterstorage/maker/vda.qcow2 $dir/local.qcow2
refused 1 'local also uses' ctl_on n1 vm remove maker --with-disks --yes --assume-unused
done_ lab exec n2 qemu-img rebase -u -b '' $dir/local.qcow2
mkdir "$scratch/second"
done_ ctl volume add second "dir:$scratch/second" --declared-shared
image n1 "$scratch/second/kept.qcow2" file:/clusterstorage/maker/vda.qcow2
refused 1 'second:kept.qcow2 is built on' ctl_on n1 vm remove maker --with-disks --yes
mv "$scratch/second/kept.qcow2" "$shared/maker/"
refused 1 'shared:maker/kept.qcow2 is built on' ctl_on n1 vm remove maker --with-disks --yes
touch -d yesterday "$shared/maker/kept.qcow2"
done_ ctl_on n1 vm remove maker --with-disks --yes
equal "what is left of maker" kept.qcow2 "$(ls "$shared/maker")"

note "an overlay that its VM calls raw, one deep down, and one that cannot be listed"
mkdir -p "$shared/mistyped" "$scratch/second/1/2/3/4/5/6/7"
image n1 /clusterstorage/bases/hidden.qcow2
image n1 /clusterstorage/mistyped/vda.qcow2 /clusterstorage/bases/hidden.qcow2
define mistyped raw /clusterstorage/mistyped/vda.qcow2
refused 1 'has a qcow2 header that names it' ctl_on n1 image remove shared:bases/hidden.qcow2 --yes
done_ ctl_on n1 vm remove mistyped --with-disks --yes
image n1 "$scratch/second/1/2/3/4/5/6/7/deep.qcow2" /clusterstorage/bases/hidden.qcow2
refused 1 'deep.qcow2 is built on' ctl_on n1 image remove shared:bases/hidden.qcow2 --yes
mv "$scratch/second/1/2/3/4/5/6/7/deep.qcow2" "$scratch/second/"$'\xe4.qcow2'
refused 1 'not all files of volume second can be listed' ctl_on n1 image remove shared:bases/hidden.qcow2 --yes
echo 'no image' >"$scratch/second/"$'\xe4.qcow2'
done_ ctl_on n1 image remove shared:bases/hidden.qcow2 --yes

note "nobody can read the header"
truncate -s 1M "$shared/leaver/vda.raw"
define leaver raw /clusterstorage/leaver/vda.raw
may_fence n2
lab kill n2
until_true "n2 is gone" lost_or_off n2
equal "the base of an image on n2" unknown "$(status_of bases/local.qcow2)"
refused 1 "cannot be read: n2 may have it" ctl_on n1 image remove shared:bases/local.qcow2 --yes
refused 1 'vm remove leaver --with-disks --assume-unused' ctl_on n1 vm remove leaver --with-disks --yes
done_ ctl_on n1 vm remove leaver --with-disks --yes --assume-unused
done_ ctl_on n1 image remove shared:bases/spare.qcow2 --yes --assume-unused
[[ ! -e $shared/leaver && ! -e $shared/bases/spare.qcow2 ]] || fail "the option has not deleted the files"
boot_all
is_kept_for bases/local.qcow2 local

note "a disk that no backup has comes back below its snapshots"
mkdir "$shared/skips" "$scratch/store"
truncate -s 4M "$shared/skips/vda.raw"
done_ ctl volume add store "dir:$scratch/store" --declared-shared --for backups
define skips raw /clusterstorage/skips/vda.raw --set backup_to=store
done_ ctl vm disk add skips shared:4M
done_ ctl vm set skips backup_skip=vdb
done_ ctl vm backup now skips
for snapshot in one two; do
	done_ ctl vm snapshot add skips $snapshot
	top=$(vm_of skips 'd["essence"]["disks"][1]["source"]')
	done_ lab exec n1 qemu-io -c 'write -q -P 7 1M 64k' "$top"
done
done_ ctl vm remove skips --yes
has "what the restore says" "make $top the disk's file" "$(ctl vm backup restore skips 2>&1)"
top=${top#/clusterstorage/}
equal "the newest overlay" unknown "$(status_of "$top")"
refused 1 "built on a disk of skips, and may have that guest's latest data" ctl image remove "shared:$top" --yes
done_ ctl image remove "shared:$top" --yes --assume-unused
