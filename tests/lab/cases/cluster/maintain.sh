# shellcheck shell=bash disable=SC2154,SC2016
# nodes are patched and rebooted in turns under running guests; failures stop that, and deaths do not
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 900
run_of() { { ctl maintain status --json || true; } | field "(lambda m: $1)(d['maintenance'])"; }
is_at() { run_of '" ".join([m["state"]] + [t["step"] for t in m["turns"]] + [m["problem"]])' | tee /dev/stderr | grep -E "^$1" >/dev/null; }
boot_of() { node_of "$1" 'd["kernel_boot_id"]'; }
logged() { grep -x "$1" "$lab_dir/shared/log"; }
log() { echo "echo $1 \$CLUSTERD_NODE >>/clusterstorage/log"; }

add_on web n2
"$lab_home/lib/idle_guest.py" "$lab_dir" bound >"$scratch/bound.xml"
guests+=(bound)
done_ ctl vm add "$scratch/bound.xml" --set owners=n2
done_ ctl vm set bound drain=leave stop_timeout=1s
until_true "bound ticks" ticked bound 0
guest_boot=$(boot web) node_boot=$(boot_of n2)

note "bad input, a plan and a missing answer change nothing"
refused 1 "nothing to do: specify" ctl maintain start --yes
refused 1 "not a valid start time" ctl maintain start --yes --run true --at 'sunday noon'
refused 1 "placement.losses" ctl maintain start --yes --run true --parallel 2
refused 1 "--yes" ctl maintain start --run true </dev/null
has "the plan" "in turn: n2, n3, n1" "$(ctl maintain start --run true --plan 2>&1)"
equal "the maintenance" None "$(run_of m)"

note "it waits for its time; a command that fails stops it"
touch "$lab_dir/shared/fail" "$lab_dir/shared/hold-n3"
lab exec n2 sh -c 'echo "old.service loaded failed" >/etc/lab/failed-units'
tomorrow=$(lab exec n1 date -d 'tomorrow 12:00' +%s)
done_ ctl maintain start --yes --reboot yes --soak 1d --at "$(lab exec n1 env LC_ALL=C date -d "@$tomorrow" '+%a %R' | tr 'A-Z' 'a-z')" \
	--before "$(log before)" --after "$(log after)" --run "$(log run)"'; cd /clusterstorage
	if [ -e fail ]; then echo "no \"room\"" >&2; exit 3; fi
	while [ -e hold-$CLUSTERD_NODE ]; do sleep 0.2; done'
equal "its begin" "${tomorrow}000" "$(run_of 'm["not_before_ms"]')"
done_ ctl maintain resume --now
until_true "it has stopped" is_at 'stopped patching waiting waiting .*status 3: no "room"'
has "the status" "maintenance has stopped at n2" "$(ctl status || true)"
differ "the node of web" n2 "$(owner web)"

note "after the reboot, a unit that has newly failed stops it, a VM that cannot return, and a guest that is not ready"
rm "$lab_dir/shared/fail"
lab exec n2 sh -c 'echo "new.service loaded failed" >>/etc/lab/failed-units'
done_ ctl settings set maintain.settle_s 1
done_ ctl maintain resume
stops_at() { is_at "stopped $1" || { ! is_at stopped || ctl maintain resume; false; }; }
until_true "it has stopped" stops_at 'checking waiting waiting .*unit new.service'
differ "the boot of n2" "$node_boot" "$(boot_of n2)"
done_ ctl vm set web ready=tcp:127.0.0.1:1 prefer= owners=n1,n3
lab exec n2 sed -i /new/d /etc/lab/failed-units
until_true "it has stopped" stops_at 'returning waiting waiting .*n2.*web.*owner'
done_ ctl vm set web owners=
until_true "it has stopped" stops_at 'returning waiting waiting .*web is not ready'
done_ ctl vm set web ready=started
done_ ctl settings set maintain.settle_s 300
done_ ctl maintain resume
until_true "it soaks" is_at 'running done waiting waiting'
equal "the node of web" n2 "$(owner web)"

note "the leader's daemon dies, and then the node that is being patched"
may_fence n3
done_ ctl maintain resume --now
until_true "n3 is being patched" logged "run n3"
kill_daemon n1
lab kill n3
rm "$lab_dir/shared/hold-n3"
until_true "n1 takes part again" open_on n1
until_true "n1 is up" node_is n1 up
lab start n3
via=n2
limit_s=400 until_true "all are done" is_at 'done done done done'
equal "the commands" "before n2 run n2 run n2 after n2 before n3 run n3 run n3 after n3 before n1 run n1 after n1" \
	"$(xargs <"$lab_dir/shared/log")"
equal "drained nodes" 0 "$(ctl node list --json | field 'sum(n["drained"] for n in d)')"
ticks_on web
equal "the boot of web" "$guest_boot" "$(boot web)"
equal "the boots of the VM that stayed" 2 "$(boots bound)"
