# shellcheck shell=bash disable=SC2154,SC2016
# a guest with a file system and a slow hook is never left frozen, and its clock is set after each pause
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 900
. "$lab_home/lib/guest_agent.sh"
name=thawed
on_owner() { lab exec "$(owner $name)" "$@"; }
newest() { vm_of $name "d['snapshots'][-1]['$1']"; }
freeze_is() { vm_of $name 'd["freeze"]' | tee /dev/stderr | grep -x "$1" >/dev/null; }
in_guest() { ask_guest $name '^ran-0' "$1"'; echo ran-$?'; }
writes() { in_guest 'echo word >/data/file && sync'; }
problems() { ctl status || true; }
# It may be ahead by the time that it takes to ask.
is_on_time() {
	local before=$EPOCHSECONDS told
	told=$(on_owner virsh domtime $name | tr -dc 0-9)
	echo "behind by $((before - ${told:-0})) s"
	((before - ${told:-0} <= 1))
}
# The guest stands still for as long as it has to be behind.
has_stood() { (($(tail -n 1 "$(tick_log $name)" | cut -d ' ' -f 1) / 1000 + 5 <= EPOCHSECONDS)); }

mkdir -p "$lab_dir/shared/disks"
truncate -s 16M "$lab_dir/shared/disks/$name-data.raw"
guest_devices="<disk type='file'><driver name='qemu' type='raw'/><source file='/clusterstorage/disks/$name-data.raw'/>"
guest_devices+="<target dev='vdb' bus='virtio'/></disk>"
add_with_agent $name n1 pause
until_true "its guest agent answers" trouble_is $name well
one_boot=$(boot $name)
mount_file_system $name
done_ ctl vm snapshot add $name held
equal "whether it was frozen" true "$(newest frozen)"
writes

note "the freeze outlasts the agent that has ordered it, and ends on another node"
in_guest ': >/hold'
done_ ctl vm snapshot add $name slow --no-wait
in_guest 'until [ -e /in-hook ]; do sleep 0.2; done'
kill_daemon n1
until_true "the thaw is on record" freeze_is thaw-owed
until_true "no operation is in progress" nothing_under_way
equal "whether it was frozen" false "$(newest frozen)"
has "the status" "VM $name is waiting to be thawed: .*not confirmed" "$(problems)"
done_ ctl vm migrate $name n2
done_ freeze_is thaw-owed
in_guest 'busybox rm /hold'
until_true "the guest confirms the thaw" freeze_is thawed
writes
equal "the definition" "" "$(ctl vm dumpxml $name | grep owed || true)"
equal "changes from outside" "" "$(vm_of $name 'd["changed_outside"]')"

note "the freeze of another tool is left alone, and does not count"
done_ on_owner virsh domfsfreeze $name
has "the answer" "another tool has frozen the guest's file systems" "$(ctl vm snapshot add $name beside 2>&1)"
has "the thaw" "Thawed 1" "$(on_owner virsh domfsthaw $name)"

note "the clock"
done_ ctl vm pause $name
until_true "it has been paused for a while" has_stood
done_ ctl vm resume $name
until_true "its clock is set after a pause" is_on_time
done_ ctl vm pause $name
until_true "it has been paused for a while" has_stood
done_ ctl vm migrate $name n1 --quick
done_ ctl vm resume $name
until_true "its clock is set after a restore" is_on_time
done_ on_owner virsh suspend $name
until_true "it has been paused for a while" has_stood
done_ ctl vm migrate $name n2
until_true "its clock is set where it runs again" is_on_time
equal "events about its clock" 0 "$(count_events vm.clock-no-agent,vm.clock-not-set)"
equal "its boot" "$one_boot" "$(boot $name)"

note "a freeze that has lapsed, as that of Windows does"
in_guest ': >/lapse; busybox killall qemu-ga; until [ -e /lapsing ]; do sleep 0.2; done'
until_true "the other guest agent answers" on_owner virsh qemu-agent-command $name '{"execute":"guest-ping"}'
has "the answer" "may not have stayed frozen" "$(ctl vm snapshot add $name lapsed 2>&1)"
equal "whether it was frozen" false "$(newest frozen)"
done_ freeze_is thawed
