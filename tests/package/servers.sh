# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Servers made of namespaces (machine), with the real systemd, dpkg, Corosync, libvirt and QEMU, on one
# network of their own. To be sourced; needs root. All of it is gone when the script ends.
#
#   packages   the folder that each server finds as /run/packages
#   at NAME COMMAND...     on that server

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
limit_s=${limit_s:-60}
said=

fail() {
	printf 'FAILED: %s\n' "$*" >&2
	[ -z "$said" ] || printf '%s\n' "$said" | tail -n 30 | sed 's/^/    /' >&2
	exit 1
}
note() { printf '%s\n' "$*"; }

[ "$(id -u)" -eq 0 ] || fail 'it makes namespaces and mounts, which only root may do'
work=$(mktemp -d "${TMPDIR:-/tmp}/clusterd-server.XXXXXX")
mkdir "$work/debs"
group=/sys/fs/cgroup
[ ! -d $group/unified ] || group=$group/unified
group=$group/${work##*/}
mkdir "$group"

declare -A server=()
switch=
end() {
	local pid
	trap '' INT TERM
	# unshare takes pid 1 with it, and that all others.
	for pid in "${server[@]}" $switch; do
		{ kill -KILL "$pid" && wait "$pid"; } 2>/dev/null || true
	done
	for _ in $(seq 100); do
		find "$group" -depth -type d -exec rmdir {} + 2>/dev/null || { sleep 0.1; continue; }
		break
	done
	rm -rf "$work"
}
trap end EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

pid_1() { pgrep -P "${server[$1]}" 2>/dev/null; } # NAME
at() { # NAME COMMAND...
	local name=$1
	shift
	# As one of the server's own processes, which its systemd may move to a scope.
	# shellcheck disable=SC2016
	sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$group/$name" \
		nsenter -t "$(pid_1 "$name")" -m -u -i -n -p -C -- env -i HOME=/root TERM=dumb \
		PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"
}
until_true() { # WHAT COMMAND...
	local what=$1 end=$((SECONDS + limit_s))
	shift
	until said=$("$@" 2>&1); do
		[ $SECONDS -lt $end ] || fail "$limit_s s in vain for: $what"
		sleep 0.2
	done
	said=
}
equal() { [ "$2" = "$3" ] || fail "$1: expected '$2', saw '$3'"; } # WHAT EXPECTED SEEN

start_server() { # NAME
	mkdir "$group/$1" "$work/$1"
	touch "$work/$1.log"
	# From within the group, so that the server sees nothing above it.
	# shellcheck disable=SC2016
	sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$group/$1" \
		unshare --net --mount --pid --uts --ipc --cgroup --fork --kill-child \
		"$here/machine" "$work/$1" "$work/debs" "$1" >"$work/$1.log" 2>&1 </dev/null &
	server[$1]=$!
	until_true "$1 is up: $(cat "$work/$1.log")" at "$1" systemctl is-system-running
}

# The network between them is a namespace, too. Until there is one, what is in it would be in ours.
has_network() { [ "$(readlink "/proc/$1/ns/net")" != "$(readlink /proc/self/ns/net)" ]; } # PID
connect_server() { # NAME ADDRESS/BITS
	if [ -z "$switch" ]; then
		unshare --net sleep infinity &
		switch=$!
		until_true 'there is a switch' has_network $switch
		nsenter -t $switch -n ip link add name br0 up type bridge
	fi
	ip link add name "$1" netns $switch type veth peer name eth0 netns "$(pid_1 "$1")"
	nsenter -t $switch -n ip link set "$1" up master br0
	at "$1" ip link set eth0 up
	at "$1" ip address add "$2" dev eth0
}
