# shellcheck shell=bash disable=SC2154
# processors: what guests are shown, and where that lets them go
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --emulated
# set: more
name=cpu

# The node's own host-model, changed by a sed script, is what its agent tells from now on.
plant() { # NODE SCRIPT
	# shellcheck disable=SC2016	# the inner shell expands it
	lab exec "$1" bash -c '
		set -e
		virsh domcapabilities --virttype qemu |
			sed -n "/<mode name=.host-model./,/<\/mode>/p" | sed "$0" >/etc/lab/cpu.xml
		mkdir -p /etc/lab/agents
		ln -sf "$1"/agents/clusterd-* /etc/lab/agents
		ln -sf "$1/tests/agents/clusterd-agent-vm-planted" /etc/lab/agents/clusterd-agent-vm
		sed -i "s|^agent_dir = .*|agent_dir = /etc/lab/agents|" /etc/clusterd/clusterd.conf' \
		"$2" "$LAB_BUILD"
	lab service "$1" restart clusterd
}

fact() { ctl node show "$1" --json | field "d['facts']['$2']"; }
has_vendor() { [[ $(fact "$1" cpu_vendor) == "$2" ]]; }
lacks_feature() { [[ " $(fact "$1" cpu_features) " != *" $2 "* ]]; }
takes_guests() { ctl node show "$1" --json | field 'd["ready"] and d["facts"]["agent_ok"]' | grep -x true; }

# Guests that run and tell are emulated here. What a node with KVM tells of is what KVM gives.
has_no_kvm() { [[ $(fact "$1" kvm) == false ]]; }
for node in $(nodes); do
	[[ -c /dev/kvm ]] || break
	lab exec "$node" sh -c 'mount --bind /dev/null /dev/kvm && rm -rf /var/cache/libvirt/qemu/capabilities'
	lab service "$node" restart libvirtd
done
for node in $(nodes); do
	until_true "$node tells of emulated processors" has_no_kvm "$node"
	until_true "$node takes guests" takes_guests "$node"
done

add_on $name n1
read_flags $name
shows avx2
one_boot=$(boot $name)

note "a node that lacks something"
plant n3 "s|</mode>|<feature policy='disable' name='avx2'/><feature policy='disable' name='aes'/>&|"
until_true "n3 tells of it" lacks_feature n3 aes
until_true "n3 takes guests" takes_guests n3
for how in --live --quick; do
	refused 1 "n3 cannot take $name: it lacks processor features that the guest uses: aes avx2; it can go there after" \
		ctl vm migrate $name n3 $how
done
has "where it can go" "$name.* n2 .*n3 lacks" "$(ctl cpu list)"
equal "its boot" "$one_boot" "$(boot $name)"

note "started anew, it can go there"
start_anew $name
one_boot=$(boot $name)
read_flags $name
shows avx
hides avx2 aes
for node in n2 n3; do
	done_ ctl vm migrate $name $node
	ticks_on $name
done
equal "its boot" "$one_boot" "$(boot $name)"

note "a node of another vendor"
other=$([[ $(fact n1 cpu_vendor) == Intel ]] && echo AMD || echo Intel)
plant n2 "s|<vendor>.*</vendor>|<vendor>$other</vendor>|"
until_true "n2 tells of it" has_vendor n2 "$other"
until_true "n2 takes guests" takes_guests n2
refused 1 "n2 cannot take $name: it has a processor from $other" ctl vm migrate $name n2
has "what cpu check says" "cannot go to n2: has a processor from $other" "$(ctl cpu check $name n2 || true)"

note "what every processor has had since 2008"
done_ ctl vm set $name cpu=2008r2 owners=n1,n3
start_anew $name
read_flags $name
shows sse2
hides ssse3 sse4_1 sse4_2 popcnt misalignsse xsave avx sse4a abm 3dnow 3dnowext
has_working_libc $name
refused 1 "cpu is cluster, off, 2008r2" ctl vm set $name cpu=pentium99

note "a generation by its name"
generation=$([[ $other == AMD ]] && echo Penryn || echo Opteron_G2)
done_ ctl vm set $name "cpu=$generation"
start_anew $name
one_boot=$(boot $name)
read_flags $name
shows pni cx16
hides sse4_2 popcnt aes avx
done_ ctl vm migrate $name n3 --live
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
