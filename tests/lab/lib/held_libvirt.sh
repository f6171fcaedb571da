# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For the cases that cancel a migration of the guest $name while libvirtd on n1 is held at its switch.
# See held_libvirt.c.
is_cancelled() { [[ $(lab exec n1 virsh qemu-monitor-command $name '{"execute":"query-migrate"}') == *'"cancelled"'* ]]; }
is_held_libvirt() { lab exec n1 sh -c 'grep held_libvirt "/proc/$(cat /run/lab/libvirtd.pid)/maps" && virsh list'; }

start_held_libvirt() {
	done_ gcc -O2 -D_GNU_SOURCE -shared -fPIC -o "$lab_dir/shared/held_libvirt.so" "$lab_home/lib/held_libvirt.c"
	lab exec n1 sh -c 'cat >/run/held-libvirtd && chmod 0755 /run/held-libvirtd' <<-'END'
		#!/bin/sh
		LD_PRELOAD=/clusterstorage/held_libvirt.so exec /run/real/libvirtd "$@"
	END
	done_ lab exec n1 sh -ec 'install -D /usr/sbin/libvirtd /run/real/libvirtd; mount --bind /run/held-libvirtd /usr/sbin/libvirtd'
	lab service n1 restart libvirtd
	until_true "libvirtd can be held" is_held_libvirt
}
