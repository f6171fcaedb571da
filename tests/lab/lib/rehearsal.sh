# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks of a VM's last rehearsal.

rehearsal_of() { vm_of "$1" 'd["rehearsal"]["'"$2"'"]'; } # NAME FIELD

# The picture is left in $lab_dir/shared/screen.png.
has_failed_with_screen() { # NAME
	equal "the result" failed "$(rehearsal_of "$1" result)"
	has "the status" "$1 may not boot after a failover.*vm rehearsal-screen $1" "$(ctl status | tr -s '\n ' ' ' || true)"
	rm -f "$lab_dir/shared/screen.png"
	done_ ctl vm rehearsal-screen "$1" /clusterstorage/screen.png
	equal "the type of the picture" PNG "$(head -c 4 "$lab_dir/shared/screen.png" | tail -c 3)"
}
