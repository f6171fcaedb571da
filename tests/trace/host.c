/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/trace/host.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "csv/faults.h"
#include "csv/reservation_key.h"
#include "csv/witness_race.h"
#include "tests/trace/backups.h"
#include "tests/trace/copies.h"
#include "tests/trace/images.h"
#include "tests/trace/world.h"
#include "wire/limits.h"
#include "wire/message.h"

#define STATE(x) WIRE__DOMAIN_NEWS__STATE__##x
#define CODE(x) WIRE__AGENT_REPLY__CODE__##x

enum { DOMAINS = 64, ASKS = 256, PEERS = 8 };
/* What is not the cluster's has an id that no record has. */
#define NOBODYS (UINT64_C(1) << 62)

struct domain_here {
	uint64_t vm; /* 0 = free */
	uint64_t generation;
	char uuid[40], name[64];
	Wire__DomainNews__State state;
	Wire__VmReport__Cause cause;
	const char *reason;
	unsigned from; /* of an incoming one */
	bool outside;  /* started by other tools */
	char saving[160]; /* where to, if that takes too long; "" = it is not */
	char device[16];  /* the last one that it got */
	bool has_job;     /* that no cancel ends */
	bool full;        /* its disk lacks room */
	bool on_lun;      /* its disk is on a volume that the cluster mounts */
	bool strange;  /* and without a mark: the agent sees it when a Watch names it */
};

struct waiting {
	uint64_t id; /* 0 = free */
	unsigned step;
	Wire__AgentRequest *request;
};

struct host {
	void *world;
	unsigned node;
	bool agent;
	uint64_t claim;		/* to the disk witness */
	bool no_uplink, has_uplink; /* neither: it is not known */
	Wire__VolumeOrder *order; /* of the volume on a LUN, the last one */
	uint64_t key;		  /* with which the LUN knows this node; 0: it refuses its writes */
	uint64_t spent;		  /* that was taken away last */
	unsigned rival;		  /* that has the leases of all VMs there; 0 = nobody */
	uint64_t *leased;	  /* VMs of which this node has the lease there */
	size_t leased_n;
	bool withdrawn, keeps_locks; /* until it boots */
	bool slow_work, works; /* at what only the owner of a volume does */
	uint64_t slow_mib;     /* disks as large as that are not made to the end; 0: all are */
	bool makes;	       /* such a one */
	bool keeps;	       /* disks that go, for somebody uses them */
	const char *portal_fault; /* why no other portals work here; NULL: all do */
	const char *signs_of_use; /* why an existing volume is not opened; NULL: it is */
	bool slow_saves, slow_copies, no_volume, no_libvirt, closed, hung;
	const char *unready;	/* the guest that does not answer */
	const char *lacks;	/* what VMs may name, and it has not */
	uint32_t bridge_mtu;	/* of its br0; 0: it has no bridge */
	host_facts_fn *amend;
	struct domain_here domains[DOMAINS];
	struct waiting asks[ASKS];
	struct host *peers[PEERS];
	const char *fails[HOST_ACTS];
	uint64_t only_vm;
	Wire__AgentRequest *last[HOST_ACTS];
	uint64_t lun_mib;
	const char *complaint;	/* of its volume, which works */
	uint64_t pulse; /* nodes whose heartbeats move there */
	bool is_stalled;
	bool holds_saves;
	Wire__AgentRequest__BodyCase held_kind;
};

struct host *host_new(void *world, unsigned node)
{
	struct host *host = mem_new(struct host);

	host->world = world;
	host->node = node;
	host->lun_mib = HOST_LUN_MIB;
	return host;
}

void host_lack(struct host *host, const char *name)
{
	host->lacks = name;
}

static bool is_of_volume(const struct waiting *waiting)
{
	return waiting->id && waiting->request->body_case == WIRE__AGENT_REQUEST__BODY_VOLUME;
}

/* Agents of volumes live by themselves. */
static void drop_asks(struct host *host, bool all)
{
	for (size_t i = 0; i < ASKS; i++) {
		if (!all && is_of_volume(&host->asks[i]))
			continue;
		wire_free(host->asks[i].request);
		host->asks[i] = (struct waiting){ 0 };
	}
	if (all)
		wire_free(steal_ptr(host->order));
}

void host_free(struct host *host)
{
	for (size_t i = 0; i < HOST_ACTS; i++)
		wire_free(host->last[i]);
	drop_asks(host, true);
	free(host->leased);
	free(host);
}

void host_meet(struct host *host, unsigned node, struct host *peer)
{
	host->peers[node] = peer;
}

const Wire__AgentRequest *host_last_ask(const struct host *host, enum host_act_kind kind)
{
	return host->last[kind];
}

static void keep_ask(struct host *host, enum host_act_kind kind, const Wire__AgentRequest *request)
{
	wire_free(host->last[kind]);
	host->last[kind] = wire_dup(&request->base);
}

void host_fail(struct host *host, enum host_act_kind kind, const char *why)
{
	host->fails[kind] = why;
}

void host_fail_only(struct host *host, uint64_t vm)
{
	host->only_vm = vm;
}

static const char *failure_for(const struct host *host, enum host_act_kind kind, uint64_t vm)
{
	return !host->only_vm || host->only_vm == vm ? host->fails[kind] : NULL;
}

void host_save_slowly(struct host *host, bool yes)
{
	host->slow_saves = yes;
}

void host_copy_slowly(struct host *host, bool yes)
{
	host->slow_copies = yes;
}

void host_stall_agent(struct host *host, bool yes)
{
	host->is_stalled = yes;
}

void host_hold_kind(struct host *host, Wire__AgentRequest__BodyCase kind)
{
	host->held_kind = kind;
}

void host_hold_saves(struct host *host, bool yes)
{
	host->holds_saves = yes;
}

void host_unready(struct host *host, const char *name)
{
	host->unready = name;
}

void host_lack_libvirt(struct host *host, bool yes)
{
	host->no_libvirt = yes;
}

static void tell(struct host *host, const char *format, ...) __attribute__((format(printf, 2, 3)));
static void tell(struct host *host, const char *format, ...)
{
	char line[256];
	int n = snprintf(line, sizeof(line), "n%u: ", host->node);
	va_list args;

	va_start(args, format);
	vsnprintf(line + n, sizeof(line) - (size_t)n, format, args);
	va_end(args);
	world_tell(host->world, line);
}

/* ------------------------------------------------------------------ domains */

static struct domain_here *find(struct host *host, uint64_t vm)
{
	for (size_t i = 0; i < DOMAINS; i++)
		if (host->domains[i].vm == vm)
			return &host->domains[i];
	return NULL;
}

static struct domain_here *take(struct host *host, const Wire__DomainRef *ref)
{
	struct domain_here *domain = find(host, ref->vm);

	if (!domain)
		domain = find(host, 0);
	assert(domain);
	domain->vm = ref->vm;
	domain->generation = ref->generation;
	snprintf(domain->uuid, sizeof(domain->uuid), "%s", ref->uuid);
	snprintf(domain->name, sizeof(domain->name), "%s", ref->name);
	domain->cause = WIRE__VM_REPORT__CAUSE__UNKNOWN;
	domain->reason = "";
	return domain;
}

static bool exists(const struct domain_here *domain)
{
	return domain && domain->state != STATE(ABSENT);
}

static void fill(const struct domain_here *domain, Wire__DomainRef *ref, Wire__DomainNews *news)
{
	wire__domain_ref__init(ref);
	wire__domain_news__init(news);
	ref->vm = domain->vm;
	ref->uuid = (char *)domain->uuid;
	ref->name = (char *)domain->name;
	news->domain = ref;
	news->state = domain->state;
	news->job = domain->saving[0] != '\0' || (domain->has_job && exists(domain));
	news->cause = domain->cause;
	news->reason = (char *)(domain->reason ? domain->reason : "");
	news->text = (char *)(domain->state == STATE(ABSENT) ? "its process ended"
			      : domain->full		     ? "vda"
							     : "");
}

static void send_domain(struct host *host, const struct domain_here *domain, uint64_t watch)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__DomainNews body;
	Wire__DomainRef ref;

	if (!host->agent || domain->strange)
		return;
	fill(domain, &ref, &body);
	body.watch = watch;
	if (host->closed)
		body.state = STATE(UNKNOWN);
	news.body_case = WIRE__AGENT_NEWS__BODY_DOMAIN;
	news.domain = &body;
	world_news(host->world, host->node, &news);
}

static void become(struct host *host, struct domain_here *domain, Wire__DomainNews__State state,
		   const char *reason)
{
	if (state == STATE(RUNNING) && strcmp(domain->name, COPIES_VM) == 0)
		copies_run(host->node);
	domain->state = state;
	domain->reason = reason;
	send_domain(host, domain, 0);
}

static void end(struct host *host, struct domain_here *domain, Wire__VmReport__Cause cause)
{
	domain->cause = cause;
	become(host, domain, STATE(ABSENT), "");
}

void host_guest_ends(struct host *host, uint64_t vm, Wire__VmReport__Cause cause)
{
	struct domain_here *domain = find(host, vm);

	assert(exists(domain));
	tell(host, "%s ends", domain->name);
	end(host, domain, cause);
}

void host_save_ends(struct host *host, uint64_t vm)
{
	struct domain_here *domain = find(host, vm);

	assert(exists(domain) && domain->saving[0]);
	domain->saving[0] = '\0';
	tell(host, "%s saved", domain->name);
	end(host, domain, WIRE__VM_REPORT__CAUSE__KILLED);
}

bool host_is_saving(const struct host *host, uint64_t vm)
{
	const struct domain_here *domain = find((struct host *)host, vm);

	return exists(domain) && domain->saving[0];
}

static struct domain_here *find_uuid(struct host *host, const char *uuid)
{
	for (size_t i = 0; i < DOMAINS; i++)
		if (host->domains[i].vm && strcmp(host->domains[i].uuid, uuid) == 0)
			return &host->domains[i];
	return NULL;
}

void host_run_outside(struct host *host, uint64_t vm, const char *uuid, const char *name,
		      bool marked)
{
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;
	struct domain_here *domain;

	ref.vm = vm ? vm : NOBODYS + host->node;
	ref.uuid = (char *)uuid;
	ref.name = (char *)name;
	domain = take(host, &ref);
	domain->outside = true;
	domain->strange = !marked;
	tell(host, "%s started by hand", name);
	become(host, domain, STATE(RUNNING), "");
}

void host_all_outside(struct host *host)
{
	for (size_t i = 0; i < DOMAINS; i++)
		host->domains[i].outside = true;
}

void host_pause_outside(struct host *host, uint64_t vm)
{
	struct domain_here *domain = find(host, vm);

	assert(exists(domain));
	tell(host, "%s paused by hand", domain->name);
	become(host, domain, STATE(PAUSED), "user");
}

void host_forget(struct host *host, uint64_t vm)
{
	struct domain_here *domain = find(host, vm);

	assert(exists(domain));
	tell(host, "%s forgotten", domain->name);
	become(host, domain, STATE(UNKNOWN), "forgotten");
}

void host_pause_strangers(struct host *host, const char *reason)
{
	for (size_t i = 0; i < DOMAINS; i++)
		if (host->domains[i].outside && exists(&host->domains[i]))
			become(host, &host->domains[i], STATE(PAUSED), reason);
}

void host_set_domain(struct host *host, uint64_t vm, Wire__DomainNews__State state,
		     const char *reason, bool has_job)
{
	struct domain_here *domain = find(host, vm);

	domain->state = state;
	domain->reason = reason;
	domain->has_job = has_job;
}

void host_fill(struct host *host, uint64_t vm, bool yes)
{
	struct domain_here *domain = find(host, vm);

	assert(exists(domain));
	domain->full = yes;
	if (!yes)
		return;
	tell(host, "%s has no room", domain->name);
	become(host, domain, STATE(PAUSED), "nospace");
}

const char *host_uuid(const struct host *host, uint64_t vm)
{
	const struct domain_here *domain = find((struct host *)host, vm);

	return domain ? domain->uuid : "";
}

bool host_is_outside(const struct host *host, uint64_t vm)
{
	const struct domain_here *domain = find((struct host *)host, vm);

	return domain && domain->outside;
}

size_t host_running(const struct host *host, uint64_t *ret_vms, size_t max)
{
	size_t n = 0;

	for (size_t i = 0; i < DOMAINS && n < max; i++)
		if (host->domains[i].vm && host->domains[i].state == STATE(RUNNING))
			ret_vms[n++] = host->domains[i].vm;
	return n;
}

bool host_runs(const struct host *host, uint64_t vm)
{
	for (size_t i = 0; i < DOMAINS; i++)
		if (host->domains[i].vm == vm && host->domains[i].state == STATE(RUNNING))
			return true;
	return false;
}

void host_power_off(struct host *host)
{
	host->agent = host->withdrawn = host->keeps_locks = host->works = host->makes = false;
	drop_asks(host, true);
	memset(host->domains, 0, sizeof(host->domains));
}

/* libvirt destroys what was coming in from a peer that is gone, unless it was complete. */
void host_peer_gone(struct host *host, unsigned node)
{
	for (size_t i = 0; i < DOMAINS; i++)
		if (host->domains[i].vm && host->domains[i].state == STATE(INCOMING) &&
		    host->domains[i].from == node)
			end(host, &host->domains[i], WIRE__VM_REPORT__CAUSE__INCOMING_LOST);
}

/* ------------------------------------------------------------------ the agent */

static bool is_asked_for(const Wire__Watch *watch, const char *name)
{
	for (size_t i = 0; watch && name && i < watch->n_local; i++)
		if (strcmp(watch->local[i], name) == 0)
			return true;
	return false;
}

/* Volumes, and what VMs name besides, are known from a Watch on. */
static void send_facts(struct host *host, const Wire__Watch *watch)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	char *volumes[] = { (char *)"shared", (char *)BACKUPS_STORE };
	char *lacks[] = { (char *)host->lacks };
	char *bridges[] = { (char *)"br0" };
	char *networks[] = { (char *)"default" };

	facts.memory_mib = 4096;
	facts.cpus = 2;
	facts.agent_ok = !host->no_libvirt && !host->closed;
	facts.agent_reason = (char *)(host->closed ? "libvirtd is gone" : "");
	facts.no_libvirt = host->no_libvirt;
	facts.libvirt_version = (char *)(facts.agent_ok ? "11.3.0" : "");
	facts.networks = networks;
	facts.n_networks = facts.agent_ok;
	facts.volumes = volumes;
	facts.n_volumes = watch != NULL;
	for (size_t i = 0; watch && i < watch->n_volumes; i++)
		facts.n_volumes += strcmp(watch->volumes[i]->name, BACKUPS_STORE) == 0;
	facts.bridges = bridges;
	facts.bridge_mtus = &host->bridge_mtu;
	facts.n_bridges = facts.n_bridge_mtus = host->bridge_mtu != 0;
	facts.unlinked_bridges = bridges;
	facts.n_unlinked_bridges = host->no_uplink;
	facts.linked_bridges = bridges;
	facts.n_linked_bridges = host->has_uplink;
	facts.lacks = lacks;
	facts.n_lacks = is_asked_for(watch, host->lacks);
	if (host->amend)
		host->amend(host->node, watch, &facts);
	news.body_case = WIRE__AGENT_NEWS__BODY_FACTS;
	news.facts = &facts;
	news.whole = watch != NULL;
	world_news(host->world, host->node, &news);
}

void host_agent_begins(struct host *host)
{
	/* Why something ended, only who saw it knows. */
	for (size_t i = 0; i < DOMAINS; i++)
		host->domains[i].cause = WIRE__VM_REPORT__CAUSE__UNKNOWN;
	host->agent = true;
}

void host_agent_up(struct host *host)
{
	send_facts(host, NULL);
}

void host_agent_down(struct host *host)
{
	host->agent = false;
	drop_asks(host, false);
}

void host_daemon_gone(struct host *host)
{
	host->agent = false;
	drop_asks(host, true);
}

void host_ask(struct host *host, uint64_t ask, const Wire__AgentRequest *request)
{
	bool volume = request->body_case == WIRE__AGENT_REQUEST__BODY_VOLUME;

	for (size_t i = 0; (host->agent || volume) && i < ASKS; i++)
		if (!host->asks[i].id) {
			host->asks[i] =
				(struct waiting){ .id = ask, .request = wire_dup(&request->base) };
			return;
		}
	assert(!host->agent);
}

static void answer(struct host *host, struct waiting *waiting, Wire__AgentReply__Code code,
		   const char *text)
{
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	struct waiting was = *waiting;
	struct domain_here *domain =
		was.request->domain ? find(host, was.request->domain->vm) : NULL;
	Wire__DomainNews news;
	Wire__DomainRef ref;

	*waiting = (struct waiting){ 0 };
	reply.code = code;
	reply.text = (char *)text;
	if (was.request->body_case == WIRE__AGENT_REQUEST__BODY_CARRY && code == CODE(OK))
		copies_work(host->node, was.request->carry, &reply);
	if (was.request->body_case == WIRE__AGENT_REQUEST__BODY_SNAPSHOT && code == CODE(OK))
		reply.memory = was.request->snapshot->snapshot &&
			       was.request->snapshot->snapshot->image[0];
	if (domain && domain->vm) {
		fill(domain, &ref, &news);
		if (host->closed && exists(domain))
			news.state = STATE(UNKNOWN);
		reply.domain = &news;
	}
	world_reply(host->world, host->node, was.id, &reply);
	wire_free(was.request);
}

static struct host *destination(struct host *host, const char *uri)
{
	const char *n = strrchr(uri, 'n');

	return n ? host->peers[(n[1] - '0') % PEERS] : NULL;
}

/* The next one answers: a move that was not at its end by then is called off. */
static void end_moves(struct host *host)
{
	for (size_t i = 0; i < ASKS; i++) {
		struct waiting *waiting = &host->asks[i];
		struct domain_here *domain, *there;
		struct host *to;

		if (!waiting->id ||
		    waiting->request->body_case != WIRE__AGENT_REQUEST__BODY_MIGRATE)
			continue;
		domain = find(host, waiting->request->domain->vm);
		to = destination(host, waiting->request->migrate->data_uri);
		there = to ? find(to, waiting->request->domain->vm) : NULL;
		if (exists(there) && there->state == STATE(INCOMING))
			end(to, there, WIRE__VM_REPORT__CAUSE__INCOMING_LOST);
		answer(host, waiting, exists(domain) ? CODE(FAILED) : CODE(OK), "libvirtd ended");
	}
}

void host_gain_uplink(struct host *host)
{
	host->no_uplink = false;
	host->has_uplink = true;
	host_set_bridge(host, host->bridge_mtu);
}

void host_lose_uplink(struct host *host)
{
	host->no_uplink = true;
	host->has_uplink = false;
	host_set_bridge(host, host->bridge_mtu);
}

void host_set_bridge(struct host *host, uint32_t mtu)
{
	const Wire__Watch all = WIRE__WATCH__INIT;

	host->bridge_mtu = mtu;
	send_facts(host, &all);
}

void host_amend_facts(struct host *host, host_facts_fn *amend)
{
	host->amend = amend;
	host_set_bridge(host, host->bridge_mtu);
}

void host_close_libvirt(struct host *host, bool yes)
{
	const Wire__Watch all = WIRE__WATCH__INIT;

	host->closed = yes;
	/* That is heard before anybody has told that it is there again. */
	if (!yes)
		end_moves(host);
	send_facts(host, &all);
	for (size_t i = 0; i < DOMAINS; i++)
		if (host->domains[i].vm)
			send_domain(host, &host->domains[i], 0);
}

/* Calls to it end; what it was at it does not go on with. */
void host_time_out(struct host *host)
{
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;

	reply.code = CODE(TIMEOUT);
	for (size_t i = 0; i < ASKS; i++)
		if (host->asks[i].id && !is_of_volume(&host->asks[i]))
			world_reply(host->world, host->node, host->asks[i].id, &reply);
}

void host_hang_libvirt(struct host *host, bool yes)
{
	host->hung = yes;
	host_close_libvirt(host, yes);
	for (size_t i = 0; yes && i < ASKS; i++)
		if (host->asks[i].id && !is_of_volume(&host->asks[i]))
			answer(host, &host->asks[i], CODE(FAILED), "libvirtd does not answer");
}

static void do_watch(struct host *host, struct waiting *waiting)
{
	const Wire__Watch *watch = waiting->request->watch;
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__InventoryDone done = WIRE__INVENTORY_DONE__INIT;

	for (size_t i = 0; i < watch->n_domains; i++) {
		struct domain_here *domain = find_uuid(host, watch->domains[i]->uuid);

		if (!domain) {
			domain = take(host, watch->domains[i]);
			domain->state = STATE(ABSENT);
		}
		domain->vm = watch->domains[i]->vm;
		domain->strange = false;
	}
	for (size_t i = 0; i < DOMAINS; i++)
		if (host->domains[i].vm)
			send_domain(host, &host->domains[i], waiting->id);
	send_facts(host, watch);
	done.watch = waiting->id;
	news.body_case = WIRE__AGENT_NEWS__BODY_INVENTORY;
	news.inventory = &done;
	world_news(host->world, host->node, &news);
	answer(host, waiting, CODE(OK), "");
}

static void send_live(struct host *host, const struct domain_here *domain)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__DomainNews body;
	Wire__DomainRef ref;

	fill(domain, &ref, &body);
	images_describe(&body.live, &body.live_xml);
	news.body_case = WIRE__AGENT_NEWS__BODY_DOMAIN;
	news.domain = &body;
	world_news(host->world, host->node, &news);
	wire_free(body.live);
	free(body.live_xml);
}

void host_tell_live(struct host *host, uint64_t vm)
{
	send_live(host, find(host, vm));
}

static void start_on_images(struct host *host, struct waiting *waiting, struct domain_here *domain)
{
	const Wire__DomStart *start = waiting->request->start;
	const char *text;
	Wire__AgentReply__Code code = images_start(start, &text);

	domain->state = STATE(ABSENT);
	if (code == CODE(OK)) {
		become(host, domain, start->paused ? STATE(PAUSED) : STATE(RUNNING),
		       start->paused ? "user" : "");
		send_live(host, domain);
	}
	answer(host, waiting, code, text);
}

static void do_snapshot(struct host *host, struct waiting *waiting)
{
	struct domain_here *domain = find(host, waiting->request->domain->vm);
	bool was_paused = domain && domain->state == STATE(PAUSED), paused = was_paused, is_over;
	Wire__AgentReply__Code code;

	if (!exists(domain) || waiting->request->domain->generation < domain->generation) {
		answer(host, waiting, CODE(ABSENT), "it has ended");
		return;
	}
	is_over = images_work(waiting->request, &paused, &code);
	if (paused != was_paused)
		become(host, domain, paused ? STATE(PAUSED) : STATE(RUNNING), paused ? "user" : "");
	if (!is_over)
		return;
	send_live(host, domain);
	answer(host, waiting, code, "");
}

static Wire__AgentReply__Code failure_code(const char *why)
{
	return why && strncmp(why, "unfit", strlen("unfit")) == 0 ? CODE(UNFIT) : CODE(FAILED);
}

static void do_start(struct host *host, struct waiting *waiting)
{
	struct domain_here *domain = take(host, waiting->request->domain);

	keep_ask(host, HOST_START, waiting->request);
	if (failure_for(host, HOST_START, domain->vm)) {
		domain->state = STATE(ABSENT);
		answer(host, waiting, failure_code(host->fails[HOST_START]),
		       host->fails[HOST_START]);
		return;
	}
	if (strcmp(domain->name, COPIES_VM) == 0 && !(copies_nodes() >> (host->node - 1) & 1)) {
		domain->state = STATE(ABSENT);
		answer(host, waiting, CODE(FAILED), "its disk is missing");
		return;
	}
	if (strcmp(domain->name, IMAGES_VM) == 0) {
		start_on_images(host, waiting, domain);
		return;
	}
	tell(host, "%s starts", domain->name);
	domain->on_lun = waiting->request->start->n_disks &&
			 strstr(waiting->request->start->disks[0]->source, WORLD_LUN);
	become(host, domain, STATE(RUNNING), "");
	answer(host, waiting, CODE(OK), "");
}

static void do_end(struct host *host, struct waiting *waiting, const char *how)
{
	struct domain_here *domain = find(host, waiting->request->domain->vm);

	if (exists(domain)) {
		tell(host, "%s %s", domain->name, how);
		end(host, domain, WIRE__VM_REPORT__CAUSE__KILLED);
	}
	answer(host, waiting, CODE(OK), "");
}

static void do_set(struct host *host, struct waiting *waiting, Wire__DomainNews__State state,
		   const char *how)
{
	struct domain_here *domain = find(host, waiting->request->domain->vm);

	if (!exists(domain)) {
		answer(host, waiting, CODE(FAILED), "no such domain");
		return;
	}
	tell(host, "%s %s", domain->name, how);
	become(host, domain, state, state == STATE(PAUSED) ? "user" : "");
	answer(host, waiting, CODE(OK), "");
}

static void do_resume(struct host *host, struct waiting *waiting)
{
	const struct domain_here *domain = find(host, waiting->request->domain->vm);

	if (!exists(domain) || !domain->full) {
		do_set(host, waiting, STATE(RUNNING), "runs");
		return;
	}
	tell(host, "%s tried", domain->name);
	answer(host, waiting, CODE(FAILED), "its disk stopped it again");
}

/* Why it fails begins with that word: only a while after it has begun. */
static bool is_hopeless(const struct host *host)
{
	const char *why = host->fails[HOST_MOVE];

	return why && strncmp(why, "hopeless", strlen("hopeless")) == 0;
}

/* "hopeless below 5000 ms": it is not, if it may pause for so long. */
static bool may_pause(const struct host *host, const struct waiting *waiting)
{
	unsigned ms;

	return is_hopeless(host) &&
	       sscanf(host->fails[HOST_MOVE], "hopeless below %u ms", &ms) == 1 &&
	       waiting->request->migrate->max_blackout_ms >= ms;
}

static bool move_fails(const struct host *host, const struct waiting *waiting)
{
	if (may_pause(host, waiting))
		return false;
	return waiting->step == 2 || (host->fails[HOST_MOVE] &&
				      (!is_hopeless(host) || waiting->step == 1));
}

static bool is_walled(const struct host *host)
{
	return host->fails[HOST_ARRIVAL] && strcmp(host->fails[HOST_ARRIVAL], "firewall") == 0;
}

/* Switch, then complete. The source stays, as if libvirt's confirmation were lost. */
static void do_postcopy(struct host *host, struct waiting *waiting, struct domain_here *domain,
			struct host *to)
{
	struct domain_here *there = take(to, waiting->request->domain);
	bool has_left = domain->state == STATE(PAUSED);

	if (!to->agent || !is_hopeless(host)) {
		answer(host, waiting, has_left ? CODE(FAILED) : CODE(RAN_ON), "cannot connect");
	} else if (!has_left) {
		waiting->step = 1;
		there->on_lun = domain->on_lun;
		tell(host, "%s switches to n%u", domain->name, to->node);
		become(host, domain, STATE(PAUSED), "postcopy");
		become(to, there, STATE(RUNNING), "postcopy");
	} else if (!exists(there)) {
		answer(host, waiting, CODE(HOPELESS), "it is lost there");
	} else if (waiting->step++) {
		become(to, there, STATE(RUNNING), "");
		answer(host, waiting, CODE(FAILED), "no confirmation");
	}
}

/* Begin, copy, complete: the source stays frozen until it is handed over. */
static void do_migrate(struct host *host, struct waiting *waiting)
{
	struct domain_here *domain = find(host, waiting->request->domain->vm);
	struct host *to = destination(host, waiting->request->migrate->data_uri);
	struct domain_here *there;

	if (!exists(domain)) {
		answer(host, waiting, waiting->step >= 2 ? CODE(OK) : CODE(FAILED), "gone");
		return;
	}
	if (to && waiting->request->migrate->postcopy) {
		do_postcopy(host, waiting, domain, to);
		return;
	}
	if (!to || !to->agent || failure_for(to, HOST_ARRIVAL, domain->vm) ||
	    move_fails(host, waiting)) {
		there = to ? find(to, domain->vm) : NULL;
		if (exists(there) && there->state == STATE(INCOMING))
			end(to, there, WIRE__VM_REPORT__CAUSE__INCOMING_LOST);
		answer(host, waiting,
		       to && is_walled(to) ? CODE(UNREACHED)
		       : is_hopeless(host) ? CODE(HOPELESS)
					   : failure_code(host->fails[HOST_MOVE]),
		       host->fails[HOST_MOVE] ? host->fails[HOST_MOVE] : "cannot connect");
		return;
	}
	there = take(to, waiting->request->domain);
	there->from = host->node;
	there->on_lun = domain->on_lun;
	if (waiting->step == 0) {
		waiting->step = 1;
		tell(host, "%s copies to n%u", domain->name, to->node);
		become(to, there, STATE(INCOMING), "");
	} else if (waiting->step == 1) {
		waiting->step = 2;
		if (waiting->request->migrate->carry)
			copies_mirror(host->node, to->node);
		become(host, domain, STATE(PAUSED), "postmigrate");
		become(to, there, STATE(COMPLETE), "migration");
		/* It ends the source itself, and nobody hears why. */
		if (host->closed)
			end(host, domain, WIRE__VM_REPORT__CAUSE__HANDED_OVER);
	}
}

static void cancel_save(struct host *host, struct domain_here *domain)
{
	if (!exists(domain) || !domain->saving[0])
		return;
	world_image_drop(host->world, domain->saving);
	domain->saving[0] = '\0';
}

static void do_cancel(struct host *host, struct waiting *waiting)
{
	struct domain_here *domain = find(host, waiting->request->domain->vm);

	if (exists(domain) && domain->reason && strcmp(domain->reason, "postcopy") == 0) {
		tell(host, "%s cannot be called back", domain->name);
		answer(host, waiting, CODE(OK), "");
		return;
	}
	cancel_save(host, domain);
	for (size_t i = 0; i < ASKS; i++) {
		struct waiting *other = &host->asks[i];

		if (other->id && other->request->body_case == WIRE__AGENT_REQUEST__BODY_SAVE &&
		    other->request->domain->vm == waiting->request->domain->vm && host->holds_saves)
			answer(host, other, CODE(CANCELLED), "cancelled");
		if (other->id && other->request->body_case == WIRE__AGENT_REQUEST__BODY_MIGRATE &&
		    other->request->domain->vm == waiting->request->domain->vm && other->step < 2) {
			struct host *to = destination(host, other->request->migrate->data_uri);
			struct domain_here *there =
				to ? find(to, other->request->domain->vm) : NULL;

			if (exists(there))
				end(to, there, WIRE__VM_REPORT__CAUSE__INCOMING_LOST);
			answer(host, other, CODE(CANCELLED), "cancelled");
			break;
		}
	}
	answer(host, waiting, exists(domain) ? CODE(OK) : CODE(ABSENT), "");
}

static void do_drop_arrival(struct host *host, struct waiting *waiting)
{
	struct domain_here *domain = find(host, waiting->request->domain->vm);

	if (exists(domain) && domain->state != STATE(INCOMING))
		answer(host, waiting, CODE(STILL_RUNS), "");
	else
		do_end(host, waiting, "dropped");
}

static void do_hand_over(struct host *host, struct waiting *waiting)
{
	struct domain_here *domain = find(host, waiting->request->domain->vm);

	if (exists(domain) && (domain->state == STATE(RUNNING) || host->fails[HOST_HAND_OVER])) {
		answer(host, waiting, CODE(RAN_ON), host->fails[HOST_HAND_OVER] ?: "it runs");
		return;
	}
	if (!exists(domain)) {
		/* Only its log tells as long as it is away. */
		answer(host, waiting, host->closed ? CODE(OK) : CODE(ABSENT),
		       "the source was gone already");
		return;
	}
	if (host->closed) {
		answer(host, waiting, CODE(FAILED), "libvirtd does not answer");
		return;
	}
	tell(host, "%s handed over", domain->name);
	end(host, domain, WIRE__VM_REPORT__CAUSE__HANDED_OVER);
	answer(host, waiting, CODE(OK), "");
}

static void do_save(struct host *host, struct waiting *waiting)
{
	struct domain_here *domain = find(host, waiting->request->domain->vm);
	const char *path = waiting->request->save->path;

	if (exists(domain) && (host->slow_saves || domain->saving[0])) {
		snprintf(domain->saving, sizeof(domain->saving), "%s", path);
		world_image_put(host->world, path);
	}
	if (host->fails[HOST_SAVE]) {
		answer(host, waiting, CODE(FAILED), host->fails[HOST_SAVE]);
		return;
	}
	if (exists(domain) && domain->saving[0]) {
		answer(host, waiting, CODE(TIMEOUT), "no result by its deadline");
		return;
	}
	if (exists(domain)) {
		world_image_put(host->world, path);
		tell(host, "%s saved", domain->name);
		end(host, domain, WIRE__VM_REPORT__CAUSE__KILLED);
	}
	answer(host, waiting, world_image_has(host->world, path) ? CODE(OK) : CODE(ABSENT), "");
}

static void do_drop(struct host *host, struct waiting *waiting)
{
	bool removed;

	if (host->fails[HOST_DROP]) {
		answer(host, waiting, CODE(FAILED), host->fails[HOST_DROP]);
		return;
	}
	removed = !host->no_volume &&
		  world_image_drop(host->world, waiting->request->drop_image->path);
	answer(host, waiting, removed ? CODE(OK) : CODE(ABSENT), "");
}

static void do_restore(struct host *host, struct waiting *waiting)
{
	struct domain_here *domain = take(host, waiting->request->domain);
	const char *why = host->fails[HOST_RESTORE];

	if (!why && (host->no_volume ||
		     !world_image_has(host->world, waiting->request->restore->path)))
		why = "the image is missing";
	if (why) {
		domain->state = STATE(ABSENT);
		answer(host, waiting, CODE(FAILED), why);
		return;
	}
	tell(host, "%s restored", domain->name);
	become(host, domain, STATE(PAUSED), "restored");
	answer(host, waiting, CODE(OK), "");
}

static void do_ready(struct host *host, struct waiting *waiting)
{
	const char *name = waiting->request->domain->name;
	bool answers = !host->unready || strcmp(host->unready, name) != 0;

	answer(host, waiting, answers ? CODE(OK) : CODE(FAILED), answers ? "" : "no answer");
}

/* What is so already is done without a word. */
static void do_change(struct host *host, struct waiting *waiting)
{
	struct domain_here *domain = find(host, waiting->request->domain->vm);
	const Wire__DomChange *change = waiting->request->change;

	if (!exists(domain)) {
		answer(host, waiting, CODE(ABSENT), "it does not run");
		return;
	}
	if (host->fails[HOST_CHANGE]) {
		answer(host, waiting, CODE(FAILED), host->fails[HOST_CHANGE]);
		return;
	}
	if (strcmp(domain->device, change->device) != 0)
		tell(host, "%s gets %s", domain->name, change->device);
	snprintf(domain->device, sizeof(domain->device), "%s", change->device);
	answer(host, waiting, CODE(OK), "");
}

/* ---------------------------------------------------------------- the volume on a LUN */

/* What is cut off from its disk ends. */
static void evict(struct host *host)
{
	for (size_t i = 0; i < DOMAINS; i++) {
		struct domain_here *domain = &host->domains[i];

		if (!domain->vm || !exists(domain) || !domain->on_lun)
			continue;
		tell(host, "%s is evicted", domain->name);
		end(host, domain, WIRE__VM_REPORT__CAUSE__CRASHED);
	}
}

/* The LUN names a cluster: who made it, or took it over since. */
static bool is_ours(const struct host *host, const Wire__VolumeOrder *order)
{
	return strcmp(world_lun_cluster(host->world, NULL), order->cluster) == 0;
}

static Wire__VolumeMember__Access access_of(const struct host *host, const Wire__VolumeOrder *order)
{
	if (order->key && !host->no_volume && !is_ours(host, order))
		return WIRE__VOLUME_MEMBER__ACCESS__ATTACHED;
	if (order->key && !host->no_volume && order->key == host->spent)
		return WIRE__VOLUME_MEMBER__ACCESS__FENCED;
	/* A larger file system than its device would break down here. */
	if (order->mount && order->key && host->lun_mib < order->volume->lun_mib)
		return WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS;
	if (order->mount && order->key) {
		assert(host->lun_mib >= world_volume_mib(host->world, 0));
		return host->no_volume ? WIRE__VOLUME_MEMBER__ACCESS__PAUSED
				       : WIRE__VOLUME_MEMBER__ACCESS__DIRECT;
	}
	if (host->no_volume)
		return WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS;
	return order->attach ? WIRE__VOLUME_MEMBER__ACCESS__ATTACHED
			     : WIRE__VOLUME_MEMBER__ACCESS__DETACHED;
}

/* As a LUN does: from now on it takes nothing from who had that key. */
static void cut(struct host *host, uint64_t key)
{
	struct host *victim = host->peers[reservation_key_node(key)];

	victim->spent = key;
	if (victim->key == key || reservation_key_is_older(victim->key, key))
		victim->key = 0;
}

/* Nobody of the cluster before can write any more. */
static void take_over(struct host *host)
{
	for (unsigned n = 1; n < PEERS; n++) {
		const struct host *peer = host->peers[n];

		if (peer && peer != host && peer->key &&
		    !reservation_key_is_ours(peer->key, host->order->cluster))
			cut(host, peer->key);
	}
	world_lun_cluster(host->world, host->order->cluster);
}

/* The owner opens a LUN. An export is opened by each node that mounts it. */
static bool tries_to_open(const Wire__VolumeOrder *order)
{
	return order->volume->wwid[0] ? order->volume->format == WIRE__VOLUME__FORMAT__EXISTING
				      : order->mount;
}

static void reach_lun(struct host *host)
{
	const Wire__VolumeOrder *order = host->order;

	if (host->no_volume)
		return;
	if (order->existing && (!tries_to_open(order) || host->signs_of_use) &&
	    !is_ours(host, order))
		return;
	if (order->key && !world_lun_cluster(host->world, NULL)[0])
		world_lun_cluster(host->world, order->cluster);
	if (order->own && order->volume->format == WIRE__VOLUME__FORMAT__TAKE_OVER)
		take_over(host);
	if (!is_ours(host, order))
		return;
	/* What was cut off with another cluster must not write with a right of this one. */
	if (host->spent && !reservation_key_is_ours(host->spent, order->cluster) && !host->key)
		evict(host);
	/* Marks of what was cut off are on the LUN, too: none of that is registered again. */
	host->key = order->key == host->spent ? 0 : order->key;
	for (size_t i = 0; i < order->n_cut; i++)
		cut(host, order->cut[i]);
}

bool host_writes(const struct host *host, uint64_t vm)
{
	for (size_t i = 0; i < DOMAINS; i++)
		if (host->domains[i].vm == vm && host->domains[i].on_lun)
			return host->key != 0;
	return true;
}

static bool has_lease(const struct host *host, uint64_t vm)
{
	for (size_t i = 0; i < host->leased_n; i++)
		if (host->leased[i] == vm)
			return true;
	return false;
}

/* The node that has it instead; 0: nobody. One that was cut off has none. */
static unsigned rival_of(const struct host *host, const Wire__Lease *lease)
{
	for (unsigned n = 1; n < PEERS && !host->rival; n++) {
		const struct host *peer = host->peers[n];

		if (peer && n != host->node && n != lease->from && peer->key &&
		    has_lease(peer, lease->vm))
			return n;
	}
	return host->rival;
}

/* Those of the order and no others, but for what somebody else has. */
static void take_leases(struct host *host)
{
	const Wire__VolumeOrder *order = host->order;

	if (host->no_volume)
		return;
	if (!is_ours(host, order))
		return;
	host->leased_n = 0;
	host->leased = mem_resize(host->leased, order->n_leases + 1, sizeof(*host->leased));
	for (size_t i = 0; i < order->n_leases; i++)
		if (!rival_of(host, order->leases[i]))
			host->leased[host->leased_n++] = order->leases[i]->vm;
}

/* Two owners at once, both of whom may write, would ruin what is on the LUN. */
static void begin_work(struct host *host)
{
	for (size_t i = 0; i < PEERS; i++) {
		const struct host *peer = host->peers[i];

		assert(!peer || peer == host || !(peer->works || peer->makes) || !peer->key);
	}
	host->works = true;
}

/* Returns whether one is not made to the end; ret: the others. */
static bool make_disks(const struct host *host, const Wire__VolumeOrder *order, uint64_t *ret,
		       size_t *ret_n)
{
	bool is_at_it = false;

	*ret_n = 0;
	for (size_t i = 0; i < order->n_make; i++)
		for (size_t k = 0; k < order->volume->n_disks; k++) {
			const Wire__VolumeDisk *disk = order->volume->disks[k];

			if (disk->id != order->make[i])
				continue;
			if (host->slow_mib && disk->size_mib >= host->slow_mib)
				is_at_it = true;
			else
				ret[(*ret_n)++] = disk->id;
		}
	return is_at_it;
}

/* An existing volume comes with two disks of a VM, and with one that was never finished. */
static void tell_existing(const struct host *host, Wire__VolumeNews *news)
{
	static Wire__VolumeDisk disks[3], *found[ARRAY_SIZE(disks)];
	static const char *const names[] = { "web1/vda.raw", "web1/vdb.raw", "" };
	const Wire__VolumeOrder *order = host->order;

	for (size_t i = 0; i < ARRAY_SIZE(disks); i++) {
		disks[i] = (Wire__VolumeDisk)WIRE__VOLUME_DISK__INIT;
		disks[i].id = 10 * (i + 1);
		disks[i].name = (char *)names[i];
		disks[i].size_mib = 100;
		found[i] = &disks[i];
	}
	news->found = found;
	news->n_found = order->volume->unlisted && news->grown ? ARRAY_SIZE(found) : 0;
	if (!order->existing || is_ours(host, order) || !order->attach)
		return;
	news->access = WIRE__VOLUME_MEMBER__ACCESS__ATTACHED;
	if (!tries_to_open(order) || !host->signs_of_use)
		return;
	if (!order->volume->wwid[0])
		news->access = WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS;
	news->faults |= VOLUME_REFUSED;
	news->reason = (char *)host->signs_of_use;
}

/* All can be had at once, and whoever is to be cut off is. */
static void tell_volume(struct host *host)
{
	const Wire__VolumeOrder *order = host->order;
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__VolumeNews volume = WIRE__VOLUME_NEWS__INIT;
	Wire__LeaseRival rival = WIRE__LEASE_RIVAL__INIT, *rivals = &rival;
	uint64_t made[WIRE_LIST_MAX];

	if (!order || !order->volume->driver[0])
		return;
	volume.volume = order->volume->id;
	volume.order = order->number;
	volume.key = is_ours(host, order) ? order->key : 0;
	volume.owned = order->own;
	volume.epoch = order->volume->epoch;
	volume.n_cut = host->no_volume ? 0 : order->n_cut;
	volume.cut = order->cut;
	if (!is_ours(host, order))
		volume.owned = volume.n_cut = 0;
	volume.access = access_of(host, order);
	if (volume.access == WIRE__VOLUME_MEMBER__ACCESS__DIRECT && host->key &&
	    (order->fill || order->n_make))
		begin_work(host);
	host->works &= host->slow_work;
	volume.works = host->works;
	if (volume.access == WIRE__VOLUME_MEMBER__ACCESS__DIRECT && order->fill && !host->works) {
		world_volume_mib(host->world, host->lun_mib);
		volume.grown = order->volume->grow;
	}
	for (size_t i = 0; i < order->volume->n_disks; i++)
		volume.keeps |= host->keeps && order->volume->disks[i]->state ==
						       WIRE__VOLUME_DISK__STATE__GOING;
	volume.made = made;
	host->makes = volume.access == WIRE__VOLUME_MEMBER__ACCESS__DIRECT && host->key &&
		      !host->works && make_disks(host, order, made, &volume.n_made);
	volume.works |= host->makes;
	volume.write_us = volume.access == WIRE__VOLUME_MEMBER__ACCESS__DIRECT && !host->complaint;
	volume.lun_mib = host->lun_mib;
	volume.reason = (char *)(host->complaint ? host->complaint : "");
	volume.asked = order->volume->grow;
	volume.size_mib = world_volume_mib(host->world, 0);
	volume.free_mib = volume.size_mib / 10 * 9;
	volume.faults = host->no_volume ? VOLUME_NO_PATH : 0;
	tell_existing(host, &volume);
	volume.tried = order->volume->trial ? order->volume->trial->number : 0;
	volume.trial_reason = (char *)(host->portal_fault ? host->portal_fault : "");
	if (host->withdrawn) {
		volume.access = WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS;
		volume.faults |= VOLUME_WITHDRAWN;
	}
	if (host->keeps_locks && order->evict) {
		volume.access = WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS;
		volume.faults |= VOLUME_KEEPS_LOCKS;
	}
	volume.leases = mem_new_array(uint64_t, order->n_leases);
	volume.settled = !host->no_volume;
	volume.beating = host->no_volume ? 0 : host->pulse;
	for (size_t i = 0; i < order->n_leases; i++)
		if (volume.key && has_lease(host, order->leases[i]->vm)) {
			volume.leases[volume.n_leases++] = order->leases[i]->vm;
		} else if (rival_of(host, order->leases[i])) {
			rival.vm = order->leases[i]->vm;
			rival.node = rival_of(host, order->leases[i]);
		}
	volume.n_rivals = rival.vm != 0;
	volume.rivals = &rivals;
	news.body_case = WIRE__AGENT_NEWS__BODY_VOLUME;
	news.volume = &volume;
	world_news(host->world, host->node, &news);
	free(volume.leases);
}

/* Others ask again and again for what they lack. */
static void let_others_try(struct host *host)
{
	for (unsigned n = 1; n < PEERS; n++) {
		struct host *peer = host->peers[n];

		if (!peer || peer == host || !peer->order ||
		    peer->leased_n == peer->order->n_leases)
			continue;
		take_leases(peer);
		tell_volume(peer);
	}
}

void host_lose_volume(struct host *host, bool yes)
{
	host->no_volume = yes;
	if (host->order) {
		reach_lun(host);
		take_leases(host);
	}
	tell_volume(host);
	let_others_try(host);
}

void host_refuse(struct host *host)
{
	cut(host, host->key);
	tell_volume(host);
}

void host_keep_locks(struct host *host, bool yes)
{
	host->keeps_locks = yes;
	tell_volume(host);
}

void host_withdraw(struct host *host)
{
	host->withdrawn = true;
	tell_volume(host);
}

void host_work_slowly(struct host *host, bool yes)
{
	host->slow_work = yes;
	tell_volume(host);
}

void host_make_slowly(struct host *host, uint64_t mib)
{
	host->slow_mib = mib;
	tell_volume(host);
}

void host_keep_disks(struct host *host, bool yes)
{
	host->keeps = yes;
	tell_volume(host);
}

void host_fail_portals(struct host *host, const char *why)
{
	host->portal_fault = why;
}

void host_see_use(struct host *host, const char *why)
{
	host->signs_of_use = why;
}

void host_complain(struct host *host, const char *text)
{
	host->complaint = text;
	tell_volume(host);
}

void host_see_lun(struct host *host, uint64_t mib)
{
	host->lun_mib = mib;
	tell_volume(host);
}

void host_pulse(struct host *host, uint64_t nodes)
{
	host->pulse = nodes;
	tell_volume(host);
}

void host_rival(struct host *host, unsigned node)
{
	host->rival = node;
}

static enum witness_result run_race(struct host *host, const Wire__VolumeOrder *order)
{
	struct witness_race race = { (enum witness_mode)order->race->mode, order->race->rival,
				     order->race->claim, order->race->since };
	struct host *rival = host->peers[race.rival];

	while (!host->no_volume && race.step != WITNESS_END) {
		witness_race_next(&race, &(struct witness_sight){ rival->claim,
								  host->spent == order->key,
								  host->key, host->key, true });
		if (race.step == WITNESS_REGISTER)
			host->key = order->key;
		else if (race.step == WITNESS_TAKE)
			rival->key = 0;
		else if (race.step == WITNESS_CLAIM)
			host->claim = race.claim;
	}
	return race.result;
}

static void do_race(struct host *host, const Wire__VolumeOrder *order)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__VolumeNews volume = WIRE__VOLUME_NEWS__INIT;
	Wire__WitnessRace race = *order->race;

	if (!race.number)
		return;
	race.result = (Wire__WitnessRace__Result)run_race(host, order);
	volume.race = &race;
	volume.reason = (char *)"no path";
	news.body_case = WIRE__AGENT_NEWS__BODY_VOLUME;
	news.volume = &volume;
	world_news(host->world, host->node, &news);
}

static void do_volume(struct host *host, struct waiting *waiting)
{
	if (waiting->request->volume->race) {
		do_race(host, waiting->request->volume);
		answer(host, waiting, CODE(OK), "");
		return;
	}
	wire_free(host->order);
	host->order = wire_dup(&waiting->request->volume->base);
	if (host->order->evict)
		evict(host);
	reach_lun(host);
	take_leases(host);
	tell_volume(host);
	let_others_try(host);
	answer(host, waiting, CODE(OK), "");
}

static void act_on(struct host *host, struct waiting *waiting)
{
	struct domain_here *domain =
		waiting->request->domain ? find(host, waiting->request->domain->vm) : NULL;

	if (domain)
		domain->outside = domain->strange = false;
	switch (waiting->request->body_case) {
	case WIRE__AGENT_REQUEST__BODY_WATCH:
		do_watch(host, waiting);
		break;
	case WIRE__AGENT_REQUEST__BODY_START:
		do_start(host, waiting);
		break;
	case WIRE__AGENT_REQUEST__BODY_STOP:
		if (host->fails[HOST_STOP] && waiting->request->stop->patient)
			answer(host, waiting, CODE(STILL_RUNS), host->fails[HOST_STOP]);
		else
			do_end(host, waiting, "shut down");
		break;
	case WIRE__AGENT_REQUEST__BODY_KILL:
		do_end(host, waiting, "killed");
		break;
	case WIRE__AGENT_REQUEST__BODY_DROP_ARRIVAL:
		do_drop_arrival(host, waiting);
		break;
	case WIRE__AGENT_REQUEST__BODY_PAUSE:
		do_set(host, waiting, STATE(PAUSED), "paused");
		break;
	case WIRE__AGENT_REQUEST__BODY_RESUME:
		do_resume(host, waiting);
		break;
	case WIRE__AGENT_REQUEST__BODY_CHANGE:
		do_change(host, waiting);
		break;
	case WIRE__AGENT_REQUEST__BODY_SNAPSHOT:
		do_snapshot(host, waiting);
		break;
	case WIRE__AGENT_REQUEST__BODY_CARRY:
		answer(host, waiting, CODE(OK), "");
		break;
	case WIRE__AGENT_REQUEST__BODY_MIGRATE:
		keep_ask(host, HOST_MOVE, waiting->request);
		do_migrate(host, waiting);
		break;
	case WIRE__AGENT_REQUEST__BODY_CANCEL:
		do_cancel(host, waiting);
		break;
	case WIRE__AGENT_REQUEST__BODY_HAND_OVER:
		do_hand_over(host, waiting);
		break;
	case WIRE__AGENT_REQUEST__BODY_SAVE:
		keep_ask(host, HOST_SAVE, waiting->request);
		do_save(host, waiting);
		break;
	case WIRE__AGENT_REQUEST__BODY_RESTORE:
		images_restore(waiting->request->restore);
		do_restore(host, waiting);
		break;
	case WIRE__AGENT_REQUEST__BODY_CHECK:
		answer(host, waiting,
		       host->fails[HOST_CHECK] ? failure_code(host->fails[HOST_CHECK]) : CODE(OK),
		       host->fails[HOST_CHECK] ? host->fails[HOST_CHECK] : "");
		break;
	case WIRE__AGENT_REQUEST__BODY_DROP_IMAGE:
		do_drop(host, waiting);
		break;
	case WIRE__AGENT_REQUEST__BODY_READY:
		do_ready(host, waiting);
		break;
	case WIRE__AGENT_REQUEST__BODY_VOLUME:
		do_volume(host, waiting);
		break;
	default:
		answer(host, waiting, CODE(OK), "");
		break;
	}
}

/* What a libvirtd that ends still does, and what needs none. */
static bool can_act_closed(const struct host *host, const struct waiting *waiting)
{
	const Wire__AgentRequest *request = waiting->request;

	if (is_of_volume(waiting))
		return true;
	if (!host->agent || host->hung)
		return false;
	return request->body_case == WIRE__AGENT_REQUEST__BODY_HAND_OVER ||
	       (request->body_case == WIRE__AGENT_REQUEST__BODY_MIGRATE && waiting->step == 1 &&
		!host->slow_copies);
}

static bool waits_for_locks(const struct host *host, const Wire__AgentRequest *request)
{
	if (request->body_case != WIRE__AGENT_REQUEST__BODY_START || !request->start->n_disks ||
	    !strstr(request->start->disks[0]->source, WORLD_LUN))
		return false;
	for (unsigned n = 1; n < PEERS; n++)
		if (host->peers[n] && host->peers[n]->keeps_locks && host->peers[n]->no_volume)
			return true;
	return false;
}

/* A migration that is complete waits for the hand-over, a slow one before; all else can go on. */
static bool can_act(struct host *host, const struct waiting *waiting)
{
	struct host *to;

	if (!waiting->id || (host->is_stalled && !is_of_volume(waiting)))
		return false;
	if (host->held_kind && waiting->request->body_case == host->held_kind)
		return false;
	if (!host->agent || host->closed)
		return can_act_closed(host, waiting);
	if (waits_for_locks(host, waiting->request))
		return false;
	if (waiting->request->body_case == WIRE__AGENT_REQUEST__BODY_SAVE)
		return !host->holds_saves;
	if (waiting->request->body_case != WIRE__AGENT_REQUEST__BODY_MIGRATE || waiting->step < 1)
		return true;
	if (waiting->step == 1)
		return !host->slow_copies;
	to = destination(host, waiting->request->migrate->data_uri);
	return !exists(find(host, waiting->request->domain->vm)) || !to ||
	       !exists(find(to, waiting->request->domain->vm));
}

bool host_act(struct host *host)
{
	for (size_t i = 0; i < ASKS; i++)
		if (can_act(host, &host->asks[i])) {
			act_on(host, &host->asks[i]);
			return true;
		}
	return false;
}
