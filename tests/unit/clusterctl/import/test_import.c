/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm import, with a daemon that follows a script, the real qemu-img and a volume of its own. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/mem.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/import/import.h"
#include "clusterctl/vm/staging.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

#define NODE NODE_WITH(",\"uefi\":true")
#define NODE_WITH(more)                                                                            \
	"[{\"id\":1,\"name\":\"n1\",\"facts\":{\"bridges\":[\"br0\"],\"kvm\":true" more "}}]"
#define NO_VM NO("no-such", "there is no VM of that name")
#define ADDED OK("{\"text\":\"\",\"op\":0,\"record\":5}")
#define ASK(verb) "{\"do\":\"" verb "\"}"
/* Before anything is copied for a VM that gets a disk which is there: whether it is another's. */
#define WHOSE { "{\"do\":\"vm-add\",\"plan\":true}", { OK("{\"text\":\"\"}") } }
#define XML(devices)                                                                               \
	"<domain type='kvm'><name>shop</name><memory unit='MiB'>512</memory><os><type>hvm</type>"  \
	"</os><devices>" devices "</devices></domain>"

/* ---- the volume ---- */

static char *volume, *volumes;
static const char *nodes = OK(NODE);

static char *path_of(const char *name)
{
	return mem_printf("%s/%s", volume, name);
}

static bool exists(const char *name)
{
	_cleanup_(freep) char *path = path_of(name);
	struct stat st;

	return lstat(path, &st) == 0;
}

static void set_up(void)
{
	if (volume)
		return;
	fake_daemon_set_up();
	volume = mem_printf("%s/data1", fake_daemon_directory);
	volumes = mem_printf("\"last\":true,\"ok\":true,\"data\":[{\"id\":1,\"name\":\"data1\","
			     "\"driver\":\"dir\",\"target\":\"%s\"}]}",
			     volume);
	CU_ASSERT_EQUAL_FATAL(mkdir(volume, 0755), 0);
}

/* How many things there are in a directory of the volume. */
static size_t count_in(const char *name)
{
	_cleanup_(freep) char *path = path_of(name);
	DIR *list = opendir(path);
	size_t n = 0;

	while (list && readdir(list))
		n++;
	if (list)
		closedir(list);
	return n > 2 ? n - 2 : 0;
}

static int run(const char *first, ...) __attribute__((sentinel));
static int run(const char *first, ...)
{
	_cleanup_(subprocess_free) struct subprocess tool = { 0 };
	va_list args;

	va_start(args, first);
	for (const char *word = first; word; word = va_arg(args, const char *))
		argv_add(&tool.words, word);
	va_end(args);
	return subprocess_run(&tool);
}

/* An image of 1 MiB with something in it. */
static char *make_image(const char *format)
{
	_cleanup_(freep) char *raw = mem_printf("%s/source", fake_daemon_directory);
	char *path = mem_printf("%s/image.%s", fake_daemon_directory, format);
	FILE *file = fopen(raw, "we");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs("what the guest has written", file);
	CU_ASSERT_EQUAL(ftruncate(fileno(file), 1 << 20), 0);
	fclose(file);
	CU_ASSERT_EQUAL(truncate(raw, 1 << 20), 0);
	CU_ASSERT_EQUAL_FATAL(run("qemu-img", "convert", "-O", format, raw, path, NULL), 0);
	return path;
}

static bool has_tools(void)
{
	if (subprocess_is_there("qemu-img"))
		return true;
	printf("(no qemu-img here) ");
	return false;
}

/* ---- words that do not fit together ---- */

static void test_usage(void)
{
	static const struct scene scenes[] = {
		{ .line = "vm import", .exit = 2, .err = "specify what to import" },
		{ .line = "vm import a.vmdk --copy-disks data1",
		  .exit = 2,
		  .err = "--copy-disks does not apply to this import: use --volume to choose where "
			 "disk images are copied" },
		{ .line = "vm import - --volume data1",
		  .exit = 2,
		  .err = "--volume does not apply to this import: use --copy-disks VOLUME to "
			 "copy" },
		{ .line = "vm import --from n1 web1 --name web2",
		  .exit = 2,
		  .err = "--name does not apply to this import: a domain imported from a node "
			 "keeps its name" },
		{ .line = "vm import --from n1 web1 --memory 4G",
		  .exit = 2,
		  .err = "--memory does not apply to this import: a domain on a node is imported "
			 "unchanged" },
		{ .line = "vm import a.vmdk --set ha=perhaps",
		  .exit = 1,
		  .err = "ha must be yes or no" },
		{ .line = "vm import -",
		  .exit = 1,
		  .input = "<!DOCTYPE html><title>404</title>",
		  .err = "a web page, which a server may have sent instead of the file" },
		{ .line = "vm import -",
		  .exit = 1,
		  .input = "SHA256 (web1.qcow2) = 0123",
		  .err = "it is a text file, not a disk image: \"SHA256 (web1.qcow2) = 0123\"" },
		{ .line = "vm import - x.vmdk",
		  .exit = 2,
		  .input = XML(""),
		  .err = "import it without other files" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

/* Asks the two questions of each import, then plays what is expected. */
static void scenario(const char *line, const char *input, int exit, const char *out,
		     const char *err, const struct exchange *more)
{
	struct scene scene = { .line = line,
			       .input = input,
			       .exit = exit,
			       .out = out,
			       .err = err,
			       .script = { { ASK("volumes"), { volumes } },
					   { ASK("nodes"), { nodes } } } };

	for (size_t i = 0; more && more[i].expect; i++)
		scene.script[2 + i] = more[i];
	fake_daemon_play(&scene);
}

static void test_bad_values(void)
{
	static const struct {
		const char *line;
		int exit;
		const char *err;
		const char *asks; /* for what may have been meant */
	} cases[] = {
		{ "vm import /dev/zero", 2, "do not contain a VM name" },
		{ "vm import wbe1.xml", 1, "wbe1.xml: No such file" },
		{ "vm import x --name ../x", 1, "'../x' is not a valid VM name" },
		{ "vm import x --name x --memory much", 2, "--memory must be a size like 4G" },
		{ "vm import x --name x --vcpus 0", 2, "--vcpus must be a positive number" },
		{ "vm import x --name x --format vhdx", 2, "--format must be raw or qcow2" },
		{ "vm import x --name x --firmware efi", 2, "--firmware must be uefi or bios" },
		{ "vm import x --name x --bus ide", 2, "--bus must be sata or virtio" },
		{ "vm import x --name x --network br7", 1, "no node has a bridge 'br7'" },
		{ "vm import x --name x --volume data2", 3,
		  "no volume 'data2'; available volumes: data1",
		  ASK("volumes") },
		{ "vm import /nonexistent/x --name x", 1, "/nonexistent/x: No such file" },
		{ "vm import --from n7", 3, "there is no node 'n7'", ASK("nodes") },
	};

	set_up();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		scenario(cases[i].line, NULL, cases[i].exit, NULL, cases[i].err,
			 (struct exchange[]){ { cases[i].asks, { OK("[]") } }, { 0 } });
	CU_ASSERT_EQUAL(count_in("."), 0);
}

/* ---- definitions ---- */

static void test_definition(void)
{
	static const struct exchange add[] = {
		{ "{\"do\":\"vm-add\",\"wanted\":\"stopped\"}", { ADDED } },
		{ ASK("vms"), { OK("[{\"id\":5,\"name\":\"shop\"}]") } },
		{ 0 },
	};

	set_up();
	scenario("vm import - --stopped", XML("<emulator>/x/kvm</emulator>"), 0, NULL,
		 "- the emulator /x/kvm is left out", add);
	scenario("vm import - --name new --print", XML("<emulator>/x/kvm</emulator>"), 0,
		 "<name>new</name>", "- the emulator", NULL);
	scenario("vm import - --print", "<domain type='xen'/>", 1, NULL, "only kvm and qemu", NULL);
	scenario("vm import - --print", "<domain>", 1, NULL, "not well-formed XML", NULL);
	scenario("vm import - --print", XML("<disk type='file' device='cdrom'><source file='/a' "
					    "startupPolicy='optional'/><target dev='sda'/></disk>"),
		 0, "<disk", "startupPolicy='optional'/> of <disk> sda is left out", NULL);
	/* A name that is not good here is changed, unless it was asked for. */
	scenario("vm import - --print",
		 "<domain type='kvm'><name>Home Assistant (2)</name>"
		 "<memory>9999</memory><os><type>hvm</type></os></domain>",
		 0, "<name>Home-Assistant-2</name>",
		 "is named Home-Assistant-2; use --name to choose", NULL);
	scenario("vm import - --name a,b --print", XML(""), 1, NULL,
		 "starting with a letter or digit, as in --name a-b",
		 NULL);
}

/* What only the other host has is named, with what to do. */
static void test_stray_disks(void)
{
	static const char disks[] =
		XML("<disk type='file'><source file='/other/a.raw'/><target dev='vda'/></disk>"
		    "<disk type='file'><source file='/other/b.raw'/><target dev='vdb'/></disk>");
	static const char traversal[] = XML(
		"<disk type='file'><source file='/etc/hostname'/><target dev='../../x'/></disk>");
	static const char stick[] = XML(
		"<disk type='file'><source file='/run/media/a.raw'/><target dev='vda'/></disk>");
	static const char pool[] =
		XML("<disk type='volume'><source pool='p' volume='v'/><target dev='vda'/></disk>");

	set_up();
	scenario("vm import -", disks, 1, NULL,
		 "not on a cluster volume: vda (/other/a.raw), vdb (/other/b.raw). If they are on "
		 "this node, copy them with --copy-disks VOLUME",
		 NULL);
	scenario("vm import - --copy-disks data1", disks, 1, NULL, "/other/a.raw: No such file",
		 NULL);
	scenario("vm import - --copy-disks data1", traversal, 1, NULL,
		 "would get a copy of them: /etc/hostname (../../x)\n"
		 "Nothing was changed: use --yes", NULL);
	scenario("vm import - --copy-disks data1 --yes", traversal, 1, NULL,
		 "its target must be a name", NULL);
	scenario("vm import - --copy-disks data1", stick, 1, NULL, "/run/media/a.raw: No such",
		 NULL);
	scenario("vm import - --copy-disks data1", pool, 1, NULL,
		 "vda (in a storage pool of the source host): put the disk's path", NULL);
	CU_ASSERT_EQUAL(count_in("."), 0);
}

/* An image is copied from anywhere without a question; other files, and detours, are not. */
static void test_known_images(void)
{
	static const struct {
		const char *name, *make;
		bool is_known;
	} cases[] = {
		{ "old.qcow2", "qemu-img create -q -f qcow2 $0 1M", true },
		{ "blank.raw", "truncate -s 1M $0", true },
		{ "parted.raw", "printf '%510s\\125\\252' x >$0; truncate -s 1M $0", true },
		{ "private.key", "(head -c 1 /dev/zero; seq 9999) >$0", false },
		{ "swap", "(head -c 4086 /dev/zero; echo SWAPSPACE2) >$0", false },
		{ "detour", "truncate -s 1M $1/db.raw; ln -s $1/db.raw $0", false },
	};
	static const struct exchange taken[] = { { ASK("vm"), { OK(VM1) } }, { 0 } };

	set_up();
	for (size_t i = 0; i < ARRAY_SIZE(cases) && has_tools(); i++) {
		_cleanup_(freep) char *other = path_of("db.raw");
		_cleanup_(freep) char *path =
			mem_printf("%s/%s", fake_daemon_directory, cases[i].name);
		_cleanup_(freep) char *xml = mem_printf(
			XML("<disk type='file'><source file='%s'/><target dev='vda'/></disk>"),
			path);

		CU_ASSERT_EQUAL(run("sh", "-c", cases[i].make, path, volume, NULL), 0);
		scenario("vm import - --copy-disks data1", xml, 1, NULL,
			 cases[i].is_known ? "a VM named 'shop' already exists"
					   : "Nothing was changed: use "
			 "--yes",
			 cases[i].is_known ? taken : NULL);
		if (!cases[i].is_known)
			scenario("vm import - --copy-disks data1 --print", xml, 0, "<disk",
				 "may not belong to the VM", NULL);
		CU_ASSERT_EQUAL(run("rm", "-f", path, other, NULL), 0);
	}
}

/* A link on a volume is judged by where it leads. */
static void test_links(void)
{
	_cleanup_(freep) char *link = NULL, *outside = NULL, *inside = NULL, *xml = NULL;

	set_up();
	link = path_of("link.iso");
	inside = path_of("debian.iso");
	outside = mem_printf("%s/outside.iso", fake_daemon_directory);
	xml = mem_printf(XML("<disk device='cdrom'><source file='%s'/><target dev='sda'/></disk>"),
			 link);
	CU_ASSERT_EQUAL(run("touch", inside, outside, NULL), 0);
	CU_ASSERT_EQUAL(run("ln", "-sf", outside, link, NULL), 0);
	scenario("vm import - --print", xml, 0, "<disk", "the drive is empty", NULL);
	CU_ASSERT_EQUAL(run("ln", "-sf", "/nowhere/yet", link, NULL), 0);
	scenario("vm import - --print", xml, 0, "<disk", "the drive is empty", NULL);
	CU_ASSERT_EQUAL(run("ln", "-sf", inside, link, NULL), 0);
	scenario("vm import - --print", xml, 0, "link.iso", "",
		 (struct exchange[]){ { ASK("vms"), { OK("[]") } }, { 0 } });
	CU_ASSERT_EQUAL(run("rm", link, inside, outside, NULL), 0);
}

/* The definition must not choose the format in which a copy is opened. */
static void test_copy_as_backing_file(void)
{
	_cleanup_(freep) char *vars = NULL, *xml = NULL;

	set_up();
	if (!has_tools())
		return;
	vars = make_image("raw");
	xml = mem_printf("<domain type='kvm'><name>shop</name><memory unit='MiB'>512</memory><os>"
			 "<type>hvm</type><nvram>%s</nvram><loader type='pflash'/></os><devices>"
			 "<disk><source file='%s/a.qcow2'/><backingStore><format type='qcow2'/>"
			 "<source file='%s/shop/nvram.raw'/></backingStore><target dev='vda'/>"
			 "</disk></devices></domain>", vars, volume, volume);
	CU_ASSERT_EQUAL(truncate(vars, IMPORT_VARIABLES_OF_4M), 0);
	scenario("vm import - --copy-disks data1 --print", xml, 0, "a.qcow2",
		 "keep them with --trust:\n- <backingStore>", NULL);
}

/* A loop device, which nothing holds; NULL if there can be none here. */
static char *make_device(void)
{
	_cleanup_(subprocess_free) struct subprocess tool = { 0 };
	_cleanup_(freep) char *image = make_image("raw");

	argv_add_all(&tool.words, "losetup", "--find", "--show", image, NULL);
	if (!subprocess_is_there("losetup") || subprocess_run(&tool) < 0)
		return NULL;
	return mem_strndup((const char *)tool.out.data, strcspn((char *)tool.out.data, "\n"));
}

/* A device is in no directory for images, so it is copied only after a question. */
static void test_devices(void)
{
	static const char form[] =
		XML("<disk type='block'><source dev='%s'/><target dev='vda'/></disk>");
	static const struct exchange taken[] = { { ASK("vm"), { OK(VM1) } }, { 0 } };
	_cleanup_(freep) char *device = NULL, *xml = NULL;

	set_up();
	device = has_tools() ? make_device() : NULL;
	if (!device) {
		printf("(no device can be made here) ");
		return;
	}
	xml = mem_printf(form, device);
	scenario("vm import - --copy-disks data1", xml, 1, NULL,
		 "The definition refers to files on this machine",
		 NULL);
	scenario("vm import - --copy-disks data1 --yes", xml, 1, NULL,
		 "a VM named 'shop' already exists",
		 taken);
	CU_ASSERT_EQUAL(run("losetup", "-d", device, NULL), 0);
}

/* Variables and firmware that are here come along; else the nodes' own firmware is taken. */
static void test_firmware(void)
{
	static const char form[] =
		"<domain type='kvm'><name>shop</name><memory unit='MiB'>512</memory><os>"
		"<type>hvm</type><loader type='pflash'>%s</loader><nvram>%s</nvram></os></domain>";
	_cleanup_(freep) char *vars = NULL, *here = NULL, *away = NULL, *place = NULL;

	set_up();
	if (!has_tools())
		return;
	vars = make_image("raw");
	here = mem_printf(form, vars, vars);
	away = mem_printf(form, "/other/code.fd", vars);
	place = mem_printf("<nvram>%s/shop/nvram.raw</nvram>", volume);
	scenario("vm import - --print", here, 1, NULL,
		 "--copy-disks VOLUME to put them on one", NULL);
	scenario("vm import - --copy-disks data1 --print", here, 0, place, "nvram: ", NULL);
	scenario("vm import - --copy-disks data1", here, 1, NULL, "(nvram)\nNothing was changed",
		 NULL);
	scenario("vm import - --copy-disks data1 --print", here, 0, "<os firmware=\"efi\">",
		 "the VM uses each node's own UEFI firmware", NULL);
	scenario("vm import - --copy-disks data1 --print --trust", here, 0,
		 "<loader type=\"pflash\">", "nvram: ", NULL);
	scenario("vm import - --copy-disks data1 --print", away, 0, place,
		 "stay on the source host",
		 NULL);
	scenario("vm import - --copy-disks data1 --print", away, 0, "<os firmware=\"efi\">",
		 "stay on the source host", NULL);
}

/* Left to libvirt, the firmware is the 4 MB build, to which no variables of the 2 MB build fit. */
static void test_firmware_unnamed(void)
{
	_cleanup_(freep) char *vars = NULL, *xml = NULL;

	set_up();
	if (!has_tools())
		return;
	vars = mem_printf("%s/shop_VARS.fd", fake_daemon_directory);
	xml = mem_printf("<domain type='kvm'><name>shop</name><memory unit='MiB'>512</memory>"
			 "<os firmware='efi'><type>hvm</type><nvram>%s</nvram></os></domain>",
			 vars);
	CU_ASSERT_EQUAL(run("truncate", "-s", "128K", vars, NULL), 0);
	scenario("vm import - --copy-disks data1 --print", xml, 0, "<os firmware=",
		 "stay on the source host", NULL);
	CU_ASSERT_EQUAL(run("truncate", "-s", "528K", vars, NULL), 0);
	scenario("vm import - --copy-disks data1 --print", xml, 0, "<os firmware=", "nvram: ",
		 NULL);
}

/* What the nodes lack is said before anything is copied, unless it is not to start yet. */
static void test_programs(void)
{
	static const char xml[] =
		"<domain type='kvm'><name>shop</name><memory unit='MiB'>512</memory>"
		"<os firmware='efi'><type>hvm</type></os><devices><disk type='file'>"
		"<source file='%s/a.raw'/><target dev='vda'/></disk></devices></domain>";
	static const struct exchange uefi_is_added[] = {
		{ "{\"do\":\"vm\",\"name\":\"firm\"}", { NO_VM } },
		{ ASK("vm-add"), { ADDED } },
		{ ASK("vms"), { OK("[{\"id\":5,\"name\":\"firm\"}]") } },
		{ 0 },
	};
	_cleanup_(freep) char *uefi = NULL;

	set_up();
	uefi = mem_printf(xml, volume);
	nodes = OK(NODE_WITH(""));
	scenario("vm import -", uefi, 1, NULL, "no node has UEFI firmware: run apt install ovmf",
		 NULL);
	scenario("vm import - --print", uefi, 0, "firmware=\"efi\"", "", NULL);
	scenario("vm import - --stopped --name firm", uefi, 0, NULL,
		 "Warning: the VM boots with UEFI, but no node has UEFI firmware", uefi_is_added);
	nodes = OK("[{\"id\":1,\"name\":\"n1\",\"facts\":{\"uefi\":true}},"
		   "{\"id\":2,\"name\":\"n2\",\"facts\":{\"kvm\":true}}]");
	scenario("vm import - --stopped --name firm", uefi, 0, NULL,
		 "there is no UEFI firmware on n2", uefi_is_added);
	nodes = OK(NODE);
	scenario("vm import -",
		 "<domain type='kvm'><name>shop</name><os><type>hvm</type>"
		 "<kernel>/nonexistent/vmlinuz</kernel></os></domain>",
		 1, NULL,
		 "the VM boots the kernel /nonexistent/vmlinuz from the source host", NULL);
	CU_ASSERT_FALSE(exists("shop"));
}

static void test_disks_are_copied(void)
{
	static const struct exchange add[] = {
		{ "{\"do\":\"vm\",\"name\":\"shop\"}", { NO_VM } },
		{ "{\"do\":\"vm-add\",\"wanted\":\"running\"}", { ADDED } },
		{ ASK("vms"), { OK("[{\"id\":5,\"name\":\"shop\"}]") } },
		{ 0 },
	};
	_cleanup_(freep) char *image = NULL, *xml = NULL, *copy = NULL;

	set_up();
	if (!has_tools())
		return;
	image = make_image("qcow2");
	xml = mem_printf(XML("<disk type='file'><driver type='qcow2'/><source file='%s'/>"
			     "<target dev='vda'/></disk>"),
			 image);
	scenario("vm import - --copy-disks data1 --yes", xml, 0, NULL, "shop is added", add);
	copy = path_of("shop/vda.qcow2");
	CU_ASSERT_EQUAL(run("qemu-img", "compare", image, copy, NULL), 0);
	CU_ASSERT_EQUAL(count_in("shop"), 1);
	CU_ASSERT_EQUAL(count_in(".clusterd/import"), 0);
}

/* Whether another VM has its addresses or its uuid. */
static const struct exchange no_vms[] = { { ASK("vms"), { OK("[]") } }, { 0 } };

/* A name that only the other host has is one of the nodes, or the card is left out. */
static void test_networks(void)
{
	static const char on[] =
		XML("<interface type='bridge'><mac address='52:54:00:6b:3c:58'/><source "
		    "bridge='%s'/>"
		    "<vlan><tag id='42'/></vlan></interface>");
	static const char two[] =
		XML("<interface type='bridge'><source bridge='dmz'/><vlan><tag id='7'/></vlan>"
		    "</interface><interface type='bridge'><source bridge='lan'/><vlan><tag id='8'/>"
		    "<tag id='9'/></vlan></interface>");
	static const char direct[] =
		XML("<interface type='direct'><source dev='bond1' mode='bridge'/></interface>");
	_cleanup_(freep) char *there = mem_printf(on, "br0"), *other = mem_printf(on, "ovirtmgmt");

	set_up();
	scenario("vm import - --print", there, 0, "52:54:00:6b:3c:58=42", "stays in VLAN 42",
		 no_vms);
	scenario("vm import - --print", other, 0, "52:54:00:6b:3c:58=42",
		 "VLAN filtering is not enabled for",
		 no_vms);
	scenario("vm import - --print --network br0", other, 0, "52:54:00:6b:3c:58=42", "", no_vms);
	scenario("vm import - --print --network br0", two, 0, "=7\"", "such as 'dmz' and 'lan'",
		 no_vms);
	scenario("vm import - --print", two, 2, NULL, "on 'lan' has the tag 8", no_vms);
	scenario("vm import - --print --network br0", two, 0, "<source bridge=\"br0\"/>",
		 "<tag id='9'/></vlan> of <interface> is left out", no_vms);
	scenario("vm import - --print --trust", direct, 0, "<source dev=\"bond1\"",
		 "is attached to bond1, a name specific to the source host", NULL);
	scenario("vm import - --print", direct, 0, "<devices/>",
		 "keep them with --trust:\n- <interface type='direct'><source dev='bond1'", NULL);
}

/* A file on a volume may be read, unless it is another VM's or the cluster's. */
static void test_files_of_others(void)
{
	static const struct {
		const char *file;
		bool stays;
	} cases[] = {
		{ "iso/debian.iso", true }, { "db/shared.iso", true }, { "disks/db.raw", false },
		{ "db/old.raw", false }, { "/./db//old.raw", false },
		{ "db/cloud-init.iso", false }, { "db@2/old.raw", false }, { "db@x/a.iso", true },
		{ "iso/db/a.iso", true }, { "was-db/old.raw", false },
		{ "was-db@2/a.iso", true },
	};
	_cleanup_(freep) char *vms = NULL;

	set_up();
	vms = mem_printf(OK("[{\"name\":\"db\",\"former_names\":[\"was-db\"],"
			    "\"essence\":{\"disks\":["
			    "{\"source\":\"%s/disks/db.raw\"},"
			    "{\"source\":\"%s/db/cloud-init.iso\",\"readonly\":true},"
			    "{\"source\":\"%s/db/shared.iso\",\"cdrom\":true}]}}]"),
			 volume, volume, volume);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *xml = mem_printf(
			XML("<disk device='cdrom'><source file='%s/%s'/>"
			    "<target dev='sda'/></disk>"),
			volume, cases[i].file);

		scenario("vm import - --print", xml, 0, cases[i].stays ? cases[i].file : "<disk",
			 cases[i].stays ? "" : "the drive is empty",
			 (struct exchange[]){ { ASK("vms"), { vms } }, { 0 } });
	}
}

#define IMAGE(format, file, more)                                                                  \
	"<disk><driver type='" format "'/><source file='@/in/" file "'/>" more                     \
	"<target dev='vd" file "'/></disk>"
#define ON(file, base, format)                                                                     \
	"qemu-img create -q -f qcow2 -u -b " base " -F " format " " file " 1M;"
#define WITH_DATA(data) "qemu-img create -q -f qcow2 -o data_file=" data " a 1M;"
#define NOT_ITS "which is not on a volume for VMs, or belongs to another disk"

/* @ stands for the volume. The caller frees it. */
static char *on_volume(const char *text)
{
	struct buf made = { 0 };

	for (; *text; text++)
		if (*text == '@')
			buf_append_str(&made, volume);
		else
			buf_append_byte(&made, (uint8_t)*text);
	return buf_steal_str(&made);
}

/* An image that is on a volume already gets only the files that its definition could name. */
static void test_files_in_headers(void)
{
	static const struct {
		const char *make, *devices, *refusal;
	} cases[] = {
		{ ON("a", "b", "qcow2") ON("b", "../base", "raw"), IMAGE("qcow2", "a", "") },
		{ ON("a", "@/mould/vda", "raw"), IMAGE("qcow2", "a", "") },
		{ ON("a", "@/db/golden", "raw"), IMAGE("qcow2", "a", "") },
		{ ON("a", "$0", "raw"), IMAGE("raw", "a", "") },
		{ WITH_DATA("@/in/d"), IMAGE("qcow2", "a", "") },
		{ "qemu-img create -q -f vmdk -o subformat=monolithicFlat a 1M",
		  IMAGE("vmdk", "a", "") },
		{ ON("a", "$0", "raw"), IMAGE("qcow2", "a", ""), NOT_ITS },
		{ ON("a", "$0", "raw"), IMAGE("qcow2", "a", "<backingStore/>"), NOT_ITS },
		{ ON("a", "b", "qcow2") ON("b", "../../marker", "raw"), IMAGE("qcow2", "a", ""),
		  NOT_ITS },
		{ ON("a", "b", "raw") "ln -s $0 b", IMAGE("qcow2", "a", ""), NOT_ITS },
		{ ON("a", "@/db/old", "raw"), IMAGE("qcow2", "a", ""), NOT_ITS },
		{ ON("a", "@/frozen", "raw"), IMAGE("qcow2", "a", ""), NOT_ITS },
		{ ON("a", "../base", "raw") ON("b", "$0", "raw"),
		  IMAGE("qcow2", "a", "<backingStore><format type='qcow2'/><source file='@/in/b'/>"
				      "</backingStore>"), NOT_ITS },
		{ ON("a", "json:{\\\"driver\\\":\\\"null-co\\\"}", "raw"), IMAGE("qcow2", "a", ""),
		  "is not a plain path" },
		{ ON("a", "file:$0", "raw"), IMAGE("qcow2", "a", ""), "is not a plain path" },
		{ ON("a", "b", "qcow2") ON("b", "a", "qcow2"), IMAGE("qcow2", "a", ""),
		  "more than 64 images" },
		{ WITH_DATA("$0"), IMAGE("qcow2", "a", ""), NOT_ITS },
		{ WITH_DATA("d"), IMAGE("qcow2", "a", ""), "is not absolute" },
		{ WITH_DATA("@/in/d") "ln -f a d", IMAGE("qcow2", "a", ""), "rewrite the header" },
		{ ON("a", "b", "qcow2") "qemu-img create -q -f qcow2 b 1M",
		  IMAGE("qcow2", "a", "") IMAGE("raw", "b", ""), "rewrite the header" },
		{ "qemu-img create -q -f qcow2 a 1M",
		  "<disk><driver type='qcow2'/><source file='@/in/a'><slices><slice type='storage' "
		  "offset='512' size='512'/></slices></source><target dev='vda'/></disk>",
		  "cannot be checked" },
		{ "qemu-img create -q -f vmdk -o subformat=monolithicFlat a 1M;"
		  "sed -i s,a-flat,$0, a", IMAGE("vmdk", "a", ""), "marker" },
		{ "qemu-img create -q -f qed -u -b $0 -F raw a 1M", IMAGE("qed", "a", ""),
		  "marker" },
	};
	_cleanup_(freep) char *vms = NULL, *marker = NULL;

	set_up();
	marker = mem_printf("%s/marker", fake_daemon_directory);
	vms = on_volume(OK("[{\"name\":\"db\",\"snapshots\":[{\"layers\":[{\"below\":"
			   "\"@/frozen\"}]}],\"essence\":{\"disks\":[{\"source\":\"@/db/vda\","
			   "\"chain\":[\"@/frozen\",\"@/base\"]}]}},{\"name\":\"mould\","
			   "\"is_template\":true,\"essence\":{\"disks\":[{\"source\":"
			   "\"@/mould/vda\"},{\"source\":\"@/db/golden\"}]}}]"));
	for (size_t i = 0; i < ARRAY_SIZE(cases) && has_tools(); i++) {
		_cleanup_(freep) char *line = mem_printf(
			"mkdir @/in; cd @/in; truncate -s 1M $0 ../base; %s", cases[i].make);
		_cleanup_(freep) char *text = mem_printf(XML("%s"), cases[i].devices);
		_cleanup_(freep) char *make = on_volume(line), *xml = on_volume(text);

		CU_ASSERT_EQUAL(run("sh", "-ec", make, marker, NULL), 0);
		scenario("vm import - --print", xml, cases[i].refusal ? 1 : 0,
			 cases[i].refusal ? NULL : "/in/a", cases[i].refusal ?: "",
			 (struct exchange[]){ { ASK("vms"), { vms } }, { 0 } });
		scenario("vm import - --print --trust", xml, 0, "/in/a", "", NULL);
		CU_ASSERT_EQUAL(run("sh", "-ec", "rm -r $0/in $0/base", volume, NULL), 0);
	}
}

#define ON_SERVER(format, source, parts)                                                           \
	XML("<disk type='network'><driver type='" format "'/><source name='a/b' " source ">" parts \
	    "</source><target dev='vda'/></disk>")
#define NAS "<host name='nas'/>"

/* An import asks for --trust before it gives a secret or the node's own rights to a VM. */
static void test_secrets_and_servers(void)
{
	static const struct {
		const char *xml, *refusal;
	} cases[] = {
		{ ON_SERVER("raw", "protocol='iscsi'", NAS) },
		{ ON_SERVER("raw", "protocol='rbd'",
			    NAS "<auth username='u'><secret type='ceph' usage='s'/></auth>"),
		  "its disk vda is refused: it uses the libvirt secret s for rbd://nas/a/b" },
		{ ON_SERVER("raw", "protocol='nbd'",
			    NAS "<encryption format='luks'><secret uuid='s'/></encryption>"),
		  "secret s, which may belong to another VM" },
		{ XML("<tpm><backend type='emulator'><encryption secret='s'/></backend></tpm>"),
		  "its TPM is refused" },
		{ ON_SERVER("qcow2", "protocol='nbd'", NAS), "the image's header refers to" },
		{ ON_SERVER("raw", "protocol='nbd' tls='yes'", NAS), "its own TLS certificate" },
		{ ON_SERVER("raw", "protocol='nfs'", NAS), "its own access rights" },
		{ ON_SERVER("raw", "protocol='nbd'", "<host name='n1.lan'/>"), "is a node" },
		{ ON_SERVER("raw", "protocol='rbd'", NAS), "its own keyring" },
	};
	static const char udp[] = XML("<serial type='udp'><source mode='connect' "
				      "host='2001:db8:0::1' service='5405'/></serial>");

	set_up();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		scenario("vm import - --print", cases[i].xml, cases[i].refusal ? 1 : 0,
			 cases[i].refusal ? NULL : "nas", cases[i].refusal ?: "", NULL);
		scenario("vm import - --print --trust", cases[i].xml, 0, "<devices>", "", NULL);
	}
	nodes = OK("[{\"id\":1,\"name\":\"n1\",\"ring_links\":[\"2001:db8::1\"]}]");
	scenario("vm import - --print", udp, 0, "type=\"pty\"", "the port is not connected", NULL);
	nodes = OK(NODE);
}

/* A VM's old disk is in no record, but in its directory. */
static void test_unattached_disk(void)
{
	_cleanup_(freep) char *xml = NULL, *heir = NULL;

	set_up();
	xml = on_volume(XML(IMAGE("raw", "a", "")));
	heir = mem_printf(OK("[{\"name\":\"in\",\"essence\":{\"disks\":["
			     "{\"source\":\"%s/in@2/a\"}]}}]"), volume);
	CU_ASSERT_EQUAL(run("sh", "-ec", "mkdir $0/in; touch $0/in/a", volume, NULL), 0);
	scenario("vm import - --print", xml, 0, "<devices/>", "keep them with --trust:\n- <disk>",
		 (struct exchange[]){ { ASK("vms"), { OK("[{\"name\":\"in\"}]") } }, { 0 } });
	/* The VM that has the name today never had that directory. */
	scenario("vm import - --print", xml, 0, "/in/a", "",
		 (struct exchange[]){ { ASK("vms"), { heir } }, { 0 } });
	CU_ASSERT_EQUAL(run("sh", "-ec", "rm -r $0/in", volume, NULL), 0);
}

/* Without a bridge the hint says how to make one; with another one it gives the name. */
static void test_bridges(void)
{
	set_up();
	scenario("vm import x --name x --network br7", NULL, 1, NULL,
		 "'br7'; available bridges: br0", NULL);
	nodes = OK("[{\"id\":1,\"name\":\"n1\",\"facts\":{\"bridges\":[\"virbr0\"]}}]");
	scenario("vm import x --name x --network br0", NULL, 1, NULL,
		 "or any other bridge for guests. To create one, see 'A bridge for guests' in "
		 "first-cluster.md", NULL);
	nodes = OK(NODE);
}

/* Its disk is in its place, which is no reason to remove that: the variables join it. */
static void test_in_place(void)
{
	static const struct exchange add[] = {
		{ ASK("vms"), { OK("[]") } },
		WHOSE,
		{ "{\"do\":\"vm\",\"name\":\"uefi\"}", { NO_VM } },
		{ ASK("vm-add"), { ADDED } },
		{ ASK("vms"), { OK("[{\"id\":5,\"name\":\"uefi\"}]") } },
		{ 0 },
	};
	static const char form[] =
		"<domain type='kvm'><name>uefi</name><memory unit='MiB'>512</memory><os>"
		"<type>hvm</type><loader type='pflash'>/other/OVMF_CODE.fd</loader>"
		"<nvram>%s</nvram></os><devices><disk type='file'><source file='%s/uefi/vda.raw'/>"
		"<target dev='vda'/></disk></devices></domain>";
	_cleanup_(freep) char *directory = NULL, *disk = NULL, *variables = NULL, *xml = NULL;

	set_up();
	if (!has_tools())
		return;
	directory = path_of("uefi");
	disk = path_of("uefi/vda.raw");
	variables = mem_printf("%s/OVMF_VARS_4M.fd", fake_daemon_directory);
	xml = mem_printf(form, variables, volume);
	CU_ASSERT_EQUAL(mkdir(directory, 0711), 0);
	CU_ASSERT_EQUAL(run("truncate", "-s", "1M", disk, NULL), 0);
	CU_ASSERT_EQUAL(run("sh", "-c", "echo x >$0; truncate -s 528K $0", variables, NULL), 0);
	scenario("vm import -", xml, 1, NULL, "OVMF_VARS_4M.fd (nvram)\nNothing was changed", NULL);
	scenario("vm import - --yes", xml, 0, NULL,
		 "/other/OVMF_CODE.fd is not installed here: the VM will use each node's",
		 add);
	CU_ASSERT_TRUE(exists("uefi/vda.raw"));
	CU_ASSERT_TRUE(exists("uefi/nvram.raw"));
	CU_ASSERT_EQUAL(count_in("uefi"), 2);
	/* Again, as if the cluster had forgotten it: in the place of nothing. */
	scenario("vm import - --copy-disks data1 --yes", xml, 0, NULL, "uefi is added", add);
	CU_ASSERT_TRUE(exists("uefi/nvram-2.raw"));
	CU_ASSERT_EQUAL(count_in("uefi"), 3);
	/* Its variables are on the volume, too: they stay, unless they are of the 2 MB build. */
	free(variables);
	free(xml);
	variables = path_of("uefi/nvram.raw");
	xml = mem_printf(form, variables, volume);
	scenario("vm import -", xml, 0, NULL,
		 "/other/OVMF_CODE.fd is not installed here: the VM will use each node's",
		 (struct exchange[]){ add[0], add[3], add[4], { 0 } });
	CU_ASSERT_EQUAL(run("truncate", "-s", "128K", variables, NULL), 0);
	scenario("vm import -", xml, 0, NULL, "select the boot loader once", add);
	CU_ASSERT_EQUAL(count_in("uefi"), 3);
}

/* ---- other hypervisors ---- */

static void write_text(const char *name, const char *text)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", fake_daemon_directory, name);
	FILE *file = fopen(path, "we");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs(text, file);
	fclose(file);
}

#define OVF                                                                                        \
	"<Envelope><References><File id='f' href='image.vmdk'/></References><DiskSection>"         \
	"<Disk diskId='d' fileRef='f'/></DiskSection><VirtualSystem><Name>ova</Name>"             \
	"<VirtualHardwareSection><Item><ResourceType>17</ResourceType>"                            \
	"<HostResource>ovf:/disk/d</HostResource></Item></VirtualHardwareSection></VirtualSystem>" \
	"</Envelope>"

/* An archive is read as it lies there. */
static void test_archive(void)
{
	static const struct exchange add[] = {
		{ "{\"do\":\"vm\",\"name\":\"ova\"}", { NO_VM } },
		{ ASK("vm-add"), { ADDED } },
		{ ASK("vms"), { OK("[{\"id\":5,\"name\":\"ova\"}]") } },
		{ 0 },
	};
	_cleanup_(freep) char *image = NULL, *copy = NULL, *line = NULL, *ova = NULL;

	set_up();
	if (!has_tools())
		return;
	image = make_image("vmdk");
	write_text("web.ovf", OVF);
	/* As macOS packs it, in the form of 1979. */
	write_text("._web.ovf", "Mac OS X");
	ova = mem_printf("%s/web.ova", fake_daemon_directory);
	CU_ASSERT_EQUAL(run("tar", "--format=v7", "-C", fake_daemon_directory, "-cf", ova,
			    "._web.ovf", "web.ovf", "image.vmdk", NULL),
			0);
	line = mem_printf("vm import %s --bus sata", ova);
	scenario(line, NULL, 0, NULL, "ova is added", add);
	copy = path_of("ova/sda.raw");
	CU_ASSERT_EQUAL(run("qemu-img", "compare", "-F", "raw", image, copy, NULL), 0);
	/* Half of it, as a broken download leaves it. */
	CU_ASSERT_EQUAL(run("truncate", "-s", "12K", ova, NULL), 0);
	scenario(line, NULL, 1, NULL,
		 "the archive is damaged or truncated: copy it from the source again", NULL);
}

#define OVF_OF(file)                                                                               \
	"<Envelope><File id='f' " file "/><Disk diskId='d' fileRef='f'/><VirtualSystem>"           \
	"<Name>it</Name><Item><ResourceType>17</ResourceType><HostResource>d</HostResource>"       \
	"</Item></VirtualSystem></Envelope>"

/* Runs a line of the shell in the directory of the files that are brought. */
static void prepare(const char *line)
{
	CU_ASSERT_EQUAL(run("env", "-C", fake_daemon_directory, "sh", "-ec", line, NULL), 0);
}

static void import_brought(const char *file, const char *options, int exit, const char *err,
			   const struct exchange *more)
{
	_cleanup_(freep) char *line =
		mem_printf("vm import %s/%s --bus sata%s", fake_daemon_directory, file, options);

	scenario(line, NULL, exit, strstr(options, "--print") ? "<domain" : NULL, err, more);
}

static void test_other_files(void)
{
	static const char *const makers[] = {
		"qemu-img create -q -f qcow2 -o data_file=$PWD/private o.img 1M",
		"qemu-img create -q -f qcow2 -u -b $PWD/private -F raw o.img 1M",
		("printf '# Disk DescriptorFile\\nversion=1\\nCID=fffffffe\\nparentCID=ffffffff\\n"
		 "createType=\"monolithicFlat\"\\nRW 4 FLAT \"%s\" 0\\n' $PWD/private >o.img"),
	};

	set_up();
	if (!has_tools())
		return;
	write_text("o.ovf", OVF_OF("href='o.img'"));
	for (size_t i = 0; i < ARRAY_SIZE(makers); i++) {
		prepare(makers[i]);
		prepare("tar -cf o.ova o.ovf o.img");
		import_brought("o.ova", "", 1, "reads data from another file", NULL);
		import_brought("o.ovf", " --print", 0, "/private", NULL);
	}
	prepare("mv o.img mid.vmdk; qemu-img create -q -f qcow2 -u -b mid.vmdk -F vmdk o.img 1M");
	import_brought("o.ovf", " --print", 0, "/private", NULL);
	/* The file of an empty qcow2 image does not end at a sector. */
	prepare("qemu-img create -q -f qcow2 o.img 16M; tar -cf o.ova o.ovf o.img");
	import_brought("o.ova", " --print", 0, "(qcow2, 16 MiB)", NULL);
	prepare("mkdir many; cd many; touch $(seq 999); tar -rf ../o.ova *");
	import_brought("o.ova", "", 1, "more than 1000 files", NULL);
}

static void test_name_like(void)
{
	static const char *const names[][2] = { { "Fi\u00eb S\u00eem\u00ee", "Fie-Simi" },
						{ "Stra\u00dfe \u0141e\u0301", "Strasse-Le" },
						{ "a\u65e5\u672cb", "a-b" },
						{ "a\xff" "b", "a-b" } };

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		_cleanup_(freep) char *like = import_name_like(names[i][0]);

		CU_ASSERT_STRING_EQUAL(like, names[i][1]);
	}
}

/* Chunks are joined by cat. Snapshots have the same names, and joined they are the oldest. */
static void test_snapshots(void)
{
	set_up();
	if (!has_tools())
		return;
	free(make_image("vmdk"));
	write_text("s.ovf", OVF_OF("href='s.vmdk'"));
	prepare("cp image.vmdk s.vmdk.000000000; cp image.vmdk s.vmdk.000000001;"
		"tar -cf s.ova s.ovf s.vmdk.0*");
	import_brought("s.ovf", "", 1,
		       "disk s.vmdk has snapshots: delete them on the source host", NULL);
	import_brought("s.ova", "", 1,
		       "disk s.vmdk has snapshots: delete them on the source host", NULL);
	prepare("cat s.vmdk.0* >s.vmdk");
	import_brought("s.ovf", "", 1, "disk s.vmdk has snapshots", NULL);

	write_text("c.ovf", OVF_OF("href='c.vmdk'"));
	prepare("split -d -a 9 -b 64K image.vmdk c.vmdk.");
	import_brought("c.ovf", "", 1, "is split into several files: join the files", NULL);
	prepare("cat c.vmdk.0* >c.vmdk");
	import_brought("c.ovf", " --print", 0, "sda: ", NULL);
	/* A chunk that begins like an image. */
	write_text("c.ovf", OVF_OF("href='c.vmdk' chunkSize='65536'"));
	prepare("rm c.vmdk; printf KDMV >c.vmdk.000000001");
	import_brought("c.ovf", "", 1, "is split into several files: join the files", NULL);
}

/* A file that differs from the manifest is refused before anything is copied. */
static void test_manifest(void)
{
	static const char *const writers[] = {
		"sha1sum --tag m.ovf m.vmdk | sed 's/$/\\r/' >m.mf",
		"sha256sum --tag m.ovf m.vmdk | sed 's/ (/(/; s/ = \\(.*\\)/= \\U\\1/' >m.mf",
		"sha512sum --tag m.ovf m.vmdk | sed s/SHA/SHA2-/ >m.mf",
	};
	static const struct exchange is_free[] = { { ASK("vm"), { NO_VM } }, { 0 } };
	static const struct exchange taken[] = { { ASK("vm"), { OK(VM1) } }, { 0 } };
	static const struct exchange add[] = {
		{ ASK("vm"), { NO_VM } },
		{ ASK("vm"), { NO_VM } },
		{ ASK("vm-add"), { ADDED } },
		{ ASK("vms"), { OK("[{\"id\":5,\"name\":\"it\"}]") } },
		{ 0 },
	};
	static const char differs[] = "m.vmdk does not match its checksum in";
	_cleanup_(freep) char *image = NULL, *other = NULL, *same = NULL;

	set_up();
	if (!has_tools())
		return;
	image = make_image("vmdk");
	write_text("m.ovf", OVF_OF("href='m.vmdk'"));
	for (size_t i = 0; i < ARRAY_SIZE(writers); i++) {
		prepare("cp image.vmdk m.vmdk");
		prepare(writers[i]);
		prepare("tar -cf m.ova m.ovf m.vmdk m.mf");
		import_brought(i ? "m.ova" : "m.ovf", "", 0, "Checking m.vmdk", add);
		prepare("rm -r data1/it; LC_ALL=C sed -i s/guest/ghost/ m.vmdk;"
			"tar -cf m.ova m.ovf m.mf m.vmdk");
		import_brought("m.ovf", "", 1, differs, is_free);
		import_brought("m.ova", "", 1, differs, is_free);
		CU_ASSERT_FALSE(exists("it"));
	}
	import_brought("m.ova", "", 1, "a VM named 'it' already exists", taken);
	import_brought("m.ova", " --print", 0, "sda: ", NULL);
	/* A disk that is named is checked if it is that of the export. */
	same = mem_printf(" %s/./m.vmdk", fake_daemon_directory);
	other = mem_printf(" %s", image);
	import_brought("m.ovf", same, 1, differs, is_free);
	import_brought("m.ovf", other, 0, "disk m.vmdk was not verified", add);
	prepare("rm -r data1/it; echo >>m.ovf");
	import_brought("m.ovf", "", 1, "m.ovf does not match its checksum", is_free);
	prepare("md5sum --tag m.vmdk >m.mf");
	import_brought("m.ovf", "", 0, "not SHA1, SHA256 or SHA512 checksums: 1 skipped", add);
	prepare("rm -r data1/it; mv m.vmdk m.vmdk.000000000; echo >m.vmdk.000000001;"
		"sha1sum --tag m.vmdk.0* >m.mf; rm m.vmdk.000000001");
	import_brought("m.ovf", "", 1, "m.vmdk.000000001, a part of a disk listed in", is_free);
	prepare("truncate -s 1M m.mf");
	import_brought("m.ovf", "", 1, "cannot be read: it is too large", NULL);
	prepare("rm m.mf; mkfifo m.mf");
	import_brought("m.ovf", "", 1, "cannot be read: it is not a regular file", NULL);
}

/* Disks are found beside the description, or are named, and never where it says. */
static void test_described(void)
{
	static const char vmx[] = "config.version = \"8\"\r\nmemSize = \"2048\"\r\n"
				  "displayName = \"Web 1\"\r\nscsi0:0.present = \"TRUE\"\r\n"
				  "scsi0:0.fileName = \"%s\"\r\n";
	_cleanup_(freep) char *image = NULL, *beside = NULL, *away = NULL;
	_cleanup_(freep) char *line = NULL, *named = NULL;

	set_up();
	if (!has_tools())
		return;
	image = make_image("vmdk");
	beside = mem_printf(vmx, "[datastore1] web1/image.vmdk");
	away = mem_printf(vmx, "/etc/shadow.vmdk");
	line = mem_printf("vm import %s/web.vmx --bus sata --print", fake_daemon_directory);
	named = mem_printf("vm import %s/web.vmx %s --bus sata --print", fake_daemon_directory,
			   image);
	write_text("web.vmx", beside);
	scenario(line, NULL, 0, "<name>Web-1</name>", "sda: ", NULL);
	write_text("web.vmx", away);
	scenario(line, NULL, 1, NULL,
		 "were not found beside it: scsi0:0 (/etc/shadow.vmdk)", NULL);
	scenario(named, NULL, 0, "<memory unit='KiB'>2097152</memory>", "sda: ", NULL);
	/* Two datastores have a disk of that name, and one file is here. */
	write_text("web.vmx", "config.version = \"8\"\nmemSize = \"2048\"\ndisplayName = \"web\"\n"
			      "scsi0:0.present = \"TRUE\"\nscsi0:0.fileName = \"image.vmdk\"\n"
			      "scsi0:1.present = \"TRUE\"\n"
			      "scsi0:1.fileName = \"/vmfs/volumes/two/web/image.vmdk\"\n");
	scenario(line, NULL, 1, NULL,
		 "scsi0:1 (/vmfs/volumes/two/web/image.vmdk) would both be copied from", NULL);
}

/* Proxmox VE numbers disks per storage, so two of them have one name. */
static void test_two_storages(void)
{
	static const struct exchange add[] = {
		{ ASK("vm"), { NO_VM } },
		{ ASK("vm-add"), { ADDED } },
		{ ASK("vms"), { OK("[{\"id\":5,\"name\":\"two\"}]") } },
		{ 0 },
	};
	_cleanup_(freep) char *fast = NULL, *slow = NULL, *line = NULL, *named = NULL;
	_cleanup_(freep) char *first = NULL, *second = NULL;

	set_up();
	if (!has_tools())
		return;
	fast = make_image("qcow2");
	slow = mem_printf("%s/slow-image.raw", fake_daemon_directory);
	CU_ASSERT_EQUAL(run("truncate", "-s", "2M", slow, NULL), 0);
	write_text("100.conf", "name: two\nmemory: 64\nscsi0: fast:image\nscsi1: slow:image\n");
	line = mem_printf("vm import %s/100.conf", fake_daemon_directory);
	scenario(line, NULL, 1, NULL,
		 "scsi0 (fast:image) and scsi1 (slow:image) would both be copied from", NULL);
	CU_ASSERT_FALSE(exists("two"));
	named = mem_printf("%s %s %s", line, fast, slow);
	scenario(named, NULL, 0, NULL, "two is added", add);
	first = path_of("two/sda.raw");
	second = path_of("two/sdb.raw");
	CU_ASSERT_EQUAL(run("qemu-img", "compare", "-F", "raw", fast, first, NULL), 0);
	CU_ASSERT_EQUAL(run("cmp", slow, second, NULL), 0);
}

/* The second card has no address, by which its VLAN could be recorded. */
static void test_tags(void)
{
	_cleanup_(freep) char *image = NULL, *line = NULL;

	set_up();
	if (!has_tools())
		return;
	image = make_image("qcow2");
	write_text("101.conf", "name: dmz\nmemory: 64\nvirtio0: a:image\n"
			       "net0: virtio=02:00:00:00:00:01,bridge=vmbr0,tag=110\n"
			       "net1: virtio,bridge=vmbr1,tag=120\n");
	line = mem_printf("vm import %s/101.conf %s --network br0 --print", fake_daemon_directory,
			  image);
	scenario(line, NULL, 0, "02:00:00:00:00:01=110 52:54:00:", "such as 'vmbr0' and 'vmbr1'",
		 no_vms);
	scenario(line, NULL, 0, "=120'", "stays in VLAN 120", no_vms);
}

#define TWIN                                                                                       \
	"[{\"id\":3,\"name\":\"web1\","                                                            \
	"\"uuid\":\"34124d56-7856-bc9a-def0-123456789abc\","                                       \
	"\"essence\":{\"nics\":[{\"mac\":\"00:50:56:aa:bb:cc\"}]}}]"

/* A guest keeps what its network and its licences know it by, unless another VM has it. */
static void test_identity(void)
{
	static const char vmx[] =
		"config.version = \"8\"\nmemSize = \"2048\"\ndisplayName = \"web\"\n"
		"uuid.bios = \"56 4d 12 34 56 78 9a bc-de f0 12 34 56 78 9a bc\"\n"
		"ethernet0.present = \"TRUE\"\n"
		"ethernet0.generatedAddress = \"00:50:56:aa:bb:cc\"\n"
		"scsi0:0.present = \"TRUE\"\nscsi0:0.fileName = \"image.vmdk\"\n";
	static const char xml[] =
		"<domain type='kvm'><name>shop</name><uuid>34124d56-7856-bc9a-def0-123456789abc"
		"</uuid><genid>11111111-1111-4111-8111-111111111111</genid>"
		"<memory unit='MiB'>512</memory><os><type>hvm</type></os><devices>"
		"<interface type='bridge'><mac address='00:50:56:AA:BB:CC'/><source bridge='br0'/>"
		"</interface></devices></domain>";
	static const struct exchange twin[] = { { ASK("vms"), { OK(TWIN) } }, { 0 } };
	_cleanup_(freep) char *image = NULL, *line = NULL;

	set_up();
	scenario("vm import - --print", xml, 0, "<uuid>34124d56-7856-bc9a", "", no_vms);
	scenario("vm import - --print", xml, 0, "<genid>1111", "", no_vms);
	scenario("vm import - --print", xml, 0, "<genid/>", "it gets a new one", twin);
	scenario("vm import - --print", xml, 0, "<source bridge=\"br0\"/>",
		 "address 00:50:56:AA:BB:CC is already used by web1, so it gets a new one", twin);
	scenario("vm import - --print", xml, 0, "<name>shop</name>",
		 "its machine UUID is already used by web1, so it gets a new one", twin);
	if (!has_tools())
		return;
	image = make_image("vmdk");
	line = mem_printf("vm import %s/web.vmx --bus sata --print", fake_daemon_directory);
	write_text("web.vmx", vmx);
	scenario(line, NULL, 0, "<uuid>34124d56-7856-bc9a-def0-123456789abc</uuid>",
		 "sda: ", no_vms);
	scenario(line, NULL, 0, "<mac address='00:50:56:aa:bb:cc'/>", "sda: ", no_vms);
	scenario(line, NULL, 0, "<source bridge='br0'/>",
		 "is already used by web1, so it gets a new one",
		 twin);
}

/* ---- images ---- */

/* As others write them: qemu-img goes by their rounded geometry, or takes them for raw disks. */
static void change_creator(const char *path, const char *creator)
{
	uint8_t footer[512];
	uint32_t sum = 0;
	FILE *file = fopen(path, "r+e");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	for (int end = 0; end < 2; end++) {
		fseek(file, end ? -512 : 0, end ? SEEK_END : SEEK_SET);
		if (fread(footer, 1, 512, file) != 512 || memcmp(footer, "conectix", 8) != 0)
			continue;
		memcpy(footer + 28, creator, 4);
		/* 61 cylinders of 4 heads and 17 sectors: 4148, not the 4199 of the disk. */
		memcpy(footer + 56, "\0\x3d\x4\x11", 4);
		memset(footer + 64, 0, 4);
		sum = 0;
		for (size_t i = 0; i < sizeof(footer); i++)
			sum += footer[i];
		sum = ~sum;
		for (int i = 0; i < 4; i++)
			footer[64 + i] = (uint8_t)(sum >> (24 - 8 * i));
		fseek(file, -512, SEEK_CUR);
		fwrite(footer, 1, 512, file);
	}
	fclose(file);
}

enum { SECTORS = 4199 };

/* A disk of an odd size, of which each sector says which it is. */
static char *make_marked(void)
{
	char *path = mem_printf("%s/marked", fake_daemon_directory);
	FILE *file = fopen(path, "we");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	for (int i = 0; i < SECTORS; i++)
		fprintf(file, "%-511d%c", i, 0);
	fclose(file);
	return path;
}

static bool are_same(const char *one, const char *other)
{
	return run("cmp", one, other, NULL) == 0;
}

/* In any format the disk is whole to its last sector, and no longer than it was. */
static void test_images(void)
{
	static const struct {
		const char *format, *options, *creator;
	} cases[] = {
		{ "raw", "preallocation=off" },
		{ "qcow2", "compat=0.10" },
		{ "qcow2", "cluster_size=512" },
		{ "qcow2", "extended_l2=on,compression_type=zstd" },
		{ "qcow2", "data_file=data" },
		{ "qcow2", "data_file=data,data_file_raw=on" },
		{ "qcow", "encryption=off" },
		{ "qed", "cluster_size=4096" },
		{ "vdi", "static=off" },
		{ "vdi", "static=on" },
		{ "parallels", "cluster_size=1048576" },
		{ "vmdk", "subformat=monolithicSparse" },
		{ "vmdk", "subformat=monolithicFlat" },
		{ "vmdk", "subformat=twoGbMaxExtentSparse" },
		{ "vmdk", "subformat=twoGbMaxExtentFlat" },
		{ "vmdk", "subformat=streamOptimized" },
		{ "vhdx", "subformat=dynamic" },
		{ "vhdx", "subformat=fixed" },
		{ "vpc", "subformat=dynamic,force_size=on" },
		{ "vpc", "subformat=dynamic,force_size=on", "vbox" },
		{ "vpc", "subformat=dynamic,force_size=on", "wa\0\0" },
		{ "vpc", "subformat=dynamic,force_size=on", "vpc " },
		{ "vpc", "subformat=fixed,force_size=on" },
		{ "vpc", "subformat=fixed,force_size=on", "vbox" },
	};
	static const struct exchange add[] = {
		{ ASK("vm"), { NO_VM } },
		{ ASK("vm-add"), { ADDED } },
		{ ASK("vms"), { OK("[{\"id\":5,\"name\":\"it\"}]") } },
		{ 0 },
	};
	_cleanup_(freep) char *marked = NULL;

	set_up();
	marked = make_marked();
	for (size_t i = 0; has_tools() && i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *name = mem_printf("whole-%zu", i);
		_cleanup_(freep) char *image = mem_printf("%s/%zu.img", fake_daemon_directory, i);
		_cleanup_(freep) char *copy = mem_printf("%s/%s/sda.raw", volume, name);
		_cleanup_(freep) char *line =
			mem_printf("vm import %s --name %s --network br0 --bus sata", image, name);

		CU_ASSERT_EQUAL(run("env", "-C", fake_daemon_directory, "qemu-img", "convert", "-f",
				    "raw", "-O", cases[i].format, "-o", cases[i].options, marked,
				    image, NULL),
				0);
		if (cases[i].creator)
			change_creator(image, cases[i].creator);
		scenario(line, NULL, 0, NULL, "it is added", add);
		if (!are_same(marked, copy)) {
			printf("\n%s, %s\n", cases[i].format, cases[i].options);
			CU_FAIL("the copy is another disk");
		}
		CU_ASSERT_EQUAL(count_in(name), 1);
	}
	CU_ASSERT_EQUAL(count_in(".clusterd/import"), 0);
}

/* The start of a disk from which Windows boots by BIOS: an active partition of its type. */
static void make_windows(const char *path)
{
	FILE *file = fopen(path, "r+e");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fseek(file, 446, SEEK_SET);
	fwrite("\x80\0\0\0\x07", 1, 5, file);
	fseek(file, 510, SEEK_SET);
	fwrite("\x55\xaa", 1, 2, file);
	fclose(file);
}

/* Without the drivers that virt-v2v would give it, it is told where to get them, and starts. */
static void test_windows(void)
{
	_cleanup_(freep) char *image = NULL, *line = NULL;

	set_up();
	if (!has_tools())
		return;
	setenv("VIRTIO_WIN", "/nonexistent", true);
	image = make_image("raw");
	line = mem_printf("vm import %s --name new --print", image);
	scenario(line, NULL, 0, "<pvspinlock state='on'/>\n  </features>", "", NULL);
	make_windows(image);
	scenario(line, NULL, 0, "offset='localtime'", "virtio-win.iso (https://", NULL);
	scenario(line, NULL, 0, "bus='sata'",
		 "use SATA, which every operating system can boot from", NULL);
	unsetenv("VIRTIO_WIN");
}

/* Nothing is written before it is known that the VM can be added. */
static void test_name_is_taken(void)
{
	static const struct exchange taken[] = { { ASK("vm"), { OK(VM1) } }, { 0 } };
	_cleanup_(freep) char *image = NULL, *line = NULL;

	set_up();
	if (!has_tools())
		return;
	image = make_image("qcow2");
	line = mem_printf("vm import %s --name web1", image);
	scenario(line, NULL, 1, NULL, "a VM named 'web1' already exists", taken);
	CU_ASSERT_FALSE(exists("web1"));
}

/* Hours of copying are not lost when the cluster says no at the end, nor is anything in its way. */
static void test_refused_at_the_end(void)
{
	static const struct exchange refused[] = { { ASK("vm"), { NO_VM } },
						   { ASK("vm-add"),
						     { NO("no-quorum", "no majority") } },
						   { 0 } };
	static const struct exchange again[] = { { ASK("vms"), { OK("[]") } }, WHOSE,
						 { ASK("vm"), { NO_VM } }, { 0 } };
	_cleanup_(freep) char *image = NULL, *line = NULL;

	set_up();
	if (!has_tools())
		return;
	image = make_image("vmdk");
	line = mem_printf("vm import %s --name late --bus sata", image);
	scenario(line, NULL, 5, NULL,
		 "do not need to be copied again: run clusterctl vm add", refused);
	CU_ASSERT_TRUE(exists("late/sda.raw"));
	CU_ASSERT_TRUE(exists("late/late.xml"));
	scenario(line, NULL, 1, NULL, "data1/late already exists, and may hold", again);
	CU_ASSERT_TRUE(exists("late/late.xml"));
}

/* ---- who is killed ---- */

static struct incoming *begin(const char *name)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	struct incoming *incoming = NULL;

	CU_ASSERT_EQUAL(staging_open(volume, name, &incoming, &why), 0);
	CU_ASSERT_STRING_EQUAL(buf_str(&why), "");
	return incoming;
}

static void write_half(const struct incoming *incoming)
{
	_cleanup_(freep) char *path = staging_path(incoming, "sda.raw");
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0 || write(fd, "half", 4) != 4)
		_exit(1);
	close(fd);
}

/* One that is killed leaves what the next one removes; one that works is left in peace. */
static void test_killed(void)
{
	_cleanup_(staging_closep) struct incoming *busy = NULL, *next = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	int status = 0;
	pid_t pid;

	set_up();
	busy = begin("busy");
	write_half(busy);
	fflush(NULL);
	pid = fork();
	if (pid == 0) {
		write_half(begin("killed"));
		raise(SIGKILL);
	}
	waitpid(pid, &status, 0);
	CU_ASSERT_TRUE(WIFSIGNALED(status));
	CU_ASSERT_FALSE(exists("killed"));
	CU_ASSERT_EQUAL(count_in(".clusterd/import"), 2);
	next = begin("next");
	CU_ASSERT_EQUAL(count_in(".clusterd/import"), 2);

	CU_ASSERT_EQUAL(staging_land(busy, &why), 0);
	CU_ASSERT_TRUE(exists("busy/sda.raw"));
	staging_close(steal_ptr(busy));
	staging_close(steal_ptr(next));
	CU_ASSERT_TRUE(exists("busy/sda.raw"));
	CU_ASSERT_FALSE(exists("next"));
	CU_ASSERT_EQUAL(count_in(".clusterd/import"), 0);
}

/* The second of two imports with the same name does not replace the first. */
static void test_same_name(void)
{
	_cleanup_(staging_closep) struct incoming *one = NULL, *other = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };

	set_up();
	one = begin("twice");
	other = begin("twice");
	write_half(one);
	write_half(other);
	CU_ASSERT_EQUAL(staging_land(one, &why), 0);
	CU_ASSERT_TRUE(staging_land(other, &why) < 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&why), "cannot rename"));
	CU_ASSERT_EQUAL(count_in("twice"), 1);
}

UNIT_MAIN("clusterctl/vm/import", { "usage", test_usage }, { "bad values", test_bad_values },
	  { "definition", test_definition }, { "stray disks", test_stray_disks },
	  { "devices", test_devices },
	  { "known images", test_known_images }, { "links", test_links },
	  { "copy as backing file", test_copy_as_backing_file },
	  { "files of others", test_files_of_others },
	  { "files in headers", test_files_in_headers },
	  { "secrets and servers", test_secrets_and_servers },
	  { "unattached disk", test_unattached_disk },
	  { "firmware", test_firmware },
	  { "firmware unnamed", test_firmware_unnamed }, { "programs", test_programs },
	  { "networks", test_networks }, { "bridges", test_bridges },
	  { "in place", test_in_place }, { "archive", test_archive },
	  { "described", test_described }, { "identity", test_identity },
	  { "tags", test_tags },
	  { "two storages", test_two_storages }, { "snapshots", test_snapshots },
	  { "manifest", test_manifest }, { "disks are copied", test_disks_are_copied },
	  { "other files", test_other_files }, { "name like", test_name_like },
	  { "images", test_images }, { "windows", test_windows },
	  { "name is taken", test_name_is_taken },
	  { "refused at the end", test_refused_at_the_end }, { "killed", test_killed },
	  { "same name", test_same_name })
