# shellcheck shell=bash disable=SC2154
# QEMU dies while the images of a snapshot are being made: none of them stays
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
. "$lab_home/lib/steps.sh"
name=stepper
is_at_rest() { [[ $(vm_of $name 'd["state"] == "running" and not (d["op"] or d["unused"] or d["snapshots"])') == true ]]; }
has_made_all() { lab exec n1 test -e /var/made-vdb; }

add_stepping $name
done_ ctl vm set $name owners=n1
done_ ctl vm start $name
# shellcheck disable=SC2016
printf '%s\n' '#!/bin/sh' '[ "$1" = create ] || exec /var/qemu-img "$@"' \
	'case $* in *vda*) kill -KILL $(pgrep -f "^[^ ]*qemu-system[^ ]* -name"); sleep 2 ;; esac' \
	'/var/qemu-img "$@" || exit' 'case $* in *vdb*) : >/var/made-vdb ;; esac' >"$scratch/slow"
chmod +x "$scratch/slow"
done_ lab exec n1 sh -c "cp /usr/bin/qemu-img /var/ && mount --bind $scratch/slow /usr/bin/qemu-img"
done_ ctl vm snapshot add $name one --no-wait
until_true "the last image is made" has_made_all
until_true "it runs, and is at rest" is_at_rest
check_by_boot $name
equal "its files" "vda.raw vdb.qcow2" "$(find "$lab_dir/shared/$name" -type f -printf '%f\n' | sort | xargs)"
