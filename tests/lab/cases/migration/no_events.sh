# shellcheck shell=bash disable=SC2154
# libvirtd sends no events to a new VM agent: the agent notices that, and subscribes again
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: more
name=no-events
has_noticed() { grep -rqs 'agent kind=vm no-events' "$lab_dir/nodes/$1"/{console.log,var/log}; } # NODE

# Only an event tells the source when the pause of a migration begins.
n2_sees_pause() {
	[[ $(owner $name) == n2 ]] || ctl vm migrate $name n2 --live || return
	[[ $(ctl vm migrate $name n1 --live --json | field 'd["operation"]["course"] is not None') == true ]]
}

lab exec n2 touch /etc/lab/no-events
lab exec n3 touch /etc/lab/no-events
tell_own_load n2 n3
add_on $name n3
one_boot=$(boot $name)
until_true "the agent of n3 misses the events of the start" has_noticed n3

note "migrations work without events"
done_ ctl vm migrate $name n2 --live
until_true "the agent of n2 misses the events" has_noticed n2
! n2_sees_pause || fail "n2 still gets events"
equal "its node" n1 "$(owner $name)"

note "a new subscription brings the events back"
agents=$(agent_pids n2)
lab exec n2 rm /etc/lab/no-events
until_true "n2 gets events" n2_sees_pause
has "the agents of n2" "$(lab exec n2 pgrep -f '^[^ ]*clusterd-agent-vm')" "$agents"
! has_noticed n1 || fail "the agent of n1 has missed events, too"
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
