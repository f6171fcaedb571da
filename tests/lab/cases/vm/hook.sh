# shellcheck shell=bash disable=SC2154
# what libvirt's hook lets start while clusterd is dead, hangs or is restarted; and libvirtd restarted under a live migration
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 900
name=hook
add_on $name n1
one_boot=$(boot $name)

ctl vm dumpxml $name >"$scratch/copy.xml"
lab exec n1 virsh dumpxml --inactive $name >"$scratch/started.xml"
lab guest $name-own >"$scratch/own.xml"
guests+=($name-own)
lab exec n2 virsh define /dev/stdin <"$scratch/copy.xml" >/dev/null

on_n1='managed by clusterd, which has it on n1: use clusterctl vm start'
no_copy_starts() { # PATTERN: what is said of it
	refused 1 "$1" lab exec n2 virsh start $name
	refused 1 "$1" lab exec n2 virsh create /dev/stdin <"$scratch/started.xml"
	equal "its process on n2" "" "$(qemu_pids n2 $name)"
}
own_guest_starts() {
	local before
	before=$(ticks $name-own)
	done_ lab exec n2 virsh create /dev/stdin <"$scratch/own.xml"
	until_true "it ticks" ticked $name-own "$before"
	done_ lab exec n2 virsh destroy $name-own
}

note "clusterd is well"
no_copy_starts "$on_n1"
own_guest_starts

note "it is dead"
lab service n2 stop clusterd
no_copy_starts 'clusterd on this node is not responding .*systemctl restart clusterd'
own_guest_starts
lab service n2 start clusterd
until_true "all are up" all_up

note "it hangs"
hung=$(clusterd_pid n2)
lab exec n2 kill -STOP "$hung"
no_copy_starts 'clusterd on this node is not responding'
own_guest_starts
lab exec n2 kill -CONT "$hung"
until_true "all are up" all_up

note "it is restarted"
for how in kill restart; do
	old=$(clusterd_pid n2)
	lab service n2 $how clusterd &
	restart=$!
	until another_daemon n2 "$old"; do
		no_copy_starts "$on_n1|is not responding|is not in sync|does not know"
		done_ lab exec n2 virsh create /dev/stdin <"$scratch/own.xml"
		done_ lab exec n2 virsh destroy $name-own
	done
	wait $restart
done
until_true "all are up" all_up
no_copy_starts "$on_n1"
lab exec n2 virsh undefine $name >/dev/null
ticks_on $name

last_move() {
	ctl operation list --json |
		field "[o['outcome'] + ': ' + o['text'] for o in d if o['vm_name'] == '$name' and o['kind'] == 'live'][-1]"
}

# A step may end before the signal arrives. Then nothing has happened, and the case tries again.
move_with_signal() { # STEP NODE SIGNAL
	local try
	for try in {1..10}; do
		note "libvirtd on $2 gets SIG$3 at $1, as $name goes from n1 to n2"
		arm_kill $name "libvirt:$1" "libvirtd $2" "$3"
		done_ ctl vm migrate $name n2 --live --no-wait
		! was_killed || return 0
		until_true "it is settled" settled $name
		done_ ctl vm migrate $name n1
	done
	fail "libvirt's $1 was over $try times before the signal came"
}

# The VM returns to n1 for the next round.
same_guest_on() { # NODE
	until_true "it runs there alone" no_qemu $([[ $1 == n1 ]] && echo n2 || echo n1) $name
	ticks_on $name
	equal "its boot" "$one_boot" "$(boot $name)"
	never_two_writers
	[[ $1 == n1 ]] || done_ ctl vm migrate $name n1
}

# The copy is complete, and the nodes settle which of them keeps the guest. These are libvirt's own steps, in the
# order of migrate/README.md.
for step in "perform3_done n1" "confirm3 n1" "finish3 n2"; do
	for signal in TERM KILL; do
		# shellcheck disable=SC2086
		move_with_signal $step $signal
		until_true "it is settled" settled $name
		until_true "all are up" all_up
		note "$(last_move)"
		there=$(owner $name)
		same_guest_on $there
	done
done

# The migration must be slow enough to be caught in the middle.
set_for_now migration.bandwidth_mib_s 4
is_copied() { lab exec n1 virsh domjobinfo $name | grep 'Memory processed: *[1-9]'; }
for node in n1 n2; do
	for how in kill restart; do
		note "libvirtd on $node: $how, while $name goes from n1 to n2"
		done_ ctl vm migrate $name n2 --live --no-wait
		until_true "its memory is under way" is_copied
		lab service $node $how libvirtd
		until_true "it is settled" settled $name
		until_true "all are up" all_up
		has "how it ended" '^(done|failed: .)' "$(last_move)"
		there=$([[ $(last_move) == done* ]] && echo n2 || echo n1)
		equal "where it is" $there "$(owner $name)"
		same_guest_on $there
	done
done

# A libvirtd that hangs cancels nothing, so the guest would stay paused at the end of the copy until it answers.
note "libvirtd on n1 hangs, while $name goes from n1 to n2"
done_ ctl vm migrate $name n2 --live --no-wait
until_true "its memory is under way" is_copied
hung=$(lab exec n1 cat /run/lab/libvirtd.pid)
lab exec n1 kill -STOP "$hung"
is_called_off() { last_move | tee /dev/stderr | grep '^failed:' >/dev/null; }
until_true "the move is called off" is_called_off
has "why it was called off" '^failed: libvirtd is not responding' "$(last_move)"
until_true "it is gone from n2" no_qemu n2 $name
ticks_on $name
lab exec n1 kill -CONT "$hung"
until_true "all are up" all_up
equal "where it is" n1 "$(owner $name)"
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
