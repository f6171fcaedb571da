# shellcheck shell=bash disable=SC2154
# a node alone loses a directory volume: its other VM leaves live, and then it is powered off
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: long
# limit: 1200
. "$lab_home/lib/survives.sh"
allow_failures
mkdir -m 777 "$lab_dir/second"
done_ ctl volume add second "dir:$lab_dir/second" --declared-shared
truncate -s 1M "$lab_dir/second/data.raw"
add_idle bystander n3
add_idle hit n3 "s|</devices>|<disk type='file' device='disk'><driver name='qemu' type='raw' cache='none'/>\
<source file='$lab_dir/second/data.raw'/><target dev='vdb' bus='virtio'/></disk>&|"
refused 1 'on_loss' ctl volume set second on_loss=reboot
cause path/n3/second 'goes-on 1 0'
equal "the remedy" 'clusterctl volume set second on_loss=fence' "$(remedy_of path/n3/second)"
done_ ctl volume set second on_loss=fence

says() { { ctl status || true; } | grep "^CRITICAL: .*$1"; }
cause path/n3/second 'goes-on 0 1' &
trial=$!
until_true "the loss is critical" says 'n3 has lost volume second'
wait $trial
before stranded.begun 'node n3' -- fence.begun 'node n3'
equal "boots of the bystander" 1 "$(boots bystander)"
ctl incident show
