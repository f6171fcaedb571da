/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/directory.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/argv.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/agent_process.h"
#include "clusterd/log.h"
#include "clusterd/unix_socket.h"
#include "process/clock.h"
#include "wire/grantee.h"
#include "wire/limits.h"
#include "wire/message.h"

enum { USERS_MAX = 256, WHO_SIZE = GRANTEE_NAME_MAX + 8, ANSWERS_MAX = 128 * 1024 };
enum { DEADLINE_MS = 20000, REFRESH_MS = 60000 };

struct grantee {
	char who[WHO_SIZE];
	bool is_remote;		/* only the agent can tell its id */
	bool is_new;		/* the agent has not been asked yet, or is being asked */
};

struct user {
	uid_t uid;		/* 0: the place is free */
	char name[GRANTEE_NAME_MAX + 1];
	uint64_t asked_ms;
	bool is_wanted;
};

struct directory {
	const struct runtime *runtime;
	const char *agent_dir;
	void (*on_news)(void *context);
	void *context;

	uint64_t changed;	/* as in the grants that the next three are for */
	struct grantee grantees[WIRE_GRANTS_MAX];
	long ids[WIRE_GRANTS_MAX];
	size_t n;
	size_t first;		/* the one after a name that has hung is asked for first */
	struct user users[USERS_MAX];
	size_t next_user;

	struct agent_process *agent;
	struct argv asked;
	int answers;
	bool hangs;		/* the last agent had to be killed, so nobody waits for the next */
	struct runtime_timer deadline, refresh, patience;
};

struct directory *directory_new(const struct runtime *runtime, const char *agent_dir,
				void (*on_news)(void *context), void *context)
{
	struct directory *directory = mem_new(struct directory);

	directory->runtime = runtime;
	directory->agent_dir = agent_dir;
	directory->on_news = on_news;
	directory->context = context;
	directory->answers = -1;
	return directory;
}

void directory_free(struct directory *directory)
{
	if (!directory)
		return;
	runtime_timer_stop(directory->runtime, &directory->deadline);
	runtime_timer_stop(directory->runtime, &directory->refresh);
	runtime_timer_stop(directory->runtime, &directory->patience);
	agent_process_leave(directory->agent);
	runtime_close_fd(&directory->answers);
	argv_free(&directory->asked);
	free(directory);
}

static struct user *user_with(const struct directory *directory, uid_t uid)
{
	for (size_t i = 0; uid && i < USERS_MAX; i++)
		if (directory->users[i].uid == uid)
			return (struct user *)&directory->users[i];
	return NULL;
}

/* ---------------------------------------------------------------- the agent */

/* answer is NULL if the lookup has failed, or was not made. What was known then stays. */
static void take_answer(struct directory *directory, const char *question, const char *answer)
{
	const char *uid = grantee_name(question, "uid:");
	struct user *user = uid ? user_with(directory, (uid_t)strtoul(uid, NULL, 10)) : NULL;
	uint64_t id;

	if (user)
		user->is_wanted = false;
	if (user && answer && wire_text_ok(answer, strlen(answer), false))
		text_copy(user->name, sizeof(user->name), answer);
	for (size_t i = 0; i < directory->n; i++) {
		struct grantee *grantee = &directory->grantees[i];

		if (!grantee->is_remote || strcmp(grantee->who, question) != 0)
			continue;
		grantee->is_new = false;
		if (answer)
			directory->ids[i] = text_parse_uint(answer, 0, UINT32_MAX - 1, &id) == 0
						    ? (long)id : LOCAL_GROUP_NONE;
	}
}

static void take_answers(struct directory *directory)
{
	_cleanup_(freep) char *text = mem_array(ANSWERS_MAX + 1, 1);
	const struct argv *asked = &directory->asked;
	char *line = text, *end;
	size_t next = 1;

	if (pread(directory->answers, text, ANSWERS_MAX, 0) < 0)
		text[0] = '\0';
	for (; (end = strchr(line, '\n')); line = end + 1, next++) {
		char *answer = line;

		*end = '\0';
		strsep(&answer, "\t");
		take_answer(directory, line, answer);
	}
	for (size_t i = 0; next < asked->count && i < directory->n; i++)
		if (strcmp(directory->grantees[i].who, asked->items[next]) == 0)
			directory->first = i + 1;
	for (; next < asked->count; next++)
		take_answer(directory, asked->items[next], NULL);
}

static void ask(struct directory *directory, bool for_all);

static void on_agent_dead(void *context, const char *how)
{
	struct directory *directory = context;

	directory->hangs = !directory->deadline.handle;
	runtime_timer_stop(directory->runtime, &directory->deadline);
	runtime_timer_stop(directory->runtime, &directory->patience);
	agent_process_free(steal_ptr(directory->agent));
	take_answers(directory);
	runtime_close_fd(&directory->answers);
	ask(directory, false);
	directory->on_news(directory->context);
}

static void on_deadline(void *context)
{
	struct directory *directory = context;

	runtime_timer_fired(&directory->deadline);
	if (!directory->hangs)
		log_warning("directory silent reason=\"a lookup of users takes more than %d s\"",
			    DEADLINE_MS / 1000);
	agent_process_signal(directory->agent, SIGKILL);
}

static void on_patience(void *context)
{
	struct directory *directory = context;

	runtime_timer_fired(&directory->patience);
	directory->on_news(directory->context);
}

static void ignore_frame(void *context, const struct frame_header *header,
			 const ProtobufCMessage *body)
{
}

static void ask(struct directory *directory, bool for_all)
{
	static const struct agent_process_ops ops = { ignore_frame, on_agent_dead };
	struct argv *asked = &directory->asked;

	if (directory->agent || !directory->agent_dir)
		return;
	argv_free(asked);
	*asked = (struct argv){ 0 };
	argv_addf(asked, "%s/clusterd-agent-names", directory->agent_dir);
	for (size_t i = 0; i < USERS_MAX; i++)
		if (directory->users[i].is_wanted)
			argv_addf(asked, "uid:%u", directory->users[i].uid);
	for (size_t i = 0; i < directory->n; i++) {
		const struct grantee *grantee =
			&directory->grantees[(directory->first + i) % directory->n];

		if (grantee->is_remote && (for_all || grantee->is_new))
			argv_add(asked, grantee->who);
	}
	if (asked->count == 1)
		return;
	directory->answers = memfd_create("names", MFD_CLOEXEC);
	if (directory->answers < 0 ||
	    agent_process_spawn_on(directory->runtime, asked, directory->answers, &ops, directory,
				   &directory->agent) < 0) {
		log_warning("agent kind=names not started");
		runtime_close_fd(&directory->answers);
		return;
	}
	runtime_timer_arm(directory->runtime, &directory->deadline, DEADLINE_MS, on_deadline,
			  directory);
	if (!directory->hangs)
		runtime_timer_arm(directory->runtime, &directory->patience, DIRECTORY_PATIENCE_MS,
				  on_patience, directory);
}

/* ---------------------------------------------------------------- grants */

static void look_at_files(struct directory *directory)
{
	for (size_t i = 0; i < directory->n; i++) {
		struct grantee *grantee = &directory->grantees[i];
		const char *user = grantee_name(grantee->who, "user:");
		const char *group = grantee_name(grantee->who, "group:");
		long id = user	  ? unix_socket_user(user)
			  : group ? unix_socket_group(group)
				  : LOCAL_GROUP_NONE;
		bool is_remote = (user || group) && id == LOCAL_GROUP_NONE;

		if (!is_remote || !grantee->is_remote) {
			directory->ids[i] = id;
			grantee->is_new = is_remote;
		}
		grantee->is_remote = is_remote;
	}
}

/* A user or a group may be added, removed or given another id at any time. */
static void on_refresh(void *context)
{
	struct directory *directory = context;

	runtime_timer_fired(&directory->refresh);
	look_at_files(directory);
	ask(directory, true);
	if (directory->n)
		runtime_timer_arm(directory->runtime, &directory->refresh, REFRESH_MS, on_refresh,
				  directory);
	directory->on_news(directory->context);
}

/* A grantee keeps its known id, so that a grant to another one ends no open screen. */
static void take_grants(struct directory *directory, const Wire__Grants *grants)
{
	_cleanup_(freep) struct directory *old = mem_dup(directory, sizeof(*directory));

	directory->changed = grants->changed;
	directory->n = grants->n_grants < WIRE_GRANTS_MAX ? grants->n_grants : WIRE_GRANTS_MAX;
	for (size_t i = 0; i < directory->n; i++) {
		struct grantee *grantee = &directory->grantees[i];

		*grantee = (struct grantee){ 0 };
		text_copy(grantee->who, sizeof(grantee->who), grants->grants[i]->who);
		for (size_t k = 0; k < old->n; k++) {
			if (strcmp(old->grantees[k].who, grantee->who) != 0)
				continue;
			*grantee = old->grantees[k];
			directory->ids[i] = old->ids[k];
		}
	}
	look_at_files(directory);
	ask(directory, false);
	runtime_timer_arm(directory->runtime, &directory->refresh, 0, on_refresh, directory);
}

const long *directory_ids(struct directory *directory, const Wire__Grants *grants)
{
	if (grants->changed != directory->changed || grants->n_grants != directory->n)
		take_grants(directory, grants);
	return directory->ids;
}

/* ---------------------------------------------------------------- users */

const char *directory_name(struct directory *directory, uid_t uid)
{
	struct user *user = user_with(directory, uid);

	if (!uid)
		return NULL;
	if (!user) {
		user = &directory->users[directory->next_user++ % USERS_MAX];
		*user = (struct user){ .uid = uid };
	}
	if (!user->asked_ms || clock_ms() > user->asked_ms + REFRESH_MS) {
		user->asked_ms = clock_ms();
		user->is_wanted = true;
		ask(directory, false);
	}
	return *user->name ? user->name : NULL;
}

bool directory_is_asking(const struct directory *directory, uid_t uid)
{
	const struct user *user = user_with(directory, uid);
	bool has_new = user && user->is_wanted && !*user->name;

	for (size_t i = 0; i < directory->n; i++)
		has_new |= directory->grantees[i].is_new;
	return has_new && directory->patience.handle;
}
