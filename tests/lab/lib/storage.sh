# shellcheck shell=bash disable=SC2034
# SPDX-License-Identifier: GPL-2.0-or-later
# The storage of a lab of machines: an array with two ways to it, each with a
# switch and cards of its own. So the cluster's network can be cut, or a way to
# the array, or all ways, and nothing else is.

readonly array_target=iqn.2000-01.test.lab:array
readonly storage_ways="1 2"
readonly storage_services="udevd iscsid dlm multipathd"

storage_network() { printf '10.%d.0' $((78 + $1)); } # WAY
storage_portal() { printf '%s.254:3260' "$(storage_network "$1")"; }
storage_switch() { printf 'san%d' "$1"; }
storage_port() { printf 'san%d-%s' "$1" "$2"; } # WAY NODE

# Where all nodes find the directory of the machine that they share. Volumes of
# the array have names beside it.
shared_place() {
	if [[ -n $storage ]]; then
		echo /clusterstorage/shared
	else
		echo /clusterstorage
	fi
}

need_storage() {
	[[ -n $storage ]] ||
		fail "this lab has no array" "it was not asked for" "Start one with: vmlab -d $dir up --storage"
}

plug_storage() { # NODE down|up [WAY]
	local node=${1:-} state=$2 way=${3:-} cut
	need_up
	need_storage
	need_node "$node"
	[[ $way =~ ^[12]?$ ]] || misuse "'$way' is not a way to the array; they are 1 and 2"
	for way in ${way:-$storage_ways}; do
		cut=$dir/nodes/$node/cut-storage-$way
		if [[ $state == down ]]; then touch "$cut"; else rm -f "$cut"; fi
		in_world ip link set "$(storage_port "$way" "$node")" "$state" 2>/dev/null || need_off "$node"
	done
}

# For all nodes at once. The array itself goes on, with all that it remembers.
switch_array() { # stop|start
	local way
	need_up
	need_storage
	[[ ${1:-} =~ ^(stop|start)$ ]] || misuse "array wants stop, start, reboot or grow"
	for way in $storage_ways; do
		in_world ip link set "$(storage_switch "$way")" "$([[ $1 == stop ]] && echo down || echo up)"
	done
}

# The world starts it again.
reboot_array() {
	local before
	need_up
	need_storage
	before=$(grep -c '^array ready' "$dir/array.log")
	if [[ $storage == lio ]]; then
		echo quit 1<>"$dir/array/monitor.in"
	else
		# It does not end by less while somebody is logged in.
		in_world kill -KILL "$(<"$dir/array/tgtd.pid")"
	fi
	wait_until 120 array_has_started "$((before + 1))"
}

array_has_started() { (($(grep -c '^array ready' "$dir/array.log") >= $1)); } # TIMES

# tgt looks at a file when it opens it, for which the LUN is away for some milliseconds.
grow_lun() { # LUN MIB
	local lun=${1:-} mib=${2:-} file=$dir/array/lun${1:-} change
	need_up
	need_storage
	[[ $lun =~ ^[0-9]+$ && -e $file && $mib =~ ^[0-9]+$ ]] || misuse "array grow wants a LUN and its size in MiB"
	((mib << 20 >= $(stat -c %s "$file"))) || misuse "LUN $lun is larger than $mib MiB"
	if [[ $storage == lio ]]; then
		echo "block_resize lun$lun ${mib}M" 1<>"$dir/array/monitor.in"
		return
	fi
	truncate -s "${mib}M" "$file"
	for change in online=0 "path=$file" online=1; do
		in_world tgtadm --lld iscsi --op update --mode logicalunit --tid 1 --lun "$lun" --params "$change"
	done
}

# For lib/vm/array-init.
write_array_settings() {
	printf 'target=%s\nserial=%s\nportals_wanted="%s"\n' "$array_target" "${name#lab-}" \
		"$(for way in $storage_ways; do printf '%s ' "$(storage_portal "$way")"; done)"
}

array_is_ready() {
	grep -qs '^array ready' "$dir/array.log"
}

# What the node's disk has for it, before its first boot.
write_storage_conf() { # NODE
	local etc=$dir/nodes/$1/etc
	mkdir -p "$etc"/{lab,iscsi,dlm,multipath}
	touch "$etc/lab/"{udevd,iscsid,dlm}.enabled
	cp /etc/iscsi/iscsid.conf "$etc/iscsi/"
	printf 'InitiatorName=iqn.2000-01.test.lab:%s\n' "$1" >"$etc/iscsi/initiatorname.iscsi"
	cat >"$etc/dlm/dlm.conf" <<-END
		enable_fencing=1
		post_join_delay=3
		fence_all $dlm_fence
	END
	cat >"$etc/multipath.conf" <<-END
		defaults {
		    find_multipaths no
		    polling_interval 2
		    no_path_retry 3
		    fast_io_fail_tmo 5
		}
	END
}

storage_status() {
	cat <<-END
		array   $array_target at $(storage_portal 1) and $(storage_portal 2), LUNs in $dir/array
		gfs2    mkfs.gfs2 -p lock_dlm -t $name:VOLUME
	END
}
