# shellcheck shell=bash disable=SC2154
# a share that is not mounted on one node, or has lost its mark, takes no files and no VMs, and stops no guest
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 700
. "$lab_home/lib/share.sh"
problems() { { ctl status || true; } | grep -E '^(WARNING|CRITICAL)' || true; }
marks() { find "$share" -maxdepth 1 -name '.clusterd-volume-*' | wc -l; }

note "n3 has not mounted the share when the volume is added"
mkdir -m 777 "$share"
mount_share n1
mount_share n2
done_ lab exec n3 mkdir /var/vms
refused 1 'already' ctl_on n1 volume add shared dir:/var/vms --declared-shared
equal "marks after a refusal" 0 "$(marks)"
done_ ctl_on n1 volume add vms dir:/var/vms --declared-shared
until_true "n3 lacks the volume" is_missing_on n3
has "volume show" 'missing on +n3' "$(ctl volume show vms)"
refused 1 '/var/vms is empty on this node' ctl_on n3 volume mark vms
mount_share n3
until_true "all have the volume" is_missing_on ""
add_on_share kept n2
one_boot=$(boot kept)
add_on old n2
old_disk=$(vm_of old 'd["essence"]["disks"][0]["source"]')

note "the share goes on n2; its facts still name the volume for some seconds"
unmount_share n2
refused 1 'lacks its mark|is not online on n2' ctl_on n1 vm disk move old vda vms
until_true "n2 lacks the volume" is_missing_on n2
has "status" 'WARNING.*volume vms is missing on n2, where /var/vms lacks the mark' "$(problems)"
refused 1 'is not online on n2' ctl_on n2 vm disk move old vda vms
equal "the disk of old" "$old_disk" "$(vm_of old 'd["essence"]["disks"][0]["source"]')"
done_ lab exec n1 test -s "$old_disk"
done_ lab exec n2 sh -c 'qemu-img create -q -f raw /var/tmp/new.raw 1M; echo data >/var/tmp/new.iso'
for command in "vm add new --memory 64M --disk vms:16M --firmware bios" "vm disk add old vms:16M" \
	"vm disk add old /var/vms/more.raw --size 16M" "image upload vms /var/tmp/new.iso" \
	"vm import /var/tmp/new.raw --name new --memory 64M --volume vms" "volume content vms"; do
	read -ra words <<<"$command"
	refused 1 'volume vms is missing on this node, because /var/vms lacks its mark' ctl_on n2 "${words[@]}"
done
add_on_share other n1
refused 1 'cannot access volume vms' ctl vm migrate other n2
refused 1 'vms lacks its mark on the source node n2' ctl vm migrate kept n1 --live --plan
refused 1 'vms lacks its mark on the source node n2' ctl vm migrate kept n1 --quick
refused 1 'vms lacks its mark on the source node n2' ctl vm migrate kept --plan
refused 1 'vms lacks its mark on its node n2' ctl vm snapshot add kept before --plan
refused 1 'does not find /var/vms/(kept|other)/disk.raw' ctl_on n2 volume mark vms
equal "files on the system disk of n2" "" "$(lab exec n2 find /var/vms -type f)"
ticks_on kept
mount_share n2
until_true "all have the volume" is_missing_on ""
has "volume mark" 'already has its mark' "$(ctl_on n2 volume mark vms 2>&1)"

note "a copy of the disks is not the volume"
unmount_share n3
done_ lab exec n3 cp -r "$share/kept" "$share/other" /var/vms/
refused 1 'its mark is found on n1, n2,' ctl_on n3 volume mark vms
done_ lab exec n3 rm -r /var/vms/kept /var/vms/other
mount_share n3

note "somebody deletes the mark"
done_ ctl volume set vms on_loss=fence
rm "$share"/.clusterd-volume-*
until_true "all lack the volume" is_missing_on "n1 n2 n3"
has "status" 'CRITICAL.*run clusterctl volume mark vms' "$(problems)"
equal "reports of a lost volume" "" "$(problems | grep 'has lost volume' || true)"
done_ ctl vm stop other --force
refused 1 'cannot access volume vms' ctl vm start other
done_ ctl volume mark vms --plan
equal "marks after a plan" 0 "$(marks)"
done_ ctl volume mark vms
until_true "all have the volume" is_missing_on ""
start_on other n3
ticks_on kept
equal "the boot of kept" "$one_boot" "$(boot kept)"
