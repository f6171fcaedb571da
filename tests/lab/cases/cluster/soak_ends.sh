# shellcheck shell=bash disable=SC2154
# validate guests removes what is its own, and nothing else, however it ends
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# lab: fresh
# limit: 900
# shellcheck disable=SC1091
. "$lab_home/lib/soak.sh"

note "Ctrl-C, with a guest from an ISO file, and a VM and a file that only look like the soak's"
truncate -s 1M "$lab_dir/shared/a&b.iso"
begin_soak --for 1h --iso '/clusterstorage/a&b.iso'
folder=$(soak_folder)
own=${folder##*/}-9
"$lab_home/lib/idle_guest.py" "$lab_dir" "$own" | done_ ctl vm add -
touch "$folder/9.raw"
until_true "the guest of the ISO file has moved" soak_is 'd["figures"]["moves"] > d["figures"]["pairs"] > 0'
signal_soak INT
soak_ends 6 stopped
equal "files" 9.raw "$(ls -A "$folder")"
done_ rm -r "$folder" "$lab_dir/shared/a&b.iso"
is_cleaned "$own"
done_ runs "$own"
remove_vms

note "it is killed"
begin_soak --for 1h
signal_soak KILL
is_cleaned ""
equal "its state" abandoned "$(soak_of 'd["state"]')"

note "a pause is too long, and it is stopped from another node"
max_pause=1ms begin_soak --for 1h
until_true "it has a fault" soak_is 'd["figures"]["faults"] > 0'
done_ ctl_on n2 validate guests stop
soak_ends 1 failed
has "the findings" 'paused for .* longer than --max-pause' "$(result 'd["figures"]["findings"]')"
is_cleaned ""

note "the next one begins right after a stop"
done_ ctl fence test bmc-n3
begin_soak --for 1h
rm "$scratch/said" "$scratch/result"
done_ ctl_on n2 validate guests stop
begin_soak --for 1h

note "its node dies"
may_fence n1
lab kill n1
# shellcheck disable=SC2034
via=n2
left=$(basename "$(soak_folder)")-3
until_true "a guest is left" runs "$left"
[[ $(owner "$left") == n3 ]] || until_true "it is on n3" ctl vm migrate "$left" n3
until_true "that is no obstacle to the next soak" ctl validate guests --for 1h --cut n3 --plan
done_ ctl validate guests stop
is_cleaned ""
is_on n1 || lab start n1
until_true "all are up" all_up
