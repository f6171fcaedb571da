# shellcheck shell=bash disable=SC2154,SC2034
# import, clone, restore and verification are operations: listed everywhere, cancelled, killed, hung up on, and awaited by patching
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 900
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/jobs.sh"
watcher=n2
has_copied() { find "$lab_dir/shared" -name cloned.xml | grep .; }
turn_is() { ctl maintain status --json | field '"%(step)s %(waits_for)d" % d["maintenance"]["turns"][0]' | grep -x "$1"; }

add_vault
add_stepping source 8M
done_ ctl vm backup now source
head -c 4M /dev/urandom >"$lab_dir/shared/old.raw"

disturb_job '^import imported n1 running copying .* 100' vm import /clusterstorage/old.raw --name imported --bus virtio --stopped --json
has "the list" "import .*running .*copying .*100 % of 4" "$(ctl_on n3 operation list)"
has "the plan of a drain" "import of imported is running on n1" "$(ctl node drain n1 --plan 2>&1)"
finish_job
done_ exists imported

disturb_job '^clone cloned n1 running copying vda.* 100' vm clone source cloned --stopped
kill_daemon n1
until_true "all are up" all_up
done_ job_shows running
lab exec n1 systemctl stop clusterd
release_job
until_true "the copies are complete while the daemon is away" has_copied
lab exec n1 systemctl start clusterd
done_ ctl_on n2 operation wait "$job"
until_true "all are up" all_up
done_ exists cloned

disturb_job '^restore restored n1 running copying .* 100' vm backup restore source --as restored
done_ ctl maintain start --nodes n1 --yes --reboot no --run true
until_true "patching waits" turn_is "preparing $job"
has "its status" "waits for +operation $job on n1" "$(ctl maintain status)"
always 3 "patching still waits" turn_is "preparing $job"
finish_job
done_ exists restored
until_true "n1 is patched" turn_is "done 0"

disturb_job '^verify source n1 running booting' vm backup verify source --timeout 1h
lab exec n1 kill -STOP "$(command_pid)"
done_ ctl_on n3 operation cancel "$job"
until_true "the guest of the test is gone" no_qemu n1

note "Ctrl-C cancels, and a full disk is an event"
start_job 'running copying' vm clone source never
lab exec n1 kill -TERM "$(command_pid)"
until_true "it is cancelled" job_shows 'cancelled .*Ctrl-C'
lab exec n1 sh -c 'mkdir /var/small && mount -t tmpfs -o size=16k none /var/small'
done_ ctl vm backup now imported
refused 1 "/var/small" ctl vm backup restore imported --disk vda --to /var/small/vda.raw
done_ happened job.failed kind=restore

note "a job that ends without a quorum is recorded later, and one that starts without a quorum runs"
start_job 'running copying' vm backup restore imported --disk vda --to /clusterstorage/first.raw
lab exec n2 systemctl stop clusterd
lab exec n3 systemctl stop clusterd
until_true "n1 has no quorum" closed_on n1
release_job
until_true "the command has ended" grep -q '^exit 0' "$scratch/terminal"
done_ ctl vm backup restore imported --disk vda --to /clusterstorage/second.raw
done_ cmp "$lab_dir"/shared/{old.raw,second.raw}
lab exec n2 systemctl start clusterd
lab exec n3 systemctl start clusterd
until_true "the first is recorded as done" job_shows ' done '
until_true "all are up" all_up
