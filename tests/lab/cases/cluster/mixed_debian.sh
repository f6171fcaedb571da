# shellcheck shell=bash disable=SC2154
# Debian 12 and 13 in one cluster: guests move and restart both ways, or are refused for their machine type
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --other-debian n3
# set: long
# setup: debian
# limit: 600
. "$lab_home/lib/isolation.sh"
name=mixed plain=mixed-plain pinned=mixed-pinned
release() { lab exec "$1" sed -n 's/^VERSION_ID="\(.*\)"/\1/p' /etc/os-release; }
fact() { node_of "$1" "d['facts']['$2']"; }

# n1 takes no guest: it stays up and answers the commands.
old=n2 new=n3
[[ $(release n2) == 12 ]] || old=n3 new=n2
equal "the releases of $old and $new" "12 13" "$(release $old) $(release $new)"
for version in qemu_version libvirt_version; do
	of_old=$(fact $old $version) of_new=$(fact $new $version)
	note "$version: $of_old on $old, $of_new on $new"
	((${of_old%%.*} < ${of_new%%.*})) || fail "$version: $of_old on Debian 12, and $of_new on 13"
done

move() { # NODE --live|--quick
	local from one_boot
	from=$(owner $name) one_boot=$(boot $name)
	done_ ctl vm migrate $name "$1" "$2"
	equal "owner after the move" "$1" "$(owner $name)"
	until_true "$name ticks on $1" ticked_on $name "$1" "$(ticks $name)"
	equal "its boot after the move to $1" "$one_boot" "$(boot $name)"
	until_true "no process is left on $from" no_qemu "$from" $name
}

restarts_on() { # NODE BOOT-BEFORE
	until_true "$name runs on $1" runs_on $name "$1"
	until_true "$name ticks on $1" ticked_on $name "$1" "$(ticks $name)"
	differ "its boot on $1, and the one before" "$2" "$(boot $name)"
}

note "begun on 12, it goes to 13 and back"
add_on $name $old --set owners=$old,$new
for how in --live --quick; do
	move $new $how
	move $old $how
done

note "12 dies; begun on 13 meanwhile, it still has a machine type with which it can return"
may_fence $old
last_boot=$(boot $name)
lab kill $old
restarts_on $new "$last_boot"
lab start $old
until_true "all are up" all_up
move $old --live
move $new --live

note "so has one with default settings; it has nothing to boot, and does not tick"
done_ ctl vm add $plain --memory 64M --cpus 1 --disk shared:1M --set owners=$old,$new --set prefer=$new
until_true "$plain runs on $new" runs_on $plain $new
for how in --live --quick; do
	for node in $old $new; do
		done_ ctl vm migrate $plain "$node" $how
		has "libvirt's word on $node" '^running' "$(lab exec "$node" virsh domstate $plain)"
	done
done

note "a guest that arrives paused gets a snapshot on 13; on 12 its disks are inactive"
done_ ctl vm pause $plain
done_ ctl vm migrate $plain "$old"
refused 1 'live-migrated here while paused' ctl vm snapshot add $plain refused
done_ ctl vm resume $plain
done_ ctl vm pause $plain
done_ ctl vm migrate $plain "$new"
done_ ctl vm snapshot add $plain taken
done_ ctl vm snapshot remove $plain taken --yes
done_ ctl vm resume $plain

note "one with a machine type that only 13 has is refused, and nothing is tried"
machine=$(fact $new machines | tr ' ' '\n' | grep '^pc-i440fx-' | sort -V | tail -n 1)
add_pinned_on() { # NODE
	ctl_on "$1" vm add - --set owners=$old,$new <<-END
		<domain type='qemu'>
		  <name>$pinned</name>
		  <memory unit='MiB'>64</memory>
		  <os><type arch='x86_64' machine='$machine'>hvm</type></os>
		</domain>
	END
}
refused 1 'run the command on a node that can start it' add_pinned_on $old
done_ add_pinned_on $new
until_true "$pinned runs on $new" runs_on $pinned $new
process=$(qemu_pids $new $pinned)
for how in --live --quick; do
	refused 1 "$old .* does not support machine type $machine" ctl vm migrate $pinned $old $how
done
equal "what was done with it" start \
	"$(ctl operation list --json | field "' '.join(o['kind'] for o in d if o['vm_name'] == '$pinned')")"
equal "its process on $new" "$process" "$(qemu_pids $new $pinned)"

note "13 dies: two restart on 12, and the third says what it waits for"
may_fence $new
last_boot=$(boot $name)
lab kill $new
restarts_on $old "$last_boot"
until_true "$pinned names its machine type" detail_is $pinned place.none "nodes:vm.node-lacks-machine,machine=$machine"
equal "its process on $old" "" "$(qemu_pids $old $pinned)"
# libvirt of Debian 13 has completed its definition, and libvirt of Debian 12 must understand that.
was_tried() { runs_on $plain $old || happened vm.not-started "vm $plain"; }
until_true "$plain was tried on $old" was_tried
equal "what kept $plain from starting" "" "$(find_events vm.not-started "vm $plain")"
lab start $new
until_true "$pinned runs on $new again" runs_on $pinned $new
until_true "all are up" all_up

note "self-fencing works with the Corosync libraries of both"
arm_nodes
add_on mixed-armed n3
n3_ends_its_guest mixed-armed
not_reset n3
n3_is_back
disarm_nodes
