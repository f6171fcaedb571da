# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# Backups of the stepping guest, after lib/steps.sh.

# A store "vault" that all nodes have, also after a boot; the machine sees it in $vault.
vault=$lab_dir/shared/.vault
add_vault() {
	local node
	mkdir -p "$vault"
	for node in $(nodes); do lab exec "$node" ln -sfn /clusterstorage/.vault /var/vault; done
	done_ ctl volume add vault dir:/var/vault --declared-shared --for backups
}

job_of() { vm_of "$1" '((d["backup"] or {}).get("job") or {}).get("'"$2"'", "")'; } # NAME FIELD
job_is() { [[ $(job_of "$1" state) == "$2" ]]; }
last_point() { vm_of "$1" 'd["backup"]["last"]["point"]'; }
kind_in() { field '[k["kind"] for k in d["disks"] if k["target"] == "'"$2"'"][0]' <"$vault/$1/backup.json"; } # POINT TARGET
is_tidy() {
	[[ $(vm_of "$1" '(not d["backup"]["job"] and not d["op"] and not d["unused"] and
		not any(s["backup"] for s in d["snapshots"]))') == true ]]
}

# Prints the step that a point shows, read by qemu-img alone.
step_in() { # POINT
	local disk
	for disk in vda vdb; do
		qemu-img convert -O raw "$vault/$1/$disk.qcow2" "$scratch/$disk.point" || return
	done
	/usr/bin/python3 -IS "$lab_home/lib/steps.py" disks "$scratch"/vd[ab].point
}

# The guest may have written one step that it has not told yet.
point_is_between() { # POINT LOW HIGH
	local step
	step=$(step_in "$1" 2>&1) || fail "$1: $step"
	((step >= $2 && step <= $3 + 1)) || fail "$1 shows step $step, and was taken between $2 and $3"
}
