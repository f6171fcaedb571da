# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For the cases of clusterctl validate guests.

# shellcheck disable=SC2034
limit_s=300 # a wait may span a round of moves

has_said() { grep "$1" "$scratch/said" || ! tail -n 2 "$scratch/said"; }
soak_of() { { ctl validate guests status --json || true; } | field "$1"; }
soak_is() { [[ $(soak_of "$1") == true ]]; }
result() { field "$1" <"$scratch/result"; }
soak_folder() { echo "$lab_dir/shared/soak-$(soak_of 'd["uuid"][:8]')"; }
vm_names() { ctl vm list --json | field '" ".join(v["name"] for v in d)'; }

# The lab's KVM may carry no guests, and its pauses depend on what else the machine does.
begin_soak() { # OPTION...
	: >"$scratch/said"
	# A background job would ignore Ctrl-C. The shell stays, because nsenter stops when its own child does.
	"$lab_dir/lab" exec n1 sh -c 'echo $$ >/run/soak.pid; env --default-signal=INT "$@"; exit' - \
		"$LAB_BUILD/clusterctl/clusterctl" validate guests --emulated --max-pause "${max_pause:-5m}" --json --yes "$@" \
		>"$scratch/result" 2>"$scratch/said" &
	soak=$!
	until_true "the guests write" has_said '^The guests are writing'
}

signal_soak() { lab exec n1 sh -c "kill -$1 \$(pgrep -P \$(cat /run/soak.pid))"; }

soak_ends() { # EXIT STATE
	local status=0
	wait "$soak" || status=$?
	cat "$scratch/said" "$scratch/result"
	equal "its end" "$1 $2" "$status $(result 'd["state"]')"
}

is_cleaned() { # NAMES of the VMs that stay
	until_true "it has cleaned up" soak_is 'd["cleaned"]'
	equal "the VMs" "$1" "$(vm_names)"
	[[ ! -e $(soak_folder) ]] || fail "left: $(ls -A "$(soak_folder)")"
}
