# shellcheck shell=bash disable=SC2154,SC2016
# SPDX-License-Identifier: GPL-2.0-or-later
# Real load for the cases of the balancer. The nodes share one machine, so they run tests/agents/planted_cpu.c,
# which reports only what belongs to the node.

# The balancer stays off until the case turns it on, so that the boot of a guest moves nothing.
prepare_balancer() {
	local node
	for node in $(nodes); do give_cpus "$node" 8; done
	# shellcheck disable=SC2046
	tell_own_load $(nodes)
	done_ ctl settings set balance.mode off
	done_ ctl settings set balance.window_s 5
	done_ ctl settings set balance.quiet_s 0
}

# Unlike add_on, this leaves no preference that the balancer would respect.
place_on() { # NODE NAME [SED-SCRIPT FOR THE DEFINITION]
	guests+=("$2")
	lab guest "$2" "${guest_mib:-96}" tick.interval_ms=500 | sed "${3:-}" | done_ ctl vm add - --stopped
	done_ ctl vm set "$2" owners="$1"
	done_ ctl vm start "$2"
	done_ ctl vm set "$2" owners=all
}
await_boots() {
	local name
	for name in "${guests[@]}"; do until_true "$name ticks" is_booted "$name" 0; done
}

tell_guest() { ask_guest "$1" 'told-42' "$2"'; echo told-$((6 * 7))'; } # NAME COMMAND
start_loop() { tell_guest "$1" "while :; do ${2:-:}; done & loop=\$!"; } # NAME [COMMAND]
stop_loop() { tell_guest "$1" 'kill $loop'; }

# load_is vm|node NAME FIELD COMPARISON
load_is() {
	local value
	value=$(ctl "$1" show "$2" --json | field "d['load']['$3']") && echo "$3=$value" && (("$value $4"))
}

# Prints the causes of all migrations so far.
causes() { ctl operation list --json | field '" ".join(o["cause"] for o in d if o["kind"] in ("live", "quick"))'; }
runs_any_on() { [[ $(ctl vm list --json | field "any(v['owner_name'] == '$1' and v['phase'] == 'run' for v in d)") == true ]]; }
relief_came() {
	[[ $(ctl balance status --json | field 'json.dumps(d["recent"][0]["relief"])' | tee /dev/stderr |
		field 'd["state"] == "measured" and max(d["expected"], d["measured"]) < d["before"]') == true ]]
}
# A window has 10 ticks.
pass_windows() { until_true "$1 windows have passed" ticked "${guests[0]}" "$(ticks "${guests[0]}")" $(($1 * 10)); }
finding_is() { ctl balance status --json | tee /dev/stderr | has_message 'd["findings"]' text "$@"; } # QUERY...

# ---------------------------------------------------------------- CPUs

# A vCPU that is ready to run counts as running, so an endless loop is one CPU on a busy machine, too.
give_cpus() { # NODE COUNT
	lab exec "$1" sh -c "mkdir -p /etc/lab && cd /etc/lab && echo $2 >cpus.new && mv cpus.new cpus"
}

# The node's guests share one CPU of the machine from now on, and their waits are reported as they are.
# Their priority keeps other work of the machine from causing most of those.
crowd() { # NODE
	local pid cpu
	cpu=$(awk -F '[\t,-]' '/^Cpus_allowed_list/ { print $NF }' /proc/self/status)
	for pid in $(qemu_pids "$1"); do
		until_true "QEMU is pinned" lab exec "$1" taskset --all-tasks --cpu-list --pid "$cpu" "$pid"
		until_true "it has priority" lab exec "$1" sh -ec 'cd "/proc/$0"
			renice -n -13 -p $(ls task)
			[ ! -e autogroup ] || echo -13 >autogroup' "$pid"
	done
	give_cpus "$1" 1
	lab exec "$1" touch /etc/lab/crowded
}

# ---------------------------------------------------------------- memory

# The machine may have no swap. The kernel pages the memory of such a guest out to a file instead.
# shellcheck disable=SC2034
pageable="s|<vcpu>|<memoryBacking><source type='file'/><access mode='shared'/></memoryBacking>&|"

# One node gets a cgroup. With cgroup v1 its memory is limited in a second one, below that of the case.
make_cgroup() {
	local top=/sys/fs/cgroup name=clusterd-lab.${scratch##*.}
	[[ $(stat -fc %T "$lab_dir") != tmpfs ]] || skip "needs a TMPDIR on a disk, to which memory can be paged out"
	if [[ -d $top/unified ]]; then
		cgroup=$top/unified/$name
		memory_limit=$top/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)/$name/memory.limit_in_bytes
	else
		cgroup=$top/$name memory_limit=$top/$name/memory.max
	fi
	trap 'remove_cgroup; rm -rf "$scratch"' EXIT
	mkdir "$cgroup" && { [[ -e $memory_limit ]] || mkdir "${memory_limit%/*}"; } &&
		cat "$memory_limit" "$cgroup/memory.pressure" ||
		skip "needs writable cgroups with the memory controller and pressure stall information"
}

# Guests are still in it only if the case has failed.
remove_cgroup() {
	local group
	[[ ! -e $cgroup/cgroup.kill ]] || echo 1 >"$cgroup/cgroup.kill"
	for group in "$cgroup"/*/ "$cgroup" "${memory_limit%/*}"; do
		[[ ! -d $group ]] || until_true "$group is removed" rmdir "$group"
	done
}

# Each guest gets a group in it, named as by libvirt. The memory that a guest touches from now on counts.
# libvirt would use a mounted hierarchy, so the node reaches the cgroup through a process that has it open.
enter_cgroup() { # NODE NAME...
	local name pid
	lab exec "$1" bash -ec 'sleep infinity &>/dev/null 3>&- &
		ln -s /proc/$!/fd/5 /run/lab/cgroup
		mount -t tmpfs cgroups /sys/fs/cgroup
		ln -s /run/lab/cgroup "/sys/fs/cgroup/$0"' "${cgroup##*/}" 5<"$cgroup"
	for name in "${@:2}"; do
		pid=$(qemu_pids "$1" "$name")
		mkdir "$cgroup/$name.libvirt-qemu"
		lab exec "$1" echo "$pid" >"$cgroup/$name.libvirt-qemu/cgroup.procs"
		[[ $memory_limit == "$cgroup"/* ]] || lab exec "$1" echo "$pid" >"${memory_limit%/*}/cgroup.procs"
	done
}

# The kernel refuses the limit until it has written enough pages out.
limit_memory() { # NODE SIZE
	lab exec "$1" find /var/lib/libvirt/qemu/ram -type f -exec sync {} + && echo "$2" >"$memory_limit"
}

# ---------------------------------------------------------------- disks

# All nodes get /clusterstorage/slow/NAME.raw, on a block device that serves 20 requests a second.
make_slow_disk() { # NAME
	local node device held image=/clusterstorage/slow.ext4
	mkdir "$lab_dir/shared/slow" "$scratch/slow"
	head -c 16M /dev/urandom >"$scratch/slow/$1.raw"
	mkfs.ext4 -q -b 4096 -O ^has_journal -E lazy_itable_init=0 -d "$scratch/slow" "$lab_dir/shared/slow.ext4" 32M
	lab exec n1 touch /run/lab/array
	# The server gets a mount namespace without the file system. As the last process to hold that, it would unmount
	# it while it dies, and wait for its own answer for ever; and so would each sync on the machine.
	lab exec n1 setsid -f unshare --mount qemu-storage-daemon --pidfile /run/lab/array.pid \
		--object throttle-group,id=slow,limits.iops-total=20 \
		--blockdev "throttle,node-name=array,throttle-group=slow,file.driver=file,file.filename=$image" \
		--export fuse,id=array,node-name=array,mountpoint=/run/lab/array,writable=on,allow-other=off 3>&-
	until_true "the array answers" beside_slow_server test -s /run/lab/array
	device=$(beside_slow_server losetup --find --show --direct-io=on /run/lab/array)
	# The device is open, so it is detached only when its last user has ended, also if a mount fails.
	exec {held}<"$device"
	done_ losetup --detach "$device"
	for node in $(nodes); do done_ lab exec "$node" mount "$device" /clusterstorage/slow; done
	exec {held}<&-
}

beside_slow_server() { lab exec n1 sh -c 'exec nsenter --mount --target "$(cat /run/lab/array.pid)" -- "$@"' sh "$@"; } # COMMAND...
