/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the daemon's loop, with a real store and in a group of its own, when the store is unusable
 * at the start or becomes so later.
 */
#include "clusterd/loop.h"

#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/bootstrap.h"
#include "clusterd/core/core.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/cpg.h"
#include "clusterd/unix_socket.h"
#include "tests/unit/unit.h"
#include "wire/frame.h"
#include "wire/message.h"

enum { NODE = 1, FRAMES_MAX = 256 };

/* ---------------------------------------------------------------- a group of one */

/* In place of Corosync: what is sent comes back, in its order. */
struct process_group {
	const struct runtime *runtime;
	void (*node_known)(void *context, uint32_t node);
	void *context;
	struct runtime_timer timer;	/* armed while there is something to report */
	bool view;
	struct buf frames[FRAMES_MAX];
	size_t first, n;
};

/* Once the first entry of the epoch is acknowledged. */
static void (*when_open)(struct process_group *group);
/* Promises and entries that were reported to be on disk since the disk failed. */
static unsigned acknowledged;
static bool broken, leave_early;

static void tell_view(struct process_group *group)
{
	static const uint32_t self[] = { NODE };
	struct event event = { .kind = EVENT_VIEW };

	group->node_known(group->context, NODE);
	event.view.members = event.view.ring = self;
	event.view.members_n = event.view.ring_n = 1;
	group->runtime->event(group->runtime->context, &event);
	if (leave_early)
		raise(SIGTERM);
}

static void tell_frame(struct process_group *group)
{
	struct buf *frame = &group->frames[group->first++];
	struct event event = { .kind = EVENT_FRAME };
	struct frame_header header;
	ProtobufCMessage *body;

	CU_ASSERT_EQUAL_FATAL(frame_decode(frame->data, frame->len, &header, &body), 0);
	event.frame = (struct event_frame){ NODE, &header, body };
	group->runtime->event(group->runtime->context, &event);
	if (header.type == FRAME_ACK && when_open)
		steal_ptr(when_open)(group);
	frame_body_free(body);
}

static void tell_next(void *context);

static void arm(struct process_group *group)
{
	if (!group->timer.handle)
		runtime_timer_arm(group->runtime, &group->timer, 0, tell_next, group);
}

static void tell_next(void *context)
{
	struct process_group *group = context;

	runtime_timer_fired(&group->timer);
	if (group->view) {
		group->view = false;
		tell_view(group);
	} else {
		tell_frame(group);
	}
	if (group->view || group->first < group->n)
		arm(group);
}

struct process_group *process_group_new(const struct runtime *runtime,
				void (*node_known)(void *context, uint32_t node), void *context)
{
	struct process_group *group = mem_new(struct process_group);

	*group = (struct process_group){
		.runtime = runtime, .node_known = node_known, .context = context, .view = true
	};
	arm(group);
	return group;
}

void process_group_free(struct process_group *group)
{
	if (!group)
		return;
	runtime_timer_stop(group->runtime, &group->timer);
	for (size_t i = 0; i < group->n; i++)
		buf_free(&group->frames[i]);
	free(group);
}

bool process_group_is_behind(const struct process_group *group)
{
	return group->view || group->first < group->n;
}

static void send_one(struct process_group *group, struct buf *frame)
{
	struct frame_header header;
	ProtobufCMessage *body;

	CU_ASSERT_EQUAL_FATAL(frame_decode(frame->data, frame->len, &header, &body), 0);
	frame_body_free(body);
	acknowledged += broken && (header.type == FRAME_READY || header.type == FRAME_ACK);
	CU_ASSERT_FATAL(group->n < FRAMES_MAX);
	group->frames[group->n++] = *frame;
	*frame = (struct buf){ 0 };
	arm(group);
}

void process_group_send(struct process_group *group, struct buf *frames, size_t n)
{
	for (size_t i = 0; i < n; i++)
		send_one(group, &frames[i]);
}

/* ---------------------------------------------------------------- its house */

struct house {
	char dir[64];
	struct conf conf;
};

static void house_open(struct house *house)
{
	snprintf(house->dir, sizeof(house->dir), "/tmp/clusterd-loop-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(house->dir));
	house->conf = (struct conf){ .state_dir = house->dir, .run_dir = house->dir,
				     .agent_dir = (char *)"/nonexistent",
				     .libvirt_uri = (char *)"test:///default",
				     .secret_key = (char *)"/nonexistent" };
	when_open = NULL;
	broken = leave_early = false;
	acknowledged = 0;
}

/* How many files begin like that. */
static unsigned files(const struct house *house, const char *start)
{
	DIR *dir = opendir(house->dir);
	struct dirent *entry;
	unsigned n = 0;

	CU_ASSERT_PTR_NOT_NULL_FATAL(dir);
	while ((entry = readdir(dir)) != NULL)
		n += strncmp(entry->d_name, start, strlen(start)) == 0;
	closedir(dir);
	return n;
}

static void house_close(struct house *house)
{
	DIR *dir = opendir(house->dir);
	struct dirent *entry;
	char path[400];

	while ((entry = readdir(dir)) != NULL) {
		snprintf(path, sizeof(path), "%s/%s", house->dir, entry->d_name);
		unlink(path);
	}
	closedir(dir);
	rmdir(house->dir);
	/* Cancels the alarm that guarded against a hanging leave. */
	alarm(0);
}

static struct store *open_store(const struct house *house)
{
	struct store *store = NULL;
	char why[500];

	CU_ASSERT_EQUAL_FATAL(store_open(house->dir, &store, why, sizeof(why)), 0);
	return store;
}

static void add_vm(struct update *update, Wire__Vm__Phase phase)
{
	struct persist *persist = update_persist(update, PERSIST_PUT);
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;

	vm.id = persist->id = 7;
	vm.name = (char *)"a";
	vm.essence = &essence;
	vm.phase = phase;
	persist->table = WIRE__TABLE__TABLE_VM;
	wire_pack(&vm.base, &persist->data);
}

/* A cluster of this node alone, at that feature level, with a VM in that phase. */
static void begin_cluster(const struct house *house, uint32_t level, Wire__Vm__Phase phase)
{
	struct store *store = open_store(house);
	_cleanup_(wire_freep) Wire__Command *command = NULL;
	struct bootstrap genesis = { .name = "demo" };
	struct update update;
	char why[400];

	CU_ASSERT_EQUAL(bootstrap_add_node(&genesis, "1=n1,192.0.2.1", why, sizeof(why)), 0);
	CU_ASSERT_EQUAL_FATAL(bootstrap_command(&genesis, "12345678-9abc-4def-8123-456789abcdef", 1,
						&command, why, sizeof(why)),
			      0);
	command->genesis->cluster->feature_level = level;
	update_init(&update);
	CU_ASSERT_EQUAL(core_genesis(command, &update), 0);
	add_vm(&update, phase);
	CU_ASSERT_EQUAL(store_write_now(store, update.persists, update.persists_n), 0);
	CU_ASSERT_EQUAL(store_set_node(store, NODE), 0);
	update_reset(&update);
	store_close(store);
}

/* ---------------------------------------------------------------- at the start */

static void leave(struct process_group *group)
{
	raise(SIGTERM);
}

static void test_good(void)
{
	struct house house;

	house_open(&house);
	begin_cluster(&house, 1, WIRE__VM__PHASE__OFF);
	when_open = leave;
	CU_ASSERT_EQUAL(loop_run(&house.conf, open_store(&house)), LOOP_EXIT_CLEAN);
	CU_ASSERT_PTR_NULL(when_open);
	CU_ASSERT_EQUAL(files(&house, "cluster.db.damaged"), 0);
	house_close(&house);
}

/* After the level was raised, the node was downgraded to this version: nothing is lost for that. */
static void test_newer(void)
{
	struct house house;

	house_open(&house);
	begin_cluster(&house, feature_table.max + 1, (Wire__Vm__Phase)99);
	CU_ASSERT_EQUAL(loop_run(&house.conf, open_store(&house)), LOOP_EXIT_CONFIG);
	CU_ASSERT_EQUAL(files(&house, "cluster.db.damaged"), 0);
	house_close(&house);
}

/* At a level that is known, it is damage. */
static void test_damaged(void)
{
	struct house house;

	house_open(&house);
	begin_cluster(&house, 1, (Wire__Vm__Phase)99);
	/* With an empty store no epoch opens. */
	leave_early = true;
	CU_ASSERT_EQUAL(loop_run(&house.conf, open_store(&house)), LOOP_EXIT_CLEAN);
	CU_ASSERT_EQUAL(files(&house, "cluster.db.damaged"), 1);
	house_close(&house);
}

/* ---------------------------------------------------------------- while it runs */

static void limit_files(rlim_t bytes)
{
	const struct rlimit limit = { bytes, RLIM_INFINITY };

	CU_ASSERT_EQUAL_FATAL(setrlimit(RLIMIT_FSIZE, &limit), 0);
}

/* From now on nothing can be written, and there is something to write. */
static void fail_disk(struct process_group *group)
{
	limit_files(0);
	broken = true;
	group->view = true;
}

/*
 * A failed write is neither acknowledged nor retried, and the daemon ends: it is restarted, and
 * goes on from what its disk holds.
 */
static void test_disk_fails(void)
{
	struct house house;

	house_open(&house);
	begin_cluster(&house, 1, WIRE__VM__PHASE__OFF);
	when_open = fail_disk;
	signal(SIGXFSZ, SIG_IGN);
	CU_ASSERT_EQUAL(loop_run(&house.conf, open_store(&house)), LOOP_EXIT_STORE);
	limit_files(RLIM_INFINITY);
	CU_ASSERT_TRUE(broken);
	CU_ASSERT_EQUAL(acknowledged, 0);
	CU_ASSERT_EQUAL(files(&house, "cluster.db.damaged"), 0);
	broken = false;
	when_open = leave;
	CU_ASSERT_EQUAL(loop_run(&house.conf, open_store(&house)), LOOP_EXIT_CLEAN);
	CU_ASSERT_PTR_NULL(when_open);
	house_close(&house);
}

/* With another state_dir, no lock keeps two daemons apart: the one that serves goes on to. */
static void test_served(void)
{
	struct house house;
	struct stat before, after;
	char path[100], hook[100];
	int fd = -1;

	house_open(&house);
	snprintf(path, sizeof(path), "%s/operator.sock", house.dir);
	snprintf(hook, sizeof(hook), "%s/hook.sock", house.dir);
	CU_ASSERT_EQUAL_FATAL(unix_socket_listen(path, 0600, LOCAL_GROUP_NONE, &fd), 0);
	CU_ASSERT_EQUAL(lstat(path, &before), 0);
	begin_cluster(&house, 1, WIRE__VM__PHASE__OFF);
	CU_ASSERT_EQUAL(loop_run(&house.conf, open_store(&house)), LOOP_EXIT_FAILED);
	CU_ASSERT_EQUAL(lstat(path, &after), 0);
	CU_ASSERT_EQUAL(before.st_ino, after.st_ino);
	CU_ASSERT_EQUAL(access(hook, F_OK), -1);
	close(fd);
	house_close(&house);
}

static mode_t mode_of(const char *dir, const char *name)
{
	struct stat st = { 0 };
	char path[100];

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	CU_ASSERT_EQUAL(lstat(path, &st), 0);
	return st.st_mode & 07777;
}

/*
 * Any user may enter run_dir, so each socket restricts access by itself. The operator socket checks
 * its clients by the kernel's credentials.
 */
static void test_modes(void)
{
	static const char entry[] = "d " CLUSTERD_RUN_DIR " 0755 root ";
	FILE *file = fopen("clusterd/tmpfiles.d/clusterd.conf", "re");
	struct house house;
	char line[300];
	bool found = false;

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	while (fgets(line, sizeof(line), file))
		found = found || strncmp(line, entry, strlen(entry)) == 0;
	fclose(file);
	CU_ASSERT_TRUE(found);
	house_open(&house);
	begin_cluster(&house, 1, WIRE__VM__PHASE__OFF);
	for (int all = 0; all <= 1; all++) {
		house.conf.read_all = all;
		when_open = leave;
		CU_ASSERT_EQUAL(loop_run(&house.conf, open_store(&house)), LOOP_EXIT_CLEAN);
		CU_ASSERT_EQUAL(mode_of(house.dir, "hook.sock"), 0600);
		CU_ASSERT_EQUAL(mode_of(house.dir, "operator.sock"),
				all                                 ? 0666
				: unix_socket_group("clusterd") < 0 ? 0600
								    : 0660);
	}
	house_close(&house);
}

UNIT_MAIN("clusterd/loop", { "good", test_good }, { "newer", test_newer },
	  { "damaged", test_damaged }, { "disk fails", test_disk_fails },
	  { "served", test_served }, { "modes", test_modes })
