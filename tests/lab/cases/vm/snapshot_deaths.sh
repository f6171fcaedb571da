# shellcheck shell=bash disable=SC2154
# QEMU, the agent, libvirtd, clusterd or the node dies while a snapshot is taken, merged or reverted to
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 1500
# LAB_DEATHS says how many, LAB_SEED and LAB_VICTIMS which; a thousand need LAB_LIMIT=20000, too.
. "$lab_home/lib/steps.sh"
name=stepper
deaths=${LAB_DEATHS:-30}
RANDOM=${LAB_SEED:-1}
all="qemu qemu qemu qemu agent agent+qemu libvirtd clusterd clusterd+qemu clusterd+qemu"
read -ra victims <<<"${LAB_VICTIMS:-$all}"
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

# On the node: KIND VICTIM SECONDS COMMAND... A daemon that stands still for a moment lets the guest get
# ahead of the record.
# shellcheck disable=SC2016
strike='
	kind=$1 victim=$2 delay=$3
	qemu() { pgrep -f "^[^ ]*qemu-system[^ ]* -name"; }
	agent=$(pgrep -f "^[^ ]*clusterd-agent-vm") daemon=$(cat /run/lab/clusterd.pid) guest=$(qemu)
	"${@:4}" || exit
	[[ $kind != revert || $victim != *qemu ]] ||
		for _ in {1..300}; do guest=$(qemu) && break; sleep 0.01; done
	sleep "$delay"
	case $victim in
	qemu) kill -KILL $guest ;;
	agent) kill -KILL $agent ;;
	agent+qemu) kill -KILL $agent $guest ;;
	libvirtd) kill -KILL "$(cat /run/lab/libvirtd.pid)" ;;
	clusterd) kill -KILL $daemon ;;
	clusterd+qemu) kill -STOP $daemon && sleep 0.4; kill -KILL $guest $daemon ;;
	esac || true'

# The moment of a death is anywhere in the time that such a request took at first.
request_and_kill() { # VICTIM NODE
	local ms=$((RANDOM % ${takes_ms[$kind]})) delay
	if [[ $kind == revert ]]; then
		[[ $1 != *qemu ]] || ms=$((ms / 2))
		done_ ctl vm stop $name --force
		expect_revert "${low[$snapshot]}" "${high[$snapshot]}"
	fi
	printf -v delay '%d.%03d' $((ms / 1000)) $((ms % 1000))
	note "${words[*]}, and after $delay s $1 of $2 dies"
	lab exec "$2" bash -c "$strike" strike "$kind" "$1" "$delay" \
		"$LAB_BUILD/clusterctl/clusterctl" vm snapshot "${words[@]}" --no-wait >"$scratch/asked" 2>&1 ||
		fail "${words[*]}: $(cat "$scratch/asked")"
	[[ $1 != node ]] || lab kill "$2"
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
	if [[ $1 == libvirtd && $(ctl vm snapshot list $name) == *"libvirt has forgotten"* ]]; then
		note "libvirt has forgotten it"
	else
		steps_on
	fi
	[[ $1 != node ]] || lab start "$node"
	[[ $1 != clusterd* ]] || until_true "its daemon is back" another_daemon "$node" "$daemon"
	[[ $1 == qemu ]] || until_true "all are up" all_up
	check_by_boot $name
	until_true "all is finished" is_at_rest
	[[ $kind != add && $kind != memory ]] || high[$snapshot]=$(last_step)
	hits[$kind of $1]=$((${hits[$kind of $1]:-0} + 1))
}

timed() { # KIND WORD...
	done_ ctl vm snapshot "${@:2}"
	takes_ms[$1]=$(ctl operation list --json | field 'max((o["id"], o["ended_ms"] - o["begun_ms"]) for o in d)[1]')
}

# shellcheck disable=SC2046
may_fence $(nodes)
done_ ctl settings set fence.budget 64
done_ ctl settings set fence.budget_window_s 60
add_stepping $name
timed revert add $name first
done_ ctl vm start $name
steps_on
timed remove remove $name first
timed memory add $name first --memory
done_ ctl vm snapshot remove $name first
timed add add $name first
done_ ctl vm snapshot remove $name first

for ((death = 1; death <= deaths; death++)); do
	note "death $death of $deaths"
	if ((death % 50 == 10)); then one_death node; else one_death "${victims[RANDOM % ${#victims[@]}]}"; fi
done

for snapshot in $(names); do done_ ctl vm snapshot remove $name "$snapshot"; done
check_by_boot $name
equal "its files" "vda.raw vdb.qcow2" "$(find "$lab_dir/shared/$name" -type f -printf '%f\n' | sort | xargs)"
equal "snapshots that were lost, and changes by other tools" 0 \
	"$(count_events snapshot.lost,vm.change-adopted,vm.changed-outside)"
for hit in "${!hits[@]}"; do echo "${hits[$hit]} times $hit"; done | sort -k 3
note "$(last_step) steps and $(step_boots) boots, all true"
