# shellcheck shell=bash disable=SC2154
# a node without libvirt, or with a failed system disk, protects no VM, says why, and can be powered off
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 3
# set: more
need_programs mkfs.ext4
[[ -e /dev/loop-control ]] || skip "needs loop devices"
name=half-dead
may_fence n2
unprotected_for() { vm_of $name 'd["protected"]["reason"]' | tee /dev/stderr | grep "$1" >/dev/null; } # PATTERN
is_protected() { [[ $(vm_of $name 'd["protected"]["ok"]') == true ]]; }

truncate -s 1500M "$lab_dir/shared/system.ext4"
mkfs.ext4 -q "$lab_dir/shared/system.ext4"
lab service n2 stop clusterd
lab exec n2 sh -ec 'mkdir /run/disk; mount -o loop /clusterstorage/system.ext4 /run/disk
	cp -a /var/lib/clusterd /run/disk/state; mount --bind /run/disk/state /var/lib/clusterd'
lab service n2 start clusterd
until_true "all are up" all_up
add_on $name n2
until_true "it is protected" is_protected

note "the store is damaged"
one_boot=$(boot $name)
lab service n2 stop clusterd
done_ lab exec n2 sh -ec 'cd /var/lib/clusterd; rm -f cluster.db-*; yes | head -c 8192 | dd of=cluster.db conv=notrunc'
lab service n2 start clusterd
until_true "all are up" all_up
until_true "it is protected" is_protected
has "the files of n2" 'cluster.db.damaged-' "$(lab exec n2 ls /var/lib/clusterd)"
# These lines were right. The check for crashes sees any later one.
sed -i 's/store damaged/store spoilt by the case/' "$lab_dir/nodes/n2/var/log/clusterd.log"
lab service n2 restart clusterd
until_true "all are up" all_up
equal "its boot" "$one_boot" "$(boot $name)"

note "Corosync hangs on a node without VMs"
corosync=$(lab exec n3 cat /run/lab/corosync.pid)
done_ lab exec n3 kill -STOP "$corosync"
is_stalled() { { ctl_on n3 status || true; } | tee /dev/stderr | grep '^CRITICAL: Corosync has delivered no message' >/dev/null; }
until_true "n3 says so itself" is_stalled
done_ lab exec n3 kill -CONT "$corosync"
until_true "all are up" all_up
until_true "it is protected" is_protected

note "libvirtd is gone"
lab service n2 stop libvirtd
until_true "the VM is not protected" unprotected_for "n2 cannot reach its libvirt"
equal "its state" running "$(state $name)"
has "the doubt" "restart libvirtd on n2" "$(vm_of $name 'd["doubt"]')"
has "the list" 'running\?' "$(ctl vm list)"
has "the plan of a new VM" "but first n2 must check" "$(lab guest new | ctl vm add - --plan 2>&1)"
lab service n2 start libvirtd
until_true "it is protected again" is_protected
equal "the doubt" "" "$(vm_of $name 'd["doubt"]')"

note "the system disk hangs"
lab exec n2 fsfreeze --freeze /run/disk
trap 'lab exec n2 fsfreeze --unfreeze /run/disk || true; rm -rf "$scratch"' EXIT
done_ ctl vm set $name notes=waits
disk_hangs() { [[ $(node_of n2 'd["disk_hangs"]') == "$1" ]]; }
until_true "the others know" disk_hangs true
has "the status" "node n2: a write to its system disk" "$(ctl status || true)"
refused 1 "would lose its quorum" ctl node fence n3 --yes
add other --stopped --set owners=n2
refused 1 "has a system disk that hangs" ctl vm start other --plan
lab exec n2 fsfreeze --unfreeze /run/disk
until_true "it works again" disk_hangs false

note "the system disk turns read-only"
lab exec n2 mount -o remount,abort /run/disk
done_ ctl vm set $name notes=written
until_true "the VM is not protected" unprotected_for "cannot write to its disk"
has "the status" "cannot write to the node's disk.*cluster.db.*clusterctl node fence n2" "$(ctl status | tr -s ' \n' ' ' || true)"

note "the administrator powers the node off"
refused 1 "$name, which boots again" ctl node fence n2 </dev/null
done_ ctl node fence n2 --plan
done_ is_on n2
one_boot=$(boot $name)
done_ ctl node fence n2 --yes
! is_on n2 || fail "n2 still has power"
until_true "the VM runs elsewhere" other_boot $name "$one_boot"
differ "its node" n2 "$(owner $name)"
has "the status" "clusterctl node power-on n2" "$(ctl status | tr -s ' \n' ' ' || true)"
refused 1 "would lose its quorum" ctl node fence n3 --yes

# These exits were right: 74 at the failure, and 78 at each later start. The check for crashes sees all others.
console=$lab_dir/nodes/n2/console.log
has "the exit of its daemon" "ended with status 74" "$(cat "$console")"
sed -i -E '/^clusterd, pid [0-9]+, ended with status (74|78)$/d' "$console"

note "the node returns with a disk that works"
done_ ctl node power-on n2
until_true "all are up" all_up
equal "its fault" "" "$(node_of n2 'd["why"]')"
