/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the cluster's mark in a definition, and the XML for a start. */
#include "domain/metadata.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "tests/unit/data.h"
#include "tests/unit/unit.h"
#include "wire/limits.h"

#define NS "xmlns:c='https://clusterd.example/xmlns/domain/1'"
#define WITH(metadata) \
	"<domain type='kvm'><name>w</name><uuid>U</uuid><metadata>" metadata "</metadata></domain>"

static void test_read(void)
{
	static const struct {
		const char *xml;
		int r;
		uint64_t vm, generation;
	} cases[] = {
		{ WITH("<c:vm " NS " id='12' generation='3'/>"), 0, 12, 3 },
		{ WITH("<vm xmlns='https://clusterd.example/xmlns/domain/1' "
		       "generation='3' id='12'/>"),
		  0, 12, 3 },
		{ WITH("<c:vm " NS
		       " id='18446744073709551615' generation='0' later='x'><c:y/></c:vm>"),
		  0, UINT64_MAX, 0 },
		{ WITH("<o:x xmlns:o='urn:o'/><c:later " NS "/><c:vm " NS
		       " id='1' generation='2'/>"),
		  0, 1, 2 },
		{ WITH(""), -ENOENT },
		{ "<domain/>", -ENOENT },
		{ WITH("<c:vm xmlns:c='urn:other' id='12' generation='3'/>"), -ENOENT },
		{ WITH("<vm id='12' generation='3'/>"), -ENOENT },
		{ "<domain><c:vm " NS " id='12' generation='3'/></domain>", -ENOENT },
		{ WITH("<c:vm " NS " id='12'/>"), -EBADMSG },
		{ WITH("<c:vm " NS " generation='12'/>"), -EBADMSG },
		{ WITH("<c:vm " NS " id='12 ' generation='3'/>"), -EBADMSG },
		{ WITH("<c:vm " NS " id='-1' generation='3'/>"), -EBADMSG },
		{ WITH("<c:vm " NS " id='18446744073709551616' generation='3'/>"), -EBADMSG },
		{ WITH("<c:vm " NS " id='1' generation='3'/><c:vm " NS " id='2' generation='3'/>"),
		  -EBADMSG },
		{ WITH("<c:vm id='12' generation='3'/>"), -EBADMSG }, /* no such prefix */
		{ "<domain><metadata>", -EBADMSG },
		{ "", -EBADMSG },
		{ "<pool/>", -EBADMSG },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct domain_mark mark = { .vm = 4711 };
		int r = domain_metadata(cases[i].xml, strlen(cases[i].xml), &mark);

		if (r != cases[i].r)
			printf("case %zu: %d\n", i, r);
		CU_ASSERT_EQUAL(r, cases[i].r);
		CU_ASSERT_EQUAL(mark.vm, r == 0 ? cases[i].vm : 4711);
		CU_ASSERT_EQUAL(mark.generation, cases[i].generation);
		CU_ASSERT_STRING_EQUAL(mark.uuid, r == 0 ? "U" : "");
	}
}

static size_t count(const char *text, const char *what)
{
	size_t n = 0;

	while ((text = strstr(text, what))) {
		text += strlen(what);
		n++;
	}
	return n;
}

/* A started guest bears the mark, and the live domain shows it. */
static void test_real(void)
{
	static const char *const files[] = {
		"domain/plain.live.xml", "domain/full.live.xml", "domain/full.live-inactive.xml",
		"domain/terse.live.xml", "domain/firmware.live.xml", "domain/devices.live.xml",
	};

	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		_cleanup_(buf_free) struct buf xml = { 0 };
		_cleanup_(buf_free) struct buf again = { 0 };
		struct domain_mark mark = { 0 };

		data_read(files[i], &xml);
		CU_ASSERT_EQUAL(domain_metadata(buf_str(&xml), xml.len, &mark), 0);
		CU_ASSERT_EQUAL(mark.vm, 12);
		CU_ASSERT_EQUAL(mark.generation, 3);
		CU_ASSERT_EQUAL(strlen(mark.uuid), 36);
		/* A later start replaces the mark of the earlier one. */
		CU_ASSERT_EQUAL(domain_for_start(buf_str(&xml), xml.len, 13, 4, NULL, NULL, &again),
				0);
		CU_ASSERT_EQUAL(domain_metadata(buf_str(&again), again.len, &mark), 0);
		CU_ASSERT_EQUAL(mark.vm, 13);
		CU_ASSERT_EQUAL(mark.generation, 4);
		CU_ASSERT_EQUAL(count(buf_str(&again), "clusterd:vm"), 1);
		CU_ASSERT_EQUAL(count(buf_str(&again), "os:info"), count(buf_str(&xml), "os:info"));
	}
}

/* A new guest must not inherit the thaw that was owed to the one before. */
static void test_nothing_owed_at_start(void)
{
	static const char xml[] = "<domain><name>a</name><metadata><o:owed thaw='yes' xmlns:o='"
				  DOMAIN_OWED_NAMESPACE "'/></metadata></domain>";
	_cleanup_(buf_free) struct buf out = { 0 };

	CU_ASSERT_EQUAL(domain_for_start(xml, strlen(xml), 13, 4, NULL, NULL, &out), 0);
	CU_ASSERT_EQUAL(count(buf_str(&out), "thaw"), 0);
}

static void test_for_start(void)
{
	static const char xml[] = "<domain type='kvm' id='3'><name>old</name><memory>1</memory>"
				  "<metadata><o:x xmlns:o='urn:o'/></metadata></domain>";
	static const char wanted[] =
		"<domain type=\"kvm\">\n"
		"  <name>web1</name>\n"
		"  <memory>1</memory>\n"
		"  <metadata>\n"
		"    <clusterd:vm xmlns:clusterd=\"https://clusterd.example/xmlns/domain/1\""
		" id=\"12\" generation=\"3\"/>\n"
		"    <o:x xmlns:o=\"urn:o\"/>\n"
		"  </metadata>\n"
		"</domain>\n";
	_cleanup_(buf_free) struct buf out = { 0 };

	CU_ASSERT_EQUAL(domain_for_start(xml, sizeof(xml) - 1, 12, 3, "web1", NULL, &out), 0);
	CU_ASSERT_STRING_EQUAL(buf_str(&out), wanted);
}

/* A guest that reboots itself does not end, whatever its definition says. */
static void test_reboots(void)
{
	static const struct {
		const char *written, *started;
	} cases[] = {
		{ "<on_reboot>destroy</on_reboot>", "<on_reboot>restart</on_reboot>" },
		{ "<on_reboot>preserve</on_reboot>", "<on_reboot>restart</on_reboot>" },
		{ "<on_reboot>rename-restart</on_reboot>", "<on_reboot>restart</on_reboot>" },
		{ "<on_reboot>restart</on_reboot>", "<on_reboot>restart</on_reboot>" },
		{ "<on_poweroff>destroy</on_poweroff>", "<on_poweroff>destroy</on_poweroff>" },
		{ "<on_poweroff>restart</on_poweroff>", "<on_poweroff>restart</on_poweroff>" },
		{ "<on_poweroff>preserve</on_poweroff>", "<on_poweroff>destroy</on_poweroff>" },
		{ "<on_crash>preserve</on_crash>", "<on_crash>preserve</on_crash>" },
		{ "<on_crash>coredump-destroy</on_crash>",
		  "<on_crash>coredump-destroy</on_crash>" },
		{ "<on_crash>rename-restart</on_crash>", "<on_crash>restart</on_crash>" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *xml = mem_printf("<domain><name>a</name>%s</domain>",
							cases[i].written);
		_cleanup_(buf_free) struct buf out = { 0 };

		CU_ASSERT_EQUAL(domain_for_start(xml, strlen(xml), 1, 1, NULL, NULL, &out), 0);
		if (!strstr(buf_str(&out), cases[i].started))
			CU_FAIL(cases[i].written);
	}
}

/* A definition that a newer libvirt has completed starts on an older one. */
static void test_implied_watchdog(void)
{
	static const char format[] = "<domain><name>a</name><devices><watchdog model='i6300esb'/>"
				     "<watchdog model='itco' action='%s'/></devices></domain>";
	_cleanup_(freep) char *implied = mem_printf(format, "reset");
	_cleanup_(freep) char *chosen = mem_printf(format, "none");
	_cleanup_(buf_free) struct buf out = { 0 };

	CU_ASSERT_EQUAL(domain_for_start(implied, strlen(implied), 1, 1, NULL, NULL, &out), 0);
	CU_ASSERT_PTR_NULL(strstr(buf_str(&out), "itco"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&out), "i6300esb"));
	buf_reset(&out);
	CU_ASSERT_EQUAL(domain_for_start(chosen, strlen(chosen), 1, 1, NULL, NULL, &out), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&out), "itco"));
}

#define PLAIN \
	"<loader readonly='yes' type='pflash' format='raw'>/fw/CODE_4M.fd</loader>" \
	"<nvram template='/fw/VARS_4M.fd' templateFormat='raw' format='raw'>/v/a</nvram>"
#define SECURE \
	"<loader readonly='yes' secure='yes' type='pflash'>/fw/CODE_4M.ms.fd</loader>" \
	"<nvram template='/fw/VARS_4M.ms.fd'>/v/a</nvram>"
#define STATELESS "<loader type='rom' stateless='yes'>/fw/OVMF.fd</loader>"
#define WISH(on) \
	"<firmware><feature enabled='" on "' name='enrolled-keys'/>" \
	"<feature enabled='" on "' name='secure-boot'/></firmware>"

static void start_with_os(const char *os, struct buf *out)
{
	_cleanup_(freep) char *xml = mem_printf("<domain><name>a</name>%s</domain>", os);

	CU_ASSERT_EQUAL(domain_for_start(xml, strlen(xml), 1, 1, NULL, NULL, out), 0);
}

/* The libvirt of Debian 12 takes the files of a firmware or the wish for one, never both. */
static void test_firmware_chosen(void)
{
	static const struct {
		const char *recorded, *started, *file;
	} cases[] = {
		{ "<os firmware='efi'>" WISH("no") PLAIN "</os>", "<os>" PLAIN "</os>",
		  "format=\"raw\">/fw/CODE_4M.fd<" },
		{ "<os firmware='efi'>" WISH("yes") SECURE "</os>", "<os>" SECURE "</os>",
		  "secure=\"yes\" type=\"pflash\">/fw/CODE_4M.ms.fd<" },
		{ "<os>" WISH("yes") SECURE "</os>", "<os>" SECURE "</os>",
		  "template=\"/fw/VARS_4M.ms.fd\">/v/a<" },
		{ "<os firmware='efi'>" STATELESS "</os>", "<os>" STATELESS "</os>",
		  ">/fw/OVMF.fd<" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf out = { 0 }, wanted = { 0 };

		start_with_os(cases[i].recorded, &out);
		start_with_os(cases[i].started, &wanted);
		CU_ASSERT_STRING_EQUAL(buf_str(&out), buf_str(&wanted));
		CU_ASSERT_PTR_NULL(strstr(buf_str(&out), "firmware"));
		CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&out), cases[i].file));
	}
}

static void test_firmware_wished(void)
{
	static const char *const cases[] = {
		"<os firmware='efi'>" WISH("no") "<nvram>/v/a</nvram></os>",
		"<os firmware='efi'>" WISH("yes") "<loader secure='yes' type='pflash'/></os>",
		"<os firmware='efi'>" WISH("no") "<loader>/fw/CODE_4M.fd</loader></os>",
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf out = { 0 };

		start_with_os(cases[i], &out);
		CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&out), "<os firmware=\"efi\">"));
		CU_ASSERT_EQUAL(count(buf_str(&out), "<feature "), 2);
	}
}

/* Each libvirt forgets the paths of sockets only in the form in which it makes them itself. */
static void test_sockets(void)
{
	static const struct {
		const char *path;
		bool kept;
	} cases[] = {
		{ "/var/lib/libvirt/qemu/channel/target/domain-5-a/agent.0", false },
		{ "/var/lib/libvirt/qemu/channel/target/5-a/agent.0", false },
		{ "/run/libvirt/qemu/channel/15-a/agent.0", false },
		{ "/run/libvirt/qemu/channel/5-a.socket", true },
		{ "/run/mine/5-a/agent.0", true },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *xml =
			mem_printf("<domain><name>a</name><devices><channel type='unix'>"
				   "<source mode='bind' path='%s'/></channel></devices></domain>",
				   cases[i].path);
		_cleanup_(buf_free) struct buf out = { 0 };

		CU_ASSERT_EQUAL(domain_for_start(xml, strlen(xml), 1, 1, NULL, NULL, &out), 0);
		CU_ASSERT_EQUAL(strstr(buf_str(&out), cases[i].path) != NULL, cases[i].kept);
	}
}

static void test_for_start_refused(void)
{
	_cleanup_(buf_free) struct buf xml = { 0 };
	_cleanup_(buf_free) struct buf out = { 0 };

	CU_ASSERT_EQUAL(domain_for_start("<x/>", 4, 1, 1, NULL, NULL, &out), -EBADMSG);
	buf_append_str(&xml, "<domain><title>");
	while (xml.len < WIRE_XML_MAX - 30)
		buf_append_byte(&xml, 'x');
	buf_append_str(&xml, "</title></domain>");
	CU_ASSERT_EQUAL(domain_for_start(buf_str(&xml), xml.len, 1, 1, NULL, NULL, &out),
			-EMSGSIZE);
	while (xml.len <= WIRE_XML_MAX)
		buf_append_byte(&xml, ' ');
	CU_ASSERT_EQUAL(domain_for_start(buf_str(&xml), xml.len, 1, 1, NULL, NULL, &out),
			-EMSGSIZE);
	CU_ASSERT_EQUAL(out.len, 0);
}

UNIT_MAIN("domain/metadata", { "read", test_read }, { "real", test_real },
	  { "for_start", test_for_start }, { "reboots", test_reboots },
	  { "implied watchdog", test_implied_watchdog }, { "sockets", test_sockets },
	  { "firmware chosen", test_firmware_chosen }, { "firmware wished", test_firmware_wished },
	  { "for_start_refused", test_for_start_refused },
	  { "nothing is owed at a start", test_nothing_owed_at_start })
