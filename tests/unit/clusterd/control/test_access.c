/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which changes an operator may ask for, and when a key holds. */
#include "base/cleanup.h"
#include "clusterd/control/access.h"
#include "clusterd/core/outside/outside.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

static bool operator_may(const char *verb, const char *command)
{
	json_auto_t *request =
		json_pack("{s:s,s:o}", "do", verb, "command", control_fixture_parse(command));

	return access_change_role(request) == ROLE_OPERATOR;
}

static void test_changes(void)
{
	CU_ASSERT(operator_may("command", "{'vm_move': {'name': 'a', 'with_disks': false}}"));
	CU_ASSERT(operator_may("command", "{'node_drain': {'name': 'n1', 'shutdown': true}}"));
	CU_ASSERT(!operator_may("command", "{'vm_move': {'name': 'a', 'with_disks': true}}"));
	CU_ASSERT(!operator_may("command", "{'vm_move': {'name': 'a', 'image': '/etc'}}"));
	CU_ASSERT(!operator_may("command", "{'fence_test': {'name': 'a', 'seen': true}}"));
	CU_ASSERT(!operator_may("command", "{'vm_remove': {'name': 'a'}}"));
	CU_ASSERT(!operator_may("command", "{'vm_cancel': {}, 'vm_remove': {'name': 'a'}}"));
	CU_ASSERT(!operator_may("vm-edit", "{'vm_cancel': {'name': 'a'}}"));
}

static void test_keys(void)
{
	struct core *core = control_fixture_core(1, 100);
	Wire__Setting record = WIRE__SETTING__INIT;
	Wire__ApiKey key = WIRE__API_KEY__INIT;
	char sum[API_KEY_SUM_SIZE], network[] = "10.0.0.0/8";

	api_key_sum("abc", sum);
	CU_ASSERT_NSTRING_EQUAL(sum, "ba7816bf8f01cfea414140de5dae2223", 32);
	key.sha256 = sum;
	key.until_ms = 5000;
	record.id = OUTSIDE_KEYS + 3;
	record.key = &key;
	control_fixture_load(core, WIRE__TABLE__TABLE_SETTING, record.id, &record.base);
	CU_ASSERT(access_find_key(core_state(core), sum, 4999) != NULL);
	CU_ASSERT(!access_find_key(core_state(core), sum, 5000));
	CU_ASSERT(!access_find_key(core_state(core), "", 0));

	CU_ASSERT(access_key_admits(&key, ""));
	key.networks = (char *[]){ network };
	key.n_networks = 1;
	CU_ASSERT(access_key_admits(&key, "10.1.2.3"));
	CU_ASSERT(!access_key_admits(&key, "11.1.2.3") && !access_key_admits(&key, ""));
	core_free(core);
}

UNIT_MAIN("clusterd/control/access", { "changes", test_changes }, { "keys", test_keys })
