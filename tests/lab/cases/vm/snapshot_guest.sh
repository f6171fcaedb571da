# shellcheck shell=bash disable=SC2154
# snapshots of a Linux guest: its guest agent freezes it, or hangs; a backup tool and a slow merge are in the way
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 900
. "$lab_home/lib/guest_agent.sh"
name=frozen
on_owner() { lab exec "$(owner $name)" "$@"; }
newest() { vm_of $name "d['snapshots'][-1]['$1']"; }
has_job() { on_owner virsh blockjob $name vda | grep -i commit; }

add_with_agent $name n1 pause
until_true "its guest agent answers" trouble_is $name well
one_boot=$(boot $name)
done_ ctl vm snapshot add $name cold
equal "whether it was frozen" true "$(newest frozen)"

note "a guest agent that is silent is not asked to freeze"
ask_guest $name '^signalled-0' 'busybox killall -STOP qemu-ga; echo signalled-$?'
done_ ctl vm snapshot add $name late
equal "whether it was frozen" false "$(newest frozen)"
signal_agent $name CONT
done_ ctl vm snapshot remove $name late

note "another tool's backup"
echo "<domainbackup mode='pull'><server transport='unix' socket='/tmp/nbd-$$'/><disks><disk name='vda' type='file'>
	<scratch file='/clusterstorage/disks/scratch-$$'/></disk></disks></domainbackup>" >"$lab_dir/shared/backup.xml"
done_ on_owner virsh backup-begin $name /clusterstorage/backup.xml
refused 1 "another tool has a job running on the VM" ctl vm snapshot add $name beside
done_ on_owner virsh domjobabort $name
rm "$lab_dir/shared/backup.xml"

note "a slow merge is cancelled, and then gives way to a drain"
has_begun() { [[ $(newest partly_merged) == true ]]; }
# QEMU's job goes on from one request to the next, so the cluster takes this one for its own.
merge_slowly() {
	ask_guest $name '^filled-0' 'dd if=/dev/urandom of=/dev/vda bs=1M seek=1 count=15 conv=fsync; echo filled-$?'
	done_ on_owner virsh blockcommit $name vda --active --shallow --bandwidth 20000 --bytes
	done_ ctl vm snapshot remove $name cold --no-wait
	until_true "it has begun" has_begun
}
merge_slowly
refused 1 "a snapshot operation is running" ctl vm migrate $name
done_ ctl vm cancel $name
equal "whether it is stalled" true "$(newest stalled)"
! has_job || fail "the job goes on"
done_ ctl vm migrate $name
merge_slowly
from=$(owner $name)
done_ ctl node drain "$from"
until_true "it is merged on its new node" happened snapshot.removed "vm $name" snapshot=cold
done_ ctl node resume "$from"
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
