# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# Points of backups that are made by hand, for cases that choose what is in them.

store=$scratch/store

# make_point NAME NUMBER FROZEN IMAGE [FILE...]: of a VM of the cluster, with a raw image as vda. Sets $point.
make_point() {
	local uuid
	uuid=$(vm_of "$1" 'd["uuid"]')
	point=$store/$1-$uuid/2026-01-0$2T0200-$2
	(
		umask 077
		mkdir -p "$point"
		ctl vm dumpxml "$1" >"$point/definition.xml"
		qemu-img convert -f raw -O qcow2 "$4" "$point/vda.qcow2"
		(($# < 5)) || cp "${@:5}" "$point/"
		python3 - "$point" "$1" "$uuid" "$2" "$3" "$(stat -c %s "$4")" <<-'END'
			import hashlib, json, pathlib, sys, time
			point, vm, uuid, number, frozen, size = pathlib.Path(sys.argv[1]), *sys.argv[2:]
			files = {f.name: dict(length=f.stat().st_size, sha256=hashlib.sha256(f.read_bytes()).hexdigest(),
			                      checked_ms=0, damaged=False) for f in point.iterdir()}
			disk = dict(target="vda", size=int(size), format="raw", parent="", kind="full", source="", top="")
			(point / "backup.json").write_text(json.dumps(dict(
			    format=1, vm=vm, uuid=uuid, job=int(number), at_ms=int(time.time() * 1000), sequence=int(number),
			    frozen=frozen == "frozen", kind="full", read_bytes=0, settings=[], disks=[disk], files=files)))
		END
	)
}
