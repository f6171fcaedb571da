/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a definition from outside keeps its machine, and gets nothing of the host. */
#include "domain/allowed.h"

#include <string.h>

#include "base/mem.h"
#include "domain/compare.h"
#include "domain/device/medium.h"
#include "domain/device/tpm.h"
#include "domain/import.h"
#include "domain/template.h"
#include "tests/unit/data.h"
#include "tests/unit/unit.h"

#define DEVICES(devices) "<devices>" devices "</devices>"
#define OS(parts) "<os><type>hvm</type>" parts "</os>"
#define DISK(attributes, parts) DEVICES("<disk " attributes ">" parts "<target dev='vda'/></disk>")
#define CARD(parts) DEVICES("<interface type='bridge'><source bridge='br0'/>" parts "</interface>")
#define FW_CFG(name, value)                                                                        \
	"<sysinfo type='fwcfg'><entry name='" name "'>" value "</entry></sysinfo>"
#define UDP(source) DEVICES("<serial type='udp'><source " source "/></serial>")
#define SERVER(protocol, host)                                                                     \
	DISK("type='network'", "<source protocol='" protocol "' name='HOST'>" host "</source>")

static const char *const volumes[] = { "/v" };

static bool is_not_of_host(void *context, enum allowed_use use, const char *path)
{
	return !strstr(path, "HOST");
}

static void filter(const char *xml, struct buf *out, struct buf *refused)
{
	const struct allowed_terms terms = { volumes, 1, is_not_of_host };

	CU_ASSERT_EQUAL(allowed_filter(xml, &terms, out, refused), 0);
}

static void filter_parts(const char *parts, struct buf *out, struct buf *refused)
{
	_cleanup_(freep) char *xml = mem_printf(
		"<domain type='kvm' xmlns:q='urn:q'><name>a</name><uuid>7</uuid>%s</domain>",
		parts);

	filter(xml, out, refused);
}

static void test_nothing_of_the_host(void)
{
	static const char *const cases[] = {
		"<bootloader>/HOST</bootloader>",
		"<sysinfo type='fwcfg'><entry name='opt/a' file='/HOST'/></sysinfo>",
		FW_CFG("opt/a", "a,string=,file=/HOST"),
		FW_CFG("opt/a", "a<!-- -->,string=,file=/HOST"),
		FW_CFG("opt/a", "a,,<![CDATA[,string=,file=/HOST]]>"),
		FW_CFG("opt/a,file=/HOST", ""),
		"<q:capabilities><q:add capability='HOST'/></q:capabilities>",
		"<q:devices><emulator>/HOST</emulator></q:devices>",
		"<cputune><vcpusched vcpus='HOST' scheduler='fifo'/></cputune>",
		"<later path='/HOST'/>",
		OS("<kernel>/HOST</kernel><cmdline>HOST</cmdline>"),
		OS("<kernel>/v/k</kernel><initrd>/HOST</initrd>"),
		OS("<kernel>/v/k</kernel><initrd>/v/i<a/>/../../HOST</initrd>"),
		OS("<kernel>/v/k</kernel><dtb>/HOST</dtb>"),
		OS("<loader type='pflash'>/usr/share/OVMF/../../../HOST</loader>"),
		OS("<nvram template='/HOST'>/v/n</nvram>"),
		OS("<nvram>/HOST</nvram>"),
		OS("<nvram><source><cookies><cookie name='HOST'>/HOST</cookie></cookies></source>"
		   "</nvram>"),
		OS("<nvram type='block'><source dev='/HOST'/></nvram>"),
		OS("<acpi><table type='slic'>/HOST</table></acpi>"),
		OS("<acpi><table type='slic'>/usr/share/seabios/bios.bin:/HOST</table></acpi>"),
		DISK("type='block'", "<source file='/v/a' dev='/HOST'/>"),
		DISK("type='dir'", "<source dir='/HOST'/>"),
		DISK("type='volume'", "<source pool='HOST' volume='a'/>"),
		DISK("device='cdrom'", "<source file='/HOST'/>"),
		DISK("", "<source file='/v/a' q:file='/HOST'/>"),
		DISK("", "<q:source file='/HOST'/><source file='/v/a'/>"),
		DISK("", "<source file='/v/a'/><source file='/HOST'/>"),
		DISK("", "<source file='/v/a' fdgroup='HOST'/>"),
		DISK("", "<source file='/v/a'/><backingStore><source file='/v/b'/><backingStore>"
			 "<source file='/HOST'/></backingStore></backingStore>"),
		DISK("", "<source file='/v/a'><dataStore><source file='/HOST'/></dataStore>"
			 "</source>"),
		DISK("", "<source file='/v/a'><reservations managed='no'><source path='/HOST'/>"
			 "</reservations></source>"),
		SERVER("nbd", "<host transport='unix' socket='/run/a'/>"),
		SERVER("nbd", "<host name='127.1'/>"),
		SERVER("http", "<host name='::ffff:127.0.0.1'/>"),
		SERVER("ssh", "<host name='nas'/>"),
		SERVER("http", "<host name='nas'/><auth><secret type='iscsi' usage='a'/></auth>"),
		CARD("<downscript path='/HOST'/>"),
		CARD("<target dev='HOST'/>"),
		DISK("", "<source file='/v/a'/><auth><secret type='ceph' usage='HOST'/></auth>"),
		CARD("<backend tap='/HOST'/>"),
		CARD("<rom file='/HOST'/>"),
		CARD("<rom file='/usr/share/HOST/settings'/>"),
		DEVICES("<graphics type='vnc' keymap='/HOST'/>"),
		DEVICES("<interface type='ethernet'><target dev='HOST'/></interface>"),
		DEVICES("<interface type='direct'><source dev='HOST'/></interface>"),
		DEVICES("<interface type='user'><backend type='passt' logFile='/HOST'/>"
			"</interface>"),
		DEVICES("<filesystem><binary path='/HOST'/><source dir='/v/a'/></filesystem>"),
		DEVICES("<rng><backend model='random'>/HOST</backend></rng>"),
		DEVICES("<rng><backend model='egd' type='unix'><source path='/HOST'/></backend>"
			"</rng>"),
		DEVICES("<memory model='nvdimm'><source><path>/HOST</path></source></memory>"),
		DEVICES("<redirdev type='file'><source path='/HOST'/></redirdev>"),
		DEVICES("<shmem name='HOST'/>"),
		DEVICES("<channel type='unix'><target type='virtio' name='../HOST'/></channel>"),
		DEVICES("<channel type='unix'><source mode='bind' path='/HOST'/></channel>"),
		DEVICES("<serial type='tcp'><source mode='bind' service='HOST'/></serial>"),
		DEVICES("<serial type='pty'><log file='/HOST'/></serial>"),
		UDP("mode='connect' host='127.0.0.1' service='HOST'"),
		UDP("mode='connect' host='224.0.0.1' service='HOST'"),
		UDP("mode='connect' host='169.254.7.7' service='HOST'"),
		UDP("mode='connect' host='192.0.02.1' service='HOST'"),
		UDP("mode='connect' host='ff02::1' service='HOST'"),
		UDP("mode='connect' service='HOST'"),
		UDP("mode='connect' host='192.0.2.1' service='7,logfile=/HOST'"),
		UDP("host='192.0.2.1' service='7'/><source mode='bind' host='::,logfile=/HOST'"),
		DEVICES("<graphics type='spice' listen='::,x509-dir=/HOST'/>"),
		DEVICES("<graphics type='spice'><listen type='address' address='::,a=/HOST'/>"
			"</graphics>"),
		DEVICES("<tpm><backend type='external'><source path='/HOST'/></backend></tpm>"),
		DEVICES("<tpm><backend type='emulator'><source path='/HOST'/></backend></tpm>"),
		DEVICES("<graphics type='dbus' address='HOST'/>"),
		DEVICES("<audio type='file' path='/HOST'/>"),
		DEVICES("<video><model><acceleration rendernode='/HOST'/></model></video>"),
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf out = { 0 }, refused = { 0 }, again = { 0 };
		_cleanup_(buf_free) struct buf more = { 0 };

		filter_parts(cases[i], &out, &refused);
		filter(buf_str(&out), &again, &more);
		if (strstr(buf_str(&out), "HOST") || !refused.len || more.len) {
			printf("\n%s\n%s%s", cases[i], buf_str(&refused), buf_str(&out));
			CU_FAIL("it is kept, or not named");
		}
	}
}

static void test_what_stays(void)
{
	static const struct {
		const char *parts, *refused, *kept;
	} cases[] = {
		{ DISK("device='cdrom'", "<source file='/HOST'/>"),
		  "<disk device='cdrom'><source file='/HOST'/><target dev='vda'/></disk>: the "
		  "drive is empty\n", "device=\"cdrom\"" },
		{ CARD("<mac address='m'/><downscript path='/HOST'/>"),
		  "<downscript path='/HOST'/> of <interface> m\n", "br0" },
		{ OS("<loader type='pflash' readonly='no'>/usr/share/OVMF/a</loader>"),
		  "write access to the firmware /usr/share/OVMF/a\n", "readonly=\"yes\"" },
		{ OS("<loader type='pflash'>/usr/share/OVMF/a</loader>"), "", "readonly=\"yes\"" },
		{ OS("<nvram format='qcow2'>/v/n</nvram>"), "format='qcow2' of <nvram> of <os>\n",
		  "<nvram>/v/n<" },
		{ OS("<kernel>/v/k</kernel><initrd>/v/i,/a</initrd>"),
		  "<initrd>/v/i,/a</initrd> of <os>\n", "<kernel>" },
		{ DEVICES("<video><driver name='vhostuser'/></video>"),
		  "name='vhostuser' of <driver> of <video>\n", "<driver/>" },
		{ DEVICES("<graphics type='rdp' passwd='secret'/>"),
		  "<graphics type='rdp' passwd='...'/>\n", "<devices/>" },
		{ UDP("mode='connect' host='192.0.2.1' service='7'"), "", "192.0.2.1" },
		{ SERVER("iscsi", "<host name='nas'/>"), "", "nas" },
		{ FW_CFG("opt/a", "1,,2"), "", "1,,2" },
		{ DISK("", "<source dev='/v/a'><reservations managed='yes'/></source>"),
		  "<reservations managed='yes'/> of <source> of <disk> vda\n", "/v/a" },
		{ "<metadata><q:a/></metadata><metadata><m:emptied xmlns:m='" MEDIUM_NAMESPACE "'>"
		  "<drive file='/HOST'/></m:emptied></metadata>", "", "<metadata/>" },
		{ "<metadata><q:os id='x'/></metadata>", "", "q:os" },
		{ "<metadata><t:c xmlns:t='" TPM_NAMESPACE "' dir='/etc'/></metadata>", "",
		  "<metadata/>" },
		{ "<metadata><t:c xmlns:t='" TPM_NAMESPACE "' dir='/v/.clusterd/tpm/7'/>"
		  "</metadata>", "", "/v/.clusterd/tpm/7" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf out = { 0 }, refused = { 0 };

		filter_parts(cases[i].parts, &out, &refused);
		if (strcmp(buf_str(&refused), cases[i].refused) != 0 ||
		    !strstr(buf_str(&out), cases[i].kept)) {
			printf("\n%s\n%s%s", cases[i].parts, buf_str(&refused), buf_str(&out));
			CU_FAIL("it became something else");
		}
	}
}

/* Nothing but these is refused in what libvirt itself has written of ordinary guests. */
static void test_ordinary_guests(void)
{
	static const char *const files[] = { "domain/plain.live.xml", "domain/terse.live.xml",
					     "domain/firmware.live.xml", "domain/full.live.xml",
					     "domain/devices.live.xml", "domain/foreign.xml" };
	static const char *const of_host[] = { "<interface type='direct'",
					       "<disk type='volume'", "<console type='udp'",
					       "<serial type='tcp'", "<shmem" };
	static const struct import_target home;

	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		_cleanup_(buf_free) struct buf xml = { 0 }, out = { 0 }, refused = { 0 };
		_cleanup_(domain_import_freep) struct foreign *foreign = NULL;
		char why[256];

		data_read(files[i], &xml);
		CU_ASSERT_EQUAL_FATAL(
			domain_import_read(buf_str(&xml), xml.len, &foreign, why, sizeof(why)), 0);
		domain_import_adapt(foreign, &home, &out);
		buf_reset(&xml);
		domain_import_write(foreign, &xml);
		filter(buf_str(&xml), &out, &refused);
		for (const char *at = buf_str(&refused); *at; at = strchr(at, '\n') + 1) {
			bool is_expected = false;

			for (size_t k = 0; k < ARRAY_SIZE(of_host); k++)
				is_expected |= strncmp(at, of_host[k], strlen(of_host[k])) == 0;
			if (!is_expected)
				printf("\n%s: %.*s", files[i], (int)strcspn(at, "\n"), at);
			CU_ASSERT(is_expected);
		}
	}
}

static void test_new_guest(void)
{
	const struct template_disk disk = { "/v/a", "qcow2" };
	const struct vm_template spec = { .name = "a", .memory_mib = 1, .vcpus = 4, .cores = 2,
					  .kvm = true, .virtio = true, .discard = true,
					  .windows = true, .genid = true, .secure = true,
					  .nvram = "/v/n", .bridge = "br0", .cdrom = "/v/cd",
					  .disks = &disk, .disks_n = 1 };
	_cleanup_(buf_free) struct buf xml = { 0 }, out = { 0 }, lost = { 0 };

	template_write(&spec, &xml);
	filter(buf_str(&xml), &out, &lost);
	domain_compare(buf_str(&xml), buf_str(&out), COMPARE_ALL, "", &lost);
	CU_ASSERT_STRING_EQUAL(buf_str(&lost), "");
}

UNIT_MAIN("domain/allowed", { "nothing of the host", test_nothing_of_the_host },
	  { "what stays", test_what_stays }, { "ordinary guests", test_ordinary_guests },
	  { "new guest", test_new_guest })
