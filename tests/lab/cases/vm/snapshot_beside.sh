# shellcheck shell=bash disable=SC2154
# a snapshot beside other work: backups leave no pile of bitmaps, and a disk that the guest ejects keeps its snapshots
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: more
. "$lab_home/lib/backups.sh"
name=idler
image=$lab_dir/shared/$name/vdb.qcow2
names() { vm_of $name '" ".join(s["name"] for s in d["snapshots"])'; }
# The guest has no driver for it, so the disk goes only with the reset.
eject() {
	done_ lab exec "$(owner $name)" virsh detach-disk $name vdb --live
	done_ lab exec "$(owner $name)" virsh reset $name
}
restart() {
	done_ ctl vm stop $name --force
	done_ ctl vm start $name
}
is_merged() { [[ -z $(names) ]] && is_tidy $name; }
has_stalled() { happened snapshot.stalled "vm $name" 'why~vdb was detached from the running guest'; }

add_vault
/usr/bin/python3 -IS "$lab_home/lib/idle_guest.py" "$lab_dir" $name |
	sed 's,<shareable/>,,; s,<features>,&<acpi/>,' >"$scratch/$name.xml"
done_ ctl vm add - --stopped <"$scratch/$name.xml"
done_ ctl vm disk add $name shared:8M --format qcow2
done_ qemu-io -c 'write -P 7 0 8M' "$image"
done_ ctl vm start $name

note "each backup is made while a snapshot exists"
for _ in 1 2 3 4; do
	done_ ctl vm snapshot add $name round
	done_ ctl vm backup now $name
	done_ ctl vm snapshot remove $name round
done
done_ ctl vm stop $name --force
bitmaps=$(qemu-img info "$image" | grep -c 'name: clusterd-')
((bitmaps <= 2)) || fail "its image has $bitmaps bitmaps after 4 backups"
done_ ctl vm start $name

note "the guest ejects a disk that has a snapshot"
done_ ctl vm snapshot add $name kept
eject
until_true "that is told" happened snapshot.disk-ejected "vm $name" target=vdb
refused 1 "was detached from the running guest" ctl vm snapshot remove $name kept
refused 1 "disk vdb of $name has 1 snapshot" ctl vm discard-edit $name
done_ ctl vm backup now $name
equal "the partial points" 1 "$(ctl vm backup list $name --json | field 'sum(p["partial"] for p in d)')"
done_ ctl vm set $name 'backup=sun 03:00'
has "the status" "new backups of $name omit its disk vdb, which was detached" "$(ctl status || true)"
done_ ctl vm set $name backup=
done_ ctl vm migrate $name --live
equal "its snapshots" kept "$(names)"
done_ ctl vm stop $name --force
done_ ctl vm backup now $name
equal "whether the point of the stopped VM is partial" false \
	"$(ctl vm backup list $name --json | field 'max(d, key=lambda p: p["at_ms"])["partial"]')"
done_ ctl vm start $name
done_ ctl vm snapshot remove $name kept

note "it does so during a backup"
done_ ctl settings set backup.bandwidth_mib_s 1
done_ ctl settings set backup.duty_percent 20
done_ ctl vm backup now $name --full --no-wait
until_true "it is copied" job_is $name copying
eject
until_true "the merge says why it cannot go on" has_stalled
restart
until_true "the start has finished the merge" is_merged
done_ ctl vm stop $name --force
done_ qemu-io -r -c 'read -P 7 0 8M' "$image"
equal "snapshots that were lost" 0 "$(count_events snapshot.lost)"
