# shellcheck shell=bash disable=SC2154
# the old name of a renamed VM is free for every way to make a VM; a schedule that cannot work gets a warning
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
shared=$lab_dir/shared
mould=/clusterstorage/mould
guests+=(shop shop-old shop-older mould)
disks() { (cd "$shared" && echo shop*/[sv]da*); }
add_stopped() { done_ ctl vm add "$1" --memory 64M --firmware uefi --disk shared:1M,format=qcow2 --stopped; }
takes_the_name() { # WORDS OF CLUSTERCTL
	done_ ctl "$@"
	has "the disks" '^shop/vda.qcow2 shop@2/vda.qcow2 shop@3/vda.qcow2$' "$(disks)"
	done_ ctl vm remove shop --with-disks --yes
	[[ ! -e $shared/shop@3 ]] || fail "its directory is left"
}

mkdir "$scratch/store"
done_ ctl volume add store "dir:$scratch/store" --declared-shared --for backups
add_stopped shop
add_stopped mould
done_ ctl vm rename shop shop-old
done_ ctl vm clone mould shop --stopped
done_ ctl vm start shop
done_ ctl vm stop shop --force
done_ ctl vm backup now shop
done_ ctl vm rename shop shop-older
done_ lab exec "$via" cp $mould/vda.qcow2 $mould/copy.qcow2
ctl vm dumpxml mould | sed '/<uuid>/d; s/vda.qcow2/copy.qcow2/' >"$shared/mould/copy.xml"
sed "/<nvram/d; s,$mould/,/var/lib/libvirt/images/," "$shared/mould/copy.xml" >"$shared/mould/local.xml"
done_ lab exec "$via" install -D $mould/copy.qcow2 /var/lib/libvirt/images/copy.qcow2

takes_the_name vm add shop --memory 64M --firmware uefi --disk shared:1M --stopped
takes_the_name vm import $mould/copy.qcow2 --bus virtio --firmware uefi --name shop --stopped
takes_the_name vm import $mould/local.xml --copy-disks shared --name shop --stopped
takes_the_name vm backup restore shop-older --as shop

note "later disks stay out of the renamed VMs' directories, too"
add_stopped shop
done_ ctl vm disk add shop shared:1M --format qcow2
done_ ctl vm backup now shop
done_ ctl vm backup restore shop --in-place --disk vdb --yes
done_ ctl vm disk move shop vda shared --format raw
equal "its directories" /clusterstorage/shop@3 "$(vm_of shop '" ".join({x["source"].rsplit("/", 1)[0] for x in d["essence"]["disks"]})')"
done_ ctl vm remove shop --with-disks --yes
rm -r "$shared/shop@3"
done_ ctl vm remove shop-older --with-disks --yes
equal "the disks that are left" shop/vda.qcow2 "$(disks)"

note "the disks of a removed VM stay in the way"
done_ ctl vm remove shop-old
refused 1 "may hold the only copy of a VM's disks" ctl vm clone mould shop --stopped

note "a schedule for a VM that cannot be backed up"
equal "warnings for qcow2" None "$(ctl vm set mould backup=02:00 --json | field 'str(d.get("warnings"))')"
done_ ctl vm remove mould
sed -i 's/type="qcow2"/type="vmdk"/' "$shared/mould/copy.xml"
has "vm add" "backups of mould will fail" "$(ctl vm add $mould/copy.xml --stopped --set backup=02:00 2>&1)"
has "vm set" "backups of mould will fail: .*vda" "$(ctl vm set mould backup=03:00 2>&1)"
done_ ctl vm remove mould
done_ ctl volume remove store
lab exec "$via" rm /var/lib/libvirt/images/copy.qcow2
rm -r "$shared/shop" "$shared/mould"
