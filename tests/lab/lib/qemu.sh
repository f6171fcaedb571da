#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# QEMU as a node of the lab sees it: every guest has 64 KiB less memory than was
# asked for. Without KVM, QEMU before 9.0 loses writes of a running guest while it
# is migrated, whoever migrates it: after one move in thirty or so, a busy guest
# is silent or panics. When QEMU reads the marks of written pages 64 at a time, it
# forgets to tell the guest's processor to set them again ("physmem: fix migration
# dirty bitmap coherency with TCG memory access"). It reads them one by one, and
# rightly, when a guest's memory is not made of whole groups of 64 pages.
# Where KVM does not carry guests, one that is given it never runs (still.c).
less=65536
option=
for word; do
	shift
	case $option/$word in
	-object/*'"id":"pc.ram",'*'"size":'[1-9]*)
		behind=${word#*'"size":'}
		size=${behind%%[!0-9]*}
		word=${word%%'"size":'*}'"size":'$((size - less))${behind#"$size"}
		;;
	-m/[1-9] | -m/[1-9]*[0-9])
		word=size=$((word * 1024 - less / 1024))K
		;;
	-m/*,*) ;; # with slots for more, it is made of parts that are not touched above
	-m/size=[1-9]*k)
		size=${word#size=}
		word=size=$((${size%k} - less / 1024))K
		;;
	-chardev/udp,*,port=7000,*,localport=0)
		# Ticks name their process by its port. The kernel would choose one at random, even one in use:
		# QEMU sets SO_REUSEADDR. The offset after an append is a number that no other process gets.
		if [ -e /run/lab/qemu/count ]; then
			{ printf . >&9 && read -r _ count </proc/self/fdinfo/9; } 9>>/run/lab/qemu/count || exit
			word=${word%0}$((10000 + count % 22000))
		fi
		;;
	esac
	option=$word
	set -- "$@" "$word"
done
# It looks for its parts where it believes to be.
for modules in /usr/lib/*/qemu; do
	export QEMU_MODULE_DIR="$modules"
done
program=qemu-system-x86_64
case $0 in
*/qemu-system-i386) program=${0##*/} ;;
esac
# A case may have put it there (aged_tls.sh).
[ ! -e /run/lab/qemu/aged_tls.so ] || export LD_PRELOAD=/run/lab/qemu/aged_tls.so
still=
if [ -e /run/lab/still/still ]; then
	still=/run/lab/still/still
	export LD_PRELOAD="/run/lab/still/still.so${LD_PRELOAD:+ $LD_PRELOAD}"
fi
exec $still "/run/lab/qemu/$program" "$@" \
	-L /usr/share/qemu -L /usr/share/seabios -L /usr/lib/ipxe/qemu
