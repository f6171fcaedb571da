# shellcheck shell=bash disable=SC2154
# order among many VMs: tags, selections, a new name, and spreading over failure domains
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# The guests have no system, so that they cost no time.
new() { # NAME OPTION...
	guests+=("$1")
	done_ ctl vm add "$1" --memory 32M --cpus 1 --disk shared:1M --firmware bios --stopped "${@:2}"
}
names() { ctl vm list "$1" --json | field '" ".join(sorted(v["name"] for v in d))'; }
owners() { ctl vm list "$1" --json | field '" ".join(sorted(v["owner_name"] for v in d))'; }

done_ ctl node set n1 failure_domain=east
done_ ctl node set n2 failure_domain=east
done_ ctl node set n3 failure_domain=west
for i in 1 2 3 4; do
	new shop$i --set tags=web,test --set spread=shop/domain
done
new stock --set tags=db --set 'notes=asks for a password at boot'

note "selections"
done_ ctl vm set 'shop[12],stock' tags=+prod,-test
equal "by a tag" "shop1 shop2 stock" "$(names tag=prod)"
equal "by two conditions" "shop1 shop2" "$(names tag=prod,tag=web)"
has "vm show" 'notes +asks for a password' "$(ctl vm show tag=db)"
refused 3 'matches no VM' ctl vm stop tag=none
refused 1 'selects shop3, shop4' ctl vm remove tag=test </dev/null

note "two in each room, although one has two nodes"
done_ ctl vm start tag=web
equal "where they run" "n1 n2 n3 n3" "$(owners tag=web)"
has "what why says" 'would break rule spread=shop/domain' "$(ctl why "$(names node=n1)")"

note "at most two in a room"
done_ ctl vm set tag=web spread= apart=shop/domain:2
mover=$(names node=n1)
refused 1 'is in the failure domain of shop. \(apart=shop/domain:2\)' ctl vm migrate "$mover" n3
done_ ctl vm migrate node=n1 n2
equal "where they run" "n2 n2 n3 n3" "$(owners tag=web)"

note "one fails, and the others are done"
status=0
answer=$(ctl vm pause stock,shop1 --json) || status=$?
equal "the exits" "1 stock:1 shop1:0" \
	"$status $(field '" ".join(v["name"] + ":" + str(v["exit"]) for v in sorted(d, key=lambda v: -v["exit"]))' <<<"$answer")"
equal "paused" shop1 "$(names state=paused)"

note "another name"
refused 1 'must be off to be renamed' ctl vm rename shop2 till
done_ ctl vm stop tag=web --force --yes
equal "stopped" "shop1 shop2 shop3 shop4 stock" "$(names state=stopped)"
done_ ctl vm set shop1 after=shop2
done_ ctl vm rename shop2 till
guests+=(till)
equal "whom shop1 starts after" "['till']" "$(vm_of shop1 'd["after"]')"
done_ ctl vm start till
has "libvirt's word" '^running' "$(lab exec "$(owner till)" virsh domstate till)"
done_ ctl vm stop till --force

done_ ctl vm remove 'tag=*' --with-disks --yes
[[ ! -e $lab_dir/shared/shop2 ]] || fail "the disks from before its new name are still there"
for node in $(nodes); do
	done_ ctl node set "$node" failure_domain=
done
