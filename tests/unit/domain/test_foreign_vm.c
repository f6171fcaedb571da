/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reading guests as VMware, Proxmox VE and writers of OVF describe them. */
#include "domain/foreign_vm.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "tests/unit/unit.h"

#define UNUSED "these parts of its description are not used: "

/* All that was understood, in a few lines. */
static void sum_up(const struct foreign_vm *described, struct buf *out)
{
	buf_printf(out, "%s: %" PRIu64 " MiB, %u/%u, %s %s\n", described->name,
		   described->memory_mib, described->vcpus, described->cores,
		   described->uefi ? "uefi" : described->bios ? "bios" : "?",
		   described->machine ? described->machine : "?");
	for (size_t i = 0; i < described->disks_n; i++)
		buf_printf(out, "%s %s %s%s\n", described->disks[i].label, described->disks[i].file,
			   described->disks[i].bus ? described->disks[i].bus : "?",
			   described->disks[i].packed ? " packed" : "");
	for (size_t i = 0; i < described->nics_n; i++)
		buf_printf(out, "%s on %s%s%s, %s%s\n", described->nics[i].mac,
			   described->nics[i].network, described->nics[i].vlan ? "." : "",
			   described->nics[i].vlan ? described->nics[i].vlan : "",
			   described->nics[i].model ? described->nics[i].model : "?",
			   described->nics[i].unplugged ? ", out" : "");
	for (size_t i = 0; i < described->nics_n; i++)
		if (described->nics[i].queues || described->nics[i].mtu)
			buf_printf(out, "%u queues, MTU %u\n", described->nics[i].queues,
				   described->nics[i].mtu);
	buf_append_str(out, buf_str(&described->said));
}

static void expect(int r, struct foreign_vm *described, const struct buf *why, const char *expected)
{
	_cleanup_(buf_free) struct buf sum = { 0 };

	if (r == 0)
		sum_up(described, &sum);
	else
		buf_append_str(&sum, buf_str(why));
	CU_ASSERT_STRING_EQUAL(buf_str(&sum), expected);
	if (strcmp(buf_str(&sum), expected) != 0)
		printf("\n%s", buf_str(&sum));
	foreign_vm_free(described);
}

static void test_vmx(void)
{
	static const struct {
		const char *text, *expected;
	} cases[] = {
		{ ".encoding = \"UTF-8\"\r\n"
		  "displayName = \"Web |22one|22\"\r\n"
		  "memSize = \"8192\"\r\n"
		  "numvcpus = \"4\"\r\ncpuid.coresPerSocket = \"2\"\r\n"
		  "firmware = \"efi\"\r\nuefi.secureBoot.enabled = \"TRUE\"\r\n"
		  "scsi0:0.present = \"TRUE\"\r\nscsi0:0.fileName = \"data.vmdk\"\r\n"
		  "SCSI0:1.PRESENT = \"true\"\r\nscsi0:1.fileName = \"[ds 1] web/web.vmdk\"\r\n"
		  "scsi0:2.present = \"FALSE\"\r\nscsi0:2.fileName = \"gone.vmdk\"\r\n"
		  "bios.hddOrder = \"scsi0:1\"\r\n"
		  "ide1:0.present = \"TRUE\"\r\nide1:0.deviceType = \"cdrom-image\"\r\n"
		  "ide1:0.fileName = \"/vmfs/debian.iso\"\r\n"
		  "ethernet0.present = \"TRUE\"\r\nethernet0.networkName = \"VM Network\"\r\n"
		  "ethernet0.generatedAddress = \"00:0c:29:3b:64:ea\"\r\n"
		  "ethernet1.present = \"TRUE\"\r\nethernet1.networkName = \"Old\"\r\n"
		  "ethernet1.startConnected = \"FALSE\"\r\n",
		  "Web \"one\": 8192 MiB, 4/2, uefi ?\n"
		  "scsi0:1 [ds 1] web/web.vmdk ?\n"
		  "scsi0:0 data.vmdk ?\n"
		  "00:0c:29:3b:64:ea on VM Network, ?\n"
		  " on Old, ?, out\n"
		  "its drive ide1:0 with /vmfs/debian.iso is left out\n"
		  "secure boot is off\n"
		  "its UEFI variables are not imported: if it does not find its operating system, "
		  "select the boot loader once in the firmware menu\n"
		  UNUSED ".encoding\n" },
		{ "displayName = \"a\"\nmemsize = \"512\"\nscsi0:64.present = \"TRUE\"\n"
		  "scsi0:64.fileName = \"b.vmdk\"\n",
		  "a: 512 MiB, 1/0, bios ?\nscsi0:64 b.vmdk ?\n" },
		{ "displayName = \"a\"\nmemsize = \"512\"\n", "a: 512 MiB, 1/0, bios ?\n" },
		{ "displayName = \"a\"\nethernet0.present = \"TRUE\"\n"
		  "ethernet0.addressType = \"generated\"\n"
		  "ethernet0.address = \"00:50:56:00:00:01\"\n"
		  "ethernet0.generatedAddress = \"00:0c:29:00:00:02\"\n"
		  "sched.cpu.min = \"2000\"\nguestinfo.password = \"secret\"\n",
		  "a: 0 MiB, 1/0, bios ?\n00:0c:29:00:00:02 on , ?\n" UNUSED
		  "ethernet0.address, sched.cpu.min, guestinfo.password\n" },
		{ "checkpoint.vmState = \"a.vmss\"\n",
		  "the VM is suspended: resume it on the source host and shut it down, or its "
		  "unwritten data will be lost" },
		{ "guestOS = \"arm-debian12-64\"\n",
		  "the VM's CPU architecture is aarch64: only x86_64 can be imported" },
		{ "encryption.keySafe = \"vmware:key\"\n",
		  "the VM is encrypted: remove the encryption on the source host first" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf why = { 0 };
		struct foreign_vm described = { 0 };
		int r = foreign_vm_vmx(cases[i].text, &described, &why);

		expect(r, &described, &why, cases[i].expected);
	}
}

static void test_proxmox(void)
{
	static const struct {
		const char *text, *expected;
	} cases[] = {
		{ "#a note: scsi9\nbios: ovmf\nboot: order=ide2;scsi1;net0\ncores: 4\nsockets: 2\n"
		  "efidisk0: local-lvm:vm-100-disk-0,efitype=4m,size=4M\n"
		  "ide2: local:iso/debian.iso,media=cdrom,size=600M\nmachine: pc-q35-9.2+pve1\n"
		  "memory: 8192\nname: srv4\n"
		  "net0: virtio=BC:24:11:2E:C5:B1,bridge=vmbr0,firewall=1,tag=10\n"
		  "net1: e1000=BC:24:11:2E:C5:B2,bridge=vmbr1,link_down=1\n"
		  "scsi0: local-lvm:vm-100-disk-2,size=32G\nscsi1: local:100/vm-100-disk-1.qcow2\n"
		  "scsihw: virtio-scsi-single\nvirtio0: none\n\n[snapshot1]\nscsi5: local:x\n",
		  "srv4: 8192 MiB, 8/4, uefi q35\n"
		  "scsi1 local:100/vm-100-disk-1.qcow2 scsi\n"
		  "scsi0 local-lvm:vm-100-disk-2 scsi\n"
		  "BC:24:11:2E:C5:B1 on vmbr0.10, virtio\n"
		  "BC:24:11:2E:C5:B2 on vmbr1, e1000, out\n"
		  "its drive ide2 with local:iso/debian.iso is left out\n"
		  "its notes are left out\n"
		  "its UEFI variables are not imported: if it does not find its operating system, "
		  "select the boot loader once in the firmware menu\n"
		  UNUSED "firewall=1 of net0\n" },
		{ "memory: 64\nvirtio0: local:a\nnet0: virtio,bridge=a,queues=8,mtu=9000\n"
		  "net1: virtio,bridge=b,mtu=1\n",
		  ": 64 MiB, 1/1, bios pc\nvirtio0 local:a virtio\n on a, virtio\n on b, virtio\n"
		  "8 queues, MTU 9000\nmtu=1 of its network card on b is left out: set a value "
		  "with clusterctl vm nic set\n" },
		{ "memory: current=2048,max=4096\nprotection: 1\ncipassword: secret\n"
		  "virtio0: local:a,backup=0,size=1G,mbps=5\n",
		  ": 2048 MiB, 1/1, bios pc\nvirtio0 local:a virtio\n" UNUSED
		  "max=4096 of memory, protection, cipassword, backup=0 of virtio0, mbps=5 of "
		  "virtio0\n" },
		{ "bootdisk: sata0\nide0: local:100/a.raw\nsata0: file=local:100/b.raw,size=1G\n",
		  ": 512 MiB, 1/1, bios pc\nsata0 local:100/b.raw sata\nide0 local:100/a.raw "
		  "ide\n" },
		/* Cards as other tools write them. */
		{ "name: fw\nnet0: virtio,bridge=vmbr0,macaddr=02:11:22:33:44:55,firewall=1\n"
		  "net1: model=rtl8139,macaddr=02:11:22:33:44:66,bridge=vmbr1,trunks=210;310\n"
		  "net2: pcnet=02:11:22:33:44:77,bridge=vmbr2\n"
		  "net3: e1000-82545em=02:11:22:33:44:88,bridge=vmbr2\n",
		  "fw: 512 MiB, 1/1, bios pc\n"
		  "02:11:22:33:44:55 on vmbr0, virtio\n"
		  "02:11:22:33:44:66 on vmbr1, rtl8139\n"
		  "02:11:22:33:44:77 on vmbr2, pcnet\n"
		  "02:11:22:33:44:88 on vmbr2, e1000\n"
		  "its network card on vmbr1 gets all VLANs of the bridge, not only 210;310\n"
		  UNUSED "firewall=1 of net0\n" },
		{ "arch: aarch64\nbios: ovmf\nscsi0: local:vm-100-disk-0\n",
		  "the VM's CPU architecture is aarch64: only x86_64 can be imported" },
		{ "arch: x86_64\nname: a\n", "a: 512 MiB, 1/1, bios pc\n" },
		{ "lock: suspended\nname: a\nvmstate: local-lvm:vm-100-state-suspend\n",
		  "the VM is suspended: resume it on the source host and shut it down, or its "
		  "unwritten data will be lost" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf why = { 0 };
		struct foreign_vm described = { 0 };
		int r = foreign_vm_proxmox(cases[i].text, &described, &why);

		expect(r, &described, &why, cases[i].expected);
	}
}

#define ITEM(type, more) "<Item><rasd:ResourceType>" type "</rasd:ResourceType>" more "</Item>"
#define SIZED(attrs, n)                                                                            \
	"<Item " attrs "><ResourceType>3</ResourceType><VirtualQuantity>" n "</VirtualQuantity>"   \
	"</Item>"
#define SLOT(disk, parent, address)                                                                \
	ITEM("17", "<HostResource>/disk/" disk "</HostResource><Parent>" parent "</Parent>"        \
		   "<AddressOnParent>" address "</AddressOnParent>")
#define CONTROLLER(type, id, address)                                                              \
	ITEM(type, "<InstanceID>" id "</InstanceID><Address>" address "</Address>"                 \
		   "<ElementName>C" id "</ElementName>")
#define TWO_DISKS                                                                                  \
	"<Envelope" SPACES "><Disk diskId='1' fileRef='a'/><Disk diskId='2' fileRef='b'/>"         \
	"<VirtualSystem><Name>two</Name>" SLOT("1", "3", "0")                                      \
	ITEM("17", "<HostResource>/disk/2</HostResource><Parent>4</Parent>"                        \
		   "<InstanceID>9</InstanceID>")
#define SPACES                                                                                     \
	" xmlns:ovf='http://schemas.dmtf.org/ovf/envelope/1' xmlns:rasd='urn:r' xmlns:vmw='urn:v'" \
	" xmlns:xsi='urn:x'"

static void test_ovf(void)
{
	static const struct {
		const char *text, *expected;
	} cases[] = {
		/* As VMware writes it. */
		{ "<Envelope xmlns='http://schemas.dmtf.org/ovf/envelope/1'" SPACES "><References>"
		  "<File ovf:id='file1' ovf:href='web-disk1.vmdk'/>"
		  "<File ovf:id='file2' ovf:href='b.vmdk.gz' ovf:compression='gzip'/></References>"
		  "<DiskSection><Disk ovf:diskId='vmdisk1' ovf:fileRef='file1'/>"
		  "<Disk ovf:diskId='vmdisk2' ovf:fileRef='file2'/></DiskSection>"
		  "<VirtualSystem ovf:id='vm'><Name>web</Name><VirtualHardwareSection>"
		  ITEM("3", "<rasd:VirtualQuantity>4</rasd:VirtualQuantity>"
			    "<vmw:CoresPerSocket>2</vmw:CoresPerSocket>")
		  ITEM("4", "<rasd:AllocationUnits>byte * 2^30</rasd:AllocationUnits>"
			    "<rasd:VirtualQuantity>8</rasd:VirtualQuantity>")
		  ITEM("17", "<rasd:HostResource>ovf:/disk/vmdisk1</rasd:HostResource>")
		  ITEM("17", "<rasd:HostResource>ovf:/disk/vmdisk2</rasd:HostResource>")
		  ITEM("10", "<rasd:Connection>VM Network</rasd:Connection>")
		  "<vmw:Config vmw:key='firmware' vmw:value='efi'/>"
		  "</VirtualHardwareSection></VirtualSystem></Envelope>",
		  "web: 8192 MiB, 4/2, uefi ?\n"
		  "vmdisk1 web-disk1.vmdk ?\n"
		  "vmdisk2 b.vmdk.gz ? packed\n"
		  " on VM Network, ?\n"
		  "its UEFI variables are not imported: if it does not find its operating system, "
		  "select the boot loader once in the firmware menu\n" },
		/* The default among several sizes is taken, within its bounds. */
		{ "<Envelope><DeploymentOptionSection><Configuration id='s'/>"
		  "<Configuration id='m' default='true'/><Configuration id='l'/>"
		  "</DeploymentOptionSection><VirtualSystem><Name>fw</Name>"
		  SIZED("configuration='s'", "1") SIZED("configuration='s m'", "2")
		  SIZED("configuration='l'", "4") SIZED("bound='max'", "8")
		  "</VirtualSystem></Envelope>",
		  "fw: 0 MiB, 2/0, ? ?\n" },
		{ "<Envelope><Configuration id='s'/><Configuration id='l'/>"
		  "<VirtualSystem><Name>fw</Name>"
		  SIZED("configuration='s'", "1") SIZED("configuration='l'", "4")
		  "</VirtualSystem></Envelope>",
		  "fw: 0 MiB, 1/0, ? ?\n" },
		/* As VirtualBox has its cards. */
		{ "<Envelope" SPACES "><VirtualSystem><Name>vb</Name>"
		  ITEM("10", "<rasd:Connection>NAT</rasd:Connection>")
		  ITEM("10", "<rasd:Connection>Bridged</rasd:Connection>")
		  "<Machine><Adapter slot='2' enabled='true' MACAddress='080027A1B2C4'/>"
		  "<Adapter slot='0' enabled='true' MACAddress='080027A1B2C3'/>"
		  "<Adapter slot='1' enabled='false' MACAddress='080027000000'/></Machine>"
		  "</VirtualSystem></Envelope>",
		  "vb: 0 MiB, 0/0, ? ?\n08:00:27:a1:b2:c3 on NAT, ?\n"
		  "08:00:27:a1:b2:c4 on Bridged, ?\n" UNUSED "Adapter\n" },
		/* The parts that no reader asks for are named. */
		{ "<Envelope" SPACES "><VirtualSystem><Name>a</Name><ProductSection/><Hardware>"
		  ITEM("4", "<ElementName>RAM</ElementName><VirtualQuantity>64</VirtualQuantity>"
			    "<Reservation>64</Reservation>")
		  ITEM("15", "<ElementName>CD 1</ElementName>") ITEM("35", "")
		  "<vmw:Config vmw:key='nestedHVEnabled' vmw:value='true'/>"
		  "</Hardware></VirtualSystem></Envelope>",
		  "a: 64 MiB, 0/0, ? ?\n" UNUSED "ProductSection, Reservation of RAM, CD 1, an "
		  "item of type 35, nestedHVEnabled\n" },
		/* As oVirt does. */
		{ "<ovf:Envelope" SPACES "><References><File ovf:href='g/v' "
					 "ovf:id='v'/></References>"
		  "<Section><Disk ovf:diskId='v' ovf:fileRef='g/v' "
		  "ovf:disk-interface='VirtIO'/></Section>"
		  "<Content ovf:id='out'><Name>db</Name><BiosType>2</BiosType><Section>"
		  ITEM("3", "<rasd:num_of_sockets>2</rasd:num_of_sockets>"
			    "<rasd:cpu_per_socket>3</rasd:cpu_per_socket>")
		  ITEM("4", "<rasd:AllocationUnits>MegaBytes</rasd:AllocationUnits>"
			    "<rasd:VirtualQuantity>512</rasd:VirtualQuantity>")
		  ITEM("17", "<rasd:HostResource>g/v</rasd:HostResource>")
		  ITEM("10", "<rasd:ResourceSubType>3</rasd:ResourceSubType>"
			     "<rasd:Connection>ovirtmgmt</rasd:Connection>"
			     "<rasd:Linked>false</rasd:Linked>"
			     "<rasd:MACAddress>00:1a:4a:16:01:b0</rasd:MACAddress>")
		  "</Section></Content></ovf:Envelope>",
		  "db: 512 MiB, 6/3, bios q35\nv g/v virtio\n00:1a:4a:16:01:b0 on ovirtmgmt, "
		  "virtio, out\n" },
		/* On one controller the first number counts, and not the first line. */
		{ "<Envelope" SPACES "><File id='a' href='a.vmdk' compression='identity'/>"
		  "<File id='b' href='b.vmdk'/><File id='c' href='c.vmdk'/>"
		  "<Disk diskId='1' fileRef='a'/><Disk diskId='2' fileRef='b'/>"
		  "<Disk diskId='3' fileRef='c'/><VirtualSystem><Name>on</Name>"
		  SLOT("3", "8", "1") SLOT("1", "9", "1") SLOT("2", "9", "0")
		  "</VirtualSystem></Envelope>",
		  "on: 0 MiB, 0/0, ? ?\n3 c.vmdk ?\n2 b.vmdk ?\n1 a.vmdk ?\n" },
		/* Controllers of one kind have an order, and those of two kinds have none. */
		{ TWO_DISKS CONTROLLER("6", "3", "1") CONTROLLER("6", "4", "0")
		  "</VirtualSystem></Envelope>",
		  "two: 0 MiB, 0/0, ? ?\n2 b ?\n1 a ?\n" UNUSED "C3, C4\n" },
		{ TWO_DISKS CONTROLLER("6", "3", "1") CONTROLLER("5", "4", "0")
		  "</VirtualSystem></Envelope>",
		  "two: 0 MiB, 0/0, ? ?\n1 a ?\n2 b ?\n" UNUSED "C3, C4\n" },
		/* VMware's boot order comes before the controllers, and may begin with a card. */
		{ TWO_DISKS CONTROLLER("6", "3", "0") CONTROLLER("6", "4", "1")
		  "<vmw:BootOrderSection vmw:instanceId='7' vmw:type='net'/>"
		  "<vmw:BootOrderSection vmw:instanceId='9' vmw:type='disk'/>"
		  "</VirtualSystem></Envelope>",
		  "two: 0 MiB, 0/0, ? ?\n2 b ?\n1 a ?\n" UNUSED "C3, C4, BootOrderSection\n" },
		/* oVirt says which it boots from. */
		{ "<Envelope" SPACES "><Disk diskId='1' fileRef='a' boot='false'/>"
		  "<Disk diskId='2' fileRef='b' boot='True'/><Content><Name>ov</Name>"
		  SLOT("1", "", "") SLOT("2", "", "") "</Content></Envelope>",
		  "ov: 0 MiB, 0/0, ? ?\n2 b ?\n1 a ?\n" },
		/* A disk that holds only what differs from another. */
		{ "<Envelope" SPACES "><Disk diskId='1' fileRef='a'/>"
		  "<Disk diskId='2' fileRef='b' parentRef='1'/><VirtualSystem>" SLOT("2", "", "")
		  "</VirtualSystem></Envelope>",
		  "its disk 2 has snapshots: delete them on the source host, and export the VM "
		  "again" },
		{ "<Envelope><VirtualSystem/><VirtualSystem/></Envelope>",
		  "it describes several VMs: import the disks of each VM separately, with --name "
		  "NAME" },
		{ "<Envelope/>", "it is not an OVF description of a VM" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf why = { 0 };
		struct foreign_vm described = { 0 };
		int r = foreign_vm_ovf(cases[i].text, strlen(cases[i].text), &described, &why);

		expect(r, &described, &why, cases[i].expected);
	}
}

/* VMware writes bytes, of which a guest reads the first three fields the other way round. */
static void test_uuid(void)
{
	static const char of_vmware[] = "displayName = \"a\"\nuuid.bios = \"%s\"\n";
	static const struct {
		const char *told, *uuid;
	} cases[] = {
		{ "56 4d 12 34 56 78 9a bc-de f0 12 34 56 78 9A BC",
		  "34124d56-7856-bc9a-def0-123456789abc" },
		{ "56 4d 12 34 56 78 9a bc-de f0 12 34 56 78 9a", "" },
		{ "56 4d 12 34 56 78 9a bc-de f0 12 34 56 78 9a bc de", "" },
		{ "00 00 00 00 00 00 00 00-00 00 00 00 00 00 00 00", "" },
	};
	struct foreign_vm described = { 0 };
	struct buf why = { 0 };

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *text = mem_printf(of_vmware, cases[i].told);

		CU_ASSERT_EQUAL(foreign_vm_vmx(text, &described, &why), 0);
		CU_ASSERT_STRING_EQUAL(described.uuid, cases[i].uuid);
		foreign_vm_free(&described);
	}
	CU_ASSERT_EQUAL(foreign_vm_proxmox("name: a\nsmbios1: manufacturer=x,"
					   "uuid=564D1234-5678-9abc-def0-123456789abc\n",
					   &described, &why),
			0);
	CU_ASSERT_STRING_EQUAL(described.uuid, "564d1234-5678-9abc-def0-123456789abc");
	foreign_vm_free(&described);
	buf_free(&why);
}

UNIT_MAIN("domain/foreign_vm", { "vmx", test_vmx }, { "proxmox", test_proxmox },
	  { "ovf", test_ovf }, { "uuid", test_uuid })
