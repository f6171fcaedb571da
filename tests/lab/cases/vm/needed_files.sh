# shellcheck shell=bash disable=SC2016,SC2154
# files that are deleted, replaced or on one node alone; a fixed port; VMs that must stay together; a drain
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
dir=/clusterstorage/needed base=/var/needed-base.qcow2

# define NAME FORMAT DEVICES OPTION...: a VM without a guest, on the disk NAME.img.
define() {
	guests+=("$1")
	done_ ctl vm add - "${@:4}" <<-XML
		<domain type='qemu'><name>$1</name><memory unit='MiB'>32</memory><vcpu>1</vcpu>
		<os><type arch='x86_64' machine='pc'>hvm</type></os><devices>
		<disk type='file' device='disk'><driver name='qemu' type='$2' cache='none'/>
		<source file='$dir/$1.img'/><target dev='vda' bus='virtio'/></disk>$3</devices></domain>
	XML
}
on_n1() { done_ lab exec n1 "$@"; }
files_missing() { [[ $(ctl status --json | field '" ".join(p["name"] for p in d["file_problems"])' || true) == "$1" ]]; }
has_warning() { vm_of "$1" '" ".join(d["warnings"])' | grep -E "$2" >/dev/null; }
is_tidy() { [[ $(vm_of "$1" 'not d["carries"]') == true ]]; }
status_says() { { ctl status || true; } | grep -F "$1" >/dev/null; }
may_go() { [[ $(ctl why-not "$1" "$2" --json | field 'd["answer"]') == "$3" ]]; }
# all_refuse NAME NODE PATTERN: the forecasts and the move itself name the same cause.
all_refuse() {
	has "what why-not says" "$3" "$(ctl why-not "$1" "$2")"
	refused 1 "$3" ctl vm migrate "$1" "$2" --plan
	refused 1 "$3" ctl vm migrate "$1" "$2"
	refused 1 "$3" ctl vm migrate "$1" "$2" --quick
}
on_n1 sh -c "mkdir -p $dir; cd $dir; truncate -s 8M cd.img one.img two.img three.img setup.iso"
for node in n1 n2; do
	done_ lab exec $node ip link add br5 up type bridge
done

note "a backing file on one node's own disk, and another file by that name on the next node"
for node in n1 n2; do
	done_ lab exec $node qemu-img create -q -f qcow2 $base 8M
done
on_n1 qemu-img create -q -f qcow2 -F qcow2 -b $base $dir/over.img
define over qcow2 "" --set prefer=n1
until_true "over runs on n1" runs_on over n1
own_is_known() { ctl why-not over n2 | grep "local storage of n1" >/dev/null; }
until_true "n1 has reported it" own_is_known
all_refuse over n2 "cannot access the VM's backing file $base"
has "its protection" "backing file $base is not on a volume" "$(vm_of over 'd["protected"]["reason"]')"
has "the headroom" "If n1 fails, 1 VM has nowhere to restart" "$(ctl headroom || true)"
has "the plan of patching" "VM over cannot leave n1.*$base" "$(ctl maintain start --run true --plan 2>&1)"

note "on a volume, it holds the VM no longer"
done_ ctl vm stop over --force
on_n1 sh -c "mv $base $dir/base.qcow2 && qemu-img rebase -u -F qcow2 -b $dir/base.qcow2 $dir/over.img"
done_ lab exec n2 rm $base
until_true "n2 could start it" may_go over n2 yes
on_n1 mv $dir/base.qcow2 $dir/away
until_true "the backing file of a stopped VM is missed" files_missing over
refused 1 "over cannot start: its backing file $dir/base.qcow2 is missing" ctl vm start over --plan
on_n1 mv $dir/away $dir/base.qcow2

note "no migration copies a local disk with a backing file, so each refusal advises a disk move"
on_n1 sh -c "qemu-img create -q -f qcow2 $base 8M && qemu-img create -q -f qcow2 -F qcow2 -b $base /var/layered.img"
dir=/var define layered qcow2 "" --set prefer=n1
until_true "layered runs on n1" runs_on layered n1
way="has a backing file.*clusterctl vm disk move layered vda VOLUME"
drain_says() { { ctl node drain n1 --plan 2>&1 || true; } | grep -E "$1" >/dev/null; }
until_true "the plan of a drain advises it" drain_says "$way"
refused 1 "$way" ctl vm migrate layered n2
refused 1 "$way" ctl vm migrate layered n2 --with-disks
refused 1 "$way" ctl vm migrate layered --with-disks
done_ ctl vm disk move layered vda shared
until_true "it may move" may_go layered n2 yes
done_ ctl vm stop layered --force
done_ ctl vm remove layered --with-disks

note "a deleted CD image is a warning; a disk that is replaced below its guest is a problem"
define cd raw "<disk type='file' device='cdrom'><source file='$dir/setup.iso'/><target dev='hdc' bus='ide'/></disk>" \
	--set prefer=n1
until_true "cd runs on n1" runs_on cd n1
on_n1 rm $dir/setup.iso
until_true "its CD image is missed" has_warning cd "CD image $dir/setup.iso is missing"
until_true "that is no problem" files_missing ""
equal "its protection" true "$(vm_of cd 'd["protected"]["ok"]')"
empties="CD drive of cd empty, because its image $dir/setup.iso"
has "the plan of a move" "$empties" "$(ctl vm migrate cd n2 --plan 2>&1)"
has "the plan of a drain" "$empties" "$(ctl node drain n1 --plan 2>&1 || true)"
on_n1 sh -c "rm $dir/cd.img && truncate -s 8M $dir/cd.img"
refused 1 "$dir/cd.img[) ].*replaced" ctl vm migrate cd n2
until_true "its disk is missed" files_missing cd
all_refuse cd n2 "$dir/cd.img was replaced"
has "the first line of the status" "^WARNING: VM cd: its disk image" "$(ctl status | sed -n 1p || true)"
equal "its protection" false "$(vm_of cd 'd["protected"]["ok"]')"
done_ ctl vm stop cd --force

note "a seed, UEFI variables and the only boot medium"
on_n1 sh -c "cd $dir; truncate -s 1M code.fd cloud-init.iso live.iso vars.fd"
drive() { echo "<disk type='file' device='cdrom'><source file='$dir/$1'/><target dev='$2' bus='ide'/></disk>"; }
guests+=(live)
done_ ctl vm add - --set prefer=n1 <<-XML
	<domain type='qemu'><name>live</name><memory unit='MiB'>32</memory><vcpu>1</vcpu>
	<os><type arch='x86_64' machine='pc'>hvm</type><boot dev='cdrom'/>
	<loader readonly='yes' type='pflash'>$dir/code.fd</loader><nvram>$dir/vars.fd</nvram></os>
	<features><acpi/></features><devices>$(drive live.iso hdc)$(drive cloud-init.iso hdd)</devices></domain>
XML
until_true "live runs on n1" runs_on live n1
unprotected_for() { vm_of live 'd["protected"]["reason"]' | grep "$1" >/dev/null; }
on_n1 rm $dir/cloud-init.iso
until_true "its seed is missed" status_says "VM live: its cloud-init seed $dir/cloud-init.iso is missing"
equal "its protection" true "$(vm_of live 'd["protected"]["ok"]')"
on_n1 mv $dir/vars.fd $dir/away
until_true "its variables are missed" unprotected_for "UEFI variables $dir/vars.fd are missing"
on_n1 sh -c "cd $dir; mv away vars.fd; rm live.iso"
until_true "its boot medium is missed" unprotected_for "only boot medium $dir/live.iso is missing"
done_ ctl vm stop live --force

note "a fixed port keeps two VMs apart, and a partner follows"
port="<serial type='tcp'><source mode='bind' host='127.0.0.1' service='4555'/></serial>"
define one raw "$port" --set prefer=n1 --set together=pair
define two raw "" --set together=pair
define three raw "$port" --set prefer=n1,n2
until_true "three runs on n2" runs_on three n2
all_refuse one n2 'port(=| \()4555'
refused 1 "cannot take one, which must stay together with this VM" ctl vm migrate two n2
has "the answer" "also move two to n3" "$(ctl vm migrate one n3 2>&1)"
until_true "two has followed" runs_on two n3
for name in one two three; do
	done_ ctl vm stop $name --force
done

note "a pair with local disks moves, one after the other"
local_dir=/var/needed-local
for node in n1 n2; do
	done_ lab exec $node mkdir $local_dir
done
on_n1 truncate -s 1M $local_dir/left.img $local_dir/right.img
dir=$local_dir define left raw "" --set prefer=n1 --set together=local --stopped
dir=$local_dir define right raw "" --set prefer=n1 --set together=local --stopped
for name in left right; do
	until_true "n2 lacks the disk of $name" may_go $name n2 no
	done_ ctl vm start $name
done
refused 1 "vm migrate left --with-disks" ctl vm migrate left
has "the answer" "vm migrate right n2 --with-disks" "$(ctl vm migrate left n2 --with-disks 2>&1)"
done_ ctl vm migrate right n2 --with-disks
for name in left right; do
	done_ runs_on $name n2
	until_true "the old disk of $name is gone" is_tidy $name
	done_ ctl vm stop $name --force
done

note "a disk that is renamed below its guest, as NFS does it with a deleted one"
on_n1 sh -c "cd $dir; truncate -s 1M tray.img tray.iso wired.img"
define tray raw "$(drive tray.iso hdc)" --set prefer=n1
on_n1 sh -c "cd $dir; mv tray.img .nfs01; cp .nfs01 tray.img"
refused 1 "$dir/tray.img[) ].*replaced" ctl vm migrate tray n2
on_n1 mv $dir/.nfs01 $dir/tray.img

note "a drain empties a CD drive, and stops a VM whose bridge only the other nodes still have"
has_bridge() { [[ $(node_of "$1" '"br5" in d["facts"]["bridges"]') == true ]]; }
until_true "n1 has its bridge" has_bridge n1
until_true "n2 has its bridge" has_bridge n2
define wired raw "<interface type='bridge'><source bridge='br5'/></interface>" \
	--set prefer=n1 --set drain=stop --set stop_timeout=1s
on_n1 sh -c "ip link delete br5; rm $dir/tray.iso"
until_true "its CD image is missed" has_warning tray "CD image $dir/tray.iso is missing"
done_ ctl vm pause tray
answer=$(ctl node drain n1 2>&1) || fail "the drain has failed: $answer"
has "its answer" "CD drive of tray empty" "$answer"
done_ runs_on wired n2
has "what why-not says" "is drained" "$(ctl why-not wired n1)"
equal "a reason for the pause" "" "$(ctl vm show tray | grep '^paused' || true)"
remove_vms
guests=()
on_n1 rm -r $dir
