# shellcheck shell=bash disable=SC2154
# the guides: a fail-over as doc/first-cluster.md shows it, and an answer to each question in a page
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 600
may_fence n3
doc=$lab_home/../../doc
add_on db1 n1
add_on web1 n3 --set owners=n2,n3

note "a node dies, and what the page shows is what is said"
first_event=$(last_event)
# Any of the other nodes may call the fence device.
even() { tr -s ' ' <<<"$1" | sed -E 's/, from n[12]$/, from one/; s/^ *//'; }
says() { [[ $'\n'$(even "$(ctl events --limit 100)")$'\n' == *" $(even "$1")"$'\n'* ]]; }
shown=$(sed -n '/clusterctl events --follow$/,/\$ clusterctl vm list$/s/^    [0-9-]* [0-9:]*  //p' "$doc/first-cluster.md")
equal "events in the page" 4 "$(wc -l <<<"$shown")"
lab kill n3
until_true "web1 runs on n2" runs_on web1 n2
while read -r line; do
	until_true "an event is as in the page: $line" says "$line"
done <<<"$shown"
reason=$(grep -m1 -o 'Not protected: .*' "$doc/first-cluster.md")
has "what vm list says of the others" "$reason" "$(ctl vm list 2>&1)"
lab start n3
until_true "all are up" all_up

note "each question in a page has an answer"
ctl node set n1 failure_domain=rack1 >/dev/null
questions=$(python3 "$lab_home/lib/guide_questions.py" "$doc"/*.md)
(($(wc -l <<<"$questions") >= 20)) || fail "there are few questions in the pages: $questions"
while read -ru 4 question; do
	status=0
	# shellcheck disable=SC2086	# these are words
	said=$(ctl $question </dev/null 2>&1) || status=$?
	note "$ clusterctl $question -> $status"
	# 1 is a no; 2 that something is down, or that only the name of the command stands there.
	((status <= 2)) || fail "'clusterctl $question' ended with $status: ${said:0:300}"
done 4<<<"$questions"
