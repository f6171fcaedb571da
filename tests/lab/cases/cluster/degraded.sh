# shellcheck shell=bash disable=SC2154
# failing hardware degrades a node, which then takes VMs last; ipmitool reads a simulated BMC
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh
# set: more
. "$lab_home/lib/survives.sh"
root=/run/lab/hardware
edac=$root/sys/devices/system/edac/mc/mc0
says() { { ctl status || true; } | grep "node n3 is degraded: .*$1"; }
is_well() { [[ $(node_of n3 'd["degraded"]') == false ]]; }
put() { lab exec n3 sh -c "mkdir -p ${1%/*} && cat >$1.new && chmod +x $1.new && mv $1.new $1"; } # FILE

# The BMC has a thermometer that is critical from 90 degrees on, and a power supply. It polls both from files.
put $root/bmc/lan.conf <<-END
	name "n3"
	set_working_mc 0x20
	startlan 1
	  addr 127.0.0.1 9623
	  priv_limit admin
	  allowed_auths_admin none
	  guid a123456789abcdefa123456789abcdef
	endlan
	user 2 true "ipmiusr" "test" admin 10 none
END
put $root/bmc/bmc.emu <<-END
	mc_setbmc 0x20
	mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02
	sensor_add 0x20 0 1 0x01 0x01 poll 200 file "$root/degrees"
	sensor_set_threshold 0x20 0 1 settable 111000 100 90 70 0 0 0
	sensor_set_event_support 0x20 0 1 enable scanning per-state 000111111000000 000111111000000 000111111000000 000111111000000
	main_sdr_add 0x20 0 0 0x51 1 46 0x20 0 1 3 1 0x67 0x88 1 1 0 0 0 0 0x38 0x38 \
	0 1 0 0 1 0 0 0 0 0 0 0 0 0 0xff 0 100 90 70 0 0 0 0 0 0 0 0 0xc3 0x43 0x50 0x55
	sensor_add 0x20 0 2 0x08 0x6f poll 200 file "$root/supply"
	sensor_set_event_support 0x20 0 2 enable scanning per-state 000000000001111 000000000001111 000000000001111 000000000001111
	main_sdr_add 0x20 0 0 0x51 2 30 0x20 0 2 10 1 0x67 0x40 8 0x6f 15 0 15 0 15 0 0xc0 0 0 0 0 0 0 0 0 0 0 0xc3 0x50 0x53 0x32
	mc_enable 0x20
END
put $root/degrees <<<75
put $root/supply <<<1
put $root/dev/ipmi0 </dev/null
put $root/bin/ipmitool <<<$'#!/bin/sh\nexec ipmitool -I lanplus -C 3 -H 127.0.0.1 -p 9623 -U ipmiusr -P test "$@"'
lab exec n3 setsid -f ipmi_sim -c $root/bmc/lan.conf -f $root/bmc/bmc.emu -s $root/bmc -n </dev/null >"$scratch/bmc" 2>&1 3>&-
reads_sensor() { lab exec n3 $root/bin/ipmitool sdr elist | tee /dev/stderr | grep 'CPU.*75 degrees'; }
until_true "the BMC answers" reads_sensor
put $edac/ce_count <<<5000
put $edac/ue_count <<<0
tell_own_load n3
until_true "the hardware was read" lab exec n3 test -e /run/clusterd/hardware.state
add_idle stays n3
always 5 "old errors and a warm day degrade no node" is_well

put $root/degrees <<<95
until_true "n3 overheats" says 'sensor CPU reports overheating. Move its VMs away with clusterctl node drain n3'
add other --set prefer=n3
until_true "the new VM runs" runs other
differ "its node, though it prefers n3" n3 "$(owner other)"
equal "the node of the old VM" n3 "$(owner stays)"
has "the explanation" 'hardware is degraded' "$(ctl why vm other)"
add last --set owners=n3
until_true "a VM that fits nowhere else runs there" runs_on last n3
put $root/degrees <<<40
until_true "n3 has cooled down" is_well

put $root/supply <<<9
put $edac/ce_count <<<5100
until_true "memory and power fail" says 'corrected errors.*sensor PS2 reports a power supply without input'
refused 1 'ignore_hardware' ctl node set n3 ignore_hardware=fan
done_ ctl node set n3 ignore_hardware=memory,power
is_well || fail "ignored parts degrade n3"
has "the node" 'hardware fault .*sensor PS2' "$(ctl node show n3)"

note "each part is good, bad or not watched"
has "the node" "hardware +temperature is good, according to the BMC's temperature sensors" "$(ctl node show n3)"
has "the node" 'hardware +disk is not watched: .*the BMC has no drive sensors' "$(ctl node show n3)"
done_ ctl node set n3 ignore_hardware=memory
said=$(ctl validate system 2>&1 | tr -s ' \n' ' ' || true)
has "the validation" 'system.hardware .*sensor PS2 reports' "$said"
has "the validation" 'system.hardware-watched .*the BMC has no drive sensors' "$said"
