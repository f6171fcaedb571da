/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the search for iSCSI LUNs against a real target. */
#include <stdio.h>
#include <string.h>

#include "agents/find/find.h"
#include "api/json_field.h"
#include "csv/storage/persistent_reservation.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/tgtd.h"
#include "tests/unit/unit.h"

#define NODE "iqn.2026-01.test.clusterd:n1"

static struct tgtd array;

/* Returns the only result, which must have that key. */
static json_t *find_one(const char *user, const char *password, const char *key)
{
	json_auto_t *results = json_array();
	char root[FAKE_ROOT_SIZE];
	const struct find find = {
		.address = "127.0.0.1",
		.port = (uint32_t)strtoul(strchr(array.address, ':') + 1, NULL, 10),
		.root = root, .cluster = "5c0ffee5-0000-4000-8000-00000000beef",
		.user = user, .password = password, .results = results,
	};

	fake_root_make(root);
	fake_root_put(root, "etc/iscsi/initiatorname.iscsi", "InitiatorName=" NODE "\n");
	find_iscsi(&find);
	fake_root_remove(root);
	CU_ASSERT_EQUAL_FATAL(json_array_size(results), 1);
	CU_ASSERT_PTR_NOT_NULL_FATAL(json_object_get(json_array_get(results, 0), key));
	return json_incref(json_object_get(json_array_get(results, 0), key));
}

static void test_lun(void)
{
	json_auto_t *lun = NULL;

	tgtd_start(&array, 32 << 20, NULL, NULL);
	lun = find_one(NULL, NULL, "lun");
	CU_ASSERT_STRING_EQUAL(field_text(lun, "target"), TGTD_TARGET);
	CU_ASSERT(field_lists(json_object_get(lun, "portals"), array.address));
	CU_ASSERT_EQUAL(field_number(lun, "lun"), 1);
	CU_ASSERT_EQUAL(field_number(lun, "size_mib"), 32);
	/* The target also has a shorter name of that type, which the kernel passes over. */
	CU_ASSERT_STRING_EQUAL(field_text(lun, "wwid"), "naa.60000000000000000e00000000010001");
	CU_ASSERT_STRING_EQUAL(field_text(lun, "model"), "VIRTUAL-DISK");
	CU_ASSERT_STRING_EQUAL(field_text(lun, "content"), "empty");
}

/* A login with the name and the ISID of a session would end that session; in tgt, with CHAP. */
static void test_session_stays(void)
{
	const struct scsi_portal portal = {
		.address = array.address, .target = TGTD_TARGET, .lun = 1, .initiator = NODE,
		.user = "nodes", .password = "a-long-password", .isid = 1, .timeout_ms = 30000,
	};
	_cleanup_(scsi_closep) struct scsi *scsi = NULL;
	json_auto_t *lun = NULL;
	uint64_t keys[2] = { 0 };
	size_t n = 0;

	tgtd_start(&array, 32 << 20, portal.user, portal.password);
	CU_ASSERT_EQUAL_FATAL(scsi_open_iscsi(&portal, &scsi), 0);
	CU_ASSERT_EQUAL_FATAL(pr_register(scsi, 0x1234), 0);
	lun = find_one(portal.user, portal.password, "lun");
	CU_ASSERT_STRING_EQUAL(field_text(lun, "content"), "foreign");
	CU_ASSERT_EQUAL(pr_read_keys(scsi, keys, ARRAY_SIZE(keys), &n, NULL), 0);
	CU_ASSERT(n == 1 && keys[0] == 0x1234);
}

static void test_chap(void)
{
	json_auto_t *none = NULL, *wrong = NULL, *lun = NULL;

	tgtd_start(&array, 32 << 20, "nodes", "a-long-password");
	none = find_one(NULL, NULL, "problem");
	CU_ASSERT_PTR_NOT_NULL(strstr(json_string_value(none), "needs a CHAP user"));
	wrong = find_one("nodes", "another-password", "problem");
	CU_ASSERT_PTR_NOT_NULL(strstr(json_string_value(wrong), "password is wrong"));
	CU_ASSERT_PTR_NULL(strstr(json_string_value(wrong), "another-password"));
	lun = find_one("nodes", "a-long-password", "lun");
	CU_ASSERT_STRING_EQUAL(field_text(lun, "content"), "empty");
}

static void test_stalled(void)
{
	json_auto_t *problem = NULL;

	tgtd_start(&array, 32 << 20, NULL, NULL);
	tgtd_stall(&array, true);
	problem = find_one(NULL, NULL, "problem");
	CU_ASSERT_PTR_NOT_NULL(strstr(json_string_value(problem), "not responding"));
}

int main(int argc, char **argv)
{
	static const struct unit_test tests[] = {
		{ "lun", test_lun }, { "session stays", test_session_stays }, { "chap", test_chap },
		{ "stalled", test_stalled },
	};
	int r;

	if (!tgtd_installed()) {
		printf("unit: agents/find: skipped, there is no tgtd here: tools/setup tests\n");
		return 77;
	}
	r = unit_run("agents/find/iscsi", tests, ARRAY_SIZE(tests), argc, argv);
	tgtd_end(&array);
	return r;
}
