# shellcheck shell=bash disable=SC2154
# a backup and a disk move say what holds them up, a backup ends if that lasts, and a guest that may be paused is critical
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 900
. "$lab_home/lib/share.sh"
. "$lab_home/lib/backups.sh"
name=held
status_is() { # EXIT
	local status=0
	ctl status || status=$?
	((status == $1))
}
back_up_meanwhile() {
	ctl vm backup now $name >"$scratch/said" 2>&1 &
	waiter=$!
}
has_said() { tee /dev/stderr <"$scratch/said" | grep -E "$1" >/dev/null; }
start_daemon() {
	done_ lab exec "$1" systemctl start clusterd
	until_true "all are up" all_up
	until_true "the agents are well" agents_ok
}
slow_backup() {
	done_ ctl settings set backup.bandwidth_mib_s 1
	done_ ctl vm backup now $name --full --no-wait
	until_true "it copies" job_is $name copying
	done_ ctl settings set backup.bandwidth_mib_s 0
}
mount_store() { done_ lab exec n2 mount --bind /clusterstorage/.vault /var/vault; }
last_backup() { ctl operation list --json | field '[o["outcome"] for o in d if o["kind"] == "backup"][-1]'; }

mkdir -m 777 "$share"
for node in $(nodes); do mount_share "$node"; done
done_ ctl volume add vms dir:/var/vms --declared-shared
add_vault
done_ lab exec n2 sh -ec 'rm /var/vault; mkdir /var/vault'
mount_store
add_on_share $name n2
one_boot=$(boot $name)
dd if=/dev/urandom of="$share/$name/disk.raw" bs=1M seek=1 count=15 conv=notrunc status=none

note "the VM's volume loses its mark on the VM's node for a while"
unmount_share n2
until_true "n2 lacks the volume" is_missing_on n2
refused 1 'cannot be backed up, because volume vms is missing on n2' ctl vm backup now $name
equal "files on the disk of n2" "" "$(disks_on_own_disk n2)"
mount_share n2
until_true "it can be backed up again" ctl vm backup now $name

note "the node that copies loses the store, and has an empty directory in its place"
slow_backup
done_ lab exec n2 umount -l /var/vault
limit_s=200 until_true "the backup is over" is_tidy $name
equal "its outcome" failed "$(last_backup)"
has "its reason" 'nothing is mounted at /var/vault' "$(vm_of $name 'd["backup"]["problem"]')"
equal "files on the disk of n2" "" "$(lab exec n2 find /var/vault -type f -size +0)"
names_store() { { ctl status || true; } | tee /dev/stderr | grep 'backup store vault is not mounted at /var/vault on .*n2' >/dev/null; }
until_true "status names the store" names_store
note "another node copies meanwhile"
done_ ctl vm backup now $name --plan
done_ ctl vm backup now $name
equal "files on the disk of n2" "" "$(lab exec n2 find /var/vault -type f -size +0)"
mount_store
has_store() { [[ $(ctl volume show vault --json | field 'len(d["missing_on"] + d["unmarked_on"])') == 0 ]]; }
until_true "all nodes have the store" has_store

note "the node that copies is drained"
slow_backup
done_ ctl node drain n2
until_true "the backup is over" is_tidy $name
equal "its outcome" "done" "$(last_backup)"
done_ ctl node resume n2
done_ ctl vm migrate $name n2

note "clusterd leaves the VM's node during the copy, and stays away"
slow_backup
done_ lab exec n2 systemctl stop clusterd
until_true "another node has made the point" job_is $name merging
has "the operation" 'waiting, because clusterd on n2' "$(ctl operation show "$(job_of $name op)")"
limit_s=200 until_true "the backup is over" job_is $name ""
equal "its outcome" "done" "$(last_backup)"

note "a backup is asked for meanwhile"
back_up_meanwhile
until_true "the command says why it waits" has_said 'waiting, because clusterd on n2.*systemctl restart clusterd'
start_daemon n2
wait "$waiter" || fail "the backup has failed: $(cat "$scratch/said")"
until_true "no snapshot is left" is_tidy $name

note "clusterd leaves during a disk move"
done_ ctl vm disk move $name vda shared --rate 1M --no-wait
until_true "the disk is copied" detail_is $name disk-move.at-work
done_ lab exec n2 systemctl stop clusterd
until_true "status is critical" status_is 2
has "status" "CRITICAL.*$name .*may be paused for the switch.*systemctl restart clusterd" "$(ctl status || true)"
start_daemon n2
until_true "the move is over" nothing_under_way
has "its disk" '^/clusterstorage/' "$(vm_of $name 'd["essence"]["disks"][0]["source"]')"
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
