# shellcheck shell=bash disable=SC2154
# a guest moves by post-copy, and survives a cut stream and the deaths of daemons and libvirtd
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --create
# set: long
# limit: 1200
name=postcopy
. "$lab_home/lib/postcopy.sh"
add_restless
has "the plan" 'using post-copy: .* loses its memory' "$(ctl vm migrate $name n2 --plan 2>&1)"
has "the plan of a drain" "$name may migrate with post-copy" "$(ctl node drain n1 --plan 2>&1)"
switch_over
refused 1 'is migrating by post-copy' ctl vm cancel $name
waiting="$LAB_BUILD/clusterctl/clusterctl operation wait $(vm_of $name 'd["op"]') --timeout 3s"
has "the progress" 'post-copy .needs both' "$(lab exec n1 script -qc "$waiting" /dev/null </dev/null)"
arrives
has "the result" 'moved by post-copy' "$(ctl operation list)"

note "the stream is silent for a while"
# The sixth repetition comes after 13 s.
was_long_silent() { lab exec "$from" ss -Htni 'dport >= 49152 and dport <= 49215' | grep 'backoff:[6-9]' >/dev/null; }
switch_over
cut_stream
until_true "the source has tried six times" was_long_silent
mend_stream
arrives

note "the stream is reset, and mended"
switch_over
reset_stream
arrives

# Shorter than the rest of the copy: whoever takes it up must see that it goes on.
set_for_now migration.postcopy_stall_s 12
for side in from to; do
	for victim in clusterd libvirtd; do
		switch_over
		note "$victim dies on ${!side} ($side)"
		lab service "${!side}" kill $victim
		arrives
	done
done

# A request that the daemon has made on old news would be carried out when the agent wakes.
note "the destination's agent stalls while the last pages arrive"
unread() { lab exec "$to" ss -Hxp | awk -v pid="pid=$agent," '$1 == "u_seq" && index($0, pid) { n += $3 } END { print n + 0 }'; }
is_agent_asked() { (($(unread) > unread_before)) || ! lab exec "$to" test -e "/proc/$agent"; }
switch_over
agent=$(lab exec "$to" pgrep -of '^[^ ]*clusterd-agent-vm')
done_ lab exec "$to" kill -STOP "$agent"
limit_s=150 until_true "the source has ended" no_qemu "$from" $name
unread_before=$(unread)
until_true "the daemon has asked its agent" is_agent_asked
lab exec "$to" kill -CONT "$agent" || true
arrives
