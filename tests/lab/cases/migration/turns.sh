# shellcheck shell=bash
# migrations take turns, and go by the network that is chosen for them
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 900
for name in turns-a turns-b turns-c; do
	add_on $name n1
done

# Of the last three live migrations, no two were copied at the same time. The next one may begin
# before, but is held back by its source; how long, that tells to a fraction of a second.
one_by_one() {
	ctl operation list --json | python3 -c '
import json, sys
spans = []
for op in [o for o in json.load(sys.stdin) if o["kind"] == "live"][-3:]:
    at = {mark["what"]: int(mark["at_ms"]) for mark in op["marks"]}
    held = int(op["course"].get("held_ms", 0))
    spans.append((at.get("its turn", int(op["begun_ms"])) + held, at["ready"], op["vm_name"]))
spans.sort()
print(spans)
sys.exit(any(later[0] + 1000 < earlier[1] for earlier, later in zip(spans, spans[1:])))'
}

note "three are to leave n1 at once"
set_for_now migration.bandwidth_mib_s 16
done_ ctl vm migrate turns-a n2 --no-wait
done_ ctl vm migrate turns-b n3 --no-wait
has "what is said of one that waits" "turns-c.*from n1 to n2|from n1 to n2" "$(ctl vm migrate turns-c n2 --no-wait 2>&1)"
for name in turns-a turns-b turns-c; do
	until_true "$name has left n1" runs_on $name "$([[ $name == turns-b ]] && echo n3 || echo n2)"
	ticks_on $name
done
one_by_one || fail "two were copied at the same time"
has "what is told of the last" 'copied in .*, then paused for' "$(ctl operation list)"
done_ ctl settings set migration.bandwidth_mib_s 0

note "a network of their own"
for node in n1 n2; do
	lab exec $node ip address add "10.9.0.${node#n}/24" dev eth0
done
told() { ctl node show "$1" --json | field '[a["address"] for a in d["facts"]["addresses"]]' | grep "$2"; }
for node in n1 n2; do
	until_true "$node tells its address" told $node "10.9.0.${node#n}"
done
refused 1 'like 10.9.0.0/24' ctl settings set migration.network 10.9
set_for_now migration.network 10.9.0.0/24
refused 1 'n3 has no address in 10.9.0.0/24' ctl vm migrate turns-a n3
lab exec n1 nft -f - <<-'END'
	table ip turns {
		counter memory { }
		chain input {
			type filter hook input priority 0;
			ip daddr 10.9.0.1 tcp dport 49152-49215 counter name memory
		}
	}
END
came() { lab exec n1 nft -j list counter ip turns memory | field 'd["nftables"][1]["counter"]["bytes"]'; }
done_ ctl vm migrate turns-a n1
ticks_on turns-a
(($(came) > 1000000)) || fail "its memory took another way: $(came) bytes came by 10.9.0.1"

note "the routes lead another way"
lab exec n1 ip route add 10.9.0.2/32 dev eth0 src 10.77.0.1
refused 1 'would use the source address 10.77.0.1, which is not in migration.network' ctl vm migrate turns-a n2
equal "its node" n1 "$(owner turns-a)"
