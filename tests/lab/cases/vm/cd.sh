# shellcheck shell=bash disable=SC2154
# CDs are changed while the guest runs; a deleted image means an empty drive; no guest is saved or stopped for good
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
name=cd home=$lab_dir/shared/cd there=/clusterstorage/cd
guests+=("$name")
mkdir -p "$home"
truncate -s 1M "$home"/{one,two}.iso "$home"/{vda,data}.raw
done_ ctl vm add - --set prefer=n1 <<-END
	<domain type='qemu'><name>$name</name><memory unit='MiB'>64</memory>
	<os><type arch='x86_64' machine='pc'>hvm</type></os><features><acpi/></features><devices>
	<disk type='file' device='disk'><source file='$there/vda.raw'/><target dev='vda' bus='virtio'/></disk>
	<disk type='file' device='disk'><source file='$there/data.raw'/><target dev='vdb' bus='virtio'/></disk>
	<disk type='file' device='cdrom'><source file='$there/one.iso'/><target dev='hdc' bus='ide'/></disk>
	<graphics type='vnc' passwd='open49'><listen type='none'/></graphics>
	</devices></domain>
END

in_drive() { lab exec "$(owner $name)" virsh domblklist $name | awk '$1 == "hdc" { print $2 }'; }
defined() { vm_of $name '[k["source"] for k in d["essence"]["disks"] if k["cdrom"]][0]'; }
warned() { (($(count_events vm.drive-emptied drive=hdc path=$there/two.iso) > $1)); }
# COMMAND...: the image is deleted before it, and is in the drive again afterwards.
goes_on_empty() {
	local warnings
	warnings=$(count_events vm.drive-emptied)
	rm "$home/two.iso"
	done_ "$@"
	until_true "it runs" runs $name
	until_true "there is a warning" warned "$warnings"
	equal "its drive" - "$(in_drive)"
	equal "the image of its definition" $there/two.iso "$(defined)"
	truncate -s 1M "$home/two.iso"
	has "the advice" "vm cd insert $name $there/two.iso," "$(find_events vm.drive-emptied)"
	done_ ctl vm cd insert $name $there/two.iso
	equal "its drive" $there/two.iso "$(in_drive)"
}

note "insert, eject, edit; the boot order outlasts them"
done_ ctl vm set $name boot=cdrom,vdb
has "vm show" 'boot:? +hdc,vdb' "$(ctl vm show $name)"
refused 1 "no 'network' to boot from" ctl vm set $name boot=network
refused 1 'three.iso does not exist' ctl vm cd insert $name shared:cd/three.iso
refused 2 'is a CD image' ctl vm disk add $name shared:cd/two.iso
done_ ctl vm cd eject $name
equal "drive and definition" "- " "$(in_drive) $(defined)"
done_ ctl vm cd insert $name shared:cd/one.iso
edit_to() { lab exec n1 env EDITOR="sed -i s/one.iso/$1/" TMPDIR="$scratch" "$LAB_BUILD/clusterctl/clusterctl" vm edit $name; }
qemu-img create -q -f qcow2 "$home/cloud.img" 1M
has "the warning" 'is a qcow2 image' "$(ctl vm cd insert $name shared:cd/cloud.img --plan 2>&1)"
rm "$home/cloud.img"
truncate -s 1M "$scratch/local.iso"
ln -sf "$scratch/local.iso" "$home/off.iso"
ln -sf data.raw "$home/disk.iso"
ln -sf nothing "$home/broken.iso"
ln -sf one.iso "$home/latest.iso"
for wrong in 'off.iso not on a volume' 'disk.iso belongs to disk vdb' 'data.raw belongs to disk vdb' \
	'broken.iso is a broken symbolic link'; do
	refused 1 "${wrong#* }" ctl vm cd insert $name "shared:cd/${wrong%% *}"
	refused 1 "${wrong#* }" edit_to "${wrong%% *}"
done
done_ ctl vm cd insert $name shared:cd/latest.iso --plan
done_ edit_to two.iso
equal "drive and definition" "$there/two.iso $there/two.iso" "$(in_drive) $(defined)"
has "its definition" 'dev="hdc".*<boot order="1"/>' "$(ctl vm dumpxml $name)"

note "the plan of a drain knows how a paused VM goes"
done_ ctl vm pause $name
has "the plan" "$name [^|]*(quick|saved)" "$(ctl node drain n1 --plan | tr '\n' '|')"
done_ ctl vm resume $name

note "a deleted image"
goes_on_empty ctl vm migrate $name n2 --live
goes_on_empty ctl vm migrate $name n3 --quick
done_ ctl cluster stop --guests save --yes
goes_on_empty ctl cluster start
done_ ctl vm stop $name --force
goes_on_empty ctl vm start $name
has "what runs" "dev='hdc'.*<boot order='1'/>" "$(lab exec "$(owner $name)" virsh dumpxml $name)"
equal "changes taken over from outside" 0 "$(count_events vm.change-adopted)"

note "a disk is gone: the guest is neither saved nor stopped"
node=$(owner $name)
pid=$(qemu_pids "$node" $name)
# A loop takes the file's place in one step, so that no node can report it missing before the refusal.
ln -s data.raw "$home/data.away"
python3 -IS -c 'import ctypes, os, sys
AT_FDCWD, RENAME_EXCHANGE = -100, 2
one, other = map(os.fsencode, sys.argv[1:])
sys.exit(ctypes.CDLL(None).renameat2(AT_FDCWD, one, AT_FDCWD, other, RENAME_EXCHANGE))' "$home"/data.{raw,away}
refused 1 'data.raw cannot be checked' ctl vm migrate $name --quick
rm "$home/data.raw"
refused 1 'data.raw' ctl vm migrate $name --quick
done_ ctl vm set $name drain=stop
refused 1 'data.raw' ctl node drain "$node"
done_ ctl node resume "$node"
refused 1 'was left running.*data.raw is missing' ctl cluster stop --guests save --yes
done_ ctl cluster start
mv -T "$home/data.away" "$home/data.raw"
equal "its process" "$pid" "$(qemu_pids "$node" $name)"

note "an edit is discarded"
misses_disk() { [[ $(vm_of $name 'any("data.raw" in one for one in d["warnings"])') == "$1" ]]; }
until_true "the disk is known to be back" misses_disk false
done_ ctl vm set $name memory=80M
done_ ctl vm set $name boot=vda
done_ ctl vm disk remove $name vdb --next-start
mv "$home/data.raw" "$home/data.away"
until_true "the disk is missed" misses_disk true
equal "what keeps it from starting without that disk" "" "$(vm_of $name 'd["not_startable"]')"
refused 1 'would not start again.*data.raw' ctl vm discard-edit $name
mv "$home/data.away" "$home/data.raw"
until_true "the disk is back" misses_disk false
done_ ctl vm discard-edit $name
equal "memory, disks and pending" "64 3 False" \
	"$(vm_of $name '"%d %d %s" % (d["essence"]["memory_mib"], len(d["essence"]["disks"]), d["pending_restart"])')"
has "vm show" 'boot:? +hdc,vdb' "$(ctl vm show $name)"
refused 1 'has no pending edit' ctl vm discard-edit $name

note "a snapshot with memory while an edit waits, and the revert to it"
done_ ctl vm set $name memory=96M
done_ ctl vm snapshot add $name before --memory
mv "$home/data.raw" "$home/data.away"
refused 1 'data.raw, which is missing' ctl vm snapshot revert $name before --stop --yes
mv "$home/data.away" "$home/data.raw"
equal "its process" "$pid" "$(qemu_pids "$node" $name)"
done_ ctl vm snapshot revert $name before --stop --yes
equal "memory and pending" "64 False" "$(vm_of $name '"%d %s" % (d["essence"]["memory_mib"], d["pending_restart"])')"
has "its screen" 'passwd="open49"' "$(ctl vm dumpxml $name)"

note "a disk for the next start, and one that is plugged in: that gets the label of a start"
node=$(owner $name)
set_ownership() { lab exec "$node" sed -i "s/^dynamic_ownership = .*/dynamic_ownership = $1/" /etc/libvirt/qemu.conf; }
done_ ctl vm disk add $name shared:1M --next-start
set_ownership 1
ctl vm disk add $name shared:1M || true
set_ownership 0
has "what runs" "vdd.raw'[^/]*<seclabel model='dac' relabel='no'/>" "$(lab exec "$node" virsh dumpxml $name)"

note "a disk that was replaced"
rm "$home/vdd.raw"
truncate -s 1M "$home/vdd.raw"
for how in --live --quick; do
	refused 1 'vdd.raw.* deleted' ctl vm migrate $name $how
done
done_ ctl vm stop $name --force
done_ ctl vm start $name
equal "its disks" 4 "$(lab exec "$(owner $name)" virsh domblklist $name | grep -c ' vd')"
