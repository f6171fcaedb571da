# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# The keys of a lab that was made with --create.

keys_of() { # NODE
	lab exec "$1" sha256sum /etc/corosync/authkey /etc/clusterd/{secret,ca,qemu-ca}.key /etc/pki/CA/cacert.pem \
		/etc/pki/qemu/ca-cert.pem
}
rekey_is_done() { ctl cluster rekey --status --json | field 'd["state"] + d["text"]' | tee /dev/stderr | grep -x 'done' >/dev/null; }
# A node that boots before it is fenced is switched off again.
all_have_rekeyed() { all_are_on_and_up && rekey_is_done; }
has_no_stage() { lab exec "$1" test ! -e /etc/clusterd/rekey.key; }

keys_are_new() { # OLD KEYS
	local node new
	until_true "the rekey is done" all_have_rekeyed
	for node in $(nodes); do
		until_true "$node has tidied up" has_no_stage "$node"
		: "${new:=$(keys_of "$node")}"
		equal "the keys of $node" "$new" "$(keys_of "$node")"
		until_true "libvirt of $node lets n1 in" lab exec n1 virsh -c "qemu+tls://10.77.0.${node#n}/system" version
	done
	equal "keys that have stayed" "" "$(grep -xF "$1" <<<"$new" || true)"
}

# Runs the action on the node as soon as its stage has that text.
at_stage() { # NODE TEXT ACTION
	lab exec "$1" timeout "$limit_s" sh -c "until grep -qsE '$2' /etc/clusterd/rekey.key; do sleep 0.01; done; $3"
}
