# shellcheck shell=bash disable=SC2034
# SPDX-License-Identifier: GPL-2.0-or-later
# What nodes made of namespaces have of their own; lib/vm.sh says the same of
# whole machines.

limit_s=60 # about ten times what anything here usually takes
default_token_ms=1000
default_memory_mib=8192
bmc_patience_s=8
keepalive_s=1
guest_type=qemu
[[ ! -e ${dir:-}/kvm-carries ]] || guest_type=kvm
default_confined=
node_tools=()

# Options of up that only these nodes have.
up_option() {
	case $1 in
	--links)
		[[ ${2:-} =~ ^[12]$ ]] || misuse "--links wants 1 or 2"
		links=$2
		;;
	--other-debian)
		[[ -n ${2:-} ]] || misuse "--other-debian wants a node"
		other_nodes+="${other_nodes:+ }$2"
		;;
	--far)
		[[ ${2:-} =~ ^[1-9][0-9]?$ ]] && (($2 <= max_nodes)) ||
			misuse "--far wants a number of nodes, 1 to $max_nodes"
		far_nodes=$2
		;;
	--vault) has_vault=yes words=1 ;;
	--emulated) emulated=yes words=1 ;;
	*) return 1 ;;
	esac
}

check_options() {
	local node
	for node in $other_nodes; do
		need_node "$node"
	done
	[[ -z $other_nodes ]] || need_other_debian
}

# The root that tools/on-debian keeps; a lab only reads it. All nodes run the one build, so that must
# do with the libraries there: one of Debian 12 does on 13, one of 13 wants a newer libc than 12 has.
need_other_debian() {
	local release=13 program libraries said
	local clusterd=${LAB_BUILD:-$lab_home/../..}/clusterd/clusterd
	! grep -qsx 'VERSION_ID="13"' /etc/os-release || release=12
	other_root=$(readlink -m "$cache/debian-$release/root")
	for program in sbin/{corosync,libvirtd,fence_ipmilan} bin/{virsh,qemu-system-x86_64}; do
		[[ -x $other_root/usr/$program ]] ||
			unavailable "needs Debian $release with ${program#*/} in $other_root:" \
				"tools/on-debian $release tools/setup build run lab"
	done
	[[ -x $clusterd ]] || return 0
	libraries=$other_root/usr/lib/x86_64-linux-gnu
	said=$("$libraries/ld-linux-x86-64.so.2" --library-path "$libraries" "$clusterd" --version 2>&1) ||
		unavailable "this build does not run on Debian $release: $(head -n 1 <<<"${said//"$clusterd: "/}")"
}

# The self-test: the ticking guest's kernel must reach its first program under KVM. In a virtual
# machine even that try can hang the machine, so there it is made only with LAB_KVM=run.
kvm_carries_guests() {
	local boot=$dir/shared/boot
	[[ -c /dev/kvm ]] || return 1
	[[ ${LAB_KVM:-} == run ]] || ! grep -qw hypervisor /proc/cpuinfo || return 1
	need_boot_files || exit
	timeout --signal=KILL "$limit_s" qemu-system-x86_64 -accel kvm -nodefaults -no-user-config -no-reboot \
		-display none -serial stdio -m 96 -kernel "$boot/vmlinux" -initrd "$boot/initrd" \
		-append "$guest_cmdline panic=-1 rdinit=/bin/sh -- -c \"echo carried; poweroff -f\"" \
		</dev/null >"$dir/kvm.log" 2>&1 || return 1
	grep -q '^carried' "$dir/kvm.log"
}

# Guests use KVM where it carries them. Elsewhere they are emulated, and one of the type kvm never runs:
# see lib/still.c. lib/qemu.sh uses what is in DIR/still, and counts processes in DIR/qemu-count.
prepare_nodes() {
	mkdir -p "$dir/still"
	touch "$dir/qemu-count"
	chmod a+w "$dir/qemu-count"
	if kvm_carries_guests; then
		[[ -n ${emulated:-} ]] || touch "$dir/kvm-carries"
		return 0
	fi
	gcc -O2 -shared -fPIC -o "$dir/still/still.so" "$lab_home/lib/still.c" &&
		gcc -O2 -o "$dir/still/still" "$lab_home/lib/still.c" ||
		fail "guests cannot be kept still" "lib/still.c does not compile" "See above"
}

# The lab's systemctl must come before the machine's, whatever the caller's PATH is.
node_path=/usr/local/sbin:$PATH

# Becomes the process that is a node.
become_node() {
	PATH=$node_path exec setsid unshare --net --mount --pid --uts --ipc --fork --kill-child \
		tini -- bash "$lab_home/lib/node.sh" "$dir" "$1"
}

pull_plug() { # NODE PID
	kill -KILL "$2" 2>/dev/null || true
}

enter_node() { # NODE PID COMMAND...
	PATH=$node_path nsenter -t "$2" -m -u -i -n -p -- "${@:3}"
}

# What clusterd is told of a node's memory, which is the machine's.
told_memory_mib() { echo "$memory_mib"; }

# Where the cache keeps what libvirt found out about QEMU, which depends on the processor, and on
# the release of both.
capabilities_of() { # NODE
	echo "capabilities$(! is_other_debian "$1" || echo -other-debian)"
}
