# shellcheck shell=bash disable=SC2154
# Debian with PostgreSQL is cloned, moved, backed up, failed over and restored while a client commits
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# lab: fresh --emulated
# limit: 2400
# Each check is also shown a state that it must reject.
need_programs genisoimage:genisoimage mmdebstrap:mmdebstrap e2fsck:e2fsprogs
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/debian_guest.sh"
name=db1
disk() { vm_of $name 'd["essence"]["disks"][0]["source"]'; }

# The database has all that the client was promised.
nothing_is_lost() { done_ judge "$(last_acked)" 1000000; }

is_unharmed() {
	goes_on_committing
	until_true "its clock is right" clock_is_right
	note "$(clock_is_right 2>&1 || true)"
	nothing_is_lost
}

# One pause is too short for the check of the clock, so the clock is put back as many of them would.
move() { # NODE OPTION
	done_ lab exec "$(owner $name)" virsh domtime $name --time $((EPOCHSECONDS - 60))
	goes_on_committing
	refused 1 "the clock is off by -" clock_is_right
	done_ ctl vm migrate $name "$@"
	equal "its node" "$1" "$(owner $name)"
	is_unharmed
}

# Sets $point, and $low and $high: the last transaction that the point must have, and the last that it may have.
back_up() { # KIND
	low=$(last_acked)
	done_ ctl vm backup now $name
	high=$(last_sent)
	point=$(last_point $name)
	equal "how its disk was copied" "$1" "$(kind_in "$point" vda)"
	check_disk "the $1 backup" "/var/vault/$point/vda.qcow2" false
	until_true "the snapshot of the backup is merged" is_tidy $name
	is_unharmed
}

shut_down() {
	done_ ctl vm stop $name
	check_disk "the disk after a shutdown" "$(disk)" false
}

wire_guests
add_vault
add_debian_template debian

note "a linked clone sets itself up by cloud-init"
done_ ctl vm clone debian $name --linked --stopped --cloud-init user=admin,ip=$guest_address/24
done_ ctl vm set $name prefer=n1 stop_timeout=10m
done_ ctl vm start $name
await_database $name
start_client
equal "the errors of cloud-init" "[]" \
	"$(guest_file /run/cloud-init/status.json | field 'd["v1"]["init-local"]["errors"] + d["v1"]["init"]["errors"]')"
equal "its host name" $name "$(guest_file /proc/sys/kernel/hostname)"
has "its users" $'\nadmin:' "$(guest_file /etc/passwd)"
until_true "its guest agent answers" has_agent $name
back_up full
full=("${point##*/}" "$low" "$high")
disable_cloud_init $name

note "a live and a quick migration"
move n2 --live
move n3 --quick

note "a snapshot with a freeze, a migration with that snapshot, and its merge"
below=$(disk)
done_ ctl vm snapshot add $name frozen
check_disk "the snapshot" "$below" false
is_unharmed
move n2 --live
done_ ctl vm snapshot remove $name frozen
equal "its image after the merge" "$below" "$(disk)"
is_unharmed

note "an incremental backup has the writes of three nodes"
back_up tracked
incremental=("${point##*/}" "$low" "$high")

note "its node dies"
may_fence n2
lab kill n2
# Nothing tells the client. An answer that was on its way has arrived by the time of the proof.
until_true "n2 is proven to be off" happened fence.proven-off 'node n2'
kill "$client"
await_database $name
differ "its node" n2 "$(owner $name)"
nothing_is_lost
start_client
is_unharmed
lab start n2
until_true "all are up" all_up
wire_node n2

note "it shuts down while the client commits"
shut_down
until_true "the client notices that its connection has ended" is_disconnected

note "the incremental backup is restored"
done_ ctl vm backup restore $name "${incremental[0]}" --in-place --yes
done_ ctl vm start $name
await_database $name
done_ judge "${incremental[@]:1}"
refused 1 "transactions are lost" judge "$(last_acked)" 1000000
done_ sql "delete from ledger where number = 7"
refused 1 "^1 transactions are lost, from 7 to 7" judge "${incremental[@]:1}"
start_client
until_true "its clock is right" clock_is_right

note "a power failure leaves a journal to replay, and nothing else"
done_ ctl vm stop $name --force
kill "$client" 2>/dev/null || true
check_disk "the disk after a power failure" "$(disk)" true
done_ debugfs -w -R "clri /etc/passwd" "$file_system"
refused 4 "passwd" fsck_is_clean

note "the full backup becomes a second VM, with its own address"
guest_address=10.81.0.11
done_ ctl vm backup restore $name "${full[0]}" --as db2 --cloud-init ip=$guest_address/24
done_ ctl vm start db2
await_database db2
done_ judge "${full[@]:1}"
equal "its host name" db2 "$(guest_file /proc/sys/kernel/hostname)"
