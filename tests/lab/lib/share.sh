# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases with the volume vms, which each node mounts by itself at /var/vms. The machine sees it in $share.
share=$lab_dir/share
mount_share() { done_ lab exec "$1" sh -ec "mkdir -p /var/vms; mount --bind $share /var/vms"; }
unmount_share() { done_ lab exec "$1" umount -l /var/vms; }
vms_volume() { ctl volume show vms --json | field "$1"; }
is_missing_on() { [[ $(vms_volume '" ".join(d["missing_on"])' | tee /dev/stderr) == "$1" ]]; } # NODES
disks_on_own_disk() { lab exec "$1" find /var/vms -type f -size +0; }

# Adds a ticking guest whose disk is on the share, and starts it on that node.
add_on_share() { # NAME NODE
	mkdir -p "$share/$1"
	truncate -s 16M "$share/$1/disk.raw"
	guests+=("$1")
	lab guest "$1" | sed "s|<source file='[^']*'/>|<source file='/var/vms/$1/disk.raw'/>|" >"$scratch/$1.xml"
	done_ ctl vm add - --stopped <"$scratch/$1.xml"
	start_on "$1" "$2"
}
