# shellcheck shell=bash disable=SC2154
# the clone of a running VM has all its disks as they were at one moment
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 1
# limit: 600
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/jobs.sh"
. "$lab_home/lib/spec.sh"
name=stepper
snapshots() { vm_of $name '" ".join(s["name"] for s in d["snapshots"])'; }
add_stepping $name
done_ ctl vm start $name
steps_on
before=$(image_files)

note "a plan, a cancel, and a snapshot that is removed too early leave nothing"
done_ ctl vm clone $name copy --stopped --plan
start_job copying vm clone $name copy --stopped
has "the snapshots" '^clone-' "$(snapshots)"
cancel_job
equal "the snapshots" "" "$(snapshots)"
start_job copying vm clone $name copy --stopped
done_ ctl vm snapshot remove $name "$(snapshots)" --yes
release_job
until_true "the clone is given up" job_shows 'failed .*may be damaged'
is_as_before() { [[ $(image_files) == "$before" ]]; }
until_true "the images are as before" is_as_before

note "a killed clone names its snapshot"
start_job copying vm clone $name copy --stopped
kill_job
done_ job_shows "snapshot remove $name $(snapshots)"
left=$(snapshots)

note "the source goes on writing during the copy"
low=$(last_step)
start_job copying vm clone $name copy --stopped
steps_catch_up
high=$(last_step)
steps_on
finish_job
equal "the snapshots" "$left" "$(snapshots)"
for disk in vda vdb; do
	qemu-img convert -O raw "$lab_dir/shared/copy/$disk".* "$scratch/$disk.copy"
done
step=$(/usr/bin/python3 -IS "$lab_home/lib/steps.py" disks "$scratch"/vd[ab].copy 2>&1) || fail "$step"
((step >= low && step <= high + 1)) || fail "the clone shows step $step, and was made between $low and $high"
check_by_boot $name

note "a paused VM with UEFI"
name=firm
done_ apply '"memory_mib": 128, "vcpus": 1, "firmware": "uefi", "disks": [{"volume": "shared", "size_mib": 4}]'
done_ ctl vm pause $name
done_ ctl vm clone $name firm2 --stopped
done_ cmp "$lab_dir"/shared/firm{,2}/nvram.raw
done_ is_state $name paused
equal "the snapshots" "" "$(snapshots)"
done_ ctl vm start firm2
