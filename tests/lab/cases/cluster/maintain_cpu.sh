# shellcheck shell=bash disable=SC2154,SC2016
# an update takes a CPU feature away: patching stops at the first node, names the VMs, and goes on after their restart
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh --emulated
. "$lab_home/lib/planted_cpu.sh"
progress() {
	{ ctl maintain status --json || true; } |
		field '(lambda m: " ".join([m["state"]] + [t["step"] for t in m["turns"]] + [m["problem"]]))(d["maintenance"])'
}
is_at() { progress | tee /dev/stderr | grep -E "^$1" >/dev/null; }

report_emulated_cpus
plant n2 ''
until_true "n2 takes guests" takes_guests n2
for name in db old; do
	"$lab_home/lib/idle_guest.py" "$lab_dir" $name >"$scratch/guest.xml"
	guests+=("$name")
	done_ ctl vm add "$scratch/guest.xml" --stopped
	[[ $name != old ]] || done_ ctl vm set old cpu=2008r2
	done_ ctl vm set $name prefer=n3
	until_true "it takes a start" ctl vm start $name
done

# A reboot would bring KVM back, so a new agent reads the CPU.
done_ ctl maintain start --yes --nodes n2,n3 --reboot no --soak 1d --run '
	sed -i "s|</mode>|<feature policy=\"disable\" name=\"avx2\"/>&|" /etc/lab/cpu.xml
	kill "$(pgrep -f "^[^ ]*clusterd-agent-vm")"
	while clusterctl cpu show n2 | grep -qw avx2; do sleep 0.2; done'
until_true "it has stopped" is_at stopped
has "where and why" "^stopped checking waiting .*patched node: db\. .*clusterctl vm stop.* avx2" "$(progress)"
has "the status" "patched node: db" "$(ctl status || true)"
has "cpu list" "db .*n2 lacks .*avx2" "$(ctl cpu list)"

note "the way on"
done_ ctl vm stop db --force
done_ ctl vm start db
done_ ctl maintain resume
until_true "n2 is done" is_at 'running done waiting'
done_ ctl maintain cancel
