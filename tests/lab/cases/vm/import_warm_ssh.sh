# shellcheck shell=bash disable=SC2154,SC2034
# a warm import over ssh ends with the guest's disk, whatever has happened between its passes
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
# setup: extra
# limit: 1500
name=warm-ssh source=qemu+ssh://root@old:2222/system from=n1
# shellcheck source=/dev/null
. "$lab_home/lib/old_home.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/jobs.sh"
top=a.qcow2
no_job() { ! old_virsh backup-dumpxml; }
no_reader() { ! old pgrep -f '^python3 -I -c|^qemu-nbd'; }

# A pass over the stopped guest must go that way, and leave its disk. Then tracking begins anew.
ends_equal() { # METHOD
	is_shut_off >/dev/null || stop_old_guest
	pass
	equal "how it went" "$1" "$(of_pass 0 method)"
	same_disk qcow2 $top .clusterd/warm/$name/files/vda.qcow2
	done_ old_virsh start
	pass
}

# The real ssh, whose output stands still in the first block until the file "go" is there.
# ssh makes its input non-blocking, which without cat is the same socket as the output of dd.
mkdir "$scratch/slow"
cat >"$scratch/slow/ssh" <<END
#!/bin/bash
cat | $scratch/client/ssh "\$@" | {
	dd bs=1 count=100000 status=none
	echo \$PPID >$scratch/stalled
	until [[ -e $scratch/go ]]; do sleep 0.1; done
	cat
}
END
chmod 755 "$scratch/slow/ssh"
stall() { # OPTION...
	rm -f "$scratch/stalled" "$scratch/go"
	warm_with "$scratch/slow" $source $name "$@" >"$scratch/slowly" 2>&1 &
	stalled=$!
	until_true "the pass stands still" test -s "$scratch/stalled"
}

start_sshd
add_vault
define_old_guest
done_ old_virsh start
until_true "it ticks" ticked $name 0 3

note "refusals, and a plan"
refused 1 'Connection refused' warm_with "$scratch/client" qemu+ssh://root@old:2223/system $name
refused 1 'failed to get domain' warm_with "$scratch/client" $source other
pass --plan
equal "the size in the plan" $((64 << 20)) "$(of_pass 0 size_bytes)"
done_ test ! -e "$shared/.clusterd/warm/$name"
pass --compare
equal "checkpoints with --compare" "" "$(old_virsh checkpoint-list --name)"

note "a pass is an operation, which can be cancelled, and which a hang-up does not end"
for end in cancelled "done"; do
	pass --abandon
	stall --compare
	job=$(newest_job)
	until_true "it shows its progress" job_shows "^import $name n1 running copying"
	if [[ $end == cancelled ]]; then
		done_ ctl_on n2 operation cancel "$job"
	else
		lab exec n1 pkill -HUP -x 'ssh|clusterctl'
	fi
	touch "$scratch/go"
	wait $stalled || true
	until_true "it is $end" job_shows "n1 $end"
	until_true "the reader has ended" no_reader
done

note "clusterctl is killed in a pass, beside which no other runs"
old_write 0 'write -P 2 30M 2M'
stall
has "the job" clusterd-warm "$(old_virsh backup-dumpxml || cat "$scratch/slowly")"
refused 1 'another import' warm
done_ lab exec n1 kill -KILL "$(cat "$scratch/stalled")"
touch "$scratch/go"
wait $stalled && fail "a killed pass ended well"
until_true "the job has ended" no_job
until_true "the reader has ended" no_reader
equal "the files there" "a.qcow2 b.raw" "$(old ls "$images" | xargs)"
ticks_on $name
pass
equal "how the next pass went" compared "$(of_pass 0 method)"

note "tracking goes on over passes and a restart"
old_write 0 'write -P 3 40M 4k'
pass
equal "how it went" tracked "$(of_pass 0 method)"
equal "its checkpoints" 1 "$(old_virsh checkpoint-list --name | grep -c .)"
old_write 0 'write -P 4 41M 4k'
stop_old_guest
done_ old qemu-io -c 'write -P 5 42M 4k' -c 'discard 3M 1M' "$images/a.qcow2"
done_ old_virsh start
old_write 0 'write -P 6 43M 4k'
ends_equal tracked

note "its QEMU dies"
old_write 0 'write -P 7 44M 4k'
old_write 0 flush
done_ old kill -KILL "$(qemu_pids n2 $name)"
until_true "it is off" is_shut_off
ends_equal compared
equal "its checkpoints" 1 "$(old_virsh checkpoint-list --name | grep -c .)"

note "the disk grows"
done_ old_virsh blockresize vda 80M
old_write 0 'write -P 8 70M 4k'
ends_equal compared

note "the copy is damaged"
truncate -s 10 "$shared/.clusterd/warm/$name/files/vda.qcow2"
ends_equal compared

note "a snapshot in a file of its own is made and merged; another stays"
done_ old_virsh snapshot-create-as one --disk-only --no-metadata --diskspec vdb,snapshot=no
old_write 0 'write -P 9 45M 4k'
done_ old_virsh blockcommit vda --active --pivot --wait
ends_equal tracked
done_ old_virsh snapshot-create-as two --disk-only --no-metadata --diskspec vdb,snapshot=no
top=a.two
old_write 0 'write -P 10 46M 4k'
ends_equal compared
old_write 0 'write -P 11 47M 4k'
ends_equal tracked

note "a snapshot within the image is reverted to, and deleted"
stop_old_guest
done_ old qemu-img snapshot -c inner "$images/$top"
done_ old_virsh start
old_write 0 'write -P 12 48M 4k'
pass
stop_old_guest
done_ old qemu-img snapshot -a inner "$images/$top"
done_ old qemu-img snapshot -d inner "$images/$top"
ends_equal compared

note "a disk is written to during the last pass; the import is given up"
old_write 1 'write -P 13 0 1M'
stop_old_guest
before=$(old_virsh dumpxml)
stall --finish
refused 1 'moved-to-clusterd' old_virsh start
done_ old dd if=/dev/urandom of="$images/b.raw" count=1 conv=notrunc
touch "$scratch/go"
wait $stalled && fail "the last pass ended well"
has "the refusal" 'changed during the last pass .*b.raw' "$(cat "$scratch/slowly")"
refused 3 'no VM' ctl vm show $name
refused 1 'not by this import' warm --finish --name again
pass --abandon
equal "its definition there" "$before" "$(old_virsh dumpxml)"
equal "what is left of the passes" "" "$(ls "$shared/.clusterd/warm")"

note "the last pass is the only one, and the VM starts beside its barred definition"
pass --finish --stopped
same_disk qcow2 $top $name/vda.qcow2
same_disk raw b.raw $name/vdb.qcow2
start_on $name n2
done_ ctl vm backup now $name
done_ ctl vm backup now $name
equal "its second backup" tracked "$(vm_of $name 'd["backup"]["last"]["kind"]')"
done_ ctl vm disk add $name shared:1M
has "its disks on record" "$name/vda.qcow2.*$name/vdb.qcow2.*$name/vdc.qcow2" "$(ctl vm dumpxml $name | tr -d '\n')"
remove_vms
refused 1 'moved-to-clusterd' old_virsh start
forget_old_guest
