# shellcheck shell=bash disable=SC2154,SC2034
# a guest of plain libvirt is copied while it writes, and after its shutdown only what has changed
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 480
name=warm source=qemu:///system from=n2
# shellcheck source=/dev/null
. "$lab_home/lib/old_home.sh"

define_old_guest
done_ old_virsh start
until_true "it ticks" ticked $name 0 3
one_boot=$(boot $name)

note "the first pass"
refused 1 'is still running on this machine' warm --finish
done_ ctl settings set vm.disk_format qcow2
pass
done_ ctl settings set vm.disk_format default
equal "how the first pass went" compared "$(of_pass 0 method)"
equal "what it copied of the raw disk" $((4099 * 512)) "$(of_pass 1 copied_bytes)"
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"

note "the last pass"
old_write 0 'write -P 2 20M 4k'
old_write 0 'write -z 2M 256k'
old_write 1 'write -P 3 2M 512'
stop_old_guest
files=$(old sha256sum "$images/a.qcow2" "$images/b.raw")
pass --finish --stopped
equal "how the qcow2 disk went" tracked "$(of_pass 0 method)"
(($(of_pass 0 read_bytes) <= 3 * 256 * 1024)) || fail "more than the changed blocks were read"
equal "how the raw disk went" "compared 1536" "$(of_pass 1 method) $(of_pass 1 copied_bytes)"
same_disk qcow2 a.qcow2 $name/vda.qcow2
same_disk raw b.raw $name/vdb.qcow2
equal "its files at the old home" "$files" "$(old sha256sum "$images/a.qcow2" "$images/b.raw")"
equal "what is left of the passes" "" "$(ls "$shared/.clusterd/warm")"

note "only the cluster starts it, with the same network card"
refused 1 'already imported' warm --finish --name again
has "its card" "52:54:00:12:34:56.*slot=.0x09" "$(ctl vm dumpxml $name | tr -d '\n')"
equal "its formats" "qcow2 qcow2" "$(vm_of $name '" ".join(k["format"] for k in d["essence"]["disks"])')"
start_on $name n1
remove_vms
refused 1 'Failed to start' old_virsh start
has "its definition there" moved-to-clusterd "$(old_virsh dumpxml)"
forget_old_guest
