# shellcheck shell=bash disable=SC2154
# a VM is backed up while it runs, moves and is off, and restored; a store that is full or stands still harms no guest
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 900
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
name=stepper
points() { ctl vm backup list $name --json | field 'len(d)'; }

# Sets $point.
back_up() { # KIND OF vdb
	local low
	low=$(last_step)
	done_ ctl vm backup now $name
	steps_catch_up
	point=$(last_point $name)
	point_is_between "$point" "$low" "$(last_step)"
	equal "how vdb was copied" "$1" "$(kind_in "$point" vdb)"
}

# It takes minutes unless it is ended.
begin_slow_backup() {
	done_ ctl settings set backup.bandwidth_mib_s 1
	done_ ctl vm backup now $name --full --no-wait
	until_true "it is being copied" job_is $name copying
}

add_stepping $name
refused 1 "for backups" ctl vm backup now $name
refused 1 "for backups" ctl vm set $name backup=02:00
add_vault
done_ lab exec n1 ln -s /clusterstorage/.vault /var/link
has "the warning" "is inside volume shared" "$(ctl volume add link dir:/var/link --declared-shared --for backups --no-wait 2>&1)"
done_ ctl volume remove link
refused 1 "sun 03:00" ctl vm set $name backup=25:00
refused 1 "cannot hold VM disks" ctl vm add squatter --disk vault:1M --memory 32M --cpus 1 --stopped
done_ ctl vm set $name backup='sun 02:00' backup_keep=3
has "the list" "none yet" "$(ctl vm list)"
done_ ctl vm start $name
steps_on

back_up full
back_up tracked
equal "how the raw disk was copied" compared "$(kind_in "$point" vda)"
done_ ctl vm migrate $name --live

note "an edit waits for its next start"
done_ ctl vm set $name stop_timeout=1s
done_ ctl vm disk add $name shared:1M --next-start
back_up tracked
equal "the edit" true "$(vm_of $name 'd["pending_restart"]')"
done_ ctl vm stop $name
back_up tracked
equal "its bitmaps" 2 "$(qemu-img info "$lab_dir/shared/$name/vdb.qcow2" | grep -c 'name: clusterd-')"
done_ ctl vm start $name
done_ ctl vm disk remove $name vdc --next-start
back_up tracked
equal "partial points" "${point##*/}" "$(ctl vm backup list $name --json | field '" ".join(p["point"] for p in d if p["partial"])')"
has "its restore" 'lacks a disk' "$(ctl vm backup restore $name "${point##*/}" --disk vda --to "$scratch/partial" 2>&1)"
rm "$lab_dir/shared/$name"/vdc.*
done_ ctl vm stop $name
done_ ctl vm start $name
steps_on

note "a disk grows"
done_ ctl vm disk grow $name vdb 12M
back_up tracked

note "beside a backup by another tool, which only a drain ends"
drained=$(owner $name)
echo "<domainbackup mode='pull'><server transport='unix' socket='/tmp/other.sock'/><disks><disk name='vda'
	type='file'><scratch file='/clusterstorage/$name.scratch'/></disk></disks></domainbackup>" >"$lab_dir/shared/other.xml"
done_ lab exec "$drained" virsh backup-begin $name /clusterstorage/other.xml
refused 1 "another tool is backing up the VM" ctl vm migrate $name --live
refused 1 "another tool is backing up the VM" ctl vm migrate $name --quick
done_ ctl vm backup now $name --no-wait
has_waited() { (($(count_events backup.other-awaited) == 1)); }
until_true "ours waits" has_waited
has "the other job" Backup "$(lab exec "$drained" virsh domjobinfo $name)"
done_ ctl node drain "$drained"
done_ ctl node resume "$drained"
equal "warnings" 1 "$(count_events backup.other-ended)"
until_true "ours is over" is_tidy $name
equal "how vdb was copied" tracked "$(kind_in "$(last_point $name)" vdb)"
equal "its problem" "" "$(vm_of $name 'd["backup"]["problem"]')"

done_ ctl vm stop $name --force
back_up compared
back_up tracked
equal "its state" stopped "$(state $name)"
equal "points that are kept" 3 "$(points)"
equal "its files" "vda.raw vdb.qcow2" "$(find "$lab_dir/shared/$name" -type f -printf '%f\n' | sort | xargs)"
has "the list" "min ago" "$(ctl vm list)"

note "its disk gets data that take long to copy"
restored=$(step_in "$point")
done_ ctl vm disk grow $name vdb 300M
qemu-io -c 'write -P 7 8M 200M' "$lab_dir/shared/$name/vdb.qcow2" >/dev/null
done_ ctl vm start $name
steps_on
boots=$(step_boots)

note "a drain does not wait for a copy"
begin_slow_backup
drained=$(owner $name)
done_ ctl node drain "$drained"
equal "its job" copying "$(job_of $name state)"
done_ ctl node resume "$drained"
refused 1 "is being backed up" ctl vm backup now $name
done_ ctl vm backup cancel $name
until_true "its snapshot is merged" is_tidy $name

note "a copy that stands still is given up"
done_ ctl settings set backup.stall_s 5
begin_slow_backup
copier=$(job_of $name node_name)
# Each disk has servers of its own, and one that is stopped may have done its work already.
stop_servers() { lab exec "$copier" pkill -STOP -x qemu-nbd; }
is_given_up() { stop_servers || true; is_tidy $name; }
until_true "it is stopped" stop_servers
steps_on
until_true "its snapshot is merged" is_given_up
has "the warning" "backup failed.* 5 s" "$(ctl vm show $name)"
done_ ctl settings set backup.stall_s 600
done_ ctl settings set backup.bandwidth_mib_s 0

note "a store that is full"
lab exec n1 sh -c 'mkdir /var/small && mount -t tmpfs -o size=1M none /var/small'
done_ ctl volume add small dir:/var/small --declared-shared --for backups
done_ ctl vm set $name backup_to=small
refused 1 "no free space" ctl vm backup now $name
equal "what it has left there" "" "$(lab exec n1 find /var/small -name '*.qcow2')"
refused 1 "is backed up to small" ctl volume remove small
done_ lab exec n1 umount /var/small
refused 1 "nothing is mounted" ctl vm backup now $name
plan_misses_store() { [[ $(ctl vm backup now $name --plan 2>&1) == *'store small is not mounted'* ]]; }
until_true "the plan names the missing mount" plan_misses_store
done_ ctl vm set $name backup_to=vault
equal "boots meanwhile" "$boots" "$(step_boots)"
equal "points" 3 "$(points)"

note "restored in place"
check_by_boot $name
done_ ctl vm stop $name --force
steps_catch_up
done_ ctl vm backup restore $name --in-place --yes
expect_revert "$restored" "$restored"
done_ ctl vm start $name
steps_on
check_by_boot $name
back_up compared

note "the raw disk becomes tracked"
done_ ctl vm disk track $name vda
refused 1 "already tracked" ctl vm disk track $name vda
back_up tracked
back_up tracked
equal "how vda was copied" tracked "$(kind_in "$point" vda)"
check_by_boot $name
done_ ctl vm disk grow $name vda 12M # though the power-off has broken its bitmap

note "points that are of no use after all"
echo damage >>"$vault/$point/vdb.qcow2"
refused 1 "" ctl vm backup verify $name --sums
has "the status" "needs a new backup.*failed verification" "$(ctl status || true)"
back_up full
equal "it is overdue" false "$(vm_of $name 'd["backup"]["overdue"]')"
done_ ctl volume remove small
done_ ctl vm backup remove $name --all --yes
has "the status" "needs a new backup.*were removed" "$(ctl status || true)"
has "the list" spoilt "$(ctl vm list)"
equal "changes by other tools" 0 "$(count_events snapshot.lost,vm.change-adopted,vm.changed-outside)"
