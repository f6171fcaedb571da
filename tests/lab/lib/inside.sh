# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# What happens in a node, whatever its walls are made of.

. "$lab_home/lib/supervise.sh"
. "$lab_home/lib/product.sh"

# See lib/qemu.sh. The program itself stays within reach of the wrapper only.
# Here is the root of the node.
wrap_qemu() {
	local qemu
	mkdir -p run/lab/qemu
	# Whole machines have a KVM of their own, and nothing there.
	if [[ -d $dir/still ]]; then
		cp -r "$dir/still" run/lab/
		touch run/lab/qemu/count
		mount --bind "$dir/qemu-count" run/lab/qemu/count
	fi
	for qemu in usr/bin/qemu-system-{x86_64,i386}; do
		[[ -e $qemu ]] || continue
		touch "run/lab/qemu/${qemu##*/}"
		mount --bind "$qemu" "run/lab/qemu/${qemu##*/}"
		mount --bind "$lab_home/lib/qemu.sh" "$qemu"
	done
}

# Before all others: what an administrator types, and what clusterctl looks for. From the root of the node, too.
give_programs() {
	mkdir -p run/lab/sbin
	ln -s "$LAB_BUILD"/{clusterctl/clusterctl,clusterd/clusterd,backup/vault/clusterd-vault} \
		"$lab_home"/lib/{systemctl,journalctl} run/lab/sbin
	mount --bind run/lab/sbin usr/local/sbin
}

# The plain machine has booted.
run_vault() {
	product_supervise_vault &
	touch /etc/lab/booted
	wait
}

# The node has booted, and runs from here on.
run_services() {
	local fairly=()
	# The corosync.conf of clusterd leaves Corosync its priority, so it must lack the right to it.
	[[ $create == no || $realtime == yes ]] || fairly=(setpriv --bounding-set -sys_nice)
	supervise corosync 1 true "${fairly[@]}" corosync -f &
	supervise libvirtd 1 product_prepares_libvirtd libvirtd --listen &
	if product_is_built; then
		product_supervise &
	fi
	if [[ -n $storage ]]; then
		supervise udevd 1 true /lib/systemd/systemd-udevd --resolve-names=never &
		supervise iscsid 1 true iscsid -f &
		supervise dlm 1 dlm_can_start dlm_controld --foreground 1 &
		supervise multipathd 1 true multipathd -d &
	fi
	touch /etc/lab/booted
	wait
}
