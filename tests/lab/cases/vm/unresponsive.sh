# shellcheck shell=bash disable=SC2154
# a QEMU does not respond: that is shown, it holds up no other VM, and a forced stop ends it
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
name=unresponsive other=responsive
is_unresponsive() { vm_of $name 'd["seen_reason"]' | grep -x unresponsive >/dev/null; }
add_on $name n2
add_on $other n2
pid=$(qemu_pids n2 $name)

note "its process is stopped, and continued"
lab exec n2 kill -STOP "$pid"
until_true "it is noticed" is_unresponsive
has "the status" "VM $name .*QEMU does not respond.*vm stop $name --force" "$(ctl status || true)"
for command in migrate resume reset; do
	refused 1 "is not responding.*vm stop $name --force" ctl vm $command $name
done
lab exec n2 kill -CONT "$pid"
until_true "it runs again" runs_on $name n2
ticks_on $name

note "its main thread hangs, which only a command can find out; then its node is drained"
lab exec n2 /usr/bin/python3 -IS -c 'import ctypes, os, sys
PTRACE_SEIZE, PTRACE_INTERRUPT, ALL_THREADS = 0x4206, 0x4207, 0x40000000
pid, ptrace = int(sys.argv[1]), ctypes.CDLL(None).ptrace
assert ptrace(PTRACE_SEIZE, pid, None, None) == 0 and ptrace(PTRACE_INTERRUPT, pid, None, None) == 0
while os.WIFSTOPPED(os.waitpid(pid, ALL_THREADS)[1]):
    pass' "$pid" 3>&- &
holder=$!
until_true "it hangs" lab exec n2 grep -q 'tracing stop' "/proc/$pid/status"
refused 1 "$name.*is not responding" ctl node drain n2
differ "the other VM's node" n2 "$(owner $other)"
until_true "it is noticed" is_unresponsive
done_ ctl vm stop $name --force
wait $holder
done_ ctl node resume n2
start_on $name n2
until_true "it runs" runs_on $name n2
