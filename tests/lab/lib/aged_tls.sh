# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# Migrations that send more than 64 GiB as far as TLS can tell, in seconds (aged_tls.c).

# It holds for each QEMU that starts from now on, until its node boots again.
age_tls() {
	local node
	gcc -O2 -shared -fPIC -o "$scratch/aged_tls.so" "$lab_home/lib/aged_tls.c" -lgnutls ||
		fail "aged_tls.c does not compile"
	for node in $(nodes); do
		lab exec "$node" sh -c "echo $(base64 -w 0 "$scratch/aged_tls.so") | base64 -d >/run/lab/qemu/aged_tls.so"
	done
}

qemu_log() { lab exec "$2" cat "/var/log/libvirt/qemu/$1.log"; } # NAME NODE
aged_streams() { qemu_log "$1" "$2" | grep -c "^aged: sent 64 GiB by ${3:-}" || true; } # NAME NODE [PROTOCOL]

# moves_aged NAME NODE PROTOCOL COMMAND...: the command takes the guest there alive, by that protocol.
moves_aged() {
	local name=$1 to=$2 protocol=$3 from one_boot streams
	from=$(owner "$name") one_boot=$(boot "$name")
	streams=$(aged_streams "$name" "$from" "$protocol")
	done_ "${@:4}"
	until_true "$name ticks on $to" ticked_on "$name" "$to" "$(ticks "$name")"
	equal "the boot of $name" "$one_boot" "$(boot "$name")"
	differ "the streams of 64 GiB by $protocol" "$streams" "$(aged_streams "$name" "$from" "$protocol")"
}
