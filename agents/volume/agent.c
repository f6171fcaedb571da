/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/volume/agent.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "agents/common/serve.h"
#include "agents/selffence/volume_heartbeat.h"
#include "agents/volume/latency_file.h"
#include "agents/volume/portal_trial.h"
#include "agents/volume/reservation_test.h"
#include "agents/volume/scan_luns.h"
#include "agents/volume/step_process.h"
#include "agents/volume/witness_call.h"
#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "csv/driver/existing/lvm_found.h"
#include "csv/driver/lun_path.h"
#include "csv/storage/mounts.h"
#include "messages/volume.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"
#include "wire/message.h"
#include "wire/schema.pb-c.h"

/* One call for each lane, and those that hang. */
enum { CALLS_MAX = 5 + 2 * RECONCILE_LATE_MAX + 1, TURN_MS = 1000, FILL_MS = 930000 };
/* gfs2_grow discards the new part in one call, which shows no progress. */
enum { DISCARD_TIB_MS = 600000 };
/* A heartbeat that was not seen for so long is not merely late. */
enum { VOLUME_HEARD_MS = 30000 };
/* A cluster that uses a volume writes a heartbeat within so many periods, also a slow one. */
enum { QUIET_PERIODS = 5 };

struct volume_agent {
	const struct volume_options *options;
	struct channel *channel;
	int lock; /* -1 until the first order */
	bool is_alone;
	int beats_lock; /* while it is held, no beats are written there; -1: it is not */

	Wire__VolumeOrder *order; /* NULL until there is one */
	struct vm_lease_claim *claims;
	struct vm_lease_holders rivals; /* of these */
	bool is_settled; /* the LUN has no others of this node */
	struct volume_disk *disks;
	const struct volume_driver *driver;
	struct lun_place place;
	struct volume_spec spec; /* points into order and secret, and to place */
	char *secret;
	unsigned login; /* counts the logins to the LUN */

	struct volume_reconciler reconciler;
	struct heartbeat_watch watch; /* of all nodes */
	struct latency_window latency;
	struct volume_call *calls[CALLS_MAX];
	bool is_late[CALLS_MAX];
	struct portal_trial trial;
	struct witness_call witness;
	struct lvm_found *found; /* on the LUN of an unlisted volume; NULL: not listed yet */

	Wire__VolumeNews *told;
	uint64_t tell_ms; /* when it is reported again, changed or not */
};

/* ---------------------------------------------------------------- reports */

static void say_leases(const struct volume_agent *agent, Wire__VolumeNews *news)
{
	news->leases = mem_new_array(uint64_t, agent->spec.leases_n);
	news->rivals = mem_new_array(Wire__LeaseRival *, agent->rivals.n);
	for (size_t i = 0; i < agent->spec.leases_n; i++)
		if (agent->claims[i].held)
			news->leases[news->n_leases++] = agent->claims[i].vm;
	for (size_t i = 0; i < agent->rivals.n; i++) {
		Wire__LeaseRival *rival = wire_new(&wire__lease_rival__descriptor);

		rival->vm = agent->rivals.all[i].vm;
		rival->node = agent->rivals.all[i].node;
		news->rivals[news->n_rivals++] = rival;
	}
}

static void say_found(const struct volume_agent *agent, Wire__VolumeNews *news)
{
	if (!agent->found || !agent->spec.unlisted)
		return;
	news->found = mem_new_array(Wire__VolumeDisk *, agent->found->n);
	for (size_t i = 0; i < agent->found->n; i++) {
		Wire__VolumeDisk *disk = wire_new(&wire__volume_disk__descriptor);

		disk->id = agent->found->disks[i].id;
		disk->size_mib = agent->found->disks[i].size_mib;
		wire_set(&disk->name, agent->found->disks[i].mark);
		news->found[news->n_found++] = disk;
	}
}

static Wire__VolumeNews *news_of(const struct volume_agent *agent,
				 const struct reconcile_report *from)
{
	const struct volume_status *status = &agent->reconciler.status;
	Wire__VolumeNews *news = wire_new(&wire__volume_news__descriptor);

	news->volume = agent->spec.id;
	news->access = (Wire__VolumeMember__Access)from->access;
	news->faults = from->faults;
	wire_set(&news->reason, from->reason);
	news->key = from->key;
	news->owned = from->owned;
	news->works = from->works;
	news->epoch = from->epoch;
	news->cut = mem_new_array(uint64_t, from->cut_n);
	news->n_cut = from->cut_n;
	memcpy(news->cut, from->cut, from->cut_n * sizeof(from->cut[0]));
	wire_set(&news->wwid, status->wwid);
	news->size_mib = status->size_mib;
	news->free_mib = status->free_mib;
	news->lun_mib = status->lun_mib;
	news->asked = from->asked;
	news->grown = from->grown;
	news->keeps = from->keeps;
	news->made = mem_new_array(uint64_t, from->made_n);
	news->n_made = from->made_n;
	memcpy(news->made, from->made, from->made_n * sizeof(from->made[0]));
	news->paths = status->paths;
	news->paths_up = status->paths_up;
	news->write_us = status->write_us;
	news->busy = from->busy;
	say_leases(agent, news);
	say_found(agent, news);
	news->tried = agent->trial.ended;
	wire_set(&news->trial_reason, agent->trial.why);
	news->settled = agent->is_settled;
	news->order = from->order;
	return news;
}

/* How long a write took, and less than a hundredth of its size, are no news by themselves. */
static bool volume_report_differs(const Wire__VolumeNews *told, Wire__VolumeNews *news)
{
	uint32_t write_us = news->write_us;
	uint64_t free_mib = news->free_mib, far;
	bool same;

	if (!told || !told->write_us != !write_us)
		return true;
	far = free_mib > told->free_mib ? free_mib - told->free_mib : told->free_mib - free_mib;
	news->write_us = told->write_us;
	if (far <= news->size_mib / 100)
		news->free_mib = told->free_mib;
	same = wire_equal(&told->base, &news->base);
	news->write_us = write_us;
	news->free_mib = free_mib;
	return !same;
}

/* A heartbeat is written, and looked for, once in each period: it may be missed for two of them. */
static uint64_t pulse_ms(const struct volume_agent *agent)
{
	return agent->options->period_ms * 5 / 2;
}

/* Returns when time alone may make news. */
static uint64_t volume_report_send(struct volume_agent *agent, uint64_t now_ms)
{
	Wire__AgentNews body = WIRE__AGENT_NEWS__INIT;
	struct reconcile_report from;
	Wire__VolumeNews *news;
	uint64_t again_ms;

	if (!agent->order || !reconcile_tell(&agent->reconciler, now_ms, &from))
		return UINT64_MAX;
	news = news_of(agent, &from);
	news->beating = heartbeat_watch_moving(&agent->watch, pulse_ms(agent), now_ms, &again_ms);
	if (now_ms < agent->tell_ms && !volume_report_differs(agent->told, news)) {
		wire_free(news);
		return again_ms;
	}
	body.body_case = WIRE__AGENT_NEWS__BODY_VOLUME;
	body.volume = news;
	channel_send(agent->channel, FRAME_AGENT_NEWS, 0, &body.base);
	wire_free(agent->told);
	agent->told = news;
	agent->tell_ms = now_ms + VOLUME_TELL_MS;
	return again_ms;
}

/* ---------------------------------------------------------------- orders */

/* The secret must have no zero byte: its users write it into lines. */
static char *secret_of(const Wire__VolumeOrder *order)
{
	return order->secret.len ? mem_strndup((const char *)order->secret.data, order->secret.len)
				 : mem_strdup("");
}

static struct volume_spec spec_of(const Wire__VolumeOrder *order, const char *secret)
{
	const Wire__Volume *volume = order->volume;
	struct volume_spec spec = {
		.id = volume->id,
		.name = volume->name,
		.target = volume->source[0] ? volume->source : volume->target,
		.path = volume->target,
		.wwid = volume->wwid,
		.lun_mib = order->lun_mib > volume->lun_mib ? order->lun_mib : volume->lun_mib,
		.iscsi = { .target = "", .user = "", .password = "" },
		.array_failover_s = volume->array_failover_s ? volume->array_failover_s
							     : RECONCILE_FAILOVER_MS / 1000,
		.cluster = order->cluster,
		.node = order->node,
		.nodes_max = volume->n_nodes ? (uint32_t)volume->n_nodes : 16,
		.mount = order->mount,
		.key = order->key,
		.epoch = volume->epoch,
		.keys = order->keys,
		.keys_n = order->n_keys,
		.before = (const char *const *)order->before,
		.before_n = order->n_before,
		.earlier = (const char *const *)order->earlier,
		.earlier_n = order->n_earlier,
		.volumes = order->volumes,
		.volumes_n = order->n_volumes,
		.take_over = volume->format == WIRE__VOLUME__FORMAT__TAKE_OVER,
		.existing = order->existing || volume->format == WIRE__VOLUME__FORMAT__EXISTING,
		.unlisted = volume->unlisted,
		.spares_disks = order->spare,
	};

	if (volume->iscsi) {
		spec.iscsi.target = volume->iscsi->target;
		spec.iscsi.portals = (const char *const *)volume->iscsi->portals;
		spec.iscsi.portals_n = volume->iscsi->n_portals;
		spec.iscsi.former = (const char *const *)volume->iscsi->former;
		spec.iscsi.former_n = volume->iscsi->n_former;
		spec.iscsi.lun = volume->iscsi->lun;
		spec.iscsi.user = volume->iscsi->user;
		spec.iscsi.password = secret;
		spec.iscsi.no_password = order->no_secret;
	}
	return spec;
}

static uint64_t digest_of_leases(const Wire__VolumeOrder *order)
{
	uint64_t digest = digest_start();

	for (size_t i = 0; i < order->n_leases; i++)
		digest = digest_add_u64(digest, order->leases[i]->vm);
	return digest_finish(digest);
}

static bool is_held(const struct volume_agent *agent, uint64_t vm)
{
	for (size_t i = 0; i < agent->spec.leases_n; i++)
		if (agent->claims[i].vm == vm)
			return agent->claims[i].held;
	return false;
}

/* With the same key the node keeps the leases that it had. */
static struct vm_lease_claim *claims_of(const struct volume_agent *agent,
					const Wire__VolumeOrder *order)
{
	struct vm_lease_claim *claims = mem_new_array(struct vm_lease_claim, order->n_leases);
	bool same_key = agent->order && agent->order->key == order->key;

	for (size_t i = 0; i < order->n_leases; i++)
		claims[i] = (struct vm_lease_claim){
			.vm = order->leases[i]->vm,
			.uuid = order->leases[i]->uuid,
			.generation = order->leases[i]->generation,
			.from = order->leases[i]->from,
			.held = same_key && is_held(agent, order->leases[i]->vm),
		};
	return claims;
}

/* Their names are the order's. */
static struct volume_disk *disks_of(const Wire__Volume *volume)
{
	struct volume_disk *disks = mem_new_array(struct volume_disk, volume->n_disks);

	for (size_t i = 0; i < volume->n_disks; i++) {
		const Wire__VolumeDisk *disk = volume->disks[i];

		disks[i] = (struct volume_disk){
			.id = disk->id,
			.name = disk->name,
			.size_mib = disk->size_mib,
			.made = disk->state != WIRE__VOLUME_DISK__STATE__WANTED,
			.going = disk->state == WIRE__VOLUME_DISK__STATE__GOING,
			.extends = disk->extends,
			.total_mib = disk->total_mib,
			.stretched = disk->stretched,
		};
	}
	return disks;
}

static struct reconcile_order steps_order_of(const Wire__VolumeOrder *from)
{
	struct reconcile_order order = {
		.number = from->number,
		.attach = from->attach,
		.mount = from->mount,
		.own = from->own,
		.evict = from->evict,
		.leases = digest_of_leases(from),
		.format = from->volume->format == WIRE__VOLUME__FORMAT__IF_EMPTY ||
			  from->volume->format == WIRE__VOLUME__FORMAT__WHATEVER_IS_THERE ||
			  from->volume->format == WIRE__VOLUME__FORMAT__EXISTING ||
			  from->volume->format == WIRE__VOLUME__FORMAT__TAKE_OVER,
		.overwrite = from->volume->format == WIRE__VOLUME__FORMAT__WHATEVER_IS_THERE,
		.take_over = from->volume->format == WIRE__VOLUME__FORMAT__TAKE_OVER,
		.untaken = from->n_before > 0,
		.key = from->key,
		.epoch = from->volume->epoch,
		.cut_n = from->n_cut,
		.failover_ms = (uint64_t)from->volume->array_failover_s * 1000,
		.grow = from->volume->grow,
		.needs_mib = from->volume->lun_mib,
		.lun_mib = from->lun_mib,
		.fill = from->fill,
	};

	if (from->n_cut)
		memcpy(order.cut, from->cut, from->n_cut * sizeof(order.cut[0]));
	while (order.make_n < from->n_make && order.make_n < RECONCILE_MAKE_MAX) {
		order.make[order.make_n] = from->make[order.make_n];
		order.make_n++;
	}
	return order;
}

/*
 * Without a majority clusterd-beat writes there, too (agents/selffence/volume_heartbeat.h), and one
 * of its writes may hang. So it is kept off a volume that this node is to release. False: a writer
 * is still there.
 */
static bool keep_beats_off(struct volume_agent *agent)
{
	if (!agent->order || agent->order->key) {
		if (agent->beats_lock >= 0)
			close(agent->beats_lock);
		agent->beats_lock = -1;
		return true;
	}
	if (agent->beats_lock < 0)
		agent->beats_lock =
			volume_heartbeat_lock(agent->options->run_dir, agent->spec.id, true);
	return agent->beats_lock >= 0;
}

/* Leftover processes of an earlier agent hold the lock: they may still write, or mount. */
static void look_around(struct volume_agent *agent)
{
	if (agent->lock < 0)
		return;
	if (!agent->is_alone) {
		agent->is_alone = flock(agent->lock, LOCK_EX | LOCK_NB) == 0;
		flock(agent->lock, LOCK_SH | LOCK_NB);
	}
	reconcile_leftover(&agent->reconciler, !agent->is_alone);
	reconcile_heartbeats(&agent->reconciler, !keep_beats_off(agent));
	if (agent->order && agent->driver->holds_locks)
		reconcile_locks(&agent->reconciler,
				agent->order->evict && agent->driver->holds_locks(&agent->spec),
				clock_ms());
}

static int take_lock(struct volume_agent *agent, uint64_t volume, char why[VOLUME_WHY_SIZE])
{
	char path[512];

	if (agent->lock >= 0)
		return 0;
	snprintf(path, sizeof(path), "%s/agent-volume-%" PRIu64, agent->options->run_dir, volume);
	agent->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (agent->lock >= 0)
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, "the volume agent cannot write %s: %s", path,
		 strerror(errno));
	return -EIO;
}

/* -EINVAL and a sentence; nothing was done then. */
static int volume_order_check(struct volume_agent *agent, const Wire__VolumeOrder *order,
			      const struct volume_driver **ret_driver, char why[VOLUME_WHY_SIZE])
{
	const Wire__Volume *volume = order->volume;
	const struct volume_driver *driver =
		volume ? agent->options->driver_named(volume->driver) : NULL;

	if (!volume || !volume->id) {
		snprintf(why, VOLUME_WHY_SIZE, "the request specifies no volume");
		return -EINVAL;
	}
	if (!driver) {
		snprintf(why, VOLUME_WHY_SIZE,
			 "this node does not support the volume driver '%s': upgrade clusterd on "
			 "it",
			 volume->driver);
		return -EINVAL;
	}
	if (agent->order && (agent->spec.id != volume->id || agent->driver != driver)) {
		snprintf(why, VOLUME_WHY_SIZE, "this agent serves volume %s (driver %s)",
			 agent->spec.name, agent->driver->kind->driver);
		return -EINVAL;
	}
	if (order->n_cut > RECONCILE_CUT_MAX) {
		snprintf(why, VOLUME_WHY_SIZE, "the request lists more than %d keys to cut off",
			 RECONCILE_CUT_MAX);
		return -EINVAL;
	}
	*ret_driver = driver;
	return 0;
}

/* Does the order name another way to the LUN, or another password? */
static bool is_other_iscsi_target(const struct volume_agent *agent, const Wire__VolumeOrder *next,
				  const char *secret)
{
	const Wire__Iscsi *was = agent->order ? agent->order->volume->iscsi : NULL;
	const Wire__Iscsi *is = next->volume->iscsi;

	if (!was || !is)
		return was != is;
	return !wire_equal(&was->base, &is->base) || strcmp(agent->secret, secret) != 0 ||
	       strcmp(agent->order->no_secret, next->no_secret) != 0;
}

static void forget_order(struct volume_agent *agent)
{
	if (agent->order && agent->order->secret.data)
		explicit_bzero(agent->order->secret.data, agent->order->secret.len);
	wire_free(agent->order);
	if (agent->secret)
		explicit_bzero(agent->secret, strlen(agent->secret));
	free(agent->secret);
	free(agent->claims);
	free(agent->disks);
}

/* The list of mounts can always be read, whatever has become of them. */
static void begin_steps(struct volume_agent *agent, const struct volume_driver *driver,
			const char *path)
{
	const struct reconcile_kind kind = { .has_lun = driver->kind->has_lun,
					     .mounts = driver->kind->mounted,
					     .syncs_usage = driver->sync_usage != NULL,
					     .has_disks = driver->kind->has_disks };
	_cleanup_(mount_entry_free) struct mount_entry entry = { 0 };

	reconcile_init(&agent->reconciler, &kind, mounts_find(path, &entry) == 0,
		       agent->options->period_ms);
}

/* Takes the order if it returns 0. */
static int take_order(struct volume_agent *agent, Wire__VolumeOrder *order,
		      char why[VOLUME_WHY_SIZE])
{
	const struct volume_driver *driver = NULL;
	struct vm_lease_claim *claims;
	struct reconcile_order next;
	struct volume_spec spec;
	char *secret;
	int r = volume_order_check(agent, order, &driver, why);

	if (r < 0)
		return r;
	secret = secret_of(order);
	spec = spec_of(order, secret);
	r = driver->check ? driver->check(&spec, why) : 0;
	if (r == 0)
		r = take_lock(agent, spec.id, why);
	if (r < 0) {
		explicit_bzero(secret, strlen(secret));
		free(secret);
		return r;
	}
	if (!agent->order)
		begin_steps(agent, driver, spec.path);
	next = steps_order_of(order);
	agent->login += is_other_iscsi_target(agent, order, secret);
	next.login = agent->login;
	claims = claims_of(agent, order);
	agent->is_settled &= agent->reconciler.order.key == next.key &&
			     agent->reconciler.order.leases == next.leases;
	forget_order(agent);
	agent->order = order;
	agent->secret = secret;
	agent->claims = claims;
	agent->disks = disks_of(order->volume);
	spec.place = &agent->place;
	spec.quiet_ms = QUIET_PERIODS * agent->options->period_ms;
	spec.leases = agent->claims;
	spec.leases_n = order->n_leases;
	spec.disks = agent->disks;
	spec.disks_n = order->volume->n_disks;
	agent->spec = spec;
	agent->rivals.n = 0;
	agent->driver = driver;
	reconcile_order(&agent->reconciler, &next, clock_ms());
	return 0;
}

/* A race is no new order: that would let a node which has lost register its key again. */
static int take_race(struct volume_agent *agent, const Wire__VolumeOrder *order,
		     char why[VOLUME_WHY_SIZE])
{
	const struct volume_driver *driver = NULL;
	struct volume_spec spec;
	char *secret;
	int r = volume_order_check(agent, order, &driver, why);

	if (r < 0)
		return r;
	secret = secret_of(order);
	spec = spec_of(order, secret);
	spec.place = &agent->place;
	witness_call_begin(&agent->witness, agent->channel, order->race, spec, !agent->order);
	explicit_bzero(secret, strlen(secret));
	free(secret);
	return 0;
}

/* Runs in a process that exists for this alone: nothing else waits for it. */
static void answer_survey(struct volume_agent *agent, uint64_t id, const Wire__Survey *survey)
{
	const struct scan_place here = { "", lun_open_to_read };
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;

	if (survey->subject == WIRE__SURVEY__SUBJECT__DRILL) {
		reply.seen = trying_do(&lun_path_here, survey);
	} else {
		reply.seen = seen_look(&here, survey->cluster, SEEN_MS);
		latency_file_find(agent->options->run_dir, clock_ms(), reply.seen);
	}
	channel_send(agent->channel, FRAME_AGENT_REPLY, id, &reply.base);
	wire_free(reply.seen);
}

static void take_request(struct volume_agent *agent, uint64_t id, Wire__AgentRequest *request)
{
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	char why[VOLUME_WHY_SIZE] = "the volume agent does not support this request";
	int r = -EINVAL;

	if (request->body_case == WIRE__AGENT_REQUEST__BODY_SURVEY && !agent->order) {
		answer_survey(agent, id, request->survey);
		wire_free(request);
		return;
	}
	if (request->body_case == WIRE__AGENT_REQUEST__BODY_VOLUME)
		r = request->volume->race ? take_race(agent, request->volume, why)
					  : take_order(agent, request->volume, why);
	if (r == 0 && !request->volume->race)
		request->body_case = WIRE__AGENT_REQUEST__BODY__NOT_SET;
	reply.code = r == 0 ? WIRE__AGENT_REPLY__CODE__OK : WIRE__AGENT_REPLY__CODE__REFUSED;
	if (r < 0)
		reply.text = why;
	channel_send(agent->channel, FRAME_AGENT_REPLY, id, &reply.base);
	if (request->body_case == WIRE__AGENT_REQUEST__BODY_VOLUME && request->volume->secret.data)
		explicit_bzero(request->volume->secret.data, request->volume->secret.len);
	wire_free(request);
}

/* Takes all pending frames; -EPIPE: the daemon is gone. */
static int take_frames(struct volume_agent *agent)
{
	for (;;) {
		struct frame_header header;
		ProtobufCMessage *body = NULL;
		int r = channel_receive(agent->channel, &header, &body);

		if (r == -EAGAIN)
			return 0;
		if (r == -EPIPE)
			return r;
		if (r < 0)
			fprintf(stderr, "agent kind=volume bad-frame reason=\"%s\"\n",
				strerror(-r));
		else if (header.type == FRAME_AGENT_REQUEST)
			take_request(agent, header.request, (Wire__AgentRequest *)(void *)body);
		else
			frame_body_free(body);
	}
}

/* ---------------------------------------------------------------- steps */

/* The hardest of them wait for another node to be cut off, or for a journal. */
static uint64_t timeout_of(const struct volume_agent *agent, const struct reconcile_step *step)
{
	static const uint64_t timeouts_ms[RECONCILE_COUNT] = {
		[RECONCILE_ATTACH] = 60000,  [RECONCILE_FORMAT] = 900000,
		[RECONCILE_ADMIT] = 30000,   [RECONCILE_MOUNT] = 180000,
		[RECONCILE_OWN] = 30000,     [RECONCILE_CUT] = 30000,
		[RECONCILE_LEASE] = 30000,   [RECONCILE_EVICT] = 10000,
		[RECONCILE_UNMOUNT] = 60000, [RECONCILE_DETACH] = 60000,
		[RECONCILE_GROW] = 60000,    [RECONCILE_SYNC_USAGE] = 60000,
		[RECONCILE_MAKE] = 300000,
	};
	const struct volume_status *status = &agent->reconciler.status;
	uint64_t new_mib =
		status->lun_mib > status->size_mib ? status->lun_mib - status->size_mib : 0;

	if (step->fill)
		return FILL_MS + (new_mib >> 20) * DISCARD_TIB_MS;
	return step->what == RECONCILE_LOOK ? agent->options->patience_ms : timeouts_ms[step->what];
}

/* A step that failed in the same way before is not logged again. */
static bool step_error_is_repeated(const struct volume_agent *agent,
				   const struct reconcile_step *step,
				   const struct reconcile_end *end)
{
	const struct reconcile_record *last = &agent->reconciler.records[step->what];

	return end->error && last->error == end->error && strcmp(last->why, end->why) == 0;
}

/* These steps repeat as long as all is well; an eviction is logged separately. */
static bool is_routine(enum reconcile_target what)
{
	return what == RECONCILE_EVICT || what == RECONCILE_SYNC_USAGE;
}

static void log_end(const struct volume_agent *agent, const struct reconcile_step *step,
		    const struct reconcile_end *end)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	if ((!end->error && is_routine(step->what)) ||
	    (end->error == -EAGAIN && step->what == RECONCILE_MAKE))
		return;
	if (step->what == RECONCILE_LOOK || step_error_is_repeated(agent, step, end))
		return;
	message_words(end->why, &why);
	fprintf(stderr, "agent kind=volume volume=%s step=%s result=%s reason=\"%s\"\n",
		agent->spec.name, reconcile_name(step->what),
		end->error ? strerrorname_np(-end->error) : "done", buf_str(&why));
}

static bool is_rival(const struct vm_lease_holders *rivals, uint64_t vm)
{
	for (size_t i = 0; i < rivals->n; i++)
		if (rivals->all[i].vm == vm)
			return true;
	return false;
}

/* After an error the node's leases are unknown. Those of an older order may be others. */
static void take_leases(struct volume_agent *agent, const struct reconcile_step *step,
			const struct reconcile_end *end)
{
	bool is_sure = !end->error || end->rivals.n;

	if (step->what != RECONCILE_LEASE)
		return;
	agent->rivals.n = 0;
	agent->is_settled = false;
	for (size_t i = 0; !is_sure && i < agent->spec.leases_n; i++)
		agent->claims[i].held = false;
	if (!is_sure || step->leases != agent->reconciler.order.leases ||
	    step->key != agent->reconciler.order.key)
		return;
	agent->rivals = end->rivals;
	agent->is_settled = true;
	for (size_t i = 0; i < agent->spec.leases_n; i++)
		agent->claims[i].held = !is_rival(&end->rivals, agent->claims[i].vm);
}

/* A look that hung shows only that its write took at least so long. */
static void take_pace(struct volume_agent *agent, const struct reconcile_step *step,
		      const struct reconcile_end *end, uint64_t now_ms)
{
	uint64_t until_ms, hung_us = agent->options->patience_ms * 1000;

	if (step->what != RECONCILE_LOOK)
		return;
	if (end->error == -ETIMEDOUT && agent->latency.n)
		latency_add(&agent->latency, hung_us > UINT32_MAX ? UINT32_MAX : (uint32_t)hung_us);
	else if (!end->error && end->status.write_us)
		latency_add(&agent->latency, end->status.write_us);
	else
		return;
	latency_file_write(
		agent->options->run_dir, agent->spec.id, &agent->latency,
		heartbeat_watch_moving(&agent->watch, VOLUME_HEARD_MS, now_ms, &until_ms),
		agent->told ? agent->told->epoch : 0, now_ms);
}

/* Without its list the step has failed: an empty one would go on record. */
static void take_found(struct volume_agent *agent, const struct reconcile_step *step,
		       struct reconcile_end *end)
{
	if (!step->fill || end->error || !agent->spec.unlisted)
		return;
	if (!agent->found)
		agent->found = mem_new(struct lvm_found);
	end->error = lvm_found_take(&agent->spec, agent->found, end->why);
}

/* Handles the calls that have ended or are overdue. Returns when to look again. */
static uint64_t check_calls(struct volume_agent *agent, uint64_t now_ms)
{
	static const struct reconcile_end hung = { .error = -ETIMEDOUT };
	uint64_t next_ms = UINT64_MAX;

	for (size_t i = 0; i < CALLS_MAX; i++) {
		struct volume_call *call = agent->calls[i];
		uint64_t when_ms = UINT64_MAX;
		enum volume_call_state state;
		struct reconcile_end end;

		if (!call)
			continue;
		state = volume_call_check(call, now_ms, &when_ms, &end);
		if (state == VOLUME_CALL_ENDED) {
			take_found(agent, volume_call_step(call), &end);
			log_end(agent, volume_call_step(call), &end);
			take_leases(agent, volume_call_step(call),
				    agent->is_late[i] ? &hung : &end);
			if (!end.error && !agent->is_late[i])
				heartbeat_watch_look(&agent->watch, end.status.heartbeats, now_ms);
			take_pace(agent, volume_call_step(call), &end, now_ms);
			reconcile_ended(&agent->reconciler, volume_call_step(call),
					agent->is_late[i], &end, now_ms);
			volume_call_free(call);
			agent->calls[i] = NULL;
			continue;
		}
		if (state == VOLUME_CALL_LATE && !agent->is_late[i]) {
			agent->is_late[i] = true;
			take_leases(agent, volume_call_step(call), &hung);
			reconcile_late(&agent->reconciler, volume_call_step(call), now_ms);
		}
		next_ms = when_ms < next_ms ? when_ms : next_ms;
	}
	return next_ms;
}

static void volume_step_begin(struct volume_agent *agent, const struct reconcile_step *step,
			      uint64_t now_ms)
{
	struct reconcile_end end = { 0 };
	size_t i = 0;
	int r;

	while (i < CALLS_MAX && agent->calls[i])
		i++;
	r = i == CALLS_MAX
		    ? -EAGAIN
		    : volume_call_start(agent->driver, &agent->spec, step,
					timeout_of(agent, step), now_ms, &agent->calls[i]);
	reconcile_begun(&agent->reconciler, step, now_ms);
	if (r == 0) {
		agent->is_late[i] = false;
		return;
	}
	/* -EAGAIN of a growth says that this node has let go of all disks that go. */
	end.error = r == -EAGAIN && step->what == RECONCILE_GROW ? -EIO : r;
	snprintf(end.why, sizeof(end.why), MSG_VOLUME_NO_PROCESS, strerror(-r));
	reconcile_ended(&agent->reconciler, step, false, &end, now_ms);
}

/* Begins what can be begun; returns when to ask again. */
static uint64_t make_it_so(struct volume_agent *agent, uint64_t now_ms)
{
	/* Each turn begins something, and of that there are few. */
	for (int i = 0; agent->order && i < CALLS_MAX; i++) {
		struct reconcile_step step = reconcile_next(&agent->reconciler, now_ms);

		if (step.what == RECONCILE_NOTHING)
			return step.when_ms;
		volume_step_begin(agent, &step, now_ms);
	}
	return UINT64_MAX;
}

/* ---------------------------------------------------------------- life */

static int wait_for_something(struct volume_agent *agent, uint64_t until_ms)
{
	struct pollfd fds[3 + CALLS_MAX];
	uint64_t now_ms = clock_ms(), wait_ms = until_ms > now_ms ? until_ms - now_ms : 0;

	channel_poll_fds(agent->channel, fds);
	for (size_t i = 0; i <= CALLS_MAX; i++) {
		struct volume_call *call = i < CALLS_MAX ? agent->calls[i] : agent->witness.call;

		fds[2 + i] = (struct pollfd){ call ? volume_call_fd(call) : -1, POLLIN };
	}
	if (poll(fds, ARRAY_SIZE(fds), (int)(wait_ms < TURN_MS ? wait_ms : TURN_MS)) < 0 &&
	    errno != EINTR)
		return -errno;
	return channel_flush(agent->channel);
}

static void volume_agent_serve(struct volume_agent *agent)
{
	int r = 0;

	while (r == 0) {
		uint64_t now_ms = clock_ms(), calls_ms, steps_ms, news_ms;

		look_around(agent);
		calls_ms = check_calls(agent, now_ms);
		steps_ms = make_it_so(agent, now_ms);
		if (agent->order)
			portal_trial_run(&agent->trial, agent->order->volume->trial, &agent->spec,
					 now_ms);
		witness_call_check(&agent->witness, agent->channel, now_ms);
		news_ms = volume_report_send(agent, now_ms);
		steps_ms = news_ms < steps_ms ? news_ms : steps_ms;
		r = wait_for_something(agent, calls_ms < steps_ms ? calls_ms : steps_ms);
		if (r == 0)
			r = take_frames(agent);
	}
}

int volume_agent_run(const struct volume_options *options)
{
	struct volume_agent agent = { .options = options, .lock = -1, .beats_lock = -1 };
	int r = channel_new(CHANNEL_FD, &agent.channel);

	agent.place = lun_path_here;
	agent.place.run_dir = options->run_dir;
	if (r < 0)
		return r;
	serve_hello(agent.channel, "volume");
	volume_agent_serve(&agent);
	/* Keepers see that this process has gone, and end what still runs; mounts stay. */
	for (size_t i = 0; i < CALLS_MAX; i++)
		volume_call_free(agent.calls[i]);
	volume_call_free(agent.trial.call);
	volume_call_free(agent.witness.call);
	free(agent.found);
	forget_order(&agent);
	wire_free(agent.told);
	channel_free(agent.channel);
	if (agent.latency.n)
		latency_file_remove(options->run_dir, agent.spec.id);
	if (agent.lock >= 0)
		close(agent.lock);
	if (agent.beats_lock >= 0)
		close(agent.beats_lock);
	return 0;
}
