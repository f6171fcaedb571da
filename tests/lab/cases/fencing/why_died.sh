# shellcheck shell=bash disable=SC2154
# an incident quotes the BMC's event log, and pstore and the journal when the node is back
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
need_programs /lib/systemd/systemd-journald:systemd systemd-cat:systemd
may_fence n3
incident() { ctl incident show --json | field "$1"; }
incident_has() { [[ $(incident "bool($1)") == true ]]; }
check_of() { { ctl validate system --json || true; } | field "str([c for c in d['checks'] if c['check'] == '$1'])"; }
bmc() { lab exec n1 ipmitool -I lanplus -C 3 -H 10.77.0.254 -p 9003 -U ipmiusr -P test "$@"; }
journal_has() { lab exec n3 /usr/bin/journalctl | grep -q "$1"; }
put_panic() { # NAME UPTIME DATE REASON
	local file=$lab_dir/nodes/n3/var/lib/systemd/pstore/$1/dmesg-erst-$1
	mkdir -p "${file%/*}"
	printf 'Panic#1 Part1\n<0>[ %s.000000] Kernel panic - not syncing: %s\n' "$2" "$4" >"$file"
	touch -d "$3" "$file"
}

note "n3 gets a journal"
has "validate" "'warn'.*no journal is written" "$(check_of system.journal)"
done_ lab exec n3 "$lab_home/lib/journald.sh" no
until_true "journald runs" journal_has 'Journal started'
has "validate" "n1.*n2" "$(check_of system.journal)"
[[ $(check_of system.journal) != *n3* ]] || fail "validate still blames n3"

note "n3 panics, and its BMC, whose clock was never set, logs a fault of the memory"
add_on died-a n3
printf 'a farewell <b>\033[2J password=hunter2\n' | done_ lab exec n3 systemd-cat -t farewell
until_true "it is in the journal" journal_has farewell
done_ bmc raw 0x0a 0x44 0 0 2 0 0 0 0 0x20 0 4 0x0c 0x53 0x6f 1 0xff 0xff
lab kill n3
put_panic 1 500 '1 hour ago' 'of an older boot'
put_panic 2 9000 now $'Fatal machine check \033[2J'
until_true "the VM runs elsewhere" incident_has 'd["over"]'
has "the cause" '^not known yet' "$(incident 'd["cause"]')"
until_true "the BMC's log is read" incident_has 'd["bmc_log"]'
boot_all
until_true "the last words are read" incident_has 'd["last_words"]'
page=$(ctl incident show | tee /dev/stderr)
has "the cause" 'cause +a machine check.*Kernel panic - not syncing: Fatal machine check' "$page"
has "the proof" 'proof +bmc-n3 reported that the node was off' "$page"
has "the remedy" 'made it shorter:.* were spent ' "$page"
has "the BMC's log" "log of bmc-n3 around the failure. The BMC's clock is wrong.*Uncorrectable ECC" "$page"
has "the journal" 'end of the journal:.*farewell' "$page"
[[ $page != *$'\033'* && $page != *hunter2* && $page != *'older boot'* ]] || fail "the page has too much"
until_true "an event tells of it" happened cause.found 'node n3'

note "n3 dies without a journal, and together with its BMC"
add_on died-b n3
lab bmc n3 cut
lab kill n3
until_true "n3 is lost" node_is n3 lost
done_ ctl node confirm-dead n3 --yes n3-is-off
until_true "the BMC has not answered" incident_has 'd["bmc_log"]'
has "the BMC's log" 'is not available: ipmitool failed.*once more' "$(incident 'd["bmc_log"]["text"]')"
lab bmc n3 join
boot_all
until_true "the BMC is asked again" incident_has 'd["last_words"] and d["bmc_log"]["entries"]["lines"]'
page=$(ctl incident show | tee /dev/stderr)
has "the cause" 'cause +unknown: no sign of a fault was found, but' "$page"
has "the journal" 'end of the journal: the journal has nothing of that boot' "$page"
[[ $page != *'Kernel panic'* ]] || fail "the panic of the boot before is quoted"
