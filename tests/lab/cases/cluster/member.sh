# shellcheck shell=bash disable=SC2154
# a node is removed and added anew with an empty store; who votes follows
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
may_fence n1
voters() { ctl_on n2 status --json | field '" ".join(map(str, d["quorum"]["voters"]))'; }
vote() { [[ $(voters) == "$1" ]]; }
gone() { [[ $(ctl_on n2 node list --json | field '[n["name"] for n in d].count("'"$1"'")') == 0 ]]; }
up() { [[ $(ctl_on n2 node show "$1" --json | field 'd["state"]') == up ]]; }
via=n1
add_on member n1
boot_before=$(boot member)
equal "who votes" "1 2 3" "$(voters)"

note "what has something is not removed"
refused 1 'up and accepts VMs' ctl node remove n3
done_ ctl node set n1 placement=no
refused 1 'VM member is or may be running there' ctl node remove n1
done_ ctl node set n1 placement=yes
done_ ctl node set n3 placement=no
refused 1 'fence device bmc-n3 is configured for it' ctl node remove n3
done_ ctl fence remove bmc-n3

note "nor is a node with the only copy of a stopped VM's disk, or one that may run a new VM"
lab exec n3 sh -c 'mkdir /var/lib/own && truncate -s 1M /var/lib/own/vda.raw'
lab guest local 96 | sed 's,/clusterstorage/disks/local.raw,/var/lib/own/vda.raw,' >"$scratch/local.xml"
done_ ctl_on n3 vm add - --stopped <"$scratch/local.xml"
refused 1 'VM local may already be running there.*vm accept --not-running' ctl node remove n3
refused 1 'it will run twice' ctl vm accept --not-running local
done_ ctl vm accept --not-running local --yes
others_lack() { # PATH
	[[ $(ctl node list --json | field "[n['name'] for n in d if '$1' in n['facts']['lacks']]") == "['n1', 'n2']" ]]
}
until_true "the others have looked for its disk" others_lack /var/lib/own/vda.raw
refused 1 'VM local has a disk .* that no other node has.*vm disk move' ctl node remove n3
done_ ctl node resume n3
done_ ctl vm disk move local vda shared
done_ ctl node set n3 placement=no

note "nor one with the only copy of the backing file of a disk on a volume"
lab exec n3 sh -c 'truncate -s 1M /var/lib/own/base.raw &&
	qemu-img create -q -f qcow2 -F raw -b /var/lib/own/base.raw /clusterstorage/disks/thin.qcow2'
lab guest thin 96 | sed "s,disks/thin.raw,disks/thin.qcow2,; s,type=.raw.,type='qcow2'," >"$scratch/thin.xml"
done_ ctl node resume n3
done_ ctl_on n3 vm add "-" --set owners=n3 <"$scratch/thin.xml"
done_ ctl vm stop --force thin
done_ ctl vm set thin owners=
done_ ctl node set n3 placement=no
until_true "the others have looked for the backing file" others_lack /var/lib/own/base.raw
refused 1 'VM thin has .* a backing file that no other node has' ctl node remove n3
done_ ctl node resume n3
done_ ctl vm disk move thin vda shared
done_ ctl node set n3 placement=no

knows_its_removal() { { ctl_on "$1" status --json || true; } | has_message 'd["standing"]' outside node.here-removed; }
note "a voter is removed, and the cluster decides without it"
done_ ctl node remove n3
until_true "n3 is gone" gone n3
until_true "the other two vote, for both have fence devices" vote "1 2"
until_true "n3 says that it is none of the cluster's" knows_its_removal n3
refused 1 'removed it from the cluster' ctl_on n3 settings set fence.budget 4
lab service n3 restart clusterd
until_true "nor does a restart change that" knows_its_removal n3

note "with an empty store it is a node like any other"
done_ ctl node add n3 --address 10.77.0.3 --id 3
until_true "its old store is refused" happened node.old-store node=n3
lab service n3 stop clusterd
lab exec n3 sh -c 'rm /var/lib/clusterd/cluster.db*'
lab service n3 start clusterd
until_true "n3 is up" up n3
until_true "all three vote" vote "1 2 3"

note "one of them may fail again"
equal "the VM has not noticed" "$boot_before" "$(boot member)"
via=n2
lab kill n1
until_true "the VM runs elsewhere" other_boot member "$boot_before"
until_true "and that is known" runs member
lab start n1
until_true "n1 is up" up n1
