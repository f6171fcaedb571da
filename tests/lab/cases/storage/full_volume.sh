# shellcheck shell=bash disable=SC2154
# a volume without room stops the guest that writes, and only it; it goes on when there is some
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 480
small=/var/small name=full-volume other=full-volume-not

mounted() { lab exec n1 mountpoint -q $small; }
reports() {
	count_events vm.stands-still node=n1 why:vm.disk-full,disk:vm.which-disk,disk=vda why:vm.on-volume,volume=small
}
is_reported() { (($(reports) > 0)); }
is_stopped() { [[ $(vm_of $name 'd["state"] + " " + d["seen_reason"]') == "paused nospace" ]]; }
goes_on() { [[ $(vm_of $name 'd["state"]') == running ]]; }
# Writes the whole disk except its beginning, which has the canary. It does not wait for the answer.
write_disk() {
	{ printf '\ndd if=/dev/zero of=/dev/vda bs=1M seek=1 count=14; sync\n' |
		ctl vm console $name --force || true; } >"$scratch/dd" 2>&1 &
}

note "a volume of 4 MiB, which only n1 has; the disk on it is thin, and has 16 MiB"
lab exec n1 mkdir -p $small
lab exec n1 mount -t tmpfs -o size=4m small $small
done_ ctl volume add small dir:$small --declared-shared
lab exec n1 truncate -s 16M $small/$name.raw
guests+=("$name")
lab guest $name | sed "s|/clusterstorage/disks/$name.raw|$small/$name.raw|; s|cache='[a-z]*'|cache='writeback'|" \
	>"$scratch/$name.xml"
done_ ctl vm add - --stopped --set owners=n1 <"$scratch/$name.xml"
start_on $name n1
add_on $other n1
has "its definition" 'error_policy="stop"' "$(ctl vm dumpxml $name)"
one_boot=$(boot $name)

note "it fills the volume, and stands still; the other one does not"
write_disk
until_true "it stands still for want of room" is_stopped
ticks_on $other
until_true "an event names the disk and the volume" is_reported
has "what vm list says" 'no space left for its disk vda' "$(ctl vm list)"
# The node resumes the guest now and then to repeat the write, and each attempt may let a tick through.
before=$(ticks $name)
until_true "the other one ticks 30 times" ticked $other "$(ticks $other)" 30
! ticked $name "$before" 10 || fail "it runs although its volume is full"

note "with more room it goes on by itself, as if nothing had been"
lab exec n1 mount -o remount,size=32m $small
until_true "it runs" goes_on
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"
equal "events about it" 1 "$(reports)"

note "a VM that is paused by hand meanwhile stays paused, whatever room there is"
lab exec n1 fallocate --punch-hole --offset 1M --length 14M $small/$name.raw
lab exec n1 bash -c "head -c 64M /dev/zero >$small/filler" || true
write_disk
until_true "it stands still again" is_stopped
done_ ctl vm pause $name
lab exec n1 rm $small/filler
always 10 "it is paused" is_state $name paused
done_ ctl vm resume $name
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"

done_ ctl vm stop $name --force
done_ ctl vm remove $name
done_ ctl volume remove small --yes
lab exec n1 umount $small
