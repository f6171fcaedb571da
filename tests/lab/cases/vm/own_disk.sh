# shellcheck shell=bash disable=SC2154
# a disk is a file of one node, and the others have one by the same name
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 600
may_fence n1
images=/var/lib/libvirt/images
lacks="has no [^ ]*own-[a-z]*.raw with the data from the VM's last run"
lacks_disk() { [[ $(node_of "$1" 'd["facts"]["lacks"]') == *"$2"* ]]; } # NODE NAME

for node in n1 n2 n3; do
	lab exec $node sh -c "mkdir -p $images && truncate -s 16M $images/own-path.raw $images/own-pool.raw
		virsh pool-define-as default dir --target $images && virsh pool-start default" >/dev/null
done
# A definition names its disk by a path, by a path with a detour, or by a libvirt pool and volume.
add_own() { # NAME TYPE SOURCE
	guests+=("$1")
	lab guest "$1" | sed "s|<disk type='file'|<disk type='$2'|; s|<source file='[^']*'/>|<source $3/>|" \
		>"$scratch/$1.xml"
	done_ ctl vm add - --no-wait --stopped <"$scratch/$1.xml"
	start_on "$1" n1
}
add_own own-path file "file='$images//../images/own-path.raw'"
add_own own-pool volume "pool='default' volume='own-pool.raw'"

for name in own-path own-pool; do
	note "$name stays where its disk is"
	for node in n2 n3; do until_true "$node knows that it has another disk" lacks_disk $node $name; done
	equal "whether it is protected" false "$(vm_of $name 'd["protected"]["ok"]')"
	refused 1 "n2 cannot take $name: it $lacks" ctl vm migrate $name n2 --quick
	refused 1 "n2 cannot take $name: it $lacks" ctl vm migrate $name n2 --live
done
refused 1 'was not the file that own-path wrote' ctl_on n2 vm disk grow own-path vda +1M
done_ ctl vm disk grow own-path vda +1M
refused 1 "own-p.* $lacks" ctl node drain n1 --deadline 5s
done_ ctl node resume n1
for name in own-path own-pool; do ticks_on $name; done

note "nobody else gets its disk, however it is spelled"
lab exec n1 ln -s $images/own-path.raw /var/own-link.raw
for source in "file='/var/own-link.raw'" "file='$images/./own-path.raw'" "pool='default' volume='own-path.raw'"; do
	type=file
	[[ $source != pool* ]] || type=volume
	lab guest own-second | sed "s|<disk type='file'|<disk type='$type'|; s|<source file='[^']*'/>|<source $source/>|" \
		>"$scratch/second.xml"
	refused 1 "belongs to VM own-path.*two guests writing to it would corrupt it" ctl vm add "$scratch/second.xml" --stopped
done
refused 1 "belongs to VM own-path.*two guests writing to it would corrupt it" \
	ctl vm disk add own-pool /var/own-link.raw --next-start
cat >"$scratch/editor" <<-END
	#!/bin/sh
	sed -i "s|own-pool.raw|own-path.raw|" "\$1"
END
chmod +x "$scratch/editor"
refused 1 "belongs to VM own-path.*two guests writing to it would corrupt it" lab exec n1 env EDITOR="$scratch/editor" \
	TMPDIR="$scratch" "$LAB_BUILD/clusterctl/clusterctl" vm edit own-pool

note "a link on a volume leads to a file of the node"
lab exec n1 sh -c "truncate -s 16M $images/own-link.raw && ln -s $images/own-link.raw /clusterstorage/own-link.raw"
set_for_now balance.window_s 10
add_own own-link file "file='/clusterstorage/own-link.raw'"
is_linked() { ctl vm show own-link --json | has_message 'd["protected"]' reason protect.disk-linked; }
until_true "it counts as not protected" is_linked
done_ ctl vm stop own-link --force

note "saved memory is not restored on another node's file, also if the disk is optional or an edit removes it"
saved=(own-optional own-edited)
for node in n1 n2 n3; do lab exec $node truncate -s 16M $images/own-{optional,edited}.raw; done
add_own own-optional file "file='$images/own-optional.raw' startupPolicy='optional'"
add_own own-edited file "file='$images/own-edited.raw'"
done_ ctl vm disk remove own-edited vda --next-start
done_ ctl cluster stop --guests save --yes
done_ ctl node set n1 placement=no
done_ ctl cluster start --no-wait
for name in "${saved[@]}"; do
	until_true "$name waits for n1" detail_is "$name" place.none nodes:place.next-node,node=n2,why:vm.node-lacks
done
done_ ctl node set n1 placement=yes
for name in "${saved[@]}" own-path own-pool; do
	until_true "$name runs on n1" runs_on "$name" n1
	ticks_on "$name"
	equal "the boots of $name" 1 "$(boots "$name")"
done
for name in "${saved[@]}"; do done_ ctl vm stop "$name" --force; done

note "its node dies: it waits for that"
waits() { detail_is "$1" place.none nodes:place.next-node,node=n2,why:vm.node-lacks nodes:place.last-data; }
via=n2
lab kill n1
for name in own-path own-pool; do
	until_true "it is said what $name waits for" waits $name
	has "what $name waits for" "n2 $lacks" "$(detail $name)"
done
note "one more disk changes nothing of that"
done_ ctl vm disk add own-path shared:1M
until_true "own-path waits as before" waits own-path
has "what own-path waits for" "n2 $lacks" "$(detail own-path)"
for name in own-path own-pool; do silent $name; done
lab start n1
for name in own-path own-pool; do
	until_true "$name runs on n1" runs_on $name n1
	ticks_on $name
done
