# SPDX-License-Identifier: GPL-2.0-or-later
"""Ordinary slips in definitions and specs."""
import re

CARD = "<interface type='bridge'><source bridge='{}'/><model type='{}'/></interface>"
# By name: what is replaced, by what, and a pattern that finds the result. No node can start a VM that has one of these.
IN_DEFINITIONS = {
    "clock": ("<clock offset=.utc.", "<clock offset='local'", "<clock offset=.local['\"]"),
    "action": ("<on_reboot>restart", "<on_reboot>reboot", "<on_reboot>reboot"),
    "bus": ("(<target dev=.vda.) bus=.virtio.", r"\1 bus='virtoi'", "bus=.virtoi"),
    "card model": ("</devices>", CARD.format("br9", "e100") + "&", "type=.e100['\"]"),
    "video model": ("</devices>", "<video><model type='vag'/></video>&", "type=.vag['\"]"),
    "machine type": ("machine=.pc(-i440fx|-q35)?[-0-9.]*.", "machine='pc-q35-72'", "pc-q35-72"),
    "other chipset": ("machine=.pc(-i440fx[-0-9.]*)?['\"]", "machine='q35'", "(?s)machine=.(pc-)?q35.*bus=.ide"),
    "bridge": ("</devices>", CARD.format("br90", "virtio") + "&", "bridge=.br90"),
    "kernel path": ("</os>", "<kernel>/clusterstorage/boot/vmlinuz.odl</kernel>&", "vmlinuz.odl"),
    "emulator path": ("qemu-system-x86_64<", "qemu-system-x86-64<", "qemu-system-x86-64"),
    "pin": ("<vcpu( |>)", r"<vcpu cpuset='4000'\1", "cpuset=.4000"),
    "NUMA node": ("<devices>", "<numatune><memory nodeset='63'/></numatune>&", "nodeset=.63"),
}
# Each of these adds one entry to a list of the spec, or sets one field.
IN_SPECS = {
    "field": ("memroy_mib", 32),
    "bridge": ("nics", {"bridge": "br90"}),
    "card model": ("nics", {"bridge": "br9", "model": "e100"}),
    "multicast address": ("nics", {"bridge": "br9", "mac": "53:54:00:77:00:01"}),
    "volume": ("disks", {"volume": "secnod", "size_mib": 2}),
    "CD path": ("cd", "shared:iso/onee.iso"),
    "CPU model": ("cpu", "Haswel"),
}


def slips_of(record: dict) -> list[str]:
    """Those in the definition for its next start."""
    found = [name for name, (_, _, result) in IN_DEFINITIONS.items() if re.search(result, record["xml"])]
    return found + ["multicast address"] * bool(re.search("address=.53:", record["xml"])) + ["CPU model"] * (record["cpu"] == "Haswel")
