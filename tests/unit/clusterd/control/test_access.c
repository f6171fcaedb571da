/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what each change needs, what grants allow, and when a key holds. */
#include "base/cleanup.h"
#include "base/text.h"
#include "clusterd/control/access.h"
#include "clusterd/control/access_need.h"
#include "clusterd/core/outside/outside.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

static bool operator_may(const char *verb, const char *command)
{
	json_auto_t *request =
		json_pack("{s:s,s:o}", "do", verb, "command", control_fixture_parse(command));

	return access_need_of_change(request).role == ROLE_OPERATOR;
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

static enum vm_right right_for(const char *text)
{
	json_auto_t *request = control_fixture_parse(text);

	return access_need_of_change(request).right;
}

static void test_rights_of_changes(void)
{
	static const struct {
		const char *request;
		enum vm_right right;
	} cases[] = {
		{ "{'do':'command','command':{'vm_want':{'name':'a','now':true}}}", VM_RIGHT_USE },
		{ "{'do':'command','command':{'vm_want':{'name':'a','node':2}}}", VM_RIGHT_MOVE },
		{ "{'do':'vm-snapshot-add','id':1,'plan':true,'name':'a'}", VM_RIGHT_KEEP },
		{ "{'do':'vm-snapshot-remove','name':'a','forget':false}", VM_RIGHT_KEEP },
		{ "{'do':'vm-snapshot-remove','name':'a','forget':true}" },
		{ "{'do':'vm-snapshot-revert','name':'a','xml':'<domain/>'}" },
		{ "{'do':'vm-backup','name':'a','cancel':true}" },
		{ "{'do':'vm-backup','name':'a','replica':true}" },
		{ "{'do':'vm-backup','name':'a','removed':true}" },
		{ "{'do':'vm-cd-insert','name':'a','source':'/etc/shadow'}" },
		{ "{'do':'command','command':{'vm-backup':{'name':'a'}}}" },
		{ "{'do':'command','command':{'vm_set':{'name':'a'}}}" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		CU_ASSERT_EQUAL(right_for(cases[i].request), cases[i].right);
}

/* A new command of the log is an administrator's until it is named here. */
static void test_other_commands_are_closed(void)
{
	const ProtobufCMessageDescriptor *command = &wire__command__descriptor;

	for (unsigned i = 0; i < command->n_fields; i++) {
		const char *name = command->fields[i].name;
		json_auto_t *request =
			json_pack("{s:s,s:{s:{}}}", "do", "command", "command", name);
		struct access_need need = access_need_of_change(request);
		bool is_for_vm = text_list_has("vm_want,vm_move,vm_cancel", name);

		CU_ASSERT_EQUAL(need.right != VM_RIGHT_NONE, is_for_vm);
		CU_ASSERT_EQUAL(need.role == ROLE_OPERATOR,
				is_for_vm || text_list_has("node_drain,node_resume,fence_test,"
							   "balance_pause", name));
	}
}

#define GRANT(who_, role_, tag_)                                                                   \
	&(Wire__Grant){ PROTOBUF_C_MESSAGE_INIT(&wire__grant__descriptor), (char *)(who_),         \
			WIRE__GRANT__ROLE__##role_, (char *)(tag_), 0, (char *)"" }

/* The role's first letter, and then those of the rights for a VM with these tags. */
static bool has(const struct access_source *source, const struct access *access, const char *tags,
		const char *expected)
{
	Wire__Vm vm = WIRE__VM__INIT;
	char found[VM_RIGHTS + 1] = { role_word(access_role(source, access))[0] };

	vm.tags = (char *)tags;
	for (enum vm_right right = VM_RIGHT_USE; right < VM_RIGHTS; right++)
		if (access_has_right(source, access, right, &vm))
			found[strlen(found)] = vm_right_word(right)[0];
	return strcmp(found, expected) == 0;
}

static void test_grants(void)
{
	Wire__Grant *list[] = { GRANT("group:admins", ADMINISTRATOR, ""),
				GRANT("group:dba", OWNER, "db"), GRANT("group:gone", OWNER, ""),
				GRANT("key:ci", OPERATOR, "test"),
				GRANT("user:ann", OPERATOR, "db"),
				GRANT("user:bob", OPERATOR, "") };
	static const long ids[] = { 100, 101, -1, -1, 7, 8 };
	struct core *core = control_fixture_core(1, 100);
	struct access_source source = { core_state(core), ids, 1000 };
	Wire__Setting record = WIRE__SETTING__INIT, of_key = WIRE__SETTING__INIT;
	Wire__Grants grants = WIRE__GRANTS__INIT;
	Wire__ApiKey key = WIRE__API_KEY__INIT;
	gid_t dba = 101, admins = 100, none = (gid_t)-1;

	grants.grants = list;
	grants.n_grants = ARRAY_SIZE(list);
	record.id = OUTSIDE_GRANTS;
	record.grants = &grants;
	control_fixture_load(core, WIRE__TABLE__TABLE_SETTING, record.id, &record.base);
	key.name = (char *)"ci";
	key.sha256 = (char *)"sum";
	key.role = WIRE__API_KEY__ROLE__READER;
	key.until_ms = 5000;
	of_key.id = OUTSIDE_KEYS;
	of_key.key = &key;
	control_fixture_load(core, WIRE__TABLE__TABLE_SETTING, of_key.id, &of_key.base);

	CU_ASSERT(has(&source, &(struct access){ 9, &dba, 1 }, "a,db", "ruk"));
	CU_ASSERT(has(&source, &(struct access){ 9, &dba, 1 }, "db2", "r"));
	CU_ASSERT(has(&source, &(struct access){ 7, &dba, 1 }, "db", "rumk"));
	CU_ASSERT(has(&source, &(struct access){ 8 }, "", "oum"));
	CU_ASSERT(has(&source, &(struct access){ 9, &admins, 1 }, "", "aumk"));
	/* A user's id is no group's, and a name that is not known matches nobody. */
	CU_ASSERT(has(&source, &(struct access){ 100 }, "db", "n"));
	CU_ASSERT(has(&source, &(struct access){ (uid_t)-1, &none, 1 }, "db", "n"));
	CU_ASSERT(has(&source, &(struct access){ 7, &dba, 1, .limit = ROLE_READER }, "db", "r"));
	/* A key has its own grants, and none of the user who presents it. */
	CU_ASSERT(has(&source, &(struct access){ 8, &admins, 1, .key = "sum" }, "test", "rum"));
	CU_ASSERT(has(&source, &(struct access){ 8, &admins, 1, .key = "sum" }, "db", "r"));
	source.wall_ms = 5000;
	CU_ASSERT(has(&source, &(struct access){ 8, &admins, 1, .key = "sum" }, "test", "n"));
	core_free(core);
}

UNIT_MAIN("clusterd/control/access", { "changes", test_changes }, { "keys", test_keys },
	  { "the rights that changes need", test_rights_of_changes },
	  { "other commands are closed", test_other_commands_are_closed },
	  { "grants", test_grants })
