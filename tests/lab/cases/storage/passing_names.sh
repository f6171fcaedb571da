# shellcheck shell=bash disable=SC2154
# two nodes call different LUNs /dev/sda and /dev/sdb: a VM goes only where it gets its own disk
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage --luns 2 --lun-size 64
# set: storage
# limit: 1800
. "$lab_home/lib/volumes.sh"

log_in() { # NODE
	done_ lab exec "$1" iscsiadm -m node -T "$array_iqn" -p "${array_portals%,*}" -o new
	done_ lab exec "$1" iscsiadm -m node -T "$array_iqn" -p "${array_portals%,*}" --login
}

disk_of() { # NODE LUN
	# shellcheck disable=SC2016	# the node's shell expands it
	lab exec "$1" sh -c 'for disk in /sys/block/sd*; do
		[ "$(readlink -f "$disk/device" | sed "s/.*://")" != "$0" ] || echo "/dev/${disk##*/}"; done' "$2"
}

# The first disk that is found becomes sda, if that name is free.
finds_disks() { # NODE LUN LUN
	# shellcheck disable=SC2016	# the node's shell expands it
	lab exec "$1" sh -c '
		host=$(cd /sys/class/iscsi_host && echo host*)
		for disk in /sys/block/sd*/device/delete; do [ ! -e "$disk" ] || echo 1 >"$disk"; done
		sleep 1
		for lun; do echo "0 0 $lun" >"/sys/class/scsi_host/$host/scan"; sleep 1; done' sh "$2" "$3"
	echo "LUN $2 is $(disk_of "$1" "$2"), LUN $3 is $(disk_of "$1" "$3")" |
		tee /dev/stderr | grep -x "LUN $2 is /dev/sda, LUN $3 is /dev/sdb" >/dev/null
}

links_of() { lab exec "$1" find /dev/disk/by-id -lname "*/${2#/dev/}" -printf '%f\n'; } # NODE DISK
has_links() { links_of "$1" /dev/sda | grep '^wwn-' && links_of "$1" /dev/sdb | grep '^wwn-'; }

# Defines a ticking guest on a block device.
on_disk() { # NAME DISK
	lab guest "$1" | sed "s|type='file'|type='block'|; s|source file='/clusterstorage/[a-z/]*/$1.raw'|source dev='$2'|
		s|cache='[a-z]*'|cache='none' io='native'|" >"$scratch/$1.xml"
}
add_from() { done_ ctl vm add - --set max_blackout=60s --timeout 600s "${@:2}" <"$scratch/$1.xml"; } # NAME [OPTION...]
leave_mark() { # NAME
	# shellcheck disable=SC2016	# the guest's shell reads it
	ask_guest "$1" '^written' "echo mark-$1 | dd of=/dev/vda bs=4096 seek=256 conv=sync,fsync && echo writ\"\"ten"
}
mark_on() { # NODE LUN
	lab exec "$1" dd "if=$(disk_of "$1" "$2")" bs=4096 skip=256 count=1 iflag=direct status=none | tr -d '\0'
}

for node in n1 n2; do log_in $node; done
until_true "n1 finds LUN 1 first" finds_disks n1 1 2
until_true "n2 finds LUN 2 first" finds_disks n2 2 1
for node in n1 n2; do until_true "$node has names that last" has_links $node; done

note "what n1 calls /dev/sda gets a name that lasts, and the VM finds its disk on n2"
one=by-name
guests+=("$one")
on_disk $one /dev/sda
add_from $one --set prefer=n1
until_true "$one ticks on n1" ticked_on $one n1 0
has "its disk" '/dev/disk/by-id/wwn-' "$(ctl vm dumpxml $one)"
leave_mark $one
one_boot=$(boot $one)
done_ ctl vm migrate $one n2 --live
ticks_on $one
equal "its boot" "$one_boot" "$(boot $one)"
leave_mark $one
equal "what LUN 1 has" "mark-$one" "$(mark_on n2 1)"
equal "what LUN 2 has" "" "$(mark_on n2 2)"

note "its disk is no other VM's, by whatever name"
two=by-number
guests+=("$two")
on_disk $two "/dev/disk/by-id/$(links_of n1 "$(disk_of n1 1)" | grep -m1 '^scsi-3')"
refused 1 "belongs to VM $one.*two guests writing to it would corrupt it" ctl vm add - --stopped <"$scratch/$two.xml"
done_ ctl vm stop $one --force

note "a VM that runs already goes on by the name of its node, and stays there"
on_disk $two /dev/sdb
done_ lab exec n1 sh -c "cat >/run/$two.xml && virsh create /run/$two.xml" <"$scratch/$two.xml"
until_true "$two ticks" ticked $two 0 3
add_from $two
runs_on $two n1
leave_mark $two
refused 1 "may have a different disk at /dev/sdb than the one with the VM's data" ctl vm migrate $two n2 --live

note "its node dies: it is not started where /dev/sdb is another disk"
may_fence n1
via=n2
lab kill n1
until_true "n2 knows that n1 is off" happened fence.proven-off
until_true "it is said why n2 cannot run it" \
	detail_is $two place.none nodes:place.next-node,node=n2,why:place.other-disk,name=/dev/sdb
always 50 "it is not started on n2" no_qemu n2 $two
done_ ctl vm stop $two --force
lab start n1
until_true "both are up" all_up
note "nor while n1 has not found its disks yet"
refused 1 'may have a different disk at /dev/sdb' ctl vm start $two
done_ ctl vm stop $two --force
log_in n1

# The node may have looked while its disks were gone, and then says for a while that it lacks them.
not_on_other_disk() { # NODE
	until_true "$1 finds LUN 2 first" finds_disks "$1" 2 1
	until_true "$1 has names that last" has_links "$1"
	until_true "$1 has looked again" ctl vm start $two --plan
	refused 1 'is a different device than when the VM last ran here' ctl vm start $two
	done_ ctl vm stop $two --force
	equal "what LUN 1 has" "mark-$one" "$(mark_on "$1" 1)"
}

note "after its boot n1, too, calls the other disk so, and it has never started that VM itself"
not_on_other_disk n1
for node in n1 n2; do
	until_true "$node finds LUN 1 first" finds_disks $node 1 2
	until_true "$node has names that last" has_links $node
done
until_true "n1 has looked again" ctl vm start $two --plan
start_on $two n1
equal "what LUN 2 has" "mark-$two" "$(mark_on n1 2)"

note "a node also remembers the disk of a VM that has arrived, and has never run there"
done_ ctl vm pause $two
may_go_to_n2() { [[ $(ctl why-not $two n2 --json | field 'd["ok"]') == true ]]; }
until_true "both nodes name the same disk" may_go_to_n2
done_ ctl vm migrate $two n2 --live
done_ ctl vm stop $two --force
done_ ctl vm set $two owners=n2 prefer=n2
not_on_other_disk n2

note "nor is saved memory restored on the other disk"
until_true "n2 finds LUN 1 first" finds_disks n2 1 2
until_true "n2 has names that last" has_links n2
until_true "n2 has looked again" ctl vm start $two --plan
done_ ctl vm start $two
done_ ctl cluster stop --guests save --yes --timeout 600s
equal "its state" saved "$(state $two)"
until_true "n2 finds LUN 2 first" finds_disks n2 2 1
until_true "n2 has names that last" has_links n2
first_event=$(last_event)
done_ ctl cluster start --no-wait
until_true "the restore is refused" happened any "vm $two" 'text~is a different device than when the VM last ran here'
no_qemu n2 $two
done_ ctl vm stop $two --force
