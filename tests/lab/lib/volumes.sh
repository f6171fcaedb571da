# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases about volumes on the lab's array.

readonly array_iqn=iqn.2000-01.test.lab:array
readonly array_portals=10.79.0.254:3260,10.80.0.254:3260

# Sets nodes up like installed ones: DLM asks clusterd whether a node is cut off, and multipath joins the paths.
prepare_nodes() { # NODE...
	local node program jobs=()
	program=$("$LAB_BUILD/tests/agents/volumectl" fence-program)
	for node; do
		prepare_node "$node" "$program" &
		jobs+=($!)
	done
	for node in "${jobs[@]}"; do
		wait "$node" || exit
	done
}

prepare_node() { # NODE PROGRAM
	done_ lab exec "$1" sh -c "mkdir -p ${2%/*} && ln -sf $LAB_BUILD/agents/clusterd-dlm-fence $2 &&
		sed -i 's#^fence_all.*#fence_all $2#' /etc/dlm/dlm.conf"
	done_ lab service "$1" restart dlm
	done_ lab exec "$1" touch /etc/lab/multipathd.enabled
	done_ lab service "$1" start multipathd
}

volumectl() { lab exec "$1" "$LAB_BUILD/tests/agents/volumectl" "${@:2}"; } # NODE VERB [NAME=VALUE...]
readonly array_way=("target=$array_iqn" "portal=${array_portals%,*}" "portal=${array_portals#*,}")

# Prints the LUN's wwid. The kernel's target derives it from the serial number; for tgt, n1 looks it up.
wwid_of() { # LUN
	local digits way=("${array_way[@]}" "lun=$1" node=1 admission=1)
	if grep -q '^storage=lio$' "$lab_dir/settings"; then
		digits=6001405$(sed -n 's/^name=lab-//p' "$lab_dir/settings")$1
		printf 'naa.%s%0*d' "$digits" $((32 - ${#digits})) 0
		return
	fi
	volumectl n1 attach "${way[@]}" >&2
	# shellcheck disable=SC2016	# the node's shell expands it
	lab exec n1 sh -c 'for disk in /sys/block/sd*/device; do
		[ "$(readlink -f "$disk" | sed "s/.*://")" != "$0" ] || cat "$disk/wwid"; done | sort -u' "$1"
	volumectl n1 detach "${way[@]}" >&2
}

member_of() { ctl volume show "$1" --json | field "[$3 for m in d['members'] if m['node_name'] == '$2'][0]"; } # VOLUME NODE EXPRESSION
access_is() { member_of "$1" "$2" 'm["access"]' | tee /dev/stderr | grep -xE "$3" >/dev/null; } # VOLUME NODE PATTERN
# The node has direct access, and reports no problem such as a missing path.
has_full_access() { member_of "$1" "$2" 'm["access"] + m["reason"]' | tee /dev/stderr | grep -x direct >/dev/null; } # VOLUME NODE

# volume_reports VOLUME NODE QUERY...: the reason of that node matches. With NODE "any", that of any node or of the volume.
volume_reports() {
	local records="[m for m in d['members'] if m['node_name'] == '$2']"
	[[ $2 != any ]] || records='[d] + d["members"]'
	ctl volume show "$1" --json | has_message "$records" reason "${@:3}"
}

# Adds a volume on the first LUN, which the nodes reach by both paths. It is for the lab's nodes only: each
# further node needs a journal, which is slow to make here. The previous case's data may be overwritten.
# $first_portals replaces the array's, and $volume_lun the LUN.
add_volume() { # NAME [OPTION OF volume add...]
	local node wwid format=--format
	wwid=$(wwid_of "${volume_lun:-1}")
	if [[ -e $lab_dir/formatted ]]; then format=--format-anyway; fi
	touch "$lab_dir/formatted"
	done_ ctl volume add "$1" --device "$wwid" --iscsi "$array_iqn@${first_portals:-$array_portals}" --lun "${volume_lun:-1}" \
		--nodes "$(nodes | paste -sd ,)" $format --timeout 1500s "${@:2}"
	for node in $(nodes); do
		until_true "$node reaches it" access_is "$1" "$node" direct
	done
}

# A node that writes needs the file's lock, and gets it from the node that wrote last.
write_from() { # NODE FILE
	done_ lab exec "$1" sh -c "echo from-$1 >/clusterstorage/data1/$2 && sync /clusterstorage/data1/$2"
}

# A guest that ticks, with a disk that clusterctl has made on the volume.
add_on_volume() { # NAME VOLUME NODE
	local before as_device=
	if ctl volume show "$2" | grep '^driver *lvm' >/dev/null; then
		as_device="s|type='file'|type='block'|;s|source file=|source dev=|"
	fi
	guests+=("$1")
	done_ ctl vm add "$1" --memory 96M --cpus 1 --disk "$2:16M,format=raw" --stopped
	done_ ctl vm remove "$1"
	lab guest "$1" | sed "s|/clusterstorage/[a-z/]*/$1.raw|/clusterstorage/$2/$1/vda.raw|
		s|cache='[a-z]*'|cache='none' io='native'|;$as_device" >"$scratch/$1.xml"
	before=$(ticks "$1")
	# Emulated nodes copy its memory so slowly that the usual pause is not enough.
	done_ ctl vm add - --set prefer="$3" --set max_blackout=60s --timeout 600s <"$scratch/$1.xml"
	until_true "$1 ticks on $3" ticked_on "$1" "$3" "$before"
}

remove_volume() { # VOLUME GUEST
	done_ ctl vm stop "$2" --force
	done_ ctl vm remove "$2" --with-disks
	done_ ctl volume offline "$1" --timeout 900s
	done_ ctl volume remove "$1" --yes
}

block_of() { # GUEST VOLUME NODE NUMBER
	lab exec "$3" dd "if=/clusterstorage/$2/$1/vda.raw" bs=4096 skip="$4" count=1 iflag=direct status=none |
		tr -d '\0'
}

# Prints how often the guest has written its first block, as read from the volume. The guest writes each second
# unless it is blocked. It first reads its last write back, and reports a difference.
writes() { block_of "$@" 0 | cut -d ' ' -f 3; } # GUEST VOLUME NODE
wrote_since() { (($(writes "$1" "$2" "$3") > $4)); }
writes_on() { # GUEST VOLUME NODE
	until_true "$1 goes on writing" wrote_since "$@" "$(writes "$@")"
}

# The guest's kernel has logged no I/O errors.
no_disk_errors() { # GUEST
	# shellcheck disable=SC2016	# the guest's shell expands it
	ask_guest "$1" '^errors-[0-9]*' 'echo errors-$(dmesg | sed -n "/I.O error/p" | /usr/bin/wc -l)'
	equal "I/O errors that $1 has seen" errors-0 "$answer"
}

# libvirt logs this if it refuses a migration as unsafe.
never_unsafe() {
	if grep -h 'Unsafe migration' "$lab_dir"/nodes/*/var/log/libvirtd.log; then
		fail "libvirt takes it for unsafe to migrate with that disk"
	fi
}

has_withdrawn() { [[ $(lab exec "$1" sh -c 'cat /sys/fs/gfs2/*/withdraw') == *1* ]]; } # NODE
boots_of_nodes() { for node in $(nodes); do lab exec "$node" cat /proc/sys/kernel/random/boot_id; done; }

# The array is away for that long. The guest must go on by itself, and no node may lose anything.
outlives() { # GUEST VOLUME SECONDS
	local node nodes_before count
	nodes_before=$(boots_of_nodes)
	count=$(writes "$1" "$2" "$via")
	lab array stop
	sleep "$3"
	lab array start
	until_true "$1 writes after $3 s" wrote_since "$1" "$2" "$via" "$((count + 1))"
	for node in $(nodes); do
		until_true "$node reaches the volume" access_is "$2" "$node" direct
		if has_withdrawn "$node"; then fail "GFS2 has withdrawn on $node after $3 s"; fi
	done
	ticks_on "$1"
	equal "boots of the nodes" "$nodes_before" "$(boots_of_nodes)"
}
