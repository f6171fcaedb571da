# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# A ticking guest with Debian's qemu-ga and a watchdog, for the cases that source this file. It has an initramfs of
# its own, so that other guests boot no slower.

qemu_ga=${CLUSTERD_LAB_CACHE:-/var/cache/clusterd-lab}/qemu-ga

# The package is not installed: its service would run on this machine. QEMU needs the same libraries.
need_qemu_ga() (
	exec 9>"$qemu_ga.lock"
	flock 9
	[[ ! -x $qemu_ga ]] || ! "$qemu_ga" --version >/dev/null || return 0
	cd "$scratch" &&
		apt-get download -qq -o APT::Sandbox::User=root qemu-guest-agent &&
		dpkg-deb -x qemu-guest-agent_*.deb package &&
		install package/usr/sbin/qemu-ga "$qemu_ga"
)

need_agent_initrd() {
	local boot=$lab_dir/shared/boot root=$scratch/initrd file n=0
	[[ ! -e $boot/initrd-agent ]] || return 0
	need_qemu_ga || fail "the package qemu-guest-agent could not be fetched"
	install -D "$qemu_ga" "$root/bin/qemu-ga"
	for file in $(ldd "$qemu_ga" | grep -o '/[^ ]*'); do
		install -D "$file" "$root$file"
	done
	install -D -m 0644 /dev/stdin "$root/etc/os-release" <<<'PRETTY_NAME="Ticking Linux"'
	install /dev/stdin "$root/init-agent" <<-'END'
		#!/bin/sh
		mount -t devtmpfs dev /dev
		{
			until [ -e /dev/vport0p1 ]; do sleep 0.2; done
			busybox ip address add 192.0.2.7/24 dev lo
			qemu-ga -p /dev/vport0p1 -t / -F/hook
			[ ! -e /lapse ] || exec sh /lapsing-agent <>/dev/vport0p1 >&0
		} &
		exec /init
	END
	# A freeze takes as long as /hold exists.
	install /dev/stdin "$root/hook" <<-'END'
		#!/bin/sh
		while [ "$1" = freeze ] && [ -e /hold ]; do : >/in-hook; sleep 0.2; done
	END
	# qemu-ga sets no clock without this program.
	install -D /dev/stdin "$root/sbin/hwclock" <<<'#!/bin/sh'
	# It answers as the guest agent of a Windows does whose VSS has let writes go on.
	install /dev/stdin "$root/lapsing-agent" <<-'END'
		: >/lapsing
		state=thawed
		while :; do
			read -r line || { sleep 0.2; continue; }
			case $line in
			*guest-sync*) echo "{\"return\":$(echo "$line" | sed 's/[^0-9]//g')}" ;;
			*fsfreeze-status*) echo "{\"return\":\"$state\"}" ;;
			*fsfreeze-freeze*) state=frozen && echo '{"return":1}' ;;
			*fsfreeze-thaw*)
				[ $state = thawed ] && echo '{"return":0}' ||
					echo '{"error":{"class":"GenericError","desc":"fsfreeze is limited up to 10 seconds"}}'
				state=thawed ;;
			*) echo '{"return":{}}' ;;
			esac
		done
	END
	mkdir "$root/ext4"
	for file in crc16 crc32c_generic mbcache jbd2 ext4; do
		[[ ! -e ${qemu_ga%/*}/kernel/$file.ko ]] || cp "${qemu_ga%/*}/kernel/$file.ko" "$root/ext4/$((++n)).ko"
	done
	{
		cat "$boot/initrd"
		(cd "$root" && find . | cpio -o -H newc -R 0:0 --quiet) | gzip -1
	} >"$boot/initrd-agent"
}

# add_with_agent NAME NODE WATCHDOG-ACTION [OPTION...]
add_with_agent() {
	local name=$1 node=$2 devices
	devices="<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>"
	devices+="<watchdog model='ib700' action='$3'/>${guest_devices:-}"
	lab guest "$name" 128 rdinit=/init-agent |
		sed "s,^ *<memballoon,$devices&,; s,/initrd<,/initrd-agent<,; s,<model type='none'/>,<model type='vga'/>," \
			>"$scratch/$name.xml"
	need_agent_initrd
	guests+=("$name")
	done_ ctl vm add "$scratch/$name.xml" --stopped "${@:4}"
	start_on "$name" "$node"
}

# qemu-ga freezes only file systems on block devices, and says "thawed" of a guest without one.
# The guest needs a second disk: $guest_devices.
mount_file_system() { # NAME
	# shellcheck disable=SC2016	# the guest's shell expands it
	ask_guest "$1" '^mounted-0' 'for m in /ext4/*; do insmod $m; done; busybox mkdir /data
		busybox mke2fs /dev/vdb >/dev/null && mount -t ext4 /dev/vdb /data; echo mounted-$?'
}

trouble_is() { vm_of "$1" 'd["trouble"]["state"]' | tee /dev/stderr | grep -x "$2" >/dev/null; } # NAME STATE

# The watchdog needs no driver: a write of 14 to its port 0x443 has it fire after two seconds.
starve_watchdog() { # NAME
	# shellcheck disable=SC2016	# the guest's shell expands it
	ask_guest "$1" '^armed-1' 'echo armed-$((0 + 1)); sleep 1; printf "\016" | dd of=/dev/port bs=1 seek=1091'
}

signal_agent() { # NAME SIGNAL
	ask_guest "$1" '^signalled-0' "busybox killall -$2 qemu-ga; echo signalled-\$?"
}
