# SPDX-License-Identifier: GPL-2.0-or-later
"""VMs with other hardware, from specs and from foreign files. The servant boots only on the machine type pc with a BIOS."""
import json
from random import Random

from ..life_steps import DISK_MIB, Add, Creating, free_name, has_room
from ..model import Model
from ..site import BRIDGE, OUTSIDE
from ..step import maybe
from ..world import UNTIDY
from .look import UntidyLook
from .world import UntidyWorld

TPM = "<tpm model='tpm-tis'><backend type='emulator' version='2.0'/></tpm>"
VMX = """config.version = "8"
virtualHW.version = "19"
displayName = "{name}"
guestOS = "debian11-64"
firmware = "{firmware}"
memSize = "64"
numvcpus = "2"
cpuid.coresPerSocket = "2"
scsi0.present = "TRUE"
scsi0.virtualDev = "pvscsi"
scsi0:0.present = "TRUE"
scsi0:0.fileName = "{disk}"
ethernet0.present = "TRUE"
ethernet0.virtualDev = "vmxnet3"
ethernet0.networkName = "VM Network"
"""
OVF = """<?xml version="1.0"?>
<Envelope xmlns="http://schemas.dmtf.org/ovf/envelope/1" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1"
 xmlns:rasd="http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2/CIM_ResourceAllocationSettingData"
 xmlns:vmw="http://www.vmware.com/schema/ovf">
<References><File ovf:id="file1" ovf:href="{disk}"/></References>
<DiskSection><Disk ovf:diskId="disk1" ovf:fileRef="file1" ovf:capacity="{mib}" ovf:capacityAllocationUnits="byte * 2^20"/></DiskSection>
<VirtualSystem ovf:id="{name}"><Name>{name}</Name><VirtualHardwareSection>
<Item><rasd:InstanceID>1</rasd:InstanceID><rasd:ResourceType>3</rasd:ResourceType><rasd:VirtualQuantity>2</rasd:VirtualQuantity></Item>
<Item><rasd:AllocationUnits>byte * 2^20</rasd:AllocationUnits><rasd:InstanceID>2</rasd:InstanceID>
 <rasd:ResourceType>4</rasd:ResourceType><rasd:VirtualQuantity>64</rasd:VirtualQuantity></Item>
<Item><rasd:InstanceID>3</rasd:InstanceID><rasd:ResourceSubType>lsilogic</rasd:ResourceSubType>
 <rasd:ResourceType>6</rasd:ResourceType></Item>
<Item><rasd:AddressOnParent>0</rasd:AddressOnParent><rasd:HostResource>ovf:/disk/disk1</rasd:HostResource>
 <rasd:InstanceID>4</rasd:InstanceID><rasd:Parent>3</rasd:Parent><rasd:ResourceType>17</rasd:ResourceType></Item>
<vmw:Config ovf:required="false" vmw:key="firmware" vmw:value="{firmware}"/>
</VirtualHardwareSection></VirtualSystem></Envelope>
"""
DESCRIPTIONS = {"vmx": VMX, "ovf": OVF}


class AddWithCores(Add):
    command, typed, weight, shapes = "a VM has several cores", "vm add", 5, {UNTIDY}

    @classmethod
    def draw(cls, chance: Random, look: UntidyLook, number: int) -> dict | None:
        args = super().draw(chance, look, number)
        return args and {**args, "has_tpm": chance.random() < 0.5}

    def define(self, world: UntidyWorld, folder: str) -> str:
        file = super().define(world, folder)
        text = world.near.here(file).read_text().replace("<vcpu current='1'>2</vcpu>",
                                                         "<vcpu>2</vcpu><cpu><topology sockets='1' cores='2' threads='1'/></cpu>")
        world.note(f"# and two cores{', and a TPM' * self.args['has_tpm']}")
        world.near.write(file, text.replace("</devices>", TPM * self.args["has_tpm"] + "</devices>").encode())
        return file


class Guestless(Creating):
    """Its disks are empty, and nothing answers its power button."""
    shapes, in_parts = {UNTIDY}, True

    @classmethod
    def draw(cls, chance: Random, look: UntidyLook, number: int) -> dict | None:
        if not has_room(look) or not all(look.is_servant(vm["name"]) for vm in look.vms.values()) and chance.random() < 0.8:
            return None
        return {"new": free_name(chance, look), "firmware": chance.choice(["bios", "uefi"]), **cls.hardware(chance)}

    @classmethod
    def hardware(cls, chance: Random) -> dict:
        raise NotImplementedError

    def judge(self, world: UntidyWorld, model: Model, before: UntidyLook, after: UntidyLook) -> None:
        super().judge(world, model, before, after)
        if bool(after.record(self.args["new"])["essence"]["loader"]) != (self.args["firmware"] == "uefi"):
            self.wrong("effect", f"its firmware is not {self.args['firmware']}")

    def learn(self, model: Model, before: UntidyLook, after: UntidyLook) -> None:
        if not before.vm(self.args["new"]) and after.vm(self.args["new"]):
            for target in after.vm(self.args["new"])["disks"]:
                model.add(after.key(self.args["new"]), target, DISK_MIB)


class FromSpec(Guestless):
    command, typed, weight = "a VM comes from a spec", "vm apply", 6

    @classmethod
    def hardware(cls, chance: Random) -> dict:
        return {"spec": {"vcpus": chance.choice([1, 2]), "tpm": chance.random() < 0.5, "nics": maybe(chance, 0.5, {"bridge": BRIDGE}),
                         "disks": [{"volume": chance.choice(["shared", "second"]), "size_mib": DISK_MIB}
                                   for _ in range(chance.randint(1, 2))],
                         "rules": {"together": maybe(chance, 0.3, "t")}}}

    def words(self, world: UntidyWorld, before: UntidyLook) -> list[str]:
        return [self.args["new"], "-"]

    def how(self) -> dict:
        spec = {**self.args["spec"], "firmware": self.args["firmware"], "memory_mib": 64, "stop_timeout_s": 1}
        return {"secret": json.dumps({"spec": spec})}


class FromForeignFile(Guestless):
    command, typed, weight, writes_files = "a VM comes from a foreign file", "vm import", 4, True

    @classmethod
    def hardware(cls, chance: Random) -> dict:
        return {"form": chance.choice(["vmx", "ovf", "vmdk", "vhdx", "vdi"]),
                "words": ["--volume", chance.choice(["shared", "second"]), "--network", BRIDGE, "--bus", "virtio",
                          "--set", "stop_timeout=1s"]}

    def words(self, world: UntidyWorld, before: UntidyLook) -> list[str]:
        site, name, firmware = world.near, self.args["new"], self.args["firmware"]
        form = "vmdk" if self.args["form"] in DESCRIPTIONS else self.args["form"]
        disk = f"foreign-{self.number}.{form}"
        site.execute(site.via, "qemu-img", "create", "-f", form, f"{OUTSIDE}/{disk}", f"{DISK_MIB}M").check_returncode()
        if form == self.args["form"]:
            return [f"{OUTSIDE}/{disk}", "--name", name, "--memory", "64M", "--firmware", firmware, *self.given]
        file, text = f"{OUTSIDE}/{name}.{self.args['form']}", DESCRIPTIONS[self.args["form"]]
        site.write(file, text.format(name=name, firmware=firmware.replace("uefi", "efi"), disk=disk, mib=DISK_MIB).encode())
        return [file, *self.given]

    def do(self, world: UntidyWorld, before: UntidyLook, with_plan: bool) -> None:
        """This kind of import has no plan, and asks no question."""
        self.answer = world.ctl("vm", "import", *self.words(world, before))
