# shellcheck shell=bash disable=SC2154
# a q35 machine runs out of PCIe ports; it gets more as the manual says, and takes the image that was made in vain
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
name=ports
guests+=("$name")
port="<controller type='pci' model='pcie-root-port'/>"

done_ ctl vm add - <<-END
	<domain type='qemu'><name>$name</name><memory unit='MiB'>16</memory>
	<os><type arch='x86_64' machine='q35'>hvm</type></os><devices>
	<controller type='pci' model='pcie-root'/>$port
	<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>
END
done_ ctl vm disk add $name shared:1M
said=$(ctl vm disk add $name shared:1M 2>&1) && fail "a second disk has found a port"
has "the failure" "no free PCI slot" "$said"
has "its way on" "With --next-start" "$said"
has "its advice" "run clusterctl vm disk add $name " "$said"
read -ra advice <<<"${said##*run clusterctl }"

echo "sed -i \"s|</devices>|$port&|\" \"\$1\"" >"$lab_dir/shared/add-port"
done_ lab exec "$via" env VISUAL="sh /clusterstorage/add-port" "$LAB_BUILD/clusterctl/clusterctl" vm edit $name
rm "$lab_dir/shared/add-port"
done_ ctl vm stop $name --force
done_ ctl vm start $name
done_ ctl "${advice[@]}"
equal "its disks" 2 "$(vm_of $name 'len(d["essence"]["disks"])')"
equal "its images" 2 "$(find "$lab_dir/shared/$name" -name 'vd*' | wc -l)"
done_ ctl vm stop $name --force
done_ ctl vm remove $name --with-disks --yes
