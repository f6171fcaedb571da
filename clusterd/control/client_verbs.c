/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs that are neither questions nor changes: logins, sessions, backups, job reports. */
#include "clusterd/control/private.h"

#include <errno.h>
#include <inttypes.h>

#include "api/json_field.h"
#include "base/text.h"
#include "clusterd/core/job/job.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/log.h"
#include "clusterd/secrets.h"
#include "clusterd/store/backup.h"
#include "messages/access.h"
#include "messages/cluster.h"
#include "messages/outside.h"
#include "messages/vm.h"
#include "process/clock.h"

/* ---------------------------------------------------------------- logins */

static void tell_role(struct client *client, const json_t *request)
{
	const char *owner_of = client->access.owner_of;

	control_client_send(client, json_pack("{s:s,s:s,s:o,s:s*}",
		"user", client->peer.name, "role", role_word(control_client_role(client)),
		"grants", control_grants_held(client->operator, &client->access),
		"owner_of", *owner_of ? owner_of : NULL), true);
}

static void tell_alive(struct client *client, const json_t *request)
{
	control_client_send(client, json_pack("{s:b}", "open", client->operator->open), true);
}

/* A relay asks so before a command that acts by itself. */
static void check_role(struct client *client, const json_t *request)
{
	struct access_need need = { .role = role_named(field_text(request, "needs")),
				    .right = vm_right_named(field_text(request, "right")) };
	char what[WIRE_NAME_MAX + 1];

	snprintf(what, sizeof(what), "%s", field_text(request, "for"));
	for (char *blank; (blank = strchr(what, ' '));)
		*blank = '-';
	need.verb = text_valid_name(what, WIRE_NAME_MAX) ? what : "run";
	need.vm = need.right ? json_string_value(json_object_get(request, "name")) : NULL;
	if (!need.role && json_object_get(request, "needs"))
		control_client_refuse(client, "bad-request", MSG_REQUEST_KEY_INVALID, "needs");
	else if (!need.role || control_client_meets(client, &need))
		tell_role(client, request);
}

/* After a refusal the connection has no rights at all, so a careless gate lends none of its own. */
static bool take_key(struct client *client, const json_t *request)
{
	struct access *access = &client->access;
	const Wire__ApiKey *key;

	api_key_sum(field_text(request, "key"), access->key);
	key = access_find_key(core_state(client->operator->core), access->key, clock_wall_ms());
	if (key && (client->peer.trusted || access->is_gate) &&
	    access_key_admits(key, field_text(request, "from")))
		snprintf(client->peer.name, sizeof(client->peer.name), "key %s", key->name);
	else
		snprintf(access->key, sizeof(access->key), "refused");
	return control_client_may(client, "login", ROLE_READER);
}

/* A relay that root runs for a reader must not take root's places. False: there is no other. */
static bool leave_trusted_place(struct client *client)
{
	if (client->pool)
		return true;
	if (client->operator->untrusted_n >= CONTROL_UNTRUSTED_MAX)
		return false;
	client->pool = &client->operator->untrusted_n;
	++*client->pool;
	return true;
}

static void log_in(struct client *client, const json_t *request)
{
	const char *user = field_text(request, "for"), *owner_of = field_text(request, "owner_of");
	enum role limit = role_named(field_text(request, "role"));

	if (client->access.has_logged_in) {
		control_client_refuse(client, "denied", MSG_LOGIN_TWICE);
	} else if (!limit && json_object_get(request, "role")) {
		control_client_refuse(client, "bad-request", MSG_REQUEST_KEY_INVALID, "role");
	} else if (*user && !control_client_is_root(client, "login")) {
		return;
	} else if (*user && (!wire_text_ok(user, strlen(user), false) ||
			     text_copy(client->peer.name, sizeof(client->peer.name), user) < 0)) {
		control_client_refuse(client, "bad-request", MSG_REQUEST_KEY_INVALID, "for");
	} else if (json_object_get(request, "owner_of") &&
		   (!*user || strlen(owner_of) != ACCESS_UUID_SIZE - 1)) {
		control_client_refuse(client, "bad-request", MSG_REQUEST_KEY_INVALID, "owner_of");
	} else if ((*owner_of || (limit && limit < ROLE_ADMINISTRATOR)) &&
		   !leave_trusted_place(client)) {
		control_client_refuse(client, "limit", MSG_REQUEST_MANY_CLIENTS);
	} else {
		client->access.has_logged_in = true;
		client->access.limit = limit;
		text_copy(client->access.owner_of, sizeof(client->access.owner_of), owner_of);
		if (!json_object_get(request, "key") || take_key(client, request))
			tell_role(client, request);
	}
}

/* ---------------------------------------------------------------- sessions and secrets */

/* Returns the number of the session; 0: the request has been refused. */
static uint64_t open_session(struct client *client, const char *kind, const char *what)
{
	const struct session_order order = { kind, client->peer.name, what,
					     control_client_role(client) < ROLE_OPERATOR ||
						     strcmp(kind, "own") == 0 };
	uint64_t number = 0;
	int r = helpers_open_session(client->operator->helpers, &order, &client->unsent_fd,
				     &number);

	if (r == -EUSERS)
		control_client_refuse(client, "limit", MSG_SESSION_TOO_MANY,
				      strcmp(kind, "read") == 0 ? HELPERS_READERS_MAX
				      : order.is_scoped		? HELPERS_SCOPED_MAX
								: HELPERS_SESSIONS_MAX);
	else if (r == -EDQUOT)
		control_client_refuse(client, "limit", MSG_ACCESS_TOO_MANY_SESSIONS, order.user,
				      HELPERS_OF_ONE_MAX);
	else if (r < 0)
		control_client_refuse(client, "not-ready", MSG_SESSION_FAILED, strerror(-r));
	else
		control_client_send(client, json_object(), true);
	return number;
}

/* NULL: the request has been refused. */
static const Wire__Vm *find_vm(struct client *client, const json_t *request)
{
	const char *name = field_text(request, "name");
	const Wire__Vm *vm = state_vm_named(core_state(client->operator->core), name);

	if (!vm)
		control_client_refuse(client, "no-such", MSG_VM_NO_SUCH,
				      text_valid_name(name, WIRE_NAME_MAX) ? name : "");
	return vm;
}

static void open_guest(struct client *client, const json_t *request)
{
	const char *kind = field_text(request, "do");
	const Wire__Vm *vm = find_vm(client, request);
	uint64_t session;

	if (!vm)
		return;
	if (strcmp(kind, "picture") != 0)
		log_notice("%s vm=%s user=\"%s\"", kind, vm->name, client->peer.name);
	session = open_session(client, field_true(request, "force") ? "console-force" : kind,
			       vm->name);
	if (session)
		control_viewer_add(client, vm, session);
}

static void open_root_for_owner(struct client *client, const json_t *request)
{
	const Wire__Vm *vm = find_vm(client, request);

	if (vm)
		open_session(client, "own", vm->uuid);
}

static void open_root(struct client *client, const json_t *request)
{
	open_session(client, "run", "-");
}

static void open_root_reader(struct client *client, const json_t *request)
{
	open_session(client, "read", "-");
}

static void tell_channel_secret(struct client *client, const json_t *request)
{
	const struct state *state = core_state(client->operator->core);
	const Wire__Channel *channel =
		outside_channel(state, outside_channel_place(state, field_text(request, "name")));
	_cleanup_(secrets_freep) struct secrets *seal = NULL;
	char name[SEAL_NAME_SIZE], why[REFUSAL_SIZE];
	uint8_t *clear = NULL;
	size_t size = 0;

	if (!control_client_is_root(client, "channel-secret"))
		return;
	if (!channel) {
		control_client_refuse(client, "no-such", MSG_CHANNEL_NO_SUCH, "");
		return;
	}
	secrets_name_channel(channel->name, name);
	if (channel->secret.len &&
	    (secrets_load(client->operator->config.secret_key, &seal, why, sizeof(why)) < 0 ||
	     secrets_open(seal, name, channel->secret.data, channel->secret.len, &clear, &size)))
		control_client_refuse(client, "not-ready", MSG_CHANNEL_SECRET_CLOSED,
				      channel->name);
	else
		control_client_send(client, json_pack("{s:s%}", "secret",
						      clear ? (char *)clear : "", size), true);
	secrets_wipe(clear, size);
}

/* ---------------------------------------------------------------- backup */

static void begin_backup(struct client *client, const json_t *request)
{
	struct control *operator= client->operator;

	if (!state_cluster(core_state(operator->core)))
		control_client_refuse(client, "not-ready", MSG_BACKUP_NO_CLUSTER);
	else if (!operator->store || store_backup_begin(operator->store) < 0)
		control_client_refuse(client, "busy", MSG_BACKUP_BUSY);
	else {
		log_info("backup started user=%s", client->peer.name);
		control_client_set_state(client, COPYING);
		control_client_listen(client);
	}
}

static json_t *data_of_backup(const struct control *operator, const struct store_backup * copy)
{
	const struct state *state = core_state(operator->core);
	const Wire__Cluster *cluster = state_cluster(state);
	const Wire__Node *node = state_node(state, operator->node);
	json_t *data = json_object();

	json_object_set_new(data, "cluster", json_string(cluster ? cluster->name : ""));
	json_object_set_new(data, "uuid", json_string(cluster ? cluster->uuid : ""));
	json_object_set_new(data, "node", json_string(node ? node->name : ""));
	json_object_set_new(data, "index", json_integer((json_int_t)copy->index));
	json_object_set_new(data, "epoch", json_integer((json_int_t)copy->epoch));
	json_object_set_new(data, "time_ms", json_integer((json_int_t)clock_wall_ms()));
	json_object_set_new(data, "size", json_integer((json_int_t)copy->size));
	return data;
}

void control_client_backed_up(struct client *client)
{
	struct control *operator= client->operator;
	struct store_backup copy;
	char why[600];
	int error = store_backup_poll(operator->store, &copy, why, sizeof(why));

	if (error == -EAGAIN)
		return;
	if (error) {
		log_warning("backup failed reason=\"%s\"", why);
		control_client_refuse(client, "not-ready", MSG_BACKUP_FAILED, why);
		return;
	}
	log_info("backup created index=%" PRIu64 " size=%" PRIu64, copy.index, copy.size);
	client->unsent_fd = copy.fd;
	control_client_send(client, data_of_backup(operator, &copy), true);
}

/* ---------------------------------------------------------------- jobs */

/* Passes a job's progress on to all nodes, and tells its command what the records say. */
static void take_job_report(struct client *client, const json_t *request)
{
	struct control *operator= client->operator;
	const struct state *state = core_state(operator->core);
	const Wire__Operation *op = job_with_key(state, field_text(request, "key"));
	Wire__Progress progress = WIRE__PROGRESS__INIT;
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	struct event event = { .kind = EVENT_AGENT_NEWS, .news = &news };

	progress.step = (char *)field_text(request, "step");
	progress.done = (uint64_t)field_number(request, "done");
	progress.total = (uint64_t)field_number(request, "total");
	if (strlen(progress.step) >= JOB_STEP_SIZE ||
	    !wire_text_ok(progress.step, strlen(progress.step), false)) {
		control_client_refuse(client, "bad-request", MSG_REQUEST_KEY_INVALID, "step");
		return;
	}
	control_client_send(client,
			    json_pack("{s:b,s:b,s:s}", "can_record",
				      operator->open && feature_level(state) >= FEATURE_JOBS,
				      "running", job_is_running(op), "cancelled_by",
				      op ? op->job->cancelled_by : ""), true);
	if (!op)
		return;
	progress.operation = op->id;
	news.body_case = WIRE__AGENT_NEWS__BODY_PROGRESS;
	news.progress = &progress;
	operator->runtime->event(operator->runtime->context, &event);
}

/* ---------------------------------------------------------------- any of them */

static const struct own_verb {
	const char *name;
	enum role role;
	void (*serve)(struct client *client, const json_t *request);
	const char *keys[6];
	enum vm_right right;	/* for the VM in "name", in place of the role */
} verbs[] = {
	{ "whoami", ROLE_READER, check_role, { "needs", "for", "right", "name" } },
	{ "access", ROLE_READER, control_client_tell_access, { "uid", "gids", "key", "name" } },
	{ "alive", ROLE_NONE, tell_alive },
	{ "login", ROLE_NONE, log_in, { "role", "key", "from", "for", "owner_of" } },
	{ "screen", ROLE_OPERATOR, open_guest, { "name" }, VM_RIGHT_USE },
	{ "picture", ROLE_OPERATOR, open_guest, { "name" }, VM_RIGHT_USE },
	{ "console", ROLE_OPERATOR, open_guest, { "name", "force" }, VM_RIGHT_USE },
	{ "as-root", ROLE_ADMINISTRATOR, open_root },
	{ "as-owner", ROLE_ADMINISTRATOR, open_root_for_owner, { "name" }, VM_RIGHT_KEEP },
	{ "read-as-root", ROLE_READER, open_root_reader },
	{ "backup", ROLE_ADMINISTRATOR, begin_backup },
	{ "job-report", ROLE_ADMINISTRATOR, take_job_report, { "key", "step", "done", "total" } },
	{ "channel-secret", ROLE_ADMINISTRATOR, tell_channel_secret, { "name" } },
};

static const struct own_verb *own_verb_named(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (strcmp(verbs[i].name, name) == 0)
			return &verbs[i];
	return NULL;
}

bool control_client_knows_own(const char *verb)
{
	return own_verb_named(verb) != NULL;
}

void control_client_serve_own(struct client *client, const char *name, const json_t *request)
{
	const struct own_verb *verb = own_verb_named(name);
	const struct access_need need = { name, verb->role, verb->right,
					  field_text(request, "name") };
	const char *key;
	json_t *value;

	if (verb->right ? !control_client_meets(client, &need)
			: !control_client_may(client, name, verb->role))
		return;
	json_object_foreach((json_t *)request, key, value) {
		const char *const *known = verb->keys;

		while (*known && strcmp(*known, key) != 0)
			known++;
		if (*known || strcmp(key, "id") == 0 || strcmp(key, "do") == 0)
			continue;
		control_client_refuse(client, "bad-request", MSG_REQUEST_KEY_UNKNOWN, name, key);
		return;
	}
	verb->serve(client, request);
}
