# shellcheck shell=bash disable=SC2154
# the source's clusterd or its agents end while libvirt finishes a live migration, and the guest keeps its memory
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
name=source-restart
add_on $name n2
one_boot=$(boot $name)

# The step may end before the signal arrives. Then nothing has happened, and the case tries again.
move_with_signal() { # VICTIM SIGNAL
	local try
	for try in {1..10}; do
		[[ $(owner $name) == n2 ]] || done_ ctl vm migrate $name n2
		arm_kill $name libvirt:confirm3 "$1 n2" "$2"
		done_ ctl_on n1 vm migrate $name n3 --live --no-wait
		! was_killed || return 0
		until_true "it is settled" settled $name
	done
	fail "libvirt's confirm3 was over $try times before the signal came"
}

via=n1
for end in "clusterd KILL" "clusterd TERM" "agents KILL"; do
	note "n2: $end"
	# shellcheck disable=SC2086
	move_with_signal $end
	until_true "it is settled" settled $name
	until_true "all are up" all_up
	until_true "the agents are well" agents_ok
	equal "copies that were discarded" 0 "$(count_events vm.copy-given-up,vm.ended-migrating)"
	until_true "it runs on n3" runs_on $name n3
	ticks_on $name
	equal "its boot" "$one_boot" "$(boot $name)"
done
