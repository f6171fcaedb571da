# shellcheck shell=bash disable=SC2154
# a firewall before the destination ends a migration within seconds and is named, and a drain chooses another node
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 600
need_programs nft
name=walled-a
for vm in walled-a walled-b walled-c; do add_on $vm n1; done
one_boot=$(boot $name)

wall() { # PORTS VERDICT
	lab exec n2 nft -f - <<-END
		table ip wall { }
		flush table ip wall
		table ip wall {
			chain input { type filter hook input priority 0; tcp dport $1 $2; }
		}
	END
}
fails_soon() { # PATTERN
	local took_ms
	refused 1 "no connection to n2 .*firewall.* 49152 to 49215, from n1 .*$1" ctl vm migrate $name n2 --live
	took_ms=$(ctl operation list --json | field '[o["ended_ms"] - o["begun_ms"] for o in d if o["kind"] == "live"][-1]')
	note "it took $took_ms ms"
	((took_ms < 40000)) || fail "the migration failed only after $took_ms ms"
	until_true "it runs on n1" runs_on $name n1
	until_true "the copy is gone" no_qemu n2 $name
	ticks_on $name
}

note "the ports for memory are rejected, or dropped"
wall 49152-49215 reject
fails_soon 'Connection refused'
wall 49152-49215 drop
fails_soon 'timed out'

note "QEMU itself connects if there are several channels"
done_ ctl settings set migration.channels 2
fails_soon 'timed out'
done_ ctl settings set migration.channels 0

note "the port of libvirt is dropped, too"
wall '{ 16509, 16514, 49152-49215 }' drop
fails_soon ':165(09|14).: Connection timed out'

note "a drain knows of that"
before_drain=$(count_events vm.migration-failed)
done_ ctl node drain n1
for vm in walled-a walled-b walled-c; do equal "the node of $vm" n3 "$(owner $vm)"; done
equal "failed migrations" "$before_drain" "$(count_events vm.migration-failed)"
done_ ctl node resume n1

note "the firewall is opened"
lab exec n2 nft delete table ip wall
done_ ctl vm migrate $name n2 --live
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
