# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# Screens across nodes, in a lab that was made with --create.

serves_screens() { [[ -n $(lab exec "$1" ss -Hltn sport = :16525) ]]; }

# In place of clusterd-screen.socket; it ends with its node.
serve_screens() {
	local node
	for node in $(nodes); do
		serves_screens "$node" ||
			lab exec "$node" sh -c "setsid systemd-socket-activate --listen 16525 --accept --inetd \
				$LAB_BUILD/agents/clusterd-screen </dev/null >>/var/log/screen.log 2>&1 3>&- &"
		until_true "$node serves screens" serves_screens "$node"
	done
}
