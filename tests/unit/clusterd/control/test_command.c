/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests operators' change requests: which become commands, and which are refused. */
#include "clusterd/control/command/command.h"
#include "tests/unit/said.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

#include "agents/hook/ask_daemon.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/secrets.h"
#include "domain/metadata.h"
#include "wire/message.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char key_path[] = "/tmp/clusterd-test-key-XXXXXX";

/* A directory with two fence agents in it, until the program ends. */
static char agents_path[] = "/tmp/clusterd-test-fence-agents-XXXXXX";
static const char *const fence_dirs[] = { "/nonexistent", agents_path, NULL };

static void make_agent(const char *name, mode_t mode)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", agents_path, name);
	int fd = open(path, O_CREAT | O_CLOEXEC | O_WRONLY, mode);

	CU_ASSERT_FATAL(fd >= 0);
	close(fd);
}

static void remove_agents(void)
{
	static const char *const names[] = { "fence_ipmilan", "fence_x", "fence_text" };

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", agents_path, names[i]);

		unlink(path);
	}
	rmdir(agents_path);
}

static void make_agents(void)
{
	static bool made;

	if (made)
		return;
	made = true;
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(agents_path));
	make_agent("fence_ipmilan", 0700);
	make_agent("fence_x", 0700);
	make_agent("fence_text", 0600);
	atexit(remove_agents);
}

/* Takes the request. */
static Wire__Command *write_json(struct core *core, json_t *request, struct api_error *refusal)
{
	const struct command_source source = {
		.state = core_state(core),
		.secret_key = key_path,
		.fence_dirs = fence_dirs,
		.node = 1,
		.boot_id = 7,
		.wall_ms = 1000,
		.random = 99,
		.who = "root(0) via n1",
	};
	Wire__Command *command = NULL;

	make_agents();
	*refusal = (struct api_error){ .code = "" };
	if (command_make(json_string_value(json_object_get(request, "do")), request, &source,
			 &command, refusal) < 0)
		command = NULL;
	json_decref(request);
	return command;
}

static Wire__Command *write_one(struct core *core, const char *text, struct api_error *refusal)
{
	return write_json(core, control_fixture_parse(text), refusal);
}

static void test_command(void)
{
	struct core *core = control_fixture_core(0, 0);
	struct api_error refusal;
	Wire__Command *command = write_one(core, "{'id':1,'do':'command','command':{'vm_want':"
					   "{'name':'web1','wanted':'running','node':2}}}",
					   &refusal);

	CU_ASSERT_PTR_NOT_NULL_FATAL(command);
	CU_ASSERT_EQUAL(command->request, 99);
	CU_ASSERT_EQUAL(command->time_ms, 1000);
	CU_ASSERT_EQUAL(command->node, 1);
	CU_ASSERT_EQUAL(command->boot_id, 7);
	CU_ASSERT_STRING_EQUAL(command->who, "root(0) via n1");
	CU_ASSERT_EQUAL_FATAL(command->body_case, WIRE__COMMAND__BODY_VM_WANT);
	CU_ASSERT_EQUAL(command->vm_want->wanted, WIRE__VM__WANTED__RUNNING);
	wire_free(command);
	command = write_one(core, "{'do':'command','request':'0xfedcba9876543210','command':"
			    "{'vm_cancel':{'name':'web1'}}}", &refusal);
	CU_ASSERT_PTR_NOT_NULL_FATAL(command);
	CU_ASSERT_EQUAL(command->request, UINT64_C(0xfedcba9876543210));
	wire_free(command);
	core_free(core);
}

static uint64_t asked(struct core *core, const char *text)
{
	struct api_error refusal;
	Wire__Command *command = write_one(core, text, &refusal);
	uint64_t digest;

	CU_ASSERT_PTR_NOT_NULL_FATAL(command);
	digest = command->asked;
	wire_free(command);
	return digest;
}

/* A completed request is not refused when it is repeated, though it could not be done now. */
static void test_repeated(void)
{
	static const char text[] = "{'do':'vm-edit','name':'db','xml':'<a/>','request':'0x7'}";
	/* On record: what another version has answered is known by this, too. */
	static const char asked[] = "{\"do\":\"vm-edit\",\"name\":\"db\",\"xml\":\"<a/>\"}";
	struct core *core = control_fixture_core(0, 0);
	Wire__Verdict verdict = WIRE__VERDICT__INIT;
	Wire__Request request = WIRE__REQUEST__INIT;
	struct api_error refusal;
	Wire__Command *command;

	CU_ASSERT_PTR_NULL(write_one(core, text, &refusal));
	CU_ASSERT_STRING_EQUAL(refusal.code, "no-such");
	request.id = 7;
	request.index = 1;
	request.verdict = &verdict;
	/* Another one has the number. */
	request.asked = 1;
	control_fixture_load(core, WIRE__TABLE__TABLE_REQUEST, request.id, &request.base);
	CU_ASSERT_PTR_NULL(write_one(core, text, &refusal));
	request.asked = digest_bytes(asked, strlen(asked));
	control_fixture_load(core, WIRE__TABLE__TABLE_REQUEST, request.id, &request.base);
	command = write_one(core, text, &refusal);
	CU_ASSERT_PTR_NOT_NULL_FATAL(command);
	CU_ASSERT_EQUAL(command->request, 7);
	CU_ASSERT_EQUAL(command->asked, request.asked);
	CU_ASSERT_EQUAL(command->body_case, WIRE__COMMAND__BODY__NOT_SET);
	wire_free(command);
	core_free(core);
}

/* A request that is repeated is known again, whatever was drawn for it; another one is not it. */
static void test_asked(void)
{
	static const char add[] =
		"{'id':%d,'do':'vm-add','xml':'<domain type=`qemu`><name>db</name><memory>262144"
		"</memory><vcpu>1</vcpu><os><type>hvm</type></os></domain>','ha':%s}";
	_cleanup_(freep) char *first = mem_printf(add, 1, "true");
	_cleanup_(freep) char *again = mem_printf(add, 2, "true");
	_cleanup_(freep) char *other = mem_printf(add, 1, "false");
	struct core *core = control_fixture_core(0, 0);
	uint64_t cancel = asked(core, "{'do':'command','command':{'vm_cancel':{'name':'a'}}}");

	CU_ASSERT_EQUAL(asked(core, first), asked(core, again));
	CU_ASSERT_NOT_EQUAL(asked(core, first), asked(core, other));
	CU_ASSERT_EQUAL(asked(core, "{'command':{'vm_cancel':{'name':'a'}},'request':7,'do':"
				    "'command'}"), cancel);
	CU_ASSERT_NOT_EQUAL(asked(core, "{'do':'command','command':{'vm_cancel':{'name':'b'}}}"),
			    cancel);
	core_free(core);
}

static void test_refused_commands(void)
{
	static const struct {
		const char *text, *code;
	} cases[] = {
		{ "{'do':'command'}", "bad-request" },
		{ "{'do':'command','command':{'vm_cancel':{'name':'web0'}},'plan':'yes'}",
		  "bad-request" },
		{ "{'do':'command','command':{}}", "bad-request" },
		{ "{'do':'command','command':{'noop':{}}}", "bad-request" },
		{ "{'do':'command','command':{'fence_result':{'op':1,'off':true}}}",
		  "bad-request" },
		{ "{'do':'command','command':{'node_verdict':{'node':1}}}", "bad-request" },
		{ "{'do':'command','command':{'who':'root'}}", "bad-request" },
		{ "{'do':'command','command':{'vm_cancel':{'name':'a'},'who':'x'}}",
		  "bad-request" },
		{ "{'do':'command','command':{'vm_cancel':null}}", "bad-request" },
		{ "{'do':'command','command':{'vm_cancel':{'nam':'a'}}}", "invalid" },
		{ "{'do':'command','command':{'vm_want':{'wanted':'dancing'}}}", "invalid" },
		{ "{'do':'command','command':{'vm_set':{'name':'a','changes':[{'key':'owners',"
		  "'value':'n1,n2,n1'}]}}}", "invalid" },
		{ "{'do':'command','command':{'vm_cancel':{'name':'a'}},'request':0}",
		  "bad-request" },
		{ "{'do':'command','command':{'vm_cancel':{'name':'a'}},'request':'7'}",
		  "bad-request" },
		{ "{'do':'command','command':{'vm_cancel':{'name':'a'}},'x':7}",
		  "bad-request" },
		{ "{'do':'command','command':{'volume_add':{'volume':{'name':'a','iscsi':"
		  "{'target':'iqn.a','user':'a','secret':'67656865696d'}}}}}", "invalid" },
		{ "{'do':'command','command':{'volume_add':{'volume':{'name':'a'}}},"
		  "'secret':'password=geheim'}", "invalid" },
		{ "{'do':'command','command':{'volume_set':{'name':'a'}},'secret':'geheim'}",
		  "invalid" },
		{ "{'do':'command','command':{'volume_set':{'name':'a'}},"
		  "'secret':'password=geheim\\nuser=x'}", "invalid" },
		{ "{'do':'command','command':{'volume_set':{'name':'a'}},"
		  "'secret':'password= geheim'}", "invalid" },
		{ "{'do':'command','command':{'vm_cancel':{'name':'a'}},'secret':"
		  "'password=geheim'}", "invalid" },
		{ "{'do':'fly'}", "bad-request" },
		{ "{'do':'fence-add','name':'f'}", "bad-request" },
		{ "{'do':'fence-add','name':'f','agent':'fence_x','targets':[{'node':"
		  "'n9'}]}", "no-such" },
		{ "{'do':'fence-add','name':'f','agent':'fence_x','targets':[],'params':"
		  "{'passwd':'geheim'}}", "invalid" },
		{ "{'do':'fence-add','name':'f','agent':'fence_x','targets':[],'params':"
		  "{'ip':'a\\nb'}}", "invalid" },
		{ "{'do':'fence-add','name':'f','agent':'fence_x','targets':[],'secret':"
		  "'geheim'}", "invalid" },
		{ "{'do':'fence-add','name':'f','agent':'fence_x','targets':[],'secret':"
		  "'pass word=geheim'}", "invalid" },
		{ "{'do':'vm-add'}", "bad-request" },
		{ "{'do':'vm-add','xml':'<domain'}", "invalid" },
		{ "{'do':'vm-add','xml':'<domain/>','priority':'huge'}", "invalid" },
		{ "{'do':'vm-add','xml':'<domain/>','possible_owners':['n9']}", "no-such" },
		{ "{'do':'vm-add','xml':'<domain/>','possible_owners':[1]}", "no-such" },
		{ "{'do':'vm-add','xml':'<domain/>','after':['nope']}", "no-such" },
		{ "{'do':'vm-add','xml':'<domain/>','after':'web0'}", "bad-request" },
		{ "{'do':'vm-add','xml':'<domain/>','ready':1}", "bad-request" },
		{ "{'do':'vm-edit','name':'nope','xml':'<domain/>'}", "no-such" },
		{ "{'do':'vm-edit','name':'web0','xml':'<domain/>','digest':'0x1'}",
		  "stale" },
		{ "{'do':'vm-edit','name':'web0','xml':'<domain/>','digest':"
		  "'0x1234567812345678'}", "invalid" },
	};
	struct core *core = control_fixture_core(1, 10);

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct api_error refusal;

		CU_ASSERT_PTR_NULL(write_one(core, cases[i].text, &refusal));
		CU_ASSERT_STRING_EQUAL(refusal.code, cases[i].code);
		if (strcmp(refusal.code, cases[i].code) != 0)
			printf("case %zu: %s %s\n", i, refusal.code, refusal.text);
		/* A refusal never repeats a secret. */
		CU_ASSERT_PTR_NULL(strstr(refusal.text, "geheim"));
	}
	core_free(core);
}

/* One of a few words: which there are is said, and which one may have been meant. */
static void test_words(void)
{
	struct core *core = control_fixture_core(0, 0);
	struct api_error refusal;

	CU_ASSERT_PTR_NULL(write_one(core, "{'do':'vm-add','xml':'<a/>','priority':'hihg'}",
				     &refusal));
	CU_ASSERT_STRING_EQUAL(said_words(refusal.text),
			       "priority must be medium, high or low, not 'hihg'; did you mean "
			       "'high'?");
	CU_ASSERT_PTR_NULL(write_one(core, "{'do':'vm-add','xml':'<a/>','wanted':7}", &refusal));
	CU_ASSERT_STRING_EQUAL(said_words(refusal.text),
			       "wanted must be stopped, running or paused, not ''");
	core_free(core);
}

/* Every request reports a missing object in the same words. */
static void test_same_words(void)
{
	static const char text[] =
		"there is no VM 'nope' in this cluster; clusterctl vm list shows all";
	static const char *const reads[] = {
		"{'do':'vm','name':'nope'}", "{'do':'dumpxml','name':'nope'}",
		"{'do':'progress','name':'nope'}",
	};
	struct core *core = control_fixture_core(1, 10);
	struct api_error refusal;
	size_t pages;

	for (size_t i = 0; i < ARRAY_SIZE(reads); i++) {
		CU_ASSERT_PTR_NULL(control_fixture_read(core, reads[i], &pages, &refusal));
		CU_ASSERT_STRING_EQUAL(said_words(refusal.text), text);
	}
	CU_ASSERT_PTR_NULL(write_one(core, "{'do':'vm-edit','name':'nope','xml':'<a/>'}",
				     &refusal));
	CU_ASSERT_STRING_EQUAL(said_words(refusal.text), text);
	CU_ASSERT_PTR_NULL(
		control_fixture_read(core, "{'do':'node','name':'n9'}", &pages, &refusal));
	CU_ASSERT_STRING_EQUAL(said_words(refusal.text),
			       "there is no node 'n9'; clusterctl node list shows all");
	CU_ASSERT_PTR_NULL(write_one(core, "{'do':'vm-add','xml':'<a/>','possible_owners':['n1',"
				     "'n2','n1']}", &refusal));
	CU_ASSERT_STRING_EQUAL(said_words(refusal.text), "owners names n1 twice: name it once");
	CU_ASSERT_PTR_NULL(write_one(core, "{'do':'vm-add','xml':'<a/>','possible_owners':['n9']}",
				     &refusal));
	CU_ASSERT_STRING_EQUAL(said_words(refusal.text),
			       "there is no node 'n9'; clusterctl node list shows all");
	core_free(core);
}

/* An agent that this node would not find when fencing is refused; apply checks the rest. */
static void test_fence_agent(void)
{
	static const struct {
		const char *agent, *text;
	} cases[] = {
		{ "fence_ipmilan", NULL },
		{ "fence_nothere", "the fence agent fence_nothere is not installed on n1: " },
		{ "fence_text", "the fence agent fence_text is not installed on n1: " },
		{ "sh", NULL },
		{ "fence_../../bin/sh", NULL },
	};
	struct core *core = control_fixture_core(0, 0);

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *request =
			mem_printf("{'do':'fence-add','name':'f','agent':'%s','targets':[{'node':"
				   "'n1'}]}", cases[i].agent);
		struct api_error refusal;
		Wire__Command *command = write_one(core, request, &refusal);

		CU_ASSERT_EQUAL(command == NULL, cases[i].text != NULL);
		if (cases[i].text) {
			CU_ASSERT_STRING_EQUAL(refusal.code, "invalid");
			CU_ASSERT_EQUAL(strncmp(said_words(refusal.text), cases[i].text,
						strlen(cases[i].text)), 0);
		}
		wire_free(command);
	}
	core_free(core);
}

static void test_fence_add(void)
{
	static const char text[] =
		"{'do':'fence-add','name':'bmc','agent':'fence_ipmilan','params':"
		"{'ip':'10.0.0.9','lanplus':'1'},'targets':[{'node':'n2','plug':'7'},"
		"{'node':'n1'}],'secret':'password=geheim\\n'}";
	struct core *core = control_fixture_core(0, 0);
	struct api_error refusal;
	Wire__Command *command;
	Wire__Fence *fence;
	_cleanup_(secrets_freep) struct secrets *seal = NULL;
	uint8_t *clear;
	size_t size;
	char why[400];

	close(mkstemp(key_path));
	unlink(key_path);
	/* Without the key there is nothing to seal it with. */
	CU_ASSERT_PTR_NULL(write_one(core, text, &refusal));
	CU_ASSERT_STRING_EQUAL(refusal.code, "not-ready");
	CU_ASSERT_EQUAL_FATAL(secrets_make_key(key_path), 0);
	command = write_one(core, text, &refusal);
	CU_ASSERT_PTR_NOT_NULL_FATAL(command);
	CU_ASSERT_EQUAL_FATAL(command->body_case, WIRE__COMMAND__BODY_FENCE_ADD);
	fence = command->fence_add->fence;
	CU_ASSERT_EQUAL(fence->n_params, 2);
	CU_ASSERT_EQUAL_FATAL(fence->n_targets, 2);
	CU_ASSERT_EQUAL(fence->targets[0]->node, 2);
	CU_ASSERT_STRING_EQUAL(fence->targets[0]->plug, "7");
	CU_ASSERT_STRING_EQUAL(fence->targets[1]->plug, "");
	CU_ASSERT_PTR_NULL(memmem(fence->secret.data, fence->secret.len, "geheim", 6));
	CU_ASSERT_EQUAL_FATAL(secrets_load(key_path, &seal, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL_FATAL(
		secrets_open(seal, "bmc", fence->secret.data, fence->secret.len, &clear, &size), 0);
	CU_ASSERT_EQUAL(size, 16);
	CU_ASSERT_EQUAL(memcmp(clear, "password=geheim\n", 16), 0);
	secrets_wipe(clear, size);
	wire_free(command);
	unlink(key_path);
	core_free(core);
}

/* The secret of a command for "bmc", as text. */
static char *open_secret(const Wire__Command *command)
{
	const ProtobufCBinaryData *secret = &command->fence_add->fence->secret;
	_cleanup_(secrets_freep) struct secrets *seal = NULL;
	uint8_t *clear = NULL;
	char why[400], *text;
	size_t size = 0;

	CU_ASSERT_EQUAL_FATAL(secrets_load(key_path, &seal, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL_FATAL(secrets_open(seal, "bmc", secret->data, secret->len, &clear, &size),
			      0);
	text = mem_strndup((char *)clear, size);
	secrets_wipe(clear, size);
	return text;
}

/* "bmc" as it was added, for n1 and n2, and with a parameter that was taken then. */
static void load_device(struct core *core)
{
	static const char add[] =
		"{'do':'fence-add','name':'bmc','agent':'fence_ipmilan','params':{"
		"'ipaddr':'10.0.0.9','lanplus':'1','cipher':'3'},'targets':["
		"{'node':'n2','plug':'7'},{'node':'n1'}],'secret':"
		"'passwd=geheim\\nsnmp_priv_passwd=other\\n'}";
	struct api_error refusal;
	Wire__Command *command = write_one(core, add, &refusal);
	Wire__Fence *fence;

	CU_ASSERT_PTR_NOT_NULL_FATAL(command);
	fence = command->fence_add->fence;
	wire_set(&fence->params[2]->key, "missing_as_off");
	fence->id = 90;
	control_fixture_load(core, WIRE__TABLE__TABLE_FENCE, fence->id, &fence->base);
	wire_free(command);
}

static void check_param(const Wire__Fence *fence, size_t i, const char *key, const char *value)
{
	CU_ASSERT_FATAL(i < fence->n_params);
	CU_ASSERT_STRING_EQUAL(fence->params[i]->key, key);
	CU_ASSERT_STRING_EQUAL(fence->params[i]->value, value);
}

/* Values that are not named stay: other parameters, other secrets, other nodes. */
static void test_fence_set(void)
{
	static const char password[] = "{'do':'fence-set','name':'bmc','secret':'password=neu'}";
	static const char lie[] =
		"{'do':'fence-set','name':'bmc','params':{'missing_as_off':''}}";
	static const char rest[] =
		"{'do':'fence-set','name':'bmc','params':{'ip':'10.0.0.10','lanplus':''},"
		"'targets':[{'node':'n2','plug':'8'}],'timeout_s':30}";
	struct core *core = control_fixture_core(0, 0);
	_cleanup_(freep) char *changed = NULL, *kept = NULL;
	struct api_error refusal;
	Wire__Command *command;
	Wire__Fence *fence;

	close(mkstemp(key_path));
	unlink(key_path);
	CU_ASSERT_EQUAL_FATAL(secrets_make_key(key_path), 0);
	load_device(core);
	command = write_one(core, password, &refusal);
	CU_ASSERT_PTR_NOT_NULL_FATAL(command);
	fence = command->fence_add->fence;
	CU_ASSERT_EQUAL(command->fence_add->replaces, 90);
	CU_ASSERT_EQUAL(fence->n_params, 2);
	check_param(fence, 0, "ipaddr", "10.0.0.9");
	check_param(fence, 1, "lanplus", "1");
	changed = open_secret(command);
	CU_ASSERT_STRING_EQUAL(changed, "snmp_priv_passwd=other\npassword=neu\n");
	wire_free(command);

	command = write_one(core, lie, &refusal);
	CU_ASSERT_PTR_NOT_NULL_FATAL(command);
	CU_ASSERT_EQUAL(command->fence_add->fence->n_params, 2);
	wire_free(command);
	command = write_one(core, rest, &refusal);
	CU_ASSERT_PTR_NOT_NULL_FATAL(command);
	fence = command->fence_add->fence;
	CU_ASSERT_EQUAL(fence->n_params, 1);
	check_param(fence, 0, "ip", "10.0.0.10");
	CU_ASSERT_EQUAL(fence->timeout_s, 30);
	CU_ASSERT_EQUAL_FATAL(fence->n_targets, 2);
	CU_ASSERT_STRING_EQUAL(fence->targets[0]->plug, "8");
	CU_ASSERT_STRING_EQUAL(fence->targets[1]->plug, "");
	kept = open_secret(command);
	CU_ASSERT_STRING_EQUAL(kept, "passwd=geheim\nsnmp_priv_passwd=other\n");
	wire_free(command);
	unlink(key_path);
	core_free(core);
}

static void test_fence_set_refused(void)
{
	static const struct {
		const char *text, *code;
	} cases[] = {
		{ "{'do':'fence-set','name':'nope','params':{'ip':'a'}}", "no-such" },
		{ "{'do':'fence-set','name':'bmc'}", "invalid" },
		{ "{'do':'fence-set','name':'bmc','params':{}}", "invalid" },
		{ "{'do':'fence-set','name':'bmc','params':[]}", "invalid" },
		{ "{'do':'fence-set','name':'bmc','params':{'port':''}}", "invalid" },
		{ "{'do':'fence-set','name':'bmc','params':{'password':'geheim'}}", "invalid" },
		{ "{'do':'fence-set','name':'bmc','params':{'missing-as-off':'1'}}", "invalid" },
		{ "{'do':'fence-set','name':'bmc','params':{'ip':7}}", "invalid" },
		{ "{'do':'fence-set','name':'bmc','secret':'geheim'}", "invalid" },
		{ "{'do':'fence-set','name':'bmc','targets':[{'node':'n9'}]}", "no-such" },
		{ "{'do':'fence-set','name':'bmc','agent':'fence_x'}", "bad-request" },
	};
	struct core *core = control_fixture_core(0, 0);

	close(mkstemp(key_path));
	unlink(key_path);
	CU_ASSERT_EQUAL_FATAL(secrets_make_key(key_path), 0);
	load_device(core);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct api_error refusal;

		CU_ASSERT_PTR_NULL(write_one(core, cases[i].text, &refusal));
		if (strcmp(refusal.code, cases[i].code) != 0 || strstr(refusal.text, "geheim"))
			CU_FAIL(cases[i].text);
	}
	unlink(key_path);
	core_free(core);
}

/* Under a name that no fence device has: what is sealed for one cannot be opened as the other's. */
static void check_volume_secret(const ProtobufCBinaryData *secret)
{
	_cleanup_(secrets_freep) struct secrets *seal = NULL;
	uint8_t *clear = NULL;
	char why[400];
	size_t size = 0;

	CU_ASSERT_EQUAL_FATAL(secrets_load(key_path, &seal, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(secrets_open(seal, "data1", secret->data, secret->len, &clear, &size),
			-EBADMSG);
	CU_ASSERT_EQUAL_FATAL(
		secrets_open(seal, "volume data1", secret->data, secret->len, &clear, &size), 0);
	CU_ASSERT_EQUAL(size, 7);
	CU_ASSERT_EQUAL(memcmp(clear, "geh=eim", 7), 0);
	secrets_wipe(clear, size);
}

static void test_volume_secret(void)
{
	static const char add[] =
		"{'do':'command','command':{'volume_add':{'volume':{'name':'data1','iscsi':"
		"{'target':'iqn.a','user':'me'}}}},'secret':'password=geh=eim\\n'}";
	static const char set[] = "{'do':'command','command':{'volume_set':{'name':'data1'}},"
				  "'secret':'password=geh=eim'}";
	struct core *core = control_fixture_core(0, 0);
	struct api_error refusal;
	Wire__Command *command;

	close(mkstemp(key_path));
	unlink(key_path);
	CU_ASSERT_PTR_NULL(write_one(core, add, &refusal));
	CU_ASSERT_STRING_EQUAL(refusal.code, "not-ready");
	CU_ASSERT_EQUAL_FATAL(secrets_make_key(key_path), 0);
	command = write_one(core, add, &refusal);
	CU_ASSERT_PTR_NOT_NULL_FATAL(command);
	check_volume_secret(&command->volume_add->volume->iscsi->secret);
	wire_free(command);
	command = write_one(core, set, &refusal);
	CU_ASSERT_PTR_NOT_NULL_FATAL(command);
	check_volume_secret(&command->volume_set->secret);
	wire_free(command);
	unlink(key_path);
	core_free(core);
}

/* Parameters that would make a device report a running node as off. */
static void test_fence_unsafe_param(void)
{
	static const char *const given[] = {
		"'params':{'missing_as_off':'1'}",
		"'params':{'ip':'a','missing-as-off':'0'}",
		"'params':{'network-fencing':'true'}",
		"'secret':'password=geheim\\nmissing_as_off=1'",
	};
	struct core *core = control_fixture_core(0, 0);

	for (size_t i = 0; i < ARRAY_SIZE(given); i++) {
		_cleanup_(freep) char *request =
			mem_printf("{'do':'fence-add','name':'f','agent':'fence_x','targets'"
				   ":[],%s}", given[i]);
		struct api_error refusal;

		CU_ASSERT_PTR_NULL(write_one(core, request, &refusal));
		CU_ASSERT_STRING_EQUAL(refusal.code, "invalid");
		CU_ASSERT_PTR_NOT_NULL(strstr(refusal.text, "VMs would run twice"));
	}
	core_free(core);
}

static void test_vm_add(void)
{
	struct core *core = control_fixture_core(0, 0);
	struct api_error refusal;
	Wire__Command *command;
	Wire__Vm *vm;

	command = write_one(core,
			    "{'do':'vm-add','xml':'<domain type=`qemu`><name>db</name><memory>"
			    "262144</memory><vcpu>1</vcpu><os><type arch=`x86_64`>hvm</type></os>"
			    "</domain>','ha':true,'managed':true,'wanted':'stopped','priority':"
			    "'high','possible_owners':['n2','n1'],'stop_timeout_s':30}",
			    &refusal);
	if (!command)
		printf("%s: %s\n", refusal.code, refusal.text);
	CU_ASSERT_PTR_NOT_NULL_FATAL(command);
	vm = command->vm_add->vm;
	CU_ASSERT_STRING_EQUAL(vm->name, "db");
	CU_ASSERT_EQUAL(strlen(vm->uuid), 36);
	CU_ASSERT_EQUAL(vm->uuid[14], '4');
	CU_ASSERT_EQUAL(vm->essence->memory_mib, 256);
	CU_ASSERT_PTR_NOT_NULL(strstr(vm->xml, vm->uuid));
	CU_ASSERT_EQUAL(vm->wanted, WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_EQUAL(vm->priority, WIRE__VM__PRIORITY__HIGH);
	CU_ASSERT_FALSE(vm->no_ha);
	CU_ASSERT_FALSE(vm->unmanaged);
	CU_ASSERT_EQUAL(vm->stop_timeout_s, 30);
	CU_ASSERT_EQUAL_FATAL(vm->n_possible_owners, 2);
	CU_ASSERT_EQUAL(vm->possible_owners[0], 2);
	wire_free(command);
	core_free(core);
}

/* A VM that no node could ever run is refused; it does not wait for one that can. */
static void test_too_large(void)
{
	static const char *const requests[] = {
		"{'do':'vm-add','xml':'<domain type=`qemu`><name>db</name><memory>262144</memory>"
		"<vcpu>700</vcpu><os><type>hvm</type></os></domain>'}",
		"{'do':'vm-edit','name':'web0','xml':'<domain type=`qemu`><name>web0</name><memory>"
		"262144</memory><vcpu>700</vcpu><os><type>hvm</type></os></domain>'}",
	};
	struct core *core = control_fixture_core(1, 10);
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	struct api_error refusal;

	facts.max_vcpus = 288;
	for (uint32_t id = 1; id <= 2; id++) {
		Wire__Node node = *state_node(core_state(core), id);

		node.facts = &facts;
		control_fixture_load(core, WIRE__TABLE__TABLE_NODE, id, &node.base);
	}
	for (size_t i = 0; i < ARRAY_SIZE(requests); i++) {
		CU_ASSERT_PTR_NULL(write_one(core, requests[i], &refusal));
		CU_ASSERT_STRING_EQUAL(refusal.code, "no-capacity");
		CU_ASSERT_PTR_NOT_NULL(strstr(said_words(refusal.text), "at most 288 on any node"));
	}
	core_free(core);
}

/* Definition of a VM that vm-add would make of a text; the caller frees the command. */
static Wire__Vm *add_xml(struct core *core, const char *xml, Wire__Command **ret)
{
	json_t *request = json_pack("{s:s, s:s}", "do", "vm-add", "xml", xml);
	struct api_error refusal = { .code = "" };

	*ret = write_json(core, request, &refusal);
	if (!*ret)
		printf("%s: %s\n", refusal.code, refusal.text);
	CU_ASSERT_PTR_NOT_NULL_FATAL(*ret);
	return (*ret)->vm_add->vm;
}

/* A definition is shown with a mark, by which libvirt's hook knows it; taken back, it has none. */
static void test_marked(void)
{
	static const char plain[] =
		"<domain type='qemu'><name>db</name><uuid>5c0ffee5-0000-4000-8000-00000000beef"
		"</uuid><metadata><o:x xmlns:o='urn:o'/></metadata><memory>262144</memory>"
		"<vcpu>1</vcpu><os><type arch='x86_64'>hvm</type></os></domain>";
	struct core *core = control_fixture_core(0, 0);
	Wire__Command *first, *second;
	Wire__Vm *vm = add_xml(core, plain, &first), *again;
	struct domain_mark mark;
	struct hook_guest guest;
	struct api_error refusal;
	json_t *parts;
	const char *xml;
	size_t pages;

	vm->id = 77;
	vm->generation = 3;
	control_fixture_load(core, WIRE__TABLE__TABLE_VM, vm->id, &vm->base);
	parts = control_fixture_read(core, "{'do':'dumpxml','name':'db'}", &pages, &refusal);
	CU_ASSERT_PTR_NOT_NULL_FATAL(parts);
	xml = json_string_value(json_object_get(json_array_get(parts, 0), "xml"));
	CU_ASSERT_EQUAL(domain_metadata(xml, strlen(xml), &mark), 0);
	CU_ASSERT_EQUAL(mark.vm, 77);
	CU_ASSERT_EQUAL(mark.generation, 0);
	CU_ASSERT_EQUAL(hook_read_xml(xml, strlen(xml), &guest), 0);
	CU_ASSERT(guest.marked);
	CU_ASSERT_EQUAL(guest.vm, 77);
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "urn:o"));
	again = add_xml(core, xml, &second);
	CU_ASSERT_STRING_EQUAL(again->xml, vm->xml);
	CU_ASSERT_EQUAL(again->essence->digest, vm->essence->digest);
	wire_free(first);
	wire_free(second);
	json_decref(parts);
	core_free(core);
}

/* Before it is there it can start too early. */
static void test_vm_after(void)
{
	struct core *core = control_fixture_core(2, 10);
	struct api_error refusal;
	Wire__Command *command =
		write_one(core,
			  "{'do':'vm-add','xml':'<domain type=`qemu`><name>db</name><memory>262144"
			  "</memory><vcpu>1</vcpu><os><type>hvm</type></os></domain>',"
			  "'after':['web1','web0'],'ready':'agent'}", &refusal);

	CU_ASSERT_PTR_NOT_NULL_FATAL(command);
	CU_ASSERT_EQUAL_FATAL(command->vm_add->vm->n_after, 2);
	CU_ASSERT_EQUAL(command->vm_add->vm->after[0], 103);
	CU_ASSERT_EQUAL(command->vm_add->vm->after[1], 100);
	CU_ASSERT_STRING_EQUAL(command->vm_add->vm->ready, "agent");
	wire_free(command);
	core_free(core);
}

/* Nodes open that address as root, and some ways to another libvirtd are a program of one's own. */
static void test_connect_uri(void)
{
	static const struct {
		const char *value, *why;
	} cases[] = {
		{ "qemu+tls://%s/system", NULL },
		{ "qemu+ssh://root@%s/system?no_verify=1&keyfile=/root/.ssh/x", NULL },
		{ "", NULL },
		{ "qemu+ext://%s/system?command=/home/u/x", "libvirtd by 'qemu+ext'" },
		{ "qemu+ssh://%s/system?no_tty=1&command=/home/u/x", "'command' may not stand in" },
		{ "qemu+ssh://%s/system?Command=/home/u/x", "'Command' may not stand in" },
		{ "qemu+ssh://%s/system?no_tty=1;netcat=/home/u/x", "'netcat' may not stand in" },
	};
	struct core *core = control_fixture_core(0, 0);

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct api_error refusal;
		_cleanup_(wire_freep) Wire__Command *command = write_json(
			core, json_pack("{s:s,s:{s:{s:s,s:s}}}", "do", "command", "command",
					"setting_set", "name", "migration.connect_uri", "value",
					cases[i].value), &refusal);

		CU_ASSERT_EQUAL(command == NULL, cases[i].why != NULL);
		if (cases[i].why)
			CU_ASSERT_PTR_NOT_NULL(strstr(said_words(refusal.text), cases[i].why));
	}
	core_free(core);
}

UNIT_MAIN("clusterd/control/command", { "connect uri", test_connect_uri },
	  { "command", test_command },
	  { "asked", test_asked }, { "repeated", test_repeated },
	  { "refused commands", test_refused_commands },
	  { "words", test_words }, { "same words", test_same_words },
	  { "fence-add", test_fence_add },
	  { "fence agent", test_fence_agent }, { "fence unsafe param", test_fence_unsafe_param },
	  { "fence-set", test_fence_set }, { "fence-set refused", test_fence_set_refused },
	  { "volume secret", test_volume_secret },
	  { "vm-add", test_vm_add }, { "vm after", test_vm_after },
	  { "too large", test_too_large }, { "marked", test_marked })
