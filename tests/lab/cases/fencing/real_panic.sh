# shellcheck shell=bash disable=SC2154
# the kernel of a whole machine panics, and its incident quotes that from pstore
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --crash-logs --unconfined --token 20000
# set: long
# limit: 1200
may_fence n2
incident_has() { [[ $(ctl incident show --json | field "bool($1)") == true ]]; }
# The probe of an emulated machine may miss its deadline, and the checks then have no result.
keep_words() {
	[[ $({ ctl validate system --json || true; } |
		field "' '.join(c['result'] for c in d['checks'] if c['check'] in ('system.pstore', 'system.journal'))" |
		tee /dev/stderr) == "pass pass" ]]
}
journal_has() { lab exec n2 sh -c 'sync; /usr/bin/journalctl -n 20' | grep -q "$1"; }
until_true "validate says that the nodes keep last words" keep_words

done_ lab exec n2 sh -c 'echo h >/proc/sysrq-trigger'
until_true "the journal has the kernel's lines" journal_has 'kernel: sysrq: HELP'
done_ lab exec n2 setsid -f sh -c 'exec >/dev/null 2>&1 </dev/null; sleep 3; echo c >/proc/sysrq-trigger'
until_true "n2 is powered off" node_is n2 off
boot_all
until_true "the last words are read" incident_has 'd["last_words"]'
equal "what systemd-pstore has left in pstore" "" "$(lab exec n2 ls /sys/fs/pstore)"
page=$(ctl incident show | tee /dev/stderr)
has "the cause" 'cause +the kernel panicked: Kernel panic - not syncing: sysrq triggered crash' "$page"
has "the proof" 'proof +bmc-n2 was told to power the node off' "$page"
has "the trace" "last words:.*sysrq_handle_crash" "$page"
has "the journal" 'end of the journal:.*kernel: sysrq: HELP' "$page"
