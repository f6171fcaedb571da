/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What people bring, and what it is by what is in it. */
#include "clusterctl/vm/file_type.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "clusterctl/cli/text_encoding.h"
#include "tests/unit/unit.h"

#define BYTES(text) text, sizeof(text) - 1

static void test_judged(void)
{
	static const struct {
		const char *bytes;
		size_t size;
		enum file_type brought;
		const char *why;
	} cases[] = {
		{ BYTES("<domain type='kvm'/>"), BROUGHT_DEFINITION },
		{ BYTES("<!-- virsh edit web1 -->\n\n<domain/>"), BROUGHT_DEFINITION },
		{ BYTES("\xff\xfe<\0d\0o\0m\0a\0i\0n\0/\0>\0"), BROUGHT_DEFINITION },
		{ BYTES("\0<\0d\0o\0m\0a\0i\0n\0/\0>"), BROUGHT_DEFINITION },
		{ BYTES("<?xml version='1.0'?>\r\n<ovf:Envelope xmlns:ovf='x'>"), BROUGHT_OVF },
		{ BYTES(".encoding = \"UTF-8\"\r\nconfig.version = \"8\"\r\n"), BROUGHT_VMX },
		{ BYTES("#notes\nboot: order=scsi0\nmemory: 512\nscsi0: local:100/a.raw\n"),
		  BROUGHT_PROXMOX },
		{ BYTES("name: a\nscsi0: local:d.raw\n"), BROUGHT_PROXMOX },
		{ BYTES("virtio3: size=1G,file=fast:vm-100-disk-0\n"), BROUGHT_PROXMOX },
		{ BYTES("# Disk DescriptorFile\nversion=1\n"), BROUGHT_DISK },
		{ BYTES("<<< QEMU VM Virtual Disk Image >>>\n\0\0\0"), BROUGHT_DISK },
		{ BYTES("\xeb\x63\x90\0\0\0\0\0"), BROUGHT_DISK },
		{ BYTES("QFI\xfb\0\0\0\3"), BROUGHT_DISK },
		{ BYTES(""), BROUGHT_DISK },

		{ BYTES("\n<html><h1>404 Not Found</h1>"), BROUGHT_OTHER, "a web page" },
		{ BYTES("<!doctype HTML>"), BROUGHT_OTHER, "a web page" },
		{ BYTES("<!DOCTYPE a [<!ENTITY b \"c\">]><Envelope/>"), BROUGHT_OTHER, "DOCTYPE" },
		{ BYTES("<?xml version='1.0'?><VirtualBox/>"), BROUGHT_OTHER, "VBoxManage export" },
		{ BYTES("<domstatus state='running'>"), BROUGHT_OTHER, "virsh dumpxml" },
		{ BYTES("# virsh dumpxml web1\n<domain/>"), BROUGHT_OTHER, "before <domain" },
		{ BYTES("d41d8cd9  web1.qcow2\n"), BROUGHT_OTHER, "\"d41d8cd9  web1.qcow2\"" },
		{ BYTES("scsi0: Adaptec: reset\n"), BROUGHT_OTHER,
		  "a text file, not a disk image" },
		{ BYTES("root:$6$x:19000:0:99999:7:::\n"), BROUGHT_OTHER,
		  "a text file, not a disk image" },
		{ BYTES("\x14\x20\x28\x01\0\0"), BROUGHT_OTHER, "a Hyper-V configuration file" },
		{ BYTES("VMA\0\0\0"), BROUGHT_OTHER, "vma extract" },
		{ BYTES("\x28\xb5\x2f\xfd\0"), BROUGHT_PACKED, "zstd -d" },
		{ BYTES("\x04\x22\x4d\x18\0"), BROUGHT_OTHER, "lz4 -d" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf head = { 0 }, why = { 0 };
		enum file_type brought;

		buf_append(&head, cases[i].bytes, cases[i].size);
		brought = file_type_judge(&head, &why);
		if (brought != cases[i].brought ||
		    !strstr(buf_str(&why), cases[i].why ? cases[i].why : "")) {
			printf("\n%.40s: %d, %s\n", cases[i].bytes, (int)brought, buf_str(&why));
			CU_FAIL("it is something else");
		}
	}
}

static void test_bare_names(void)
{
	static const char *const names[][2] = {
		{ "a.img.xz", "a.img" }, { "a.iso.BZ2", "a.iso" }, { "a.vmdk", "a.raw" },
		{ "a.vhd.zst", "a.raw" }, { "a.qcow2", "a.qcow2" }, { "a.xz.img", "a.xz.img" },
		{ "a.tar.gz", "a.tar" }, { ".gz", "" }, { "a", "a" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		_cleanup_(freep) char *bare = file_type_bare_name(names[i][0]);

		CU_ASSERT_STRING_EQUAL(bare, names[i][1]);
	}
}

static void test_plain(void)
{
	static const struct {
		const char *bytes;
		size_t size;
		const char *text;
	} cases[] = {
		{ BYTES("<a/>"), "<a/>" },
		{ BYTES("\xef\xbb\xbf<a/>"), "<a/>" },
		{ BYTES("\xff\xfe<\0\xe4\0\xac\x20=\xd8\x00\xde"),
		  "<\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80" },
		{ BYTES("\xfe\xff\0<\0a"), "<a" },
		{ BYTES("\xff\xfe\x3d\xd8<\0"), "\xef\xbf\xbd<" },
		{ BYTES("<"), "<" },
		{ BYTES(".encoding = \"windows-1252\"\nname = \"B\xfcro\"\n"),
		  ".encoding = \"windows-1252\"\nname = \"B\xc3\xbcro\"\n" },
		{ BYTES(".encoding = \"GBK\"\nname = \"\xcd\xf8\"\n"),
		  ".encoding = \"GBK\"\nname = \"\xe7\xbd\x91\"\n" },
		{ BYTES("<?xml version='1.0' encoding='ISO-8859-1'?><a>\xe9</a>"),
		  "<?xml version='1.0' encoding='ISO-8859-1'?><a>\xc3\xa9</a>" },
		/* It says one thing and is another, or nobody knows what. */
		{ BYTES("encoding=\"GBK\" \xc3\xbc\n"), "encoding=\"GBK\" \xc3\xbc\n" },
		{ BYTES("encoding=\"none\" \xfc\n"), "encoding=\"none\" \xfc\n" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf text = { 0 };

		buf_append(&text, cases[i].bytes, cases[i].size);
		text_encoding_text(&text);
		CU_ASSERT_STRING_EQUAL(buf_str(&text), cases[i].text);
	}
}

static void put_file(const char *directory, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	CU_ASSERT_TRUE_FATAL(fd >= 0);
	close(fd);
}

/* The directory of a guest of VMware has one description, and much beside it. */
static void test_directory(void)
{
	static const char *const files[] = { "web.vmxf", "web.vmdk", "web.vmx~", "old.xml",
					     "b.xml",	 "web.vmx",  "two.VMX" };
	char directory[] = "/tmp/clusterd-test-brought-XXXXXX";
	_cleanup_(buf_free) struct buf none = { 0 }, several = { 0 }, other = { 0 };
	_cleanup_(freep) char *found = NULL, *nothing = NULL, *wanted = NULL;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	wanted = mem_printf("%s/web.vmx", directory);
	for (size_t i = 0; i < 3; i++)
		put_file(directory, files[i]);
	CU_ASSERT_EQUAL(file_type_find(directory, &nothing, &none), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&none), "it contains no VM configuration"));
	for (size_t i = 3; i < 6; i++)
		put_file(directory, files[i]);
	CU_ASSERT_EQUAL(file_type_find(directory, &found, &other), 0);
	CU_ASSERT_STRING_EQUAL(found ? found : "", wanted);
	CU_ASSERT_EQUAL(file_type_find(wanted, &nothing, &other), 0);
	CU_ASSERT_PTR_NULL(nothing);
	put_file(directory, files[6]);
	CU_ASSERT_EQUAL(file_type_find(directory, &nothing, &several), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&several), "the configurations of 2 VMs (.vmx)"));
	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", directory, files[i]);

		unlink(path);
	}
	rmdir(directory);
}

UNIT_MAIN("clusterctl/vm/file_type", { "directory", test_directory },
	  { "bare names", test_bare_names },
	  { "judged", test_judged }, { "plain", test_plain })
