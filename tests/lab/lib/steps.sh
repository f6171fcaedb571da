# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# The stepping guest (guest/steps.S), for cases about its disks. A case has one.

steps_address=10.78.0.254
steps_port=7001
steps_log=$scratch/steps.log

# Adds it, stopped. vda is raw and vdb is qcow2; the BIOS has only disks that it could boot from.
add_stepping() { # NAME
	local disks=$lab_dir/shared/$1
	mkdir -p "$disks"
	gcc -m32 -c -o "$scratch/steps.o" "$lab_home/guest/steps.S"
	ld -m elf_i386 -Ttext=0x7c00 -e _start -o "$scratch/steps.elf" "$scratch/steps.o"
	objcopy -O binary -j .text "$scratch/steps.elf" "$disks/vda.raw"
	truncate -s 8M "$disks/vda.raw"
	qemu-img create -q -f qcow2 "$disks/vdb.qcow2" 8M
	nsenter -t "$(cat "$lab_dir/world.pid")" -n /usr/bin/python3 -IS "$lab_home/lib/steps.py" \
		listen $steps_address $steps_port "$steps_log" 3>&- &
	steps_listener=$!
	trap 'kill $steps_listener; rm -rf "$scratch"' EXIT
	until_true "its steps are listened to" test -e "$steps_log"
	done_ ctl vm add - --stopped <<-END
		<domain type='qemu'>
		  <name>$1</name>
		  <memory unit='MiB'>16</memory>
		  <os><type arch='x86_64' machine='pc'>hvm</type></os>
		  <devices>
		    <disk type='file' device='disk'>
		      <driver name='qemu' type='raw'/>
		      <source file='/clusterstorage/$1/vda.raw'/>
		      <target dev='vda' bus='virtio'/>
		      <boot order='1'/>
		    </disk>
		    <disk type='file' device='disk'>
		      <driver name='qemu' type='qcow2'/>
		      <source file='/clusterstorage/$1/vdb.qcow2'/>
		      <target dev='vdb' bus='virtio'/>
		      <boot order='2'/>
		    </disk>
		    <serial type='udp'><source mode='connect' host='$steps_address' service='$steps_port'/></serial>
		    <controller type='usb' model='none'/>
		    <video><model type='none'/></video>
		    <memballoon model='none'/>
		  </devices>
		</domain>
	END
}

steps_heard() { wc -l <"$steps_log"; }
has_stepped() { (($(steps_heard) >= $1)); }
steps_on() { until_true "it goes on stepping" has_stepped $(($(steps_heard) + 4)); }
last_step() { echo $((16#$(tail -n 20 "$steps_log" | grep -oE '^[0-9a-f]{8}[ .]' | tail -n 1 | cut -c 1-8))); }
step_boots() { grep -cE '^[0-9a-f]{8} [0-9a-f]{8}\.' "$steps_log" || true; }

# While the guest is off: it must go on from a step between these two.
expect_revert() { # LOW HIGH
	in_switch bash -c "printf '\nrevert $1 $2.\n' >/dev/udp/$steps_address/$steps_port"
}

steps_are_true() {
	local fault
	fault=$(/usr/bin/python3 -IS "$lab_home/lib/steps.py" judge "$steps_log" 2>&1) || fail "$fault"
}

# Only a boot reads the disks.
check_by_boot() { # NAME
	local boots
	done_ ctl vm stop "$1" --force
	boots=$(step_boots)
	done_ ctl vm start "$1"
	until_true "it has read its disks" has_booted_since "$boots"
	steps_on
	steps_are_true
}
has_booted_since() { (($(step_boots) > $1)); }
