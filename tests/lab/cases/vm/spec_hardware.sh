# shellcheck shell=bash disable=SC2154
# buses, thin and existing disks, cards, the machine type and the firmware change by spec and by command
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
# limit: 900
. "$lab_home/lib/spec.sh"
. "$lab_home/lib/backups.sh"
add_bridges
add_vault
name=moved
home=$lab_dir/shared/$name
running() { lab exec n1 virsh dumpxml $name; }
buses() { spec '" ".join(k["target"] + ":" + k["bus"] for k in d["spec"]["disks"])'; }
cards() { spec '" ".join(k["mac"] + "=" + k["model"] for k in d["spec"]["nics"])'; }

note "an imported guest moves from SATA to virtio in one step, with its snapshot and its backups"
done_ ctl vm add $name --disk shared:4M,format=qcow2 --disk shared:4M --bus sata --machine pc --memory 64M --cpus 1 --firmware bios \
	--nic bridge=br7,model=e1000,mac=52-54-00-AA-00-01 --set stop_timeout=1s --set backup_skip=sdb
done_ ctl vm disk add $name shared:1M
done_ ctl vm backup now $name
done_ ctl vm snapshot add $name before
has "the plan" 'may not boot.*disk sda.*driver for virtio' "$(ctl vm set $name bus=virtio nic_model=virtio --plan 2>&1)"
equal "the disks after the plan" "sda:sata sdb:sata vda:virtio" "$(buses)"
done_ ctl vm set $name bus=virtio nic_model=virtio --restart
equal "the disks of the guest" 3 "$(running | grep -c "<target dev='.d.' bus='virtio'")"
has "its card" "<model type='virtio'" "$(running)"
equal "the disk that is left out" sdb "$(vm_of $name 'd["backup"]["skip"]')"
done_ ctl vm snapshot revert $name before --stop --yes
equal "the disks of the snapshot" "sda:sata sdb:sata vda:virtio" "$(buses)"
done_ ctl vm disk set $name sda bus=scsi
has "the status" 'disk sda: bus sata -> scsi' "$(spec 'd["status"]["pending"][0]["to"]')"
has "vm show" 'pending.*disk sda: bus sata -> scsi' "$(ctl vm show $name)"
done_ ctl vm snapshot add $name waiting
done_ ctl vm snapshot revert $name waiting --stop --yes
equal "the disks of a snapshot during that wait" "sda:sata sdb:sata vda:virtio" "$(buses)"
done_ ctl vm snapshot remove $name waiting --yes
done_ ctl vm disk set $name sda bus=scsi
done_ ctl vm disk add $name shared:1M --target vdx
done_ apply '' --restart
has "the change that waited during a hot-plug" "dev='sda' bus='scsi'" "$(running)"
has "the controller" virtio-scsi "$(running)"
done_ ctl vm disk remove $name vdx --yes --next-start
done_ apply '' --restart
done_ ctl vm snapshot remove $name before --yes
done_ ctl vm backup now $name
has "the base of the second backup" 'backing file:' \
	"$(qemu-img info "$(find "$lab_dir" -path "*$name*" -name sda.qcow2 ! -path "$home/*" | sort | tail -1)")"
refused 2 'separate command' ctl vm set $name bus=virtio priority=high
refused 2 'cannot be combined with --restart' ctl vm set $name priority=high --restart
refused 3 "no hard disk 'vdz'" ctl vm disk set $name vdz bus=sata
changes_nothing 1 "did you mean 'virtio'" '"disks": [{"bus": "virtoi"}, {}, {}]'

note "the machine type and the firmware"
done_ ctl vm disk set $name sdb bus=ide
has "the answer" 'may not boot.*machine type q35' "$(ctl vm set $name machine=q35 --restart 2>&1)"
has "the guest" "machine='pc-q35" "$(running)"
equal "the disks" "sda:scsi sdb:sata vda:virtio" "$(buses)"
changes_nothing 1 'must be q35, or pc' '"machine": "i440fx"'
refused 1 'allow a restart' ctl vm set $name firmware=uefi
has "the answer" 'will not boot unless.*UEFI' "$(ctl vm set $name firmware=uefi --restart 2>&1)"
has "the guest" "<nvram.*/$name/nvram.raw" "$(running)"
reads_back
done_ ctl vm set $name firmware=bios machine=pc --restart
equal "the firmware files of the guest" 0 "$(running | grep -c '<loader' || true)"
done_ ctl vm stop $name --force

note "a card keeps its settings with another address"
done_ ctl vm nic set $name link=down
has "the answer" 'may lose network settings' "$(ctl vm nic set $name new_mac=5254.00aa.0002 model=vmxnet3 2>&1)"
equal "the card" 52:54:00:aa:00:02=vmxnet3 "$(cards)"
equal "its link" false "$(spec 'd["spec"]["nics"][0]["link"]')"
equal "a repeat" "" "$(changes '"nics": [{"mac": "52:54:00:aa:00:02", "former_mac": "52:54:00:aa:00:01"}]')"
changes_nothing 1 'has no network card' '"nics": [{"mac": "52:54:00:aa:00:03", "former_mac": "52:54:00:aa:00:01"}]'

note "thin and existing disks"
qemu-img create -q -f qcow2 "$lab_dir/shared/base.qcow2" 64M
qemu-img create -q -f qcow2 "$lab_dir/shared/found.qcow2" 3M
kept='{"target": "sda"}, {"target": "sdb"}, {"target": "vda"}'
more='"disks": ['$kept', {"volume": "shared", "size_mib": 4194304, "thin": true, "format": "raw"},
	{"volume": "shared", "image": "shared:base.qcow2", "thin": true, "format": "raw"}, {"file": "shared:found.qcow2"}]'
equal "the changes" "disks.vdb:now disks.vdc:now disks.vdd:now" "$(changes "$more")"
equal "a repeat" "" "$(changes "$more")"
(($(du -ck "$home"/vd[bc].raw | tail -1 | cut -f1) < 2048)) || fail "thin disks take space: $(du -k "$home"/vd[bc].raw)"
equal "the existing disk" "3 qcow2" "$(spec '"%(size_mib)s %(format)s" % d["spec"]["disks"][-1]')"
changes_nothing 1 'is another file than' '"disks": [{"target": "sda", "file": "shared:base.qcow2"}]'
changes_nothing 1 'No such file' '"disks": ['"$kept"', {"file": "shared:none.raw"}]'
changes_nothing 1 'twice' '"disks": ['"$kept"', {"file": "shared:base.qcow2"}, {"file": "shared:base.qcow2"}]'
name=rival refused 1 moved apply '"disks": [{"file": "shared:found.qcow2"}]'
[[ -e $lab_dir/shared/found.qcow2 ]] || fail "a refusal has deleted the existing disk"
done_ apply '"disks": ['"$kept"']' --delete-disks
done_ ctl vm disk add $name shared:4T --thin --plan

note "what people type is understood, or refused with its cause"
equal "other spellings" "" "$(changes '"disks": [{"target": "/dev/sda", "format": "QCOW2"}, {}, {}],
	"nics": [{"mac": "52-54-00-AA-00-02"}]')"
done_ apply '"notes": "one\r\ntwo\n"'
equal "the notes" "one two" "$(spec '" ".join(d["spec"]["notes"].split("\u2028"))')"
changes_nothing 1 'spec.notes contains a tab' '"notes": "a\tb"'
done_ apply '"cloud_init": {"user_data": "\ufeff#cloud-config\n"}' --plan
changes_nothing 3 "no volume 'Shared'" '"disks": [{"volume": "Shared"}, {}, {}]'
changes_nothing 1 'MAC address must look like' '"nics": [{"mac": "52:54:00"}]'
changes_nothing 1 'must look like vdb' '"disks": [{"target": "disk0"}]'
done_ apply '"nics": [{}, {"bridge": "br6"}], "template": true'
name=child
refused 1 'a copy keeps the format of its source' apply '"disks": [{"format": "raw"}, {}, {}]' --clone-of moved
done_ apply '"nics": [{"bridge": "br6"}], "power": "stopped"' --clone-of moved
equal "the clone's cards" 1 "$(spec 'len(d["spec"]["nics"])')"
