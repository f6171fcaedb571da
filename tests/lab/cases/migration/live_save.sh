# shellcheck shell=bash disable=SC2154
# a quick migration writes memory while the guest runs; a failure at each step keeps the guest, and restores nothing stale
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 900
name=live-save
states=$lab_dir/shared/.clusterd/state
guests+=("$name")
lab guest $name 320 tick.fill_mb=128 |
	sed "s,<on_crash>destroy,<on_crash>preserve,; s,^ *<memballoon,<panic model='isa'/>&," >"$scratch/$name.xml"
done_ ctl vm add "$scratch/$name.xml" --stopped
# The steps move it between these two, also after the one in which it boots again.
done_ ctl vm set $name owners=n2,n3
start_on $name n2
one_boot=$(boot $name)

signal() { lab exec "$from" kill "-$1" "$2"; } # SIGNAL PID
no_file() { [[ -z $(find "$states" -type f | tee /dev/stderr) ]]; }
is_complete() { [[ $(head -c 16 "$states"/*"$1") == LibvirtQemudSave ]]; } # SUFFIX
is_limited() { lab exec "$from" grep -E '^Max file size +[0-9]' "/proc/$writer/limits"; }
has_no_job() { [[ $(lab exec "$from" virsh domjobinfo $name) == *None* ]]; }
has_stopped() { ! lab exec "$from" sh -c "grep OFDLCK.*101 /proc/$qemu/fdinfo/*"; }

# Stops the next process that libvirt starts to write a file, and prints its pid.
catch_writer() { # COMMAND [EARLIER WRITER]
	lab exec "$from" timeout 60 nice -n -20 sh -ec "$1 >&2 &
		until pid=\$(pgrep -n -P $libvirtd libvirt_iohelpe) && [ \$pid != '${2:-}' ]; do sleep 0.01; done
		kill -STOP \$pid; echo \$pid"
}

# Starts a migration, and holds it in its first pass.
hold_writer() {
	until_true "all are up" all_up
	from=$(owner $name)
	to=n$((5 - ${from#n}))
	qemu=$(qemu_pids "$from" $name)
	libvirtd=$(lab exec "$from" cat /run/lab/libvirtd.pid)
	agent=$(lab exec "$from" pgrep -f '^[^ ]*clusterd-agent-vm')
	writer=$(catch_writer "clusterctl vm migrate $name $to --quick --no-wait")
	until_true "the size of the file is limited" is_limited
	op=$(vm_of $name 'd["op"]')
}

# The same, until libvirt has finished, but the agent has not heard of that.
hold_draft() {
	hold_writer
	signal STOP "$agent"
	signal CONT "$writer"
	until_true "the draft is complete" is_complete .direct
	until_true "libvirt has finished" has_no_job
}

goes_on() { # [NODE]
	until_true "it is settled" settled $name
	until_true "it runs" runs $name
	[[ -z ${1:-} ]] || equal "its node" "$1" "$(owner $name)"
	ticks_on $name
	equal "its boot" "$one_boot" "$(boot $name)"
	until_true "no file is left" no_file
}

note "the guest runs while its memory is written; it has arrived live, with options that must not be saved"
done_ ctl vm migrate $name n3 --live
hold_writer
ticks_on $name
signal CONT "$writer"
goes_on "$to"
[[ $(lab exec "$to" virsh dumpxml $name) != *qemu:env* ]] || fail "the options of its arrival were saved"

note "a cancel"
hold_writer
done_ ctl vm cancel $name --no-wait
signal CONT "$writer"
goes_on "$from"

note "the file reaches its limit, and an ordinary save follows"
break_writer() {
	lab exec "$from" prlimit --pid "$writer" --fsize=1000000
	signal CONT "$writer"
}
hold_writer
break_writer
goes_on "$to"

for victim in agent libvirtd; do
	note "$victim dies between the broken save and the ordinary one"
	hold_writer
	signal STOP "$agent"
	break_writer
	until_true "libvirt has given up" has_no_job
	signal KILL "${!victim}"
	[[ $victim == agent ]] || signal CONT "$agent"
	goes_on

	note "$victim dies during the ordinary save"
	hold_writer
	lab exec "$from" prlimit --pid "$writer" --fsize=1000000
	writer=$(catch_writer "kill -CONT $writer" "$writer")
	signal KILL "${!victim}"
	signal CONT "$writer" || true
	goes_on
done

note "none follows if another tool has paused the guest"
hold_writer
done_ lab exec "$from" virsh suspend $name
break_writer
goes_on "$from"

note "the file would fit, but only into the space that is kept for other guests"
on_node=/clusterstorage/.clusterd/state
done_ lab exec "$from" mount -t tmpfs -o size=2g small $on_node
hold_writer
done_ lab exec "$from" mount -o remount,size=500m $on_node
signal CONT "$writer" || true
refused 1 "nearly full" ctl operation wait "$op"
equal "the files left" "" "$(lab exec "$from" ls $on_node)"
done_ lab exec "$from" umount --lazy $on_node
goes_on "$from"

note "the volume was nearly full, and has free space again without the draft"
done_ lab exec "$from" mount -t tmpfs -o size=2g small $on_node
hold_writer
lab exec "$from" sh -c "fallocate --keep-size --length 1700m $on_node/*.direct"
signal CONT "$writer" || true
refused 1 "nearly full" ctl operation wait "$op"
done_ lab exec "$from" umount --lazy $on_node
goes_on "$from"

note "the agent dies in the first pass; the next one may cancel the job and try again"
hold_writer
signal KILL "$agent"
signal CONT "$writer" || true
goes_on

note "libvirtd dies after QEMU has written the last state"
hold_writer
signal STOP "$libvirtd"
signal CONT "$writer"
until_true "QEMU has given up its disks" has_stopped
signal KILL "$libvirtd"
goes_on "$from"

note "libvirtd restarts after the job, and leaves the guest paused; the agent dies before it renames the draft"
hold_draft
signal KILL "$libvirtd"
until_true "another libvirtd answers" has_no_job
done_ has_stopped
signal KILL "$agent"
goes_on "$from"

note "the guest is resumed from outside after the job"
hold_draft
done_ lab exec "$from" virsh resume $name
signal CONT "$agent"
goes_on "$from"

note "the guest is resumed from outside while the renamed file is synced"
hold_draft
# A lease holds up the agent's open(). It is granted only on a file that is not open, so the draft is replaced.
python3 -c '
import fcntl, os, signal, sys
signal.signal(signal.SIGIO, signal.SIG_IGN)
os.unlink(sys.argv[1])
draft = os.open(sys.argv[1], os.O_WRONLY | os.O_CREAT)
fcntl.fcntl(draft, fcntl.F_SETLEASE, fcntl.F_WRLCK)
signal.pause()' "$states"/*.direct &
holder=$!
until_true "the lease is held" grep "LEASE.* $holder " /proc/locks
signal CONT "$agent"
until_true "the draft is renamed" compgen -G "$states/*.sav"
done_ lab exec "$from" virsh resume $name
kill $holder
refused 1 "state changed" ctl operation wait "$op"
goes_on "$from"

note "the agent dies while libvirt ends QEMU"
hook=/etc/libvirt/hooks/qemu.d/hold
has_new_agent() { lab exec "$from" pgrep -f '^[^ ]*clusterd-agent-vm' | grep -vx "$agent"; }
hold_writer
lab exec "$from" sh -c "cat >$hook; chmod +x $hook" <<-'END'
	#!/bin/sh
	cat >/dev/null
	while [ "$2" = stopped ] && [ -e "$0" ]; do sleep 0.1; done
END
signal CONT "$writer"
until_true "QEMU has ended" no_qemu "$from" $name
done_ is_complete .sav
signal KILL "$agent"
until_true "another agent has started" has_new_agent
lab exec "$from" rm $hook
goes_on "$to"

note "libvirtd dies while it ends QEMU"
hold_draft
# QEMU must answer until then, because the agent may have been stopped just before its last call to the monitor.
lab exec "$from" /usr/bin/python3 "$lab_home/lib/hold_signal.py" "$qemu" TERM >"$scratch/held" &
holder=$!
until_true "QEMU is watched" grep armed "$scratch/held"
signal CONT "$agent"
until_true "QEMU is told to end" grep held "$scratch/held"
signal KILL "$libvirtd"
goes_on "$to"
done_ wait $holder

note "the guest runs on after a complete draft, and dies with the agent: it boots from its disks"
hold_draft
done_ lab exec "$from" virsh resume $name
ticks_on $name
signal KILL "$qemu"
signal KILL "$agent"
until_true "it has booted again" other_boot $name "$one_boot"
until_true "no file is left" no_file

note "the guest panics in the first pass, and is not resumed"
monitor() { lab exec "$from" virsh qemu-monitor-command $name --hmp "$1"; }
hold_writer
done_ monitor "o /b 0x505 1"
signal CONT "$writer" || true
refused 1 "crashed during the migration" ctl operation wait "$op"
has "QEMU's state" 'guest-panicked|postmigrate' "$(monitor "info status")"
until_true "no file is left" no_file
done_ ctl vm stop $name --force

note "a guest that changes its memory as fast as it can"
name=live-save-busy
guest_mib=256 guest_options="tick.dirty_mb_s=5000 tick.wss_mb=128" add_on $name n2
one_boot=$(boot $name)
done_ ctl vm migrate $name n3 --quick
goes_on n3
