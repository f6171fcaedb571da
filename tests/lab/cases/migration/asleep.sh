# shellcheck shell=bash disable=SC2154
# a guest has put itself to sleep: its move is refused at once, where libvirt's would never end
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
name=asleep
add_on $name n1
# The console ends with the guest.
{ printf '\necho mem >/sys/power/state\n' | ctl vm console $name --force || true; } >/dev/null 2>&1 &
sleeps() { lab exec n1 virsh domstate $name | tee /dev/stderr | grep -x pmsuspended >/dev/null; }
until_true "it sleeps" sleeps

for how in --plan --live --quick; do
	refused 1 "has put itself to sleep.*virsh dompmwakeup $name" ctl vm migrate $name n2 $how
done
until_true "no operation is in progress" nothing_under_way
equal "its owner" n1 "$(owner $name)"
equal "its processes on n2" "" "$(qemu_pids n2 $name)"
done_ ctl vm stop $name --force
