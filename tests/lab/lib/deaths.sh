# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# Deaths of the parts of a node during a request. LAB_DEATHS says how many, LAB_SEED and LAB_VICTIMS which.

RANDOM=${LAB_SEED:-1}
all="qemu qemu qemu qemu agent agent+qemu libvirtd clusterd clusterd+qemu clusterd+qemu"
read -ra victims <<<"${LAB_VICTIMS:-$all}"

# On the node: KIND VICTIM SECONDS COMMAND... A daemon that stands still for a moment lets the guest get
# ahead of the record.
# shellcheck disable=SC2016
strike='
	kind=$1 victim=$2 delay=$3
	qemu() { pgrep -f "^[^ ]*qemu-system[^ ]* -name"; }
	agent=$(pgrep -f "^[^ ]*clusterd-agent-vm") daemon=$(cat /run/lab/clusterd.pid) guest=$(qemu)
	"${@:4}" || exit
	[[ $kind != revert || $victim != *qemu ]] ||
		for _ in {1..300}; do guest=$(qemu) && break; sleep 0.01; done
	sleep "$delay"
	case $victim in
	qemu) kill -KILL $guest ;;
	agent) kill -KILL $agent ;;
	agent+qemu) kill -KILL $agent $guest ;;
	libvirtd) kill -KILL "$(cat /run/lab/libvirtd.pid)" ;;
	clusterd) kill -KILL $daemon ;;
	clusterd+qemu) kill -STOP $daemon && sleep 0.4; kill -KILL $guest $daemon ;;
	esac || true'

ask_and_strike() { # KIND VICTIM NODE MS WORD...
	local delay
	printf -v delay '%d.%03d' $(($4 / 1000)) $(($4 % 1000))
	note "${*:5}, and after $delay s $2 of $3 dies"
	lab exec "$3" bash -c "$strike" strike "$1" "$2" "$delay" \
		"$LAB_BUILD/clusterctl/clusterctl" "${@:5}" --no-wait >"$scratch/asked" 2>&1 ||
		fail "${*:5}: $(cat "$scratch/asked")"
	[[ $2 != node ]] || lab kill "$3"
}

# A node that boots before it is fenced is switched off again. One without guests is not fenced.
is_let_go() { # NODE
	node_is "$1" off || { node_is "$1" lost &&
		[[ $(ctl vm list --json | field "any(h['node'] == ${1#n} for vm in d for h in vm['maybe'])") == false ]]; }
}

bring_back() { # VICTIM NODE DAEMON
	[[ $1 != node ]] || until_true "the cluster has dealt with the death of $2" is_let_go "$2"
	[[ $1 != node ]] || lab start "$2"
	[[ $1 != clusterd* ]] || until_true "its daemon is back" another_daemon "$2" "$3"
	[[ $1 == qemu ]] || until_true "all are up" all_up
}

last_operation_ms() { ctl operation list --json | field 'max((o["id"], o["ended_ms"] - o["begun_ms"]) for o in d)[1]'; }

allow_deaths() {
	# shellcheck disable=SC2046
	may_fence $(nodes)
	done_ ctl settings set fence.budget 64
	done_ ctl settings set fence.budget_window_s 60
}

# Calls the case's one_death with each victim.
die_in_turn() { # HOW MANY BY DEFAULT
	local deaths=${LAB_DEATHS:-$1} death
	for ((death = 1; death <= deaths; death++)); do
		note "death $death of $deaths"
		if ((death % 50 == 10)); then one_death node; else one_death "${victims[RANDOM % ${#victims[@]}]}"; fi
	done
}
