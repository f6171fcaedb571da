# shellcheck shell=bash disable=SC2016,SC2154
# a VM with a CD-ROM whose image only one node has, and one that wants huge pages where there are none
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
name=cdrom iso=/var/tools.iso

# define NAME SED-SCRIPT: a guest like any other, but for what the script makes of its definition.
define() { lab guest "$1" 96 | sed "$2" >"$scratch/$1.xml"; }
has_image() { ! ctl node show "$1" --json | grep -F "$iso" >/dev/null; }

note "it starts where its image is, though all others are just as empty"
lab exec n3 truncate -s 1M $iso
guests+=("$name")
define $name "s|</devices>|<disk type='file' device='cdrom'><driver name='qemu' type='raw'/><source file='$iso'/>\
<target dev='hdc' bus='ide'/></disk>&|"
done_ ctl vm add - --no-wait <"$scratch/$name.xml"
until_true "$name runs on n3" runs_on $name n3
ticks_on $name
equal "events of it: added, and runs on n3" 2 "$(count_events any "vm $name")"
has "why it is not elsewhere" "no $iso" "$(ctl why-not $name n1)"
refused 1 "n2 cannot take $name: it has no $iso" ctl vm migrate $name n2
has "what the node says" "lacks +$iso" "$(ctl node show n2)"

note "a snapshot says the same without the cluster"
ctl snapshot >"$scratch/cluster.json"
has "the plan" "n1, n2: has no $iso" "$(ctl plan --snapshot - restart n3 <"$scratch/cluster.json" || true)"

note "once another node has it, that one can take it"
lab exec n2 truncate -s 1M $iso
until_true "n2 says that it has it" has_image n2
one_boot=$(boot $name)
done_ ctl vm migrate $name n2 --live
ticks_on $name
equal "its boot" "$one_boot" "$(boot $name)"

note "a CD-ROM without a medium asks for nothing"
define empty "s|</devices>|<disk type='file' device='cdrom'><target dev='hdc' bus='ide'/></disk>&|"
guests+=(empty)
done_ ctl vm add - --no-wait --set prefer=n1 <"$scratch/empty.xml"
until_true "empty runs on n1" runs_on empty n1

note "a serial port is written to a file, whose directory one node has"
done_ lab exec n3 mkdir -p /var/log/ports
define port "s|</devices>|<serial type='file'><source path='/var/log/ports/port.log'/><target port='1'/></serial>&|"
guests+=(port)
done_ ctl vm add - --no-wait <"$scratch/port.xml"
until_true "port runs on n3" runs_on port n3
refused 1 'n1 cannot take port: it has no directory for /var/log/ports/port.log' ctl vm migrate port n1

note "a bridge of a node that has more of them than it can tell"
lab exec n2 bash -c 'for i in {1..70} office; do echo "link add many-$i type bridge"; done | ip -batch - && ip link set many-office up'
tells_many() { [[ $(node_of n2 'len(d["facts"]["bridges"])') == 64 ]]; }
until_true "n2 tells of as many as it can" tells_many
define office "s|</devices>|<interface type='bridge'><source bridge='many-office'/><model type='virtio'/></interface>&|"
guests+=(office)
done_ ctl vm add - --no-wait <"$scratch/office.xml"
until_true "office runs on n2" runs_on office n2
done_ ctl vm stop office --force
lab exec n2 bash -c 'for i in {1..70} office; do echo "link del many-$i"; done | ip -batch -'

note "huge pages that nobody has set aside"
define pages "s|<vcpu>|<memoryBacking><hugepages><page size='1' unit='GiB'/></hugepages></memoryBacking>&|"
done_ ctl vm add - --stopped <"$scratch/pages.xml"
refused 1 'n1 has 0 MiB free in huge pages of 1 GiB, but the VM needs 96 MiB' ctl vm start pages
done_ ctl vm remove pages
