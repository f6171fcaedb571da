/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what it costs to look for new VMs: which guests a Watch names, and when looks are told. */
#include "tests/unit/clusterd/core/vm/lone_core.h"

#define STATE(x) WIRE__DOMAIN_NEWS__STATE__##x

enum { RUNNING = 3 };

static const Wire__Watch *watch_of(const struct alone *alone)
{
	CU_ASSERT_EQUAL_FATAL(alone->request->body_case, WIRE__AGENT_REQUEST__BODY_WATCH);
	return alone->request->watch;
}

/* The guests of the scene run; those that were added are not here. */
static void tell_named(struct alone *alone, size_t at)
{
	Wire__DomainNews news = WIRE__DOMAIN_NEWS__INIT;

	news.domain = watch_of(alone)->domains[at];
	news.state = news.domain->name[1] ? STATE(RUNNING) : STATE(ABSENT);
	news.watch = alone->ask;
	tell(alone, WIRE__AGENT_NEWS__BODY_DOMAIN, &news);
	go_on(alone);
}

static void answer_watch(struct alone *alone)
{
	for (size_t at = 0; at < watch_of(alone)->n_domains; at++)
		tell_named(alone, at);
	take_inventory(alone);
}

static void send_command(struct alone *alone, Wire__Command *command)
{
	static uint64_t request;

	command->request = ++request;
	step(alone, (struct event){ .kind = EVENT_CLIENT, .client = { 1, command } });
	go_on(alone);
}

static void add_stopped(struct alone *alone, char letter)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__VmAdd add = WIRE__VM_ADD__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	char name[] = { letter, '\0' }, uuid[48];

	snprintf(uuid, sizeof(uuid), "11111111-0000-4000-8000-00000000000%c", letter);
	essence.memory_mib = 1;
	vm.name = name;
	vm.uuid = uuid;
	vm.xml = (char *)"<domain/>";
	vm.essence = &essence;
	vm.wanted = WIRE__VM__WANTED__STOPPED;
	add.vm = &vm;
	command.body_case = WIRE__COMMAND__BODY_VM_ADD;
	command.vm_add = &add;
	send_command(alone, &command);
}

static void start(struct alone *alone, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmWant want = WIRE__VM_WANT__INIT;

	want.name = (char *)name;
	want.wanted = WIRE__VM__WANTED__RUNNING;
	command.body_case = WIRE__COMMAND__BODY_VM_WANT;
	command.vm_want = &want;
	send_command(alone, &command);
}

/* The VMs a and b are new and are to start; the Watch for that has been asked. */
static struct alone *begin(void)
{
	struct alone *alone = alone_new(RUNNING);

	answer_watch(alone);
	pass(alone, 10000);
	add_stopped(alone, 'a');
	add_stopped(alone, 'b');
	answer_watch(alone);
	CU_ASSERT_EQUAL(pass(alone, 200), 1);
	CU_ASSERT_EQUAL(watch_of(alone)->n_domains, RUNNING);
	answer_watch(alone);
	start(alone, "a");
	start(alone, "b");
	CU_ASSERT_EQUAL(pass(alone, 200), 1);
	return alone;
}

static bool is_looked_for(const struct alone *alone, const char *name)
{
	const Wire__Vm *vm = state_vm_named(core_state(alone->core), name);

	return vm->looked || !vm->look;
}

static void test_names_only_new(void)
{
	struct alone *alone = begin();
	const Wire__Watch *watch = watch_of(alone);

	CU_ASSERT_EQUAL_FATAL(watch->n_domains, 2);
	CU_ASSERT_STRING_EQUAL(watch->domains[0]->name, "a");
	CU_ASSERT_STRING_EQUAL(watch->domains[1]->name, "b");
	answer_watch(alone);
	pass(alone, 10000);
	for (uint64_t id = 100; id < 100 + RUNNING; id++)
		CU_ASSERT_EQUAL(state_vm(core_state(alone->core), id)->phase, WIRE__VM__PHASE__RUN);
	alone_free(alone);
}

static void test_new_agent_gets_all(void)
{
	struct alone *alone = begin();

	step(alone, (struct event){ .kind = EVENT_AGENT_UP });
	CU_ASSERT_EQUAL(watch_of(alone)->n_domains, RUNNING + 2);
	alone_free(alone);
}

static void test_all_after_failure(void)
{
	struct alone *alone = begin();

	step(alone, (struct event){ .kind = EVENT_AGENT_REPLY, .reply = { alone->ask, NULL } });
	CU_ASSERT_EQUAL(pass(alone, 1000), 1);
	CU_ASSERT_EQUAL(watch_of(alone)->n_domains, RUNNING + 2);
	alone_free(alone);
}

static void set_managed(struct alone *alone, const char *name, const char *value)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Param change = WIRE__PARAM__INIT, *changes = &change;
	Wire__VmSet set = WIRE__VM_SET__INIT;

	change.key = (char *)"managed";
	change.value = (char *)value;
	set.name = (char *)name;
	set.changes = &changes;
	set.n_changes = 1;
	command.body_case = WIRE__COMMAND__BODY_VM_SET;
	command.vm_set = &set;
	send_command(alone, &command);
}

/* Both changes come between two Watches, so only its look calls for the second. */
static void test_managed_again(void)
{
	struct alone *alone = alone_new(RUNNING);
	_cleanup_(freep) char *name = mem_strdup(state_vm(core_state(alone->core), 100)->name);

	answer_watch(alone);
	set_managed(alone, name, "no");
	set_managed(alone, name, "yes");
	CU_ASSERT_EQUAL(pass(alone, 200), 1);
	CU_ASSERT_EQUAL_FATAL(watch_of(alone)->n_domains, 1);
	CU_ASSERT_STRING_EQUAL(watch_of(alone)->domains[0]->name, name);
	alone_free(alone);
}

static void test_looks_together(void)
{
	struct alone *alone = begin();

	tell_named(alone, 0);
	tell_named(alone, 1);
	CU_ASSERT_FALSE(is_looked_for(alone, "a"));
	take_inventory(alone);
	CU_ASSERT(is_looked_for(alone, "a"));
	CU_ASSERT(is_looked_for(alone, "b"));
	alone_free(alone);
}

static void test_rest_hangs(void)
{
	struct alone *alone = begin();

	tell_named(alone, 0);
	pass(alone, 1000);
	CU_ASSERT(is_looked_for(alone, "a"));
	CU_ASSERT_FALSE(is_looked_for(alone, "b"));
	alone_free(alone);
}

UNIT_MAIN("clusterd/core/vm/exec_inventory", { "names only new", test_names_only_new },
	  { "new agent gets all", test_new_agent_gets_all },
	  { "all after failure", test_all_after_failure }, { "managed again", test_managed_again },
	  { "looks together", test_looks_together }, { "rest hangs", test_rest_hangs })
