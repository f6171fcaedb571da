# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases in which a node reports another CPU than the machine's.

# The node's own host-model, changed by a sed script, is what its agent tells from now on.
plant() { # NODE SCRIPT
	# shellcheck disable=SC2016	# the inner shell expands it
	lab exec "$1" bash -c '
		set -e
		virsh domcapabilities --virttype qemu |
			sed -n "/<mode name=.host-model./,/<\/mode>/p" | sed "$0" >/etc/lab/cpu.xml' "$2"
	lab exec "$1" bash "$lab_home/lib/plant_agent.sh" "$LAB_BUILD"
	lab service "$1" restart clusterd
}

fact() { ctl node show "$1" --json | field "d['facts']['$2']"; }
has_vendor() { [[ $(fact "$1" cpu_vendor) == "$2" ]]; }
lacks_feature() { [[ " $(fact "$1" cpu_features) " != *" $2 "* ]]; }
takes_guests() { ctl node show "$1" --json | field 'd["ready"] and d["facts"]["agent_ok"]' | grep -x true; }

# Guests that run and tell are emulated here. What a node with KVM tells of is what KVM gives.
has_no_kvm() { [[ $(fact "$1" kvm) == false ]]; }
hide_kvm() { # NODE
	[[ -c /dev/kvm ]] || return 0
	# The node gets a copy of /dev. With a /dev/kvm that exists but does not work, libvirt would
	# take its cache for outdated, and probe QEMU again at each use.
	lab exec "$1" sh -ec '
		mkdir /run/lab/dev
		tar -C /dev -c --one-file-system --exclude=./kvm . | tar -C /run/lab/dev -x
		mount --bind /dev/pts /run/lab/dev/pts
		mount --bind /dev/shm /run/lab/dev/shm
		mount --rbind /run/lab/dev /dev
		rm -rf /var/cache/libvirt/qemu/capabilities'
	lab service "$1" restart libvirtd
}
report_emulated_cpus() {
	local node
	for node in $(nodes); do
		hide_kvm "$node"
	done
	for node in $(nodes); do
		until_true "$node tells of emulated processors" has_no_kvm "$node"
		until_true "$node takes guests" takes_guests "$node"
	done
}
