# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# Long commands that run in a terminal on n1, and are watched from the node $watcher.
watcher=n1

# Until release_job, qemu-img does not end after it has copied.
hold_jobs() {
	local slow=$lab_dir/shared/.slow
	mkdir -p "$slow"
	touch "$slow/hold"
	cat >"$slow/qemu-img" <<-'END'
		#!/bin/sh
		/usr/bin/qemu-img "$@" || exit
		while [ "$1" = convert ] && [ -e /clusterstorage/.slow/hold ]; do sleep 0.1; done
	END
	chmod +x "$slow/qemu-img"
}
release_job() { rm "$lab_dir/shared/.slow/hold"; }

job_field() { ctl_on "$watcher" operation show "$job" --json | field "$1"; }
job_shows() { # PATTERN
	job_field '" ".join([d["kind"], d["subject"], d["on_name"], d["outcome"], d["job"]["step"],
		str(d["job"]["done"] * 100 // max(d["job"]["total"], 1)), d["text"]])' | tee /dev/stderr | grep -E "$1" >/dev/null
}
newest_job() { ctl_on "$watcher" operation list --json | field 'max([0] + [o["id"] for o in d if o["job"]])'; }
has_job_after() { cat "$scratch/terminal" && (($(newest_job) > $1)); }

# Sets $job to the operation, once that shows the pattern.
start_job() { # PATTERN ARGUMENT...
	local before
	before=$(newest_job)
	hold_jobs
	lab exec n1 env SHELL=/bin/sh script -qfc "PATH=/clusterstorage/.slow:\$PATH clusterctl ${*:2}; echo exit \$?" /dev/null \
		</dev/null >"$scratch/terminal" 2>&1 &
	until_true "$watcher lists the job" has_job_after "$before"
	job=$(newest_job)
	until_true "$watcher shows its progress" job_shows "$1"
}

command_pid() { lab exec n1 sh -c 'ps -o ppid= -C clusterctl-job' | xargs; }
has_no_terminal() { [[ $(lab exec n1 ps -o tty= -p "$1") == '?' ]]; }

# As when an SSH connection drops.
hang_up() {
	local pid
	pid=$(command_pid)
	lab exec n1 kill -KILL "$(lab exec n1 pgrep -x script)"
	until_true "the command runs without its terminal" has_no_terminal "$pid"
}

cancel_job() {
	done_ ctl_on "$watcher" operation cancel "$job"
	done_ job_shows "cancelled .*stopped by root.* via $watcher"
	until_true "the command has failed" grep -qw '^exit 1' "$scratch/terminal"
}

kill_job() {
	lab exec n1 kill -KILL "$(command_pid)"
	until_true "its outcome is unknown" job_shows 'unknown .*was killed'
}

# The command is cancelled, then killed, and then repeated and left running without its terminal.
disturb_job() { # PATTERN ARGUMENT...
	local before
	note "${*:2}"
	before=$(image_files)
	start_job "$@"
	cancel_job
	equal "the images after a cancel" "$before" "$(image_files)"
	start_job "$@"
	kill_job
	start_job "$@"
	hang_up
}
image_files() { find "$lab_dir/shared" -name .vault -prune -o \( -name '*.qcow2' -o -name '*.raw' \) -print | sort; }

finish_job() {
	release_job
	done_ ctl_on "$watcher" operation wait "$job"
	note "$(job_field 'd["text"]')"
}
