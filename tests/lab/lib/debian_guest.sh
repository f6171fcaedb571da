# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# The Debian guest (guest/debian), its network, a client that commits to it (ledger.py), and checks of its disk.

guest_address=10.81.0.10
ledger_log=$scratch/ledger

# ---------------------------------------------------------------- the network
# Guests have a switch of their own, and the client is at that switch. So the client reaches a guest that has
# moved only after the switch has learnt its new port.

wire_node() { # NODE
	local pid
	pid=$(<"$lab_dir/nodes/$1/pid")
	in_switch ip link delete "guests-$1" 2>/dev/null || true
	in_switch ip link add "guests-$1" up master guests type veth peer name to-guests netns "$pid"
	lab exec "$1" sh -ec 'ip link add br0 up type bridge; ip link set to-guests up master br0'
}

all_have_bridge() { [[ $(ctl node list --json | field 'all("br0" in n["facts"]["bridges"] for n in d)') == true ]]; }

wire_guests() {
	local node
	in_switch ip link add guests address 02:00:00:00:00:fd up type bridge mcast_snooping 0
	in_switch ip address add 10.81.0.254/24 dev guests
	for node in $(nodes); do wire_node "$node"; done
	until_true "all nodes have the bridge" all_have_bridge
}

# ---------------------------------------------------------------- the guest

# The VM has the hardware that an import chooses, but is always emulated.
add_debian_template() { # NAME
	local image said=$scratch/image.said
	image=$("$lab_home/guest/debian" 2>"$said") || fail "$(<"$said")"
	cp "$image" "$lab_dir/shared/debian.qcow2"
	done_ ctl vm import /clusterstorage/debian.qcow2 --name "$1" --volume shared --format qcow2 --network br0 \
		--bus virtio --memory 384M --vcpus 1 --set template=yes
	done_ lab exec "$via" env VISUAL="sed -i -e /^.domain/s/kvm/qemu/ -e /pvspinlock/d" "$LAB_BUILD/clusterctl/clusterctl" vm edit "$1"
	has "the type of $1" "^<domain type=.qemu." "$(ctl vm dumpxml "$1" | grep '^<domain')"
}

ledger() { in_switch /usr/bin/python3 -IS "$lab_home/lib/ledger.py" "$@"; }
sql() { ledger ask $guest_address "$1"; }
guest_file() { sql "select pg_read_file('$1')"; }

# Later boots then take less than half the time.
disable_cloud_init() { # NAME
	local agent=(lab exec "$(owner "$1")" virsh qemu-agent-command "$1" --timeout 120) handle
	handle=$("${agent[@]}" '{"execute": "guest-file-open",
		"arguments": {"path": "/etc/cloud/cloud-init.disabled", "mode": "w"}}' | field 'd["return"]')
	done_ "${agent[@]}" '{"execute": "guest-file-close", "arguments": {"handle": '"$handle"'}}'
}

has_agent() { vm_of "$1" 'd["trouble"]["state"]' | tee /dev/stderr | grep -x well >/dev/null; }
serves() { # NAME
	sql 'select 1' && return
	((SECONDS % 60)) || reset_if_stuck "$1"
	return 1
}
await_database() { limit_s=900 until_true "the database of $1 answers" serves "$1"; }

# ---------------------------------------------------------------- the client

start_client() {
	: >>"$ledger_log"
	# Without a function in between, $! is the client itself.
	nsenter -t "$(<"$lab_dir/world.pid")" -n /usr/bin/python3 -IS "$lab_home/lib/ledger.py" \
		commit $guest_address "$ledger_log" 2>"$scratch/client.said" 3>&- &
	client=$!
	goes_on_committing
}

is_connected() { kill -0 "$client" 2>/dev/null || { cat "$scratch/client.said" >&2 && false; }; }
is_disconnected() { ! is_connected; }
last_sent() { grep -c '^sent ' "$ledger_log"; }
last_acked() { awk '$1 == "acked" && NF == 5 { number = $2 } END { print number + 0 }' "$ledger_log"; }
has_acked_or_ended() { (($(last_acked) >= $1)) || is_disconnected; }

# The client never connects again, so each further commit shows that its one connection has survived.
goes_on_committing() {
	until_true "the client commits" has_acked_or_ended $(($(last_acked) + 20))
	is_connected || fail "the client has lost its connection: $(<"$scratch/client.said")"
}

judge() { ledger judge $guest_address "$ledger_log" "$@"; } # LOW HIGH
clock_is_right() { ledger clock "$ledger_log"; }

# ---------------------------------------------------------------- the disk

file_system=$scratch/partition

# The checks below work on this copy. Backing files have the paths of the nodes, so a node makes it.
copy_partition() { # IMAGE
	done_ lab exec "$via" qemu-img convert -U -O raw \
		--image-opts "driver=raw,offset=1048576,file.driver=qcow2,file.file.filename=$1" /clusterstorage/partition
	mv "$lab_dir/shared/partition" "$file_system"
}

# ext4 clears this flag only when it is frozen or unmounted.
needs_recovery() {
	dumpe2fs -h "$file_system" 2>/dev/null |
		awk '/^Filesystem features:/ { print / needs_recovery/ ? "true" : "false" }'
}

# The first run only replays the journal and frees deleted files that were open, as a mount would.
fsck_is_clean() { e2fsck -p -E journal_only "$file_system" >&2 && e2fsck -fn "$file_system" >&2; }

check_disk() { # WHAT IMAGE NEEDS-RECOVERY
	copy_partition "$2"
	equal "whether $1 needs its journal" "$3" "$(needs_recovery)"
	done_ fsck_is_clean
}
