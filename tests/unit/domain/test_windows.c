/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the generation ID of a definition, and the place for the copies of its TPM. */
#include <string.h>

#include "domain/clone.h"
#include "domain/device/genid.h"
#include "domain/device/tpm.h"
#include "tests/unit/unit.h"

#define ONE "11111111-1111-4111-8111-111111111111"
#define TWO "22222222-2222-4222-8222-222222222222"
#define GUEST(more, version)                                                                       \
	"<domain type='kvm'><name>w</name><memory>65536</memory>" more                             \
	"<os><type>hvm</type></os><devices><disk type='file'><source file='/v/w.raw'/>"            \
	"<target dev='vda'/></disk><tpm><backend type='emulator' version='" version "'/></tpm>"    \
	"</devices></domain>"
#define COPIES(dir) "<metadata><t:copies xmlns:t='" TPM_NAMESPACE "' dir='" dir "'/></metadata>"

static const char *const volumes[] = { "/v", "/w" };

/* NULL: it is refused. */
static char *on_record(const char *xml, bool copied)
{
	const struct domain_rules rules = { .uuid = ONE, .genid = TWO, .volumes = volumes,
					    .volumes_n = 2, .refuse_local_state = true,
					    .tpm = copied ? DOMAIN_TPM_COPIED : DOMAIN_TPM_LOCAL };
	_cleanup_(domain_freep) struct domain *domain = NULL;
	char why[DOMAIN_WHY_SIZE];
	struct buf out = { 0 };

	if (domain_read(xml, strlen(xml), &rules, &domain, why, sizeof(why)) < 0)
		return NULL;
	domain_canonical(domain, &out);
	return buf_steal_str(&out);
}

static void expect_place(const char *xml, const char *expected)
{
	_cleanup_(freep) char *record = on_record(xml, true);
	_cleanup_(freep) char *place = record ? tpm_directory_in(record) : NULL;
	_cleanup_(freep) char *again = record ? on_record(record, true) : NULL;

	CU_ASSERT_FATAL(place && again);
	CU_ASSERT_STRING_EQUAL(place, expected);
	CU_ASSERT_STRING_EQUAL(again, record);
}

static void test_tpm(void)
{
	expect_place(GUEST("", "2.0"), "/v/.clusterd/tpm/" ONE);
	expect_place(GUEST(COPIES("/w/.clusterd/tpm/" ONE), "2.0"), "/w/.clusterd/tpm/" ONE);
	expect_place(GUEST(COPIES("/w/.clusterd/tpm/" TWO), "2.0"), "/v/.clusterd/tpm/" ONE);
	expect_place(GUEST(COPIES("/etc"), "2.0"), "/v/.clusterd/tpm/" ONE);
	CU_ASSERT_PTR_NULL(on_record(GUEST("", "1.2"), true));
	CU_ASSERT_PTR_NULL(on_record(GUEST(COPIES("/v/.clusterd/tpm/" ONE), "2.0"), false));
}

static void test_genid(void)
{
	_cleanup_(freep) char *record = on_record(GUEST("<genid/>", "2.0"), true);
	_cleanup_(freep) char *pinned = genid_pinned(record), *found = NULL;
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(buf_free) struct buf renewed = { 0 };
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_FATAL(pinned && strstr(pinned, "<genid>" TWO));
	CU_ASSERT_PTR_NULL(genid_pinned(pinned));
	CU_ASSERT_PTR_NULL(genid_pinned(GUEST("", "2.0")));

	/* libvirt makes up another one at the restore. */
	memcpy(strstr(pinned, "<genid>") + strlen("<genid>"), ONE, strlen(ONE));
	found = on_record(pinned, true);
	CU_ASSERT(found && strstr(found, "<genid>" TWO) && !strstr(found, "override"));

	CU_ASSERT_FATAL(domain_edit_read(pinned, strlen(pinned), &hardware, why, sizeof(why)) == 0);
	domain_clone_renew_genid(hardware, ONE);
	domain_edit_write(hardware, &renewed);
	CU_ASSERT_PTR_NULL(strstr(buf_str(&renewed), TWO));
}

UNIT_MAIN("domain/windows", { "tpm", test_tpm }, { "genid", test_genid })
