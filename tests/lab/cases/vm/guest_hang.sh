# shellcheck shell=bash disable=SC2154
# a guest agent falls silent: no false alarm, then each rung of on_hang once, also through a daemon's death
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 900
# shellcheck source=tests/lab/lib/guest_agent.sh
. "$lab_home/lib/guest_agent.sh"
name=hanging
# More than a ping, its timeout and hang_timeout together.
quiet_s=35

no_alarm() {
	sleep $quiet_s
	equal "hangs $1" 0 "$(count_events vm.hangs)"
}
has_hung() { [[ $(count_events vm.hangs) == "$1" ]]; }
boots_and_answers() { # BOOT-BEFORE
	until_true "it has booted anew" other_boot $name "$1"
	until_true "it is watched" trouble_is $name well
}

add_with_agent $name n1 reset --set on_hang=tell,capture,reset,restart --set hang_timeout=10s
until_true "it is watched" trouble_is $name well

note "paused"
done_ ctl vm pause $name
no_alarm "while it is paused"
done_ ctl vm resume $name

note "libvirtd stands still"
libvirtd=$(lab exec n1 cat /run/lab/libvirtd.pid)
lab exec n1 kill -STOP "$libvirtd"
sleep $quiet_s
lab exec n1 kill -CONT "$libvirtd"
until_true "libvirt answers" agents_ok
until_true "it runs" runs $name

note "its guest agent is stopped in order"
signal_agent $name TERM
until_true "it is not watched" trouble_is $name unwatched
no_alarm "without a guest agent"

note "a watchdog that resets by itself is only told"
one_boot=$(boot $name)
starve_watchdog $name
boots_and_answers "$one_boot"
equal "events about the watchdog" 1 "$(count_events vm.watchdog-acted)"

note "a silent guest migrates, and is found where it arrives: capture and reset"
one_boot=$(boot $name)
done_ ctl vm set $name hang_timeout=1h
signal_agent $name STOP
sleep 12
done_ ctl vm migrate $name n2
done_ ctl vm set $name hang_timeout=10s
boots_and_answers "$one_boot"
before vm.hang-captured -- vm.hang-reset

note "it hangs again, and its daemon dies meanwhile: restart elsewhere"
one_boot=$(boot $name)
signal_agent $name STOP
kill_daemon n2
boots_and_answers "$one_boot"
differ "its node" n2 "$(owner $name)"

note "a third time: no rung is left"
one_boot=$(boot $name)
signal_agent $name STOP
until_true "it is told" has_hung 3
has "vm show" 'no steps left' "$(ctl vm show $name)"
has "why" 'no steps left' "$(ctl why vm $name)"
ctl vm show $name
always 30 "it stays as it is" ticks_of_boot $name "$one_boot"
signal_agent $name CONT
until_true "it is well" trouble_is $name well
equal "captures, resets, restarts" "1 1 1" \
	"$(count_events vm.hang-captured) $(count_events vm.hang-reset) $(count_events vm.hang-restart)"
ctl events --limit 60
