# shellcheck shell=bash disable=SC2154
# the line to the second site is cut while points travel, then the source dies: the last point there is true
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 1 --far 1
# set: long
# limit: 1500
# LAB_CUTS says how often, LAB_SEED when; 100 need LAB_LIMIT=20000, too.
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/sites.sh"
name=stepper
RANDOM=${LAB_SEED:-1}
cuts=${LAB_CUTS:-10} amid=0 ballast_mib=4
declare -A checked

pause_up_to() { sleep "$((RANDOM % $1))e-3"; } # MS
peer_is_silent() { [[ $(ctl peer list --json | field 'd[0]["reached"]') == false ]]; }
has_carried() { (($(line_bytes) > $1)); }

# QEMU writes 1 MiB as the guest would, which needs a second on the line.
change_ballast() {
	local disk=/machine/peripheral/virtio-disk1/virtio-backend
	lab exec n1 virsh qemu-monitor-command $name --hmp \
		"qemu-io -d $disk \"write -P $((1 + $1 % 255)) $((8 + RANDOM % ballast_mib))M 1M\"" >/dev/null
}

# The far store removes old points meanwhile, so a reader takes its lock.
qemu-img() {
	/usr/bin/python3 -IS -c 'import fcntl, glob, subprocess, sys
locks = [open(path) for path in glob.glob(sys.argv[1] + "/*/.lock")]
for lock in locks:
    fcntl.lockf(lock, fcntl.LOCK_SH)
sys.exit(subprocess.call(["qemu-img", *sys.argv[2:]]))' "$far_store" "$@"
}

# Each point that has arrived shows one step, and has the data of its original.
check_arrived() {
	local point disk
	for point in $(far points_here); do
		[[ -z ${checked[$point]:-} ]] || continue
		checked[$point]=$(far step_in "$point" 2>&1) || fail "$point: ${checked[$point]}"
		for disk in vda vdb; do
			done_ qemu-img compare "$vault/$point/$disk.qcow2" "$far_store/$point/$disk.qcow2"
		done
	done
}

# It ends with the line broken, somewhere in a transfer or just after it.
cut_a_transfer() { # NUMBER
	local bytes job how=(cut reset)
	change_ballast "$1"
	bytes=$(line_bytes) job=$(sent_job)
	until_true "no point is being made" is_tidy $name
	done_ ctl replica sync $name --no-wait
	limit_s=400 until_true "data travel" has_carried $((bytes + 100000))
	pause_up_to 1500
	lab line "${how[RANDOM % 2]}"
	(($(sent_job) > job)) || ((++amid))
}

pair_sites
add_heavy_stepping
done_ ctl vm set $name backup_keep=200
done_ ctl vm start $name
steps_on
lab line slow 8000
done_ ctl replica add $name --to "$peer" --every 1m --keep 48
for ((cut = 1; cut <= cuts; cut++)); do
	note "cut $cut of $cuts"
	lab line join
	cut_a_transfer $cut
	pause_up_to 4000
	((cut % 10 != 5)) || until_true "the cut has lasted until the source knows of it" peer_is_silent
	check_arrived
done
((amid > 0)) || fail "no cut has met a transfer"

note "the line carries a point again, and the source dies during a later one"
lab line join
low=$(last_step)
limit_s=400 until_true "a point arrives" ctl replica sync $name
cut_a_transfer 0
shown=$(sent_point)
kill_site
steps_catch_up
lab line join
check_arrived
point=$(far newest_point)
[[ -n ${checked[$shown]:-} ]] || fail "$shown was shown as sent, and is not there"
((${checked[$shown]} >= low)) || fail "$shown shows step ${checked[$shown]}, and was made after $low"
far point_is_between "$point" "${checked[$shown]}" "$(last_step)"
far fail_over
note "$cuts cuts, $amid of them before the point had arrived; ${#checked[@]} points, all true"

boot_all
until_true "the source has given it up" site_is away
far case_end
