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
 * there is a network file system, or one has a network disk: the kernel goes on sending what they
 * wrote when they are gone.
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
	RETRY_MS = 5000,		/* between tries of a session that has got no lease */
	PATH_SIZE = 300,
};

struct selffence {
	const char *dir;
	struct heartbeat_cpg group;
	struct volume_channel volume_channel;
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
	uint64_t retry_ms;		/* the next try of a session that has got no lease */
};

static volatile sig_atomic_t stop;

static void selffence_on_stop(int number)
{
	(void)number;
	stop = 1;
}

/* ------------------------------------------------------------------ the gate */

static void set_gate(const struct selffence *selffence, bool shut)
{
	char path[PATH_SIZE];
	int fd;

	snprintf(path, sizeof(path), "%s/" NOTE_LEASE_OVER, selffence->dir);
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

static struct watchdog_facts ask_feeder(struct watchdog_order order)
{
	struct pollfd p = { .fd = WATCHDOG_FD, .events = POLLIN };
	struct watchdog_facts facts;

	/* The feeder has ended, so the watchdog is not fed. It restarts with a new child. */
	if (send(WATCHDOG_FD, &order, sizeof(order), MSG_NOSIGNAL) != sizeof(order) ||
	    poll(&p, 1, FEEDER_MS) <= 0 ||
	    recv(WATCHDOG_FD, &facts, sizeof(facts), 0) != sizeof(facts)) {
		fprintf(stderr, "beat ended reason=\"clusterd-watchdog is not responding\"\n");
		exit(1);
	}
	return facts;
}

static void tell_feeder(struct selffence *selffence, uint32_t timeout_s, uint64_t until_ms)
{
	if (until_ms == selffence->fed_until_ms && timeout_s)
		return;
	selffence->facts =
		ask_feeder((struct watchdog_order){ .timeout_s = timeout_s, .until_ms = until_ms });
	selffence->fed_until_ms = until_ms;
}

/* ------------------------------------------------------------------ the session */

/* No other node relies on the session any more, or none did yet. */
static void session_drop(struct selffence *selffence)
{
	tell_feeder(selffence, 0, 0);
	lease_drop(&selffence->group.beats);
	set_gate(selffence, false);
	selffence->clean_ms = selffence->over_ms = 0;
	selffence->state.session = selffence->state.lease_ms = 0;
}

static void session_begin(struct selffence *selffence)
{
	const Wire__BeatsOrder *order = selffence->order;
	uint64_t lease_ms = lease_length_ms(selffence->group.ring_ms);

	/* The session begins when Corosync's timeouts are known. */
	if (!selffence->group.ring_ms || !order->voters)
		return;
	selffence->state.session = order->session;
	selffence->facts = (struct watchdog_facts){ 0 };
	if (lease_ms > BEATS_LEASE_MAX_MS) {
		snprintf(selffence->facts.why, sizeof(selffence->facts.why),
			 "Corosync's token and consensus timeouts are too long: a lease would last "
			 "%llu s",
			 (unsigned long long)lease_ms / 1000);
		return;
	}
	lease_begin(&selffence->group.beats, order->session, order->voters, lease_ms);
}

/*
 * The session has got no lease, and the administrator may have mended the cause. The watchdog is
 * tried first: a lease that is sought in vain, again and again, could run out and end guests.
 */
static void session_retry(struct selffence *selffence, uint64_t now_ms)
{
	if (now_ms < selffence->retry_ms || !selffence->group.ring_ms ||
	    lease_length_ms(selffence->group.ring_ms) > BEATS_LEASE_MAX_MS)
		return;
	selffence->retry_ms = now_ms + RETRY_MS;
	selffence->facts = ask_feeder(
		(struct watchdog_order){ .timeout_s = WATCHDOG_TIMEOUT_S, .is_trial = true });
	if (selffence->facts.timeout_ms)
		session_begin(selffence);
}

/*
 * An administrator may want to see that the machine is reset, where no guest of the cluster can be:
 * then the watchdog is not fed, whatever the lease is. It is fed again if no reset comes.
 */
static uint64_t feed_until_ms(struct selffence *selffence)
{
	const Wire__BeatsOrder *order = selffence->order;

	if (!order->starve) {
		selffence->starved_ms = 0;
		return selffence->group.beats.deadline_ms;
	}
	if (!selffence->starved_ms && kill_guests_count(order->guests, order->n_guests) != 0)
		return selffence->group.beats.deadline_ms;
	if (!selffence->starved_ms) {
		selffence->starved_ms = clock_ms();
		fprintf(stderr, "beat machine-is-reset reason=\"an administrator is testing "
			"whether the watchdog resets this machine\"\n");
	}
	return selffence->starved_ms;
}

/* The watchdog guards a lease from when that is held for the first time. */
static void watchdog_guard_lease(struct selffence *selffence)
{
	struct lease_state *beats = &selffence->group.beats;

	tell_feeder(selffence, WATCHDOG_TIMEOUT_S, feed_until_ms(selffence));
	if (selffence->facts.timeout_ms)
		selffence->state.lease_ms = (uint32_t)beats->lease_ms;
	/* Other nodes may rely on a lease that was held before this process began. */
	if (selffence->state.lease_ms)
		return;
	fprintf(stderr, "beat no-lease reason=\"%s\"\n", selffence->facts.why);
	lease_drop(beats);
}

static void look_for_silence(struct selffence *selffence, uint64_t now_ms)
{
	const Wire__BeatsOrder *order = selffence->order;

	for (size_t i = 0; i < order->n_suspects; i++)
		lease_is_silent(&selffence->group.beats, order->suspects[i]->node,
				order->suspects[i]->session, order->suspects[i]->silent_ms, now_ms);
}

/* A session that has begun stays as it is until the order names another one. */
static void keep_session(struct selffence *selffence, uint64_t now_ms)
{
	struct lease_state *beats = &selffence->group.beats;

	/* Only the reset ends this, whatever the records hold by now. */
	if (selffence->state.doomed)
		return;
	if (selffence->order->session != selffence->state.session) {
		if (selffence->state.session)
			session_drop(selffence);
		if (selffence->order->session && !stop)
			session_begin(selffence);
	} else if (selffence->state.session && beats->phase == BEATS_NONE && !stop) {
		session_retry(selffence, now_ms);
	}
	lease_pass(beats, now_ms);
	if (beats->phase == BEATS_HELD)
		watchdog_guard_lease(selffence);
	/* Why the daemon is to end it, though it is held: then it is dropped here. */
	if (beats->phase == BEATS_HELD && stop)
		snprintf(selffence->facts.why, sizeof(selffence->facts.why),
			 "clusterd-watchdog is stopped");
	else if (beats->phase == BEATS_HELD && selffence->group.ring_ms &&
		 lease_length_ms(selffence->group.ring_ms) > beats->lease_ms)
		snprintf(selffence->facts.why, sizeof(selffence->facts.why),
			 "Corosync's token or consensus timeout was increased");
}

/* ------------------------------------------------------------------ the state file */

static void write_state(struct selffence *selffence)
{
	const struct lease_state *beats = &selffence->group.beats;
	Wire__BeatsState *state = &selffence->state;
	_cleanup_(buf_free) struct buf text = { 0 };

	state->deadline_ms = beats->deadline_ms;
	state->voters = beats->voters;
	state->watchdog_ms = selffence->facts.timeout_ms;
	state->weak = selffence->facts.weak;
	state->device = selffence->facts.device;
	state->why = state->session ? selffence->facts.why : (char *)"";
	state->over = beats->phase == BEATS_OVER;
	state->by_volumes = beats->phase == BEATS_HELD && selffence->volume_channel.is_used;
	state->present = lease_present(beats, clock_ms());
	state->n_silent = 0;
	for (uint32_t i = 0; i < BEATS_NODES; i++)
		if (beats->silent[i]) {
			selffence->silent[i].node = i + 1;
			selffence->silent[i].session = beats->silent[i];
			state->silent[state->n_silent++] = &selffence->silent[i];
		}
	wire_pack(&state->base, &text);
	if (text.len == selffence->written.len &&
	    memcmp(text.data, selffence->written.data, text.len) == 0)
		return;
	/* A silence must be on file before others learn of it: they read it from this file. */
	if (state_file_write(selffence->dir, NOTE_BEATS_STATE, &state->base) < 0) {
		fprintf(stderr, "beat ended reason=\"%s/" NOTE_BEATS_STATE " cannot be written\"\n",
			selffence->dir);
		exit(1);
	}
	buf_free(&selffence->written);
	selffence->written = text;
	text = (struct buf){ 0 };
}

/* ------------------------------------------------------------------ when it is over */

/*
 * Guests run that are to be killed. Their writes to a network file system or a network disk are
 * resent by the kernel even after they have ended: then the watchdog is not fed any more. That must
 * be known before they are gone, also to a process after this one, which would find none.
 */
static void see_writes(struct selffence *selffence)
{
	const Wire__BeatsOrder *order = selffence->order;
	const char *target;

	if (selffence->state.doomed)
		return;
	if (kill_guests_may_write_on("/proc/self/mountinfo"))
		target = "network file system";
	else if (kill_guests_have_network_disk(KILL_GUESTS_LIBVIRT_DIR, order->guests,
					       order->n_guests))
		target = "network disk";
	else
		return;
	selffence->state.doomed = true;
	pthread_mutex_lock(&selffence->group.lock);
	write_state(selffence);
	pthread_mutex_unlock(&selffence->group.lock);
	fprintf(stderr, "beat machine-is-reset reason=\"guests ran here, and their writes to a %s "
		"may still be in flight\"\n", target);
	/* The sooner the better: the node may reach the others again meanwhile. */
	tell_feeder(selffence, WATCHDOG_TIMEOUT_S, clock_ms());
}

static void end_guests(struct selffence *selffence)
{
	const Wire__BeatsOrder *order = selffence->order;
	uint64_t now_ms = clock_ms();

	if (!selffence->over_ms) {
		selffence->over_ms = now_ms;
		set_gate(selffence, true);
		fprintf(stderr, "beat lease-over reason=\"this node's heartbeat did not reach a "
			"majority of the voters in time: killing its guests, because other nodes "
			"may start them\"\n");
	}
	if (now_ms < selffence->clean_ms + LOOK_MS)
		return;
	if (kill_guests_count(order->guests, order->n_guests) != 0)
		see_writes(selffence);
	if (!kill_guests_end(order->guests, order->n_guests) || selffence->state.doomed)
		return;
	if (!selffence->clean_ms)
		fprintf(stderr, "beat guests-ended after_ms=%llu\n",
			(unsigned long long)(clock_ms() - selffence->over_ms));
	selffence->clean_ms = now_ms;
	if (selffence->state.lease_ms)
		tell_feeder(selffence, WATCHDOG_TIMEOUT_S, now_ms + SURE_MS);
}

/* ------------------------------------------------------------------ what the daemon wants */

static bool order_is_new(struct selffence *selffence)
{
	struct stat *before = &selffence->order_file, now;
	char path[PATH_SIZE];

	snprintf(path, sizeof(path), "%s/" NOTE_BEATS_ORDER, selffence->dir);
	if (stat(path, &now) < 0 ||
	    (now.st_ino == before->st_ino && now.st_mtim.tv_sec == before->st_mtim.tv_sec &&
	     now.st_mtim.tv_nsec == before->st_mtim.tv_nsec))
		return false;
	*before = now;
	return true;
}

/* True: there is a new one. */
static bool read_order(struct selffence *selffence)
{
	Wire__BeatsOrder *order;

	if (!order_is_new(selffence))
		return false;
	order = state_file_read(selffence->dir, NOTE_BEATS_ORDER, &wire__beats_order__descriptor);
	if (!order || order->node < 1 || order->node > BEATS_NODES) {
		wire_free(order);
		return false;
	}
	if (selffence->order && (strcmp(order->cluster, selffence->order->cluster) != 0 ||
				 order->node != selffence->order->node)) {
		fprintf(stderr, "beat ended reason=\"this node now belongs to another cluster\"\n");
		exit(1);
	}
	wire_free(selffence->order);
	selffence->order = order;
	volume_channel_order(&selffence->volume_channel, selffence->dir, order);
	return true;
}

/*
 * Others may need its echoes. A node that has sent heartbeats since its boot goes on, also when the
 * cluster is another one that has no sessions yet.
 */
static bool is_to_beat(const struct selffence *selffence)
{
	char path[PATH_SIZE];

	snprintf(path, sizeof(path), "%s/" NOTE_BEATS_STATE, selffence->dir);
	return selffence->order && (selffence->order->on || access(path, F_OK) == 0);
}

/* Goes on with the session that the process before this one had. */
static void session_resume(struct selffence *selffence)
{
	_cleanup_(wire_freep) Wire__BeatsState *before =
		state_file_read(selffence->dir, NOTE_BEATS_STATE, &wire__beats_state__descriptor);
	struct lease_state *beats = &selffence->group.beats;

	/* For any cluster: a node that is still in the old one may send the same again. */
	for (size_t i = 0; before && i < before->n_silent; i++)
		lease_silenced(beats, before->silent[i]->node, before->silent[i]->session);
	if (!before || strcmp(before->cluster, selffence->order->cluster) != 0) {
		session_drop(selffence);
		return;
	}
	/* The last process may have opened the watchdog, and died before it told of a lease. */
	if (!before->lease_ms && !before->doomed)
		tell_feeder(selffence, 0, 0);
	if (!before->session || !before->lease_ms || !before->voters || !before->deadline_ms)
		return;
	lease_begin(beats, before->session, before->voters, before->lease_ms);
	lease_resume(beats, before->deadline_ms, before->over);
	selffence->state.session = before->session;
	selffence->state.lease_ms = before->lease_ms;
	selffence->state.doomed = before->doomed;
	fprintf(stderr, "beat goes-on session=%llu over=%d\n",
		(unsigned long long)before->session, before->over);
}

/* ------------------------------------------------------------------ life */

/*
 * A session that the log calls armed cannot just be left: others may take this node's guests to be
 * gone. So the daemon is to end it first; and if that does not, because there is none or no
 * majority, it ends only when there are no guests, and none can start.
 */
static bool may_end(struct selffence *selffence)
{
	struct lease_state *beats = &selffence->group.beats;
	const Wire__BeatsOrder *order = selffence->order;

	if (!selffence->state.lease_ms)
		return true;
	if (beats->phase == BEATS_OVER)
		return selffence->clean_ms >= selffence->over_ms + LAST_START_MS &&
		       clock_ms() < selffence->clean_ms + 2 * LOOK_MS;
	if (!selffence->stop_ms)
		selffence->stop_ms = clock_ms();
	if (clock_ms() < selffence->stop_ms + DAEMON_MS)
		return false;
	selffence->stop_ms = clock_ms();
	set_gate(selffence, true);
	if (kill_guests_count(order->guests, order->n_guests) == 0) {
		lease_give_up(beats);
		return false;
	}
	set_gate(selffence, false);
	fprintf(stderr, "beat not-stopped reason=\"guests are running here, and without a majority "
		"this node cannot announce that it will no longer fence itself\"\n");
	return false;
}

/* As the log has it. */
static void set_voters(struct selffence *selffence)
{
	const Wire__BeatsOrder *order = selffence->order;
	uint64_t disks[BEATS_NODES] = { 0 };

	for (size_t i = 0; i < order->n_disks && i < BEATS_NODES; i++)
		disks[i] = order->disks[i];
	lease_set_electorate(&selffence->group.beats, order->electorate);
	lease_set_disks(&selffence->group.beats, order->disk, disks);
}

static void selffence_turn(struct selffence *selffence)
{
	pthread_mutex_t *lock = &selffence->group.lock;
	bool over;

	read_order(selffence);
	pthread_mutex_lock(lock);
	set_voters(selffence);
	heartbeat_cpg_judge_ring(&selffence->group);
	pthread_mutex_unlock(lock);
	volume_channel_turn(&selffence->volume_channel, &selffence->group);
	pthread_mutex_lock(lock);
	keep_session(selffence, clock_ms());
	look_for_silence(selffence, clock_ms());
	over = selffence->group.beats.phase == BEATS_OVER;
	pthread_mutex_unlock(lock);
	if (over)
		end_guests(selffence);
	pthread_mutex_lock(lock);
	write_state(selffence);
	if (stop && may_end(selffence)) {
		tell_feeder(selffence, 0, 0);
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
static bool selffence_take_lock(const struct selffence *selffence)
{
	static int fd = -1;
	char path[PATH_SIZE];

	snprintf(path, sizeof(path), "%s/beats.lock", selffence->dir);
	if (fd < 0)
		fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	return fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0;
}

static int begin_beating(struct selffence *selffence)
{
	while (!selffence_take_lock(selffence))
		if (!selffence_wait())
			return -EPIPE;
	read_order(selffence);
	while (!is_to_beat(selffence)) {
		if (!selffence_wait())
			return -EPIPE;
		if (stop)
			exit(WATCHDOG_EXIT_DONE);
		read_order(selffence);
	}
	lease_init(&selffence->group.beats, selffence->order->node, clock_ms());
	selffence->state.cluster = mem_strdup(selffence->order->cluster);
	session_resume(selffence);
	return heartbeat_cpg_start(&selffence->group);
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
	static struct selffence selffence = { .group = { .lock = PTHREAD_MUTEX_INITIALIZER } };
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
	selffence.dir = conf.run_dir;
	wire__beats_state__init(&selffence.state);
	selffence.state.knows_network_disks = true;
	selffence.state.silent = selffence.silent_list;
	for (size_t i = 0; i < BEATS_NODES; i++)
		wire__beats_suspect__init(&selffence.silent[i]);
	r = begin_beating(&selffence);
	if (r < 0) {
		fprintf(stderr, "beat ended reason=\"%s\"\n", strerror(-r));
		return 1;
	}
	while (selffence_wait())
		selffence_turn(&selffence);
	return 1;
}
