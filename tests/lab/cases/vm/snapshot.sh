# shellcheck shell=bash disable=SC2154
# snapshots made by virsh: a guest writes to a new file, and its node dies; or it is to be moved
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 600
name=snapped
disks=$lab_dir/shared/$name
mkdir -p "$disks"
qemu-img create -q -f qcow2 "$disks/one.qcow2" 16M
guests+=("$name")
lab guest $name | sed "s|type='raw'|type='qcow2'|; s|<source file='[^']*'/>|<source file='/clusterstorage/$name/one.qcow2'/>|" \
	>"$scratch/$name.xml"
done_ ctl vm add - --no-wait --stopped <"$scratch/$name.xml"
start_on $name n1
snapshot() { # NAME OPTION...
	lab exec "$(owner $name)" virsh snapshot-create-as $name "$@" >/dev/null
}
disk() { vm_of $name 'd["essence"]["disks"][0]["source"]'; }
writes_to() { disk | tee /dev/stderr | grep "/$1.qcow2$" >/dev/null; }
# The agent's reason is no message, so the case waits for the state.
expect_held() {
	until_true "the VM has failed" is_state $name failed
	has "why it is held" "has a newer overlay, .*four.qcow2, such as" "$(detail $name)"
}
runs_elsewhere() { [[ $(state $name) == running && $(owner $name) != "$1" ]]; }

note "the cluster hears of it long before it would look by itself"
for file in two three; do
	snapshot $file --disk-only --atomic --no-metadata --diskspec vda,file=/clusterstorage/$name/$file.qcow2
	begun=$SECONDS
	until_true "the record names $file.qcow2" writes_to $file
	((SECONDS - begun < 8)) || fail "that took $((SECONDS - begun)) s"
done
may_fence n1
via=n2
count=$(ticks $name)
lab kill n1
until_true "it runs elsewhere" runs_elsewhere n1
until_true "it ticks" is_booted $name "$count"
has "its disk" "/three.qcow2" "$(lab exec "$(owner $name)" virsh domblklist $name)"
lab start n1
until_true "all are up" all_up

note "the cluster did not hear of one: nothing is started from the older file"
# The record still names the old file, as if the node had died at that moment.
qemu-img create -q -f qcow2 -u -b three.qcow2 -F qcow2 "$disks/four.qcow2" 16M
touch -d 'next hour' "$disks/four.qcow2"
lab exec "$(owner $name)" virsh destroy $name >/dev/null
expect_held
refused 1 "has a newer overlay, .*four.qcow2, such as" ctl vm start $name
equal "its state after a start" failed "$(state $name)"
count=$(ticks $name)
done_ ctl vm accept --changed $name
done_ ctl vm start $name
until_true "it ticks" is_booted $name "$count"
rm "$disks/four.qcow2"

note "nor is such an older file added to a running guest"
qemu-img create -q -f qcow2 "$disks/data.qcow2" 16M
qemu-img create -q -f qcow2 -b data.qcow2 -F qcow2 "$disks/data.snap"
touch -d 'next hour' "$disks/data.snap"
refused 1 "data.snap is built on .*data.qcow2" ctl vm disk add $name /clusterstorage/$name/data.qcow2
# clusterctl searches only the volumes. Elsewhere the VM's node has to notice the overlay.
lab exec "$(owner $name)" sh -c "mkdir -p /var/lib/local-images && cp -p /clusterstorage/$name/data.* /var/lib/local-images"
refused 1 "has a newer overlay, .*data.snap, " ctl vm disk add $name /var/lib/local-images/data.qcow2
lab exec "$(owner $name)" rm /var/lib/local-images/data.{qcow2,snap}
equal "its disks" 1 "$(vm_of $name 'len(d["essence"]["disks"])')"

note "libvirt moves none live that has a snapshot"
here=$(owner $name)
to=n2
[[ $here != n2 ]] || to=n3
snapshot before-upgrade
says_so() { ctl vm show $name --json | has_message d not_live vm.live-snapshot snapshot=before-upgrade; }
limit_s=150 until_true "it is said before it is tried" says_so
has "what why-not says" "Live migration may not be possible: .*'before-upgrade'" "$(ctl why-not $name $to)"
has "the plan of a drain" "live migration of $name may not be possible: .*'before-upgrade'" "$(ctl node drain "$here" --plan 2>&1)"
has "validate" "$name.*live migration may not be possible: .*'before-upgrade'" "$(ctl validate cpu 2>&1)"
for how in --plan --live; do
	refused 1 "snapshot 'before-upgrade'.* --quick .*virsh snapshot-delete $name 'before-upgrade' --metadata" \
		ctl vm migrate $name $to $how
done
ticks_on $name
done_ lab exec "$here" virsh snapshot-delete $name before-upgrade --metadata
done_ ctl vm migrate $name $to --live
ticks_on $name

note "edits that wait for the next start hide no snapshot, wherever its file is"
mkdir "$disks/aside"
done_ ctl vm disk add $name shared:1M --next-start
snapshot five --disk-only --atomic --no-metadata --diskspec vda,file=/clusterstorage/$name/aside/five.qcow2
runs_with() { vm_of $name 'd["live"]["disks"][0]["source"]' | tee /dev/stderr | grep "/$1.qcow2$" >/dev/null; }
until_true "the cluster knows of it" runs_with five
done_ ctl vm disk add $name shared:1M --next-start
done_ ctl vm stop $name --force
refused 1 "backing files have changed since the VM last ran" ctl vm start $name
done_ ctl vm accept --changed $name
done_ ctl vm start $name
done_ ctl vm stop $name --force

note "a disk that is named by pool and volume has its chain, too"
name=pooled
disks=$lab_dir/shared/$name
mkdir "$disks"
qemu-img create -q -f qcow2 "$disks/base.qcow2" 16M
qemu-img create -q -f qcow2 -u -b /clusterstorage/$name/base.qcow2 -F qcow2 "$disks/three.qcow2" 16M
for node in $(nodes); do
	done_ lab exec "$node" virsh pool-create-as $name dir --target /clusterstorage/$name
done
guests+=("$name")
lab guest $name | sed "s|<disk type='file'|<disk type='volume'|; s|type='raw'|type='qcow2'|
	s|<source file='[^']*'/>|<source pool='$name' volume='three.qcow2'/>|" >"$scratch/$name.xml"
done_ ctl vm add - --no-wait --stopped <"$scratch/$name.xml"
start_on $name n2
has_run() { [[ -n $(vm_of $name 'd["chain_last"]') ]]; }
until_true "its chain is on record" has_run
start_anew $name
qemu-img create -q -f qcow2 -u -b three.qcow2 -F qcow2 "$disks/four.qcow2" 16M
touch -d 'next hour' "$disks/four.qcow2"
lab exec "$(owner $name)" virsh destroy $name >/dev/null
expect_held
for node in $(nodes); do done_ lab exec "$node" virsh pool-destroy $name; done
