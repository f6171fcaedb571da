# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The beginning and the end of a lab.

need_tools() {
	local tool missing=()
	((EUID == 0)) || fail "a lab needs root" "it makes namespaces and mounts" "Try: sudo lab ..."
	for tool in unshare nsenter setsid flock pivot_root ip tini corosync libvirtd virsh \
		qemu-system-x86_64 ipmi_sim ipmitool fence_ipmilan nft busybox cpio gcc "${node_tools[@]}"; do
		command -v "$tool" >/dev/null || missing+=("$tool")
	done
	((${#missing[@]} == 0)) ||
		fail "some programs are missing" "${missing[*]}" \
			"Install them with: tools/setup build run lab"
}

# Sets `settings` down for every later command, and for the nodes themselves.
write_settings() {
	name=lab-$(printf '%s' "$dir" | sha1sum | head -c 8)
	LAB_BUILD=$(readlink -m "${LAB_BUILD:-$lab_home/../..}")
	local setting
	for setting in walls cpus name nodes bare token_ms coefficient_ms memory_mib realtime LAB_BUILD \
		links create storage spare_cards crash_logs confined luns lun_mib dlm_fence other_nodes other_root \
		far_nodes has_vault near; do
		printf '%s=%q\n' "$setting" "${!setting}"
	done >"$settings"
}

# For people: a lab's own programs, with nothing to be said before the command.
write_programs() {
	local name
	for name in lab clusterctl; do
		printf '#!/bin/sh\nexec %q -d %q%s "$@"\n' "$lab_home/lab" "$dir" \
			"$([[ $name == lab ]] || echo ' ctl')" >"$dir/$name"
		chmod 0755 "$dir/$name"
	done
}

# An empty directory, or one that an earlier lab left behind.
clear_directory() {
	if [[ -e $settings ]]; then
		rm -rf --one-file-system "$dir"
	elif [[ -d $dir && -n $(ls -A "$dir") ]]; then
		fail "$dir is not a lab's directory" "other things are in it" "Choose another with -d"
	fi
	mkdir -p "$dir"
	chmod 0700 "$dir"
	mkdir -p "$dir"/{nodes,bmc,ticks,shared}
}

start_world() {
	(
		close_inherited
		exec setsid ${near:+nsenter -t "$(<"$near/world.pid")" -p} unshare --net --mount --pid --fork --kill-child \
			tini -- bash "$lab_home/lib/world.sh" "$dir"
	) </dev/null >"$dir/world.log" 2>&1 &
	disown
	wait_until "$limit_s" test -e "$dir/world.ready" ||
		because "the switch did not come up within $limit_s s" "$dir/world.log"
}

is_member() {
	in_node "$1" corosync-quorumtool -s 2>/dev/null | grep "^Total votes: *$nodes$" >/dev/null
}

has_libvirt() {
	in_node "$1" virsh list >/dev/null 2>&1
}

wait_for_nodes() {
	local node
	for node in $(node_names); do
		wait_until "$limit_s" is_member "$node" ||
			because "$node did not see $nodes members within $limit_s s" \
				"$dir/nodes/$node/console.log" "$dir/nodes/$node/var/log/corosync.log"
		wait_until "$limit_s" has_libvirt "$node" ||
			because "libvirtd on $node did not answer within $limit_s s" \
				"$dir/nodes/$node/console.log" "$dir/nodes/$node/var/log/libvirtd.log"
	done
}

command_up() {
	local words
	choose_walls "${LAB_WALLS:-netns}"
	nodes=3 bare=no coefficient_ms=125 realtime=yes links=1 create=no idle=no cpus=
	other_nodes='' other_root='' far_nodes='' has_vault='' near=${LAB_NEAR:-}
	choose_network
	spare_cards=''
	crash_logs=''
	storage='' confined=$default_confined luns=1 lun_mib=4096 dlm_fence=${LAB_DLM_FENCE:-$lab_home/lib/vm/fence-all}
	token_ms=$default_token_ms memory_mib=$default_memory_mib
	while (($#)); do
		case $1 in
		--bare) bare=yes ;;
		--create) create=yes ;;
		--idle) idle=yes ;;
		--no-realtime) realtime=no ;;
		-n | --token | --coefficient | --memory)
			[[ ${2:-} =~ ^[1-9][0-9]{0,7}$ ]] || misuse "$1 wants a positive number"
			case $1 in
			-n) nodes=$2 ;;
			--token) token_ms=$2 ;;
			--coefficient) coefficient_ms=$2 ;;
			--memory) memory_mib=$2 ;;
			esac
			shift
			;;
		*)
			words=2
			up_option "$@" || misuse "up does not know '$1'"
			shift $((words - 1))
			;;
		esac
		shift
	done
	((nodes <= max_nodes)) || misuse "a lab has at most $max_nodes nodes"
	# What Corosync does else is up to clusterctl then.
	[[ $create == no || "$bare $coefficient_ms" == "no 125" ]] ||
		misuse "--create goes without --bare and --coefficient"
	check_options
	limit_s=$((limit_s * ((nodes + 7) / 8)))
	need_tools
	if world_pid >/dev/null; then
		fail "a lab is already up in $dir" "its process is $(world_pid)" \
			"End it with: lab -d $dir down"
	fi
	clear_directory
	write_settings
	write_programs
	trap stop_world EXIT
	bring_up
	trap - EXIT
	if product_begins_a_cluster; then
		say "$name is up: $nodes nodes in $SECONDS s; talk to it with $dir/clusterctl and $dir/lab"
	elif [[ $bare == yes ]]; then
		say "$name is up: $nodes bare nodes in $SECONDS s; talk to it with $dir/lab"
	else
		say "$name is up: $nodes nodes in $SECONDS s, with Corosync and libvirt only: no clusterd is" \
			"built in $LAB_BUILD; LAB_BUILD names the build. Talk to it with $dir/lab"
	fi
}

bring_up() {
	local node
	head -c 256 /dev/urandom >"$dir/authkey"
	head -c 32 /dev/urandom >"$dir/secret.key"
	for node in $(node_names); do
		write_disk "$node"
		give_capabilities "$node" "$cache/$(capabilities_of "$node")"
		product_configure "$dir/nodes/$node"
	done
	[[ -z $has_vault ]] || write_plain_disk vault
	mkdir -p "$cache"
	prepare_nodes
	start_world
	[[ -z $far_nodes ]] || far_up &
	for node in $(node_names) ${has_vault:+vault}; do
		in_world "$lab_home/lab" -d "$dir" start "$node" &
		wait_for_batch "$node"
	done
	wait_for_jobs
	if [[ $create == yes ]]; then
		product_create
	fi
	wait_for_nodes
	need_capabilities
	if [[ -n $storage ]]; then
		wait_until "$limit_s" array_is_ready ||
			because "the array was not ready within $limit_s s" "$dir/array.log"
	fi
	if product_begins_a_cluster; then
		[[ $create == yes ]] || product_genesis
		product_register
	fi
}

# Too many at once would miss their deadlines.
wait_for_batch() { # NODE
	[[ $1 != n* ]] || ((${1#n} % 8)) || wait_for_jobs
}

wait_for_jobs() {
	local job
	for job in $(jobs -p); do
		wait "$job" || exit
	done
}

# Works without the record of its pid too, should `up` have died before it.
stop_world() {
	local pid
	for pid in $(world_pid || pgrep -f "^tini -- bash .*/lib/world[.]sh $dir\$" || recorded "$dir/world.pid"); do
		! process_runs "$pid" world.sh "$dir" || kill -KILL "$pid" 2>/dev/null || true
		wait_until "$limit_s" process_ended "$pid" ||
			fail "the lab in $dir did not end" "its pid $pid survived SIGKILL for $limit_s s" \
				"Look for processes in state D: ps axo pid,stat,cmd"
	done
	rm -f "$dir/world.pid" "$dir/world.ready"
}

# A pid 1 loses its command line at once, but becomes a zombie only when all of its namespace has ended.
process_ended() { # PID
	local program state
	! process_runs "$1" world.sh "$dir" || return 1
	read -r _ program state _ 2>/dev/null <"/proc/$1/stat" || return 0
	[[ $program != '(tini)' || $state == [ZX] ]] || grep -qs . "/proc/$1/cmdline"
}

command_down() {
	[[ $# -eq 0 || $* == --purge ]] || misuse "down does not know '$*'"
	stop_world
	if [[ ${1:-} == --purge && -e $settings ]]; then
		rm -rf --one-file-system "$dir"
	fi
}
