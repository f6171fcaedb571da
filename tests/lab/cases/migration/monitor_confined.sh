# shellcheck shell=bash disable=SC2154
# a QEMU that runs as libvirt-qemu under AppArmor can have the second monitor of a post-copy
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 1
# set: long
# limit: 900
# A guest in an emulated node is too slow to need a post-copy, so this one is started by hand with that option.
name=monitored uuid=6a1b0000-0000-4000-8000-000000000001
socket=/run/libvirt/clusterd-$uuid/postcopy.sock
cat >"$lab_dir/shared/$name.xml" <<END
<domain type='qemu' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
  <name>$name</name><uuid>$uuid</uuid><memory unit='MiB'>8</memory>
  <os><type arch='x86_64' machine='pc'>hvm</type></os>
  <devices/>
  <qemu:commandline><qemu:arg value='-qmp'/><qemu:arg value='unix:$socket,server=on,wait=off'/></qemu:commandline>
</domain>
END
done_ lab exec n1 virsh create /clusterstorage/$name.xml
is_confined $name n1
has "the monitor's greeting" '"oob"' "$(lab exec n1 python3 -IS -c "import socket
monitor = socket.socket(socket.AF_UNIX)
monitor.connect('$socket')
print(monitor.makefile().readline())")"
done_ lab exec n1 virsh destroy $name
