# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# The stepping guest (guest/steps.S), for cases about its disks. A case has one.

steps_address=10.78.0.254
steps_port=7001
steps_log=$scratch/steps.log
steps_syncs=0

steps_listeners=()
listen_to_steps() {
	nsenter -t "$(cat "$lab_dir/world.pid")" -n /usr/bin/python3 -IS "$lab_home/lib/steps.py" \
		listen $steps_address $steps_port "$steps_log" 3>&- &
	steps_listeners+=($!)
	trap 'kill "${steps_listeners[@]}"; rm -rf "$scratch"' EXIT
	until_true "its steps are listened to" test -e "$steps_log"
}

# Adds it, stopped.
add_stepping() { # NAME [SIZE OF vdb]
	listen_to_steps
	"$lab_home/guest/stepper" "$lab_dir/shared" "$1" $steps_address $steps_port "${@:2}" >"$scratch/$1.xml"
	done_ ctl vm add - --stopped <"$scratch/$1.xml"
}

steps_heard() { wc -l <"$steps_log"; }
has_stepped() { (($(steps_heard) >= $1)); }
steps_on() { until_true "it goes on stepping" has_stepped $(($(steps_heard) + 4)); }
last_step() { echo $((16#$(tail -n 20 "$steps_log" | grep -oE '^[0-9a-f]{8}[ .]' | tail -n 1 | cut -c 1-8))); }
step_boots() { grep -cE '^[0-9a-f]{8} [0-9a-f]{8}\.' "$steps_log" || true; }

# The listener may lag behind the guest; it has all that was sent before a word that it has.
steps_catch_up() {
	local word=sync$((++steps_syncs))x
	in_switch bash -c "printf '$word' >/dev/udp/$steps_address/$steps_port"
	until_true "all its steps are heard" grep -q $word "$steps_log"
}

# While the guest is off: it must go on from a step between these two.
expect_revert() { # LOW HIGH
	in_switch bash -c "printf '\nrevert $1 $2.\n' >/dev/udp/$steps_address/$steps_port"
}

steps_are_true() {
	local fault
	fault=$(/usr/bin/python3 -IS "$lab_home/lib/steps.py" judge "$steps_log" 2>&1) || fail "$fault"
}

# Only a boot reads the disks.
check_by_boot() { # NAME
	local boots
	done_ ctl vm stop "$1" --force
	boots=$(step_boots)
	done_ ctl vm start "$1"
	until_true "it has read its disks" has_booted_since "$boots"
	steps_on
	steps_are_true
}
has_booted_since() { (($(step_boots) > $1)); }

# A volume "second" that all nodes have, also after a boot; the machine sees it in $second.
second=$lab_dir/shared/.second
add_second_volume() {
	local node
	mkdir -p "$second"
	for node in $(nodes); do lab exec "$node" ln -sfn /clusterstorage/.second /var/second; done
	done_ ctl volume add second dir:/var/second --declared-shared
}
disk_of() { vm_of "$1" '[k["source"] for k in d["essence"]["disks"] if k["target"] == "'"$2"'"][0]'; }

# Prints commands for the guest's node. libvirtd dies with the notes in $notes.old, and its only
# block job gets these commands of QEMU, of which the next libvirtd knows nothing.
behind_libvirt() { # COMMAND...
	cat <<-END
		touch /run/lab/libvirtd.stopped
		kill -KILL \$libvirtd
		until [[ -e /run/lab/libvirtd.idle ]]; do sleep 0.05; done
		mv \$notes.old \$notes
		/usr/bin/python3 -IS "$lab_home/lib/end_job.py" \$notes $*
		kill -KILL \$agent
		rm /run/lab/libvirtd.stopped
		echo >/run/lab/libvirtd.bell
		exit
	END
}
