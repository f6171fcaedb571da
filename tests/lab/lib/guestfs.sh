# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases that read a guest's files with guestmount. It sets $appliance.
need_programs guestmount:guestmount
# libguestfs makes its machine of Debian's packages, which a node of the lab has no list of.
appliance=${LIBGUESTFS_PATH:-$scratch/appliance}
if [[ ! -d $appliance ]]; then
	compgen -G '/boot/vmlinuz-*' >/dev/null || skip "needs apt install linux-image-amd64: libguestfs boots it"
	# A newer GCC may have pointed Debian's link to a library that is in no package.
	realpath /usr/lib/x86_64-linux-gnu/libstdc++.so.6 >"$scratch/hostfiles"
	done_ supermin --build --copy-kernel -f ext2 --host-cpu x86_64 -o "$appliance" /usr/lib/*/guestfs/supermin.d \
		"$scratch/hostfiles"
	touch "$appliance/README.fixed"
fi
