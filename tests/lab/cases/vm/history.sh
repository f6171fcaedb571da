# shellcheck shell=bash disable=SC2154
# the history of a VM names users and values, also after a rename; VMs are found by MAC address and note
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
. "$lab_home/lib/spec.sh"
add_bridges
name=first

history() { ctl vm history "$name" "$@"; }
changed() { # KEY: prints its changes as BEFORE>AFTER
	history --json | field '" ".join(c["before"] + ">" + c["after"] for e in d for c in e["changes"] if c["key"] == "'"$1"'")'
}
found() { ctl vm list "$1" --json | field '" ".join(vm["name"] for vm in d)'; }

note "settings and hardware of a stopped VM"
done_ apply '"power": "stopped", "memory_mib": 64, "vcpus": 1, "firmware": "bios", "disks": [{"volume": "shared", "size_mib": 4}],
	"nics": [{"bridge": "br7"}]'
done_ ctl vm set first priority=high 'notes==1+1; Invoices'
done_ ctl vm set first memory=128M
done_ ctl vm nic set first bridge=br6
mac=$(vm_of first 'd["essence"]["nics"][0]["mac"]')
equal "the priority" "medium>high" "$(changed priority)"
equal "the memory" "65536 KiB>131072 KiB" "$(changed memory)"
equal "the bridge" "br7>br6" "$(changed "interface $mac/source bridge")"
done_ ctl vm disk grow first vda 8M
equal "the size of the disk" "4 MiB>8 MiB" "$(changed "disk vda/size")"
equal "the users" "root(0) via $via" "$(history --json | field '" ".join({e["who"] for e in d if e["changes"]})')"

note "a secret of the definition is not recorded"
printf '%s\n' '#!/bin/sh' 'sed -i "s|</os>|<cmdline>password=hush</cmdline>&|" "$@"' >"$scratch/editor"
chmod +x "$scratch/editor"
done_ lab exec n1 env EDITOR="$scratch/editor" TMPDIR="$scratch" "$LAB_BUILD/clusterctl/clusterctl" vm edit first
has "the history" 'secrets, description or metadata: changed' "$(history)"
equal "mentions of the secret" 0 "$(ctl events --limit 5000 --json | grep -c hush || true)"

note "the history follows a rename, and is the same on each node"
done_ ctl vm rename first second
name=second
equal "the name" "first>second" "$(changed name)"
equal "the first event" vm.added "$(history --json | field 'd[0]["message"]')"
is_same_on_n3() { [[ $(ctl_on n3 vm history second --csv) == "$(history --csv)" ]]; }
until_true "n3 has the same history" is_same_on_n3
equal "the notes in a spreadsheet" "'=1+1; Invoices" "$(history --csv | python3 -c 'import csv, sys
print(*(row["after"] for row in csv.DictReader(sys.stdin) if row["key"] == "notes"))')"
refused 2 'cannot be combined' history --csv --json
refused 3 'no VM' ctl vm history never
refused 3 'among the last 64' history --removed
equal "a VM by its name" second "$(found second)"
refused 3 "no node 'never'" ctl vm list never
refused 2 'whole address' ctl vm list mac=52:54

note "a running VM gets a card"
add_on third n2
done_ ctl vm nic add third br7
done_ ctl vm migrate third n3
name=third
has "the request" 'hardware change requested by root' "$(history)"
has "the card" 'interface .*: .none. -> <interface.*br7' "$(history)"
equal "the user of the migration" "root(0) via $via" \
	"$(history --json | field '[e["who"] for e in d if e["text"].startswith("live migration")][0]')"

note "search"
equal "by MAC address" second "$(found "mac=$(tr 'a-f:' 'A-F-' <<<"$mac")")"
equal "by note" second "$(found note=invoice)"

note "a removal with an ETag; the history outlasts it"
name=second
old=$(etag)
done_ ctl vm set second tags=keep
refused 1 'has changed since' ctl vm remove second --with-disks --yes --if-match "$old"
done_ ctl vm remove second --with-disks --yes --if-match "$(etag)"
equal "the tags" ">keep keep>" "$(changed tags)"

note "a removed VM keeps its name in the history of others, and its own history beside a namesake"
small=(--disk shared:4M --memory 64M --firmware bios --stopped)
done_ ctl vm add gone "${small[@]}" --set notes=earlier
done_ ctl vm set third after=gone
name=third
done_ ctl vm remove gone
equal "after" ">gone gone>" "$(changed after)"
done_ ctl vm add gone --disk "shared:$(cd "$lab_dir/shared" && echo gone/vda.*)" --memory 64M --firmware bios --stopped
removals() { ctl vm history gone "$@" --json | field 'sum(e["message"] == "vm.removed" for e in d)'; }
equal "the removals of the old VM and of the new one" "1 0" "$(removals --removed) $(removals)"
