/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the defaults that domain_read() gives a definition for its files on volumes. */
#include <errno.h>
#include <string.h>

#include "domain/definition.h"
#include "tests/unit/unit.h"

#define GUEST(os, devices)                                                                         \
	"<domain type='kvm'><name>web1</name>"                                                     \
	"<uuid>24a2fa07-4b94-5348-8da7-519dd38d7895</uuid><memory unit='GiB'>1</memory>" os        \
	"<devices>" devices "</devices></domain>"
#define BIOS "<os><type>hvm</type></os>"
#define UEFI "<os firmware='efi'><type>hvm</type></os>"
#define DISK(driver, path)                                                                         \
	"<disk type='file'>" driver "<source file='" path "'/><target dev='vda'/></disk>"

static const char *const volumes[] = { "/v" };

/* The kept definition; NULL: refused, with the reason in why. */
static char *keep(const char *xml, bool bound, char why[DOMAIN_WHY_SIZE])
{
	struct domain_rules rules = { .volumes = volumes, .volumes_n = 1,
				      .refuse_local_state = !bound };
	_cleanup_(domain_freep) struct domain *domain = NULL, *again = NULL;
	struct buf out = { 0 };

	why[0] = '\0';
	if (domain_read(xml, strlen(xml), &rules, &domain, why, DOMAIN_WHY_SIZE) < 0)
		return NULL;
	domain_canonical(domain, &out);
	/* And what was kept is kept as it is. */
	CU_ASSERT_EQUAL_FATAL(
		domain_read(buf_str(&out), out.len, &rules, &again, why, DOMAIN_WHY_SIZE), 0);
	CU_ASSERT_EQUAL(domain_essence(domain)->digest, domain_essence(again)->digest);
	return buf_steal_str(&out);
}

static void expect(const char *xml, bool bound, const char *has, const char *lacks)
{
	char why[DOMAIN_WHY_SIZE];
	_cleanup_(freep) char *kept = keep(xml, bound, why);

	CU_ASSERT_PTR_NOT_NULL_FATAL(kept);
	if (has && !strstr(kept, has))
		printf("no %s in %s\n", has, kept);
	CU_ASSERT_TRUE(!has || strstr(kept, has));
	CU_ASSERT_TRUE(!lacks || !strstr(kept, lacks));
}

static void test_disks(void)
{
	/* A missing attribute is set … */
	expect(GUEST(BIOS, DISK("", "/v/a.raw")), false,
	       "<driver name=\"qemu\" cache=\"none\" error_policy=\"stop\" "
	       "rerror_policy=\"stop\"/>",
	       NULL);
	/* … and what is said stays. */
	expect(GUEST(BIOS, DISK("<driver type='raw' cache='writeback'/>", "/v/a.raw")), false,
	       "<driver type=\"raw\" cache=\"writeback\" error_policy=\"stop\"", "none");
	expect(GUEST(BIOS, DISK("<driver cache='directsync' error_policy='stop'/>", "/v/a")), false,
	       "cache=\"directsync\" error_policy=\"stop\" rerror_policy=\"stop\"", "none");
	/* Others' storage, and media, are none of ours. */
	expect(GUEST(BIOS, DISK("", "/w/a.raw")), false, NULL, "<driver");
	expect(GUEST(BIOS, "<disk type='file' device='cdrom'><source file='/v/a.iso'/>"
			   "<target dev='sda'/></disk>"), false, NULL, "<driver");
}

/* The next edit does not change the values that a guest runs with. */
static void test_runs(void)
{
	static const char xml[] = GUEST(BIOS, DISK("<driver name='qemu'/>", "/v/a.raw"));
	struct domain_rules rules = { .runs = true };
	_cleanup_(domain_freep) struct domain *domain = NULL;
	_cleanup_(buf_free) struct buf kept = { 0 };
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_EQUAL_FATAL(
		domain_read(xml, strlen(xml), &rules, &domain, why, sizeof(why)), 0);
	CU_ASSERT_STRING_EQUAL(domain_essence(domain)->disks[0]->cache, "");
	domain_canonical(domain, &kept);
	expect(buf_str(&kept), false, "cache=\"default\" error_policy=\"stop\"", "none");
}

static void test_errors(void)
{
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_PTR_NULL(keep(GUEST(BIOS, DISK("<driver error_policy='report'/>", "/v/a")), false,
				why));
	CU_ASSERT_PTR_NOT_NULL(strstr(why,
				      "disk vda is on a volume and has error_policy='report'"));
	CU_ASSERT_PTR_NULL(keep(GUEST(BIOS, DISK("<driver rerror_policy='ignore'/>", "/v/a")),
				false, why));
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "rerror_policy='ignore'"));
	expect(GUEST(BIOS, DISK("<driver error_policy='report'/>", "/w/a")), false, "report", NULL);
}

static void test_nvram(void)
{
	char why[DOMAIN_WHY_SIZE];

	expect(GUEST(UEFI, DISK("", "/v/web1/vda.raw")), false,
	       "<nvram>/v/web1/nvram.raw</nvram>", NULL);
	expect(GUEST(UEFI, DISK("", "/v/web1.raw")), false, "<nvram>/v/web1.nvram.raw</nvram>",
	       NULL);
	expect(GUEST("<os firmware='efi'><type>hvm</type><nvram template='/x'/></os>",
		     DISK("", "/v/web1.raw")), false,
	       "<nvram template=\"/x\">/v/web1.nvram.raw</nvram>", NULL);
	/* libvirt may have them already, on the node that this one stays on. */
	expect(GUEST(UEFI, DISK("", "/v/web1.raw")), true, NULL, "nvram");
	expect(GUEST(BIOS, DISK("", "/v/web1.raw")), false, NULL, "nvram");
	/* As libvirt 9.0 writes one that runs; it refuses to start that again as it is. */
	expect(GUEST("<os><type>hvm</type><firmware><feature enabled='no' name='secure-boot'/>"
		     "</firmware><loader type='pflash'>/x</loader><nvram>/v/x</nvram></os>", ""),
	       false, "<loader", "<firmware");
	/* Existing variables are not left behind silently. */
	CU_ASSERT_PTR_NULL(keep(GUEST("<os firmware='efi'><type>hvm</type><nvram>/w/x</nvram></os>",
				      DISK("", "/v/web1.raw")), false, why));
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "(NVRAM /w/x)"));
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "vm import --copy-disks"));
	CU_ASSERT_PTR_NULL(keep(GUEST(UEFI, DISK("", "/w/web1.raw")), false, why));
}

/* libvirt 9.0 takes no notice of the path. */
static void test_tpm(void)
{
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_PTR_NULL(keep(GUEST(BIOS, "<tpm><backend type='emulator'><source type='dir' "
					    "path='/v/tpm'/></backend></tpm>"), false, why));
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "TPM state"));
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "remove the <tpm>"));
}

UNIT_MAIN("domain/disk_policy", { "disks", test_disks }, { "runs", test_runs },
	  { "errors", test_errors }, { "nvram", test_nvram }, { "tpm", test_tpm })
