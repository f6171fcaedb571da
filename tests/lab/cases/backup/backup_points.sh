# shellcheck shell=bash disable=SC2154
# each backup among migrations, drains, snapshots and deaths shows one step of the guest, also after older ones have gone
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 1500
# LAB_POINTS says how many, LAB_SEED which; 200 need LAB_LIMIT=20000, too.
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/deaths.sh"
. "$lab_home/lib/backups.sh"
name=stepper
declare -A kinds shown
made=0 point='' has_snapshot=''
is_at_rest() { runs $name && is_tidy $name; }

# Something that a bitmap of changes must outlast, or be known to have missed.
between_points() { # NUMBER
	local node
	node=$(owner $name)
	case $1 in
	0) done_ ctl vm migrate $name --live ;;
	1) done_ ctl node drain "$node" && done_ ctl node resume "$node" ;;
	2) done_ ctl vm migrate $name --quick ;;
	3 | 4)
		done_ ctl vm snapshot "${has_snapshot:-add}" $name mine
		if [[ $has_snapshot ]]; then has_snapshot=; else has_snapshot=remove; fi
		;;
	5) done_ ctl vm stop $name --force && done_ ctl vm start $name ;;
	esac
}

back_up_and_kill() { # VICTIM
	local node daemon
	node=$(owner $name)
	daemon=$(clusterd_pid "$node")
	via=$(others "$node" | head -n 1)
	ask_and_strike backup "$1" "$node" $((RANDOM % takes_ms)) vm backup now $name
	until_true "it runs, and its job is over" is_at_rest
	bring_back "$1" "$node" "$daemon"
	# Too many deaths in a row would make it fail for good, and only a boot reads its disks.
	check_by_boot $name
}

one_point() { # NUMBER
	local low before=$point kind
	between_points "$1"
	steps_on
	low=$(last_step)
	case $1 in
	7 | 8) back_up_and_kill "${victims[RANDOM % ${#victims[@]}]}" ;;
	9) back_up_and_kill "$( ((made % 50 < 10)) && echo node || echo qemu)" ;;
	*) done_ ctl vm backup now $name ;;
	esac
	until_true "all is finished" is_at_rest
	steps_catch_up
	point=$(last_point $name)
	[[ $point != "$before" ]] || return 0
	point_is_between "$point" "$low" "$(last_step)"
	shown[$point]=$(step_in "$point")
	kind=$(kind_in "$point" vdb)
	kinds[$kind]=$((${kinds[$kind]:-0} + 1))
	((++made))
}

read -ra victims <<<"${LAB_VICTIMS:-qemu qemu agent agent+qemu clusterd clusterd+qemu}"
allow_deaths
add_vault
add_stepping $name
done_ ctl vm set $name backup_keep=6
done_ ctl vm start $name
steps_on
begun_ms=$(date +%s%3N)
one_point 6
takes_ms=$(($(date +%s%3N) - begun_ms))
for ((turn = 0; made < ${LAB_POINTS:-10}; turn++)); do
	note "point $((made + 1))"
	if ((turn < 10)); then one_point $((turn * 7 % 10)); else one_point $((RANDOM % 10)); fi
done

for point in "$vault"/*/*/; do
	point=${point#"$vault"/} point=${point%/}
	equal "the step in $point" "${shown[$point]:-}" "$(step_in "$point")"
done
check_by_boot $name
((${kinds[tracked]:-0} > 0 && ${kinds[compared]:-0} > 0)) || fail "only ${!kinds[*]} points were made"
equal "snapshots that were lost, and changes by other tools" 0 \
	"$(count_events snapshot.lost,vm.change-adopted,vm.changed-outside)"
note "$made points, all true: ${kinds[tracked]} tracked, ${kinds[compared]} compared"
