# shellcheck shell=bash disable=SC2154
# readers, operators and administrators do what their role allows and no more; screens cross nodes, and have no port
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 2 --create
# set: more
. "$lab_home/lib/screens.sh"
name=shown
via=n1

# The build may lie where only root gets in.
lab exec n1 sh -c "install $LAB_BUILD/clusterctl/clusterctl /var/clusterctl
	sed -i '/^clusterd/d' /etc/group /etc/passwd
	printf '%s\n' clusterd:x:5001: clusterd-operators:x:5002: clusterd-readers:x:5003: >>/etc/group
	printf '%s::/:/bin/sh\n' admin:x:5001:5001 operator:x:5002:5002 reader:x:5003:5003 other:x:5004:5004 >>/etc/passwd
	echo 'read_access = group' >>/etc/clusterd/clusterd.conf"
lab service n1 restart clusterd
until_true "n1 takes part again" open_on n1
until_true "all are up" all_up
declare -A ids=([root]=0 [admin]=5001 [operator]=5002 [reader]=5003 [other]=5004)
as() { lab exec n1 setpriv --reuid "${ids[$1]}" --regid 65534 --groups "${ids[$1]}" /var/clusterctl "${@:2}"; }
relay() { as "$1" relay "${@:3}" <<<"{\"id\": 1, ${2//$'\n'/}}"; }
code() { relay "$@" | field '(d.get("error") or d["data"]["result"]["error"])["code"]'; }

note "an administrator who is not root makes a VM with a disk"
said=$(relay admin '"do": "run", "args": ["vm", "add", "'$name'", "--memory", "64M", "--firmware", "bios",
	"--disk", "shared:8M", "--set", "prefer=n1"]')
has "the answer" '"exit":0' "$said"
has "the events" 'added by admin.5001. via n1' "$(ctl events)"
path=$(relay admin '"do": "disk-new", "name": "'$name'", "disk": "shared:4M"' | field 'd["data"]["path"]')
equal "the new disk" 4194304 "$(lab exec n2 stat -c %s "$path")"
lab exec n1 mv "$path" "$path.ISO"
equal "the media" "$path.ISO" "$(relay admin '"do": "media"' | field 'd["data"][0]["path"]')"

note "every role sees the lists that are read from root's files"
mkdir -m 700 "$scratch/store"
done_ ctl volume add store "dir:$scratch/store" --declared-shared --for backups
done_ ctl vm backup now $name
run_as() { relay "$1" '"do": "run", "args": ["'"${2// /\", \"}"'"]' | field 'json.dumps(d["data"])'; }
for user in reader admin; do
	has "$user's backups" '"exit": 0.*"store": "store"' "$(run_as $user "vm backup list $name")"
	has "$user's disks" '"exit": 0.*8388608' "$(run_as $user "vm disk list $name")"
	for list in "vm snapshot list" "replica list" "volume vms shared"; do
		has "$user's $list" '"exit": 0' "$(run_as $user "$list")"
	done
done
equal "a reader's own store" denied "$(code reader '"do": "run", "args": ["vm", "backup", "list", "--from", "/var"]')"
order_as_reader() { # ORDER BLANKS: prints the code of the refusal
	lab exec n1 setpriv --reuid 5003 --regid 65534 --groups 5003 /usr/bin/python3 -c 'import json, socket, sys
daemon = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
daemon.connect("/run/clusterd/operator.sock")
daemon.sendall(b"""{"id": 1, "do": "read-as-root"}\n""")
session = socket.socket(fileno=socket.recv_fds(daemon, 4096, 1)[1][0])
session.sendall((sys.argv[1] + " " * int(sys.argv[2]) + "\n").encode())
print(json.loads(session.makefile().readline()).get("error", {}).get("code"))' "$@"
}
equal "another command in a reader's session" denied "$(order_as_reader '{"args": ["vm", "list"]}' 0)"
equal "a list in that session" None "$(order_as_reader '{"args": ["vm", "disk", "list"]}' 4000)"
equal "a large order" bad-request "$(order_as_reader '{"args": ["vm", "disk", "list"]}' 4096)"

note "nobody does more than the role allows"
refused 7 "no permission" as other vm list
done_ as reader vm list
refused 7 "clusterd-operators" as reader vm stop $name
refused 7 "group clusterd" as operator vm set $name ha=no
for request in '"do": "command", "command": {"vm_want": {"name": "'$name'", "wanted": "stopped"}}' \
	'"do": "run", "args": ["vm", "stop", "'$name'", "--force"]' '"do": "picture", "name": "'$name'"' \
	'"do": "run", "args": ["--json", "cluster", "backup", "/var/copy"]' '"do": "keys"' '"do": "speed"' \
	'"do": "run", "args": ["plan", "–snapshot", "/etc/clusterd/secret.key"]' \
	'"do": "disk-new", "name": "x", "disk": "shared:4M"'; do
	equal "a reader's $request" denied "$(code reader "$request")"
	equal "root's $request, read-only" denied "$(code root "$request" --read-only)"
done
for request in '"do": "login"' '"do": "as-root"' '"do": "run", "args": ["__session", "run", "x", "-"]' \
	'"do": "run", "args": ["status", "--socket", "/var/none"]' '"do": "run", "args": [1]' '"do"'; do
	equal "$request" bad-request "$(code root "$request" --read-only)"
done
has "the log" 'denied user="reader.5003." verb=vm_want' "$(cat "$lab_dir/nodes/n1/var/log/clusterd.log")"
has "the line for Nagios" '^[A-Z]+: .* \| nodes_up=2;;;0;2 vms_running=1;' "$(as reader status --nagios || true)"

note "readers that take all their places lock nobody else out"
holders=()
for _ in {1..11}; do
	exec {holder}> >(as root relay --read-only >>"$scratch/watches")
	printf '{"id": %d, "do": "watch"}\n' {1..6} >&"$holder"
	holders+=("$holder")
done
has_refused() { (($(grep -o '"code":"limit"' "$scratch/watches" | wc -l) >= 66 - 48)); }
until_true "the last watches are refused" has_refused
done_ as operator vm list
done_ as admin vm list
for holder in "${holders[@]}"; do exec {holder}>&-; done
until_true "readers have places again" as reader vm list

lab exec n1 sed -i 's/^clusterd-readers:.*/&zoe,ann/' /etc/group
has "what a validation finds" 'clusterd-readers.*ann,zoe' "$(ctl validate inventory 2>&1 || true)"

# It greets, chooses no password and shares the screen; the server then tells its name.
shows_screen() {
	local viewer
	exec {viewer}> >(as operator vm screen $name >"$scratch/screen$1")
	printf 'RFB 003.008\n\1\1' >&"$viewer"
	until_true "its screen answers from $1" grep -qa "QEMU ($name)" "$scratch/screen$1"
	exec {viewer}>&-
	equal "ports of VNC" "" "$(lab exec "$1" ss -Hltn 'sport >= :5900 and sport < :6000')"
	has "its picture" '"type":"image/png","base64":"iVBOR' "$(relay operator '"do": "picture", "name": "'$name'"' | cut -c -200)"
}
no_session() { ! lab exec n1 pgrep -af __session; }

shows_screen n1
refused 7 "clusterd-operators" as reader vm screen $name </dev/null
done_ as operator vm migrate $name n2
has "the events" 'by operator.5002. via n1' "$(ctl events)"
refused 1 "cannot get the VM's screen from node n2 on TCP port 16525" as operator vm screen $name </dev/null
serve_screens
shows_screen n2
exec {keys}> >(as operator vm console $name >"$scratch/console" 2>&1)
until_true "its console is open" grep -s "Console of $name on n2" "$scratch/console"
exec {keys}>&-
until_true "the sessions have ended with their clients" no_session

note "QEMU's certificate, which a guest that breaks out could read, opens no screen"
lab exec n1 sh -c 'cd /etc/pki && mount --bind qemu/client-cert.pem libvirt/clientcert.pem &&
	mount --bind qemu/client-key.pem libvirt/private/clientkey.pem'
refused 1 "cannot get the VM's screen from node n2" as operator vm screen $name </dev/null
lab exec n1 umount /etc/pki/libvirt/clientcert.pem /etc/pki/libvirt/private/clientkey.pem
done_ as operator vm pause $name
has "the events" 'pause requested by operator.5002.' "$(ctl events)"
done_ as operator vm stop $name --force
refused 1 "is stopped" as operator vm screen $name </dev/null
