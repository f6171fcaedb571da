/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests what a disk gets only at its start: its way of writing, and a label that keeps its owner.
 */
#include <errno.h>
#include <string.h>

#include "domain/definition.h"
#include "domain/metadata.h"
#include "tests/unit/unit.h"

#define DISK(target, driver, within)                                                               \
	"<disk type='file' device='disk'><driver name='qemu' type='raw' " driver "/>"              \
	"<source file='/v/" target "'>" within "</source><target dev='" target "' bus='virtio'/>"  \
	"</disk>"

static const char xml[] =
	"<domain type='kvm'><name>a</name><uuid>00000000-0000-4000-8000-000000000001</uuid>"
	"<memory>1048576</memory><os><type>hvm</type></os><devices>"
	DISK("vda", "cache='none' io='io_uring'", "")
	DISK("vdb", "cache='writeback' io='io_uring'", "<seclabel model='selinux' relabel='no'/>")
	DISK("vdc", "cache='none' io='threads'", "<seclabel model='dac' relabel='no'/>")
	DISK("vdd", "cache='directsync'", "")
	"</devices></domain>";

static void read_into(const char *text, struct buf *out)
{
	_cleanup_(domain_freep) struct domain *domain = NULL;
	char why[DOMAIN_WHY_SIZE] = "";

	CU_ASSERT_EQUAL_FATAL(domain_read(text, strlen(text), NULL, &domain, why, sizeof(why)), 0);
	domain_canonical(domain, out);
}

static unsigned count(const char *text, const char *part)
{
	unsigned n = 0;

	for (const char *at = text; (at = strstr(at, part)); at++)
		n++;
	return n;
}

static void test_kept(void)
{
	static const char *const targets[] = { "vda", "vdb", "vdc", "vdx" };
	_cleanup_(buf_free) struct buf before = { 0 }, start = { 0 }, kept = { 0 }, after = { 0 };

	read_into(xml, &before);
	CU_ASSERT_EQUAL_FATAL(domain_for_start(buf_str(&before), before.len, 12, 3, NULL, NULL,
					       &start), 0);
	CU_ASSERT_EQUAL_FATAL(domain_keep_owner(buf_str(&start), start.len, targets, 4, &kept), 0);
	CU_ASSERT_EQUAL(count(buf_str(&kept), "<seclabel model=\"dac\" relabel=\"no\"/>"), 3);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&kept), "owner=\"vda vdb\""));
	/* Labels written by others stay, and ours do not. */
	read_into(buf_str(&kept), &after);
	CU_ASSERT_EQUAL(count(buf_str(&after), "model=\"dac\""), 1);
	CU_ASSERT_EQUAL(count(buf_str(&after), "model=\"selinux\""), 1);
	CU_ASSERT_PTR_NULL(strstr(buf_str(&after), "owner="));
	/* Without our mark it would never be taken back. */
	CU_ASSERT_EQUAL(domain_keep_owner(buf_str(&before), before.len, targets, 4, &kept),
			-ENOENT);
}

static void keep_variables(const char *nvram, struct buf *start, struct buf *kept)
{
	static const char *const target = DOMAIN_VARIABLES_TARGET;
	_cleanup_(buf_free) struct buf text = { 0 };

	buf_printf(&text, "<domain><name>a</name><os firmware='efi'>%s</os></domain>", nvram);
	CU_ASSERT_EQUAL(domain_for_start(buf_str(&text), text.len, 12, 3, NULL, NULL, start), 0);
	CU_ASSERT_EQUAL(domain_keep_owner(buf_str(start), start->len, &target, 1, kept), 0);
}

/* Else the node that a guest has left takes the variables of UEFI away from it. */
static void test_variables(void)
{
	static const char *const forms[] = {
		"<nvram template='/t'>/v/a&amp;b</nvram>",
		"<nvram template='/t' type='file'><source file='/v/a&amp;b'/></nvram>",
	};

	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		_cleanup_(buf_free) struct buf start = { 0 }, kept = { 0 }, again = { 0 };
		_cleanup_(freep) char *path = NULL;

		keep_variables(forms[i], &start, &kept);
		path = domain_variables_path(buf_str(&kept), kept.len);
		CU_ASSERT_STRING_EQUAL(path ? path : "", "/v/a&b");
		CU_ASSERT_EQUAL(count(buf_str(&kept), "<nvram template=\"/t\" type=\"file\">"), 1);
		CU_ASSERT_EQUAL(count(buf_str(&kept), "/v/a"), 1);
		CU_ASSERT_EQUAL(count(buf_str(&kept), "model=\"dac\" relabel=\"no\""), 1);
		CU_ASSERT_EQUAL(count(buf_str(&kept), "owner=\"nvram\""), 1);
		CU_ASSERT_EQUAL(domain_for_start(buf_str(&kept), kept.len, 12, 4, NULL, NULL,
						 &again), 0);
		CU_ASSERT_EQUAL(count(buf_str(&again), "<nvram template=\"/t\">/v/a&amp;b<"), 1);
		CU_ASSERT_EQUAL(count(buf_str(&again), "seclabel"), 0);
	}
}

static void test_variables_left(void)
{
	static const char *const forms[] = {
		"", "<nvram template='/t'/>",
		"<nvram type='file'><source file='/v/a'><seclabel model='dac'><label>+1:+1</label>"
		"</seclabel></source></nvram>",
	};

	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		_cleanup_(buf_free) struct buf start = { 0 }, kept = { 0 };

		keep_variables(forms[i], &start, &kept);
		CU_ASSERT_STRING_EQUAL(buf_str(&kept), buf_str(&start));
	}
}

/* libvirt sees to it where a user is named, and not where it only wrote down its own choice. */
static void test_named(void)
{
	static const struct {
		const char *label;
		bool all;
	} cases[] = {
		{ "", false },
		{ "<seclabel type='static' model='dac'><label>+1000:+1000</label></seclabel>",
		  true },
		{ "<seclabel type='dynamic' model='dac'><baselabel>+1:+1</baselabel></seclabel>",
		  true },
		{ "<seclabel type='dynamic' model='dac' relabel='no'/>", true },
		{ "<seclabel type='none' model='dac'/>", true },
		{ "<seclabel type='dynamic' model='dac' relabel='yes'/>", false },
		{ "<seclabel type='static' model='selinux'><label>a:b</label></seclabel>", false },
	};
	static const char *const targets[] = { "vda", "vdb", "vdc", "vdd" };
	const char *end = strstr(xml, "</domain>");

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf text = { 0 }, start = { 0 }, kept = { 0 };

		buf_append(&text, xml, (size_t)(end - xml));
		buf_printf(&text, "%s%s", cases[i].label, end);
		CU_ASSERT_EQUAL_FATAL(domain_for_start(buf_str(&text), text.len, 12, 3, NULL, NULL,
						       &start), 0);
		for (size_t t = 0; t < ARRAY_SIZE(targets); t++)
			CU_ASSERT_EQUAL(domain_names_owner(buf_str(&start), start.len, targets[t]),
					cases[i].all || t == 2);
		CU_ASSERT_EQUAL_FATAL(domain_keep_owner(buf_str(&start), start.len, targets, 4,
							&kept), 0);
		CU_ASSERT_EQUAL(strstr(buf_str(&kept), "owner=\"vda vdb vdd\"") != NULL,
				!cases[i].all);
	}
}

/* On record stays what was defined. */
static void test_io(void)
{
	_cleanup_(buf_free) struct buf before = { 0 }, start = { 0 };

	read_into(xml, &before);
	CU_ASSERT_EQUAL(count(buf_str(&before), "io=\"io_uring\""), 2);
	CU_ASSERT_EQUAL_FATAL(domain_for_start(buf_str(&before), before.len, 12, 3, NULL, NULL,
					       &start), 0);
	CU_ASSERT_EQUAL(count(buf_str(&start), "io_uring"), 0);
	CU_ASSERT_EQUAL(count(buf_str(&start), "cache=\"none\" io=\"native\""), 1);
	CU_ASSERT_EQUAL(count(buf_str(&start), "cache=\"writeback\" io=\"threads\""), 1);
	CU_ASSERT_EQUAL(count(buf_str(&start), "io=\""), 3);
}

UNIT_MAIN("domain/image_owner", { "kept", test_kept }, { "named", test_named }, { "io", test_io },
	  { "variables", test_variables }, { "variables left", test_variables_left })
