# shellcheck shell=bash disable=SC2154
# QEMU, the agent, libvirtd, clusterd or the node dies while a snapshot is taken, merged or reverted to
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 1500
# LAB_DEATHS says how many, LAB_SEED and LAB_VICTIMS which; a thousand need LAB_LIMIT=20000, too.
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/deaths.sh"
name=stepper
declare -A low high takes_ms hits
made=0

names() { vm_of $name '" ".join(s["name"] for s in d["snapshots"])'; }
# A libvirtd that has lost track of QEMU can leave a snapshot stalled; the next start finishes it.
is_at_rest() { # [stalled]
	[[ $(vm_of $name '(d["state"] == "running" and not d["op"] and not d["unused"] and
		all(s["state"] == "ready" or (s["stalled"] and "'"${1:-}"'") for s in d["snapshots"]))') == true ]]
}

# Sets $words to a request that the VM can take now, and $kind.
choose_request() {
	local -a have
	local chosen
	read -ra have <<<"$(names)"
	chosen=$((RANDOM % 10))
	if ((${#have[@]} == 0 || (chosen < 5 && ${#have[@]} < 5))); then
		kind=add snapshot=s$((++made))
		words=(add "$name" "$snapshot")
		((chosen)) || kind=memory words+=(--memory)
		low[$snapshot]=$(last_step)
	elif ((chosen < 9)); then
		kind=remove snapshot=${have[-1]}
		((chosen % 2)) || snapshot=${have[RANDOM % ${#have[@]}]}
		words=(remove "$name" "$snapshot")
	else
		kind=revert snapshot=${have[RANDOM % ${#have[@]}]}
		words=(revert "$name" "$snapshot" --yes)
	fi
}

# The moment of a death is anywhere in the time that such a request took at first.
request_and_kill() { # VICTIM NODE
	local ms=$((RANDOM % ${takes_ms[$kind]}))
	if [[ $kind == revert ]]; then
		[[ $1 != *qemu ]] || ms=$((ms / 2))
		done_ ctl vm stop $name --force
		expect_revert "${low[$snapshot]}" "${high[$snapshot]}"
	fi
	ask_and_strike "$kind" "$1" "$2" $ms vm snapshot "${words[@]}"
}

is_reverted() { [[ $(vm_of $name 'not d["parked"] and not d["op"]') == true ]]; }

one_death() { # VICTIM
	local node daemon
	node=$(owner $name)
	daemon=$(clusterd_pid "$node")
	via=$(others "$node" | head -n 1)
	choose_request
	[[ $kind != revert ]] || done_ ctl vm set $name prefer="$node"
	request_and_kill "$1" "$node"
	if [[ $kind == revert ]]; then
		until_true "the revert is over" is_reverted
		until_true "it takes a start" ctl vm start $name
	fi
	until_true "it runs, and is at rest" is_at_rest "$([[ $1 != libvirtd ]] || echo stalled)"
	steps_on
	bring_back "$1" "$node" "$daemon"
	check_by_boot $name
	until_true "all is finished" is_at_rest
	[[ $kind != add && $kind != memory ]] || high[$snapshot]=$(last_step)
	hits[$kind of $1]=$((${hits[$kind of $1]:-0} + 1))
}

timed() { # KIND WORD...
	done_ ctl vm snapshot "${@:2}"
	takes_ms[$1]=$(last_operation_ms)
}

allow_deaths
add_stepping $name
timed revert add $name first
done_ ctl vm start $name
steps_on
timed remove remove $name first
timed memory add $name first --memory
done_ ctl vm snapshot remove $name first
timed add add $name first
done_ ctl vm snapshot remove $name first

die_in_turn 30

for snapshot in $(names); do done_ ctl vm snapshot remove $name "$snapshot"; done
check_by_boot $name
equal "its files" "vda.raw vdb.qcow2" "$(find "$lab_dir/shared/$name" -type f -printf '%f\n' | sort | xargs)"
equal "snapshots that were lost, and changes by other tools" 0 \
	"$(count_events snapshot.lost,vm.change-adopted,vm.changed-outside)"
for hit in "${!hits[@]}"; do echo "${hits[$hit]} times $hit"; done | sort -k 3
note "$(last_step) steps and $(step_boots) boots, all true"
