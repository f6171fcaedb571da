# shellcheck shell=bash disable=SC2154
# between nodes with QEMU 10 a large guest goes by multifd unasked, encrypted, and survives channels that are reset
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --create --other-debian n1 --other-debian n2
# set: long
# setup: debian
# limit: 700
name=multifd
[[ $(node_of n1 "d['facts']['qemu_version']") == [1-9][0-9].* ]] || skip "needs a machine with Debian 12"
moves_by() { # NODE METHOD
	local before result
	before=$(ticks $name)
	done_ ctl vm migrate $name "$1"
	result=$(ctl operation list | grep " live " | tail -n 1)
	note "$result"
	has "the result" "copied in .* by $2" "$result"
	until_true "it ticks on $1" ticked_on $name "$1" "$before"
	equal "its boot" "$one_boot" "$(boot $name)"
}

has "migration.tls" 'yes' "$(ctl settings get migration.tls)"
guest_mib=1280 guest_options="tick.fill_mb=1050" add_on $name n1
one_boot=$(boot $name)
# The lab's interfaces report 10 Gbit/s, and the slower node counts.
each=$(ctl node list --json | field 'min(n["facts"]["tls_channel_mbit"] for n in d if n["name"] != "n3")')
channels=$(((10000 + each - 1) / each))
((channels > 1)) || skip "one encrypted channel fills the link on this machine"
moves_by n2 "multifd over $((channels < 8 ? channels : 8)) channels"
moves_by n1 "multifd over $((channels < 8 ? channels : 8)) channels"

note "one channel, to compare the times"
set_for_now migration.channels 1
moves_by n2 pre-copy
moves_by n1 pre-copy
done_ ctl settings set migration.channels 0

note "a channel is reset after 100 MiB"
lab exec n2 nft -f - <<-'END'
	table ip multifd {
		chain input {
			type filter hook input priority 0
			tcp dport 49152-49215 quota over 100 mbytes limit rate 1/hour burst 2 packets reject with tcp reset
		}
	}
END
moves_by n2 pre-copy
