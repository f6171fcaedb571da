# shellcheck shell=bash disable=SC2154
# a node whose lock manager has died, and which lives on, keeps its locks from nobody
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage
# set: storage
# limit: 1800
. "$lab_home/lib/volumes.sh"
place=/clusterstorage/data1

prepare_nodes n1 n2
add_volume data1
write_from n1 one

note "dlm_controld dies on n1: it is cut off, and n2 gets its locks"
may_fence n1
via=n2
done_ lab exec n1 pkill -KILL -F /run/lab/dlm.pid
write_from n2 one
happened volume.cut-off volume=data1 node=n1 || fail "n2 wrote what n1 had the lock of, and nobody had cut that off"

note "n1 has the volume again when it has booted"
if is_on n1; then lab kill n1; fi
# If the node started earlier, it would be powered off again.
until_true "n2 knows that n1 was off" happened fence.proven-off
lab start n1
until_true "both are up" all_up
until_true "n1 reaches it again" access_is data1 n1 direct
equal "what n1 reads" from-n2 "$(lab exec n1 cat $place/one)"
done_ ctl volume offline data1 --timeout 900s
done_ ctl volume remove data1 --yes
