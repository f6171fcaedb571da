# shellcheck shell=bash disable=SC2154
# tests/lab/soak sums its parts, survives a kill, ends on SIGTERM, and notices a lost guest
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: none
# set: long
# limit: 900
tally=$scratch/tally.json
# shellcheck disable=SC2034 # until_true reads it
limit_s=300
soak() { "$lab_home/soak" --tally "$tally" "$@"; }
sum_of() { { soak --summary --json || true; } | field "$1"; }
sum_is() { [[ $(sum_of "$1") == true ]]; }
begin_part() {
	: >"$scratch/out"
	setpriv --pdeathsig KILL "$lab_home/soak" --tally "$tally" --guests 4 "$@" >"$scratch/out" 2>&1 &
	part=$!
	until_true "the part runs" grep 'runs in' "$scratch/out"
	its_lab=$(sed -n 's/.* runs in //p' "$scratch/out")
}

note "ticks that must be findings"
PYTHONPATH=$lab_home/lib:$lab_home/../bench done_ python3 -B - "$scratch/ticks" <<'END'
import sys
from benchlib import Tail
from soak_guest import MASKS, Guest

for ticks, wrong in (([(2, 6, "a")], ""), ([(2, 6, "b")], "flags"), ([(2, 5, "a")], "twice"),
                     ([(3, 6, "a")], "twice"), ([(2, 6, "a"), (1, 7, "a")], "twice")):
    lines = [f"1 10.78.0.{node} g 12345678 0 {number} 0 1000{node} {flags}\n" for node, number, flags in [(1, 5, "a"), *ticks]]
    with open(sys.argv[1], "w", buffering=1) as log:
        log.write(lines[0])
        guest = Guest("g", MASKS[0], Tail(sys.argv[1]))
        log.writelines(lines[1:])
    guest.expected_on = "n2"
    said = "".join(guest.listen())
    assert wrong in said and bool(wrong) == bool(said), (ticks, said)
END

note "a damaged tally stays as it is"
echo '{"parts": [' >"$tally"
refused 1 'cannot read .* as a tally' soak
equal "the file" '{"parts": [' "$(<"$tally")"
rm "$tally"

note "a part that loses a guest, and is killed"
begin_part --faults 0 --parallel 1
refused 1 'another part is running' soak
until_true "a migration is counted" sum_is '"completed live" in d["counts"]'
until_true "a guest is reset" "$its_lab/clusterctl" vm reset soak0
until_true "that is a finding" sum_is 'any("soak0 was booted again" in f["text"] and "evidence" in f for f in d["findings"].values())'
kill -KILL $part
until_true "its lab is gone" test ! -e "${its_lab%/lab}"
has "the evidence" ticks/soak0.log "$(tar -tf "$tally.findings/1-1.tar.gz")"
first=$(sum_of 'd["counts"]["completed live"]')

note "a part with faults, until SIGTERM"
begin_part --kinds libvirtd
until_true "it has faults, refusals and four masks" \
	sum_is '{"struck", "refused for an old CPU"} < set(d["counts"]) and len(d["masks"]) == 4'
kill -TERM $part
wait $part || fail "the part failed: $(<"$scratch/out")"
equal "its end" SIGTERM "$(sum_of 'd["parts"]["2"]["end"]')"
equal "the first part's share" "$first" "$(sum_of 'd["counts"]["completed live"] - d["parts"]["2"]["completed"]')"
done_ soak --migrations "$first"
equal "parts, once the count is reached" 2 "$(sum_of 'len(d["parts"])')"
