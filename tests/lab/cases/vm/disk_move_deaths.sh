# shellcheck shell=bash disable=SC2154
# QEMU, the agent, libvirtd, clusterd or the node dies while a disk moves
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 1500
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/deaths.sh"
name=stepper
formats=(raw qcow2)
declare -A hits

is_at_rest() { # [stalled]
	[[ $(vm_of $name '(d["state"] == "running" and not d["op"] and not d["unused"] and
		(not d["disk_move"] or d["disk_move"]["stalled"] and "'"${1:-}"'" != ""))') == true ]]
}

one_death() { # VICTIM
	local node daemon target=vda volume=second before result=stayed
	node=$(owner $name)
	daemon=$(clusterd_pid "$node")
	via=$(others "$node" | head -n 1)
	((RANDOM % 2)) || target=vdb
	before=$(disk_of $name $target)
	[[ $before != /var/second/* ]] || volume=shared
	ask_and_strike move "$1" "$node" $((RANDOM % takes_ms)) \
		vm disk move $name $target $volume --format "${formats[RANDOM % 2]}"
	until_true "it runs, and is at rest" is_at_rest "$([[ $1 != libvirtd ]] || echo stalled)"
	if is_at_rest; then steps_on; else note "libvirt has lost track"; fi
	bring_back "$1" "$node" "$daemon"
	check_by_boot $name
	until_true "all is finished" is_at_rest
	[[ $(disk_of $name $target) == "$before" ]] || result=moved
	hits[$1: $result]=$((${hits[$1: $result]:-0} + 1))
}

allow_deaths
add_second_volume
add_stepping $name
done_ ctl vm start $name
steps_on
done_ ctl vm disk move $name vdb second
takes_ms=$(last_operation_ms)

die_in_turn 9

equal "its images" 2 "$(find "$lab_dir/shared/$name" "$second" -type f -not -name '.clusterd-volume-*' | wc -l)"
equal "changes by other tools" 0 "$(count_events vm.change-adopted,vm.changed-outside)"
for hit in "${!hits[@]}"; do echo "${hits[$hit]} times $hit"; done | sort -k 3
note "$(last_step) steps and $(step_boots) boots, all true"
