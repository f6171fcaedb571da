/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests comparing the settings of two VMs. */
#include "clusterctl/vm/settings_compare.h"

#include "api/json_field.h"
#include "clusterd/control/view/view.h"
#include "tests/unit/unit.h"

static json_t *record_of(const struct view_table *table)
{
	json_t *record = json_object();

	for (const struct view_field *field = table->fields; field->name; field++)
		json_object_set_new(record, field->name,
				    strcmp(field->name, "backup") == 0 ? record_of(field->of)
								       : json_true());
	return record;
}

/* A key that no field shows would be lost without a word. */
static void test_every_key(void)
{
	static const char *const words[] = { "vm", "add" };
	_cleanup_(json_decrefp) json_t *vm = record_of(&view_vm);
	size_t used;

	for (const struct cli_key *key = cli_find(&ctl_cli, words, 2, &used)->keys; key->name;
	     key++) {
		if (!json_is_true(settings_field(vm, key)))
			printf("\n%s", key->name);
		CU_ASSERT(json_is_true(settings_field(vm, key)));
	}
}

static void test_differences(void)
{
	_cleanup_(json_decrefp) json_t *before = json_loads(
		"{\"tags\":[\"a\",\"b\"],\"notes\":\"\",\"backup\":{\"schedule\":\"02:00\"},"
		"\"priority\":\"low\",\"no_ha\":true,\"max_move_s\":5,\"state\":\"off\"}", 0, NULL);
	_cleanup_(json_decrefp) json_t *after = json_loads(
		"{\"tags\":[],\"notes\":\"new\",\"backup\":null,\"priority\":\"low\","
		"\"no_ha\":false,\"max_move_s\":0,\"state\":\"running\"}", 0, NULL);
	_cleanup_(buf_free) struct buf lost = { 0 };

	settings_compare(before, after, NULL, &lost);
	CU_ASSERT_STRING_EQUAL(buf_str(&lost), " tags=a,b backup=02:00 ha migration_timeout");
}

UNIT_MAIN("clusterctl/vm/settings_compare", { "every key", test_every_key },
	  { "differences", test_differences })
