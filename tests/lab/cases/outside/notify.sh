# shellcheck shell=bash disable=SC2154
# channels of each kind; the leader dies with messages waiting, and none is lost
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
need_programs curl:curl
in_switch /usr/bin/python3 -I "$lab_home/lib/receiver.py" 10.77.0.254 "$scratch" 3>&- &
until_true "the receiver listens" test -s "$scratch/port"
url=http://10.77.0.254:$(<"$scratch/port")

got() { echo "[$(paste -sd, "$scratch/$1")]" | field "$2"; } # NAME EXPRESSION
items() { got "$1" '[i["what"] + " " + i["key"] for r in d for i in r["body"]["items"]]'; }
told() { items "$1" | tee /dev/stderr | grep "$2" >/dev/null; }
facts() { got "$1" "next($3 for r in d for i in r['body']['items'] if i['message'] == '$2')"; } # NAME MESSAGE EXPRESSION
ids() { got "$1" '" ".join(r["X-Clusterd-Id"] for r in d if r["body"]["number"])'; }
channels_are() { [[ $(ctl notify list --json | tee /dev/stderr | field "$1") == true ]]; }

leader=$({ ctl status --json || true; } | field 'd["standing"]["leader_name"]')
via=$(others "$leader" | head -n 1)
third=$(others "$leader" | tail -n 1)
may_fence "$leader"
add_on notify-vm "$leader"

note "each node answers a test"
for node in $(nodes); do
	# This hides a sendmail of the machine, too.
	lab exec "$node" sh -ec 'mkdir -p /run/mailer /etc/clusterd/notify.d
		printf "#!/bin/sh\ncat >>/var/mails\n" >/run/mailer/sendmail
		chmod 755 /run/mailer/sendmail
		mount -t overlay -o lowerdir=/run/mailer:/usr/sbin mailer /usr/sbin'
done
lab exec "$via" cp /bin/true /etc/clusterd/notify.d/sms
done_ ctl notify add sms program name=sms
refused 1 "$via sent the test.*$third cannot send: .*sms is not installed" ctl notify test sms
printf 'the-se"cret-that-signs' >"$scratch/key"
done_ ctl node set "$leader" web=https://page.invalid/
printf 'url=%s\nsign=%s\ntoken=se"cret\n' "$url/hook" "$(<"$scratch/key")" | done_ ctl notify add hook webhook --secret-stdin
done_ ctl notify remove sms
done_ ctl notify test hook
equal "who sent it" "n1 n2 n3" "$(got hook '" ".join(sorted(r["body"]["node"] for r in d))')"
equal "the token" 'Bearer se"cret' "$(got hook 'd[0]["Authorization"]')"

touch "$scratch/late.refuses" "$scratch/slow.hangs"
done_ ctl notify add slow webhook "url=$url/slow"
done_ ctl notify add late webhook "url=$url/late"
done_ ctl notify add ntfy webhook format=text "url=$url/ntfy"
done_ ctl notify add mail mail to=ops@example.invalid
done_ ctl notify add beat heartbeat "url=$url/beat"
until_true "a heartbeat" test -s "$scratch/beat"

note "a problem begins and ends, while one channel hangs and one refuses"
set_for_now notify.warning_s 1
done_ ctl vm set notify-vm "owners=$leader"
until_true "it is told" told hook 'begins vms-unprotected'
equal "its link" "https://page.invalid/clusterd#/vms/notify-vm" "$(facts hook problem.vms-unprotected 'i["url"]')"
done_ ctl vm set notify-vm owners=all
until_true "its end is told" told hook 'ends vms-unprotected'
done_ ctl settings set notify.warning_s 120
until_true "only these two wait" channels_are 'sorted(c["name"] for c in d if c["waiting"]) == ["late", "slow"]'
has "the list" 'late .*HTTP status 503' "$(ctl notify list)"
has "the title" 'RESOLVED: ' "$(got ntfy 'd[-1]["X-Title"]')"
has "the mail" 'RESOLVED: VM notify-vm is not protected' "$(<"$lab_dir/nodes/$leader/var/mails")"
earlier=$(ids hook)

note "the leader dies"
lab kill "$leader"
rm "$scratch"/{late.refuses,slow.hangs,beat}
until_true "the failover is reported" grep 'died; 1 VM is running again.*notify-vm on n' "$scratch/hook"
until_true "nothing waits" channels_are 'not any(c["waiting"] or c["problem"] for c in d)'
got hook '"\n".join(r["body"]["title"] + "\n" + r["body"]["message"] for r in d)'
equal "messages of the channel that refused" "$(ids hook)" "$(ids late)"
has "those of the one that hung, the first again" "^(${earlier%% *} )+$(ids hook)\$" "$(ids slow)"
equal "the failover's facts" "$leader notify-vm" "$(facts hook failover.done 'i["args"]["node"] + " " + i["args"]["vms"][0]["name"]')"
page="/clusterd#/incidents/$(ctl incident show --json | field 'd["id"]')"
has "the failover's link" "$page\$" "$(facts hook failover.done 'i["url"]')"
has "the mail's link" "The page of incident [0-9]+: https://[^ ]*$page" "$(cat "$lab_dir"/nodes/*/var/mails)"
equal "facts that the dead leader found" notify-vm "$(facts late problem.vms-unprotected 'i["args"]["subjects"][0]')"
equal "all are signed" true "$(got hook 'all(r["signed"] for r in d)')"
# A busy machine may need longer than the report waits.
if [[ $(ctl incident show --json | field 'd["vms"][0]["up_ms"] < 55000') == true ]]; then
	has "one message for the death" "^$earlier [^ ]+\$" "$(ids hook)"
fi
has "the id of the mail" "Message-ID: <$(got hook 'd[-1]["body"]["id"]')@" "$(cat "$lab_dir"/nodes/*/var/mails)"
until_true "the new leader's heartbeat" test -s "$scratch/beat"
done_ ctl notify remove mail

note "the quorum is lost"
lab service "$third" stop clusterd
until_true "that is told" told hook "begins quorum $via"
lab service "$third" start clusterd
lab start "$leader"
until_true "its end is told" told hook "ends quorum $via"
until_true "all are up" all_up
equal "messages about the quorum" 2 "$(grep -c '"key": "quorum' "$scratch/hook")"
equal "logs and stores with the secret" "" "$(grep -rl 'se.\?"cret' "$lab_dir"/nodes/*/var/{log,lib/clusterd} || true)"
for name in hook slow late ntfy beat; do done_ ctl notify remove $name; done
no_notifier() { ! lab exec "$via" pgrep -f 'clusterd-agent-notif[y]'; }
until_true "the notifier has ended" no_notifier
