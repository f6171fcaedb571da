# shellcheck shell=bash disable=SC2154
# an owner repairs a VM with its tag, and can neither touch another one nor become root; a revocation ends its screen
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 2 --create
# set: more
# limit: 900
. "$lab_home/lib/gate.sh"
need_validator
via=n1

# The build may lie where only root gets in.
lab exec n1 sh -c "install $LAB_BUILD/clusterctl/clusterctl /var/clusterctl
	sed -i '\$a dba:x:5010:ann' /etc/group
	sed -i -e '\$a ann:x:5011:65534::/:/bin/false' -e '\$a max:x:5012:65534::/:/bin/false' /etc/passwd
	echo 'read_access = group' >>/etc/clusterd/clusterd.conf"
add_gate_user n1
lab service n1 restart clusterd
until_true "n1 takes part again" open_on n1
until_true "all are up" all_up
as() { lab exec n1 setpriv --reuid "$1" --regid 65534 --init-groups /var/clusterctl "${@:2}"; }
# Runs a command as the page does, and ends as that command has.
by_relay() { # USER WORDS...
	local answer
	answer=$(python3 -c 'import json, sys; print(json.dumps({"id": 1, "do": "run", "args": sys.argv[1:]}))' "${@:2}" | as "$1" relay)
	echo "$answer" >&2
	return "$(field 'd["data"]["exit"] if d["ok"] else 7 if d["error"]["code"] == "denied" else 1' <<<"$answer")"
}
disk_of() { vm_of "$1" 'd["essence"]["disks"][-1]["source"]'; }

mkdir -m 700 "$scratch/store" "$scratch/small"
done_ ctl volume add store "dir:$scratch/store" --declared-shared --for backups
for name in mine theirs; do
	guests+=("$name")
	done_ ctl vm add $name --memory 64M --firmware bios --disk shared:8M --set prefer=n1
done

note "grants, and wrong input"
refused 7 "no permission" as ann vm list
refused 1 "user:NAME, group:NAME or key:NAME" ctl access grant dba owner
refused 2 "tag=TAG" ctl access grant group:dba owner --vms mine
refused 2 "tag=TAG" ctl access grant group:dba owner --vms tag=
refused 1 "not one valid tag" ctl access grant group:dba owner --vms tag=a,b
refused 1 "whole cluster" ctl access grant group:dba administrator --vms tag=db
refused 2 "not 'admin'" ctl access grant group:dba admin
refused 1 "user:NAME, group:NAME or key:NAME" ctl access revoke dba
refused 3 "no such grant" ctl access revoke group:dba
refused 3 "none" ctl access grant key:none owner
has "the plan" "knows no group 'dbaa'" "$(ctl access grant group:dbaa owner --plan 2>&1)"
equal "the grants" "[]" "$(ctl access list --json | field d)"
has "the answer" "no VM has the tag db" "$(ctl access grant group:dba owner --vms tag=db 2>&1)"
done_ ctl access grant user:max operator --vms tag=db
done_ ctl vm set mine tags=db
has "the list on n2" "group:dba +owner +tag=db" "$(ctl_on n2 access list)"
has "the check" "Snapshot, backup, CD +yes, by the grant group:dba owner for tag=db" "$(ctl access check ann mine)"
has "the check" "Start, stop, screen +no" "$(ctl access check ann theirs)"
has "the check of a group" "Start, stop, screen +yes" "$(ctl access check group:dba mine)"
has "what ann sees" "theirs" "$(as ann vm list)"

note "an owner repairs its VM"
until_true "the free space is known" by_relay ann vm snapshot add mine good --plan
done_ by_relay ann vm snapshot add mine good
done_ by_relay ann vm snapshot revert mine good --stop --yes
done_ as ann vm snapshot remove mine good --yes
done_ by_relay ann vm backup now mine
refused 1 "less than 60 minutes old" as ann vm backup now mine
done_ as ann vm stop mine --force
old=$(disk_of mine)
for more in "--as other" "--in-place --volume shared" "--in-place --trust" "--in-place --from /var" "--disk vda --to /etc/x" ""; do
	# shellcheck disable=SC2086 # these are several words
	refused 7 denied by_relay ann vm backup restore mine $more --yes
done
done_ by_relay ann vm backup restore mine --in-place --yes
[[ $(disk_of mine) != "$old" ]] || fail "mine still has its old disk"
has "the events" "ann.5011. via n1" "$(ctl events)"

note "it restores neither a disk that is gone, nor the backup of another VM"
done_ ctl vm disk add mine shared:4M
done_ ctl vm backup now mine
done_ ctl vm disk remove mine vdb
refused 7 "only an administrator may add it again" by_relay ann vm backup restore mine --in-place --yes
done_ ctl vm backup now theirs
done_ ctl vm stop theirs --force
done_ ctl vm rename theirs others
guests+=(others)
done_ ctl vm add theirs --memory 64M --firmware bios --disk shared:8M --stopped --set tags=db
old=$(disk_of others)
by_relay ann vm backup restore theirs --in-place --yes && fail "the backup of the former VM was restored"
equal "the disk of the former VM" "$old" "$(disk_of others)"
done_ ctl vm remove theirs --with-disks --yes
done_ ctl vm rename others theirs

note "it inserts only a listed ISO"
lab exec n1 sh -c 'cd /clusterstorage; mkdir -p iso; truncate -s 1M iso/rescue.iso theirs/cloud-init.iso; ln -s /etc/shadow iso/link.iso'
for iso in /etc/shadow shared:iso/link.iso shared:theirs/cloud-init.iso /clusterstorage/../etc/none.iso "$(disk_of theirs)"; do
	refused 7 "only an ISO" by_relay ann vm cd insert mine "$iso"
done
done_ by_relay ann vm cd insert mine shared:iso/rescue.iso
done_ by_relay ann vm cd eject mine

note "no selection, tag or rule leads out of the scope"
refused 7 "no grant of ann.* allows this for the VM theirs" as ann vm start theirs
refused 7 "theirs" by_relay ann vm snapshot add mine,theirs both
equal "the snapshots of theirs" "[]" "$(vm_of theirs 'd["snapshots"]')"
done_ ctl vm snapshot remove mine both --yes
refused 7 "requires the role administrator" as ann vm set theirs tags=db
refused 7 denied by_relay ann access grant user:ann administrator
done_ as ann vm start mine
done_ ctl vm start theirs
refused 7 "for the VM mine" as ann vm migrate mine n2
done_ ctl vm set mine,theirs together=pair
refused 7 "must run together with theirs" as max vm migrate mine n2
done_ ctl vm set mine,theirs together=
done_ as max vm migrate mine n2 --plan

note "the session of root that runs an owner's command runs nothing else"
order_as_owner() { # WORDS...: prints the code of the refusal
	lab exec n1 setpriv --reuid ann --regid 65534 --init-groups /usr/bin/python3 -c 'import json, socket, sys
daemon = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
daemon.connect("/run/clusterd/operator.sock")
daemon.sendall(b"""{"id": 1, "do": "as-owner", "name": "mine"}""")
session = socket.socket(fileno=socket.recv_fds(daemon, 4096, 1)[1][0])
session.sendall(json.dumps({"args": sys.argv[1:]}).encode() + b"\n")
line = json.loads(session.makefile().readline())
print((line.get("error") or line["data"]["result"].get("error", {})).get("code"))' "$@"
}
equal "its own VM" None "$(order_as_owner vm snapshot add mine x --plan)"
for words in "vm snapshot add theirs x" "vm snapshot add tag=db x" "vm remove mine" "vm backup restore mine –from /var --in-place" \
	"vm backup restore --all"; do
	# shellcheck disable=SC2086 # these are several words
	equal "$words" denied "$(order_as_owner $words)"
done

note "an owner takes no snapshot on a full volume"
done_ lab exec n1 mount -t tmpfs -o size=100M none "$scratch/small"
done_ ctl volume add small "dir:$scratch/small" --declared-shared
guests+=(tight)
done_ ctl vm add tight --memory 64M --firmware bios --disk small:8M --stopped --set tags=db --set owners=n1
until_true "a snapshot is possible" by_relay ann vm snapshot add tight x --plan
done_ lab exec n1 sh -c "head -c 8M /dev/urandom >$scratch/random && qemu-img convert -n $scratch/random -O qcow2 $(disk_of tight)"
done_ ctl vm backup now tight
done_ lab exec n1 fallocate -l 67M "$scratch/small/filler"
refused 1 "may fill small only to 80 %" by_relay ann vm backup restore tight --in-place --yes
done_ lab exec n1 fallocate -l 75M "$scratch/small/filler"
is_refused_as_full() { [[ $(by_relay ann vm snapshot add tight x --plan 2>&1) == *"% full"* ]]; }
until_true "the volume is too full for an owner" is_refused_as_full
refused 1 "% full" as ann vm snapshot add tight x
done_ ctl vm snapshot add tight x --plan

note "each command and route, with keys"
start_gates n1
for key in owner mover; do
	ctl key add $key --json | field 'd["key"]' >"$lab_dir/shared/gate/$key"
done
done_ ctl access grant key:owner owner --vms tag=db
done_ ctl access grant key:mover operator --vms tag=db
has "the check" "Migrate +yes" "$(ctl access check key:mover mine)"
before=$(vm_of theirs 'd["generation"], d["essence"]["digest"], d["snapshots"]')
lab exec n1 /usr/bin/python3 -B "$lab_home/lib/gate_scopes.py" || fail "a test of gate_scopes.py has failed"
equal "the other VM" "$before" "$(vm_of theirs 'd["generation"], d["essence"]["digest"], d["snapshots"]')"
for key in owner mover; do done_ ctl key remove $key; done
equal "the grants" "group:dba user:max" "$(ctl access list --json | field '" ".join(g["who"] for g in d)')"
stop_gates

note "a screen ends with its tag, and with its grant"
done_ ctl vm start mine
until_true "mine runs on n1" runs_on mine n1
refused 7 "for the VM theirs" as ann vm screen theirs </dev/null
no_session() { ! lab exec n1 pgrep -af __session; }
screen_ends_by() { # WORDS...
	local viewer
	: >"$scratch/screen"
	exec {viewer}> >(as ann vm screen mine >"$scratch/screen")
	until_true "the screen greets" grep -qa RFB "$scratch/screen"
	done_ ctl "$@"
	until_true "the session has ended" no_session
	exec {viewer}>&-
}
screen_ends_by vm set mine tags=
done_ ctl vm set mine tags=db
screen_ends_by access revoke group:dba
refused 7 "no permission" as ann vm list
has "the events" "revoked the role owner of group:dba for the VMs with the tag db" "$(ctl events)"
