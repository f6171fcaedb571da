/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the vm agent's requests and reports, on libvirt's test driver. */
#include "agents/vm/vm.h"

#include <errno.h>
#include <netinet/in.h>
#include <semaphore.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"
#include "process/tcp_probe.h"
#include "tests/unit/unit.h"
#include "wire/limits.h"
#include "wire/message.h"

#define UUID "00000000-0000-4000-8000-000000000001"
#define DEFINITION(more) "<domain type='kvm'><name>web1</name>" more "</domain>"

/* An agent that no libvirt has answered yet. */
static struct agent agent;
static int daemon_fd;

static void begin(void)
{
	int pair[2];

	agent = (struct agent){ .uri = "test:///default", .why = "libvirtd has not responded yet" };
	CU_ASSERT_EQUAL_FATAL(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair), 0);
	CU_ASSERT_EQUAL_FATAL(channel_new(pair[0], &agent.channel), 0);
	daemon_fd = pair[1];
	pthread_mutex_init(&agent.lock, NULL);
}

static void end(void)
{
	for (size_t i = 0; i < agent.guests_n; i++) {
		free(agent.guests[i]->name);
		free(agent.guests[i]->snapshot);
		free(agent.guests[i]);
	}
	channel_free(agent.channel);
	close(daemon_fd);
}

static void *hear(enum frame_type type)
{
	uint8_t packet[FRAME_HEADER_SIZE + FRAME_BODY_MAX];
	struct frame_header header;
	ProtobufCMessage *body = NULL;
	ssize_t size = recv(daemon_fd, packet, sizeof(packet), 0);

	CU_ASSERT_FATAL(size > 0);
	CU_ASSERT_EQUAL_FATAL(frame_decode(packet, (size_t)size, &header, &body), 0);
	CU_ASSERT_EQUAL_FATAL(header.type, type);
	return body;
}

/* A copy of our guest made by hand has its mark, too, and may have any name. */
static void test_long_name(void)
{
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;
	_cleanup_(wire_freep) Wire__DomainNews *about = NULL;
	_cleanup_(wire_freep) Wire__AgentNews *news = NULL;
	char name[201] = "";

	begin();
	memset(name, 'x', sizeof(name) - 1);
	memcpy(name + WIRE_NAME_MAX - 1, "\xc3\xa9", 2);
	ref.uuid = (char *)UUID;
	ref.name = name;
	about = guest_news_about(&agent, guest_of(&agent, &ref));
	guest_send_news(&agent, about);
	news = hear(FRAME_AGENT_NEWS);
	CU_ASSERT_EQUAL(strlen(news->domain->domain->name), WIRE_NAME_MAX - 1);
	CU_ASSERT_STRING_EQUAL(news->domain->domain->uuid, UUID);
	end();
}

/* Each request and each Watch names it; what the sweep has found of it stays. */
static void test_named_again(void)
{
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;

	begin();
	ref.uuid = (char *)UUID;
	ref.name = (char *)"web1";
	guest_of(&agent, &ref)->snapshot = mem_strdup("before-update");
	CU_ASSERT_STRING_EQUAL(guest_of(&agent, &ref)->snapshot, "before-update");
	CU_ASSERT_STRING_EQUAL(guest_of(&agent, &ref)->snapshot, "before-update");
	end();
}

static void test_uuid(void)
{
	static const char *const none[] = {
		"", "web1", UUID "0", "00000000-0000-4000-8000-00000000000",
		"00000000-0000-4000-8000-00000000000x", "00000000x0000-4000-8000-000000000001",
		"------------------------------------",
	};
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;

	begin();
	for (size_t i = 0; i < ARRAY_SIZE(none); i++) {
		ref.uuid = (char *)none[i];
		CU_ASSERT_PTR_NULL(guest_of(&agent, &ref));
	}
	CU_ASSERT_EQUAL(agent.guests_n, 0);
	ref.uuid = (char *)UUID;
	CU_ASSERT_PTR_EQUAL(guest_of(&agent, &ref), guest_find(&agent, UUID));
	CU_ASSERT_PTR_NOT_NULL(guest_find(&agent, UUID));
	end();
}

static Wire__AgentReply *start(const char *xml)
{
	_cleanup_(wire_freep) Wire__AgentRequest *body = wire_new(&wire__agent_request__descriptor);
	struct request request = { .agent = &agent, .id = 5, .body = body };
	struct libvirt_connection link = { .uri = agent.uri };

	body->domain = wire_new(&wire__domain_ref__descriptor);
	wire_set(&body->domain->uuid, UUID);
	wire_set(&body->domain->name, "web1");
	body->body_case = WIRE__AGENT_REQUEST__BODY_START;
	body->start = wire_new(&wire__dom_start__descriptor);
	wire_set(&body->start->xml, xml);
	request.guest = guest_of(&agent, body->domain);
	vm_do_start(&request, &link);
	return hear(FRAME_AGENT_REPLY);
}

/* The right to run is that of one guest: by its definition no other one is started. */
static void test_start_another(void)
{
	static const struct {
		const char *xml;
		Wire__AgentReply__Code code;
	} starts[] = {
		/* As far as to libvirt, which is silent. */
		{ DEFINITION("<uuid>" UUID "</uuid>"), WIRE__AGENT_REPLY__CODE__FAILED },
		{ DEFINITION("<uuid>00000000-0000-4000-8000-000000000002</uuid>"),
		  WIRE__AGENT_REPLY__CODE__REFUSED },
		{ DEFINITION(""), WIRE__AGENT_REPLY__CODE__REFUSED },
	};

	begin();
	for (size_t i = 0; i < ARRAY_SIZE(starts); i++) {
		_cleanup_(wire_freep) Wire__AgentReply *reply = start(starts[i].xml);

		CU_ASSERT_EQUAL(reply->code, starts[i].code);
		CU_ASSERT_TRUE(*reply->text);
	}
	end();
}

static Wire__AgentReply *ask_xml(struct libvirt_connection *link, size_t description)
{
	_cleanup_(freep) char *xml = mem_printf(
		"<domain type='test'><name>web1</name><uuid>" UUID "</uuid><memory>1024</memory>"
		"<description>x%*sx</description><os><type>hvm</type></os></domain>",
		(int)description, "");
	_cleanup_(wire_freep) Wire__AgentRequest *body = wire_new(&wire__agent_request__descriptor);
	struct request request = { .agent = &agent, .id = 5, .body = body };
	virDomainPtr domain = virDomainCreateXML(link->conn, xml, 0);

	CU_ASSERT_PTR_NOT_NULL_FATAL(domain);
	body->domain = wire_new(&wire__domain_ref__descriptor);
	wire_set(&body->domain->uuid, UUID);
	request.guest = guest_of(&agent, body->domain);
	vm_do_xml(&request, link);
	virDomainDestroy(domain);
	virDomainFree(domain);
	return hear(FRAME_AGENT_REPLY);
}

/* A definition that is too large to report is not reported as empty. */
static void test_large_xml(void)
{
	struct libvirt_connection link = { .uri = "test:///default",
					   .conn = virConnectOpen("test:///default") };
	_cleanup_(wire_freep) Wire__AgentReply *small = NULL, *large = NULL;

	CU_ASSERT_PTR_NOT_NULL_FATAL(link.conn);
	begin();
	agent.connected = true;
	small = ask_xml(&link, 10);
	CU_ASSERT_EQUAL(small->code, WIRE__AGENT_REPLY__CODE__OK);
	CU_ASSERT_PTR_NOT_NULL(strstr(small->xml, UUID));
	large = ask_xml(&link, WIRE_XML_MAX);
	CU_ASSERT_EQUAL(large->code, WIRE__AGENT_REPLY__CODE__FAILED);
	CU_ASSERT_PTR_NOT_NULL(strstr(large->text, "48 KiB"));
	connection_close(&link);
	end();
}

/*
 * The save was given up or cancelled while libvirt was asked for the guest's state: the daemon
 * reports the guest as running, and must not lose it to a save that begins after all.
 */
static void save_that_must_not_begin(bool is_given_up)
{
	char dir[] = "/tmp/test-agents-vm-XXXXXX", path[100];
	struct libvirt_connection link = { .uri = "test:///default",
					   .conn = virConnectOpen("test:///default") };
	_cleanup_(wire_freep) Wire__AgentRequest *body = wire_new(&wire__agent_request__descriptor);
	struct request request = { .agent = &agent, .id = 7, .body = body };
	char uuid[DOMAIN_UUID_SIZE];
	virDomainPtr domain;

	CU_ASSERT_PTR_NOT_NULL_FATAL(link.conn);
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(dir));
	domain = virDomainLookupByName(link.conn, "test");
	CU_ASSERT_PTR_NOT_NULL_FATAL(domain);
	virDomainGetUUIDString(domain, uuid);
	begin();
	agent.connected = true;
	body->domain = wire_new(&wire__domain_ref__descriptor);
	wire_set(&body->domain->uuid, uuid);
	wire_set(&body->domain->name, "test");
	body->body_case = WIRE__AGENT_REQUEST__BODY_SAVE;
	body->save = wire_new(&wire__dom_save__descriptor);
	snprintf(path, sizeof(path), "%s/.clusterd/state/test", dir);
	wire_set(&body->save->path, path);
	request.guest = guest_of(&agent, body->domain);
	request.answered = is_given_up;
	request.guest->cancels = !is_given_up;
	vm_do_save(&request, &link);
	CU_ASSERT_EQUAL(virDomainIsActive(domain), 1);
	if (!is_given_up) {
		_cleanup_(wire_freep) Wire__AgentNews *upkeep = hear(FRAME_AGENT_NEWS);
		_cleanup_(wire_freep) Wire__AgentReply *reply = hear(FRAME_AGENT_REPLY);

		CU_ASSERT_EQUAL(reply->code, WIRE__AGENT_REPLY__CODE__CANCELLED);
		for (int up = 0; up < 2; up++) {
			*strrchr(path, '/') = '\0';
			CU_ASSERT_EQUAL(rmdir(path), 0);
		}
	}
	/* For a save that was given up, not even the directories of the image were made. */
	CU_ASSERT_EQUAL(rmdir(dir), 0);
	CU_ASSERT_EQUAL(request.guest->jobs, 0);
	virDomainFree(domain);
	connection_close(&link);
	end();
}

static void test_save_given_up(void)
{
	save_that_must_not_begin(true);
}

static void test_save_cancelled_early(void)
{
	save_that_must_not_begin(false);
}

/* A cancel that waited for libvirt is not meant for a move that was asked for after it. */
static void test_late_cancel(void)
{
	struct libvirt_connection link = { .uri = "test:///default",
					   .conn = virConnectOpen("test:///default") };
	_cleanup_(wire_freep) Wire__AgentRequest *body = wire_new(&wire__agent_request__descriptor);
	struct guest *guest;

	CU_ASSERT_PTR_NOT_NULL_FATAL(link.conn);
	begin();
	agent.connected = true;
	body->domain = wire_new(&wire__domain_ref__descriptor);
	wire_set(&body->domain->uuid, UUID);
	wire_set(&body->domain->name, "web1");
	guest = guest_of(&agent, body->domain);
	guest->cancels_before_job = 1;
	body->body_case = WIRE__AGENT_REQUEST__BODY_CANCEL;
	body->cancel = wire_new(&wire__dom_cancel__descriptor);
	for (unsigned earlier = 0; earlier < 3; earlier++) {
		struct request request = { .agent = &agent, .id = 7, .body = body, .guest = guest,
					   .cancels = earlier };

		/* The second request is in time, but asks only for a look. */
		body->cancel->only_look = earlier == 1;
		vm_do_cancel(&request, &link);
		CU_ASSERT(request.answered);
		CU_ASSERT_EQUAL(guest->cancel, earlier == 2);
	}
	connection_close(&link);
	end();
}

/*
 * libvirt still lists a source that has handed over while its memory is freed. No check may count
 * it as present, not even the first one since.
 */
static void test_handed_over(void)
{
	struct libvirt_connection link = { .uri = "test:///default",
					   .conn = virConnectOpen("test:///default") };
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;
	char uuid[DOMAIN_UUID_SIZE];
	struct guest *guest;
	virDomainPtr domain;

	CU_ASSERT_PTR_NOT_NULL_FATAL(link.conn);
	domain = virDomainLookupByName(link.conn, "test");
	CU_ASSERT_PTR_NOT_NULL_FATAL(domain);
	virDomainGetUUIDString(domain, uuid);
	begin();
	agent.connected = true;
	ref.uuid = uuid;
	ref.name = (char *)"test";
	guest = guest_of(&agent, &ref);
	guest_look_locked(&agent, guest, &link);
	CU_ASSERT_EQUAL(guest->last.state, DOMAIN_STATE_RUNNING);
	guest->handed_over = true;
	for (unsigned look = 0; look < 2; look++) {
		guest_look_locked(&agent, guest, &link);
		CU_ASSERT_EQUAL(guest->last.state, DOMAIN_STATE_ABSENT);
		CU_ASSERT_EQUAL(guest->cause, WIRE__VM_REPORT__CAUSE__HANDED_OVER);
	}
	virDomainFree(domain);
	connection_close(&link);
	end();
}

static Wire__DomainNews__State hear_state(void)
{
	_cleanup_(wire_freep) Wire__AgentNews *news = hear(FRAME_AGENT_NEWS);

	CU_ASSERT_PTR_NOT_NULL_FATAL(news->domain);
	return news->domain->state;
}

/* The daemon does nothing with a guest in an unknown state, so that report must not be the last. */
static void test_watch_meets_slow_look(void)
{
	struct libvirt_connection link = { .uri = "test:///default",
					   .conn = virConnectOpen("test:///default") };
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;
	char uuid[DOMAIN_UUID_SIZE], byte;
	struct guest *guest;
	virDomainPtr domain;

	CU_ASSERT_PTR_NOT_NULL_FATAL(link.conn);
	domain = virDomainLookupByName(link.conn, "test");
	CU_ASSERT_PTR_NOT_NULL_FATAL(domain);
	virDomainGetUUIDString(domain, uuid);
	begin();
	agent.connected = true;
	ref.uuid = uuid;
	ref.name = (char *)"test";
	guest = guest_of(&agent, &ref);
	CU_ASSERT_EQUAL_FATAL(guest_lock(guest, 0), 0);
	guest_look_locked(&agent, guest, &link);
	guest_tell_locked(&agent, guest, false);
	CU_ASSERT_EQUAL(hear_state(), WIRE__DOMAIN_NEWS__STATE__RUNNING);
	guest_tell_watch(&agent, guest, 9, &link);
	CU_ASSERT_EQUAL(hear_state(), WIRE__DOMAIN_NEWS__STATE__UNKNOWN);
	guest_look_locked(&agent, guest, &link);
	guest_tell_locked(&agent, guest, false);
	guest_unlock(guest);
	CU_ASSERT_EQUAL_FATAL(recv(daemon_fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT), 1);
	CU_ASSERT_EQUAL(hear_state(), WIRE__DOMAIN_NEWS__STATE__RUNNING);
	virDomainFree(domain);
	connection_close(&link);
	end();
}

/* A listening port counts as ready before any connection is accepted. */
static void test_ready_connect(void)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
				       .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t size = sizeof(address);
	uint32_t port;

	CU_ASSERT_EQUAL_FATAL(bind(fd, (struct sockaddr *)&address, size), 0);
	CU_ASSERT_EQUAL_FATAL(getsockname(fd, (struct sockaddr *)&address, &size), 0);
	port = ntohs(address.sin_port);
	CU_ASSERT_EQUAL(tcp_probe("127.0.0.1", port, 60000), -ECONNREFUSED);
	CU_ASSERT_EQUAL_FATAL(listen(fd, 1), 0);
	CU_ASSERT_EQUAL(tcp_probe("127.0.0.1", port, 60000), 0);
	CU_ASSERT_EQUAL(tcp_probe("no-address", port, 60000), -EINVAL);
	close(fd);
}

static sem_t go_on;

static void wait_to_go_on(struct job *job, struct libvirt_connection *link)
{
	sem_wait(&go_on);
}

static void wait_for_ever(struct job *job, struct libvirt_connection *link)
{
	for (;;)
		pause();
}

static void free_job(struct job *job)
{
	free(job);
}

static void fill(enum pool_lane lane, unsigned n,
		 void (*run)(struct job *, struct libvirt_connection *))
{
	while (n--) {
		struct job *job = mem_new(struct job);

		*job = (struct job){ .run = run, .free = free_job };
		CU_ASSERT_EQUAL_FATAL(pool_submit(agent.pool, lane, job), 0);
	}
}

/* Many guests are shut down at once: no thread is left to look, and the look is given up. */
static void test_look_again(void)
{
	char *name = (char *)"/nonexistent/debian.iso";
	Wire__Watch watch = WIRE__WATCH__INIT;
	_cleanup_(wire_freep) Wire__NodeFacts *facts = wire_new(&wire__node_facts__descriptor);

	begin();
	sem_init(&go_on, 0, 0);
	agent.pool = pool_new(agent.uri);
	agent.facts = vm_facts_new();
	agent.local = vm_local_new();
	fill(POOL_SHORT, POOL_SHORT_MAX, wait_for_ever);
	fill(POOL_LONG, POOL_LONG_MAX, wait_to_go_on);
	watch.local = &name;
	watch.n_local = 1;
	vm_local_watch(&agent, &watch);
	CU_ASSERT(!vm_local_gather(&agent, facts));
	pool_check(agent.pool, clock_ms() + 60000);
	for (int i = 0; i < POOL_LONG_MAX; i++)
		sem_post(&go_on);
	for (int i = 0; i < 100 && !vm_local_gather(&agent, facts); i++)
		CU_ASSERT_EQUAL(facts->n_lacks, 0);
	CU_ASSERT_EQUAL_FATAL(facts->n_lacks, 1);
	CU_ASSERT_STRING_EQUAL(facts->lacks[0], name);
	end();
}

/* Events are dropped during a start, so only this look would see a start that hangs. */
static void test_slow_start(void)
{
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;
	struct guest *guest;

	begin();
	agent.pool = pool_new(agent.uri);
	fill(POOL_SHORT, POOL_SHORT_MAX, wait_for_ever);
	ref.uuid = (char *)UUID;
	ref.name = (char *)"web1";
	guest = guest_of(&agent, &ref);
	guest->making = 1;
	guest->making_ms = clock_ms() + 60000;
	guest_queue_unsure(&agent);
	CU_ASSERT_FALSE(guest->look_queued);
	guest->making_ms = clock_ms() - 5000;
	guest_queue_unsure(&agent);
	CU_ASSERT_TRUE(guest->look_queued);
	end();
}

UNIT_MAIN("agents/vm/vm", { "ready connect", test_ready_connect },
	  { "long-name", test_long_name }, { "named-again", test_named_again },
	  { "uuid", test_uuid },
	  { "start-another", test_start_another }, { "large-xml", test_large_xml },
	  { "save-given-up", test_save_given_up }, { "handed-over", test_handed_over },
	  { "save-cancelled-early", test_save_cancelled_early },
	  { "late-cancel", test_late_cancel }, { "slow-start", test_slow_start },
	  { "watch-meets-slow-look", test_watch_meets_slow_look },
	  /* The last one: its agent lasts as long as the process. */
	  { "look-again", test_look_again })
