# shellcheck shell=bash disable=SC2154
# a migration of more than 64 GiB arrives, encrypted, by each method; the host's TLS policy holds and stays
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 2 --create
# limit: 600
. "$lab_home/lib/aged_tls.sh"
. "$lab_home/lib/postcopy.sh"
name=large
hook=/etc/libvirt/hooks/qemu.d/clusterd
host_policy() { lab exec "$1" sh -c 'cat /etc/gnutls/config 2>/dev/null' || true; }
moves() { moves_aged $name "$1" "$2" ctl vm migrate $name "$1" "${@:3}"; } # NODE PROTOCOL [OPTION...]

age_tls
policy=$(host_policy n2)
add_on $name n1
definition=$(ctl vm dumpxml $name)
done_ ctl settings set migration.channels 2
moves n2 TLS1.2
has "the result" 'by multifd over 2 channels' "$(ctl operation list)"
equal "the host's policy" "$policy" "$(host_policy n2)"
done_ ctl settings set migration.channels 0
moves n1 TLS1.2

note "the policy is no part of its definition, also after a change of its hardware and a quick migration"
done_ ctl vm disk add $name shared:1M
done_ ctl vm disk remove $name vdb
[[ $(ctl vm dumpxml $name) != *GNUTLS* ]] || fail "the policy is on record"
equal "its disks" "$(grep -c '<disk' <<<"$definition")" "$(ctl vm dumpxml $name | grep -c '<disk')"
equal "a restart that it waits for" false "$(vm_of $name 'd["pending_restart"]')"
done_ ctl vm migrate $name n2 --quick
ticks_on $name

note "hosts that allow only TLS 1.3"
for node in n1 n2; do
	lab exec $node sh -c 'rm -rf /etc/gnutls; mkdir /etc/gnutls
		{ echo "[overrides]"; printf "disabled-version = tls1.%s\n" 0 1 2; } >/etc/gnutls/config'
done
start_anew $name
moves n2 'TLS1.3 CHACHA20'
for node in n1 n2; do lab exec $node rm /etc/gnutls/config; done

note "a local disk has a stream of its own"
done_ ctl vm stop $name --force
for node in n1 n2; do lab exec $node mkdir -p /var/lib/local-images; done
lab exec n1 sh -c 'head -c 128M /dev/urandom >/var/lib/local-images/large.raw'
sum=$(lab exec n1 sha1sum /var/lib/local-images/large.raw)
done_ ctl vm disk add $name /var/lib/local-images/large.raw
start_on $name n1
streams=$(aged_streams $name n1 TLS1.2)
moves n2 TLS1.2 --with-disks
equal "the streams of memory and disk" $((streams + 2)) "$(aged_streams $name n1 TLS1.2)"
equal "the disk" "$sum" "$(lab exec n2 sha1sum /var/lib/local-images/large.raw)"
remove_vms

note "a guest that was taken over while it ran has no mark"
name=adopted
guests+=("$name")
lab guest $name | lab exec n1 sh -c 'cat >/run/adopted.xml && virsh create /run/adopted.xml'
until_true "$name ticks" ticked $name 0 3
done_ ctl vm import $name --from n1
until_true "it runs on n1" runs_on $name n1
moves n2 TLS1.2
remove_vms

note "no post-copy begins to a node without the hook"
name=restless
add_restless
done_ ctl settings set migration.bandwidth_mib_s 8
lab exec n2 mv $hook /etc/lab/hook
one_boot=$(boot $name)
refused 1 'post-copy is not used.*hooks/qemu.d/clusterd' ctl vm migrate $name n2
until_true "it stays" runs_on $name n1
equal "its boot" "$one_boot" "$(boot $name)"
lab exec n2 mv /etc/lab/hook $hook
until_true "nothing of it is left on n2" no_qemu n2 $name
moves n2 TLS1.2
has "the result" 'moved by post-copy' "$(ctl operation list)"
