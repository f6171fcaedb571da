# shellcheck shell=bash disable=SC2154
# disks move to another volume and format, while the VM runs and while it is off; moves end early, and are refused
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
. "$lab_home/lib/steps.sh"
name=stepper
files() {
	find "$lab_dir/shared/$name" "$second" -type f -not -name '.clusterd-volume-*' -printf '%p\n' |
		sed -E "s|.*/\.second/$name/|second:|; s|.*/||; s/\.[0-9a-f]{8}\./.N./" | sort | xargs
}
is_free() { [[ $(vm_of $name 'not d["disk_move"] and not d["op"] and not d["unused"]') == true ]]; }
on_owner() { lab exec "$(owner $name)" "$@"; }
is_copying() { [[ $(on_owner virsh dumpxml $name) == *"<mirror"* ]]; }
# The job stands almost still until it is let go.
begin_slow_move() { # VOLUME
	done_ ctl vm disk move $name vda "$1" --rate 1M --no-wait
	until_true "it is being copied" is_copying
	done_ on_owner virsh blockjob $name vda --bytes --bandwidth 1000
}

add_second_volume
note "a guest with a VMDK cannot migrate until its disk is converted"
guests+=(foreign)
qemu-img create -q -f vmdk "$lab_dir/shared/foreign.vmdk" 8M
done_ ctl vm add - --set prefer=n1 <<-END
	<domain type='qemu'><name>foreign</name><memory unit='MiB'>16</memory>
	<os><type arch='x86_64' machine='pc'>hvm</type></os><devices><disk type='file' device='disk'>
	<driver name='qemu' type='vmdk' cache='none'/><source file='/clusterstorage/foreign.vmdk'/>
	<target dev='vda' bus='virtio'/></disk></devices></domain>
END
refused 1 "guest with a vmdk" ctl vm migrate foreign --plan
refused 1 "guest with a vmdk" ctl vm migrate foreign n2 --quick
refused 1 "foreign.*guest with a vmdk" ctl node drain n1 --plan
has "the plan" "foreign.*guest with a vmdk" "$(ctl maintain start --run true --reboot no --plan 2>&1)"
done_ ctl vm disk move foreign vda shared --format qcow2
done_ ctl vm migrate foreign n2
done_ ctl vm stop foreign --force
done_ ctl vm remove foreign --with-disks --yes

add_stepping $name
note "while it is off"
has "the plan" "with the VM started but its vCPUs paused" "$(ctl vm disk move $name vda second --plan 2>&1)"
has "the answer" "The disk is now at /var/second/$name/vda.*raw\." "$(ctl vm disk move $name vda second 2>&1)"
equal "its state" stopped "$(state $name)"
equal "boots of a VM that is off" 0 "$(step_boots)"
equal "its files" "second:vda.N.raw vdb.qcow2" "$(files)"
guests+=(reserved)
done_ ctl vm add reserved --memory 64M --firmware bios --disk shared:8M --stopped
done_ ctl vm disk move reserved vda second
(($(du -k "$second"/reserved/vda.*.raw | cut -f 1) >= 8192)) || fail "a moved disk has lost its reserved space"
done_ ctl vm remove reserved --with-disks --yes
qemu-img snapshot -c inside "$lab_dir/shared/$name/vdb.qcow2"
refused 1 "the image has 1 internal snapshot" ctl vm disk move $name vdb second
qemu-img snapshot -d inside "$lab_dir/shared/$name/vdb.qcow2"
done_ ctl vm start $name
steps_on

note "while it runs, and to other formats"
done_ ctl vm disk set $name vdb iops=5000
done_ ctl vm disk move $name vdb second --format raw
done_ ctl vm disk move $name vda second --format qcow2
steps_on
equal "boots meanwhile" 1 "$(step_boots)"
equal "its files" "second:vda.N.qcow2 second:vdb.N.raw" "$(files)"
has "the limit of the disk" "total_iops_sec *: 5000" "$(on_owner virsh blkdeviotune $name vdb)"
done_ ctl vm migrate $name --live
check_by_boot $name
done_ ctl vm disk move $name vda shared --format raw
# Only data take time to copy.
dd if=/dev/urandom of="$lab_dir/shared/$name/$(basename "$(disk_of $name vda)")" bs=1M seek=5 count=3 conv=notrunc status=none
done_ ctl vm disk grow $name vda 200M
kept="second:vdb.N.raw vda.N.raw"

note "refusals"
refused 1 "is already on shared" ctl vm disk move $name vda shared
refused 3 "has no disk" ctl vm disk move $name vdz second
refused 3 "there is no volume" ctl vm disk move $name vda third
refused 1 "raw or qcow2" ctl vm disk move $name vda second --format vmdk
refused 1 "rate must be .* bytes per second" ctl vm disk move $name vda second --rate fast
done_ ctl vm snapshot add $name one
refused 1 "has snapshots, which cannot be moved" ctl vm disk move $name vda second
done_ ctl vm snapshot remove $name one
on_owner bash -c 'mkdir /var/small && mount -t tmpfs -o size=4m small /var/small'
via=$(owner $name)
done_ ctl volume add small dir:/var/small --declared-shared --no-wait
has_no_room() { [[ $(ctl vm disk move $name vda small 2>&1) == *"the copy needs 200 MiB"* ]]; }
until_true "it is refused for want of room" has_no_room

note "cancelled"
begin_slow_move second
has_progress() { [[ $(ctl operation show "$(vm_of $name 'd["op"]')") =~ copied.*\ of\ .*MiB ]]; }
until_true "its progress is known" has_progress
has "the list" "disk vda is being moved" "$(ctl vm list)"
has "why" "Disk vda is being moved" "$(ctl why vm $name)"
refused 1 "is being moved" ctl vm disk move $name vdb shared
refused 1 "" ctl vm migrate $name --live
refused 1 "$name" ctl volume remove second
done_ ctl vm cancel $name
equal "its files" "$kept" "$(files)"
steps_on

note "a drain ends it, and so does a snapshot by another tool"
begin_slow_move second
node=$(owner $name)
done_ ctl node drain "$node"
equal "moves that a drain has ended" 1 "$(count_events disk-move.failed why:disk-move.yields)"
equal "its files" "$kept" "$(files)"
done_ ctl node resume "$node"
begin_slow_move second
done_ on_owner virsh snapshot-create-as $name other --disk-only --no-metadata --diskspec vda,snapshot=no
is_adopted() { [[ $(disk_of $name vdb) == *.other ]]; }
until_true "the record has the other tool's image" is_adopted
check_by_boot $name

note "a disk with images below it becomes one image"
rm_below=$second/$name/$(basename "$(disk_of $name vdb)" .other).raw
done_ ctl vm disk move $name vdb second
rm "$rm_below"
kept="second:vdb.N.qcow2 vda.N.raw"
equal "its files" "$kept" "$(files)"
check_by_boot $name
adopted=$(count_events vm.change-adopted,vm.changed-outside)

# The agent stands still during a move. STEPS leave notes in $notes.old, and libvirtd dies with these.
# shellcheck disable=SC2016
move_and_forget() { # STEPS
	begin_slow_move second
	done_ on_owner bash -ec '
		agent=$(pgrep -f "^[^ ]*clusterd-agent-vm") libvirtd=$(cat /run/lab/libvirtd.pid)
		vm=$1 notes=/run/libvirt/qemu/$1.xml
		kill -STOP $agent
		eval "$2"
		kill -STOP $libvirtd
		mv $notes.old $notes
		kill -KILL $libvirtd $agent' forget $name "$1"
}

note "libvirtd dies before it has noted the new image"
# shellcheck disable=SC2016
move_and_forget 'sed "/<mirror/,/<.mirror>/d" $notes >$notes.old'
until_true "it is over" is_free
until_true "all are up" all_up
steps_on
equal "its files" "$kept" "$(files)"
check_by_boot $name

note "libvirtd dies at the end of a copy that was cancelled, with notes that it cannot read"
# shellcheck disable=SC2016
move_and_forget 'sed -e "s/job=.copy./job=\"\"/" \
	-e "/<blockjob /s/state=.running./state=\"aborting\" newstate=\"cancelled\"/" $notes >$notes.old
	virsh blockjob $vm vda --abort'
until_true "all are up" all_up
until_true "the copy has begun again" is_copying
done_ ctl vm cancel $name
until_true "it is over" is_free
steps_on
equal "its files" "$kept" "$(files)"
equal "forgotten guests" 0 "$(count_events vm.forgotten)"
until_true "it migrates" ctl vm migrate $name "$(others "$(owner $name)" | head -n 1)" --live
check_by_boot $name

# shellcheck disable=SC2016
until_ready='virsh blockjob $vm vda --bandwidth 0
	until grep -q "ready=.yes" $notes; do sleep 0.05; done
	virsh suspend $vm
	cp $notes $notes.old
'
ends_by_itself() {
	until_true "all are up" all_up
	until_true "it is over" is_free
	steps_on
	equal "its files" "second:vda.N.raw second:vdb.N.qcow2" "$(files)"
	done_ ctl vm disk move $name vda shared
}

note "libvirtd dies while the guest changes images, with notes that it cannot read"
# shellcheck disable=SC2016
move_and_forget "$until_ready"'sed -i "s/job=.copy./job=\"\"/" $notes.old; virsh blockjob $vm vda --pivot'
ends_by_itself

note "libvirtd dies before it has noted that it has ordered the change, or closed the old image"
move_and_forget "$until_ready$(behind_libvirt job-complete)"
ends_by_itself
move_and_forget "$until_ready$(behind_libvirt job-complete job-dismiss)"
ends_by_itself
equal "stalled moves" 0 "$(count_events disk-move.stalled)"
until_true "it migrates" ctl vm migrate $name "$(others "$(owner $name)" | head -n 1)" --live

note "libvirtd dies while the guest changes images, with notes that know of no copy"
# shellcheck disable=SC2016
move_and_forget "$until_ready"'sed -i "/<mirror/,/<.mirror>/d; /<blockjob /,/<.blockjob>/d" $notes.old
	virsh blockjob $vm vda --pivot'
until_true "it is said to be unfinished" happened disk-move.stalled "vm $name"
until_true "all are up" all_up
steps_on
has "status" "lost track of disk vda.*vm stop $name" "$(ctl status || true)"
refused 1 "libvirt has lost track" ctl vm disk move $name vdb shared
check_by_boot $name
until_true "it is tidied up" is_free
equal "its files" "second:vda.N.raw second:vdb.N.qcow2" "$(files)"
equal "changes by other tools" "$adopted" "$(count_events vm.change-adopted,vm.changed-outside)"
