# shellcheck shell=bash disable=SC2154
# what one node's QEMU lacks is no verdict on a guest: when its own node dies, the next one is asked
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
may_fence n3
name=needs-spice

# This happens when nodes are upgraded one by one.
lose_spice() { # NODE
	# shellcheck disable=SC2016	# the inner shell expands it
	lab exec "$1" sh -c '
		for module in ui-spice-core ui-spice-app chardev-spice audio-spice; do
			mount --bind /dev/null /usr/lib/x86_64-linux-gnu/qemu/$module.so
		done
		rm -rf /var/cache/libvirt/qemu/capabilities/*'
	lab service "$1" restart libvirtd
	until_true "its libvirt answers" agents_ok
}
failed_on() { happened vm.not-started node="$1" why~spice; }

screen="<graphics type='spice' autoport='yes'/><video><model type='vga'/></video>"
lab guest $name 96 | sed "s|<video><model type='none'/></video>|$screen|" >"$scratch/$name.xml"
grep -q spice "$scratch/$name.xml" || fail "the definition has no place for SPICE"
guests+=("$name")
lose_spice n2
done_ ctl vm add "$scratch/$name.xml" --stopped
start_on $name n3
done_ ctl vm set $name prefer=n2

objects() { happened trial.found node="$1" why~spice; }
until_true "n2 objects" objects n2

# A node that objects is tried only if no other one takes the VM.
done_ ctl node set n1 placement=no
count=$(ticks $name)
lab kill n3
until_true "n2 cannot start it" failed_on n2
done_ ctl node set n1 placement=yes
until_true "it runs on n1" runs_on $name n1
until_true "it ticks on n1" ticked_on $name n1 "$count"

lab start n3
until_true "all are up" all_up
lab exec n2 sh -c 'umount /usr/lib/x86_64-linux-gnu/qemu/*spice*.so; rm -rf /var/cache/libvirt/qemu/capabilities/*'
lab service n2 restart libvirtd
until_true "its libvirt answers" agents_ok
