# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases that hold clusterctl survives to its word.

# Prints "goes-on 2 1": the cluster's fate, and the numbers of VMs that are lost and that come back.
forecast_of() { # FAILURE [OPTION...]
	{ ctl survives --json --show "$@" || true; } |
		field '"%s %d %d" % [("goes-on" if r["goes_on"] else "stops", r["lost"], r["back"]) for r in d["failures"]][0]'
}
forecast_is() { forecast_of "$1" | tee /dev/stderr | grep -x "$2" >/dev/null; }
remedy_of() { { ctl survives --json --show "$1" || true; } | field 'd["failures"][0]["remedy"]'; }

# The forecast is stated, too, so that a case cannot pass with a failure that hits nothing.
cause() { # FAILURE FORECAST
	until_true "the forecast for $1 is: $2" forecast_is "$1" "$2"
	python3 "$lab_home/lib/cause_failure.py" "$lab_dir" "$1" || fail "$1 has not ended as forecast"
}

# These cases fence more often than one bad day would, and keep VMs where they put them.
allow_failures() {
	# shellcheck disable=SC2046
	may_fence $(nodes)
	set_for_now fence.budget 64
	set_for_now node.isolations 0
	set_for_now balance.mode off
}

# Adds a guest that costs no CPU time. A sed script may change its definition.
add_idle() { # NAME NODE [SCRIPT]
	guests+=("$1")
	python3 "$lab_home/lib/idle_guest.py" "$lab_dir" "$1" | sed "${3:-}" >"$scratch/$1.xml"
	done_ ctl vm add - --set prefer="$2" <"$scratch/$1.xml"
	until_true "$1 ticks on $2" ticked_on "$1" "$2" 0
}
bring_to() { runs_on "$1" "$2" || done_ ctl vm migrate "$1" "$2"; } # NAME NODE
