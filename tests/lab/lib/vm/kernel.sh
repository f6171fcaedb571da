# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The kernel of nodes that are machines: Debian's, its modules, and an initramfs
# that finds the machine's own root. The cache keeps what comes from Debian.

. "$lab_home/lib/guest.sh"

# What it takes to see the root; all else a node gets by modprobe.
boot_modules=(virtio_pci 9p 9pnet_virtio overlay)
# Of the array, if that is a machine.
array_modules=(virtio_pci virtio_net virtio_blk crc32c_generic target_core_mod target_core_iblock
	iscsi_target_mod)
machine_modules=("${boot_modules[@]}" virtio_net kvm-amd
	configfs iscsi_tcp sd_mod sg scsi_dh_alua dm-multipath dm-round-robin dm-queue-length dm-service-time
	dlm gfs2 nfsv4 softdog i6300esb sch_netem
	tun veth bridge bonding 8021q sch_htb sch_sfq sch_ingress cls_u32 cls_fw act_police
	"${array_modules[@]}")
# Another list is another directory: machines that run look for modules where theirs are.
machine_kernel=$cache/machine-$(printf '%s' "${machine_modules[*]}" | sha1sum | head -c 8)
machine_applets=(sh mount insmod switch_root mkdir sed ip ln sleep)

# With what each of them needs, in the order in which they can be loaded, from
# lib/modules of where we are.
files_of_modules() { # MODULE...
	modprobe -d . -S "$version" --show-depends -a "$@" |
		awk -v here="$PWD/" '$1 == "insmod" && !seen[$2]++ { print substr($2, length(here) + 1) }'
}

# QEMU emulates AMD's virtualisation for any processor, but kvm_amd wants one
# that was made by AMD or Hygon. It asks "cmp $2,%al; je accept; cmp $9,%al; jne
# refuse", with a register that the compiler chose: "je" becomes "jmp". So a node
# with a processor of Intel has a /dev/kvm, too, and what KVM tells there is that
# processor.
accept_all_vendors() {
	perl -0777 -pi -e '
		my $compare = qr/\x3c|\x80[\xf8-\xfb]/;
		my $load = qr/\x48\xc7\xc6.{4}/s;
		s/$compare\x02\K\x74(?=.$load?$compare\x09)/\xeb/gs == 1
			or die "kvm-amd does not ask for the vendor as it used to\n"' "$1"
}

fetch_machine_kernel() (
	local version file kept=$1 wanted=()
	set -e
	mkdir -p "$kept/package"
	cd "$kept/package"
	fetch_package
	dpkg-deb -x ./*.deb .
	# Where /lib is a link to /usr/lib, packages have nothing in /lib.
	[[ -e lib ]] || ln -s usr/lib lib
	version=$(ls lib/modules)
	unwrap_kernel boot/vmlinuz-* >"$kept/vmlinux"
	depmod -b . "$version"
	mapfile -t wanted < <(files_of_modules "${machine_modules[@]}")
	for file in "${wanted[@]}"; do
		mkdir -p "$kept/${file%/*}"
		[[ $file != *.xz ]] || xz -d "$file"
		strip --strip-debug -o "$kept/${file%.xz}" "${file%.xz}"
	done
	cp lib/modules/"$version"/modules.{builtin,order}* "$kept/lib/modules/$version/"
	cd "$kept"
	rm -r package
	accept_all_vendors lib/modules/"$version"/kernel/arch/x86/kvm/kvm-amd.ko
	depmod -b . "$version"
)

need_machine_kernel() (
	mkdir -p "$cache"
	exec 9>"$cache/lock"
	flock 9
	[[ ! -e $machine_kernel ]] || return 0
	rm -rf "$machine_kernel.new"
	fetch_machine_kernel "$machine_kernel.new" 9>&- >"$cache/log" 2>&1 &
	wait $! || because "the kernel of the nodes could not be fetched" "$cache/log"
	mv "$machine_kernel.new" "$machine_kernel"
)

# $dir/machine is what the machines of this lab boot from.
build_machine() (
	local root=$dir/machine/root
	set -e
	mkdir -p "$root"/{lower,upper,root}
	ln -s "$machine_kernel/vmlinux" "$machine_kernel/lib/modules" "$dir/machine/"
	pack_machine "$root" "$dir/machine/initrd" init "${boot_modules[@]}"
	if [[ $storage == lio ]]; then
		mkdir -p "$root"
		write_array_settings >"$root/settings"
		pack_machine "$root" "$dir/machine/array-initrd" array-init "${array_modules[@]}"
	fi
)

# With busybox, the modules in the order in which they can be loaded, and what else is in ROOT.
pack_machine() { # ROOT FILE INIT MODULE...
	local root=$1 name file version
	mkdir -p "$root"/{bin,dev,proc,sys,modules}
	cp "$(command -v busybox)" "$root/bin/busybox"
	for name in "${machine_applets[@]}"; do
		ln -s busybox "$root/bin/$name"
	done
	install -m 0755 "$lab_home/lib/vm/$3" "$root/init"
	cd "$machine_kernel"
	version=$(ls lib/modules)
	for file in $(files_of_modules "${@:4}"); do
		cp "$file" "$root/modules/"
		echo "${file##*/}" >>"$root/modules/order"
	done
	cd "$root"
	find . | cpio -o -H newc -R 0:0 --quiet | gzip >"$2"
	rm -r "$root"
}
