# shellcheck shell=bash disable=SC2154
# vm add makes a VM and its disks; what UEFI remembers goes with it; nothing is left of what failed
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 600
shared=$lab_dir/shared name=made

files_of() { (cd "$shared" && find "$1" -type f -printf '%f\n' 2>/dev/null | sort | xargs) || true; }
runs_elsewhere() { runs_on $name n2 || runs_on $name n3; }

note "what cannot be made leaves nothing"
refused 1 "not '20': the unit is missing" ctl vm add $name --disk shared:20
refused 3 "there is no volume 'data1'; available volumes: shared" ctl vm add $name --disk data1:20G
refused 1 'volume shared has .* free, but .* is needed' ctl vm add $name --disk shared:1M --disk shared:900T
refused 1 "'a/b' is not a valid VM name" ctl vm add a/b --disk shared:1M --memory 64M
refused 1 "no node has a bridge 'br7'" ctl vm add $name --disk shared:1M --nic bridge=br7
refused 1 'vCPUs' ctl vm add $name --disk shared:1M --cpus 4000
equal "what is there of it" "" "$(files_of $name)"
[[ ! -e $shared/$name ]] || fail "its directory is left"

note "a new VM, by UEFI if the nodes have it"
done_ ctl vm add $name --memory 128M --cpus 1 --disk shared:8M --disk shared:4M,format=qcow2,thin=yes --set prefer=n1
until_true "it runs on n1" runs_on $name n1
equal "room that its disk has taken" 8192 "$(du -k "$shared/$name/vda.raw" | cut -f 1)"
has "its definition" 'cache="none" error_policy="stop" rerror_policy="stop" io="native"' "$(ctl vm dumpxml $name)"
done_ ctl settings set vm.disk_format qcow2
done_ ctl vm disk add $name shared:1M
done_ ctl settings set vm.disk_format default
has "its files" 'vda.raw vdb.qcow2 vdc.qcow2' "$(files_of $name)"

if [[ -d /usr/share/OVMF ]]; then
	note "a variable of its firmware survives each way to another node"
	done_ ctl vm stop $name --force
	start_emulated $name
	until_true "its shell is there" has_shell $name
	until_true "it has one" sets_variable $name
	done_ ctl vm migrate $name n2
	until_true "it remembers after a live migration" has_variable $name
	done_ ctl vm migrate $name n3 --quick
	until_true "it remembers after a quick one" has_variable $name
	done_ ctl vm stop $name --force
	done_ ctl vm set $name prefer=n1
	done_ ctl vm start $name
	until_true "it runs on n1" runs_on $name n1
	until_true "its shell is there" has_shell $name
	until_true "it remembers after a start on another node" has_variable $name
	has "its files" nvram.raw "$(files_of $name)"

	note "and the death of its node"
	via=n2
	may_fence n1
	lab kill n1
	until_true "it runs elsewhere" runs_elsewhere
	until_true "its shell is there" has_shell $name
	until_true "it remembers after its node has died" has_variable $name
	lab start n1
	until_true "all are up" all_up
	via=n1
fi

note "its disks go with it, if that is said"
refused 1 'is not off' ctl vm remove $name --with-disks
done_ ctl vm stop $name --force
done_ ctl vm disk grow $name vdc 9M
(($(du -k "$shared/$name/vdc.qcow2" | cut -f 1) > 9216)) || fail "vdc has not got its room"
done_ ctl vm remove $name --with-disks
[[ ! -e $shared/$name ]] || fail "left of it: $(files_of $name)"
