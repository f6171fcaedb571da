# shellcheck shell=bash disable=SC2154,SC2034
# one of two nodes gets other addresses on both links, and then the only node of a cluster does; replication goes on
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 2 --links 2 --create --far 1
. "$lab_home/lib/addresses.sh"
. "$lab_home/lib/steps.sh"
. "$lab_home/lib/backups.sh"
. "$lab_home/lib/sites.sh"
voters_are() { [[ $(ctl node list --json | field '" ".join(n["name"] for n in d if n["voter"])') == "$1" ]]; }
in_force() { [[ $({ ctl status --json || true; } | field 'd["cluster"]["ring"]["why"]') == "" ]]; }

route_to_far() { done_ lab exec "$1" ip route add default via 10.75.0.254; }
add_replicated() { # NAME
	"$lab_home/guest/stepper" "$lab_dir/shared" "$1" >"$scratch/$1.xml"
	done_ ctl vm add - --stopped <"$scratch/$1.xml"
	done_ ctl replica add "$1" --to "$(ctl peer list --json | field 'd[0]["name"]')" --every 1h
	done_ ctl replica sync "$1"
}
replicates() { # FROM TO NAME
	local name=$3
	done_ "$1" ctl replica sync "$name"
	"$2" points_here | grep -F "$("$1" sent_point)" || fail "the $2 site lacks the new point of $name"
}
peer_is_silent() { [[ $(ctl peer list --json | field 'not d[0]["reached"] and d[0]["problem"] != ""') == true ]]; }

route_both_subnets
far in_switch ip route add 10.75.0.0/24 via 10.99.0.1
pair_sites
near add_replicated outgoing
far add_replicated incoming
add_on web1 n2
until_true "both vote" voters_are "n1 n2"

note "one of two voters"
moving=n2 new_address=10.75.0.2
done_ typed n2 'clusterctl node set n2 vote=no'
done_ typed n2 'clusterctl node drain'
until_true "n1 votes alone" voters_are n1
done_ typed n2 'systemctl stop'
set_address n2 "$new_address"
route_to_far n2
done_ lab exec n2 sh -ec 'ip address flush dev eth2; ip address add 10.76.0.102/24 dev eth2'
take_token n1
refused 1 'have 2 links each' typed n2 'clusterctl join'
refused 2 'omit the option' typed n2 'clusterctl join' --link 10.76.0.102 --name n9
done_ typed n2 'clusterctl join' --link 10.76.0.102 --check
equal "the links of n2 after a check" "10.77.0.2 10.76.0.2" "$(links_of n2)"
done_ typed n2 'clusterctl join' --link 10.76.0.102
done_ typed n2 'clusterctl node resume'
done_ typed n2 'clusterctl node set n2 vote=yes'
until_true "both vote again" voters_are "n1 n2"
until_true "web1 is back" runs_on web1 n2
until_true "the first link works" corosync_reaches n1 n2 10.75.0.2
until_true "the second link works" corosync_reaches n1 n2 10.76.0.102
replicates near far outgoing
replicates far near incoming

note "the only node"
done_ ctl vm set web1 prefer=n1
done_ ctl node drain n2
done_ ctl fence remove bmc-n2
done_ ctl node remove n2
until_true "n2 has left" lab exec n2 test -e /etc/corosync/corosync.conf.removed
until_true "that is in force" in_force
moving=n1 new_address=10.75.0.1
done_ lab exec n1 ip address add "$new_address/24" dev eth0
tell_libvirt n1 "$new_address"
take_token n1
done_ typed n1 'clusterctl join' --link 10.76.0.1
set_address n1 "$new_address"
route_to_far n1
until_true "the new file is in force" in_force
equal "the links of n1" "10.75.0.1 10.76.0.1" "$(links_of n1)"

note "the other site knows no address any more, and is told the new one"
replicates near far outgoing
job=$(name=incoming far sent_job)
done_ far ctl replica sync incoming --no-wait
until_true "the far site gets no answer" far peer_is_silent
far type_peer_add "$(near ctl peer token)"
equal "the addresses that it knows" "['10.75.0.1']" "$(far ctl peer list --json | field 'd[0]["addresses"]')"
name=incoming until_true "the point that has waited arrives" far has_sent_since "$job"
replicates far near incoming

note "another node joins it there, and accepts its certificates"
# The removal has renamed one of the files that these commands move away.
lab exec n2 mv /etc/corosync/corosync.conf{.removed,}
done_ lab exec n2 sh -ec "$(sed -n '/^### Begin again/,/^Do not skip/s/^    //p' "$lab_home/../../doc/first-cluster.md")"
take_token n1
done_ ctl_on n2 join "$helper_address" --token "$token" --link 10.75.0.2 --link 10.76.0.102
done_ ctl vm migrate web1 n2 --live
done_ ctl vm migrate web1 n1 --live
ticks_on web1
equal "boots of the guest" 1 "$(boots web1)"
equal "the nodes that were lost" 0 "$(count_events node.lost)"
done_ ctl replica remove outgoing
done_ far ctl replica remove incoming
far case_end
