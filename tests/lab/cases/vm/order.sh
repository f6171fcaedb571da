# shellcheck shell=bash disable=SC2154
# web after app after db: by request, when their node dies, and when every plug was pulled
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# limit: 600
may_fence n3
port=7654

# db is ready when a process listens on n1. That process ends with n1.
serve_db() {
	{
		lab exec n1 python3 -c "import os, signal, socket
server = socket.create_server(('10.77.0.1', $port))
open('/run/db.pid', 'w').write(str(os.getpid()))
signal.pause()" || true
	} &
}
# shellcheck disable=SC2016	# the inner shell expands it
end_db() { lab exec n1 sh -c 'kill "$(cat /run/db.pid)"'; }

# This VM has a channel for a guest agent.
add_app() {
	lab guest order-app 96 >"$scratch/app.xml"
	sed -i "s,^ *<memballoon,<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>&," \
		"$scratch/app.xml"
	guests+=(order-app)
	done_ ctl vm add "$scratch/app.xml" --stopped "$@"
}

# app is ready when this minimal guest agent answers a ping. It has nothing to read until libvirt connects.
serve_app() {
	ask_guest order-app '^agent-1' "$(tr '\n' ' ' <<-'END'
		exec 3<>/dev/vport0p1; while :; do read -r l <&3 || { sleep 1; continue; };
		case $l in *sync*) l=${l##*:}; echo "{\"return\":${l%%\}*}}" >&3;;
		*) echo '{"return":{}}' >&3;; esac; done & echo agent-$((0 + 1))
	END
	)"
}

# All three VMs have to start again. Each becomes ready only when the case allows it.
in_order() {
	local count
	count=$(ticks order-app)
	until_true "app waits for db" detail_is order-app vm.waits-port vm=order-db "address=tcp:10.77.0.1:$port"
	always 3 "neither is started" is_state order-app stopped
	equal "web" stopped "$(state order-web)"
	serve_db
	until_true "app runs" runs order-app
	until_true "web waits for app" detail_is order-web vm.waits-guest-agent vm=order-app
	until_true "app ticks" ticked order-app "$count" 3
	equal "web" stopped "$(state order-web)"
	serve_app
	until_true "web runs" runs order-web
	before vm.ready 'vm order-db' -- vm.runs-on 'vm order-app'
	before vm.ready 'vm order-app' -- vm.runs-on 'vm order-web'
	equal "starts without another one" 0 "$(count_events vm.starts-without,vm.cold-start)"
}

add_on order-db n3 --set owners=n2,n3 --set ready=tcp:10.77.0.1:$port
add_app --set owners=n2,n3 --set prefer=n3 --set after=order-db --set ready=agent
add order-web --stopped --set owners=n2,n3 --set prefer=n3 --set after=order-app
refused 1 'order-db would wait for itself: order-db starts after order-web' \
	ctl vm set order-db after=order-web

note "a VM that is started waits for the VMs before it"
done_ ctl vm start order-app --no-wait
done_ ctl vm start order-web --no-wait
in_order
for name in order-db order-app order-web; do
	until_true "$name runs on n3" runs_on $name n3
done

note "their node dies, and then nothing answers"
first_event=$(last_event)
end_db
lab kill n3
until_true "db runs on n2" runs_on order-db n2
in_order
lab start n3
until_true "all are up" all_up

note "all plugs at once"
first_event=$(last_event)
lab kill n1 & lab kill n2 & lab kill n3 & wait
for node in n1 n2 n3; do lab start "$node"; done
until_true "n1 answers" answers n1
until_true "all are up" all_up
until_true "db runs" runs order-db
in_order

note "a VM that is started with --now does not wait"
done_ ctl vm stop order-web --force
done_ ctl vm stop order-app --force
end_db
done_ ctl vm stop order-db --force
done_ ctl vm start order-db
done_ ctl vm start order-app --now
equal "starts without another one" 1 "$(count_events vm.starts-without 'vm order-app' vm=order-db)"
