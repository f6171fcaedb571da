#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""idle_guest.py LAB NAME makes the disk of an idle guest (guest/idle.S), and prints its definition."""
import functools
import subprocess
import sys
import tempfile
from pathlib import Path

SETTINGS_AT, NAME_MAX = 368, 63
XML = """<domain type='qemu'>
  <name>{name}</name>
  <memory unit='MiB'>4</memory>
  <vcpu>{vcpus}</vcpu>
  <os><type arch='x86_64' machine='pc'>hvm</type></os>
  <features><tcg><tb-cache unit='MiB'>1</tb-cache></tcg></features>
  <devices>
    <disk type='file' device='disk'>
      <driver name='qemu' type='raw'/>
      <source file='/clusterstorage/idle/{name}.raw'/>
      <target dev='vda' bus='virtio'/>
      <shareable/>
    </disk>
    {port}
    <controller type='usb' model='none'/>
    <video><model type='none'/></video>
    <memballoon model='none'/>
  </devices>
{more}</domain>
"""
OBSERVER = "<source mode='connect' host='10.78.0.254' service='7000'/>"
SERIAL = f"<serial type='udp'>{OBSERVER}</serial>"
CONSOLE = f"""<controller type='virtio-serial' ports='1'><address type='pci' slot='8'/></controller>
    <console type='udp'>{OBSERVER}<target type='virtio'/></console>"""
# A line for LAB_QEMU_CONF. At each start and arrival libvirt asks QEMU for 398 features of the processor one by one, which
# is half the cost of a migration. Without this capability libvirt 9 asks for all at once.
FEW_QUESTIONS = 'capability_filters = ["cpu-unavailable-features"]'


@functools.cache
def boot_sector(cpuid: bool) -> bytes:
    source = Path(__file__).resolve().parents[1] / "guest/idle.S"
    with tempfile.TemporaryDirectory() as folder:
        for command in (["gcc", "-m32", "-DCPUID" if cpuid else "-UCPUID", "-c", "-o", "idle.o", str(source)],
                        ["ld", "-m", "elf_i386", "-Ttext=0x7c00", "-o", "idle.elf", "idle.o"],
                        ["objcopy", "-O", "binary", "-j", ".text", "idle.elf", "idle.raw"]):
            subprocess.run(command, cwd=folder, check=True)
        return Path(folder, "idle.raw").read_bytes()


def make(lab: Path, name: str, vcpus: int = 1, tick_log2_s: int = -1, more: str = "", cpuid: bool = False) -> str:
    """It ticks every 2 ** tick_log2_s seconds. Its disk has no lock that would keep a second copy from starting."""
    if not 0 < len(name.encode()) <= NAME_MAX:
        raise SystemExit(f"a name has 1 to {NAME_MAX} bytes")
    hz_log2 = max(1, -tick_log2_s)
    (lab / "shared/idle").mkdir(exist_ok=True)
    with (lab / f"shared/idle/{name}.raw").open("wb") as disk:
        disk.write(boot_sector(cpuid))
        disk.seek(SETTINGS_AT)
        disk.write(bytes([hz_log2, hz_log2 + tick_log2_s]) + name.encode())
        disk.truncate(1 << 20)
    return XML.format(name=name, vcpus=vcpus, more=more, port=CONSOLE if cpuid else SERIAL)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    print(make(Path(sys.argv[1]), sys.argv[2]), end="")
