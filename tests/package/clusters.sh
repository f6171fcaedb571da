# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Bare servers (servers.sh) that get the packages of the folder $packages, and become a cluster by clusterctl.
# To be sourced; needs root.

# shellcheck source=tests/package/servers.sh
. "$(dirname "${BASH_SOURCE[0]}")/servers.sh"
cp "${packages:?}"/cluster{d,ctl}_*.deb "$work/debs"

done_() { # NAME COMMAND...: it ends with 0
	said=$(at "$1" timeout $((5 * limit_s)) "${@:2}" 2>&1) || fail "'$*' ended with $?"
	said=
}
give_packages() { # NAME
	done_ "$1" sh -c 'dpkg -i /run/packages/cluster*.deb'
	done_ "$1" systemctl start corosync libvirtd
}
bare_server() { # NAME ADDRESS
	start_server "$1"
	connect_server "$1" "$2/24"
	give_packages "$1"
}

field() { python3 -c 'import json, sys; print(json.load(sys.stdin)[sys.argv[1]])' "$1"; }
nodes() { at n1 clusterctl node list --json | python3 -c 'import json, sys
for node in json.load(sys.stdin): print(node["name"], node["state"], node["member"])'; }
are_up() { [ "$(nodes | grep -c ' up True$')" = "$1" ]; }

# One by the name vms, which is there on all servers; until those have seen it.
add_volume() { # NAME...
	local name
	chmod 755 "$work" "$work/debs"
	mkdir -m 755 "$work/debs/vms"
	done_ n1 clusterctl volume add vms dir:/run/packages/vms --declared-shared
	for name; do
		# shellcheck disable=SC2016
		until_true "$name has seen the volume" at n1 sh -c 'clusterctl node show "$0" | grep "^volumes  *vms"' "$name"
	done
}

# A fence device that says that its node is on, to who knows the password.
# shellcheck disable=SC2016
agent='#!/bin/sh
options=$(cat)
if grep -qx action=metadata <<END; then
$options
END
	echo "<resource-agent name=\"fence_test\"><parameters><parameter name=\"ip\"/>"
	echo "<parameter name=\"password\"/></parameters><actions><action name=\"on\"/><action name=\"off\"/>"
	echo "<action name=\"reboot\"/><action name=\"status\"/></actions></resource-agent>"
	exit 0
fi
echo "$options" | grep -qx password=geheim || { echo "wrong password" >&2; exit 1; }
echo "Status: ON"'
give_agent() {
	at "$1" tee /usr/sbin/fence_test <<<"$agent" >/dev/null
	done_ "$1" chmod 755 /usr/sbin/fence_test
}
