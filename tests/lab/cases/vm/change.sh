# shellcheck shell=bash disable=SC2154
# memory, vCPUs, disks and network cards of a guest that runs
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 600
name=change
disks=$lab_dir/shared/disks
guest_xml() { # NAME: it has a balloon, and may have two vCPUs
	guests+=("$1")
	lab guest "$1" 128 |
		sed "s|<memballoon model='none'/>|<memballoon model='virtio'/>|; s|<vcpu>|<vcpu current='1'>|; s|1</vcpu>|2</vcpu>|"
}
live() { lab exec "$(owner $name)" virsh dumpxml $name; }
live_has() { live | grep -e "$1" >/dev/null; }
live_lacks() { ! live_has "$1"; }
# The result is rounded, because the lab's QEMU takes a few KiB.
live_mib() { echo $((($(live | sed -n "s/.*<currentMemory unit='KiB'>\([0-9]*\).*/\1/p") + 512) / 1024)); }
recorded() { ctl vm dumpxml $name; }
under_way() { [[ $(vm_of $name 'd["change"]') != "" ]]; }
# Prints the outcome of the last change.
last_change() { ctl operation list --json | field '[o["outcome"] + ": " + o["text"] for o in d if o["kind"] == "change"][-1]'; }
is_over() { [[ $(vm_of $name 'd["op"]') == 0 ]]; }

for node in $(nodes); do
	for bridge in br6 br7; do
		lab exec "$node" sh -c "ip link show $bridge >/dev/null 2>&1 || ip link add $bridge up type bridge"
	done
done
has_bridges() { [[ $(ctl node list --json | field 'all("br7" in n["facts"]["bridges"] for n in d)') == true ]]; }
guest_xml $name >"$scratch/$name.xml"
done_ ctl vm add - --stopped <"$scratch/$name.xml"
start_on $name n1
one_boot=$(boot $name)

note "memory down and up, and more than it may have"
equal "what is said" "$name now has 112 of 128 MiB of memory" "$(ctl vm set $name memory=112M 2>&1)"
equal "memory of the guest" 112 "$(live_mib)"
has "vm show" 'memory  *112 MiB of 128 MiB' "$(ctl vm show $name)"
done_ ctl vm set $name memory=128M
equal "memory of the guest" 128 "$(live_mib)"
done_ ctl vm set $name vcpus=2
live_has "<vcpu placement='static'>2</vcpu>" || fail "it has not got its second vCPU: $(live | grep '<vcpu')"
equal "what is said" "$name has 128 MiB of memory now, and will have 160 MiB of memory at its next start" \
	"$(ctl vm set $name memory=160M 2>&1)"
equal "pending" true "$(vm_of $name 'd["pending_restart"]')"
refused 1 'no node has more than' ctl vm set $name memory=100T

note "disks, also while something waits for its next start"
done_ ctl vm disk add $name shared:disks/$name-b.qcow2 --size 16M
[[ $(qemu-img info -U "$disks/$name-b.qcow2") == *qcow2* ]] || fail "the disk was not made"
live_has "$name-b.qcow2" || fail "the guest has no second disk"
has "the definition" "$name-b.qcow2" "$(recorded)"
refused 1 'already exists' ctl vm disk add $name shared:disks/$name-b.qcow2 --size 16M
refused 1 'to create it, .*--size 20G' ctl vm disk add $name shared:disks/none.raw
refused 1 'already uses .* as its disk vda' ctl vm disk add $name shared:disks/$name.raw
equal "the file of the disk" there "$([[ -e $disks/$name.raw ]] && echo there)"
refused 3 'has no disk vdx' ctl vm disk remove $name vdx

note "a network card"
until_true "the nodes tell of their new bridge" has_bridges
done_ ctl vm nic add $name bridge=br7
mac=$(vm_of $name 'd["essence"]["nics"][0]["mac"]')
live_has "$mac" || fail "the guest has no network card"
refused 1 "no bridge 'br8'" ctl vm nic add $name bridge=br8

refused 1 "no bridge 'br8'" ctl vm nic set $name bridge=br8
refused 1 "does not filter VLANs on its bridge 'br7'" ctl vm nic set $name vlan=10

note "the card changes its bridge, and loses its link"
bridge_of_tap() {
	local tap
	tap=$(live | sed -n "s/.*dev='\(vnet[0-9]*\)'.*/\1/p")
	basename "$(lab exec "$(owner $name)" readlink "/sys/class/net/$tap/master")"
}
done_ ctl vm nic set $name bridge=br6 link=down
equal "the bridge of its tap" br6 "$(bridge_of_tap)"
live_has "<link state='down'/>" || fail "its link is not down"
has "vm nic list" "$mac +virtio +bridge br6 +- +down" "$(ctl vm nic list $name)"

note "disks grow under the guest, and get limits"
# An emulated serial port may drop the answer. Then only this try fails, and until_true asks again.
guest_sees() { # DISK MIB
	limit_s=20 ask_guest $name '[0-9] sectors' "echo \$(cat /sys/block/$1/size) sectors" 3>/dev/null
	[[ $answer == "$(($2 * 2048)) sectors" ]]
}
limit() { lab exec "$(owner $name)" virsh blkdeviotune $name vda | sed -n "s/^$1 *: //p"; }
done_ ctl vm disk grow $name vda 24M
done_ ctl vm disk grow $name vdb +16M
until_true "the guest sees the larger raw disk" guest_sees vda 24
until_true "the guest sees the larger qcow2 disk" guest_sees vdb 32
refused 1 'is already 24 MiB and cannot shrink' ctl vm disk grow $name vda 20M
done_ lab exec n1 fallocate -l 24M "/clusterstorage/disks/$name.raw"
refused 1 'but its volume has only .* free' ctl vm disk grow $name vda 1000T
done_ ctl vm disk set $name vda rate=50M iops=500
done_ ctl vm disk set $name vda iops=none
equal "its limits" "52428800 0" "$(limit total_bytes_sec) $(limit total_iops_sec)"
has "vm disk list" 'vda +raw +24 MiB .* 50 MiB/s' "$(ctl vm disk list $name)"

note "all of it goes along, and is there after a start"
done_ ctl vm migrate $name n2
equal "its boot" "$one_boot" "$(boot $name)"
live_has "$name-b.qcow2" || fail "the second disk did not go along"
equal "its bridge and its limit there" "br6 52428800" "$(bridge_of_tap) $(limit total_bytes_sec)"
done_ ctl vm stop $name
done_ ctl vm disk grow $name vdb 40M
start_anew $name
until_true "the guest sees the disk that grew while it was off" guest_sees vdb 40
live_has "<link state='down'/>" || fail "its link is not down after a start"
equal "its bridge and its limit after a start" "br6 52428800" "$(bridge_of_tap) $(limit total_bytes_sec)"
done_ ctl vm nic set $name "$mac" link=up
live_lacks "<link state='down'/>" || fail "its link is still down"
done_ ctl vm disk set $name vda rate=none
equal "its limit" 0 "$(limit total_bytes_sec)"
[[ $(recorded) != *iotune* ]] || fail "the definition still has limits: $(recorded | grep -A4 '<iotune')"
equal "pending" false "$(vm_of $name 'd["pending_restart"]')"
equal "memory of the guest" 160 "$(live_mib)"
live_has "$name-b.qcow2" || fail "the second disk is not there after a start"
live_has "$mac" || fail "the network card is not there after a start"

note "agent and daemon die in the middle"
for victim in agents clusterd; do
	node=$(owner $name)
	done_ ctl vm set $name memory=$([[ $victim == agents ]] && echo 120M || echo 140M) --no-wait
	if [[ $victim == agents ]]; then kill_agents "$node"; else kill_daemon "$node"; fi
	until_true "the change is over" is_over
	has "how it ended" 'done: .* of 160 MiB of memory' "$(last_change)"
done
equal "memory of the guest" 140 "$(live_mib)"

note "libvirtd dies when the guest has just got a network card"
second=52:54:00:00:16:01
lab exec "$(owner $name)" bash -c "pid=\$(pidof -s libvirtd); touch /run/lab/armed
	until [[ \$(</run/libvirt/qemu/$name.xml) == *$second* ]] || ((SECONDS > 120)); do :; done; kill -KILL \$pid" &
killer=$!
until_true "the killer is ready" lab exec "$(owner $name)" rm /run/lab/armed
done_ ctl vm nic add $name bridge=br6 --mac $second
wait $killer
until_true "the guest has it" live_has $second
equal "such cards on record" 1 "$(recorded | grep -c "<mac address=.$second")"
until_true "the guest lets it go" ctl vm nic remove $name $second

note "what was added is taken away again"
done_ ctl vm nic remove $name "$mac"
live_lacks "$mac" || fail "the guest still has the network card"
until_true "the guest lets its disk go" ctl vm disk remove $name vdb
live_lacks "$name-b.qcow2" || fail "the guest still has the disk"
[[ $(recorded) != *"$name-b.qcow2"* ]] || fail "the definition still has the disk"
[[ -e $disks/$name-b.qcow2 ]] || fail "its file is gone"
ticks_on $name

note "from the next start on"
done_ ctl vm disk add $name shared:disks/$name-b.qcow2 --next-start
live_lacks "$name-b.qcow2" || fail "the guest was not left alone"
start_anew $name
live_has "$name-b.qcow2" || fail "it has not got the disk at its start"
equal "what was taken for a change from outside" 0 "$(count_events vm.changed-outside,vm.change-adopted)"
