/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests freeing an imported definition from its old host. */
#include "domain/import.h"

#include <errno.h>
#include <string.h>

#include "domain/definition.h"
#include "domain/hyperv.h"
#include "tests/unit/data.h"
#include "tests/unit/unit.h"

#define DEVICES(devices) "<domain type='kvm'><devices>" devices "</devices></domain>"

static const char *const volumes[] = { "/clusterstorage/data1" };
static const char *const machines[] = { "pc pc-i440fx-7.2 pc-q35-7.2 pc-q35-8.2 q35",
					"pc pc-q35-7.2 q35" };
static const struct import_target home = {
	.volumes = volumes,
	.volumes_n = 1,
	.machines = machines,
	.machines_n = 2,
};

static struct foreign *read_ok(const char *xml)
{
	struct foreign *foreign = NULL;
	char why[DOMAIN_WHY_SIZE] = "";

	CU_ASSERT_EQUAL_FATAL(domain_import_read(xml, strlen(xml), &foreign, why, sizeof(why)), 0);
	return foreign;
}

static struct foreign *read_shop(void)
{
	_cleanup_(buf_free) struct buf xml = { 0 };

	data_read("domain/foreign.xml", &xml);
	return read_ok(buf_str(&xml));
}

/* Each change is reported, in a line of its own. */
static void test_untied(void)
{
	static const char expected[] =
		"the definition was dumped from a running VM: its runtime values are left out (id, "
		"aliases, ptys, taps)\n"
		"security labels are left out: each node assigns its own\n"
		"the emulator /usr/libexec/qemu-kvm is left out: each node has its own\n"
		"the machine type pc-q35-rhel9.2.0 is not available on all nodes: it becomes q35, "
		"in the version that the nodes support\n"
		"its CPU and NUMA pinning is left out\n"
		"its cgroup on the source host is left out\n"
		"the CPU model Skylake-Server-IBRS is left out: the VM gets a model that all nodes "
		"support (to choose another: clusterctl vm set NAME cpu=...)\n"
		"its custom QEMU options are left out (<qemu:commandline>): the cluster cannot "
		"know what they require of a node\n"
		"a pci device of the host (<hostdev>) is left out\n"
		"its socket to the host (<vsock>) is left out: other nodes may not support it\n"
		"the log file of its <serial> is left out\n"
		"its <serial> was connected to /var/log/shop.log, and is now disconnected\n"
		"its display listens on libvirt's default address instead of 192.0.2.17, an "
		"address of the source host\n"
		"its display no longer uses port 5907, which may be in use on a node: it gets a "
		"free port\n"
		"/home/admin/rhel-9.2.iso is ejected from drive sda: it is not on a volume\n"
		"the contents of its TPM are not imported: if the guest uses disk encryption, have "
		"the recovery key ready\n";
	_cleanup_(domain_import_freep) struct foreign *foreign = read_shop();
	_cleanup_(buf_free) struct buf said = { 0 }, again = { 0 };

	CU_ASSERT_TRUE(domain_import_loses_tpm(foreign));
	domain_import_adapt(foreign, &home, &said);
	CU_ASSERT_STRING_EQUAL(buf_str(&said), expected);
	if (strcmp(buf_str(&said), expected) != 0)
		printf("%s", buf_str(&said));
	CU_ASSERT_FALSE(domain_import_loses_tpm(foreign));

	/* A corrected definition needs no second correction. */
	domain_import_adapt(foreign, &home, &again);
	CU_ASSERT_STRING_EQUAL(buf_str(&again), "");
}

/* The definition that the cluster takes: all of the guest's own, nothing of the host's. */
static void test_result(void)
{
	static const char *const gone[] = {
		"qemu-kvm",  "rhel9.2.0",    "Skylake",         "cpuset",   "nodeset", "/shops",
		"seclabel",  "5907",         "shop.log",        "hostdev",  "fw_cfg",  "eno1",
		"writeback", "backingStore", "/usr/share/edk2", "/var/lib",
	};
	static const char *const kept[] = {
		"<uuid>c7a5fdbd-edaf-9455-926a-d65c16db1809</uuid>",
		"libosinfo",
		"52:54:00:6b:3c:58",
		"cores=\"2\"",
		"org.qemu.guest_agent.0",
		"passwd=\"secret\"",
		"bridge=\"br0\"",
		"persistent_state=\"yes\"",
		"<loader secure=\"yes\"/>",
		"<name>shop2</name>",
	};
	static const struct domain_rules rules = { .volumes = volumes, .volumes_n = 1 };
	_cleanup_(domain_import_freep) struct foreign *foreign = read_shop();
	_cleanup_(buf_free) struct buf said = { 0 }, xml = { 0 };
	_cleanup_(domain_freep) struct domain *domain = NULL;
	char why[DOMAIN_WHY_SIZE] = "";

	domain_import_rename(foreign, "shop2");
	domain_import_set_bridge(foreign, "br0");
	domain_import_adapt(foreign, &home, &said);
	domain_import_move_disk(foreign, "vda", "/clusterstorage/data1/shop2/vda.raw", "raw");
	domain_import_move_disk(foreign, "vdd", "/clusterstorage/data1/shop2/vdd.raw", "raw");
	domain_import_move_nvram(foreign, "/clusterstorage/data1/shop2/nvram.raw", false);
	domain_import_write(foreign, &xml);
	for (size_t i = 0; i < ARRAY_SIZE(gone); i++)
		if (strstr(buf_str(&xml), gone[i]))
			CU_FAIL(gone[i]);
	for (size_t i = 0; i < ARRAY_SIZE(kept); i++)
		if (!strstr(buf_str(&xml), kept[i]))
			CU_FAIL(kept[i]);
	CU_ASSERT_EQUAL(domain_read(buf_str(&xml), xml.len, &rules, &domain, why, sizeof(why)), 0);
	CU_ASSERT_STRING_EQUAL(why, "");
	CU_ASSERT_EQUAL_FATAL(domain_essence(domain)->n_disks, 5);
	CU_ASSERT_STRING_EQUAL(domain_essence(domain)->cpu, "");
}

/* On a volume, on the network, and in a drive: those stay. */
static void test_stray_disks(void)
{
	_cleanup_(domain_import_freep) struct foreign *foreign = read_shop();
	struct import_disk disk;
	size_t at = 0;

	CU_ASSERT_TRUE_FATAL(domain_import_stray_disk(foreign, &home, &at, &disk));
	CU_ASSERT_STRING_EQUAL(disk.target, "vda");
	CU_ASSERT_STRING_EQUAL(disk.path, "/var/lib/libvirt/images/shop.qcow2");
	CU_ASSERT_STRING_EQUAL(disk.format, "qcow2");
	CU_ASSERT_TRUE_FATAL(domain_import_stray_disk(foreign, &home, &at, &disk));
	CU_ASSERT_STRING_EQUAL(disk.target, "vdd");
	CU_ASSERT_STRING_EQUAL(disk.path, "");
	CU_ASSERT_FALSE(domain_import_stray_disk(foreign, &home, &at, &disk));
}

static void test_nvram(void)
{
	static const struct {
		const char *os, *stray;
	} cases[] = {
		{ "<os><type>hvm</type></os>", NULL },
		{ "<os firmware='efi'><type>hvm</type></os>", "" },
		{ "<os><nvram>/var/x.fd</nvram></os>", "/var/x.fd" },
		{ "<os><nvram type='file'><source file='/var/x.fd'/></nvram></os>", "/var/x.fd" },
		{ "<os><nvram>/clusterstorage/data1/x.fd</nvram></os>", NULL },
		{ "<os firmware='efi'><loader stateless='yes'/></os>", NULL },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf xml = { 0 };
		_cleanup_(domain_import_freep) struct foreign *foreign = NULL;
		const char *stray;

		buf_printf(&xml, "<domain type='kvm'>%s</domain>", cases[i].os);
		foreign = read_ok(buf_str(&xml));
		stray = domain_import_stray_nvram(foreign, &home);
		CU_ASSERT_EQUAL(stray == NULL, cases[i].stray == NULL);
		if (stray && cases[i].stray)
			CU_ASSERT_STRING_EQUAL(stray, cases[i].stray);
	}
}

/* Copied variables go with the firmware that they are for. */
static void test_nvram_moves(void)
{
	static const char os[] =
		"<domain type='kvm'><os><type>hvm</type><loader type='pflash'>/fw.fd</loader>"
		"<nvram>/var/x.fd</nvram></os></domain>";
	_cleanup_(domain_import_freep) struct foreign *kept = read_ok(os), *fresh = read_ok(os);
	_cleanup_(buf_free) struct buf kept_xml = { 0 }, fresh_xml = { 0 };

	CU_ASSERT_STRING_EQUAL(domain_import_loader(kept), "/fw.fd");
	domain_import_move_nvram(kept, "/v/x", true);
	domain_import_write(kept, &kept_xml);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&kept_xml), "/fw.fd"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&kept_xml), "<nvram>/v/x</nvram>"));
	domain_import_move_nvram(fresh, "/v/x", false);
	domain_import_write(fresh, &fresh_xml);
	CU_ASSERT_PTR_NULL(strstr(buf_str(&fresh_xml), "/fw.fd"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&fresh_xml), "<os firmware=\"efi\">"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&fresh_xml), "enabled=\"no\" name=\"secure-boot\""));
}

/* As virt-v2v writes one; what a definition says of its own clock stays. */
static void test_windows(void)
{
	_cleanup_(domain_import_freep) struct foreign *bare = read_ok(DEVICES(""));
	_cleanup_(domain_import_freep) struct foreign *told = read_ok(
		"<domain type='kvm'><features><acpi/><hyperv mode='passthrough'/></features>"
		"<clock offset='utc'/></domain>");
	_cleanup_(buf_free) struct buf bare_xml = { 0 }, told_xml = { 0 };

	domain_import_suit_windows(bare);
	domain_import_write(bare, &bare_xml);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&bare_xml), "<clock offset=\"localtime\">"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&bare_xml), "<stimer state=\"on\"/>"));
	domain_import_suit_windows(told);
	domain_import_emulate(told);
	domain_import_write(told, &told_xml);
	CU_ASSERT_PTR_NULL(strstr(buf_str(&told_xml), "localtime"));
	CU_ASSERT_PTR_NULL(strstr(buf_str(&told_xml), "stimer"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&told_xml), "<domain type=\"qemu\">"));
}

/* virt-v2v 2.6 writes a clock without timers, and QEMU wants that of Hyper-V for stimer. */
static void test_timers(void)
{
	_cleanup_(domain_import_freep) struct foreign *foreign = read_ok(
		"<domain type='kvm'><clock offset='utc'><timer name='hpet' present='yes'/></clock>"
		"</domain>");
	_cleanup_(buf_free) struct buf xml = { 0 };

	domain_import_suit_windows(foreign);
	domain_import_write(foreign, &xml);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&xml), "name=\"hypervclock\" present=\"yes\""));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&xml), "name=\"rtc\""));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&xml), "offset=\"utc\""));
	CU_ASSERT_PTR_NULL(strstr(buf_str(&xml), "present=\"no\""));
	CU_ASSERT_PTR_NULL(hyperv_migration_obstacle(buf_str(&xml)));
	CU_ASSERT_PTR_NOT_NULL(hyperv_migration_obstacle(
		"<domain><features><hyperv mode='passthrough'/></features></domain>"));
	CU_ASSERT_PTR_NOT_NULL(hyperv_migration_obstacle(
		"<domain><features><hyperv><reenlightenment state='on'/></hyperv></features>"
		"</domain>"));
}

static void test_too_deep(void)
{
	_cleanup_(buf_free) struct buf xml = { 0 };
	struct foreign *foreign = NULL;
	char why[DOMAIN_WHY_SIZE] = "";

	for (int i = 0; i < 300; i++)
		buf_append_str(&xml, "<domain>");
	CU_ASSERT(domain_import_read(buf_str(&xml), xml.len, &foreign, why, sizeof(why)) < 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "at most 256 elements"));
}

/* A definition that needs no change stays, without a remark. */
static void test_left_alone(void)
{
	static const char *const cases[] = {
		"<domain/>",
		"<domain type='kvm'><os><type machine='pc-q35-7.2'>hvm</type></os></domain>",
		"<domain type='kvm'><os><type machine='q35'>hvm</type></os></domain>",
		"<domain type='kvm'><cpu mode='host-passthrough'/></domain>",
		"<domain><cpu><topology sockets='1' cores='2' threads='1'/></cpu></domain>",
		DEVICES("<graphics type='vnc' autoport='yes' listen='0.0.0.0'/>"),
		DEVICES("<serial type='pty'/>"),
		DEVICES("<disk type='file' device='cdrom'><target dev='sda'/></disk>"),
		DEVICES("<disk device='cdrom'><source file='/clusterstorage/data1/a.iso'/></disk>"),
		DEVICES("<tpm><backend type='emulator' persistent_state='yes'/></tpm>"),
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(domain_import_freep) struct foreign *foreign = read_ok(cases[i]);
		_cleanup_(buf_free) struct buf said = { 0 }, before = { 0 }, after = { 0 };

		domain_import_write(foreign, &before);
		domain_import_adapt(foreign, &home, &said);
		domain_import_write(foreign, &after);
		CU_ASSERT_STRING_EQUAL(buf_str(&said), "");
		CU_ASSERT_STRING_EQUAL(buf_str(&after), buf_str(&before));
	}
}

/* Each host-specific item, alone in a definition, and the line that says what became of it. */
static void test_elsewhere(void)
{
	static const struct {
		const char *xml, *said, *gone, *there;
	} cases[] = {
		{ DEVICES("<watchdog model='itco' action='reset'/>"),
		  "(itco) is left out", "itco" },
		{ DEVICES("<watchdog model='itco' action='none'/>"),
		  "uses the default action, reset, instead of none", "itco" },
		{ DEVICES("<interface type='user'><filterref filter='vdsm-x'/></interface>"),
		  "the network filter vdsm-x of its network card", "filterref" },
		{ DEVICES("<interface><filterref filter='clean-traffic'/></interface>"), "", NULL,
		  "clean-traffic" },
		{ "<domain><launchSecurity type='sev'/></domain>", "its memory is encrypted", NULL,
		  "type=\"sev\"" },
		{ DEVICES("<interface type='user'><script path='/etc/ifup'/></interface>"),
		  "the script /etc/ifup", "script" },
		{ DEVICES("<graphics type='vnc'><listen type='network' "
			  "network='mgmt'/></graphics>"),
		  "instead of the source host's network mgmt", "listen" },
		{ DEVICES("<graphics type='sdl' display=':0'/>"), "now uses VNC", ":0",
		  "autoport=\"yes\"" },
		{ DEVICES("<graphics type='spice'><gl enable='yes' "
			  "rendernode='/dev/dri/x'/></graphics>"),
		  "no longer uses the source host's graphics card", "dri" },
		{ DEVICES("<audio id='1' type='pulseaudio'/>"), "pulseaudio on the source host",
		  "pulse", "type=\"none\"" },
		{ DEVICES("<filesystem><source dir='/home/x'/></filesystem>"), "directory /home/x",
		  "filesystem" },
		{ DEVICES("<rng><backend "
			  "model='random'>/dev/hwrng</backend></rng>"), "/dev/urandom",
		  "hwrng", "/dev/urandom" },
		{ DEVICES("<disk><source><auth><secret uuid='7'/></auth></source><target "
			  "dev='vdb'/>"
			  "</disk>"), "its disk vdb needs the secret 7" },
		{ "<domain><vcpu placement='auto'>2</vcpu></domain>", "numad", "auto" },
		{ "<domain><memoryBacking><hugepages/></memoryBacking></domain>", "huge pages: no "
										  "node",
		  "memoryBacking" },
		{ "<domain><clock><timer name='tsc' frequency='9'/></clock></domain>",
		  "TSC frequency", "frequency" },
		{ "<domain><blkiotune><device><path>/dev/sda</path></device></blkiotune></domain>",
		  "refer to disks or caches", "sda" },
		{ "<domain><cpu mode='custom'><model>Haswell</model><cache mode='passthrough'/>"
		  "</cpu></domain>", "the CPU model Haswell is left out", "cache" },
		{ "<domain><os><type machine='rhel6.6.0'/></os></domain>", "it becomes pc", "rhel",
		  "machine=\"pc\"" },
		{ "<domain><os><type machine='pc-0.12'/></os></domain>", "it becomes pc", "0.12" },
		{ "<domain><os><type machine='ubuntu-q35'/></os></domain>", "it becomes "
									    "q35", "ubuntu" },
		{ "<domain><os><type machine='pc-i440fx-jammy-hpb'/></os></domain>", "it becomes "
										     "pc",
		  "jammy" },
		{ DEVICES("<disk><encryption><secret uuid='8'/></encryption><target dev='vdb'/>"
			  "</disk>"), "its disk vdb needs the secret 8" },
		{ DEVICES("<disk><source><auth><secret uuid='7'/></auth><encryption>"
			  "<secret uuid='8'/></encryption></source></disk>"), "the secret 8" },
		{ DEVICES("<graphics type='spice' defaultMode='secure'/>"),
		  "no longer requires TLS",
		  "secure" },
		{ DEVICES("<graphics type='spice' passwd='x'><channel name='main' mode='secure'/>"
			  "<channel name='inputs' mode='secure'/></graphics>"),
		  "no longer requires TLS", "channel", "passwd=\"x\"" },
		{ DEVICES("<graphics type='spice' tlsPort='5901'/>"), "no longer requires TLS",
		  "tlsPort", "autoport=\"yes\"" },
		{ DEVICES("<graphics type='spice' autoport='yes' tlsPort='-1' listen='::'/>"), "",
		  "tlsPort", "listen" },
		{ DEVICES("<graphics type='vnc' passwd='x' passwdValidTo='1970-01-01T00:00:01'/>"),
		  "its expired display password", "passwd" },
		{ DEVICES("<graphics type='vnc' passwd='*****' passwdValidTo='2018-01-01T00:00:01'>"
			  "<listen type='address' address='0.0.0.0'/></graphics>"),
		  "instead of all addresses", "listen" },
		{ DEVICES("<graphics type='vnc' passwd='x' passwdValidTo='2099-01-01T00:00:01'/>"),
		  "expires at 2099", NULL, "passwd=\"x\"" },
		{ "<domain><os><type arch='i686'/></os></domain>", "from i686 to x86_64", "i686",
		  "arch=\"x86_64\"" },
		{ "<domain><os firmware='efi'><type arch='i686'/></os></domain>", "", NULL,
		  "i686" },
		{ DEVICES("<sound model='virtio'/><sound model='ich9'/>"), "sound card (virtio)",
		  "virtio", "ich9" },
		{ "<domain><features><hyperv><xmm_input state='on'/><emsr_bitmap state='on'/>"
		  "<avic state='on'/></hyperv></features></domain>", "Hyper-V feature xmm_input",
		  "emsr_bitmap", "avic" },
		{ "<domain><os><type machine=''/></os></domain>", "", "machine" },
		{ "<domain><features><hyperv mode='passthrough'/></features></domain>",
		  "prevents migration", "passthrough", "hypervclock" },
		{ "<domain><features><hyperv><reenlightenment state='on'/><ipi state='on'/>"
		  "</hyperv></features><clock><timer name='tsc' frequency='9'/></clock></domain>",
		  "reenlightenment is left out", "reenlightenment", "ipi" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(domain_import_freep) struct foreign *foreign = read_ok(cases[i].xml);
		_cleanup_(buf_free) struct buf said = { 0 }, xml = { 0 };

		domain_import_adapt(foreign, &home, &said);
		domain_import_write(foreign, &xml);
		if (!strstr(buf_str(&said), cases[i].said) || (!*cases[i].said && said.len) ||
		    (cases[i].gone && strstr(buf_str(&xml), cases[i].gone)) ||
		    (cases[i].there && !strstr(buf_str(&xml), cases[i].there))) {
			printf("\n%s\n%s%s", cases[i].xml, buf_str(&said), buf_str(&xml));
			CU_FAIL("it became something else");
		}
	}
}

/* Files, sockets and addresses of that host: without them the guest would not start on a node. */
static void test_host_files(void)
{
	static const struct {
		const char *xml, *said, *gone; /* gone: no longer in it */
	} cases[] = {
		{ "<domain><os><acpi><table type='slic'>/srv/slic.bin</table></acpi></os></domain>",
		  "its ACPI table /srv/slic.bin, a file on the source host, is left out: if it "
		  "holds the Windows licence, put the file on a volume\n",
		  "acpi" },
		{ "<domain><os><acpi><table type='slic'>/clusterstorage/data1/s</table></acpi></os>"
		  "</domain>", "", NULL },
		{ "<domain><os><loader type='rom'>/usr/lib/xen/boot/hvmloader</loader></os>"
		  "</domain>",
		  "its BIOS /usr/lib/xen/boot/hvmloader is left out: each node provides its own\n",
		  "loader" },
		{ "<domain><os><loader>/usr/share/ovmf/OVMF.fd</loader></os></domain>",
		  "its UEFI firmware /usr/share/ovmf/OVMF.fd is left out: each node provides its "
		  "own\n", "OVMF" },
		{ DEVICES("<interface type='user'><rom file='/usr/share/gpxe/a.rom'/></interface>"),
		  "the ROM /usr/share/gpxe/a.rom of its <interface> is left out: the device gets "
		  "QEMU's own\n", "rom" },
		{ DEVICES("<interface type='user'><rom enabled='no'/></interface>"), "", NULL },
		{ DEVICES("<graphics type='vnc' socket='/home/a/s'><listen type='socket' "
			  "socket='/home/a/s'/></graphics>"),
		  "its display socket /home/a/s is replaced by libvirt's default path on each "
		  "node\n",
		  "/home" },
		{ DEVICES("<lease><lockspace>a</lockspace></lease><lease><key>b</key></lease>"),
		  "its leases (<lease>) are left out: the cluster ensures that the VM runs on only "
		  "one node\n", "lease" },
		{ DEVICES("<serial type='tcp'><source mode='bind' host='192.0.2.7' service='2445'/>"
			  "<protocol type='telnet'/></serial>"),
		  "its <serial> listened on 192.0.2.7, an address of the source host, and is now "
		  "disconnected\n", "protocol" },
		{ DEVICES("<serial type='tcp'><source mode='bind' host='127.0.0.1' service='1'/>"
			  "</serial>"), "", NULL },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(domain_import_freep) struct foreign *foreign = read_ok(cases[i].xml);
		_cleanup_(buf_free) struct buf said = { 0 }, before = { 0 }, xml = { 0 };

		domain_import_write(foreign, &before);
		domain_import_adapt(foreign, &home, &said);
		domain_import_write(foreign, &xml);
		CU_ASSERT_STRING_EQUAL(buf_str(&said), cases[i].said);
		if (cases[i].gone) {
			CU_ASSERT_PTR_NULL(strstr(buf_str(&xml), cases[i].gone));
		} else {
			CU_ASSERT_STRING_EQUAL(buf_str(&xml), buf_str(&before));
		}
	}
}

/* The kernel that a host starts it with is no matter of any node. */
static void test_kernel(void)
{
	_cleanup_(domain_import_freep) struct foreign *there =
		read_ok("<domain><os><kernel>/clusterstorage/data1/vmlinuz</kernel></os></domain>");
	_cleanup_(domain_import_freep) struct foreign *away =
		read_ok("<domain><os><kernel>/boot/vmlinuz</kernel></os></domain>");

	CU_ASSERT_STRING_EQUAL(domain_import_stray_kernel(there, &home), "");
	CU_ASSERT_STRING_EQUAL(domain_import_stray_kernel(away, &home), "/boot/vmlinuz");
}

/* A problem that no line can mend is reported before anything is copied. */
static void test_checked(void)
{
	static const struct {
		const char *os, *why;
	} cases[] = {
		{ "<type arch='x86_64' machine='pc-q35-8.2'>hvm</type>", "" },
		{ "<type>hvm</type>", "" },
		{ "<type arch='aarch64' machine='virt-6.2'>hvm</type>",
		  "the VM has the machine type virt-6.2 for the architecture aarch64, which no "
		  "node supports" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf xml = { 0 }, why = { 0 };
		_cleanup_(domain_import_freep) struct foreign *foreign = NULL;
		int r;

		buf_printf(&xml, "<domain type='kvm'><os>%s</os></domain>", cases[i].os);
		foreign = read_ok(buf_str(&xml));
		r = domain_import_check(foreign, &home, &why);
		CU_ASSERT_EQUAL(r, *cases[i].why ? -EINVAL : 0);
		CU_ASSERT_STRING_EQUAL(buf_str(&why), cases[i].why);
	}
}

#define VDA(inside) DEVICES("<disk type='file'>" inside "<target dev='vda'/></disk>")
#define SOURCE(inside) "<source file='/old'>" inside "</source>"
#define RAW "<driver type='raw'/>"
#define QCOW2 "<driver type='qcow2'/>"
#define LUKS "<encryption format='luks'><secret uuid='7'/></encryption>"
#define SLICE "<slices><slice type='storage' offset='512' size='1024'/></slices>"

/* No guest gets ciphertext, or more of a file than it had. */
static void test_wrapped(void)
{
	static const struct {
		const char *xml, *format, *why, *kept;
	} cases[] = {
		{ VDA(RAW SOURCE(LUKS)), NULL, NULL, "<secret uuid=\"7\"/>" },
		{ VDA(RAW SOURCE("") LUKS), "raw", NULL, "<secret uuid=\"7\"/>" },
		{ VDA(SOURCE(SLICE)), NULL, NULL, "offset=\"512\" size=\"1024\"" },
		{ VDA(RAW SOURCE(LUKS)), "qcow2", "vda is encrypted (<encryption>), which only" },
		{ VDA(RAW SOURCE("") LUKS), "qcow2", "omit --format" },
		{ VDA(RAW SOURCE(SLICE)), "qcow2", "vda is a part of a file" },
		{ VDA(RAW SOURCE("") "<shareable/>"), "qcow2", "vda is shared" },
		{ VDA(QCOW2 SOURCE(SLICE)), "raw", "only for a single raw file" },
		{ VDA(QCOW2 SOURCE(LUKS)), NULL, "only for a single raw file" },
		{ VDA(QCOW2 SOURCE("") "<backingStore><backingStore>" SOURCE(LUKS)
		      "</backingStore></backingStore>"), NULL, "has a backing file that is encr" },
		{ VDA(QCOW2 SOURCE("<dataStore>" SOURCE(SLICE) "</dataStore>")), NULL,
		  "has a backing file" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(domain_import_freep) struct foreign *foreign = read_ok(cases[i].xml);
		_cleanup_(buf_free) struct buf why = { 0 }, xml = { 0 };
		int r = domain_import_check_copy(foreign, "vda", cases[i].format, &why);
		struct import_disk disk;
		size_t at = 0;

		CU_ASSERT_EQUAL(r, cases[i].why ? -EINVAL : 0);
		if (cases[i].why) {
			CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&why), cases[i].why));
			continue;
		}
		CU_ASSERT_TRUE_FATAL(domain_import_stray_disk(foreign, &home, &at, &disk));
		CU_ASSERT_STRING_EQUAL(disk.format, "raw");
		domain_import_move_disk(foreign, "vda", "/new", "raw");
		domain_import_write(foreign, &xml);
		CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&xml), cases[i].kept));
		CU_ASSERT_PTR_NULL(strstr(buf_str(&xml), "/old"));
	}
}

#define LUN DEVICES("<disk type='block' device='lun' sgio='filtered' rawio='yes'>" \
		    "<source dev='/dev/x'><reservations managed='yes'/></source>" \
		    "<target dev='vda'/></disk>")
#define TUNED VDA("<driver type='qcow2' discard_no_unref='on'><metadata_cache/></driver>")

/* libvirt refuses a file that is a LUN, and a raw one with settings for qcow2. */
static void test_copy_suits(void)
{
	static const struct {
		const char *xml, *format, *said, *there, *gone[3];
	} cases[] = {
		{ LUN, "raw", "vda was a LUN", "device=\"disk\"", { "sgio", "rawio", "reserv" } },
		{ TUNED, "raw", "qcow2 settings", "\"raw\"", { "metadata_cache", "unref" } },
		{ TUNED, "qcow2", "", "metadata_cache" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(domain_import_freep) struct foreign *foreign = read_ok(cases[i].xml);
		_cleanup_(buf_free) struct buf said = { 0 }, xml = { 0 };

		domain_import_suit_copy(foreign, "vda", cases[i].format, &said);
		domain_import_move_disk(foreign, "vda", "/new", cases[i].format);
		domain_import_write(foreign, &xml);
		CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&said), cases[i].said));
		CU_ASSERT_EQUAL(said.len == 0, !*cases[i].said);
		CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&xml), cases[i].there));
		for (size_t j = 0; j < ARRAY_SIZE(cases[i].gone) && cases[i].gone[j]; j++)
			CU_ASSERT_PTR_NULL(strstr(buf_str(&xml), cases[i].gone[j]));
	}
}

static void test_refused(void)
{
	struct foreign *foreign = NULL;
	char why[DOMAIN_WHY_SIZE] = "";

	CU_ASSERT_EQUAL(domain_import_read("<network/>", 10, &foreign, why, sizeof(why)), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "not <domain>"));
	CU_ASSERT_PTR_NULL(foreign);
}

/* The firmware's system information repeats the uuid, and libvirt wants both alike. */
static void test_identity(void)
{
	static const char xml[] =
		"<domain type='kvm'><name>a</name><uuid>34124d56-7856-bc9a-def0-123456789abc</uuid>"
		"<sysinfo type='smbios'><system><entry name='serial'>S1</entry><entry name='uuid'>"
		"34124d56-7856-bc9a-def0-123456789abc</entry></system></sysinfo><devices>"
		"<interface type='bridge'><mac address='52:54:00:00:00:01'/><source bridge='br0'/>"
		"</interface></devices></domain>";
	_cleanup_(domain_import_freep) struct foreign *foreign = read_ok(xml);
	_cleanup_(buf_free) struct buf out = { 0 };
	struct import_nic nic;
	size_t at = 0;

	CU_ASSERT_STRING_EQUAL(domain_import_uuid(foreign), "34124d56-7856-bc9a-def0-123456789abc");
	CU_ASSERT_TRUE(domain_import_next_nic(foreign, &at, &nic));
	CU_ASSERT_STRING_EQUAL(nic.mac, "52:54:00:00:00:01");
	domain_import_set_uuid(foreign, "");
	domain_import_set_mac(foreign, 0, "");
	domain_import_write(foreign, &out);
	CU_ASSERT_PTR_NULL(strstr(buf_str(&out), "34124d56"));
	CU_ASSERT_PTR_NULL(strstr(buf_str(&out), "52:54:00"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&out), "S1"));
}

UNIT_MAIN("domain/import", { "timers", test_timers }, { "too deep", test_too_deep },
	  { "identity", test_identity },
	  { "untied", test_untied }, { "result", test_result },
	  { "stray disks", test_stray_disks }, { "nvram", test_nvram },
	  { "nvram moves", test_nvram_moves }, { "windows", test_windows },
	  { "left alone", test_left_alone }, { "elsewhere", test_elsewhere },
	  { "checked", test_checked }, { "host files", test_host_files },
	  { "kernel", test_kernel },
	  { "wrapped disks", test_wrapped },
	  { "copy suits", test_copy_suits },
	  { "refused", test_refused })
