# shellcheck shell=bash disable=SC2154
# snapshots of a VM that runs and of one that is off: taken, reverted to, removed, and refused
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
. "$lab_home/lib/steps.sh"
name=stepper
disks=$lab_dir/shared/$name
names() { vm_of $name '" ".join(s["name"] for s in d["snapshots"])'; }
files() { find "$disks" -type f -printf '%f\n' | sed -E 's/\.[0-9a-f]{8}\./.N./' | sort | xargs; }
declare -A low high
take() { # SNAPSHOT OPTION...
	low[$1]=$(last_step)
	done_ ctl vm snapshot add $name "$@"
	steps_catch_up
	steps_on
	high[$1]=$(last_step)
}
revert() { # SNAPSHOT OPTION...
	done_ ctl vm stop $name --force
	expect_revert "${low[$1]}" "${high[$1]}"
	done_ ctl vm snapshot revert $name "$@" --yes
}

add_stepping $name
note "one that has never run"
done_ ctl vm snapshot add $name new
equal "its state" stopped "$(state $name)"
equal "boots of a VM that is off" 0 "$(step_boots)"
done_ ctl vm start $name
steps_on

note "while it runs"
take one
take two --memory
take three
equal "its snapshots" "new one two three" "$(names)"
has "the list" "$name +two +[0-9-]+ [0-9:]+ +[0-9.]+ MiB +memory +ready" "$(ctl vm snapshot list)"
refused 1 "already has a snapshot one" ctl vm snapshot add $name one
refused 1 "disk vdb of $name has 4 snapshots" ctl vm disk remove $name vdb
refused 1 "or add --stop" ctl vm snapshot revert $name one --yes
refused 3 "has no snapshot" ctl vm snapshot revert $name none --stop --yes
done_ ctl vm snapshot remove $name one --plan
has "the plan" "powered off first, and would run afterwards" "$(ctl vm snapshot revert $name one --stop --plan 2>&1)"
definition=$(vm_of $name 'd["snapshots"][1]["definition"]')
done_ lab exec n1 sed -i.kept 's/<uuid>.\{8\}/<uuid>00000000/' "$definition"
refused 1 "" ctl vm snapshot revert $name one --stop --yes
equal "its state after a revert that is refused" running "$(state $name)"
done_ lab exec n1 mv "$definition.kept" "$definition"
done_ ctl vm migrate $name --live
steps_on

note "one in the middle is removed, then the newest"
boots=$(step_boots)
done_ ctl vm snapshot remove $name one
done_ ctl vm snapshot remove $name three
steps_on
equal "boots meanwhile" "$boots" "$(step_boots)"
equal "its snapshots" "new two" "$(names)"
done_ ctl vm migrate $name --quick
check_by_boot $name

note "back to its memory, twice, and to its hardware of then"
take four
done_ ctl vm disk add $name shared:1M --next-start
for _ in 1 2; do
	revert two
	boots=$(step_boots)
	steps_on
	equal "boots after a revert with memory" "$boots" "$(step_boots)"
	steps_are_true
done
equal "its disks" 2 "$(vm_of $name 'len(d["essence"]["disks"])')"
equal "its snapshots" "new two" "$(names)"
check_by_boot $name
rm "$disks/vdc.raw"

note "while it is off"
revert two --cold
equal "its state" stopped "$(state $name)"
done_ ctl vm snapshot remove $name two
done_ ctl vm snapshot remove $name new
equal "its files" "vda.raw vdb.qcow2" "$(files)"
check_by_boot $name
has_no_memory() { ! compgen -G "$lab_dir/shared/.clusterd/state/$(vm_of $name 'd["uuid"]').*"; }
until_true "its memory is deleted" has_no_memory
equal "warnings of changes by other tools" 0 "$(count_events vm.change-adopted,vm.changed-outside)"

# The agent stands still while a merge is begun for it. STEPS leave notes in $notes.old, and libvirtd
# dies with these.
# shellcheck disable=SC2016
merge_and_forget() { # SNAPSHOT STEPS
	take "$1"
	done_ lab exec "$(owner $name)" bash -ec '
		agent=$(pgrep -f "^[^ ]*clusterd-agent-vm") libvirtd=$(cat /run/lab/libvirtd.pid)
		vm=$2 notes=/run/libvirt/qemu/$2.xml
		kill -STOP $agent
		"$1" vm snapshot remove $vm $3 --no-wait
		virsh blockcommit $vm vda --active --shallow --wait
		eval "$4"
		kill -STOP $libvirtd
		mv $notes.old $notes
		kill -KILL $libvirtd $agent' forget "$LAB_BUILD/clusterctl/clusterctl" $name "$@"
}
is_free() { [[ $(vm_of $name 'not d["snapshots"] and not d["op"]') == true ]]; }
is_finished_by_boot() {
	until_true "all are up" all_up
	check_by_boot $name
	until_true "it is merged" is_free
	equal "its files" "vda.raw vdb.qcow2" "$(files)"
}

note "libvirtd dies before it has noted the target of a merge"
# shellcheck disable=SC2016
merge_and_forget aimless 'sed "/<mirror/,/<.mirror>/d" $notes >$notes.old'
until_true "it is merged while the guest runs" is_free
steps_on
is_finished_by_boot

# The guest is not started again until all of these have ended, so each builds on the last repair.
ends_by_itself() {
	until_true "all are up" all_up
	until_true "it is merged while the guest runs" is_free
	steps_on
	equal "its files" "vda.raw vdb.qcow2" "$(files)"
}
stalled=$(count_events snapshot.stalled)

note "libvirtd dies before it has noted that the guest has changed images"
# shellcheck disable=SC2016
merge_and_forget typed 'virsh suspend $vm; cp $notes $notes.old; virsh blockjob $vm vda --pivot'
ends_by_itself

note "libvirtd dies with notes that it cannot read, and they are repaired"
# shellcheck disable=SC2016
merge_and_forget untyped 'virsh suspend $vm; sed "s/job=.active-commit./job=\"\"/" $notes >$notes.old
	virsh blockjob $vm vda --pivot'
ends_by_itself

note "libvirtd dies before it has closed the image that the guest has left"
# shellcheck disable=SC2016
merge_and_forget open 'virsh suspend $vm; cp $notes $notes.old
	'"$(behind_libvirt job-complete job-dismiss)"
ends_by_itself

note "libvirtd dies before it has noted that it has cancelled the merge"
# shellcheck disable=SC2016
merge_and_forget cancelled 'cp $notes $notes.old; '"$(behind_libvirt block-job-cancel)"
ends_by_itself

note "libvirtd dies before it has noted the merge of an older snapshot"
take older
take newer
# shellcheck disable=SC2016
done_ lab exec "$(owner $name)" bash -ec '
	agent=$(pgrep -f "^[^ ]*clusterd-agent-vm") libvirtd=$(cat /run/lab/libvirtd.pid)
	vm=$2 notes=/run/libvirt/qemu/$2.xml
	kill -STOP $agent
	"$1" vm snapshot remove $vm older --no-wait
	virsh blockcommit $vm vda --top "$3" --shallow --bandwidth 1 --bytes
	cp $notes $notes.old
	virsh blockjob $vm vda --bandwidth 0
	while grep -q "<blockjob " $notes; do sleep 0.05; done
	kill -STOP $libvirtd
	mv $notes.old $notes
	kill -KILL $libvirtd $agent' forget "$LAB_BUILD/clusterctl/clusterctl" $name \
	"$(vm_of $name 'd["snapshots"][0]["layers"][0]["top"]')"
until_true "all are up" all_up
until_true "it is merged" happened snapshot.removed "vm $name" snapshot=older
until_true "the other is removed" ctl vm snapshot remove $name newer
ends_by_itself
equal "stalled snapshots" "$stalled" "$(count_events snapshot.stalled)"
equal "forgotten guests" 0 "$(count_events vm.forgotten)"
until_true "it migrates" ctl vm migrate $name "$(others "$(owner $name)" | head -n 1)" --live
is_finished_by_boot

note "libvirtd dies as the guest changes images, with notes that know of no merge"
# shellcheck disable=SC2016
merge_and_forget lost 'virsh suspend $vm
	sed "/<mirror/,/<.mirror>/d; /<blockjob /,/<.blockjob>/d" $notes >$notes.old
	virsh blockjob $vm vda --pivot'
until_true "it is said to be unfinished" happened snapshot.stalled "vm $name" snapshot=lost
until_true "all are up" all_up
steps_on
refused 1 "libvirt has lost track of the image" ctl vm snapshot remove $name lost
steps_on

note "a top image whose mark cannot be read does not count as unmarked"
top=$disks/$(basename "$(vm_of $name 'd["snapshots"][0]["layers"][0]["top"]')")
mv "$top" "$top.away"
refused 6 "" ctl vm snapshot remove $name lost --timeout 2s
mv "$top.away" "$top"
is_stalled() { [[ $(vm_of $name 'd["snapshots"][0]["stalled"] and not d["op"]') == true ]]; }
until_true "it has stalled again" is_stalled
equal "snapshots that were called ready" 0 "$(count_events snapshot.merge-left)"
is_finished_by_boot

note "the notes cannot be read, and do not say what the job was"
# shellcheck disable=SC2016
merge_and_forget forgotten 'virsh suspend $vm
	sed "s/job=.active-commit./job=\"\"/; /<blockjob /,/<.blockjob>/d" $notes >$notes.old
	virsh blockjob $vm vda --pivot'
until_true "it is said to be unfinished" happened snapshot.stalled "vm $name" snapshot=forgotten
has "the list" "libvirt has lost track of the VM" "$(ctl vm snapshot list $name)"
until_true "it is said to be forgotten" happened vm.forgotten "vm $name"
has "status" "has lost track of the guest.*vm stop $name --force" "$(ctl status || true)"
has "vm show" "has lost track of the guest.*vm stop $name --force" "$(ctl vm show $name)"
is_finished_by_boot

note "another tool merges one"
take five
done_ lab exec "$(owner $name)" virsh blockcommit $name vda --active --pivot
until_true "it is said to be lost" happened snapshot.lost "vm $name" snapshot=five
check_by_boot $name

take six --memory
done_ ctl vm stop $name --force
done_ ctl vm remove $name --with-disks
equal "files of the last snapshot" "" "$(find "$disks" -name '*.xml' -o -name vda.raw)"
rm -rf "$disks"
