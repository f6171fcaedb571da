# shellcheck shell=bash disable=SC2154
# all nodes and the VMs' volume are destroyed, and the commands of doc/disaster-recovery.md bring all back on fewer servers
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh --create
# limit: 900
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
guide=$lab_home/../../doc/disaster-recovery.md
passphrase='five words make a passphrase' new_address=10.77.0.101 token=''
cluster=$({ ctl status --json || true; } | field 'd["cluster"]["name"]')
typed_lines=$scratch/typed
# No schedule must come due while the case runs.
far_off=$(date -d '12 hours' +%H:%M)

# Types the guide's command that begins so at a terminal of that node, with the names of the lab.
typed() { # NODE BEGINNING [MORE WORDS...]
	local line
	line=$(grep -m1 "^    clusterctl $2" "$guide") || fail "the guide has no 'clusterctl $2'"
	echo "$line" >>"$typed_lines"
	line=$(sed -E "s/^ +//; s/   .*//; s/192.0.2.1/$new_address/; s/TOKEN/$token/; s/remove vms/remove shared/
		s,nfs:nas2:[^ ]*,dir:/var/vault --declared-shared,; s,nfs:nas3:[^ ]*,dir:/var/new --declared-shared,
		s,/(mnt|clusterstorage)/store,/var/vault,; s/02:00/$far_off/" <<<"$line")
	# shellcheck disable=SC2086	# these are words
	/usr/bin/python3 -IS "$lab_home/lib/answer.py" "^(Passphrase|Repeat the passphrase): $=$passphrase" \
		"^Type the name.*: $=$cluster" -- "$lab_home/lab" -d "$lab_dir" exec "$1" $line "${@:3}"
}
of_backup() { { ctl status --json || true; } | field 'd["cluster_backup"]["'"$1"'"]'; }
has_no_warning() { [[ -z $(of_backup warning) ]]; }
warning_is() { { ctl status --json || true; } | has_message 'd["cluster_backup"]' warning "$@"; }
archives() { find "$vault" -name '*.cluster' | sort; }
identity_of() { vm_of "$1" '(d["uuid"], [n["mac"] for n in d["essence"]["nics"]], d["priority"], d["backup"]["schedule"])'; }
node_names() { ctl node list --json | field '" ".join(sorted(n["name"] for n in d))'; }
nodes_are() { [[ $(node_names) == "$1" ]]; }

add_idle() { # NAME
	"$lab_home/guest/stepper" "$lab_dir/shared" "$1" >"$scratch/$1.xml"
	done_ ctl vm add - --stopped <"$scratch/$1.xml"
}

# Makes a newer point of $point, with that date.
copy_point() { # MILLISECONDS
	cp -aT "$vault/$point" "$vault/${point}0"
	sed -i -E "s/(\"at_ms\": *)[0-9]+/\1$1/; s/(\"sequence\": *)1/\12/" "$vault/${point}0/backup.json"
}

# Types cluster restore on n1, and kills it when it has run that program with that first word.
restore_until() { # PROGRAM WORD
	local link=/run/lab/sbin/$1
	lab exec n1 sh -c "mv $link $link.real && cat >$link && chmod +x $link" <<-END
		#!/bin/sh
		$link.real "\$@" || exit
		[ "\$1" != $2 ] || { touch /run/lab/killed; kill -KILL \$PPID; }
	END
	typed n1 'cluster restore' || true
	done_ lab exec n1 sh -c "mv $link.real $link && rm /run/lab/killed"
}

burn() { # NODE
	# shellcheck disable=SC2016	# the inner shell expands it
	lab exec "$1" sh -c 'for guest in $(virsh list --name); do virsh destroy "$guest"; done
		systemctl disable --now corosync clusterd libvirtd
		rm -rf /var/lib/clusterd/* /etc/corosync/corosync.conf* /etc/corosync/authkey /etc/clusterd/*.key \
			/etc/pki/CA /etc/pki/libvirt /etc/pki/qemu'
}

note "before the fire"
mkdir "$vault" "$lab_dir/shared/.new"
for node in $(nodes); do
	lab exec "$node" sh -c 'ln -s /clusterstorage/.vault /var/vault && ln -s /clusterstorage/.new /var/new'
done
add_stepping web1
sed -i "s|</devices>|<interface type='user'><model type='virtio'/><rom enabled='no'/></interface>&|" "$scratch/web1.xml"
done_ ctl vm remove web1
done_ ctl vm add - --stopped --set priority=high <"$scratch/web1.xml"
add_idle test1
done_ typed n1 'volume add store'
done_ typed n1 'vm set web1'
done_ ctl settings set cluster_backup.schedule "$far_off"
warning_is cluster-backup.missing || fail "nothing warns of a store without the cluster's backup"
refused 3 'contains no cluster backup' typed n1 'cluster backup unpack'
passphrase=short refused 2 'too short' typed n1 'cluster backup enable'
passphrase=ääääääää refused 2 'too short' typed n1 'cluster backup enable'
done_ typed n1 'cluster backup enable'
done_ typed n3 'cluster backup unpack'
via=n2 until_true "n2 knows of the backup" has_no_warning
done_ ctl_on n2 cluster backup now --due
equal "archives after one that was not due" 1 "$(archives | wc -l)"

note "a store that is full, and a key that has changed"
folder=$(dirname "$(archives)")
lab exec n2 mount -t tmpfs -o size=8k none "/var/vault/${folder##*/}"
refused 1 'no free space' ctl_on n2 cluster backup now
until_true "that is a warning" warning_is cluster-backup.problem 'why~on n2.*no free space'
lab exec n2 umount "/var/vault/${folder##*/}"
lab exec n2 sh -c 'cd /etc/clusterd && mv secret.key right && head -c 32 /dev/urandom >secret.key'
refused 1 'secret key has changed' ctl_on n2 cluster backup now
lab exec n2 mv /etc/clusterd/right /etc/clusterd/secret.key
equal "events of the failures" 1 "$(count_events cluster-backup.problem)"

note "the records name a snapshot, and lack a VM that has a point"
done_ ctl vm start web1
steps_on
done_ ctl vm backup now web1
point=$(last_point web1)
restored=$(step_in "$point")
done_ ctl vm snapshot add web1 mine
done_ ctl vm backup encrypt --secret-stdin <<<"passphrase=only the point of late1 has this one"
done_ ctl settings set cluster_backup.keep 5
# The node's socket takes an outcome from any client, so no day has to pass.
lab exec n3 /usr/bin/python3 -IS -c 'import socket
s = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
s.connect("/run/clusterd/operator.sock")
s.send(b"""{"id": 1, "do": "cluster-backup", "at_ms": 1}""")
print(s.recv(4096))'
until_true "it is overdue" warning_is cluster-backup.overdue
done_ ctl_on n3 cluster backup now --due
until_true "the warning has ended" has_no_warning
equal "archives" 2 "$(archives | wc -l)"
add_idle late1
done_ ctl vm backup now late1
identity=$(identity_of web1) late_uuid=$(vm_of late1 'd["uuid"]')
keys=$(lab exec n1 sha256sum /etc/clusterd/secret.key /etc/pki/CA/cacert.pem)

note "the fire"
for node in $(nodes); do lab exec "$node" systemctl stop clusterd; done
burn n1
lab exec n1 sh -c "ip address add $new_address/24 dev \$(ip -o address show to 10.77.0.1 | cut -d ' ' -f 2)"
refused 1 'libvirt responds at 10.77.0.2' typed n1 'cluster restore'
burn n2
burn n3
rm -r "$lab_dir"/shared/{test1,late1}
steps_catch_up

note "after the fire"
passphrase='not the right one' refused 7 'passphrase does not decrypt' typed n1 'cluster restore'
head -c 1000 "$(archives | tail -n 1)" >"$folder/2100-01-01T000000-999999.cluster"
refused 1 "is damaged.*newest intact backup" typed n1 'cluster restore'
rm "$folder/2100-01-01T000000-999999.cluster"
equal "what the refusals have left" "" "$(lab exec n1 find /var/lib/clusterd /etc/clusterd -name '*.key' -o -name '*.db')"
has "a restore without --new-keys" 'has its old keys.*new backups of VMs are encrypted with' \
	"$(ctl cluster restore /var/vault --link "$new_address" \
	--yes "$cluster-is-off" --secret-stdin <<<"passphrase=$passphrase" 2>&1)"
equal "the keys" "$keys" "$(lab exec n1 sha256sum /etc/clusterd/secret.key /etc/pki/CA/cacert.pem)"
burn n1
restore_until systemctl stop
restore_until clusterd --restore
restore_until systemctl enable
older=$(archives | head -n 1)
refused 1 "continue it with .*/$(archives | tail -n 1 | xargs basename) --as n1.* --new-keys" lab exec n1 clusterctl cluster restore \
	"/var/vault/${older#"$vault"/}" --link "$new_address" --secret-stdin <<<"passphrase=$passphrase"
done_ typed n1 'cluster restore'
equal "old keys" "" "$(lab exec n1 sha256sum /etc/clusterd/secret.key /etc/pki/CA/cacert.pem | grep -xF "$keys" || true)"
equal "a setting" 5 "$(ctl settings get cluster_backup.keep)"
has "the status" "2 VMs are waiting for their disks" "$(ctl status || true)"
refused 1 'the disks of web1 have not been restored yet' ctl vm start web1

token=$(typed n1 token 2>&1 | sed -n 's/.*--token //p')
done_ typed n2 join
done_ typed n1 'volume add new'
refused 1 'the disks of web1 still exist' ctl vm backup restore web1 --volume new
rm -r "$lab_dir/shared/web1"
copy_point $(($(date +%s) + 1000))000
refused 1 'another cluster is running it' ctl vm backup restore --all --volume new
copy_point "$(vm_of web1 'd["since_ms"]')"
printf damage | dd of="$vault/${point}0/vdb.qcow2" bs=1 seek=70000 conv=notrunc status=none
said=$(typed n1 'vm backup restore --all' 2>&1) && fail "a VM without a point is no failure"
note "$said"
has "what is restored" 'web1 +restored .* a newer restore point is damaged.test1 +no-point .*late1 +restored' "${said##*RESULT}"
equal "web1" "$identity" "$(identity_of web1)"
equal "the uuid of late1" "$late_uuid" "$(vm_of late1 'd["uuid"]')"
equal "its state before it is started" stopped "$(state web1)"
equal "what a repetition does" "test1" \
	"$({ ctl vm backup restore --all --volume new --json || true; } | field '" ".join(r["vm"] for r in d)')"

note "the guest reads its disks while a node is still vacant"
expect_revert "$restored" "$restored"
boots=$(step_boots)
done_ typed n1 'vm start'
until_true "it has read its disks" has_booted_since "$boots"
steps_on
steps_are_true
done_ ctl vm migrate web1 --live

done_ typed n1 'fence remove'
done_ typed n1 'node remove'
done_ typed n1 'vm remove'
done_ typed n1 'volume remove'
done_ typed n1 'fence test'
until_true "two nodes are left" nodes_are "n1 n2"
nodes() { printf '%s\n' n1 n2; }
done_ ctl vm backup now web1
passphrase='five new words for the new keys' done_ typed n1 'cluster backup enable'
done_ ctl_on n2 cluster backup now

note "another node has saved the same records in the same second"
last=$(archives | xargs ls -tr | tail -n 1) index=${last##*-} now=$EPOCHSECONDS
for second in "$now" $((now + 1)); do
	for more in {0..9}; do
		printf -v taken '%s/%(%Y-%m-%dT%H%M%S)T-%d.cluster' "${last%/*}" "$second" $((${index%.cluster} + more))
		: >>"$taken"
	done
done
done_ ctl_on n2 cluster backup now
equal "commands of the guide that were not typed" "" "$(grep '^    clusterctl' "$guide" | grep -vxFf "$typed_lines" || true)"
