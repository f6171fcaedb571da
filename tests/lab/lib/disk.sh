# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A node's disk before its first boot: its /etc and /var. The rest of /etc is
# that of its Debian, by symbolic links.

capabilities=var/cache/libvirt/qemu/capabilities

# What every machine has. Directories that are in its /etc already stay its own.
write_plain_disk() {
	local node=$1 disk=$dir/nodes/$1 entry targets=()
	mkdir -p "$disk/etc/lab" "$disk"/var/{log,tmp,spool,lib}
	chmod 1777 "$disk/var/tmp"
	ln -s /run "$disk/var/run"
	ln -s /run/lock "$disk/var/lock"
	for entry in "$(debian_of "$node")"/etc/*; do
		entry=/etc/${entry##*/}
		[[ -e $disk$entry ]] || targets+=("/.machine-etc/${entry##*/}")
	done
	ln -s -t "$disk/etc" "${targets[@]}"
	rm -f "$disk"/etc/{hostname,hosts,machine-id,clusterd,clusterd-vault}
	printf '%s\n' "$node" >"$disk/etc/hostname"
	tr -d - </proc/sys/kernel/random/uuid >"$disk/etc/machine-id"
	write_hosts >"$disk/etc/hosts"
}

write_disk() {
	local node=$1 disk=$dir/nodes/$1
	mkdir -p "$disk"/etc/{corosync,libvirt/hooks,pki} "$disk"/var/lib/{corosync,libvirt} "$disk/$capabilities"
	# swtpm's user signs the keys of new TPMs there.
	install -d -m 1777 "$disk/var/lib/swtpm-localca"
	if [[ -n $storage ]]; then
		write_storage_conf "$node"
	fi
	[[ -z $confined ]] || mkdir "$disk/etc/apparmor.d"
	write_plain_disk "$node"
	write_libvirtd_conf >"$disk/etc/libvirt/libvirtd.conf"
	write_qemu_conf "$node" >"$disk/etc/libvirt/qemu.conf"
	# The rest is up to clusterctl.
	[[ $create == no ]] || return 0
	write_corosync_conf >"$disk/etc/corosync/corosync.conf"
	install -m 0400 "$dir/authkey" "$disk/etc/corosync/authkey"
	touch "$disk/etc/lab/"{corosync,libvirtd}.enabled
}

write_hosts() {
	local node
	echo "127.0.0.1 localhost"
	for node in $(node_names); do
		echo "$(node_address "$node") $node"
	done
}

# DLM stops without a quorum; clusterd does not need this.
two_node() {
	if [[ -n $storage ]] && ((nodes == 2)); then
		printf '\n    two_node: 1'
	fi
}

second_link() { # NODE
	((links == 1)) || printf '\n        ring1_addr: 10.76.0.%d' "${1#n}"
}

write_corosync_conf() {
	local node
	cat <<-END
		totem {
		    version: 2
		    cluster_name: $name
		    transport: knet
		    crypto_cipher: aes256
		    crypto_hash: sha256
		    token: $token_ms
		    token_coefficient: $coefficient_ms
		    seqno_unchanged_const: 10
		}
		system {
		    sched_rr: $realtime
		    priority: 0
		}
		quorum {
		    provider: corosync_votequorum$(two_node)
		}
		logging {
		    to_stderr: no
		    to_syslog: no
		    to_logfile: yes
		    logfile: /var/log/corosync.log
		    timestamp: hires
		}
		nodelist {
	END
	for node in $(node_names); do
		cat <<-END
			    node {
			        nodeid: ${node#n}
			        name: $node
			        ring0_addr: $(node_address "$node")$(second_link "$node")
			    }
		END
	done
	echo "}"
}

# Nodes with equal host UUIDs would take each other for the same machine.
write_libvirtd_conf() {
	cat <<-END
		listen_tls = $([[ $create == yes ]] && echo 1 || echo 0)
		listen_tcp = 1
		auth_tcp = "none"
		auth_unix_rw = "none"
		host_uuid = "$(</proc/sys/kernel/random/uuid)"
		keepalive_interval = $keepalive_s
		keepalive_count = 3
	END
}

# One cgroup tree and one /dev serve all nodes of namespaces, so libvirt must leave both alone.
write_freedom() {
	cat <<-END
		user = "root"
		group = "root"
		security_driver = "none"
		cgroup_controllers = []
		namespaces = []
		remember_owner = 0
		dynamic_ownership = 0
	END
}

# Nobody keeps a virtlogd.
write_qemu_conf() {
	[[ -n $confined ]] || write_freedom
	[[ -z ${LAB_QEMU_CONF:-} ]] || echo "$LAB_QEMU_CONF"
	cat <<-END
		stdio_handler = "file"
		migration_address = "$(node_address "$1")"
		migration_host = "$(node_address "$1")"
		keepalive_interval = $keepalive_s
		keepalive_count = 3
	END
}

# What libvirt finds out about QEMU at its first use takes it a second, or ten in
# a node that is emulated. The cache knows it of each kind of node; if that is out
# of date, which libvirt itself sees, the first node of that kind asks anew.
give_capabilities() { # NODE FROM
	local to=$dir/nodes/$1/$capabilities
	[[ -d $2 ]] || return 0
	flock "$cache/capabilities.lock" cp -a "$2/." "$to/"
	# libvirt takes lib/qemu.sh for QEMU, and each copy of the sources would look like an upgrade. It still
	# notices a real one by the time of QEMU's folder of modules.
	find "$to" -name '*.xml' -exec sed -i "s|<qemuctime>[0-9]*|<qemuctime>$(stat -c %Z "$lab_home/lib/qemu.sh")|" {} +
}

need_capabilities() {
	local node kind
	local -A nodes_of=()
	for node in $(node_names); do
		nodes_of[$(capabilities_of "$node")]+="$node "
	done
	for kind in "${!nodes_of[@]}"; do
		# shellcheck disable=SC2086
		ask_capabilities "$cache/$kind" ${nodes_of[$kind]} &
	done
	wait_for_jobs
}

ask_capabilities() { # CACHED NODE...
	local cached=$1 first=$2 found=$dir/nodes/$2/$capabilities node
	in_node "$first" virsh "capabilities; domcapabilities" >/dev/null 2>&1 || true
	if ! diff -rq "$found" "$cached" >/dev/null 2>&1; then
		for node in "${@:3}"; do
			give_capabilities "$node" "$found" 2>/dev/null || true
		done
		{ flock 9 && rm -rf "$cached" && cp -a "$found" "$cached"; } 9>"$cache/capabilities.lock"
	fi
}
