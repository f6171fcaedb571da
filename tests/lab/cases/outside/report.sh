# shellcheck shell=bash disable=SC2154
# a report has the logs of all nodes and no secret, and names what it lacks: by role, without a node, a quorum or the daemon
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
need_programs genisoimage:genisoimage
via=n1
may_fence n1
log_of() { echo "$lab_dir/nodes/$1/var/log/$2.log"; }
caller=()

# report NAME [ARGUMENT...]: unpacks it into $scratch/NAME, and keeps the answer in $scratch/NAME.json.
report() {
	lab exec "$via" "${caller[@]}" /var/clusterctl report --json --output "/var/tmp/$1.tar.gz" "${@:2}" >"$scratch/$1.json" ||
		fail "the report $1 failed: $(<"$scratch/$1.json")"
	mkdir "$scratch/$1"
	done_ tar -xzf "$lab_dir/nodes/$via/var/tmp/$1.tar.gz" -C "$scratch/$1" --strip-components 1
}
missing() { field '"; ".join(m["part"] + ": " + m["why"] for m in d["missing"])' <"$scratch/$1.json"; }
nodes_in() { find "$scratch/$1" -name clusterd.log -size +0 | awk -F / '{ print $(NF - 1) }' | sort | paste -sd ' '; }

# The build may lie where only root gets in.
for node in n1 n2; do
	lab exec $node sh -c "install $LAB_BUILD/clusterctl/clusterctl /var/clusterctl; chmod 1777 /var/tmp"
done

note "each kind of secret is given to the cluster"
done_ ctl fence set bmc-n1 --no-test --secret-stdin <<<"password=PLANTED-fence"
refused 1 . ctl fence test bmc-n1
printf 'url=http://10.77.0.254:9/PLANTED-url\ntoken=PLANTED-token\n' | done_ ctl notify add hidden webhook --secret-stdin
done_ ctl notify add plain webhook url=http://10.77.0.254:9/PLANTED-plain-url
# The volume of the lab covers the place of all others. There is no array, which volume add would notice.
mkdir "$scratch/vms"
done_ ctl volume remove shared
done_ ctl volume add vms "dir:$scratch/vms" --declared-shared
volume='{"name": "san", "driver": "lvm", "target": "/clusterstorage/san", "wwid": "naa.6001405000000000000000000000000a",
	"iscsi": {"target": "iqn.2000-01.test.lab:array", "portals": ["10.77.0.254:3260"], "user": "lab"}}'
has "the volume" '"ok":true' "$(printf '{"id": 1, "do": "command", "secret": "%s", "command": {"volume_add": {"volume": %s}}}\n' \
	password=PLANTED-chap "${volume//$'\n'/}" | ctl relay)"
key=$(ctl key add monitor)
printf '#cloud-config\nruncmd: [echo PLANTED-seed]\n' >"$scratch/user-data"
done_ ctl vm add seeded --disk vms:1M --memory 32M --stopped --cloud-init "user-data=$scratch/user-data" --set notes=PLANTED-notes
done_ ctl vm set seeded "notes=root has PLANTED-in-an-event"
done_ ctl vm add - --set prefer=n2 <<-END
	<domain type='qemu'>
	  <name>secretive</name>
	  <description>PLANTED-description</description>
	  <memory unit='MiB'>16</memory>
	  <sysinfo type='fwcfg'><entry name='opt/lab/data'>PLANTED-first-line
	PLANTED-second-line</entry></sysinfo>
	  <os><type arch='x86_64' machine='pc'>hvm</type></os>
	  <devices><graphics type='vnc' passwd='PLANTED'><listen type='none'/></graphics></devices>
	</domain>
END
until_true "it runs" runs_on secretive n2
done_ grep -q PLANTED-second-line "$(log_of n2 libvirt/qemu/secretive)"

note "other programs write secrets into their logs, and one log is large"
now=$(date +%FT%T.%3N)
for node in n1 n2; do
	printf "$now %s\n" 'node.session.auth.password = PLANTED chap' 'the line after it' >>"$(log_of $node iscsid)"
	printf "$now %s\n" '{"execute":"set_password","arguments":{"password":"PLANTED"}}' "the key $key is refused" \
		'POST https://hooks.example/PLANTED failed' 'fence_ipmilan --password PLANTED' 'seed: #cloud-config PLANTED' \
		'-----BEGIN PRIVATE KEY-----' PLANTED '-----END PRIVATE KEY-----' >>"$(log_of $node libvirtd)"
done
seq 20100 | awk -v now="$now" '{ print now, "line", $1 }' >"$(log_of n3 multipathd)"
echo "$(date -d '30 minutes ago' +%FT%T.%3N) half an hour ago" >"$(log_of n2 dlm)"

report all
equal "what is missing" "" "$(missing all)"
equal "the nodes with logs" "n1 n2 n3" "$(nodes_in all)"
equal "the mode" 600 "$(stat -c %a "$lab_dir/nodes/n1/var/tmp/all.tar.gz")"
equal "the secrets" "" "$(grep -rF -e PLANTED -e "$key" -e "$(od -An -vtx1 "$lab_dir/secret.key" | tr -d ' \n')" "$scratch/all" || true)"
for found in 'nodes/n1/storage.log:the line after it' 'nodes/n2/storage.log:half an hour ago' 'nodes/n2/libvirt.log:POST https' \
	'nodes/n2/qemu.log:starting up libvirt' 'nodes/n3/corosync.log:TOTEM' 'nodes/n3/system.log:ring0_addr' \
	'nodes/n2/system.log:inet 10.77.0.2' 'nodes/n2/system.log:^. lsblk --json' \
	'definitions/secretive.xml:<graphics' 'state/volumes.json:test.lab:array' 'state/channels.json:hidden' \
	'state/events.json:vm seeded' 'state/nodes.json:qemu_version'; do
	done_ grep -q "${found#*:}" "$scratch/all/${found%%:*}"
done
equal "what is truncated" "['nodes/n3/storage.log']" "$(field 'd["truncated"]' <"$scratch/all.json")"
equal "its lines" "$(seq 101 20100 | cksum)" "$(cut -d ' ' -f 5 "$scratch/all/nodes/n3/storage.log" | cksum)"
: >"$(log_of n3 multipathd)"
has "its name in a directory" /var/tmp/clusterd-report-2 "$(ctl report --output /var/tmp/ --since 1s)"

note "bad arguments write nothing"
refused 1 'File exists' ctl report --output /var/tmp/all.tar.gz
refused 2 'must be a time' ctl report --since soon
refused 2 'time range of the report is empty' ctl report --since 5m --until 10m
refused 3 'no incident 999' ctl report 999

note "a reader gets the state, and no log"
caller=(setpriv --reuid 65534 --regid 65534 --clear-groups)
report reader
caller=()
equal "the nodes with logs" "" "$(nodes_in reader)"
has "what is missing" 'nodes/n2: [^;]*permission denied for' "$(missing reader)"
done_ test -s "$scratch/reader/state/vms.json"

note "n1 is cut off: it has no quorum, and is down for the others"
lab cut n1
until_true "n1 has no quorum" closed_on n1
report alone --since 10m
equal "the nodes with logs" n1 "$(nodes_in alone)"
has "what is missing" 'nodes/n2: there is no quorum' "$(missing alone)"
done_ test -s "$scratch/alone/definitions/seeded.xml"
via=n2
until_true "n1 is lost" lost_or_off n1
report incident "$(ctl incident show --json | field 'd["id"]')"
equal "the nodes with logs" "n2 n3" "$(nodes_in incident)"
has "what is missing" '^nodes/n1: the node is down[^;]*;[^;]*$' "$(missing incident)"
equal "older lines" 0 "$(grep -c 'half an hour ago' "$scratch/incident/nodes/n2/storage.log" || true)"

note "there is no daemon"
lab service n1 stop clusterd
file=$(lab exec n1 env -C /var/tmp clusterctl report 2>"$scratch/said")
has "what it says" 'clusterd does not answer.*the other nodes' "$(<"$scratch/said")"
has "its files" nodes/n1/clusterd.log "$(tar -tzf "$lab_dir/nodes/n1/var/tmp/$file")"

lab join n1
lab service n1 start clusterd
until_true "all are up" all_up
