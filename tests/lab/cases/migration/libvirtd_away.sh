# shellcheck shell=bash disable=SC2154
# libvirtd of the source dies at the end of a live move, and stays away: the guest goes on at the destination
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
name=libvirtd-away
add_on $name n1
one_boot=$(boot $name)

init_of() { cat "$lab_dir/nodes/$1/pid"; }
# The destination's libvirt ends the move, and the source's dies, which nobody starts again. That may be
# over before the signal comes: then nothing has happened, and it is tried again.
die_at_the_end() {
	local try
	for try in {1..10}; do
		lab exec n1 touch /run/lab/libvirtd.stopped
		rm -f "$scratch/kill_at"
		python3 "$lab_home/lib/kill_at.py" "$(init_of n2)" $name libvirt:finish3 KILL \
			"$(init_of n1):$(lab exec n1 cat /run/lab/libvirtd.pid)" >"$scratch/kill_at" 2>&1 &
		killer=$!
		until_true "the trap is set" grep -q armed "$scratch/kill_at"
		done_ ctl vm migrate $name n2 --live --no-wait
		! was_killed || return 0
		until_true "it is settled" settled $name
		done_ ctl vm migrate $name n1
	done
	fail "the move was over $try times before the signal came"
}

for i in 1 2 3; do
	note "libvirtd on n1 dies at the end of the move"
	die_at_the_end
	until_true "it is settled" settled $name
	equal "where it is" n2 "$(owner $name)"
	ticks_on $name
	equal "its boot" "$one_boot" "$(boot $name)"
	equal "what is left of it on n1" "" "$(qemu_pids n1 $name)"
	lab service n1 start libvirtd
	until_true "all are up" all_up
	ticks_on $name
	done_ ctl vm migrate $name n1
done
equal "its boot" "$one_boot" "$(boot $name)"
