/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the parts of agents/vm/trouble/ that need no libvirt. */
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/vm/trouble/capture_files.h"
#include "agents/vm/trouble/guest_answers.h"
#include "agents/vm/trouble/pauses.h"
#include "agents/vm/trouble/silence.h"
#include "agents/vm/vm.h"
#include "base/mem.h"
#include "domain/guest_channel.h"
#include "tests/unit/unit.h"
#include "wire/limits.h"
#include "wire/message.h"

static Wire__GuestFacts *facts_by(enum guest_question question, const char *answer)
{
	Wire__GuestFacts *facts = wire_new(&wire__guest_facts__descriptor);

	guest_answer_read(question, answer, facts);
	CU_ASSERT_EQUAL(wire_check(&facts->base, NULL), 0);
	return facts;
}

static void test_answers(void)
{
	_cleanup_(wire_freep) Wire__GuestFacts *net = facts_by(
		GUEST_ASK_ADDRESSES,
		"{\"return\":[{\"name\":\"eth0\",\"ip-addresses\":[{\"ip-address\":\"127.0.0.1\"},"
		"{\"ip-address\":\"fe80::1%4\"},{\"ip-address\":\"fe80::1\"},7,"
		"{\"ip-address\":\"$(reboot)\"},{\"ip-address\":\"192.0.2.7\",\"prefix\":24},"
		"{\"ip-address\":\"2001:DB8:0::1\",\"prefix\":-5}]},null]}");
	_cleanup_(wire_freep) Wire__GuestFacts *disks =
		facts_by(GUEST_ASK_FILE_SYSTEMS,
			 "{\"return\":[{\"mountpoint\":\"C:\\\\\",\"type\":\"NTFS\","
			 "\"total-bytes\":3145728,\"used-bytes\":-1},{}]}");

	CU_ASSERT_EQUAL_FATAL(net->n_addresses, 2);
	CU_ASSERT_STRING_EQUAL(net->addresses[0]->address, "192.0.2.7");
	CU_ASSERT_EQUAL(net->addresses[0]->prefix, 24);
	CU_ASSERT_STRING_EQUAL(net->addresses[1]->address, "2001:db8::1");
	CU_ASSERT_EQUAL(net->addresses[1]->prefix, 128);
	CU_ASSERT_EQUAL_FATAL(disks->n_file_systems, 1);
	CU_ASSERT_STRING_EQUAL(disks->file_systems[0]->mount, "C:\\");
	CU_ASSERT_EQUAL(disks->file_systems[0]->size_mib, 3);
	CU_ASSERT_EQUAL(disks->file_systems[0]->used_mib, 0);
}

static Wire__GuestFacts *facts_of_many(unsigned n)
{
	_cleanup_(buf_free) struct buf answer = { 0 };

	buf_printf(&answer, "{\"return\":[");
	for (unsigned i = 0; i < n; i++)
		buf_printf(&answer, "{\"mountpoint\":\"/%01000u\"},", i);
	buf_printf(&answer, "{}]}");
	return facts_by(GUEST_ASK_FILE_SYSTEMS, buf_str(&answer));
}

static void test_bad_answers(void)
{
	static const char *const bad[] = { "", "[", "7", "{\"return\":7}", "{\"return\":[[[]]]}",
					   "{\"return\":{\"name\":\"\xff\"}}" };
	_cleanup_(wire_freep) Wire__GuestFacts *none = wire_new(&wire__guest_facts__descriptor);
	_cleanup_(wire_freep) Wire__GuestFacts *many = facts_of_many(40);
	_cleanup_(wire_freep) Wire__GuestFacts *huge = facts_of_many(400);
	_cleanup_(wire_freep) Wire__GuestFacts *os = facts_by(
		GUEST_ASK_OS, "{\"return\":{\"name\":\"a\\u001b[2J\\nb\\u009bc\\u202ed\"}}");

	for (size_t i = 0; i < ARRAY_SIZE(bad) * GUEST_QUESTIONS; i++) {
		_cleanup_(wire_freep) Wire__GuestFacts *facts =
			facts_by(i % GUEST_QUESTIONS, bad[i / GUEST_QUESTIONS]);

		CU_ASSERT(wire_equal(&facts->base, &none->base));
	}
	CU_ASSERT_STRING_EQUAL(os->os, "a [2J b  c   d");
	CU_ASSERT(many->cut && many->n_file_systems == GUEST_LIST_MAX);
	CU_ASSERT_EQUAL(strlen(many->file_systems[0]->mount), GUEST_TEXT_MAX);
	CU_ASSERT(huge->cut && huge->n_file_systems == 0);
}

static void test_silence(void)
{
	static const struct {
		struct silence_sample sample;
		uint64_t counted_ms;
	} steps[] = {
		{ { 1000, 500, 70 }, 0 },
		{ { 7000, 500, 70 }, 6000 },
		{ { 13000, 6000, 70 }, 6500 },	     /* it had hardly a processor */
		{ { 19000, 6000, 6070 }, 6500 },     /* the node lacked memory */
		{ { 25000, 6000, 6070, true }, 6500 }, /* storage */
		{ { 31000, 3000, 6070 }, 6500 },     /* a virtual CPU more */
		{ { 931000, 3000, 6070 }, 6500 + SILENCE_STEP_MAX_MS },
	};
	struct silence silence = { 0 };

	for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
		silence_add(&silence, &steps[i].sample);
		CU_ASSERT_EQUAL(silence.counted_ms, steps[i].counted_ms);
	}
}

#define CHANNELS(text) "<domain><devices><channel><target name='x' state='connected'/></channel>" \
	text "</devices></domain>"
#define AGENT(state) "<channel><target name='org.qemu.guest_agent.0' state='" state "'/></channel>"

static void test_channel(void)
{
	CU_ASSERT_EQUAL(domain_guest_channel(CHANNELS("")), GUEST_CHANNEL_NONE);
	CU_ASSERT_EQUAL(domain_guest_channel(CHANNELS(AGENT("connected"))), GUEST_CHANNEL_OPEN);
	CU_ASSERT_EQUAL(domain_guest_channel(CHANNELS(AGENT("disconnected"))),
			GUEST_CHANNEL_CLOSED);
	CU_ASSERT_EQUAL(domain_guest_channel("<" AGENT("connected")), GUEST_CHANNEL_UNKNOWN);
}

static void make_capture(const char *root, const char *vm, uint64_t second)
{
	_cleanup_(freep) char *path = NULL, *core = NULL;
	FILE *file;

	CU_ASSERT_EQUAL_FATAL(capture_directory_make(root, vm, second * 1000, &path), 0);
	core = mem_printf("%s/core", path);
	file = fopen(core, "w");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fclose(file);
}

/* How many paths below root match; they are removed if that is asked. */
static size_t matching(const char *root, const char *pattern, bool removes)
{
	_cleanup_(freep) char *all = mem_printf("%s/%s", root, pattern);
	glob_t found = { 0 };
	size_t n;

	glob(all, 0, NULL, &found);
	n = found.gl_pathc;
	for (size_t i = 0; removes && i < n; i++)
		remove(found.gl_pathv[i]);
	globfree(&found);
	return n;
}

static void test_captures(void)
{
	char root[] = "/tmp/test_trouble.XXXXXX", *path = NULL;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(root));
	make_capture(root, "my-web", 1);
	for (unsigned i = 2; i < 6; i++)
		make_capture(root, "web", i);
	CU_ASSERT_EQUAL(matching(root, "*", false), 1 + CAPTURES_OF_VM);
	CU_ASSERT_EQUAL(matching(root, "19700101T00000[45]Z-web/core", false), 2);
	for (unsigned i = 0; i < 20; i++)
		make_capture(root, (char[]){ (char)('a' + i), 0 }, 10 + i);
	CU_ASSERT_EQUAL(capture_directory_make(root, "../web", 0, &path), -EINVAL);
	chmod(root, 0755);
	CU_ASSERT_EQUAL(capture_directory_make(root, "web", 0, &path), -EPERM);
	CU_ASSERT_EQUAL(matching(root, "*-[m-t]/core", true), CAPTURES_OF_NODE);
	CU_ASSERT_EQUAL(matching(root, "*", true), CAPTURES_OF_NODE);
	CU_ASSERT_EQUAL(rmdir(root), 0);
}

static void test_room_for_core(void)
{
	CU_ASSERT_PTR_NULL(capture_core_refused(4096, 20000, 100000));
	CU_ASSERT_PTR_NOT_NULL(capture_core_refused(4096, 14000, 100000));
	CU_ASSERT_PTR_NOT_NULL(capture_core_refused(4096, 6000, 8000));
	CU_ASSERT_PTR_NOT_NULL(capture_core_refused(CAPTURE_CORE_MAX_MIB + 1, 900000, 1000000));
	CU_ASSERT_PTR_NOT_NULL(capture_core_refused(0, 900000, 1000000));
}

/* The daemon's last news of the watchdog; UINT64_MAX: it was told nothing. */
static uint64_t told_fired(struct channel *daemon)
{
	uint64_t fired = UINT64_MAX;
	struct frame_header header;
	ProtobufCMessage *body;

	while (channel_receive(daemon, &header, &body) == 0) {
		fired = ((Wire__AgentNews *)body)->pulse->fired;
		frame_body_free(body);
	}
	return fired;
}

static void test_resume_after_watchdog(void)
{
	static struct agent agent = { .lock = PTHREAD_MUTEX_INITIALIZER };
	static struct guest guest = { .uuid = "11111111-1111-4111-8111-111111111111", .vm = 7 };
	struct channel *daemon;
	int ends[2];

	CU_ASSERT_FATAL(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) == 0);
	CU_ASSERT_FATAL(channel_new(ends[0], &agent.channel) == 0);
	CU_ASSERT_FATAL(channel_new(ends[1], &daemon) == 0);
	heartbeat_fired(&agent, &guest, false, true);
	heartbeat_doubt(&agent, &guest);
	CU_ASSERT(guest.heartbeat.fired && told_fired(daemon) == guest.heartbeat.fired);
	heartbeat_resumed(&agent, &guest);
	CU_ASSERT_EQUAL(told_fired(daemon), 0);

	/* A watchdog that let the guest run is not answered by the end of another pause. */
	heartbeat_fired(&agent, &guest, false, false);
	heartbeat_resumed(&agent, &guest);
	CU_ASSERT(guest.heartbeat.fired && told_fired(daemon) == guest.heartbeat.fired);
	channel_free(agent.channel);
	channel_free(daemon);
}

static void see(struct pauses *pauses, enum domain_state_kind state, const char *reason,
		uint64_t now_ms)
{
	pauses_seen(pauses, &(struct domain_state){ .state = state, .reason = reason }, now_ms);
}

static void test_pauses(void)
{
	struct pauses pauses = { 0 };

	see(&pauses, DOMAIN_STATE_PAUSED, "starting", 1000);
	pauses_begin(&pauses, 1000);
	see(&pauses, DOMAIN_STATE_RUNNING, "", 9000);
	CU_ASSERT_FALSE(pauses_are_long(&pauses));
	/* Short ones add up, and count once although both an event and a look tell of them. */
	pauses_begin(&pauses, 10000);
	see(&pauses, DOMAIN_STATE_PAUSED, "user", 10100);
	pauses_end(&pauses, 10600);
	see(&pauses, DOMAIN_STATE_RUNNING, "", 10700);
	CU_ASSERT_FALSE(pauses_are_long(&pauses));
	see(&pauses, DOMAIN_STATE_RUNNING, "asleep", 11000);
	see(&pauses, DOMAIN_STATE_RUNNING, "", 11400);
	CU_ASSERT(pauses_are_long(&pauses));
	see(&pauses, DOMAIN_STATE_PAUSED, "ioerror", 12000);
	CU_ASSERT_EQUAL(pauses_take(&pauses).sum_ms, 1000);
	see(&pauses, DOMAIN_STATE_RUNNING, "", 19000);
	CU_ASSERT_EQUAL(pauses_take(&pauses).sum_ms, 7000);

	/* The guest runs at the source while its memory arrives. */
	pauses = (struct pauses){ 0 };
	see(&pauses, DOMAIN_STATE_INCOMING, "migration", 1000);
	see(&pauses, DOMAIN_STATE_COMPLETE, "", 60000);
	see(&pauses, DOMAIN_STATE_RUNNING, "", 60050);
	CU_ASSERT(pauses.has_arrived && pauses.sum_ms == 50 && !pauses_are_long(&pauses));

	pauses = (struct pauses){ 0 };
	see(&pauses, DOMAIN_STATE_PAUSED, "migration", 1000);
	see(&pauses, DOMAIN_STATE_RUNNING, "", 1050);
	CU_ASSERT(pauses_are_long(&pauses));
}

UNIT_MAIN("agents/vm/trouble", { "answers", test_answers }, { "bad answers", test_bad_answers },
	  { "silence", test_silence }, { "channel", test_channel }, { "captures", test_captures },
	  { "room for a core", test_room_for_core }, { "pauses", test_pauses },
	  { "a resume after the watchdog", test_resume_after_watchdog })
