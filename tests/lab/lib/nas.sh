# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# An NFS server at the switch, and backups between it and the array; after lib/volumes.sh and lib/backups.sh.
need_programs ganesha.nfsd:nfs-ganesha-vfs

nas=nfs:10.77.0.254
nas_dir=$lab_dir/nas
in_world() { nsenter -t "$(cat "$lab_dir/world.pid")" -m -n -p "$@"; }
signal_nas() { in_world kill "-$1" "$(cat "$nas_dir/pid")"; }
# No lease grows older between these two, which a lab may call once.
stop_nas_clock() { touch "$nas_dir/clock.stop"; }
start_nas_clock() { touch "$nas_dir/clock.go"; }

# It exports these folders of $nas_dir, or else /vms, /store, and /squashed, where root has no rights. It ends with the lab.
# shellcheck disable=SC2120
start_nas() { # [FOLDER...]
	local folder id=0 squash
	[[ ! -d $nas_dir/state ]] || return 0
	(($#)) || set -- vms store squashed
	mkdir -p "$nas_dir/state"
	cat >"$nas_dir/conf" <<-END
		NFS_CORE_PARAM { Protocols = 4; Bind_addr = ${nas#nfs:}; Enable_NLM = false; Enable_RQUOTA = false; Enable_UDP = false; }
		NFSV4 { Graceless = true; Lease_Lifetime = ${nas_lease_s:-60}; Only_Numeric_Owners = true; RecoveryRoot = $nas_dir/state; }
		NFS_KRB5 { Active_krb5 = false; }
	END
	for folder; do
		mkdir -p "$nas_dir/$folder"
		[[ $folder == squashed ]] && squash=root_squash || squash=no_root_squash
		echo "EXPORT { Export_Id = $((++id)); Path = $nas_dir/$folder; Pseudo = /$folder; Protocols = 4;
			Access_Type = RW; Squash = $squash; SecType = sys; FSAL { Name = VFS; } }"
	done >>"$nas_dir/conf"
	done_ gcc -O2 -shared -fPIC -o "$nas_dir/held_clock.so" "$lab_home/lib/held_clock.c"
	in_world env LD_PRELOAD="$nas_dir/held_clock.so" HELD_CLOCK="$nas_dir/clock" \
		ganesha.nfsd -f "$nas_dir/conf" -L "$lab_dir/nas.log" -p "$nas_dir/pid" </dev/null >/dev/null 2>&1 3>&-
	until_true "the NFS server is up" grep -s 'SERVER INITIALIZED' "$lab_dir/nas.log"
}

put_mark() { # GUEST WORD
	ask_guest "$1" '^written' "echo $2 | dd of=/dev/vda bs=4096 seek=256 conv=sync,fsync && echo writ\"\"ten"
}

mark_in() { # NODE IMAGE
	lab exec "$1" sh -c "qemu-img convert -O raw $2 /run/mark.raw &&
		dd if=/run/mark.raw bs=4096 skip=256 count=1 status=none && rm /run/mark.raw" | tr -d '\0'
}

# A node that has not written the point reads it.
back_up_mark() { # GUEST WORD KIND
	put_mark "$1" "$2"
	done_ ctl vm backup now "$1" --timeout 600s
	equal "how it was copied" "$3" "$(vm_of "$1" 'd["backup"]["last"]["kind"]')"
	equal "the mark in the point" "$2" \
		"$(mark_in "$(others "$(owner "$1")")" "/clusterstorage/store/$(last_point "$1")/vda.qcow2")"
	equal "its problem" "" "$(vm_of "$1" 'd["backup"]["problem"]')"
}

# The guest runs on n1, with a raw disk on data1. Each node builds on the other's points, and joins them.
back_up_from_both() { # GUEST
	done_ ctl vm set "$1" backup_keep=2
	back_up_mark "$1" one full
	done_ ctl vm disk track "$1" vda --timeout 600s
	back_up_mark "$1" two compared
	done_ ctl vm migrate "$1" n2 --live --timeout 600s
	back_up_mark "$1" three tracked
	equal "points that are kept" 2 "$(ctl vm backup list "$1" --json | field 'len(d)')"
	done_ ctl vm backup verify "$1" --sums
}

restore_mark() { # GUEST WORD
	done_ ctl vm backup restore "$1" --as again --volume data1 --timeout 600s
	equal "the restored mark" "$2" "$(mark_in n2 "$(vm_of again 'd["essence"]["disks"][0]["source"]')")"
	equal "changes by other tools" 0 "$(count_events snapshot.lost,vm.change-adopted,vm.changed-outside)"
	done_ ctl vm remove again --with-disks
}

remove_store() {
	done_ ctl volume offline store --timeout 900s
	done_ ctl volume remove store --yes
}
