# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For the cases of post-copy: the guest $name, which only post-copy can move, and faults on its way.

# Its disk has no lock that would stop a second copy.
add_restless() {
	lab guest --shareable "$name" 192 "tick.dirty_mb_s=40 tick.wss_mb=48" >"$scratch/$name.xml"
	guests+=("$name")
	done_ ctl vm add - --stopped <"$scratch/$name.xml"
	start_on "$name" n1
	set_for_now migration.xbzrle_percent 0
	set_for_now migration.bandwidth_mib_s 4
	has "the warning" 'loses its memory' "$(ctl vm set "$name" postcopy_if_needed=yes downtime=100ms 2>&1)"
}

libvirt_says() { lab exec "$1" virsh domstate --reason "$name" | tee /dev/stderr | grep "$2" >/dev/null; }

# Sets from and to, and returns when the guest runs at the destination with a part of its memory.
switch_over() {
	until_true "all are up" all_up
	until_true "all agents work" agents_ok
	from=$(owner "$name") to=n2 one_boot=$(boot "$name")
	# shellcheck disable=SC2034
	first_event=$(last_event)
	[[ $from != n2 ]] || to=n1
	done_ ctl vm migrate "$name" $to --no-wait
	limit_s=150 until_true "it runs on $to by post-copy" libvirt_says $to 'running (post-copy)'
}

arrives() {
	limit_s=150 until_true "$name runs on $to" runs_on "$name" $to
	ticks_on "$name"
	equal "its boot" "$one_boot" "$(boot "$name")"
	until_true "nothing of it is left on $from" no_qemu "$from" "$name"
}

starts_again() {
	limit_s=150 until_true "the loss is told" happened vm.postcopy-lost "from=$from" to=$to
	limit_s=150 until_true "it has booted again" other_boot "$name" "$one_boot"
	until_true "it runs" runs "$name"
}

block_ports() { # PORTS VERDICT
	lab exec $to nft -f - <<-END
		table ip postcopy {
			chain input { type filter hook input priority 0; tcp dport $1 $2; }
		}
	END
}
# Neither side hears of it.
cut_stream() { block_ports 49152-49215 drop; }
mend_stream() { lab exec $to nft delete table ip postcopy; }

qemu_says() { lab exec "$1" virsh qemu-monitor-command "$name" query-migrate | grep "\"status\":\"$2\"" >/dev/null; }

# The destination learns of it only after the source has begun to connect again.
reset_stream() {
	block_ports 49152-49215 'reject with tcp reset'
	until_true "the source notices" qemu_says "$from" postcopy-paused
	until_true "the source tries again" lab exec "$from" grep -q 'Connection refused' "/var/log/libvirt/qemu/$name.log"
	mend_stream
	until_true "a new stream runs" qemu_says "$from" postcopy-active
}
