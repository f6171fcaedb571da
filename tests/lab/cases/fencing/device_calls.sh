# shellcheck shell=bash disable=SC2154
# a fence device is tested before it is saved, and powers a dead node on
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 3
# limit: 600
. "$lab_home/lib/updates.sh"
device() { ctl fence list --json | field '"".join(str(f["id"]) for f in d if f["name"] == "bmc-n3")'; }
read -ra options < <(ctl fence list --json |
	field '" ".join("%(key)s=%(value)s" % p for f in d if f["name"] == "bmc-n3" for p in f["params"])')
add_device() { ctl fence add bmc-n3 fence_ipmilan "${options[@]}" --node n3 --secret-stdin --test-first <<<"password=$1"; }

note "the fields of an agent"
has "the agents" fence_ipmilan "$(ctl fence agents)"
equal "the fields" "ipport:623:False password:None:True" "$(ctl fence agents fence_ipmilan --json |
	field '" ".join("%(name)s:%(default)s:%(secret)s" % p for p in d["parameters"]
		if p["name"] in ("ipport", "password", "passwd", "action"))')"
refused 1 'there is no fence agent' ctl fence agents fence_nothing

note "a wrong password is not saved"
before=$(device)
refused 1 'nothing was saved' ctl fence set bmc-n3 --secret-stdin --test-first <<<password=wrong
equal "the device" "$before" "$(device)"
done_ ctl fence set bmc-n3 login_timeout=20 --test-first
done_ ctl fence remove bmc-n3
refused 1 'nothing was saved' add_device wrong
equal "the device" "" "$(device)"
done_ add_device test

note "a dead node is powered on"
refused 1 'already on' ctl node power-on n3
done_ ctl settings set fence.after off
may_fence n3
lab kill n3
until_true "n3 is gone" lost_or_off n3
done_ ctl node confirm-dead n3 --yes n3-is-off
done_ ctl disarm --for 5m
refused 1 'fencing is suspended' ctl node power-on n3
done_ ctl arm
done_ ctl node power-on n3 --plan
! is_on n3 || fail "a plan has powered n3 on"
has "the answer" 'n3 is powered on' "$(ctl node power-on n3 2>&1)"
until_true "n3 is back" node_is n3 up

note "the updates of another node, by its apt"
offer_update n2
equal "the updates" "passwd 1 2" "$(ctl node updates n2 --json | field '"%(name)s %(from)s %(to)s" % d[0]["packages"][0]')"
has "a node without lists" 'n1 *unknown' "$(ctl node updates)"
done_ ctl maintain start --yes --nodes n2 --reboot no --soak 0s --run 'echo "patched $CLUSTERD_NODE"'
is_logged() { ctl maintain log n2 | grep 'patched n2'; }
until_true "the log has the output" is_logged
