# shellcheck shell=bash disable=SC2154
# templates, full and linked clones, a source that starts meanwhile, and the seed of cloud-init
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# The guests have no system, so that they cost no time.
need_programs genisoimage:genisoimage
shared=$lab_dir/shared
there=/clusterstorage # the same directory, on the nodes
guests+=(gold copy thin flat)
image_io() { done_ lab exec "$via" qemu-io -f "${1##*.}" -c "$2" "$there/$1"; } # FILE COMMAND
in_seed() { isoinfo -R -x "/$2" -i "$shared/$1/cloud-init.iso"; }
identity() { vm_of "$1" 'd["uuid"] + " " + d["essence"]["nics"][0]["mac"]' | tr ' ' '\n'; }

done_ ctl vm add - --disk shared:1M --stopped --set priority=low <<-END
	<domain type='$(domain_type)'><name>gold</name><memory unit='MiB'>32</memory>
	<os><type arch='x86_64' machine='pc'>hvm</type></os>
	<devices><interface type='user'><model type='virtio'/></interface></devices></domain>
END
image_io gold/vda.raw 'write -P 1 0 64k'

# This qemu-img holds a copy until the case lets it go on.
mkdir "$shared/held"
cat >"$shared/held/qemu-img" <<-END
	#!/bin/sh
	if [ "\$1" = convert ]; then
		touch $there/held/waits
		until rm $there/held/go 2>/dev/null; do sleep 0.05; done
	fi
	exec $(command -v qemu-img) "\$@"
END
chmod +x "$shared/held/qemu-img"
begin_clone() {
	rm -f "$shared/held/waits"
	# shellcheck disable=SC2016
	lab exec "$via" sh -c 'echo $$ >"$1/pid"; PATH=$1:$PATH exec "$2" vm clone gold copy' sh \
		"$there/held" "$LAB_BUILD/clusterctl/clusterctl" >"$scratch/said" 2>&1 &
	cloning=$!
	until_true "the copy has begun" test -e "$shared/held/waits"
}
clone_fails() { # PATTERN
	touch "$shared/held/go"
	! wait "$cloning" || fail "the clone was made"
	has "what vm clone said" "$1" "$(<"$scratch/said")"
	[[ ! -e $shared/copy ]] || fail "files of the clone are left"
}

note "a clone has the backup settings of its source, and the answer names those that it lacks"
done_ ctl vm set gold backup_keep=3d,2m tags=base
has "what vm clone says" 'are not copied from the source: tags=base$' "$(ctl vm clone gold copy --stopped 2>&1)"
equal "what it keeps" 3d,2m "$(vm_of copy 'd["backup"]["keep"]')"
done_ ctl vm remove copy --with-disks

note "an emulated clone gets libvirt's CPU at its first start, which is no setting that it lacks"
done_ ctl vm add - --disk shared:1M --stopped <<-END
	<domain type='qemu'><name>plain</name><memory unit='MiB'>32</memory>
	<os><type arch='x86_64' machine='pc'>hvm</type></os><devices/></domain>
END
said=$(ctl vm clone plain copy 2>&1)
[[ $said != *"are not copied from the source"* ]] || fail "vm clone said: $said"
done_ ctl vm stop copy --force
done_ ctl vm remove plain,copy --with-disks --yes

note "the source starts and stops during the copy"
begin_clone
done_ ctl vm start gold
refused 1 'a linked clone needs a template' ctl vm clone gold other --linked
refused 1 'must be stopped .* to become a template' ctl vm set gold template=yes
done_ ctl vm stop gold --force
clone_fails 'was started, changed or removed during cloning'

note "another program writes during the copy"
begin_clone
image_io gold/vda.raw 'write -P 1 0 64k'
clone_fails 'another program wrote'

note "clusterctl dies during the copy; the next one clears up"
begin_clone
lab exec "$via" kill -KILL "$(<"$shared/held/pid")"
wait "$cloning" || true
done_ ctl vm clone gold copy --stopped
equal "what is left of the first try" "" "$(ls "$shared/.clusterd/import")"
equal "the files of the clone" vda.raw "$(ls "$shared/copy")"
image_io copy/vda.raw 'read -P 1 0 64k'
equal "what the two have in common" "" "$({ identity gold && identity copy; } | sort | uniq -d)"
equal "its priority" low "$(vm_of copy 'd["priority"]')"

note "a template, and a linked clone with a seed"
refused 1 'is not a template' ctl vm clone gold thin --linked
done_ ctl vm set gold template=yes
has "vm list" '^gold +template' "$(ctl vm list state=template | tail -n 1)"
refused 1 'is a template and cannot be started' ctl vm start gold
done_ ctl vm clone gold thin --linked --plan
[[ ! -e $shared/thin ]] || fail "--plan has made files"
done_ ctl vm clone gold thin --linked --stopped --cloud-init user=admin,ip=192.0.2.10/24
equal "its chain" "['$there/gold/vda.raw']" "$(vm_of thin 'd["essence"]["disks"][0]["chain"]')"
equal "the mode of the seed" 600 "$(stat -c %a "$shared/thin/cloud-init.iso")"
has "its network" "$(identity thin | tail -n 1)" "$(in_seed thin network-config)"
refused 1 'thin is based on' ctl vm set gold template=no
refused 1 'thin is based on' ctl vm disk grow gold vda +1M
refused 1 'thin also uses' ctl vm remove gold --with-disks
refused 1 'thin is based on' ctl vm disk add copy "$there/gold/vda.raw"
image_io thin/vda.qcow2 'write -P 2 64k 64k'
done_ ctl vm start thin
done_ ctl vm stop thin --force

note "a full clone of it needs neither"
plan=$(ctl vm clone thin flat --cloud-init user=admin --plan 2>&1)
equal "what a new seed loses" "" "$(sed -n '/left out/p' <<<"$plan")"
done_ ctl vm clone thin flat --stopped
equal "its files" vda.qcow2 "$(ls "$shared/flat")"
done_ ctl vm remove thin --with-disks
done_ ctl vm set gold template=no
done_ ctl vm remove gold,copy --with-disks --yes
[[ ! -e $shared/thin && ! -e $shared/gold ]] || fail "directories of removed VMs are left"
image_io flat/vda.qcow2 'read -P 1 0 64k'
image_io flat/vda.qcow2 'read -P 2 64k 64k'
done_ ctl vm remove flat --with-disks
rm -r "$shared/held"
