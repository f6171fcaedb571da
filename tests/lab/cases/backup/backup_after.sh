# shellcheck shell=bash disable=SC2154
# the programs of doc/vm-backups.md take points to restic and rclone; the store is lost, and their copies restore the VM
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 1
# set: long
# setup: extra
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
need_programs restic:restic rclone:rclone
name=stepper
restic=(restic --repo "$scratch/repo" --password-file "$scratch/restic.key" --no-cache)

# Only the places differ from the guide's.
program_of_guide() { # TOOL
	awk -v RS= "/#!.*exec $1/" "$lab_home/../../doc/vm-backups.md" |
		sed "s/^    //;s|sftp:[^ ]*|$scratch/repo|;s|/root/|$scratch/|"
}

# The third point makes the first one go, so the copy must follow a join. Sets $step.
back_up_with() { # TOOL [PROBLEM OF THE FIRST BACKUP]
	local problem=${2:-^$}
	program_of_guide "$1" >"$scratch/$1"
	done_ lab exec n1 install -D "$scratch/$1" "/etc/clusterd/backup.d/$1"
	done_ ctl settings set backup.after "$1"
	for _ in 1 2 3; do
		steps_on
		done_ ctl vm backup now $name
		until_true "the program has ended" is_tidy $name
		has "its problem" "$problem" "$(vm_of $name 'd["backup"]["problem"]')"
		problem='^$'
	done
	step=$(step_in "$(last_point $name)")
	rm -r "${vault:?}/$name"-*
}

restore_from() { # DIRECTORY
	equal "points in the copy" 2 "$(ctl vm backup list $name --from "$1" --json | field 'len(d)')"
	done_ ctl vm stop $name --force
	steps_catch_up
	done_ ctl vm backup restore $name --from "$1" --in-place --yes
	expect_revert "$step" "$step"
	done_ ctl vm start $name
	steps_on
	check_by_boot $name
}

add_vault
add_stepping $name
done_ ctl vm set $name backup_keep=2
done_ ctl vm start $name

echo "a password for this test" >"$scratch/restic.key"
done_ "${restic[@]}" init
back_up_with restic
done_ "${restic[@]}" restore latest --target "$scratch/back"
equal "work in progress in the copy" "" "$(find "$scratch/back" -name .lock)"
restore_from "$scratch/back/clusterstorage/.vault/$name"-*

mkdir "$scratch/offsite"
printf '[offsite]\ntype = alias\nremote = %s\n' "$scratch/offsite" >"$scratch/rclone.conf"
back_up_with rclone "all earlier restore points are no longer in"
restore_from "$scratch/offsite/vms"
