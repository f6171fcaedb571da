# shellcheck shell=bash disable=SC2154
# a definition is tried before it is trusted, and one command returns to the hardware that last ran
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 3
# set: more
name=tried
guests+=("$name")
mkdir -p "$lab_dir/shared/$name"
truncate -s 4M "$lab_dir/shared/$name/vda.raw"
definition() { # NAME [DISK [LAST DIGIT OF THE MAC ADDRESS]]
	cat <<-END
		<domain type='qemu'><name>$1</name><memory unit='MiB'>64</memory><vcpu>1</vcpu>
		<os><type arch='x86_64' machine='pc'>hvm</type></os><clock offset='utc'/><devices>
		<controller type='pci' index='0' model='pci-root'/>
		<disk type='file' device='disk'><source file='/clusterstorage/$name/${2:-vda}.raw'/><target dev='vda' bus='virtio'/>
		<address type='pci' slot='0x05'/></disk>
		<interface type='user'><mac address='52:54:00:00:00:0${3:-1}'/><model type='e1000'/>
		<address type='pci' slot='0x06'/></interface>
		<graphics type='vnc' keymap='de'/></devices></domain>
	END
}
edit() { # SED-SCRIPT [OPTION...]
	ctl vm dumpxml $name | sed -E "$1" >"$scratch/edited.xml"
	lab exec n1 env EDITOR="cp $scratch/edited.xml" TMPDIR="$scratch" "$LAB_BUILD/clusterctl/clusterctl" vm edit $name "${@:2}"
}
unprotected_for() { vm_of "$1" 'd["protected"]["reason"]' | tee /dev/stderr | grep "$2" >/dev/null; } # NAME PATTERN
is_protected() { [[ $(vm_of $name 'd["protected"]["ok"]') == true ]]; }
warns_of() { vm_of "$1" 'd["warnings"]' | tee /dev/stderr | grep "$2" >/dev/null; } # NAME PATTERN
links() { lab exec n1 sh -c 'ip link add name probe type veth && cat /sys/class/net/probe/ifindex && ip link del probe'; }

definition $name | done_ ctl vm add - --set prefer=n1
until_true "it is protected" is_protected

note "an edit that breaks the definition is refused with the reason of libvirt or QEMU"
before=$(ctl vm dumpxml $name) index=$(links)
while IFS='|' read -r slip reason; do
	refused 1 "could not start on n1 .*$reason" edit "$slip"
done <<-'END'
	s/pc-i440fx-[0-9.]+/q35/|must be model='pcie-root'
	s/pc-i440fx-[0-9.]+/q36/|q36
	s/offset=.utc./offset="local"/|local
	s/e1000/e1001/|QEMU has no network card of the model 'e1001'
	s/0x06/0x05/|double use of PCI Address
	s/<model type=.e1000.\/>/&<link state="off"\/>/|off
	s/<vcpu/& cpuset="4000"/|pinned to CPU 4000
	s/<clock/<numatune><memory nodeset="63"\/><\/numatune>&/|bound to NUMA node 63
	s/qemu-system-x86_64/qemu-system-x86-64/|qemu-system-x86-64: No such file
	s/<graphics/<vsock model="virtoi"\/>&/|virtoi
END
refused 1 "could not start on n1" edit 's/e1000/e1001/' --plan
done_ edit 's/static/auto/' --plan
equal "the definition" "$before" "$(ctl vm dumpxml $name)"
equal "network devices that the trials have made" $((index + 2)) "$(links)"

note "a new VM is refused if it is to start, and else gets a warning; a broken one can still be changed"
truncate -s 4M "$lab_dir/shared/$name/other.raw"
guests+=(broken)
definition broken other 2 | sed 's/utc/local/' >"$scratch/broken.xml"
refused 1 "broken could not start on n1" ctl vm add "$scratch/broken.xml"
has "the warning" "broken cannot start on n1" "$(ctl vm add "$scratch/broken.xml" --stopped 2>&1)"
has "the warning of a change" "broken cannot start on n1" "$(ctl vm set broken memory=96M 2>&1)"
has_no_node() { ! ctl vm start broken --plan; }
until_true "all nodes object" has_no_node
refused 1 "cannot start on n1: .*clock" ctl vm start broken --plan
equal "the events" 1 "$(count_events trial.found)"
done_ ctl vm remove broken

note "a node that lacks the pinned CPU gets neither the guest nor its restart"
lose_cpus() { # NODE
	lab exec "$1" sh -ec 'echo 4000 >/run/lab/cpus
		for set in possible online; do mount --bind /run/lab/cpus /sys/devices/system/cpu/$set; done'
}
lose_cpus n2
done_ edit 's/<vcpu/& cpuset="0"/'
done_ ctl vm stop $name --force
done_ ctl vm start $name
until_true "n2 objects" warns_of $name "cannot start on n2: it is pinned to CPU 0"
refused 1 "pinned to CPU 0" ctl vm migrate $name n2
done_ is_protected
done_ ctl vm set $name owners=n1,n2
unprotected_for $name "n2 cannot start its definition: it is pinned to CPU 0"
done_ ctl vm stop $name --force
done_ ctl vm set $name owners=n2,n3 prefer=n2
done_ ctl vm start $name
equal "its node" n3 "$(owner $name)"
done_ ctl vm set $name owners=all prefer=n1
done_ edit 's/ cpuset=.0.//'
until_true "n2 objects no more" is_protected

note "the way back from an edit that only a start finds out keeps the disks of today"
done_ ctl vm stop $name --force
done_ ctl vm start $name
done_ edit 's/keymap=.de./keymap="nonesuch"/; s/>64</>80</; s/>65536</>81920</'
done_ ctl vm stop $name --force
done_ ctl vm disk add $name "/clusterstorage/$name/other.raw" --format raw
refused 1 "nonesuch" ctl vm start $name
has "the advice" "clusterctl vm discard-edit $name" "$(ctl vm show $name)"
done_ ctl vm discard-edit $name
done_ ctl vm start $name
equal "its memory and disks" "64 2" "$(vm_of $name '"%d %d" % (d["essence"]["memory_mib"], len(d["essence"]["disks"]))')"
refused 1 "has no pending edit" ctl vm discard-edit $name

note "a mistyped disk is named at the edit, with the path that it replaces"
has "the answer" "cannot find the disk [^ ]*/ohter.raw.*until now it was [^ ]*/other.raw" "$(edit 's/other.raw/ohter.raw/' 2>&1)"
done_ edit 's/ohter.raw/other.raw/'
