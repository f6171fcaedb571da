# shellcheck shell=bash disable=SC2154
# a node's certificate is renewed; a CA and a foreign certificate are problems ahead of time; a wrong clock stops a rekey
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 2 --create
. "$lab_home/lib/keys.sh"
need_programs faketime

template() { # END LINE...
	printf '%s\n' "${@:2}" 'activation_date = "2001-01-01 00:00:00"' "expiration_date = \"$(date -ud "$1" '+%F %T')\""
}
certify() { # FILE OPTIONS
	lab exec n2 sh -c "cat >/run/template; certtool $2 --template /run/template --outfile $1.new 2>/dev/null && mv $1.new $1"
}
end_libvirt() { # DAYS
	lab exec n2 sh -c "cd /etc/pki/libvirt && faketime -f -10d openssl req -x509 -key private/serverkey.pem -days $((10 + $1)) \
		-subj /O=lab/CN=n2 -addext subjectAltName=IP:10.77.0.2 -addext basicConstraints=critical,CA:FALSE \
		-CA ../CA/cacert.pem -CAkey /etc/clusterd/ca.key -out new.pem && mv new.pem servercert.pem"
}
problems() { { ctl status --json || true; } | field '"; ".join(p["reason"] for p in d["key_problems"])'; }
problems_are() { problems | tee /dev/stderr | grep -xE "$1" >/dev/null; }
is_good_next_year() { lab exec n1 faketime -f +1y virsh -c qemu+tls://10.77.0.2/system version; }

note "libvirt has a certificate that ends in three days"
lab service n2 stop clusterd
end_libvirt 3
lab service n2 restart libvirtd
until_true "libvirt answers" lab exec n1 virsh -c qemu+tls://10.77.0.2/system version
refused 1 'expired|Failed to verify' is_good_next_year
lab service n2 start clusterd
until_true "it is renewed" is_good_next_year
until_true "that is an event" happened keys.renewed

note "libvirt cannot start with one that has ended"
lab service n2 stop clusterd
lab service n2 stop libvirtd
end_libvirt -1
lab exec n2 sh -c 'mkdir -p /etc/lab && echo libvirtd.service >/etc/lab/failed-units'
lab service n2 start clusterd
until_true "it is renewed, and libvirt runs" is_good_next_year
until_true "all are up" all_up

note "a CA that ends soon has not signed the node's certificate"
template '10 days' 'cn = short' ca cert_signing_key | certify /etc/pki/qemu/ca-cert.pem '-s --load-privkey /etc/clusterd/qemu-ca.key'
template '-2 days' 'cn = n2' | certify /etc/pki/qemu/server-cert.pem '-s --load-privkey /etc/pki/qemu/server-key.pem'
until_true "both are problems" problems_are 'the QEMU .* n2 expired 2 d ago.*your CA.*QEMU-CA .* expires in 9 d.*cluster rekey'
left_s=$(($(ctl metrics | sed -n 's/^clusterd_expiry_timestamp_seconds{.*kind="QEMU-CA".*} \([0-9]*\).*/\1/p') - $(date +%s)))
equal "the days that the metric leaves" 9 $(((left_s - 1) / 86400))

note "a clock that is years off"
old=$(keys_of n1) agent=$LAB_BUILD/agents/clusterd-agent-keys
lab exec n2 sh -c "cp $agent /var/agent && cat >/var/late && chmod +x /var/late && mount --bind /var/late $agent" <<-'END'
	#!/bin/sh
	ASAN_OPTIONS=verify_asan_link_order=0 exec faketime -f -5y /var/agent "$@"
END
refused 1 'no key was replaced, because n2 .* its clock is' ctl cluster rekey --yes
equal "the keys" "$old" "$(keys_of n1)"
until_true "that agent has ended" lab exec n2 sh -c '! pgrep -x agent'
lab exec n2 umount "$agent"

done_ ctl cluster rekey --yes
keys_are_new "$old"
until_true "no problem is left" problems_are ''

note "one of two nodes dies between the change of Corosync's file and the reload"
add_on stays n1
old=$(keys_of n1)
may_fence n2
at_stage n2 '"switched"' true &
done_ ctl cluster rekey --yes --no-wait
wait $!
lab kill n2
until_true "n2 is fenced" node_is n2 off
keys_are_new "$old"
equal "boots of the guest" 1 "$(boots stays)"
