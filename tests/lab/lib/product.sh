# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# All that the lab knows of the product. The rest of the lab would serve any
# program that sits on Corosync and libvirt.

product_is_built() {
	[[ -x $LAB_BUILD/clusterd/clusterd ]]
}

# Nodes of a bare lab have what their administrator needs to begin a cluster.
product_begins_a_cluster() {
	[[ $bare == no ]] && product_is_built
}

# A node's services. clusterd: this version, or the next one where it is installed. watchdog: stopped
# until a case wants it; nodes of namespaces have a planted device, for the real one is the machine's.
product_supervise() {
	local watchdog=$LAB_BUILD/agents/clusterd-watchdog
	[[ $walls == vm ]] || watchdog=$LAB_BUILD/tests/agents/clusterd-watchdog-planted
	supervise watchdog 0.1 true "$watchdog" "$LAB_BUILD/agents/clusterd-beat" &
	# shellcheck disable=SC2016
	supervise clusterd 0.2 corosync_answers sh -c \
		'[ -e /etc/lab/clusterd.next ] && exec "$1"; exec "$0"' \
		"$LAB_BUILD/clusterd/clusterd" "$LAB_BUILD/tests/next/clusterd-next"
}

# The package's drop-in for libvirtd.service. A build of the released version has no such program.
product_prepares_libvirtd() {
	local repair=$LAB_BUILD/agents/clusterd-libvirt-repair
	[[ ! -x $repair ]] || "$repair" >>/var/log/libvirtd.log 2>&1 || true
}

# It is stopped until its administrator has set it up.
product_supervise_vault() {
	supervise clusterd-vault 0.2 true "$LAB_BUILD/backup/vault/clusterd-vault" serve
}

clusterctl() {
	local node=$1
	shift
	in_node "$node" "$LAB_BUILD/clusterctl/clusterctl" "$@"
}

# A node's configuration, before its first boot.
product_configure() {
	local disk=$1
	mkdir -p "$disk/etc/clusterd" "$disk/var/lib/clusterd"
	cat >"$disk/etc/clusterd/clusterd.conf" <<-END
		[clusterd]
		state_dir = /var/lib/clusterd
		run_dir = /run/clusterd
		agent_dir = $LAB_BUILD/agents
		libvirt_uri = qemu:///system
		memory_mib = $(told_memory_mib)
	END
	if [[ $idle == yes ]]; then
		bash "$lab_home/lib/plant_agent.sh" "$LAB_BUILD" "$disk"
		touch "$disk/etc/lab/idle"
	fi
	# What comes now is the administrator's; without a clusterd, libvirt's hook would refuse guests.
	[[ $bare == no ]] || return 0
	[[ $create == yes ]] || install -m 0400 "$dir/secret.key" "$disk/etc/clusterd/secret.key"
	if [[ -e $LAB_BUILD/agents/clusterd-qemu-hook ]]; then
		mkdir -p "$disk/etc/libvirt/hooks/qemu.d"
		ln -sf "$LAB_BUILD/agents/clusterd-qemu-hook" "$disk/etc/libvirt/hooks/qemu.d/clusterd"
	fi
}

product_answers() {
	local status=0
	clusterctl "$1" status >"$dir/clusterctl.log" 2>&1 || status=$?
	((status <= 2))
}

# As doc/first-cluster.md has it; nodes join one by one, for each gets the next id.
product_create() {
	local node
	product_is_built ||
		fail "nobody can create a cluster" "no clusterd is built in $LAB_BUILD" "LAB_BUILD names the build"
	step "n1: clusterctl create" create_cluster
	for node in $(node_names | tail -n +2); do
		step "$node: clusterctl join" join_cluster "$node"
	done
}

# What it took is for people, and in DIR/steps.
step() { # WHAT COMMAND...
	local what=$1 begun ms
	shift
	begun=$(date +%s%3N)
	"$@" >>"$dir/create.log" 2>&1 || because "$what failed" "$dir/create.log"
	ms=$(($(date +%s%3N) - begun))
	echo "$ms $what" >>"$dir/steps"
	say "$what took $ms ms"
}

create_cluster() {
	# shellcheck disable=SC2046
	clusterctl n1 create "$name" --profile "${token_ms}ms" $(link_options n1)
}

# The last word of what clusterctl token says on its standard output is the token.
join_cluster() { # NODE
	local said
	said=$(clusterctl n1 token) || return
	# shellcheck disable=SC2046
	clusterctl "$1" join "$(node_address n1)" --token - $(link_options "$1") <<<"${said##* }"
}

link_options() { # NODE
	printf -- '--link %s' "$(node_address "$1")"
	((links == 1)) || printf -- ' --link 10.76.0.%d' "${1#n}"
}

# The cluster's birth the quick way: its first state on n1, then the daemon everywhere.
product_genesis() {
	local node arguments=()
	for node in $(node_names); do
		arguments+=(--node "${node#n}=$node,$(node_address "$node")")
	done
	in_node n1 "$LAB_BUILD/clusterd/clusterd" --init --name "$name" "${arguments[@]}" \
		>"$dir/genesis.log" 2>&1 || because "genesis failed" "$dir/genesis.log"
	for node in $(node_names); do
		in_node "$node" touch /etc/lab/clusterd.enabled
		in_node "$node" bash "$lab_home/lib/service.sh" start clusterd
	done
	wait_until "$limit_s" product_answers n1 ||
		because "clusterd on n1 did not answer within $limit_s s" \
			"$dir/clusterctl.log" "$dir/nodes/n1/var/log/clusterd.log"
}

product_set() { # NAME VALUE
	clusterctl n1 settings set "$1" "$2" >>"$dir/register.log" 2>&1 ||
		because "the setting $1 was refused" "$dir/register.log"
}

# Where all is emulated, it can take a fence agent a minute to begin, and a guest's
# QEMU half of one until it runs or can receive the guest, whose memory goes slowly.
product_allow_time() {
	[[ $walls == vm ]] || return 0
	product_set fence.timeout_s 300 &
	product_set vm.start_timeout_s 600 &
	product_set migration.stall_ms 300000 &
	product_set migration.max_blackout_ms 60000 &
	wait_for_jobs
}

# The simulators obey at once and answer or are dead, so the agent need not wait
# 2 s after each command, nor 20 s for a BMC that does not answer.
bmc_options() { # NODE
	echo "ip=$switch_address ipport=$(bmc_port "$1") username=ipmiusr lanplus=1 cipher=3" \
		"power_wait=0 power_timeout=$bmc_patience_s"
}

register_bmc() { # NODE
	# shellcheck disable=SC2046
	clusterctl n1 fence add "bmc-$1" fence_ipmilan --node "$1" --secret-stdin \
		$(bmc_options "$1") <<<"password=test" >>"$dir/register.log" 2>&1 ||
		because "the fence device of $1 was refused, or failed its test" "$dir/register.log"
}

# All at once: each program takes a while to begin, where all is emulated.
product_register() {
	local node
	# How long a fence device may take is known before the first one is tried.
	product_allow_time
	for node in $(node_names); do
		# A node that is alone has nobody who could fence it.
		((nodes == 1)) || register_bmc "$node" &
		wait_for_batch "$node"
	done
	if [[ $create == no ]]; then
		# The lab's libvirt listens without certificates.
		product_set migration.connect_uri "qemu+tcp://%s/system" &
		product_set migration.tls no &
	fi
	# A machine that is off stays so until a case switches it on.
	product_set fence.after off &
	# One case after the other cuts off the same node.
	product_set node.isolations 0 &
	# Cases kill the same programs again and again. The releases lack this setting.
	{ ! clusterctl n1 settings get node.crashes >/dev/null 2>&1 || product_set node.crashes 0; } &
	# The nodes share one machine's processors: none is busier than another.
	product_set balance.mode off &
	register_shared &
	wait_for_jobs
	wait_until "$limit_s" product_is_ready ||
		because "not all nodes could take guests within $limit_s s" \
			"$dir/clusterctl.log" "$dir/nodes/n1/var/log/clusterd.log"
}

register_shared() {
	clusterctl n1 volume add shared "dir:$(shared_place)" --declared-shared \
		>>"$dir/register.log" 2>&1 ||
		because "the volume was refused" "$dir/register.log"
}

# Every node is up, its agent speaks to libvirt and has seen the volume.
product_is_ready() {
	clusterctl n1 node list --json 2>&1 | tee "$dir/clusterctl.log" | /usr/bin/python3 -IS -c '
import json, sys
sys.exit(not all(n["state"] == "up" and n["facts"] and n["facts"]["agent_ok"] and
                 "shared" in n["facts"]["volumes"] for n in json.load(sys.stdin)))' 2>/dev/null
}
