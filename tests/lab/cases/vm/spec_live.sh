# shellcheck shell=bash disable=SC2154
# a running guest catches up with its spec, also if a step fails or its daemon dies
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 3
# limit: 900
. "$lab_home/lib/spec.sh"
name=typed
guests+=("$name")
live() { lab exec "$(owner $name)" virsh dumpxml $name | xargs; }
pending() { spec '" ".join(c["field"] for c in d["status"]["pending"])'; }
is_over() { [[ $(vm_of $name 'd["op"]') == 0 ]]; }
add_bridges
lab guest $name 128 |
	sed "s|<memballoon model='none'/>|<memballoon model='virtio'/>|; s|<vcpu>1|<vcpu current='1'>2|" >"$scratch/xml"
done_ ctl vm add - --stopped <"$scratch/xml"
start_on $name n2
first=$(boot $name)
reads_back

note "one change, with several steps in the guest"
mac=52:54:00:00:07:07
wanted='"memory_mib": 112, "memory_max_mib": 128, "vcpus": 2, "tags": ["x"],
	"disks": [{"iops": 5000, "rate_kib_s": 51200}, {"volume": "shared", "size_mib": 8}],
	"nics": [{"mac": "'$mac'", "bridge": "br6"}]'
said=$(changes "$wanted")
[[ $said != *next-start* ]] || fail "something waits: $said"
for part in 'static>2</vcpu' '<total_iops_sec>5000<' '<total_bytes_sec>52428800<' 'dev=vdb' "$mac" 'currentMemory unit=KiB>114'; do
	has "the guest" "$part" "$(live)"
done
equal "what waits" "" "$(pending)"
equal "a repeat" "" "$(changes "$wanted")"
changes_nothing 1 'does not give back vCPUs' '"vcpus": 1, "vcpus_max": 2'

note "the daemon finishes a change whose client and daemon have gone"
done_ apply '"memory_mib": 128, "nics": [{"bridge": "br7", "link": false}],
	"disks": [{"iops": null}, {}, {"volume": "shared", "size_mib": 8}]' --no-wait
kill_daemon n2
until_true "all are up" all_up
until_true "the change is over" is_over
has "the guest" 'dev=vdc.*bridge=br7.*link state=down' "$(live)"
equal "what waits" "" "$(pending)"

note "a part waits for the next start, and the rest does not"
equal "the changes" "memory_mib:next-start disks.vdb:now disks.vdc.size_mib:now" \
	"$(changes '"memory_mib": 160, "disks": [{"target": "vda"}, {"target": "vdc", "size_mib": 16}]' --delete-disks)"
has "the files" '^vdc\.[a-z0-9]*$' "$(files)"
equal "what waits" memory_mib "$(pending)"
done_ ctl vm migrate $name n1
done_ apply '"power": "paused"'
changes_nothing 1 'is paused' '"tags": [], "disks": [{}, {}, {"volume": "shared", "size_mib": 8}]'
done_ apply '"power": "running", "notes": "resumed"'
ticks_on $name
equal "its boot" "$first" "$(boot $name)"
done_ ctl node drain n3
changes_nothing 1 'could not start afterwards' '"rules": {"owners": ["n3"]}' --restart
done_ ctl node resume n3
equal "a restart" true "$(apply '' --restart --json | field 'd["restarted"]')"
until_true "it has booted again" other_boot $name "$first"
has "the guest" '<memory unit=KiB>163840' "$(live)"
equal "a second restart" false "$(apply '' --restart --json | field 'd["changed"]')"
equal "the changes" boot:next-start "$(changes '"boot": ["network", "disk"]')"
equal "what waits" definition "$(pending)"
done_ ctl vm stop $name --force

note "a guest that keeps a disk keeps its data, and gets the other steps"
name=deaf
done_ apply '"memory_mib": 64, "vcpus": 1, "firmware": "bios", "cloud_init": {"user": "first"},
	"disks": [{"volume": "shared", "size_mib": 4, "format": "raw"}]'
genisoimage -quiet -o "$lab_dir/shared/setup.iso" "$lab_home/lib/spec.sh"
refused 1 'did not take all of it' apply '"cd": "shared:setup.iso", "cloud_init": {"user": "second"},
	"disks": [{"target": "vdc", "volume": "shared", "size_mib": 4, "format": "raw"}]' --delete-disks
equal "the files" "cloud-init-2.iso cloud-init.iso vda.raw vdc.raw" "$(files)"
has "the guest" 'dev=vdc.*setup.iso' "$(live)"
equal "what waits" disks.vda "$(pending)"
node=$(owner $name)
via=$(others "$node" | sed -n 1p)
may_fence "$node"
lab kill "$node"
has_caught_up() { runs $name && [[ $(live) != *dev=vda* && $(live) == *cloud-init-2.iso* ]]; }
until_true "it has started with its spec" has_caught_up
boot_all
