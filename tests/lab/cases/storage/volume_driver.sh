# shellcheck shell=bash disable=SC2154
# the driver gfs2: two nodes write to one LUN, one is cut off, and nothing of it gets through
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage
# set: storage
# limit: 1800
place=/clusterstorage/data1
volumectl=$LAB_BUILD/tests/agents/volumectl

# The first admission of each node.
volume() { # NODE VERB [NAME=VALUE...]
	lab exec "$1" "$volumectl" "$2" target=iqn.2000-01.test.lab:array lun=1 \
		portal=10.79.0.254:3260 portal=10.80.0.254:3260 \
		node="${1#n}" admission=1 "${@:3}"
}
sees() { volume "$1" look | grep -F -- "$2"; } # NODE TEXT

for node in n1 n2; do
	done_ lab exec $node sed -i "s#^fence_all.*#fence_all $("$volumectl" fence-program)#" /etc/dlm/dlm.conf
	done_ volume $node attach
	sees $node paths=2/2 || fail "$node has not the LUN by both ways"
done
if volume n1 admit; then fail "a heartbeat was written to a LUN that is not ours"; fi

note "a volume is made, and both nodes write to it"
touch "$lab_dir/formatted"
# What the case before left there may go.
done_ volume n1 format-force
for node in n1 n2; do
	done_ volume $node admit
	done_ volume $node mount
done
done_ volume n1 own
done_ lab exec n1 sh -c "echo from-n1 >$place/one"
equal "what n2 reads" from-n1 "$(lab exec n2 cat $place/one)"

note "it is not made anew over another cluster's"
if volume n1 format cluster=11111111-9dad-11d1-80b4-00c04fd430c8; then
	fail "another cluster took the LUN"
fi

note "n2 is cut off"
done_ volume n1 cut victim=2 victim-admission=1
refused=$(lab exec n2 dd if=/dev/zero of=/dev/sda bs=4096 seek=300 count=1 oflag=direct 2>&1 || true)
[[ $refused == *"Invalid exchange"* ]] || fail "n2 could write after it was cut off: $refused"
sees n2 key=0000000000000000 || fail "n2 holds itself to be admitted"
if volume n2 admit; then fail "n2 came back with the key that was cut off"; fi
sees n1 "mounted=1 owned=1 faults=0" || fail "n1 has lost the volume, too"

note "another cluster takes it over, while it is in use"
first=6ba7b810-9dad-11d1-80b4-00c04fd430c8 second=22222222-9dad-11d1-80b4-00c04fd430c8
refused=$(volume n1 admit cluster=$second before=$first 2>&1 || true)
[[ $refused == *"volume online data1 --take-over"* ]] || fail "it does not say what to do: $refused"
done_ volume n1 take-over cluster=$second before=$first
done_ lab exec n1 sh -c "echo second >$place/two && sync $place/two"
volume n1 look cluster=$second before=$first | grep -F "mounted=1 owned=1 faults=0" ||
	fail "it is not the other cluster's, whole"
if volume n1 admit; then fail "the first cluster has it, too"; fi

may_fence n2
done_ volume n1 unmount
# udev may still have the partition open after the unmount. The agent repeats a step that fails, too.
until_true "n1 has detached the LUN" volume n1 detach

note "what n2 has mounted is dead until it boots"
power_cycle n2
