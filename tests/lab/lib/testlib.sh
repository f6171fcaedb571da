# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The functions for tests/lab/cases. A case is the only script of a shell with -e. A failure reports its reason in
# one line on descriptor 3.
#
# A case asserts order and safety, never seconds: until_true waits ten times as
# long as anything here should take.

# A case may have more patience: limit_s=300 until_true ...
# shellcheck disable=SC2154
if grep -qs '^walls=vm$' "$lab_dir/settings"; then limit_s=600; else limit_s=120; fi
# The node that clusterctl is run on.
via=n1

lab() { "$lab_home/lab" -d "$lab_dir" "$@"; }
ctl() { lab exec "$via" "$LAB_BUILD/clusterctl/clusterctl" "$@"; }
ctl_on() { lab exec "$1" "$LAB_BUILD/clusterctl/clusterctl" "${@:2}"; }

note() { printf '%s  %s\n' "$(date +%T.%3N)" "$*"; }

# The one way to fail.
fail() {
	printf '%s\n' "$*" >&3
	note "FAILED: $*"
	exit 1
}

# A case calls this if the machine lacks something, and before it has changed anything.
skip() {
	printf '%s\n' "$*" >&3
	note "skipped: $*"
	exit 77
}

# need_programs PROGRAM:PACKAGE...
need_programs() {
	local pair packages=()
	for pair; do
		command -v "${pair%:*}" >/dev/null || packages+=("${pair#*:}")
	done
	((${#packages[@]} == 0)) || skip "needs apt install ${packages[*]}"
}

need_npm() { "$lab_home/../../frontends/console/modules" --check || skip "needs Node.js 26 or newer, with npm"; }

# For a guest that has no system: where there is no KVM, the type kvm is refused.
domain_type() { [[ -c /dev/kvm ]] && echo kvm || echo qemu; }

# until_true WHAT COMMAND...: waits until the command succeeds. A failure reports its last output.
until_true() {
	local what=$1 end=$((SECONDS + limit_s)) looks=0 last begun_us pause_us
	shift
	note "waiting for: $what"
	until begun_us=${EPOCHREALTIME//./} && last=$("$@" 2>&1); do
		((SECONDS < end)) ||
			fail "$limit_s s in vain for: $what${last:+; last seen: ${last:0:300}}"
		# A look starts several programs, which takes seconds in a whole machine. So a long wait pauses
		# for as long as its look has taken, and leaves the processors to the nodes.
		pause_us=$((${EPOCHREALTIME//./} - begun_us))
		sleep "$((++looks < 4 ? 100000 : pause_us < 400000 ? 400000 : pause_us < 3000000 ? pause_us : 3000000))e-6"
	done
}

# The command must succeed each time. This counts attempts, not seconds.
always() { # LOOKS WHAT COMMAND...
	local looks=$1 what=$2 i last
	shift 2
	for ((i = 0; i < looks; i++)); do
		last=$("$@" 2>&1) || fail "not any more: $what${last:+; seen: ${last:0:300}}"
		sleep 0.1
	done
}

equal() { # WHAT EXPECTED SEEN
	[[ $2 != "$3" ]] || return 0
	[[ $2 == *$'\n'* ]] || fail "$1: expected '$2', saw '${3:0:300}'"
	fail "$1: expected <, saw >: $(diff <(echo "$2") <(echo "$3") | grep '^[<>]' | tr -s ' \t\n' ' ' | cut -c 1-600)"
}

differ() { # WHAT ONE OTHER
	[[ $2 != "$3" ]] || fail "$1: both are '$2'"
}

has() { # WHAT PATTERN SEEN
	[[ $3 =~ $2 ]] || fail "$1: expected something like '$2', saw '${3:0:400}'"
}

# refused CODE PATTERN COMMAND...: the command exits with that code, and its error output matches.
refused() {
	local code=$1 pattern=$2 said status=0
	shift 2
	said=$("$@" 2>&1 >/dev/null) || status=$?
	note "refused ($status): $said"
	[[ $status == "$code" ]] ||
		fail "'${*:1:6}' ended with $status and not with $code, and said: ${said:0:300}"
	has "what '${*:1:6}' said" "$pattern" "$said"
}

done_() { # COMMAND...: it ends with 0, else the case fails with what it said.
	local said status=0
	said=$("$@" 2>&1) || status=$?
	note "$ ${*:1:8} -> $status ${said//$'\n'/ | }"
	[[ $status == 0 ]] || fail "'${*:1:8}' ended with $status: ${said:0:400}"
}

# field EXPRESSION: evaluates it with d, the JSON document on standard input. Cases poll with this, and the
# python3 of the PATH may be a wrapper that takes five times as long to start.
field() {
	/usr/bin/python3 -IS -c 'import json, sys
d = json.load(sys.stdin)
v = eval(sys.argv[1], {"d": d, "json": json})
print(v if not isinstance(v, bool) else str(v).lower())' "$1"
}

# README.md explains the words of a QUERY.
query() { /usr/bin/python3 -IS "$lab_home/lib/query.py" "$@"; }

# has_message EXPRESSION FIELD QUERY...: the field matches in an object that the expression selects from
# the JSON document on standard input.
has_message() { query field "$@"; }

# ---------------------------------------------------------------- VMs

vm_of() { ctl vm show "$1" --json | field "$2"; }
state() { vm_of "$1" 'd["state"]'; }
owner() { vm_of "$1" 'd["owner_name"]'; }
detail() { vm_of "$1" 'd["detail"]'; }
detail_is() { ctl vm show "$1" --json | has_message d detail "${@:2}"; } # NAME QUERY...

is_state() {
	local seen
	seen=$(state "$1") && echo "$seen" && [[ $seen == "$2" ]]
}

runs() { is_state "$1" running; }
runs_on() { vm_of "$1" 'd["state"] + " on " + d["owner_name"]' | tee /dev/stderr | grep -x "running on $2" >/dev/null; }
exists() { ctl vm show "$1" >/dev/null; }
# The VM has no operation in progress.
settled() { [[ $(vm_of "$1" 'd["phase"] in ("run", "off", "failed")') == true ]]; }

guests=()

# add NAME [OPTION OF vm add...]: the definition follows $guest_mib and $guest_options.
add() {
	local name=$1
	shift
	guests+=("$name")
	# shellcheck disable=SC2154
	lab guest "$name" "${guest_mib:-96}" "${guest_options:-}" >"$scratch/$name.xml"
	done_ ctl vm add - --no-wait "$@" <"$scratch/$name.xml"
}

# The nodes share one machine's processors, so each reports only the load of its own guests.
tell_own_load() { # NODE...
	local node
	for node; do
		lab exec "$node" bash "$lab_home/lib/plant_agent.sh" "$LAB_BUILD"
		lab service "$node" restart clusterd
	done
	until_true "all are up" all_up
}

# Adds the VM, starts it on that node, and waits until it ticks.
add_on() {
	local name=$1 node=$2
	shift 2
	add "$name" --stopped "$@"
	start_on "$name" "$node"
}

# An emulated processor sometimes leaves a booting guest in an endless page fault: its kernel runs at the missing
# page. Or it loses an interrupt, and the guest halts for ever with that one in service. A reset cures both, and
# the cluster is not at fault.
reset_if_stuck() { # NAME
	local node registers
	node=$(owner "$1")
	registers=$(lab exec "$node" virsh qemu-monitor-command "$1" --hmp info registers) || return 0
	if [[ $registers == *HLT=1* ]]; then
		[[ $(lab exec "$node" virsh qemu-monitor-command "$1" --hmp info lapic) =~ ISR[[:space:]]+[0-9] ]] ||
			return 0
	else
		[[ $registers =~ RIP=([0-9a-f]+).*CPL=0 && $registers == *"CR2=${BASH_REMATCH[1]}"* ]] || return 0
	fi
	lab exec "$node" virsh reset "$1"
}
is_booted() { # NAME TICKS-BEFORE
	ticked "$1" "$2" 3 && return
	((SECONDS % 60)) || reset_if_stuck "$1"
	return 1
}

start_on() {
	local name=$1 node=$2 before
	before=$(ticks "$name")
	done_ ctl vm set "$name" prefer="$node"
	done_ ctl vm start "$name"
	until_true "$name ticks" is_booted "$name" "$before"
	[[ $(owner "$name") == "$node" ]] || done_ ctl vm migrate "$name" "$node"
}

start_anew() { # NAME
	local before
	done_ ctl vm stop "$1" --force
	before=$(ticks "$1")
	done_ ctl vm start "$1"
	until_true "$1 ticks" is_booted "$1" "$before"
}

# A failure shows what came instead, which may be an error of clusterctl.
console_has() { # PATTERN FILE
	grep -q "$1"$'\r$' "$2" || { tail -c 250 "$2" | tr -c '[:print:]' ' ' && false; }
}

# ask_guest NAME PATTERN COMMAND: sets $answer to the line of the guest's shell that matches. The command itself
# must not match, because the console echoes it. The console ends with the guest or the next question.
ask_guest() {
	local heard
	heard=$(mktemp "$scratch/console.XXXXXX")	# a new one: what was said earlier is no answer
	{ printf '\n%s\n' "$3" | ctl vm console "$1" --force || true; } >"$heard" 2>&1 &
	until_true "$1 answers to: $3" console_has "$2" "$heard"
	answer=$(grep -m1 "$2"$'\r$' "$heard" | tr -d '\r')
	note "$answer"
}

# Reads the CPU flags that Linux sees in the guest. An emulated serial port drops output that is not read in time,
# so the guest counts its words, and is asked again if some are missing.
read_flags() {
	local words=()
	until ((${#words[@]} > 1)) && [[ ${words[-1]} == words-$((${#words[@]} - 1)) ]]; do
		ask_guest "$1" '^flags.*:.*' 'set -- $(grep -m1 ^flags /proc/cpuinfo); echo "$* words-$#"; echo'
		read -ra words <<<"$answer"
	done
	flags=" $answer "
}
shows() {
	local flag
	for flag; do
		[[ $flags == *" $flag "* ]] || fail "the guest was not shown $flag: $flags"
	done
}
hides() {
	local flag
	for flag; do
		[[ $flags != *" $flag "* ]] || fail "the guest was shown $flag: $flags"
	done
}

# A program of the distribution runs in the guest: glibc, unlike busybox, uses the features of the processor.
has_working_libc() { ask_guest "$1" '^counted-1' 'echo counted-$(echo one line | /usr/bin/wc -l)'; }

# ---------------------------------------------------------------- UEFI

# A guest of the type kvm stands still where KVM does not carry guests. Hyper-V's features need KVM.
start_emulated() { # NAME
	local editor='sed -i -e /^.domain/s/kvm/qemu/ -e /pvspinlock/d -e /hypervclock/d -e /.hyperv/,/hyperv./d'
	done_ lab exec "$via" env EDITOR="$editor" TMPDIR="$scratch" clusterctl vm edit "$1"
	done_ ctl vm start "$1"
}

# The firmware's shell ends a line with a carriage return, and needs time for each line. It drops input until it
# is up, so callers must retry. In a whole machine its answer alone may take half a minute.
ask_shell() { # NAME PATTERN COMMAND...
	local command console=("$LAB_BUILD/clusterctl/clusterctl" vm console "$1" --force)
	grep -aom1 -- "$2" < <(
		exec 2>&1
		for command in "${@:3}"; do
			printf '\r%s\r' "$command"
			sleep 2
		done | lab exec "$via" timeout $((limit_s / 10)) "${console[@]}"
	)
}
has_shell() { ask_shell "$1" 'Shell>' ''; }

# A firmware variable that persists.
uefi_variable="setvar LabMark -guid 11111111-2222-3333-4444-555555555555"
sets_variable() { ask_shell "$1" '2D 2C 2B 2A' "$uefi_variable -bs -rt -nv =0x2a2b2c2d" "$uefi_variable"; }
has_variable() { ask_shell "$1" '2D 2C 2B 2A' "$uefi_variable"; }

# ---------------------------------------------------------------- ticks
# A line of the log: ARRIVED_MS SOURCE_IP NAME BOOT UPTIME_S SEQ STRANGE SOURCE_PORT

tick_log() { echo "$lab_dir/ticks/$1.log"; }
ticks() { wc -l 2>/dev/null <"$(tick_log "$1")" || echo 0; }
# ticked NAME LINES [MORE]: the log has grown by at least MORE lines since it had LINES.
ticked() { (($(ticks "$1") >= $2 + ${3:-1})); }
ticked_on() { tail -n +$(($3 + 1)) "$(tick_log "$1")" 2>/dev/null | grep "^[0-9]* 10\.78\.0\.${2#n} " >/dev/null; }
boot() { tail -n 1 "$(tick_log "$1")" | cut -d ' ' -f 4; }
boots() { cut -d ' ' -f 4 2>/dev/null <"$(tick_log "$1")" | uniq | wc -l; }
ticks_of_boot() { [[ $(boot "$1") == "$2" ]]; }
other_boot() { [[ $(boot "$1") != "$2" ]]; }

ticks_on() { # NAME: goes on ticking from now on
	until_true "$1 goes on ticking" ticked "$1" "$(ticks "$1")" 5
}

# No tick arrives during ten checks.
silent() {
	local name=$1 before
	before=$(ticks "$name")
	always 10 "$name is silent" test "$(ticks "$name")" == "$before"
	equal "ticks of $name, which is off" "$before" "$(ticks "$name")"
}

# ---------------------------------------------------------------- nodes

nodes() { seq -f n%g "$(sed -n 's/^nodes=//p' "$lab_dir/settings")"; }
others() { nodes | grep -vx "$1"; }
node_of() { ctl node show "$1" --json | field "$2"; }
node_is() { node_of "$1" 'd["state"]' | tee /dev/stderr | grep -x "$2" >/dev/null; }
lost_or_off() { node_of "$1" 'd["state"]' | tee /dev/stderr | grep -xE 'lost|off' >/dev/null; }

# These ask whether the daemon on that node takes part and has quorum.
open_on() { [[ $(ctl_on "$1" status --json | field 'd["standing"]["open"]') == true ]]; }
closed_on() { [[ $(ctl_on "$1" status --json | field 'd["standing"]["open"]') == false ]]; }

answers() {
	local status=0
	ctl_on "$1" status >/dev/null 2>&1 || status=$?
	((status <= 2))
}

# Lists the QEMU processes of one guest or of all, in the pid namespace of a node.
qemu_pids() { lab exec "$1" pgrep -f "^[^ ]*qemu-system[^ ]* -name guest=${2:+$2,}" || true; }
has_qemu() { [[ -n $(qemu_pids "$@") ]]; }
no_qemu() { [[ -z $(qemu_pids "$@") ]]; }

# Debian's packages run QEMU as its own user, with an AppArmor profile for each guest.
is_confined() { # NAME NODE
	local process
	process=/proc/$(qemu_pids "$2" "$1")
	equal "the user of $1 on $2" libvirt-qemu "$(lab exec "$2" stat -c %U "$process")"
	has "what confines $1 on $2" '^libvirt-.* \(enforce\)' "$(lab exec "$2" cat "$process/attr/current")"
}

# Runs a command in the network namespace of the switch.
in_switch() { nsenter -t "$(cat "$lab_dir/world.pid")" -n "$@"; }

is_on() { [[ $(lab status | awk -v n="$1" '$1 == n { print $2 }') == on* ]]; }

clusterd_pid() { lab exec "$1" cat /run/lab/clusterd.pid; }
agent_pids() { lab exec "$1" pgrep -P "$(clusterd_pid "$1")" || true; }
kill_agents() {
	local pid
	for pid in $(agent_pids "$1"); do
		lab exec "$1" bash -c "kill -KILL $pid" || true
	done
}

# arm_kill VM PHASE "clusterd NODE"|"agents NODE"|"libvirtd NODE" [SIGNAL]: sends the signal when the VM reaches
# that phase. The phase is one of clusterd or, as libvirt:PHASE, of libvirt on that node.
arm_kill() {
	local node=${3#* } pids
	case $3 in
	clusterd*) pids=$(clusterd_pid "$node") ;;
	libvirtd*) pids=$(lab exec "$node" cat /run/lab/libvirtd.pid) ;;
	*) pids=$(agent_pids "$node") ;;
	esac
	# The output of the previous trap must not be mistaken for that of this one.
	rm -f "$scratch/kill_at"
	# shellcheck disable=SC2086
	python3 "$lab_home/lib/kill_at.py" "$(cat "$lab_dir/nodes/$node/pid")" "$1" "$2" "${4:-KILL}" $pids \
		>"$scratch/kill_at" 2>&1 &
	killer=$!
	until_true "the trap is set" grep -q armed "$scratch/kill_at"
}

# Succeeds if the trap has caught the phase.
was_killed() {
	local status=0
	wait "$killer" || status=$?
	cat "$scratch/kill_at"
	return $status
}

# Kills the daemon, and returns when a new one answers.
kill_daemon() {
	local before
	before=$(clusterd_pid "$1")
	lab service "$1" kill clusterd
	until_true "another clusterd on $1" another_daemon "$1" "$before"
}

another_daemon() {
	local now
	now=$(clusterd_pid "$1" 2>/dev/null) && [[ $now != "$2" ]] && answers "$1"
}

all_up() {
	[[ $(ctl node list --json | field 'all(n["state"] == "up" and n["ready"] and n["facts"]["agent_ok"] for n in d)') == true ]]
}

# A node that has outlived another may have begun to fence that, and finishes it after the boot.
boot_all() { until_true "all are up" all_are_on_and_up; }
all_are_on_and_up() {
	local node
	for node in $(nodes); do lab start "$node"; done
	all_up
}

# Until Corosync's token has timed out, the records say that the node is up, and its fencing is yet to come.
power_cycle() { # NODE
	local run
	run=$(node_of "$1" 'd["boot_id"]')
	lab kill "$1" || ! is_on "$1"
	until_true "$1 is back" is_on_with_other_run "$1" "$run"
	boot_all
}
is_on_with_other_run() { # NODE BOOT_ID
	local run
	lab start "$1"
	run=$(node_of "$1" 'd["boot_id"]') && [[ $run != "$2" ]]
}

agents_ok() { [[ $(ctl node list --json | field 'all(n["facts"]["agent_ok"] for n in d)') == true ]]; }
no_vm() { [[ $(ctl vm list --json | field 'len(d)') == 0 ]]; }
nothing_under_way() {
	[[ $(ctl operation list --json | field 'sum(o["outcome"] == "running" for o in d)') == 0 ]]
}

# ---------------------------------------------------------------- events

last_event() { ctl events --limit 1 --json | field 'max([e["id"] for e in d] + [0])'; }

# find_events QUERY...: prints "ID TIME_MS SUBJECT: TEXT" of each match since the case began, oldest first.
find_events() { { ctl events --limit 1000 --json || true; } | query events "$first_event" "$@"; }

happened() { # QUERY...
	local found
	found=$(find_events "$@") && [[ -n $found ]]
}

# It prints nothing if the events cannot be read, so that a comparison with 0 fails.
count_events() { # QUERY...
	local found
	found=$(find_events "$@") && { grep -c . <<<"$found" || true; }
}

# before QUERY... -- QUERY...: both happened, and the first match of one precedes the first of the other.
before() {
	local words=() one other
	while [[ $1 != -- ]]; do
		words+=("$1")
		shift
	done
	shift
	one=$(find_events "${words[@]}") other=$(find_events "$@")
	one=${one%% *} other=${other%% *}
	[[ -n $one && -n $other ]] && ((one < other)) ||
		fail "'${words[*]}' (event ${one:-none}) did not come before '$*' (event ${other:-none})"
}

# ---------------------------------------------------------------- settings

changed_settings=()
# set_for_now NAME VALUE: until the case ends.
set_for_now() {
	# The last change is undone first: one setting may limit another.
	changed_settings=("$1=$(ctl settings get "$1")" "${changed_settings[@]}")
	done_ ctl settings set "$1" "$2"
}

# ---------------------------------------------------------------- begin and end

# The case allows these nodes to be fenced.
may_be_fenced=()
may_fence() { may_be_fenced+=("$@"); }

# Prints the lines that a log has gained since the case began.
new_lines() { # FILE
	local file=$1 from
	from=$(cat "$scratch/${file//\//_}.length" 2>/dev/null || echo 0)
	tail -c +$((from + 1)) "$file" 2>/dev/null || true
}

logs_of_nodes() { ls "$lab_dir"/nodes/*/console.log "$lab_dir"/nodes/*/var/log/clusterd.log 2>/dev/null || true; }

healthy() {
	until_true "the cluster is healthy" all_up
	until_true "no operation is in progress" nothing_under_way
	equal "VMs" true "$(no_vm && echo true || echo false)"
}

case_begin() {
	local file
	for file in $(logs_of_nodes); do
		wc -c <"$file" >"$scratch/${file//\//_}.length"
	done
	healthy
	# An earlier case may have had a guest of the same name.
	find "$lab_dir/ticks" -name '*.log' -exec truncate --size 0 {} +
	first_event=$(last_event)
}

# A case may kill the daemon (137) or stop it (143, 0). Any other exit status is a crash.
no_crash() {
	local file bad crash
	crash='^clusterd, pid [0-9]+, ended with status (13[0-689]|13[0-9][0-9]|[1-9]|1[0-24-9]|[2-9][0-9])$'
	crash+='|[Aa]ssertion|signal[ =](6|11|4|7|8)\b|SIG(ABRT|SEGV|BUS|ILL|FPE)'
	crash+='|Sanitizer|runtime error:|set aside|store damaged'
	for file in $(logs_of_nodes); do
		bad=$(new_lines "$file" | grep -E "$crash") || continue
		fail "${file#"$lab_dir"/nodes/}: ${bad%%$'\n'*}"
	done
}

no_wrong_fence() {
	local begun fenced node
	begun=$(find_events fence.begun)
	for fenced in $(awk -F '[ :]' '{ print $4 }' <<<"$begun" | sort -u); do
		for node in "${may_be_fenced[@]}"; do
			[[ $node != "$fenced" ]] || continue 2
		done
		fail "$fenced was fenced: $(find_events any "node $fenced" | tail -n 3 | cut -d ' ' -f 3- | paste -sd '|')"
	done
}

never_two_writers() {
	local name said
	for name in "${guests[@]}"; do
		[[ -s $(tick_log "$name") ]] || continue
		said=$(lab writers "$name" 2>&1) || fail "$name ran twice: $said"
	done
}

# All nodes must have the same records.
view_of() { # NODE
	ctl_on "$1" vm list --json
	ctl_on "$1" settings get --json
	ctl_on "$1" fence list --json
	# The room of a plain directory is no record: each node measures it by itself.
	ctl_on "$1" volume list --json | field 'json.dumps([{key: value for key, value in v.items()
		if v["driver"] != "dir" or key not in ("size_mib", "free_mib")} for v in d])'
}
agree() {
	local node first
	first=$(view_of "$via")
	for node in $(others "$via"); do
		[[ $(view_of "$node") == "$first" ]] || { echo "$node and $via differ" && return 1; }
	done
}

remove_vms() {
	local name
	for name in $(ctl vm list --json | field '" ".join(v["name"] for v in d)'); do
		ctl vm set "$name" managed=yes >/dev/null 2>&1 || true
		ctl vm stop "$name" --force --no-wait >/dev/null 2>&1 || true
		until_true "$name is off" is_off "$name"
		done_ ctl vm remove "$name"
	done
}
is_off() { vm_of "$1" 'd["state"] + " " + str(len(d["maybe"]))' | tee /dev/stderr | grep -E '^(stopped|failed) 0$' >/dev/null; }

check_safety() {
	note "the end: safety"
	never_two_writers
	no_wrong_fence
	no_crash
}

# A case may end with this instead of leaving a healthy cluster. The next case then gets a new lab.
abandon_lab() {
	check_safety
	lab down --purge
	note "ok"
	exit 0
}

case_end() {
	local entry node
	check_safety
	for entry in "${changed_settings[@]}"; do
		done_ ctl settings set "${entry%%=*}" "${entry#*=}"
	done
	remove_vms
	until_true "all nodes have the same records" agree
	for node in $(nodes); do
		equal "QEMU processes on $node after all VMs were removed" "" "$(qemu_pids "$node")"
	done
	no_crash
}
