/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the volume agent over its socket, and single calls of a driver that misbehaves. */
#include "agents/volume/agent.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/common/channel.h"
#include "agents/selffence/volume_heartbeat.h"
#include "agents/volume/kill_guests.h"
#include "agents/volume/step_process.h"
#include "base/mem.h"
#include "csv/driver/drivers.h"
#include "csv/driver/lun_path.h"
#include "csv/faults.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"
#include "wire/message.h"
#include "wire/schema.pb-c.h"

enum { PATIENCE_MS = 60000, NOBODY = 65534 };

/* ---------------------------------------------------------------- a driver for tests */

/* IS_LAST: after it the agent can start no process. */
enum manner {
	GOOD, HANGS, DIES, RUBBISH, ENDLESS_TEXT, WRITES_MORE, LEAVES_CHILD, LEAVES_READER, REFUSES,
	IS_LAST
};

/* Shared with all processes that are begun here. */
static struct stage {
	volatile enum manner manner;
	volatile bool is_mounted, is_held, is_traced;
	volatile pid_t left, agent;
	volatile unsigned asked, filled;
	volatile uint64_t made;
	volatile size_t leases; /* that the node has */
	volatile bool is_beating; /* node 3 */
	volatile uint64_t heartbeats;
} *stage;

static void set_stage(void)
{
	stage = mmap(NULL, sizeof(*stage), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1,
		     0);
	CU_ASSERT_FATAL(stage != MAP_FAILED);
}

/* One in a session of its own, which a signal to the group does not reach. */
static void leave_child(void)
{
	pid_t child = fork();

	if (child == 0) {
		setsid();
		if (fork() == 0) {
			stage->left = getpid();
			for (;;)
				pause();
		}
		_exit(0);
	}
	waitpid(child, NULL, 0);
	while (!stage->left)
		usleep(1000);
}

/* One that reads by a path which does not answer. */
static void leave_reader(void)
{
	pid_t child = fork();

	if (child == 0) {
		prctl(PR_SET_NAME, PATH_READER);
		stage->left = getpid();
		for (;;)
			pause();
	}
	while (!stage->is_held)
		usleep(1000);
}

/* Into every descriptor that it can find. */
static void write_more(void)
{
	for (int fd = 4; fd < 64; fd++)
		if (fcntl(fd, F_GETFL) >= 0 && write(fd, "more", 4) < 0)
			continue;
}

static int odd_look(const struct volume_spec *spec, struct volume_status *ret, char *why)
{
	(void)spec;
	ret->attached = true;
	ret->mounted = stage->is_mounted;
	switch (stage->manner) {
	case HANGS:
		for (;;)
			pause();
	case DIES:
		raise(SIGKILL);
		break;
	case RUBBISH:
		return 4711;
	case ENDLESS_TEXT:
		memset(why, 'x', VOLUME_WHY_SIZE);
		break;
	case WRITES_MORE:
		write_more();
		break;
	case LEAVES_CHILD:
		leave_child();
		break;
	case LEAVES_READER:
		leave_reader();
		break;
	case REFUSES:
		snprintf(why, VOLUME_WHY_SIZE, "no\n\xff");
		return -EIO;
	default:
		break;
	}
	return 0;
}

static int odd_mount(const struct volume_spec *spec, char *why)
{
	(void)spec;
	(void)why;
	stage->is_mounted = true;
	return 0;
}

static int odd_unmount(const struct volume_spec *spec, bool force, char *why)
{
	(void)spec;
	(void)force;
	(void)why;
	stage->is_mounted = false;
	return 0;
}

static const struct volume_driver odd = {
	.kind = &(const struct volume_kind){ "odd", .mounted = true },
	.look = odd_look,
	.mount = odd_mount,
	.unmount = odd_unmount,
};

/* On a LUN that has become larger. */
static int large_look(const struct volume_spec *spec, struct volume_status *ret, char *why)
{
	const struct rlimit none = { 0, 0 };
	int r = odd_look(spec, ret, why);

	ret->formatted = ret->owned = true;
	ret->key = spec->key;
	ret->lun_mib = 8192;
	ret->size_mib = stage->filled ? 8000 : 4000;
	stage->heartbeats += stage->is_beating;
	ret->heartbeats[2] = stage->heartbeats;
	if (stage->manner == IS_LAST)
		prlimit(stage->agent, RLIMIT_NPROC, &none, NULL);
	return r;
}

static int large_grow(const struct volume_spec *spec, bool file_system, char *why)
{
	if (file_system) {
		stage->filled++;
		return 0;
	}
	stage->asked++;
	snprintf(why, VOLUME_WHY_SIZE, "others see %u", (unsigned)spec->lun_mib);
	return spec->lun_mib > 8192 ? -EAGAIN : 0;
}

static int large_make(const struct volume_spec *spec, uint64_t disk, char *why)
{
	(void)spec;
	(void)why;
	stage->made = disk;
	return 0;
}

static int large_lease(const struct volume_spec *spec, struct vm_lease_holders *ret, char *why)
{
	(void)ret;
	(void)why;
	stage->leases = spec->leases_n;
	return 0;
}

static const struct volume_driver large = {
	.kind = &(const struct volume_kind){ "large", .mounted = true, .has_lun = true,
					     .has_disks = true },
	.look = large_look,
	.mount = odd_mount,
	.unmount = odd_unmount,
	.make = large_make,
	.grow = large_grow,
	.lease = large_lease,
};

static const struct volume_driver *driver_named(const char *name)
{
	if (strcmp(name, "large") == 0)
		return &large;
	return strcmp(name, "odd") == 0 ? &odd : volume_driver_named(name);
}

/* ---------------------------------------------------------------- guests of a node cut off */

/* A process that looks like a guest and has that file open. */
static pid_t start_guest(const char *uuid, const char *file)
{
	int begun[2];
	char byte;
	pid_t pid;

	CU_ASSERT_EQUAL_FATAL(pipe(begun), 0);
	pid = fork();
	if (pid == 0) {
		dup2(begun[1], STDOUT_FILENO);
		execlp("python3", "python3", "-c",
		       "import os, sys, time\n"
		       "disk = open(sys.argv[1], 'w')\n"
		       "os.write(1, b'!')\n"
		       "time.sleep(600)\n", file, "-name", "guest=x", "-uuid", uuid, NULL);
		_exit(127);
	}
	close(begun[1]);
	CU_ASSERT_EQUAL_FATAL(read(begun[0], &byte, 1), 1);
	close(begun[0]);
	return pid;
}

static bool has_ended(pid_t pid)
{
	return waitpid(pid, NULL, WNOHANG) == pid;
}

static void test_evict(void)
{
	char volume[] = "/tmp/test-volume-XXXXXX", here[64], elsewhere[64];
	const struct volume_spec spec = { .path = volume };
	char why[VOLUME_WHY_SIZE] = "";
	char uuids[2][37];
	pid_t guests[2];

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(volume));
	snprintf(here, sizeof(here), "%s/web1.raw", volume);
	snprintf(elsewhere, sizeof(elsewhere), "%s0.raw", volume);
	for (unsigned i = 0; i < 2; i++) {
		snprintf(uuids[i], sizeof(uuids[i]), "5c0ffee%u-0000-4000-8000-%012x", i,
			 (unsigned)getpid());
		guests[i] = start_guest(uuids[i], i ? elsewhere : here);
	}
	CU_ASSERT_EQUAL(volume_evict(&driver_dir, &spec, why), 0);
	CU_ASSERT_STRING_EQUAL(why, "");
	CU_ASSERT_TRUE(has_ended(guests[0]));
	CU_ASSERT_FALSE(has_ended(guests[1]));
	CU_ASSERT_EQUAL(volume_evict(&driver_dir, &spec, why), 0);
	CU_ASSERT_EQUAL(qemu_process_kill(uuids[1], PATIENCE_MS), 0);
	waitpid(guests[1], NULL, 0);
	unlink(here);
	unlink(elsewhere);
	rmdir(volume);
}

/* ---------------------------------------------------------------- one call */

static struct reconcile_end call(enum manner manner, enum reconcile_target what,
				 uint64_t timeout_ms)
{
	const struct reconcile_step step = { .what = what };
	const struct volume_spec spec = { .name = "data1" };
	uint64_t now_ms = clock_ms(), when_ms = 0;
	struct reconcile_end end = { .error = 1 };
	struct volume_call *call;

	stage->manner = manner;
	CU_ASSERT_EQUAL_FATAL(volume_call_start(&odd, &spec, &step, timeout_ms, now_ms, &call), 0);
	while (volume_call_check(call, clock_ms(), &when_ms, &end) != VOLUME_CALL_ENDED) {
		struct pollfd fd = { .fd = volume_call_fd(call), .events = POLLIN };

		if (clock_ms() > now_ms + PATIENCE_MS)
			CU_FAIL_FATAL("the call does not end");
		if (stage->left && manner == LEAVES_READER && !stage->is_held) {
			stage->is_traced = ptrace(PTRACE_SEIZE, stage->left, NULL, NULL) == 0;
			stage->is_held = true;
		}
		now_ms = when_ms == UINT64_MAX ? now_ms : clock_ms();
		poll(&fd, 1, 100);
	}
	volume_call_free(call);
	return end;
}

static void test_calls(void)
{
	static const struct {
		enum manner manner;
		int error;
		const char *why;
	} cases[] = {
		{ GOOD, 0, "" },
		{ DIES, -EIO, "the step 'look' of the volume's driver ended without an answer "
			      "(status 137)" },
		{ RUBBISH, -EPROTO, "makes no sense" },
		{ ENDLESS_TEXT, -EPROTO, "makes no sense" },
		{ WRITES_MORE, -EPROTO, "of another length" },
		{ REFUSES, -EIO, "no  " },
	};

	set_stage();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct reconcile_end end = call(cases[i].manner, RECONCILE_LOOK, PATIENCE_MS);

		CU_ASSERT_EQUAL(end.error, cases[i].error);
		CU_ASSERT_PTR_NOT_NULL(strstr(said_words(end.why), cases[i].why));
		CU_ASSERT_EQUAL(end.status.attached, end.error == 0);
	}
	/* A step that a driver lacks is not needed; but a cut-off that it lacks fails. */
	CU_ASSERT_EQUAL(call(GOOD, RECONCILE_ATTACH, PATIENCE_MS).error, 0);
	CU_ASSERT_EQUAL(call(GOOD, RECONCILE_CUT, PATIENCE_MS).error, -ENOTSUP);
	CU_ASSERT_EQUAL(call(GOOD, RECONCILE_GROW, PATIENCE_MS).error, -ENOTSUP);
}

static void test_hangs(void)
{
	struct reconcile_end end;

	set_stage();
	end = call(HANGS, RECONCILE_LOOK, 100);
	CU_ASSERT_EQUAL(end.error, -ETIMEDOUT);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(end.why), "was not done after 1 s"));
}

/* When a call has ended, nothing that it began can act any more. */
/* Writes 1 MiB whenever the test asks for it, as mkfs.gfs2 does all over a LUN. */
static int format_on_request(const struct volume_spec *spec, bool force, char *why)
{
	static char block[1 << 20];
	int null = open("/dev/null", O_WRONLY);

	for (; stage->filled < 100; usleep(1000))
		if (stage->filled < stage->asked && write(null, block, sizeof(block)) > 0)
			stage->filled++;
	return -EIO;
}

static void test_long_format(void)
{
	enum { LIMIT_MS = 900000 };
	const struct volume_driver driver = { .format = format_on_request };
	const struct reconcile_step step = { .what = RECONCILE_FORMAT };
	const struct volume_spec spec = { .name = "data1" };
	uint64_t now_ms = 0, when_ms = LIMIT_MS;
	struct reconcile_end end = { 0 };
	struct volume_call *call;

	set_stage();
	CU_ASSERT_FATAL(volume_call_start(&driver, &spec, &step, LIMIT_MS, now_ms, &call) == 0);
	for (unsigned turn = 1; turn <= 3; turn++) {
		stage->asked = turn;
		for (int i = 0; i < PATIENCE_MS && stage->filled < turn; i++)
			usleep(1000);
		now_ms = when_ms;
		CU_ASSERT_EQUAL(volume_call_check(call, now_ms, &when_ms, &end), VOLUME_CALL_RUNS);
		CU_ASSERT_EQUAL(when_ms, now_ms + LIMIT_MS);
	}
	now_ms = when_ms;
	volume_call_check(call, now_ms, &when_ms, &end);
	poll(&(struct pollfd){ volume_call_fd(call), POLLIN, 0 }, 1, PATIENCE_MS);
	CU_ASSERT_EQUAL(volume_call_check(call, now_ms, &when_ms, &end), VOLUME_CALL_ENDED);
	CU_ASSERT_EQUAL(end.error, -ETIMEDOUT);
	volume_call_free(call);
}

static void test_leaves_nothing(void)
{
	set_stage();
	CU_ASSERT_EQUAL(call(LEAVES_CHILD, RECONCILE_LOOK, PATIENCE_MS).error, 0);
	CU_ASSERT_FATAL(stage->left > 0);
	CU_ASSERT_EQUAL(kill(stage->left, 0), -1);
	CU_ASSERT_EQUAL(errno, ESRCH);
}

/*
 * A reader on a path that swallows commands hangs in the kernel, and the call has ended all the
 * same. A process that is traced stays like that, too, when it was killed, until its tracer lets it
 * go.
 */
static void test_leaves_reader(void)
{
	set_stage();
	CU_ASSERT_EQUAL(call(LEAVES_READER, RECONCILE_LOOK, PATIENCE_MS).error, 0);
	/* Some machines forbid tracing. */
	if (!stage->is_traced)
		return;
	CU_ASSERT_EQUAL(kill(stage->left, 0), 0);
	CU_ASSERT_EQUAL(waitpid(stage->left, NULL, __WALL), stage->left);
}

/* ---------------------------------------------------------------- the whole agent */

struct daemon {
	char dir[32], volume[64];
	pid_t agent;
	int fd;
	uint64_t number;
	uint64_t lun_mib;		/* that others see, of a volume that is to grow */
	bool fill;
	uint64_t lease;			/* the VM that the node may run; 0: none */
	uint64_t make;			/* the disk that it is to make; 0: none */
};

static void start_agent(struct daemon *daemon)
{
	struct volume_options options = { .run_dir = daemon->dir, .period_ms = 20,
					  .patience_ms = 300, .driver_named = driver_named };
	int pair[2];

	CU_ASSERT_EQUAL_FATAL(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair), 0);
	daemon->agent = fork();
	if (daemon->agent == 0) {
		close(pair[0]);
		if (pair[1] != CHANNEL_FD && dup2(pair[1], CHANNEL_FD) < 0)
			_exit(2);
		if (pair[1] != CHANNEL_FD)
			close(pair[1]);
		stage->agent = getpid();
		/* Root may have any number of processes. */
		if (stage->manner == IS_LAST && geteuid() == 0 &&
		    (chown(daemon->dir, NOBODY, NOBODY) < 0 || setuid(NOBODY) < 0))
			_exit(3);
		_exit(volume_agent_run(&options) == 0 ? 0 : 1);
	}
	close(pair[1]);
	daemon->fd = pair[0];
}

static void begin(struct daemon *daemon)
{
	set_stage();
	*daemon = (struct daemon){ .dir = "/tmp/test-volume-XXXXXX" };
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(daemon->dir));
	snprintf(daemon->volume, sizeof(daemon->volume), "%s/volume", daemon->dir);
	start_agent(daemon);
}

/* Goes away as a daemon that died does. */
static void stop_agent(struct daemon *daemon)
{
	int status = -1;

	close(daemon->fd);
	CU_ASSERT_EQUAL(waitpid(daemon->agent, &status, 0), daemon->agent);
	CU_ASSERT_EQUAL(status, 0);
}

static void end(struct daemon *daemon)
{
	char path[128];

	stop_agent(daemon);
	snprintf(path, sizeof(path), "%s/.clusterd/heartbeat-2", daemon->volume);
	unlink(path);
	snprintf(path, sizeof(path), "%s/.clusterd", daemon->volume);
	rmdir(path);
	rmdir(daemon->volume);
	snprintf(path, sizeof(path), "%s/agent-volume-7", daemon->dir);
	unlink(path);
	snprintf(path, sizeof(path), "%s/beats-7", daemon->dir);
	unlink(path);
	CU_ASSERT_EQUAL(rmdir(daemon->dir), 0);
}

static void *hear(struct daemon *daemon, enum frame_type *ret_type)
{
	static uint8_t packet[FRAME_HEADER_SIZE + FRAME_BODY_MAX];
	struct pollfd fd = { .fd = daemon->fd, .events = POLLIN };
	struct frame_header header;
	ProtobufCMessage *body = NULL;
	ssize_t size;

	if (poll(&fd, 1, PATIENCE_MS) <= 0)
		CU_FAIL_FATAL("the agent is silent");
	size = recv(daemon->fd, packet, sizeof(packet), 0);
	CU_ASSERT_FATAL(size > 0);
	CU_ASSERT_EQUAL_FATAL(frame_decode(packet, (size_t)size, &header, &body), 0);
	*ret_type = header.type;
	return body;
}

/* Sends an order, and returns the reply's code. */
static Wire__AgentReply__Code give(struct daemon *daemon, const char *driver, bool mount,
				   uint64_t key)
{
	_cleanup_(wire_freep) Wire__AgentRequest *request =
		wire_new(&wire__agent_request__descriptor);
	_cleanup_(buf_free) struct buf frame = { 0 };
	struct frame_header header = { .type = FRAME_AGENT_REQUEST, .request = 1 };
	Wire__VolumeOrder *order = wire_new(&wire__volume_order__descriptor);
	Wire__AgentReply__Code code;
	Wire__AgentReply *reply;
	enum frame_type type;

	request->body_case = WIRE__AGENT_REQUEST__BODY_VOLUME;
	request->volume = order;
	order->volume = wire_new(&wire__volume__descriptor);
	order->volume->id = 7;
	wire_set(&order->volume->name, "data1");
	wire_set(&order->volume->driver, driver);
	wire_set(&order->volume->target, daemon->volume);
	wire_set(&order->cluster, "00000000-0000-4000-8000-000000000001");
	order->node = 2;
	order->mount = mount;
	order->key = key;
	order->number = ++daemon->number;
	order->volume->grow = daemon->lun_mib != 0;
	order->lun_mib = daemon->lun_mib;
	order->own = order->fill = daemon->fill;
	order->make = mem_new_array(uint64_t, 1);
	if (daemon->make)
		order->make[order->n_make++] = daemon->make;
	order->leases = mem_new_array(Wire__Lease *, 1);
	if (daemon->lease) {
		order->leases[order->n_leases++] = wire_new(&wire__lease__descriptor);
		order->leases[0]->vm = daemon->lease;
	}
	CU_ASSERT_EQUAL_FATAL(frame_encode(&header, &request->base, &frame), 0);
	CU_ASSERT_FATAL(send(daemon->fd, frame.data, frame.len, 0) > 0);
	while ((reply = hear(daemon, &type)) && type != FRAME_AGENT_REPLY)
		wire_free(reply);
	code = reply->code;
	CU_ASSERT_EQUAL(code != WIRE__AGENT_REPLY__CODE__OK, reply->text[0] != '\0');
	wire_free(reply);
	return code;
}

/* Waits until it says so, of the last order; the last news. */
static Wire__VolumeNews await(struct daemon *daemon, Wire__VolumeMember__Access access)
{
	for (;;) {
		enum frame_type type;
		Wire__AgentNews *news = hear(daemon, &type);
		bool found = type == FRAME_AGENT_NEWS &&
			     news->body_case == WIRE__AGENT_NEWS__BODY_VOLUME &&
			     news->volume->order == daemon->number &&
			     news->volume->access == access;
		Wire__VolumeNews copy = found ? *news->volume
					      : (Wire__VolumeNews)WIRE__VOLUME_NEWS__INIT;

		wire_free(news);
		copy.reason = copy.wwid = NULL;
		if (found)
			return copy;
	}
}

/* Its first report on the last order. */
static Wire__VolumeMember__Access await_any(struct daemon *daemon)
{
	for (;;) {
		enum frame_type type;
		Wire__AgentNews *news = hear(daemon, &type);
		bool found = type == FRAME_AGENT_NEWS &&
			     news->body_case == WIRE__AGENT_NEWS__BODY_VOLUME &&
			     news->volume->order == daemon->number;
		Wire__VolumeMember__Access access =
			found ? news->volume->access : WIRE__VOLUME_MEMBER__ACCESS__DETACHED;

		wire_free(news);
		if (found)
			return access;
	}
}

static void test_dir(void)
{
	struct daemon daemon;
	Wire__AgentNews *hello;
	enum frame_type type;
	char path[128];
	int fd;

	begin(&daemon);
	hello = hear(&daemon, &type);
	CU_ASSERT_EQUAL_FATAL(hello->body_case, WIRE__AGENT_NEWS__BODY_HELLO);
	CU_ASSERT_STRING_EQUAL(hello->hello->kind, "volume");
	wire_free(hello);

	CU_ASSERT_EQUAL(give(&daemon, "dir", true, 0), WIRE__AGENT_REPLY__CODE__OK);
	await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS);
	CU_ASSERT_EQUAL_FATAL(mkdir(daemon.volume, 0700), 0);
	CU_ASSERT(await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__DIRECT).size_mib > 0);
	snprintf(path, sizeof(path), "%s/.clusterd/heartbeat-2", daemon.volume);
	CU_ASSERT_EQUAL(access(path, F_OK), 0);

	/* Another volume, or another kind of it, is none of its business. */
	CU_ASSERT_EQUAL(give(&daemon, "odd", true, 0), WIRE__AGENT_REPLY__CODE__REFUSED);
	CU_ASSERT_EQUAL(give(&daemon, "zfs", true, 0), WIRE__AGENT_REPLY__CODE__REFUSED);

	fd = open(path, O_RDONLY | O_CLOEXEC);
	CU_ASSERT_EQUAL(give(&daemon, "dir", false, 0), WIRE__AGENT_REPLY__CODE__OK);
	while (!await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__DIRECT).busy)
		;
	close(fd);
	await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__ATTACHED);
	end(&daemon);
}

/* A check that hangs is ended and reported; a new agent finds what the last one left. */
static void test_hanging_volume(void)
{
	struct daemon daemon;

	begin(&daemon);
	CU_ASSERT_EQUAL(give(&daemon, "odd", true, 5), WIRE__AGENT_REPLY__CODE__OK);
	await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__DIRECT);
	stage->manner = HANGS;
	CU_ASSERT(await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__PAUSED).faults & VOLUME_LATE);
	stop_agent(&daemon);
	CU_ASSERT_TRUE(stage->is_mounted);

	stage->manner = GOOD;
	start_agent(&daemon);
	CU_ASSERT_EQUAL(give(&daemon, "odd", true, 5), WIRE__AGENT_REPLY__CODE__OK);
	CU_ASSERT_EQUAL(await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__DIRECT).faults, 0);
	CU_ASSERT_EQUAL(give(&daemon, "odd", true, 0), WIRE__AGENT_REPLY__CODE__OK);
	await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__ATTACHED);
	CU_ASSERT_FALSE(stage->is_mounted);
	end(&daemon);
}

/* A write of clusterd-beat hangs there: it is let go after that, and nothing is written then. */
static void test_heartbeat_hangs(void)
{
	struct daemon daemon;
	int heartbeats;

	begin(&daemon);
	CU_ASSERT_EQUAL(give(&daemon, "odd", true, 5), WIRE__AGENT_REPLY__CODE__OK);
	await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__DIRECT);
	heartbeats = volume_heartbeat_lock(daemon.dir, 7, false);
	CU_ASSERT_FATAL(heartbeats >= 0);
	CU_ASSERT_EQUAL(give(&daemon, "odd", true, 0), WIRE__AGENT_REPLY__CODE__OK);
	CU_ASSERT_EQUAL(await_any(&daemon), WIRE__VOLUME_MEMBER__ACCESS__DIRECT);
	CU_ASSERT_TRUE(stage->is_mounted);
	close(heartbeats);
	await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__ATTACHED);
	CU_ASSERT_EQUAL(volume_heartbeat_lock(daemon.dir, 7, false), -1);
	CU_ASSERT_EQUAL(give(&daemon, "odd", true, 6), WIRE__AGENT_REPLY__CODE__OK);
	await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__DIRECT);
	heartbeats = volume_heartbeat_lock(daemon.dir, 7, false);
	CU_ASSERT(heartbeats >= 0);
	close(heartbeats);
	end(&daemon);
}

/* It reports the LUN's size, whatever others see, and grows on order. */
static void test_grows(void)
{
	struct daemon daemon;
	Wire__VolumeNews news;

	begin(&daemon);
	daemon.lun_mib = 9000;
	CU_ASSERT_EQUAL(give(&daemon, "large", true, 5), WIRE__AGENT_REPLY__CODE__OK);
	do
		news = await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__DIRECT);
	while (!news.asked);
	CU_ASSERT_EQUAL(news.lun_mib, 8192);
	CU_ASSERT_EQUAL(news.size_mib, 4000);
	CU_ASSERT_EQUAL(stage->filled, 0);
	stop_agent(&daemon);

	/* The next one does not know that the LUN was asked. */
	start_agent(&daemon);
	daemon.lun_mib = 8192;
	daemon.fill = true;
	stage->asked = 0;
	CU_ASSERT_EQUAL(give(&daemon, "large", true, 5), WIRE__AGENT_REPLY__CODE__OK);
	do
		news = await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__DIRECT);
	while (!news.grown);
	CU_ASSERT_EQUAL(news.size_mib, 8000);
	CU_ASSERT_EQUAL(stage->asked, 1);
	CU_ASSERT_EQUAL(stage->filled, 1);
	end(&daemon);
}

static void test_makes(void)
{
	struct daemon daemon;

	begin(&daemon);
	daemon.fill = true;
	daemon.make = 12;
	CU_ASSERT_EQUAL(give(&daemon, "large", true, 5), WIRE__AGENT_REPLY__CODE__OK);
	while (!await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__DIRECT).n_made)
		;
	CU_ASSERT_EQUAL(stage->made, 12);
	end(&daemon);
}

/* A LUN was never asked, as no process could be started for it: no disk counts as released. */
static void test_never_asked(void)
{
	struct daemon daemon;

	begin(&daemon);
	stop_agent(&daemon);
	stage->manner = IS_LAST;
	start_agent(&daemon);
	daemon.lun_mib = 8192;
	CU_ASSERT_EQUAL(give(&daemon, "large", true, 5), WIRE__AGENT_REPLY__CODE__OK);
	CU_ASSERT_EQUAL(await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS).asked, 0);
	CU_ASSERT_EQUAL(stage->asked, 0);
	end(&daemon);
}

/* A leaving node waits for this: no lease remains of a VM that is gone from here. */
static void test_drops_leases(void)
{
	struct daemon daemon;

	begin(&daemon);
	for (daemon.lease = 9;; daemon.lease = 0) {
		CU_ASSERT_EQUAL(give(&daemon, "large", true, 5), WIRE__AGENT_REPLY__CODE__OK);
		while (!await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__DIRECT).settled)
			;
		CU_ASSERT_EQUAL(stage->leases, daemon.lease != 0);
		if (!daemon.lease)
			break;
	}
	end(&daemon);
}

/* The agent reports which heartbeats move, and when they stop. */
static void test_heartbeat_moves(void)
{
	struct daemon daemon;

	begin(&daemon);
	stage->is_beating = true;
	CU_ASSERT_EQUAL(give(&daemon, "large", true, 5), WIRE__AGENT_REPLY__CODE__OK);
	while (await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__DIRECT).beating != 1 << 2)
		;
	stage->is_beating = false;
	while (await(&daemon, WIRE__VOLUME_MEMBER__ACCESS__DIRECT).beating)
		;
	end(&daemon);
}

UNIT_MAIN("agents/volume/agent", { "calls", test_calls }, { "hangs", test_hangs },
	  { "long_format", test_long_format }, { "leaves_nothing", test_leaves_nothing },
	  { "leaves_reader", test_leaves_reader }, { "dir", test_dir },
	  { "hanging_volume", test_hanging_volume }, { "evict", test_evict },
	  { "heartbeat_hangs", test_heartbeat_hangs },
	  { "grows", test_grows }, { "makes", test_makes },
	  { "never_asked", test_never_asked }, { "drops_leases", test_drops_leases },
	  { "heartbeat_moves", test_heartbeat_moves })
