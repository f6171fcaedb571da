# shellcheck shell=bash disable=SC2154
# a VM is rehearsed on its failover node; the test guest gives way, and nothing is left of it whatever dies
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --emulated
# set: more
# limit: 900
. "$lab_home/lib/guest_agent.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/planted_cpu.sh"
. "$lab_home/lib/rehearsal.sh"
sandbox() { lab exec "$1" virsh "$2" _clusterd-verify; } # NODE VERB
cpu_of() { sed -n '/<cpu /,/<\/cpu>/p' | tr -d '\n'; }
test_guest_runs() { sandbox "$1" domstate | grep running; }
is_clean() { # NODE
	no_qemu "$1" _clusterd-verify && ! lab exec "$1" pgrep -f '^qemu-nbd.*clusterd-verify' &&
		[[ -z $(lab exec "$1" sh -c 'ls -A /run/clusterd-verify; ls -d /run/clusterd-verify.* 2>/dev/null') ]]
}
# The guest "mute" has no agent, so its rehearsal lasts until something ends it.
begin_rehearsal() { # NODE
	ctl vm rehearse mute --timeout 1h 2>"$scratch/said" 3>&- &
	waiting=$!
	until_true "the test guest runs on $1" test_guest_runs "$1"
}
ends_without_result() { # NODE PATTERN
	local status=0
	wait "$waiting" || status=$?
	differ "the exit status" 0 $status
	has "what the command said" "has no result.*$2" "$(<"$scratch/said")"
	equal "the rehearsal on record" "$recorded" "$(rehearsal_of mute at_ms)"
	until_true "nothing is left on $1" is_clean "$1"
}
boot_forecast() { vm_of web 'str(d["outage"]["times"]["boot_ms"]) + " " + str("boot" in d["outage"]["times"]["unknown"])'; }

via=n1
report_emulated_cpus
add_vault
mkdir -p "$lab_dir/shared/disks"
truncate -s 8M "$lab_dir/shared/disks/web-data.raw"
guest_devices="<disk type='file'><driver name='qemu' type='raw'/><source file='/clusterstorage/disks/web-data.raw'/>"
guest_devices+="<target dev='vdb' bus='virtio'/></disk>"
add_with_agent web n3 reset
until_true "its agent answers" lab exec n3 virsh qemu-agent-command web '{"execute": "guest-ping"}'
done_ ctl vm set web prefer=n3,n2 ready=agent
until_true "it has a forecast" boot_forecast
equal "the boot in the forecast" "0 True" "$(boot_forecast)"
has "vm show" "rehearsed +never" "$(ctl vm show web)"

note "a healthy guest passes on its failover node, and its boot goes into the forecast"
equal "the node of the plan" n2 "$(ctl vm rehearse web --plan --json | field 'd["node_name"]')"
equal "the restore points after a plan" 0 "$(ctl vm backup list --json | field 'len(d)')"
has "the result" "^web on n2: passed" "$(ctl vm rehearse web --timeout 10m)"
equal "the boot in the forecast" "$(rehearsal_of web boot_ms) False" "$(boot_forecast)"
has "vm show" "rehearsed .* on n2: passed: .*estimate" "$(ctl vm show web)"
has "survives" "web +n2 .*boot .*estimated by a rehearsal" "$(ctl survives --show node/n3 || true)"
done_ ctl vm set web back=1s
has "the warning of back=" "estimated by a rehearsal" "$(vm_of web 'd["outage"]["warning"]')"
done_ ctl vm set web back=none
done_ is_clean n2

note "the weekly check is a rehearsal, too"
recorded=$(rehearsal_of web at_ms)
for via in n1 n3; do equal "what is due on $via" 0 "$(ctl vm backup verify --due --plan --json | field 'len(d)')"; done
via=n1
done_ ctl_on n2 vm backup verify --due --timeout 10m
differ "the rehearsal on record" "$recorded" "$(rehearsal_of web at_ms)"

note "a guest that does not come up in time is a warning with a screenshot"
refused 1 'vm rehearsal-screen web' ctl vm rehearse web --timeout 1ms
has_failed_with_screen web

note "a guest that libvirt refuses on its failover node has failed"
hook=/etc/libvirt/hooks/qemu.d/0-refuse
lab exec n2 sh -c "printf '#!/bin/sh\n[ \$2 != prepare ]\n' >$hook && chmod +x $hook"
has "what the command printed" '^web on n2: failed' "$(ctl vm rehearse web || true)"
has "the result" "^failed .*libvirt cannot start the guest" "$(rehearsal_of web result) $(rehearsal_of web text)"
lab exec n2 rm $hook
done_ is_clean n2

note "a guest that does not come up without one of its disks is unknown"
done_ ctl vm set web backup_skip=vdb
refused 6 'vm rehearsal-screen web' ctl vm rehearse web --timeout 1ms
has "the result" "may need a disk that is not in its backup" "$(rehearsal_of web text)"
done_ ctl vm set web backup_skip=none

note "a guest whose ready= needs the network is unknown"
done_ ctl vm set web ready=tcp:192.0.2.7:80
refused 6 'vm rehearsal-screen web' ctl vm rehearse web --timeout 10m
has "the result" "responded .* cannot be checked without a network" "$(rehearsal_of web text)"
done_ ctl vm stop web --force

note "a guest without an agent is unknown, and a VM that is off has no failover node"
guests+=(mute)
lab guest mute 96 >"$scratch/mute.xml"
done_ ctl vm add "$scratch/mute.xml" --stopped
refused 6 'the failover plan names no node for mute' ctl vm rehearse mute --timeout 1s
equal "the result" "unknown false" "$(rehearsal_of mute result) $(rehearsal_of mute on_failover_node)"
recorded=$(rehearsal_of mute at_ms)
done_ ctl vm set mute cpu=2008r2
start_on mute n3
done_ ctl vm set mute prefer=n3,n2

note "the test guest has the CPU of a restart, and ends with a cancel"
begin_rehearsal n2
has "the CPU of the VM" "<model.*<feature" "$(lab exec n3 virsh dumpxml mute | cpu_of)"
equal "its CPU" "$(lab exec n3 virsh dumpxml mute | cpu_of)" "$(sandbox n2 dumpxml | cpu_of)"
done_ ctl operation cancel "$(ctl operation list --json | field 'max(o["id"] for o in d if o["job"])')"
ends_without_result n2 "stopped by"

note "its command is killed"
begin_rehearsal n2
done_ lab exec n2 kill -KILL "$(lab exec n2 pgrep -ax clusterctl | awk '/ __rehearse / { print $1 }')"
ends_without_result n2 killed

note "its daemon is killed"
begin_rehearsal n2
kill_daemon n2
ends_without_result n2 ""
until_true "all are up" all_up

note "its libvirt restarts"
begin_rehearsal n2
lab service n2 restart libvirtd
ends_without_result n2 libvirt
until_true "its libvirt answers" agents_ok

note "it gives way to a drain"
begin_rehearsal n2
done_ ctl settings set migration.bandwidth_mib_s 4
done_ ctl node drain n3 --no-wait
ends_without_result n2 "given way, because n3 is being drained"
done_ ctl node resume n3
done_ ctl settings set migration.bandwidth_mib_s 0
until_true "the drain has ended" nothing_under_way
runs_on mute n3 || done_ ctl vm migrate mute n3

note "it gives way to a failover"
begin_rehearsal n2
may_fence n3
lab kill n3
ends_without_result n2 "given way, because a failover"
until_true "the VM runs on the node of its rehearsal" runs_on mute n2
lab start n3
until_true "all are up" all_up
