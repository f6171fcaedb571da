# shellcheck shell=bash disable=SC2154
# a replica's test, switch and failover are operations, which are cancelled, killed and hung up on
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 1 --far 1
# set: more
# limit: 900
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/sites.sh"
. "$lab_home/lib/jobs.sh"
name=stepper

# Until release_job, a command of this site waits for that lock.
hold_lock() { # NAME
	hold_jobs
	/usr/bin/python3 -IS -c 'import fcntl, os, sys, time
with open(sys.argv[1], "w") as lock:
    fcntl.lockf(lock, fcntl.LOCK_EX)
    print("held", flush=True)
    while os.path.exists(sys.argv[2]):
        time.sleep(0.1)' "$vault/$name-$uuid/.lock-$1" "$lab_dir/shared/.slow/hold" >"$scratch/$1" &
	until_true "the lock is held" test -s "$scratch/$1"
}
has_standby() { [[ $(ctl replica list --json | field '[(c["standby"] or {}).get("point") == c["points"][-1]["point"]
	for c in d["copies"]]') == "[True]" ]]; }

pair_sites
add_heavy_stepping
done_ ctl vm start $name
steps_on
done_ ctl replica add $name --to "$peer" --every 1h
done_ ctl replica sync $name
until_true "the backup has ended" is_tidy $name
until_true "the standby disks are written" far has_standby

far disturb_job "^replica-test $name-test n1 running copying .* 100" replica test $name
far finish_job
done_ far ctl replica test-end $name

hold_lock switch
disturb_job "^replica-switch $name n1 running" replica switch $name
finish_job
done_ site_is away
job=$(far newest_job)
done_ far job_shows "^replica-switch $name n1 done"

done_ far ctl replica sync $name
until_true "the standby disks are written" has_standby
far kill_site
hold_lock takeover
disturb_job "^replica-failover $name n1 running" replica failover $name --yes $name
finish_job
done_ runs $name
