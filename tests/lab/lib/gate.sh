# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# Gates on nodes, and keys for them. $gate_dir has the certificate, and a file with a key for each role.

gate_dir=/clusterstorage/gate
gate_roles=(reader operator administrator)
gate_nodes=()

# sed gives the node files of its own in place of the links to the machine's.
add_gate_user() { # NODE
	lab exec "$1" grep -q ^clusterd-gate: /etc/group && return
	done_ lab exec "$1" sed -i '1a clusterd-gate:x:5200:5200::/:/bin/false' /etc/passwd
	done_ lab exec "$1" sed -i '1a clusterd-gate:x:5200:' /etc/group
}

start_gates() { # NODE...
	local here=$lab_dir/shared/gate node role
	need_programs openssl:openssl curl:curl
	mkdir -p "$here"
	done_ openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2 -subj /CN=gate \
		-addext subjectAltName=IP:10.77.0.1,IP:10.77.0.2 -keyout "$here/key.pem" -out "$here/cert.pem"
	# The gate's user may have no way to the build.
	install -D "$LAB_BUILD/frontends/gate/clusterd-gate" "$here/gate/clusterd-gate"
	install -D "$LAB_BUILD/clusterctl/clusterctl" "$here/clusterctl/clusterctl"
	chmod -R a+rX "$here"
	for role in "${gate_roles[@]}"; do
		ctl key add "$role" --role "$role" --for 1d --from 10.77.0.0/24 --json | field 'd["key"]' >"$here/$role"
	done
	gate_nodes=("$@")
	for node; do
		add_gate_user "$node"
		done_ lab exec "$node" start-stop-daemon --start --background --chuid clusterd-gate --make-pidfile \
			--pidfile /run/gate.pid --output /var/log/gate.log --startas "$gate_dir/gate/clusterd-gate" -- --tls "$gate_dir"
		until_true "the gate of $node answers" gate_health_is "$node" 200
	done
}

need_validator() { /usr/bin/python3 -c 'import jsonschema' 2>/dev/null || skip "needs apt install python3-jsonschema"; }

gate_health_is() { # NODE STATUS
	lab exec "$1" curl -sS --noproxy '*' --cacert "$gate_dir/cert.pem" -o /dev/null -w '%{http_code}\n' \
		"https://10.77.0.${1#n}:16526/healthz" | tee /dev/stderr | grep -x "$2" >/dev/null
}

# It fails if a gate has ended by itself.
stop_gates() {
	local node role
	for node in "${gate_nodes[@]}"; do
		done_ lab exec "$node" start-stop-daemon --stop --pidfile /run/gate.pid --remove-pidfile
	done
	for role in "${gate_roles[@]}"; do
		done_ ctl key remove "$role"
	done
	rm -r "$lab_dir/shared/gate"
}

# A switch on an existing bridge is refused until a node has reported that bridge.
nodes_report_bridge() { [[ $(ctl node list --json | field "all('$1' in n['facts']['bridges'] for n in d)") == true ]]; }
add_bridge_for_switch() { # NAME
	local node
	for node in $(nodes); do done_ lab exec "$node" ip link add "$1" up type bridge; done
	until_true "the nodes report $1" nodes_report_bridge "$1"
}
