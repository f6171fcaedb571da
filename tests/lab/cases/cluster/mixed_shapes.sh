# shellcheck shell=bash disable=SC2154
# guests with several cores, and each shape that the product makes, move between Debian 12 and 13, also if 0.2.0 started them
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --other-debian n3
# build: last
# set: long
# setup: debian
# limit: 900
. "$lab_home/lib/upgrade.sh"
older=n2 newer=n3
lab exec n2 grep -q '^VERSION_ID="12"' /etc/os-release || older=n3 newer=n2
owners=(--set "owners=$older,$newer" --set max_blackout=60s --set stop_timeout=1s)

add_cores() { # NAME NODE TOPOLOGY [OPTION...]
	guests+=("$1")
	done_ ctl vm add - --stopped "${owners[@]}" "${@:4}" < <(
		lab guest "$1" 96 | sed "s|<vcpu>1</vcpu>|<vcpu>2</vcpu><cpu>${model:-}<topology sockets='1' $3/></cpu>|"
	)
	start_on "$1" "$2"
}
other_than() { [[ $1 == "$older" ]] && echo $newer || echo $older; }
restarts_on() { lab exec "$1" grep -c restart-libvirtd /var/log/clusterd.log || true; }
cpu_of() { lab exec "$(owner "$1")" virsh dumpxml "$1" | sed -n '/<cpu /,/<\/cpu>/p'; }
# Only the two features may differ from node to node.
other_features() { cpu_of "$1" | grep "policy='require'" | grep -v "'ht'\|'cmp_legacy'" | sort; }

there_and_back() { # NAME
	local how to one_boot='' features
	features=$(other_features "$1")
	[[ " ${guests[*]} " != *" $1 "* ]] || one_boot=$(boot "$1")
	for how in --live --live --quick --quick; do
		to=$(other_than "$(owner "$1")")
		done_ ctl vm migrate "$1" "$to" --plan
		done_ ctl vm migrate "$1" "$to" $how
		has "libvirt's word on $1 on $to" '^running' "$(lab exec "$to" virsh domstate "$1")"
		has "libvirt's check of $1" "check='full'" "$(cpu_of "$1")"
		equal "the other CPU features of $1" "$features" "$(other_features "$1")"
		[[ -n $one_boot ]] || continue
		until_true "$1 ticks on $to" ticked_on "$1" "$to" "$(ticks "$1")"
		equal "the boot of $1" "$one_boot" "$(boot "$1")"
	done
}

note "the release starts guests with two cores on both"
add_cores of-older $older "cores='2' threads='1'"
add_cores of-newer $newer "cores='2' threads='1'"
for node in n1 n2 n3; do
	lab exec $node mount --bind "$new" "$LAB_BUILD"
	lab service $node restart clusterd
	until_true "all are up" all_up
done
LAB_BUILD=$new
raise_level
has "the plan" 'libvirtd .* is restarted first' "$(ctl vm migrate of-older $newer --plan 2>&1)"
equal "the restarts of libvirtd for a plan" 0 "$(restarts_on $older)"
there_and_back of-older
there_and_back of-newer

note "the memory of a snapshot is restored on the other release"
done_ ctl vm snapshot add of-older kept --memory
done_ ctl vm migrate of-older $newer
done_ ctl vm set of-older prefer=$newer owners=$newer
done_ ctl vm snapshot revert of-older kept --stop --yes
until_true "it ticks on $newer" ticked_on of-older $newer "$(ticks of-older)"
done_ ctl vm set of-older prefer=$older owners=$older,$newer

note "threads, and other CPU settings"
add_cores threads $older "cores='1' threads='2'"
add_cores masked $newer "cores='2' threads='1'" --set cpu=2008r2
model='<model>Nehalem</model>' add_cores intel $older "cores='2' threads='1'"
for name in threads masked intel; do
	there_and_back $name
done

note "what vm add makes; these have nothing to boot"
made() { # NAME NODE
	done_ ctl vm set "$1" "prefer=$2"
	start_emulated "$1"
	there_and_back "$1"
	done_ ctl vm stop "$1" --force --yes
}
for node in $older $newer; do
	done_ ctl vm add "linux-$node" --memory 64M --cpus 2 --disk shared:1M "${owners[@]}" --stopped
	made "linux-$node" "$node"
	done_ ctl vm add "windows-$node" --os windows --memory 128M --cpus 2 --disk shared:1M "${owners[@]}" --stopped
	made "windows-$node" "$node"
done

note "what vm import makes"
done_ qemu-img create -f vmdk "$scratch/disk.vmdk" 4M
cat >"$scratch/100.conf" <<-END
	name: proxmox
	memory: 64
	cores: 2
	scsihw: virtio-scsi-single
	scsi0: local:vm-100-disk-0,size=4M
END
cat >"$scratch/vmware.vmx" <<-END
	virtualHW.version = "19"
	displayName = "vmware"
	guestOS = "debian11-64"
	memSize = "64"
	numvcpus = "4"
	cpuid.coresPerSocket = "2"
	scsi0.present = "TRUE"
	scsi0:0.present = "TRUE"
	scsi0:0.fileName = "disk.vmdk"
END
import() { done_ lab exec $older "$LAB_BUILD/clusterctl/clusterctl" vm import "$@" "${owners[@]}" --stopped; }
import "$scratch/100.conf" "$scratch/disk.vmdk"
made proxmox $older
import "$scratch/vmware.vmx" --bus sata
made vmware $newer

note "one restart of libvirtd serves a drain to one release"
for name in "${guests[@]}"; do
	[[ $(owner "$name") == "$older" ]] || done_ ctl vm migrate "$name" $older --quick
done
restarts=$(restarts_on $older)
done_ ctl node drain $older
for name in "${guests[@]}"; do
	until_true "$name ticks on $newer" ticked_on "$name" $newer "$(ticks "$name")"
done
equal "the restarts for the drain" $((restarts + 1)) "$(restarts_on $older)"
equal "failed operations" "" \
	"$(ctl operation list --json | field "' '.join(o['text'] for o in d if o['outcome'] == 'failed')")"
equal "losses of libvirt" "" "$(find_events node.libvirt-lost)"
done_ ctl node resume $older

note "libvirtd is not restarted while that could kill a guest"
restarts=$(restarts_on $newer)
done_ lab exec $newer sh -c 'mkdir /var/pool && truncate -s 1M /var/pool/a && virsh pool-create-as pool dir --target /var/pool'
done_ lab exec $newer virsh create /dev/stdin <<-END
	<domain type='qemu'><name>outsider</name><memory unit='MiB'>32</memory><os><type>hvm</type></os>
	<devices><disk type='volume'><source pool='pool' volume='a'/><target dev='vda'/></disk></devices></domain>
END
for how in --plan --live; do
	refused 1 'could end the guest outsider .* storage pool.*--quick' ctl vm migrate intel $older $how
done
has "the plan of a drain" "of intel to $older may not be possible: .*guest outsider" "$(ctl node drain $newer --plan 2>&1)"
done_ lab exec $newer virsh destroy outsider
equal "the warnings without that guest" "" "$(ctl node drain $newer --plan 2>&1 | sed -n '/possible\|not checked/p')"
key=$(lab exec $newer sh -c 'echo /var/lib/libvirt/qemu/domain-*-masked/master-key.aes')
done_ lab exec $newer mv "$key" "$key.away"
refused 1 'would end the guest masked .*master-key.aes is missing' ctl vm migrate intel $older --live
done_ lab exec $newer mv "$key.away" "$key"
equal "the restarts in spite of the risk" "$restarts" "$(restarts_on $newer)"

note "a hung QEMU does not hold the migration up"
hung=$(qemu_pids $newer masked)
done_ lab exec $newer kill -STOP "$hung"
lab exec $newer virsh qemu-monitor-command masked --hmp 'info status' >/dev/null 2>&1 &
is_held() { lab exec $newer virsh domcontrol masked | grep -q '^occupied'; }
until_true "libvirt waits for the hung QEMU" is_held
refused 1 'the guest masked there has kept libvirt waiting' ctl vm migrate intel $older --live
done_ lab exec $newer kill -CONT "$hung"
ticks_on masked

note "a restart that changes nothing fails the migration, and the guest runs on"
lab exec $newer mount --bind /bin/true "$(sed -n 's/^LAB_BUILD=//p' "$lab_dir/settings")/agents/clusterd-libvirt-repair"
refused 1 'restart changed nothing.*--quick' ctl vm migrate intel $older --live
equal "the restarts in vain" $((restarts + 1)) "$(restarts_on $newer)"
ticks_on intel
done_ ctl vm migrate intel $older --quick
