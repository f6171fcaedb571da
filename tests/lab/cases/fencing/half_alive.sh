# shellcheck shell=bash disable=SC2154
# programs of a node hang, are missing or keep crashing: status names the cause, and only by choice is the node powered off
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 3 --idle
# set: more
# limit: 700
name=half-alive
may_fence n2
is_protected() { [[ $(vm_of $name 'd["protected"]["ok"]') == true ]]; }
status_says() { { ctl status || true; } | tr -s ' \n' ' ' | tee /dev/stderr | grep -E "$1" >/dev/null; } # PATTERN
pid_of() { lab exec n2 cat "/run/lab/$1.pid"; } # SERVICE
signal() { done_ lab exec n2 kill "-$1" "$(pid_of "$2")"; } # SIGNAL SERVICE

# n2 protects nothing and gets nothing, and the other nodes go on working.
is_shunned() { # PATTERN
	until_true "status names the cause" status_says "$1"
	! is_protected || fail "the VM counts as protected"
	done_ ctl vm start other
	differ "the node of the other VM" n2 "$(owner other)"
	done_ ctl vm stop other --force
}
is_mended() {
	until_true "all are up" all_up
	until_true "it is protected again" is_protected
	equal "its boot" "$one_boot" "$(boot $name)"
}

add_on $name n2
# All nodes must have looked for a VM before its first start.
add_on other n2
done_ ctl vm stop other --force
one_boot=$(boot $name)
is_mended

note "clusterd hangs, and no watchdog ends it"
signal STOP clusterd
is_shunned "clusterd on n2 is running, but does not answer.*systemctl restart clusterd"
has "the quorum" "2 of 3 voters present" "$(ctl status || true)"
signal CONT clusterd
is_mended

note "libvirtd hangs, also while clusterd starts"
signal STOP libvirtd
is_shunned "n2 cannot reach its libvirt.*restart libvirtd on n2"
signal CONT libvirtd
is_mended
lab service n2 stop clusterd
signal STOP libvirtd
lab service n2 start clusterd
is_shunned "n2 cannot reach its libvirt.*restart libvirtd on n2"
signal CONT libvirtd
is_mended

note "the VM agent hangs on a node that has no work"
agent_pid() { lab exec n2 pgrep -f '^[^ ]*clusterd-agent-vm'; }
hung=$(agent_pid)
done_ lab exec n2 kill -STOP "$hung"
is_replaced() { agent_pid | grep -vx "$hung"; }
until_true "another agent has started" is_replaced
is_mended

note "the program of the VM agent is missing when clusterd starts"
agent=/etc/lab/agents/clusterd-agent-vm
done_ lab exec n2 mv $agent $agent.away
lab service n2 restart clusterd
is_shunned "the VM agent of n2 does not work.*journalctl -u clusterd"
done_ lab exec n2 mv $agent.away $agent
is_mended

note "libvirtd keeps crashing"
set_for_now node.crashes 3
is_unseen() { [[ -n $(vm_of $name 'd["doubt"]') ]]; }
for _ in 1 2 3; do
	equal "the state of n2" up "$(node_of n2 'd["state_text"]')"
	lab service n2 stop libvirtd
	until_true "the cluster has noticed" is_unseen
	lab service n2 start libvirtd
	is_mended
done
done_ status_says "n2 has had repeated failures.*journalctl -u clusterd -u libvirtd"
done_ ctl vm start other
differ "the node of the other VM" n2 "$(owner other)"
done_ ctl vm stop other --force
done_ ctl vm migrate $name n3 --live
done_ ctl node resume n2
done_ ctl vm migrate $name n2 --live

note "the administrator has chosen the power-off, but a guest could run nowhere else"
done_ ctl vm set $name owners=n2
refused 1 "at least 30 s" ctl settings set fence.half_dead_s 5
set_for_now fence.half_dead_s 30
lab service n2 stop libvirtd
until_true "status names the obstacle" status_says "does not power the node off by itself, because VM $name would not restart"
always 320 "n2 has power" is_on n2

note "the guest may run elsewhere"
done_ ctl vm set $name owners=all
until_true "the VM runs elsewhere" other_boot $name "$one_boot"
! is_on n2 || fail "n2 still has power"
has "the events" "is being powered off through bmc-n2, because nothing has looked after its VMs for 30 s" "$(ctl events)"
has "the incident" "the cluster powered it off" "$(ctl incident show)"
done_ ctl settings set fence.half_dead_s 0
done_ ctl node power-on n2
until_true "all are up" all_up
