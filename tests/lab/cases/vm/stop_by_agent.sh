# shellcheck shell=bash disable=SC2154
# a guest agent that says yes and does nothing: a stop does not wait for it as long as libvirt does
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
name=deaf-agent
libvirt_waits_s=60
wire="<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>"

lab guest $name 96 | sed "s,^ *<memballoon,$wire&," >"$scratch/$name.xml"
guests+=("$name")
done_ ctl vm add "$scratch/$name.xml" --set stop_timeout=12s
until_true "$name ticks" is_booted $name 0
ask_guest $name '^agent-1' "$(tr '\n' ' ' <<-'END'
	exec 3<>/dev/vport0p1; while :; do read -r l <&3 || { sleep 1; continue; };
	case $l in *sync*) l=${l##*:}; echo "{\"return\":${l%%\}*}}" >&3;;
	*) echo '{"return":{}}' >&3;; esac; done & echo agent-$((0 + 1))
END
)"
until_true "its agent answers" \
	lab exec "$(owner $name)" virsh qemu-agent-command $name '{"execute":"guest-ping"}'
begun=$SECONDS
ctl vm stop $name || true
took=$((SECONDS - begun))
((took < libvirt_waits_s)) || fail "it took $took s"
until_true "it is off" is_off $name
