# shellcheck shell=bash disable=SC2034
# SPDX-License-Identifier: GPL-2.0-or-later
# What nodes that are whole machines have of their own: each is a QEMU with a
# kernel, a boot id and a processor of its own. lib/netns.sh says the same of
# namespaces. lib/vm/node.sh is the machine, lib/vm/inside.sh its boot.

limit_s=300 # everything is emulated
default_token_ms=10000
default_memory_mib=1200
bmc_patience_s=60
keepalive_s=20
guest_type=kvm
default_confined=yes
[[ -z ${LAB_UNCONFINED:-} ]] || default_confined=
node_tools=(apparmor_parser apt-get depmod modprobe perl python3 strip xz)
default_cpu=EPYC
agent_port=7001

# Options of up that only machines have. Sets words, if it is not two that were taken.
up_option() {
	case $1 in
	--cpu) set_cpu "$@" ;;
	--storage | --storage=tgt | --storage=lio)
		storage=${1#--storage} words=1
		storage=${storage#=}
		storage=${storage:-tgt}
		node_tools+=(dlm_controld iscsid iscsiadm lvm mkfs.gfs2 multipath tgtadm tgtd)
		;;
	--spare-cards) spare_cards='a b c' words=1 ;;
	--crash-logs) crash_logs=yes words=1 ;;
	--unconfined) confined='' words=1 ;;
	--luns | --lun-size)
		[[ ${2:-} =~ ^[1-9][0-9]{0,6}$ ]] || misuse "$1 wants a positive number"
		if [[ $1 == --luns ]]; then luns=$2; else lun_mib=$2; fi
		;;
	*) return 1 ;;
	esac
}

# Up to QEMU 8 each is "x86 MODEL"; the names of flags come behind the models.
qemu_models() {
	qemu-system-x86_64 -cpu help | sed '/^Recognized/,$d; s/^x86 //' | awk '{ print $1 }'
}

# --cpu NODE=MODEL; cpus is a setting: those of nodes that have another than the default.
set_cpu() {
	[[ ${2:-} =~ ^n[1-9][0-9]*=[A-Za-z0-9._-]+$ ]] || misuse "--cpu wants NODE=MODEL, as in n1=EPYC"
	qemu_models | grep -xF -- "${2#*=}" >/dev/null ||
		misuse "QEMU has no processor '${2#*=}'; it has those of: qemu-system-x86_64 -cpu help"
	cpus+="${cpus:+ }$2"
}

cpu_of() {
	local entry cpu=$default_cpu
	for entry in $cpus; do
		[[ ${entry%%=*} != "$1" ]] || cpu=${entry#*=}
	done
	printf '%s' "$cpu"
}

check_options() {
	local entry
	for entry in $cpus; do
		need_node "${entry%%=*}"
	done
	[[ -n $storage || "$luns $lun_mib" == "1 4096" ]] || misuse "there are no LUNs without --storage"
	((luns <= 16)) || misuse "--luns must not exceed 16"
}

prepare_nodes() {
	# shellcheck disable=SC1091
	. "$lab_home/lib/vm/kernel.sh"
	need_machine_kernel
	build_machine
}

# Becomes the process that is a node. Its network namespace is the world's.
become_node() {
	exec setsid unshare --mount --pid --uts --ipc --fork --kill-child \
		tini -- bash "$lab_home/lib/vm/node.sh" "$dir" "$1"
}

# By the monitor, to which any other word of QEMU's can be said as well.
pull_plug() { # NODE PID
	echo quit 1<>"$dir/nodes/$1/monitor.in"
}

enter_node() { # NODE PID COMMAND...
	in_world /usr/bin/python3 -I "$lab_home/lib/vm/agent.py" enter \
		"10.78.0.${1#n}" "$agent_port" "$(<"$dir/nodes/$1/pid-in-world")" "${@:3}"
}

# The machine's own, as it sees it itself.
told_memory_mib() { echo 0; }

capabilities_of() { printf 'capabilities-%s' "$(cpu_of "$1")"; }
