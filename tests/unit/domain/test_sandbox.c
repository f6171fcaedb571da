/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that the definition in which a backup boots reaches nothing of the host. */
#include "domain/sandbox.h"

#include <errno.h>
#include <string.h>

#include "base/mem.h"
#include "tests/unit/unit.h"

#define UUID "11111111-1111-4111-8111-111111111111"
#define DISK(target, more)                                                                         \
	"<disk type='file' device='disk'><driver name='qemu' type='raw'/>"                         \
	"<source file='/HOST/" target "'/><target dev='" target "' bus='virtio'/>" more "</disk>"

static const struct sandbox_disk vda = { "vda", "/own/0.sock" };
static const struct sandbox_files files = { &vda, 1, "/own/nvram", "/own/kernel", "/own/initrd" };

static char *definition(const char *os, const char *head, const char *devices)
{
	return mem_printf("<domain type='kvm' xmlns:q='http://libvirt.org/schemas/domain/qemu/1.0'>"
			  "<name>web1</name><uuid>" UUID "</uuid><memory unit='GiB'>2</memory>"
			  "<os><type machine='q35'>hvm</type>%s</os>%s<devices>%s</devices>"
			  "</domain>", os, head, devices);
}

/* The sandbox, or why there is none. */
static char *sandbox(const char *os, const char *head, const char *devices, int expected)
{
	_cleanup_(freep) char *xml = definition(os, head, devices);
	_cleanup_(buf_free) struct buf out = { 0 }, why = { 0 };
	int r = sandbox_write(xml, strlen(xml), &files, &out, &why);

	if (r != expected)
		fprintf(stderr, "%s\n", buf_str(&why));
	CU_ASSERT_EQUAL(r, expected);
	return buf_steal_str(r ? &why : &out);
}

static void test_nothing_of_the_host(void)
{
	static const char *const gone[] = { "HOST", "web1", UUID, "<interface", "<hostdev",
					    "<graphics", "<metadata", "<seclabel", "<tpm",
					    "shareable", "vdb", "commandline", "hugepages" };
	_cleanup_(freep) char *xml = sandbox(
		"<loader readonly='no' type='pflash'>/usr/share/OVMF/CODE.fd</loader>"
		"<nvram template='/usr/share/../HOST'>/HOST/vars</nvram><dtb>/HOST</dtb>"
		"<kernel>/HOST/k</kernel><initrd>/HOST/i</initrd>"
		"<acpi><table type='slic'>/HOST</table></acpi>",
		"<metadata><a:b xmlns:a='urn:a'/></metadata><seclabel type='none'/>"
		"<memoryBacking><hugepages/></memoryBacking><vcpu cpuset='HOST'>2</vcpu>"
		"<sysinfo type='fwcfg'><entry name='opt/a' file='/HOST'/></sysinfo>"
		"<q:commandline><q:arg value='HOST'/></q:commandline>"
		"<features><hyperv><q:relaxed state='HOST'/><vapic file='HOST'/></hyperv>"
		"</features>",
		"<emulator>/HOST/sh</emulator>"
		DISK("vda", "<shareable/><backingStore type='file'><format type='raw'/>"
			    "<source file='/HOST/base'/></backingStore>")
		DISK("vdb", "")
		"<disk type='file' device='cdrom'><source file='/HOST/cd'/>"
		"<target dev='sda' bus='sata'/><readonly/></disk>"
		"<interface type='bridge'><source bridge='HOST'/></interface>"
		"<hostdev mode='subsystem' type='usb'><source><vendor id='0x1'/>"
		"<product id='0x2'/></source></hostdev>"
		"<filesystem><source dir='/HOST'/><target dir='a'/></filesystem>"
		"<serial type='file'><source path='/HOST/log'/></serial>"
		"<channel type='unix'><source mode='connect' path='/HOST/sock'/>"
		"<target type='virtio' name='org.qemu.guest_agent.0'/></channel>"
		"<controller type='scsi' model='virtio-scsi'><rom file='/HOST'/></controller>"
		"<graphics type='vnc' port='5900'/><shmem name='HOST'/>"
		"<video><model type='virtio'><acceleration rendernode='/HOST'/></model></video>"
		"<rng model='virtio'><backend model='random'>/HOST</backend></rng>"
		"<tpm><backend type='passthrough'><device path='/HOST'/></backend></tpm>",
		0);

	for (size_t i = 0; i < ARRAY_SIZE(gone); i++)
		CU_ASSERT_PTR_NULL(strstr(xml, gone[i]));
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "<loader readonly=\"yes\""));
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "<nvram>/own/nvram<"));
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "<kernel>/own/kernel<"));
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "socket=\"/own/0.sock\""));
}

static void test_same_machine(void)
{
	static const char *const kept[] = { "machine=\"q35\"", "\"MiB\">2048<", ">EPYC<", "<smm",
					    "<serial>a&amp;b<", "order=\"1\"", "slot=\"0x07\"",
					    "tpm-crb", "guest_agent", "<genid/>", SANDBOX_UUID };
	_cleanup_(freep) char *xml = sandbox(
		"", "<genid>" UUID "</genid><cpu><model>EPYC</model></cpu>"
		    "<features><smm state='on'/></features>",
		DISK("vda", "<serial>a&amp;b</serial><boot order='1'/>"
			    "<address type='pci' slot='0x07'/>")
		"<tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm>",
		0);

	for (size_t i = 0; i < ARRAY_SIZE(kept); i++)
		CU_ASSERT_PTR_NOT_NULL(strstr(xml, kept[i]));
	CU_ASSERT_PTR_NULL(strstr(xml, "<kernel"));
}

static void test_cpu(void)
{
	_cleanup_(freep) char *none = sandbox("", "", DISK("vda", ""), 0);
	_cleanup_(freep) char *layout =
		sandbox("", "<cpu><topology sockets='1'/></cpu>", DISK("vda", ""), 0);
	_cleanup_(freep) char *own =
		sandbox("", "<cpu><model>EPYC</model></cpu>", DISK("vda", ""), 0);

	CU_ASSERT_PTR_NOT_NULL(strstr(none, "<cpu mode=\"host-model\"/>"));
	CU_ASSERT(strstr(layout, "<cpu mode=\"host-model\">") && strstr(layout, "<topology"));
	CU_ASSERT_PTR_NULL(strstr(own, "host-model"));
}

static void test_own_variables(void)
{
	_cleanup_(freep) char *xml = sandbox("<loader type='pflash'>/usr/share/a.fd</loader>", "",
					     DISK("vda", ""), 0);

	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "<nvram>/own/nvram<"));
}

static void test_refusals(void)
{
	_cleanup_(freep) char *secret = sandbox("<loader>/etc/shadow</loader>", "",
						DISK("vda", ""), -EINVAL);
	_cleanup_(freep) char *up = sandbox("<loader>/usr/share/../../etc/shadow</loader>", "",
					    DISK("vda", ""), -EINVAL);
	_cleanup_(freep) char *other = sandbox("", "", DISK("vdb", ""), -EINVAL);
	_cleanup_(freep) char *broken = sandbox("<", "", "", -EINVAL);

	CU_ASSERT_PTR_NOT_NULL(strstr(secret, "not under /usr/share"));
	CU_ASSERT_PTR_NOT_NULL(strstr(up, "not under /usr/share"));
	CU_ASSERT_PTR_NOT_NULL(strstr(other, "0 of its 1 disks"));
	CU_ASSERT(*broken);
}

static void test_needs(void)
{
	_cleanup_(freep) char *xml = definition("<kernel>/k</kernel>", "", DISK("vda", ""));
	_cleanup_(sandbox_needs_free) struct sandbox_needs needs = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };

	CU_ASSERT_EQUAL_FATAL(sandbox_read_needs(xml, strlen(xml), &needs, &why), 0);
	CU_ASSERT_EQUAL(needs.memory_mib, 2048);
	CU_ASSERT_STRING_EQUAL(needs.kernel, "/k");
	CU_ASSERT_PTR_NULL(needs.initrd);
	CU_ASSERT_FALSE(needs.has_tpm);
}

UNIT_MAIN("domain/sandbox", { "nothing of the host", test_nothing_of_the_host },
	  { "same machine", test_same_machine }, { "refusals", test_refusals },
	  { "own variables", test_own_variables }, { "needs", test_needs }, { "cpu", test_cpu })
