# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases about volume add --existing on an array of two LUNs, after lib/volumes.sh. The original is data1.

# The array is cut off meanwhile, so the copy has the data of one moment, as an array's snapshot has.
copy_first_lun() {
	lab array stop
	cp --sparse=always "$lab_dir/array/lun1" "$lab_dir/array/lun2"
	lab array start
}

open_existing() { # NAME LUN DRIVER
	ctl volume add "$1" --existing --driver "$3" --device "$(wwid_of "$2")" --lun "$2" \
		--iscsi "$array_iqn@$array_portals" --nodes n1,n2 --timeout 900s
}

guest_writes() { # GUEST BLOCK WORD
	ask_guest "$1" '^written' "echo $3 | dd of=/dev/vda bs=4096 seek=$2 conv=sync,fsync && echo writ''ten"
}

# Prints the blocks 256 and 257 of the VM's disk, through all images that it is built on.
words_of() { # VM NODE
	# shellcheck disable=SC2016	# the node's shell expands it
	lab exec "$2" sh -c 'qemu-img convert -U -T none "$0" /run/whole.raw &&
		dd if=/run/whole.raw bs=4096 skip=256 count=2 status=none && rm /run/whole.raw' \
		"$(vm_of "$1" 'd["essence"]["disks"][0]["source"]')" | tr -d '\0' | paste -sd ' '
}

# The VMs have no system, and need little memory.
add_listed_vms() { # VOLUME
	local commands node
	for node in n1 n2; do
		until_true "$node reaches $1" access_is "$1" $node direct
	done
	commands=$(ctl volume vms "$1")
	note "$commands"
	done_ lab exec "$via" sh -ec "${commands//--stopped/--stopped --memory 32M --cpus 1}"
	equal "what is left to add" "" "$(ctl volume vms "$1")"
}

# The guest has written "early" to its block 256, and runs on.
copy_opens_beside() { # GUEST DRIVER
	local one_boot
	one_boot=$(boot "$1")
	note "a LUN without a volume is refused, and the same command opens the copy that it gets"
	dd if=/dev/zero of="$lab_dir/array/lun2" bs=1M count=8 conv=notrunc status=none
	refused 1 'existing requires a cluster volume' open_existing monday 2 "$2"
	copy_first_lun
	guest_writes "$1" 257 late
	done_ open_existing monday 2 "$2"
	add_listed_vms monday
	equal "what the copy has" early "$(words_of "$1-2" n2)"
	equal "what the original has" "early late" "$(words_of "$1" n1)"

	note "the copy runs and goes, and its original notices nothing"
	done_ ctl vm start "$1-2" --no-wait
	until_true "the copy runs" runs "$1-2"
	remove_volume monday "$1-2"
	ticks_on "$1"
	no_disk_errors "$1"
	equal "its boot" "$one_boot" "$(boot "$1")"
}

removed_opens_again() { # GUEST DRIVER
	note "the volume is removed with a disk on it, and comes back under another name"
	done_ ctl vm stop "$1" --force
	done_ ctl vm remove "$1"
	done_ ctl volume offline data1 --timeout 900s
	done_ ctl volume remove data1 --yes
	done_ open_existing again 1 "$2"
	add_listed_vms again
	equal "what it has" "early late" "$(words_of "$1" n2)"
	done_ ctl vm disk add "$1" again:8M
	remove_volume again "$1"
}
