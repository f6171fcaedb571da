# shellcheck shell=bash disable=SC2154
# a guest that is too busy for any allowed pause is slowed down, and has its speed back whatever happens
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
name=slowed
# QEMU names its throttle only while that is in force.
is_slow() { lab exec "$1" virsh domjobinfo $name | grep -i 'throttle: *[1-9]'; } # NODE
is_fast() { lab exec "$1" virsh domjobinfo $name | grep 'Job type: *None'; }
plans_slowdown() { ctl vm migrate $name "$1" --plan 2>&1 | grep 'slowed down by .* in stalls of'; }
stays_on() {
	until_true "the guest has its speed back" is_fast "$1"
	until_true "it is settled" settled $name
	until_true "it runs on $1" runs_on $name "$1"
}

# The guest writes three times as fast as it is copied, and its working set needs a pause of 2 s.
# It makes up for lost time, so neither a small slowdown nor a busy machine lets its migration finish.
guest_mib=160 guest_options="tick.dirty_mb_s=72 tick.wss_mb=48" add_on $name n2
set_for_now migration.xbzrle_percent 0
set_for_now migration.bandwidth_mib_s 24
one_boot=$(boot $name)

note "it is forbidden"
refused 1 'from 0% to 99%' ctl vm set $name max_slowdown=100%
done_ ctl vm set $name max_slowdown=0%
refused 1 '^[^%]*more than downtime. allows' ctl vm migrate $name n1
names_slowdown() { ctl vm migrate $name n1 --plan 2>&1 | grep 'slowdown of .* would also do, but is not allowed'; }
until_true "the plan names the forbidden slowdown" names_slowdown

note "the VM's limits hold"
done_ ctl vm set $name max_slowdown=10%
refused 1 'slowed down by up to 10 % for .*more than downtime. allows' ctl vm migrate $name n1
stays_on n2
done_ ctl vm set $name max_slowdown_time=1s
refused 1 'did not finish within max_slowdown_time' ctl vm migrate $name n1
stays_on n2

# QEMU would go on for ever at this percentage, and nothing on the source is left to end that.
note "the source's clusterd is stopped"
done_ ctl vm set $name max_slowdown_time=0
done_ ctl vm migrate $name n1 --no-wait
until_true "the guest is slow" is_slow n2
lab service n2 stop clusterd
until_true "the guest has its speed back" is_fast n2
happened stuck.unwatched "vm $name" || fail "no event says why the copy was discarded"
lab service n2 start clusterd
stays_on n2
equal "its boot" "$one_boot" "$(boot $name)"

note "a slowdown that would outlast a drain's deadline is not begun"
done_ ctl vm set $name max_slowdown=default
done_ ctl settings set migration.bandwidth_mib_s 12
until_true "it would do without a deadline" plans_slowdown n1
done_ ctl node drain n2 --deadline 9s
equal "quick migrations" 1 "$(count_events vm.migrates-quick "vm $name")"
done_ ctl settings set migration.bandwidth_mib_s 24
done_ ctl node resume n2
equal "its boot after the deadline" "$one_boot" "$(boot $name)"
done_ ctl vm stop $name --force

note "a drain"
# This guest writes less when it is slowed down, but also when the machine is busy. So it writes five times as fast.
name=yielding yielding="tick.dirty_mb_s=120 tick.wss_mb=48 tick.by_cpu=1"
guest_mib=160 guest_options=$yielding add_on $name n1
one_boot=$(boot $name)
until_true "the plan names the slowdown" plans_slowdown n2
done_ ctl vm set $name owners=n1,n2
before=$(ticks $name)
done_ ctl node drain n1
until_true "it ticks on n2" ticked_on $name n2 "$before"
done_ ctl node resume n1
has "the history" 'slowed down by up to ([1-8][0-9]|90) % for .*, in stalls of up to' \
	"$(ctl operation list --json | field '[o["text"] for o in d if o["kind"] == "live"][-1]')"
equal "its boot after the drain" "$one_boot" "$(boot $name)"
done_ ctl vm stop $name --force

note "a guest with a local disk is slowed down in its only try"
name=slowed-local disk=/var/lib/slowed-local.raw
guests+=("$name")
done_ lab exec n1 truncate -s 8M $disk
done_ ctl_on n1 vm add - --stopped < <(
	lab guest $name 160 "$yielding" |
		sed "/<serial/i <disk type='file'><driver type='raw' cache='none'/><source file='$disk'/><target dev='vdb'/></disk>"
)
done_ ctl vm set $name prefer=n1
until_true "it takes a start" ctl vm start $name
until_true "it ticks" is_booted $name 0
one_boot=$(boot $name)
plans_slowdown_with_disk() { ctl vm migrate $name n2 --with-disks --plan 2>&1 | grep 'slowed down by'; }
until_true "the plan names the slowdown" plans_slowdown_with_disk
done_ ctl vm migrate $name n2 --with-disks
has "the history" 'slowed down by up to' \
	"$(ctl operation list --json | field '[o["text"] for o in d if o["kind"] == "live"][-1]')"
until_true "it ticks on n2" ticked_on $name n2 "$(ticks $name)"
equal "its boot with the disk" "$one_boot" "$(boot $name)"
remove_vms
for node in n1 n2; do lab exec $node rm -f $disk; done
