/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-beat: holds this node's lease, and ends its guests when it is lost (fence/lease.h).
 *
 * clusterd-watchdog starts it and feeds the machine's watchdog for as long as this says. The daemon
 * writes its order to one file, and reads the state from another; neither needs the other to run.
 * Once the lease is over
 *
 *	no guest with the cluster's mark can come to life any more (agents/hook/main.c),
 *	those that the cluster has on this node are killed; others are left alone,
 *	and the watchdog is fed on only while none of them is there, by a look a moment ago.
 *
 * If this process hangs or a guest does not end, the machine is reset. So it is if guests ran and
 * there is a network file system: the kernel goes on sending what they wrote when they are gone.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/selffence/heartbeat_cpg.h"
#include "agents/selffence/kill_guests.h"
#include "agents/selffence/volume_channel.h"
#include "agents/selffence/volume_heartbeat.h"
#include "agents/selffence/watchdog_pipe.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "conf/conf.h"
#include "conf/state_file.h"
#include "process/clock.h"
#include "wire/message.h"
#include "wire/schema.pb-c.h"

enum {
	TURN_MS = 100,
	FEEDER_MS = 2000,		/* for its answer */
	SURE_MS = 1500,			/* after a look that found no guest it is fed for so long */
	LOOK_MS = 500,			/* between looks that find none */
	DAEMON_MS = 5000,		/* to end a session that is to end */
	LAST_START_MS = 3000,		/* a start that had passed the hook is seen by then */
	PATH_SIZE = 300,
};

struct beating {
	const char *dir;
	struct heartbeat_cpg group;
	struct volume_channel detour;
	Wire__BeatsOrder *order;	/* the last one; NULL: none yet */
	struct stat order_file;
	Wire__BeatsState state;		/* as it is to be written; its texts are in facts */
	Wire__BeatsSuspect silent[BEATS_NODES], *silent_list[BEATS_NODES];
	struct buf written;
	struct watchdog_facts facts;
	uint64_t fed_until_ms;
	uint64_t starved_ms;		/* since when it is not fed, on request; 0: it is */
	uint64_t clean_ms;		/* the last look that found no guest; 0: none did */
	uint64_t over_ms;		/* when it was lost */
	uint64_t stop_ms;		/* when it was first seen that it is to end */
};

static volatile sig_atomic_t stop;

static void selffence_on_stop(int number)
{
	(void)number;
	stop = 1;
}

/* ------------------------------------------------------------------ the gate */

static void set_gate(const struct beating *beating, bool shut)
{
	char path[PATH_SIZE];
	int fd;

	snprintf(path, sizeof(path), "%s/" NOTE_LEASE_OVER, beating->dir);
	if (!shut) {
		unlink(path);
		return;
	}
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
	if (fd >= 0)
		close(fd);
	else
		fprintf(stderr, "beat cannot-keep-guests-from-starting errno=%d\n", errno);
}

/* ------------------------------------------------------------------ the watchdog */

static void tell_feeder(struct beating *beating, uint32_t timeout_s, uint64_t until_ms)
{
	const struct watchdog_order order = { .timeout_s = timeout_s, .until_ms = until_ms };
	struct pollfd p = { .fd = WATCHDOG_FD, .events = POLLIN };
	struct watchdog_facts facts;

	if (until_ms == beating->fed_until_ms && timeout_s)
		return;
	/* The feeder has ended, so the watchdog is not fed. It restarts with a new child. */
	if (send(WATCHDOG_FD, &order, sizeof(order), MSG_NOSIGNAL) != sizeof(order) ||
	    poll(&p, 1, FEEDER_MS) <= 0 ||
	    recv(WATCHDOG_FD, &facts, sizeof(facts), 0) != sizeof(facts)) {
		fprintf(stderr, "beat ended reason=\"clusterd-watchdog does not answer\"\n");
		exit(1);
	}
	beating->facts = facts;
	beating->fed_until_ms = until_ms;
}

/* ------------------------------------------------------------------ the session */

/* No other node relies on the session any more, or none did yet. */
static void session_drop(struct beating *beating)
{
	tell_feeder(beating, 0, 0);
	lease_drop(&beating->group.beats);
	set_gate(beating, false);
	beating->clean_ms = beating->over_ms = 0;
	beating->state.session = beating->state.lease_ms = 0;
}

static void session_begin(struct beating *beating)
{
	const Wire__BeatsOrder *order = beating->order;
	uint64_t lease_ms = lease_length_ms(beating->group.ring_ms);

	/* The session begins when Corosync's timeouts are known. */
	if (!beating->group.ring_ms || !order->voters)
		return;
	beating->state.session = order->session;
	beating->facts = (struct watchdog_facts){ 0 };
	if (lease_ms > BEATS_LEASE_MAX_MS) {
		snprintf(beating->facts.why, sizeof(beating->facts.why),
			 "Corosync's token and consensus are too long: a lease would be %llu s",
			 (unsigned long long)lease_ms / 1000);
		return;
	}
	lease_begin(&beating->group.beats, order->session, order->voters, lease_ms);
}

/*
 * An administrator may want to see that the machine is reset, where no guest of the cluster can be:
 * then the watchdog is not fed, whatever the lease is. It is fed again if no reset comes.
 */
static uint64_t feed_until_ms(struct beating *beating)
{
	const Wire__BeatsOrder *order = beating->order;

	if (!order->starve) {
		beating->starved_ms = 0;
		return beating->group.beats.deadline_ms;
	}
	if (!beating->starved_ms && kill_guests_count(order->guests, order->n_guests) != 0)
		return beating->group.beats.deadline_ms;
	if (!beating->starved_ms) {
		beating->starved_ms = clock_ms();
		fprintf(stderr, "beat machine-is-reset reason=\"an administrator wants to see that "
			"its watchdog does that\"\n");
	}
	return beating->starved_ms;
}

/* The watchdog guards a lease from when that is held for the first time. */
static void watchdog_guard_lease(struct beating *beating)
{
	struct lease_state *beats = &beating->group.beats;

	tell_feeder(beating, WATCHDOG_TIMEOUT_S, feed_until_ms(beating));
	if (beating->facts.timeout_ms)
		beating->state.lease_ms = (uint32_t)beats->lease_ms;
	/* Other nodes may rely on a lease that was held before this process began. */
	if (beating->state.lease_ms)
		return;
	fprintf(stderr, "beat no-lease reason=\"%s\"\n", beating->facts.why);
	lease_drop(beats);
}

static void look_for_silence(struct beating *beating, uint64_t now_ms)
{
	const Wire__BeatsOrder *order = beating->order;

	for (size_t i = 0; i < order->n_suspects; i++)
		lease_is_silent(&beating->group.beats, order->suspects[i]->node,
				order->suspects[i]->session, order->suspects[i]->silent_ms, now_ms);
}

/* A session that has begun stays as it is until the order names another one. */
static void keep_session(struct beating *beating, uint64_t now_ms)
{
	struct lease_state *beats = &beating->group.beats;

	/* Only the reset ends this, whatever the records hold by now. */
	if (beating->state.doomed)
		return;
	if (beating->order->session != beating->state.session) {
		if (beating->state.session)
			session_drop(beating);
		if (beating->order->session && !stop)
			session_begin(beating);
	}
	lease_pass(beats, now_ms);
	if (beats->phase == BEATS_HELD)
		watchdog_guard_lease(beating);
	/* Why the daemon is to end it, though it is held: then it is dropped here. */
	if (beats->phase == BEATS_HELD && stop)
		snprintf(beating->facts.why, sizeof(beating->facts.why),
			 "clusterd-watchdog is stopped");
	else if (beats->phase == BEATS_HELD && beating->group.ring_ms &&
		 lease_length_ms(beating->group.ring_ms) > beats->lease_ms)
		snprintf(beating->facts.why, sizeof(beating->facts.why),
			 "Corosync's token or consensus has become longer");
}

/* ------------------------------------------------------------------ the state file */

static void write_state(struct beating *beating)
{
	const struct lease_state *beats = &beating->group.beats;
	Wire__BeatsState *state = &beating->state;
	_cleanup_(buf_free) struct buf text = { 0 };

	state->deadline_ms = beats->deadline_ms;
	state->voters = beats->voters;
	state->watchdog_ms = beating->facts.timeout_ms;
	state->weak = beating->facts.weak;
	state->device = beating->facts.device;
	state->why = state->session ? beating->facts.why : (char *)"";
	state->over = beats->phase == BEATS_OVER;
	state->by_volumes = beats->phase == BEATS_HELD && beating->detour.is_used;
	state->present = lease_present(beats, clock_ms());
	state->n_silent = 0;
	for (uint32_t i = 0; i < BEATS_NODES; i++)
		if (beats->silent[i]) {
			beating->silent[i].node = i + 1;
			beating->silent[i].session = beats->silent[i];
			state->silent[state->n_silent++] = &beating->silent[i];
		}
	wire_pack(&state->base, &text);
	if (text.len == beating->written.len &&
	    memcmp(text.data, beating->written.data, text.len) == 0)
		return;
	/* A silence must be on file before others learn of it: they read it from this file. */
	if (state_file_write(beating->dir, NOTE_BEATS_STATE, &state->base) < 0) {
		fprintf(stderr, "beat ended reason=\"%s/" NOTE_BEATS_STATE " cannot be written\"\n",
			beating->dir);
		exit(1);
	}
	buf_free(&beating->written);
	beating->written = text;
	text = (struct buf){ 0 };
}

/* ------------------------------------------------------------------ when it is over */

/*
 * Guests run that are to be killed. Their writes to a network file system are resent by the kernel
 * even after they have ended: then the watchdog is not fed any more. That must be known before they
 * are gone, also to a process after this one, which would find none.
 */
static void see_writes(struct beating *beating)
{
	if (beating->state.doomed || !kill_guests_may_write_on("/proc/self/mountinfo"))
		return;
	beating->state.doomed = true;
	pthread_mutex_lock(&beating->group.lock);
	write_state(beating);
	pthread_mutex_unlock(&beating->group.lock);
	fprintf(stderr, "beat machine-is-reset reason=\"guests ran here, and what they wrote to a "
		"network file system may still be on its way\"\n");
	/* The sooner the better: the node may reach the others again meanwhile. */
	tell_feeder(beating, WATCHDOG_TIMEOUT_S, clock_ms());
}

static void end_guests(struct beating *beating)
{
	const Wire__BeatsOrder *order = beating->order;
	uint64_t now_ms = clock_ms();

	if (!beating->over_ms) {
		beating->over_ms = now_ms;
		set_gate(beating, true);
		fprintf(stderr, "beat lease-over reason=\"no majority of the voters has "
			"heard this node in time: its guests are ended, as others may start "
			"them\"\n");
	}
	if (now_ms < beating->clean_ms + LOOK_MS)
		return;
	if (kill_guests_count(order->guests, order->n_guests) != 0)
		see_writes(beating);
	if (!kill_guests_end(order->guests, order->n_guests) || beating->state.doomed)
		return;
	if (!beating->clean_ms)
		fprintf(stderr, "beat guests-ended after_ms=%llu\n",
			(unsigned long long)(clock_ms() - beating->over_ms));
	beating->clean_ms = now_ms;
	if (beating->state.lease_ms)
		tell_feeder(beating, WATCHDOG_TIMEOUT_S, now_ms + SURE_MS);
}

/* ------------------------------------------------------------------ what the daemon wants */

static bool order_is_new(struct beating *beating)
{
	struct stat *before = &beating->order_file, now;
	char path[PATH_SIZE];

	snprintf(path, sizeof(path), "%s/" NOTE_BEATS_ORDER, beating->dir);
	if (stat(path, &now) < 0 ||
	    (now.st_ino == before->st_ino && now.st_mtim.tv_sec == before->st_mtim.tv_sec &&
	     now.st_mtim.tv_nsec == before->st_mtim.tv_nsec))
		return false;
	*before = now;
	return true;
}

/* True: there is a new one. */
static bool read_order(struct beating *beating)
{
	Wire__BeatsOrder *order;

	if (!order_is_new(beating))
		return false;
	order = state_file_read(beating->dir, NOTE_BEATS_ORDER, &wire__beats_order__descriptor);
	if (!order || order->node < 1 || order->node > BEATS_NODES) {
		wire_free(order);
		return false;
	}
	if (beating->order && (strcmp(order->cluster, beating->order->cluster) != 0 ||
			       order->node != beating->order->node)) {
		fprintf(stderr, "beat ended reason=\"this node is of another cluster now\"\n");
		exit(1);
	}
	wire_free(beating->order);
	beating->order = order;
	volume_channel_order(&beating->detour, beating->dir, order);
	return true;
}

/*
 * Others may need its echoes. A node that has sent heartbeats since its boot goes on, also when the
 * cluster is another one that has no sessions yet.
 */
static bool is_to_beat(const struct beating *beating)
{
	char path[PATH_SIZE];

	snprintf(path, sizeof(path), "%s/" NOTE_BEATS_STATE, beating->dir);
	return beating->order && (beating->order->on || access(path, F_OK) == 0);
}

/* Goes on with the session that the process before this one had. */
static void session_resume(struct beating *beating)
{
	_cleanup_(wire_freep) Wire__BeatsState *before =
		state_file_read(beating->dir, NOTE_BEATS_STATE, &wire__beats_state__descriptor);
	struct lease_state *beats = &beating->group.beats;

	/* For any cluster: a node that is still in the old one may send the same again. */
	for (size_t i = 0; before && i < before->n_silent; i++)
		lease_silenced(beats, before->silent[i]->node, before->silent[i]->session);
	if (!before || strcmp(before->cluster, beating->order->cluster) != 0) {
		session_drop(beating);
		return;
	}
	if (!before->session || !before->lease_ms || !before->voters || !before->deadline_ms)
		return;
	lease_begin(beats, before->session, before->voters, before->lease_ms);
	lease_resume(beats, before->deadline_ms, before->over);
	beating->state.session = before->session;
	beating->state.lease_ms = before->lease_ms;
	beating->state.doomed = before->doomed;
	fprintf(stderr, "beat goes-on session=%llu over=%d\n",
		(unsigned long long)before->session, before->over);
}

/* ------------------------------------------------------------------ life */

/*
 * A session that the log calls armed cannot just be left: others may take this node's guests to be
 * gone. So the daemon is to end it first; and if that does not, because there is none or no
 * majority, it ends only when there are no guests, and none can start.
 */
static bool may_end(struct beating *beating)
{
	struct lease_state *beats = &beating->group.beats;
	const Wire__BeatsOrder *order = beating->order;

	if (!beating->state.lease_ms)
		return true;
	if (beats->phase == BEATS_OVER)
		return beating->clean_ms >= beating->over_ms + LAST_START_MS &&
		       clock_ms() < beating->clean_ms + 2 * LOOK_MS;
	if (!beating->stop_ms)
		beating->stop_ms = clock_ms();
	if (clock_ms() < beating->stop_ms + DAEMON_MS)
		return false;
	beating->stop_ms = clock_ms();
	set_gate(beating, true);
	if (kill_guests_count(order->guests, order->n_guests) == 0) {
		lease_give_up(beats);
		return false;
	}
	set_gate(beating, false);
	fprintf(stderr, "beat not-stopped reason=\"guests run here, and without a majority nobody "
		"can be told that they will not end by themselves any more\"\n");
	return false;
}

/* As the log has it. */
static void set_voters(struct beating *beating)
{
	const Wire__BeatsOrder *order = beating->order;
	uint64_t disks[BEATS_NODES] = { 0 };

	for (size_t i = 0; i < order->n_disks && i < BEATS_NODES; i++)
		disks[i] = order->disks[i];
	lease_set_electorate(&beating->group.beats, order->electorate);
	lease_set_disks(&beating->group.beats, order->disk, disks);
}

static void selffence_turn(struct beating *beating)
{
	pthread_mutex_t *lock = &beating->group.lock;
	bool over;

	read_order(beating);
	pthread_mutex_lock(lock);
	set_voters(beating);
	pthread_mutex_unlock(lock);
	volume_channel_turn(&beating->detour, &beating->group);
	pthread_mutex_lock(lock);
	keep_session(beating, clock_ms());
	look_for_silence(beating, clock_ms());
	over = beating->group.beats.phase == BEATS_OVER;
	pthread_mutex_unlock(lock);
	if (over)
		end_guests(beating);
	pthread_mutex_lock(lock);
	write_state(beating);
	if (stop && may_end(beating)) {
		tell_feeder(beating, 0, 0);
		exit(WATCHDOG_EXIT_DONE);
	}
	pthread_mutex_unlock(lock);
}

/* False: the watchdog's process is gone. */
static bool selffence_wait(void)
{
	struct pollfd p = { .fd = WATCHDOG_FD };

	return poll(&p, 1, TURN_MS) <= 0;
}

/* The previous process may still hang in a call; this one must not miss what it reports. */
static bool selffence_take_lock(const struct beating *beating)
{
	static int fd = -1;
	char path[PATH_SIZE];

	snprintf(path, sizeof(path), "%s/beats.lock", beating->dir);
	if (fd < 0)
		fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	return fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0;
}

static int begin_beating(struct beating *beating)
{
	while (!selffence_take_lock(beating))
		if (!selffence_wait())
			return -EPIPE;
	read_order(beating);
	while (!is_to_beat(beating)) {
		if (!selffence_wait())
			return -EPIPE;
		if (stop)
			exit(WATCHDOG_EXIT_DONE);
		read_order(beating);
	}
	lease_init(&beating->group.beats, beating->order->node, clock_ms());
	beating->state.cluster = mem_strdup(beating->order->cluster);
	session_resume(beating);
	return heartbeat_cpg_start(&beating->group);
}

/* A machine that is busy, or whose disk is away, must not end guests for that. */
static void come_first(void)
{
	if (setpriority(PRIO_PROCESS, 0, -20) < 0)
		fprintf(stderr, "beat no-priority reason=\"%s\"\n", strerror(errno));
	if (mlockall(MCL_CURRENT | MCL_FUTURE) < 0)
		fprintf(stderr, "beat memory-not-locked reason=\"%s\"\n", strerror(errno));
}

int main(int argc, char **argv)
{
	static struct beating beating = { .group = { .lock = PTHREAD_MUTEX_INITIALIZER } };
	struct sigaction action = { .sa_handler = selffence_on_stop };
	struct conf conf = { 0 };
	char wrong[CONF_WHY_SIZE];
	int r;

	if (argc > 1) {
		come_first();
		return volume_heartbeat_main(argc, argv);
	}
	/* The process was started by a descriptor, and is named after that. */
	prctl(PR_SET_NAME, "clusterd-beat");
	sigaction(SIGTERM, &action, NULL);
	sigaction(SIGINT, &action, NULL);
	signal(SIGPIPE, SIG_IGN);
	come_first();
	conf_of_node(&conf, wrong);
	beating.dir = conf.run_dir;
	wire__beats_state__init(&beating.state);
	beating.state.silent = beating.silent_list;
	for (size_t i = 0; i < BEATS_NODES; i++)
		wire__beats_suspect__init(&beating.silent[i]);
	r = begin_beating(&beating);
	if (r < 0) {
		fprintf(stderr, "beat ended reason=\"%s\"\n", strerror(-r));
		return 1;
	}
	while (selffence_wait())
		selffence_turn(&beating);
	return 1;
}
