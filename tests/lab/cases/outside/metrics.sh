# shellcheck shell=bash disable=SC2154
# metrics and rules pass promtool; one node tells each fact, also while a daemon is away
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
need_programs promtool:prometheus
top=$lab_home/../..
done_ promtool test rules "$top/tests/unit/frontends/metrics/test_alerts.yml"
field '{"groups": [{"name": "dashboard", "rules": [{"record": "panel%d" % p["id"], "expr": t["expr"]}
	for p in d["panels"] for t in p.get("targets", [])]}]}' <"$top/frontends/metrics/dashboard.json" |
	sed 's/[$]__rate_interval/1m/g' >"$scratch/panels.yml"
done_ promtool check rules "$scratch/panels.yml"

# tellers_are NODES PATTERN: exactly these have such a sample.
tellers_are() {
	local node found=()
	for node in $(nodes); do
		ctl_on "$node" metrics >"$scratch/$node.prom" || continue
		if grep "^clusterd_$2\$" "$scratch/$node.prom"; then found+=("$node"); fi
	done
	[[ ${found[*]} == "$1" ]]
}
leader() { { ctl status --json || true; } | field 'd["standing"]["leader_name"]'; }
leader_tells() { tellers_are "$(leader)" "$1"; }

add_on metrics-vm n2
until_true "n2 tells of its VM" tellers_are n2 'vm_running{vm="metrics-vm"} 1'
done_ ctl vm migrate metrics-vm n3
until_true "n3 tells what it uses" tellers_are n3 'vm_cpu_seconds_total{vm="metrics-vm"} .*[1-9].*'
until_true "all count the pause" tellers_are "$(nodes | xargs)" 'migration_pause_seconds_count [1-9].*'
until_true "the leader tells of the volume" leader_tells 'volume_free_bytes{.*} [1-9].*'
for node in $(nodes); do done_ promtool check metrics <"$scratch/$node.prom"; done
equal "facts told twice" "" "$(grep -hE '^clusterd_(vm|node|volume|fence)' "$scratch"/*.prom | cut -d ' ' -f 1 | sort | uniq -d)"
# This lab has no backup and no channel.
equal "metrics of rules and dashboard that nobody tells" "clusterd_notifications_failing clusterd_vm_backup_timestamp_seconds" \
	"$(comm -23 <(grep -oh 'clusterd_[a-z_]*' "$top"/frontends/metrics/{alerts.yml,dashboard.json} | sort -u) \
		<(grep -oh '^[a-z_]*' "$scratch"/*.prom | sort -u) | xargs)"

note "the file for node_exporter follows the daemon"
refused 2 'requires --output' ctl metrics --every 15s
refused 1 'not a regular file' ctl metrics --output /run/lab
file=$lab_dir/nodes/n3/var/clusterd.prom
# shellcheck disable=SC2016
writer=$(lab exec n3 sh -c 'clusterctl metrics --output /var/clusterd.prom --every 1s >/dev/null 2>&1 3>&- & echo $!')
until_true "it is written" grep -x 'clusterd_up 1' "$file"
equal "its mode" 644 "$(stat -c %a "$file")"
lab service n3 stop clusterd
until_true "it says that the daemon is away" grep -x 'clusterd_up 0' "$file"
until_true "the leader tells of the VM" leader_tells 'vm_running{vm="metrics-vm"} 1'
lab service n3 start clusterd
until_true "it has the VM again" grep '^clusterd_vm_running' "$file"
lab exec n3 kill "$writer"
rm -f "$file"
until_true "all are up" all_up
