# shellcheck shell=bash disable=SC2154
# the brake, a rule that is repaired, a manual move that holds, and a crashed node that gets its share
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: core
# limit: 900

balancer() { ctl balance status --json | field "$1"; }
says() { ctl balance status | tee /dev/stderr | grep -E "$1" >/dev/null; }
last_is() { [[ $(balancer '" ".join([(o := d["recent"][0])["cause"], o["outcome"], o["relief"]["state"]])') == "$1" ]]; }
moves_are() { [[ $(balancer 'len(d["recent"])') == "$1" ]]; }

tell_own_load n1 n2 n3
# Other work on this machine must not count as pressure.
for setting in high_percent=100 low_percent=100 wait_percent=100 memory_wait_percent=100 window_s=5; do
	set_for_now "balance.${setting%=*}" "${setting#*=}"
done
for name in one two three; do
	guest_options="tick.dirty_mb_s=2 tick.wss_mb=8" add_on $name n1
	done_ ctl vm set $name prefer=
done

note "the brake holds a repair back"
done_ ctl balance pause --for 1h --reason "month-end closing"
set_for_now balance.mode automatic
done_ ctl vm set one apart=dc owners=n1,n3
done_ ctl vm set two apart=dc balance=no
says "paused by .*month-end closing" || fail "the status does not show the pause"
has "the status of the cluster" "balance  paused for another" "$(ctl status || true)"
always 10 "nothing moves" moves_are 0
done_ ctl balance resume
until_true "the rule is repaired" last_is "rule done measured"
runs_on one n3
ctl balance status

note "a VM stays where an administrator has put it"
done_ ctl vm migrate three n2
done_ ctl vm set three prefer=n1
says "three runs on n2.*an administrator chose that node" || fail "the status does not show the hold"
always 10 "nothing else moves" moves_are 1
done_ ctl vm set three prefer=

note "two makes way for a failover of one, until a command needs it"
set_for_now migration.bandwidth_mib_s 1
done_ ctl vm set two balance=yes
until_true "two is being copied" last_is "headroom running awaited"
done_ ctl vm pause two
until_true "the copy is cancelled" last_is "headroom cancelled unknown"
done_ ctl vm resume two
done_ ctl vm set two balance=no
done_ ctl settings set migration.bandwidth_mib_s 0
ticks_on two

note "failover ignores the brake; the node gets its share after the quiet time and its probation"
done_ ctl balance pause
may_fence n2
lab kill n2
until_true "three has failed over" eval 'runs_on three n1 || runs_on three n3'
boot_all
done_ ctl balance resume
says "an incident has just ended" || fail "the status does not show the quiet time"
always 10 "nothing moves after the incident" moves_are 2
set_for_now balance.quiet_s 0
until_true "the probation is shown" says "n2 has failed recently"
always 10 "nothing moves during the probation" moves_are 2
set_for_now balance.probation_s 1
until_true "n2 gets its share" last_is "share done measured"
runs_on three n2
ticks_on three
equal "boots of the VM that only migrated" 1 "$(boots one)"
ctl balance status
