# shellcheck shell=bash disable=SC2154
# encrypted live migrations between whole machines with different CPUs, with the disk on a GFS2 LUN; each tenth meets a fault
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --create --cpu n1=Westmere --cpu n2=Skylake-Server --storage=lio --lun-size 384 --token 20000
# set: storage
# limit: 3000
. "$lab_home/lib/volumes.sh"
. "$lab_home/lib/steps.sh"
name=on-gfs2 moves=${LAB_MOVES:-10}
faults=(libvirtd-source qemu-destination path-source clusterd-source agents-destination
	libvirtd-destination path-destination agents-source clusterd-destination)

node_gives() { node_of "$1" 'd["facts"]["cpu_features"]'; }
live_ones() { ctl operation list --json | field "[o for o in d if o['kind'] == 'live'][-1]['$1']"; }
is_well() { all_up && nothing_under_way && settled $name; }

strike() { # FAULT NODE
	case $1 in
	libvirtd-* | clusterd-*) lab service "$2" kill "${1%-*}" ;;
	qemu-*) lab exec "$2" kill -KILL "$(qemu_pids "$2" $name)" ;;
	agents-*) kill_agents "$2" ;;
	path-*) lab cut-storage "$2" 1 ;;
	esac
}

# The copy is slow enough for the fault to come before its end.
disturbed() { # FAULT FROM TO
	local node=$2
	[[ $1 == *-source ]] || node=$3
	done_ ctl settings set migration.bandwidth_mib_s 1
	done_ ctl vm migrate $name "$3" --live --no-wait
	until_true "the copy has begun" has_qemu "$3" $name
	done_ ctl settings set migration.bandwidth_mib_s 0
	equal "the phase in which $1 strikes" copying "$(vm_of $name 'd["phase"]')"
	done_ strike "$1" "$node"
	until_true "all is well again" is_well
	note "$1: $(live_ones outcome): $(live_ones text)"
	[[ $1 == path-* ]] || return 0
	done_ lab join-storage "$node" 1
	until_true "$node has both paths" has_full_access data1 "$node"
}

equal "migration.tls" yes "$(ctl settings get migration.tls)"
differ "the CPUs of the nodes" "$(node_gives n1)" "$(node_gives n2)"
# Each check of a BMC takes several seconds of an emulated node's only CPU.
set_for_now fence.check_s 0
prepare_nodes n1 n2
# An emulated node copies more slowly than even an idle guest changes its memory.
set_for_now migration.max_blackout_ms 60000
set_for_now migration.max_downtime_ms 30000
add_volume data1

note "a Linux guest moves there and back"
add_on_volume linux data1 n1
one_boot=$(boot linux)
for to in n2 n1; do
	done_ ctl vm migrate linux $to --live
	writes_on linux data1 $to
done
equal "its boot" "$one_boot" "$(boot linux)"
no_disk_errors linux
done_ ctl vm stop linux --force
done_ ctl vm remove linux --with-disks

# It has little memory, writes without a break, and can prove that no write was lost.
note "the stepping guest makes all other moves"
listen_to_steps
guests=("$name")
"$lab_home/guest/stepper" "$lab_dir/shared" $name "$steps_address" "$steps_port" |
	sed "s|/clusterstorage/|&data1/|; s|<driver |&cache='none' io='native' |" >"$scratch/$name.xml"
done_ lab exec n1 cp -r /clusterstorage/shared/$name /clusterstorage/data1/
done_ ctl vm add - --set max_blackout=60s --timeout 600s <"$scratch/$name.xml"
until_true "it has booted" has_booted_since 0
arrived=0 struck=0

for ((move = 1; arrived < moves; move++)); do
	from=$(owner $name) to=$(others "$from")
	if ((struck < (arrived + 5) / 10)); then
		disturbed "${faults[(${LAB_FIRST_FAULT:-0} + struck++) % ${#faults[@]}]}" "$from" "$to"
	else
		done_ ctl vm migrate $name "$to" --live
	fi
	now=$(owner $name)
	[[ $now == "$from" ]] || arrived=$((arrived + 1))
	until_true "no copy is left on the other node" no_qemu "$(others "$now")" $name
	steps_on
	equal "its boots after move $move" 1 "$(step_boots)"
	note "move $move: $arrived have arrived, and $struck have met a fault"
done

check_by_boot $name
never_unsafe
for node in n1 n2; do
	if has_withdrawn $node; then fail "GFS2 has withdrawn on $node"; fi
done
remove_volume data1 $name
