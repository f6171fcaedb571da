/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests converting values as people type them, and explaining mistakes. */
#include "base/user_input.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/unit.h"

/* NULL: left as it is, be it good or unclear. */
static const struct {
	enum input_kind kind;
	const char *typed, *mended;
} cases[] = {
	{ TYPED_SIZE, "4G", NULL },
	{ TYPED_SIZE, "512M", NULL },
	{ TYPED_SIZE, "20GiB", NULL },
	{ TYPED_SIZE, "0", NULL },
	{ TYPED_SIZE, "4GB", "4G" },
	{ TYPED_SIZE, "4 GB", "4G" },
	{ TYPED_SIZE, "4g", "4G" },
	{ TYPED_SIZE, "256m", "256M" },
	{ TYPED_SIZE, "4Gi", "4G" },
	{ TYPED_SIZE, " 4 gib ", "4G" },
	{ TYPED_SIZE, "0.5T", "512G" },
	{ TYPED_SIZE, "1,5G", "1536M" },
	{ TYPED_SIZE, "1.5G", "1536M" },
	{ TYPED_SIZE, "0.125G", "128M" },
	{ TYPED_SIZE, "0.1G", "103M" },
	{ TYPED_SIZE, "2048MB", "2G" },
	{ TYPED_SIZE, "1,500G", NULL },
	{ TYPED_SIZE, "1.024M", NULL },
	{ TYPED_SIZE, "1.5.5G", NULL },
	{ TYPED_SIZE, "4096", NULL },
	{ TYPED_SIZE, "4 potatoes", NULL },
	{ TYPED_SIZE, "-4G", NULL },
	{ TYPED_SIZE, "G", NULL },
	{ TYPED_SIZE, "", NULL },
	{ TYPED_SIZE, "4G 5G", NULL },
	{ TYPED_SIZE, "99999999999999T", NULL },
	{ TYPED_SIZE, "0GB", NULL },

	{ TYPED_TIME, "90s", NULL },
	{ TYPED_TIME, "5m", NULL },
	{ TYPED_TIME, "500ms", NULL },
	{ TYPED_TIME, "5min", "300s" },
	{ TYPED_TIME, "5 minutes", "300s" },
	{ TYPED_TIME, "90 sec", "90s" },
	{ TYPED_TIME, "90S", "90s" },
	{ TYPED_TIME, "1h30m", "5400s" },
	{ TYPED_TIME, "1 h 30 min", "5400s" },
	{ TYPED_TIME, "1.5h", "5400s" },
	{ TYPED_TIME, "0,5 h", "1800s" },
	{ TYPED_TIME, "2 days", "172800s" },
	{ TYPED_TIME, "1.5s", "1500ms" },
	{ TYPED_TIME, "5", NULL },
	{ TYPED_TIME, "1:30", NULL },
	{ TYPED_TIME, "5 weeks", NULL },
	{ TYPED_TIME, "soon", NULL },

	{ TYPED_YES_NO, "yes", NULL },
	{ TYPED_YES_NO, "no", NULL },
	{ TYPED_YES_NO, "Yes", "yes" },
	{ TYPED_YES_NO, "true", "yes" },
	{ TYPED_YES_NO, "ON", "yes" },
	{ TYPED_YES_NO, "1", "yes" },
	{ TYPED_YES_NO, "enabled", "yes" },
	{ TYPED_YES_NO, "False", "no" },
	{ TYPED_YES_NO, "off", "no" },
	{ TYPED_YES_NO, "0", "no" },
	{ TYPED_YES_NO, "disabled", "no" },
	{ TYPED_YES_NO, "maybe", NULL },
	{ TYPED_YES_NO, "2", NULL },
	{ TYPED_YES_NO, "", NULL },

	{ TYPED_ADDRESS, "10.0.0.1", NULL },
	{ TYPED_ADDRESS, "fd00::1", NULL },
	{ TYPED_ADDRESS, "n2.example.com", NULL },
	{ TYPED_ADDRESS, "[fd00::1]", "fd00::1" },
	{ TYPED_ADDRESS, "10.0.0.1/24", "10.0.0.1" },
	{ TYPED_ADDRESS, "fd00::1/64", "fd00::1" },
	{ TYPED_ADDRESS, "n2.example.com.", "n2.example.com" },
	{ TYPED_ADDRESS, "10.0.0.1/99999", NULL },
	{ TYPED_ADDRESS, "nas1/export", NULL },
	{ TYPED_ADDRESS, "10.0.0.1:5405", NULL },
	{ TYPED_ADDRESS, "[fd00::1]:5405", NULL },
	{ TYPED_ADDRESS, "fe80::1%eth0", NULL },
	{ TYPED_ADDRESS, "[]", NULL },
	{ TYPED_ADDRESS, "", NULL },

	{ TYPED_MAC, "52:54:00:ab:cd:ef", NULL },
	{ TYPED_MAC, "52:54:00:AB:CD:EF", NULL },
	{ TYPED_MAC, "52-54-00-AB-CD-EF", "52:54:00:ab:cd:ef" },
	{ TYPED_MAC, "5254.00ab.cdef", "52:54:00:ab:cd:ef" },
	{ TYPED_MAC, "525400abcdef", "52:54:00:ab:cd:ef" },
	{ TYPED_MAC, "52-54-00-AB-CD", NULL },
	{ TYPED_MAC, "52-54-00-AB-CD-EF-01", NULL },
	{ TYPED_MAC, "vnet0", NULL },
};

static void test_mend(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *mended = input_normalize(cases[i].kind, cases[i].typed);
		const char *wanted = cases[i].mended;

		if (!mended == !wanted && (!wanted || strcmp(mended, wanted) == 0))
			continue;
		printf("'%s' became '%s'\n", cases[i].typed, mended ? mended : "(left)");
		CU_FAIL("mended");
	}
}

/* A mended input is valid: it is not mended again. */
static void test_once(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *again = NULL;

		if (cases[i].mended)
			again = input_normalize(cases[i].kind, cases[i].mended);
		CU_ASSERT_PTR_NULL(again);
	}
}

static void test_explain(void)
{
	static const struct {
		enum input_kind kind;
		const char *typed, *why;
	} unclear[] = {
		{ TYPED_SIZE, "4096", "4096 needs a unit: write 4096K, 4096M or 4096G" },
		{ TYPED_SIZE, "4G", NULL },
		{ TYPED_SIZE, "much", NULL },
		{ TYPED_TIME, "5",
		  "5 needs a unit: write 5s for seconds, 5m for minutes, 5h for hours, 5d for days "
		  "or 5ms for milliseconds" },
		{ TYPED_YES_NO, "7", NULL },
		{ TYPED_ADDRESS, "10.0.0.1", NULL },
		{ TYPED_ADDRESS, "10.0.0.1:5405", "a port is not allowed here: write 10.0.0.1" },
		{ TYPED_ADDRESS, "[fd00::1]:5405", "a port is not allowed here: write fd00::1" },
		{ TYPED_ADDRESS, "fe80::1%eth0",
		  "a link-local address (fe80, with % and an interface) works only on one link: "
		  "use another address of the machine" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(unclear); i++) {
		char room[TYPED_WHY_SIZE];
		const char *why = input_explain(unclear[i].kind, unclear[i].typed, room);

		CU_ASSERT_EQUAL(!why, !unclear[i].why);
		if (why && unclear[i].why)
			CU_ASSERT_STRING_EQUAL(why, unclear[i].why);
	}
}

static void test_units(void)
{
	static const struct {
		const char *unit, *typed, *number;
	} units[] = {
		{ "s", "90", NULL },	   { "s", "90s", "90" },     { "s", "5min", "300" },
		{ "s", "1.5s", NULL },	   { "s", "long", NULL },    { "ms", "300", NULL },
		{ "ms", "0.3s", "300" },   { "ms", "2 s", "2000" },  { "MiB", "1G", "1024" },
		{ "MiB", "1 GB", "1024" }, { "MiB", "100K", NULL },  { "MiB/s", "100MB/s", "100" },
		{ "MiB/s", "1G", "1024" }, { "%", "80%", "80" },     { "%", "80 %", "80" },
		{ "%", "much", NULL },	   { "", "3x", NULL },	     { "MiB/s", "1Gb/s", NULL },
	};

	for (size_t i = 0; i < ARRAY_SIZE(units); i++) {
		_cleanup_(freep) char *number = input_in_units(units[i].unit, units[i].typed);

		if (!number != !units[i].number ||
		    (number && strcmp(number, units[i].number) != 0)) {
			printf("%s in %s: %s\n", units[i].typed, units[i].unit,
			       number ? number : "(none)");
			CU_FAIL("units");
		}
	}
}

static void test_file(void)
{
	static const struct {
		const char *text, *mended;
	} files[] = {
		{ "password=a\n", "password=a\n" },
		{ "\xef\xbb\xbfpassword=a\r\npin=1\r\n", "password=a\npin=1\n" },
		{ "password=a\r", "password=a" },
		{ "a\rb\n", "a\rb\n" },
		{ "", "" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		_cleanup_(freep) char *text = mem_strdup(files[i].text);

		CU_ASSERT_EQUAL(input_file(text, strlen(text)), strlen(files[i].mended));
		CU_ASSERT_STRING_EQUAL(text, files[i].mended);
	}
}

static void test_hosts(void)
{
	CU_ASSERT_TRUE(input_same_host("n2", "N2"));
	CU_ASSERT_TRUE(input_same_host("n2", "N2.Example.com"));
	CU_ASSERT_TRUE(input_same_host("n2.example.com", "N2"));
	CU_ASSERT_FALSE(input_same_host("n2.example.com", "n2.example.org"));
	CU_ASSERT_FALSE(input_same_host("n2", "n20"));
	CU_ASSERT_FALSE(input_same_host("", ""));
}

UNIT_MAIN("base/user_input", { "mend", test_mend }, { "once", test_once },
	  { "explain", test_explain }, { "units", test_units }, { "file", test_file },
	  { "hosts", test_hosts })
