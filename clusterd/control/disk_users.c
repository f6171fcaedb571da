/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/disk_users.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/agent_process.h"
#include "clusterd/control/command/command.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/log.h"
#include "domain/hardware.h"
#include "messages/vm.h"
#include "wire/limits.h"
#include "wire/message.h"

enum { PAGE_BYTES = 40 * 1024, FIELD_BYTES = 4, WHY_SIZE = 1000 };

/* A disk that is to be had, and one of another VM that would be destroyed if they were the same. */
struct pair {
	const char *disk;		/* of the question's command */
	char *vm, *other;		/* "": there is none, and its name alone is asked for */
	bool is_below;			/* other is a backing file */
};

/* A question exists until its process is dead; nothing waits for one that hangs in the kernel. */
struct question {
	struct question *next;
	struct disk_users *users;
	Wire__Command *command;
	uint32_t node;
	struct pair *pairs;		/* those of one disk are neighbours */
	size_t pairs_n;
	size_t asked, answered;		/* … the process was asked about, and has answered */
	struct disk_name *names;
	size_t names_n;
	struct agent_process *child;
	struct runtime_timer timer;
	disk_users_fn *done;		/* NULL: no caller waits */
	void *context;
};

struct disk_users {
	const struct runtime *runtime;
	const char *dir, *libvirt_uri;
	struct question *questions;
};

struct disk_users *disk_users_new(const struct runtime *runtime, const char *dir,
				  const char *libvirt_uri)
{
	struct disk_users *users = mem_new(struct disk_users);

	*users = (struct disk_users){ runtime, dir, libvirt_uri, NULL };
	return users;
}

static void question_free(struct question *question)
{
	struct question **at = &question->users->questions;

	while (*at && *at != question)
		at = &(*at)->next;
	if (*at)
		*at = question->next;
	runtime_timer_stop(question->users->runtime, &question->timer);
	agent_process_leave(question->child);
	for (size_t i = 0; i < question->pairs_n; i++) {
		free(question->pairs[i].vm);
		free(question->pairs[i].other);
	}
	free(question->pairs);
	for (size_t i = 0; i < question->names_n; i++)
		free(question->names[i].lasting);
	free(question->names);
	wire_free(question->command);
	free(question);
}

void disk_users_free(struct disk_users *users)
{
	while (users && users->questions)
		question_free(users->questions);
	free(users);
}

void disk_users_forget(struct disk_users *users, const void *context)
{
	for (struct question *at = users ? users->questions : NULL; at; at = at->next)
		if (at->context == context)
			at->done = NULL;
}

/* ---------------------------------------------------------------- which disks */

static bool has_so(const Wire__Essence *essence, const Wire__Disk *disk)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++) {
		const Wire__Disk *has = essence->disks[i];

		if (strcmp(has->source, disk->source) == 0 && has->readonly == disk->readonly &&
		    has->shareable == disk->shareable && has->cdrom == disk->cdrom)
			return true;
	}
	return false;
}

/* The disk was named on another node that ran the VM: here that name means another disk. */
static bool is_of_elsewhere(const struct question *question, const struct state *state,
			    const Wire__Vm *own, const Wire__Disk *disk)
{
	bool is_known = false;

	for (size_t i = 0; own->essence && i < own->essence->n_disks; i++)
		is_known |= strcmp(own->essence->disks[i]->source, disk->source) == 0;
	return is_known && domain_path_is_passing(disk->source) &&
	       host_resource_ran_elsewhere(state, own, question->node);
}

static void add_pair(struct question *question, const Wire__Disk *disk, const char *vm,
		     const char *other)
{
	/* Doubled each time it is full. */
	if (!(question->pairs_n & (question->pairs_n - 1)))
		question->pairs = mem_resize(question->pairs, question->pairs_n * 2 + 1,
					     sizeof(struct pair));
	question->pairs[question->pairs_n++] =
		(struct pair){ disk->source, mem_strdup(vm), mem_strdup(other) };
}

/* A guest also reads the backing files of its images. */
static void add_chain(struct question *question, const Wire__Disk *disk, const char *vm,
		      const Wire__Disk *of)
{
	for (size_t i = 0; !disk->readonly && i < of->n_chain; i++)
		if (of->chain[i][0] == '/') {
			add_pair(question, disk, vm, of->chain[i]);
			question->pairs[question->pairs_n - 1].is_below = true;
		}
}

/*
 * The disk's name on this node; NULL: unknown. elsewhere: the node on which a VM has the disk,
 * whose /dev/sdb is another one; NULL: this node.
 */
static const char *name_here(const Wire__Disk *disk, const Wire__Node *elsewhere)
{
	const char *name = disk->source;

	if (elsewhere && domain_path_is_passing(name))
		name = host_resource_disk_name(elsewhere->facts, name);
	return name && *name && domain_disk_has_path(disk) ? name : NULL;
}

/* The request may get another name for it (command/disk_name.h). */
static bool may_be_renamed(const Wire__Disk *disk)
{
	return disk->source[0] != '/' || domain_path_is_passing(disk->source);
}

/* Apply refuses disks with the same name, and needs no probe for them unless the name changes. */
static void add_pairs(struct question *question, const Wire__Disk *disk, const Wire__Vm *vm,
		      const Wire__Essence *essence, const Wire__Node *elsewhere)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++) {
		const Wire__Disk *other = essence->disks[i];
		const char *name = name_here(other, elsewhere);

		if (name && (strcmp(other->source, disk->source) != 0 || may_be_renamed(disk)) &&
		    domain_disks_clash(disk, other))
			add_pair(question, disk, vm->name, name);
		add_chain(question, disk, vm->name, other);
	}
}

static void collect_for(struct question *question, const Wire__Disk *disk,
			const struct state *state, const Wire__Vm *own)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		const Wire__Node *elsewhere =
			host_resource_ran_elsewhere(state, vm, question->node)
				? state_node(state, host_resource_ran_on(state, vm))
				: NULL;

		if (vm == own)
			continue;
		add_pairs(question, disk, vm, vm->essence, elsewhere);
		add_pairs(question, disk, vm, vm->live, elsewhere);
		add_pairs(question, disk, vm, vm->change ? vm->change->essence : NULL, elsewhere);
	}
}

/* Only for disks that the VM gains; its present ones were checked before. */
static void question_collect_pairs(struct question *question, const struct state *state)
{
	const struct given_definition given = command_given_definition(question->command);
	const Wire__Essence *wanted = given.essence;
	const Wire__Vm *own = state_vm_named(state, given.name);

	for (size_t d = 0; wanted && d < wanted->n_disks; d++) {
		const Wire__Disk *disk = wanted->disks[d];

		if (!domain_disk_has_path(disk) ||
		    (own && (has_so(own->essence, disk) ||
			     is_of_elsewhere(question, state, own, disk))))
			continue;
		if (disk->cdrom) {
			if (disk->source[0] != '/')
				add_pair(question, disk, "", "");
			continue;
		}
		for (size_t i = 0; i < wanted->n_disks; i++)
			if (i != d && domain_disk_has_path(wanted->disks[i]) &&
			    domain_disks_clash(disk, wanted->disks[i]))
				add_pair(question, disk, "", wanted->disks[i]->source);
		collect_for(question, disk, state, own);
		if (may_be_renamed(disk))
			add_pair(question, disk, "", "");
	}
}

/* ---------------------------------------------------------------- its process */

static void question_finish(struct question *question, const char *refusal, const char *doubt)
{
	const struct disk_users_answer answer = { refusal, doubt, question->names,
						  question->names_n };
	_cleanup_(buf_free) struct buf words = { 0 };
	disk_users_fn *done = question->done;

	question->done = NULL;
	if (doubt) {
		message_words(doubt, &words);
		log_warning("agent kind=probe failed reason=\"disks: %s\"", buf_str(&words));
	}
	if (done)
		done(question->context, &answer);
}

/* The next page: of one disk, and of as many others as fit. */
static int question_send_page(struct question *question)
{
	_cleanup_(freep) char **others =
		mem_new_array(char *, wire_list_max(&wire__same_disk__descriptor, "others"));
	const struct pair *first = &question->pairs[question->answered], *at = first;
	const struct pair *end = question->pairs + question->pairs_n;
	Wire__AgentRequest request = WIRE__AGENT_REQUEST__INIT;
	Wire__SameDisk same = WIRE__SAME_DISK__INIT;
	size_t bytes = 0;

	for (; at < end && at->disk == first->disk && bytes < PAGE_BYTES &&
	       same.n_others < wire_list_max(&wire__same_disk__descriptor, "others"); at++) {
		others[same.n_others++] = at->other;
		bytes += strlen(at->other) + FIELD_BYTES;
	}
	question->asked = (size_t)(at - question->pairs);
	same.others = others;
	same.disk = (char *)first->disk;
	same.libvirt_uri = (char *)question->users->libvirt_uri;
	request.deadline_ms = DISK_USERS_MS;
	request.body_case = WIRE__AGENT_REQUEST__BODY_SAME_DISK;
	request.same_disk = &same;
	return agent_process_send(question->child, FRAME_AGENT_REQUEST, 1, &request.base);
}

static void question_refuse(struct question *question, const struct pair *pair)
{
	const char *name = command_given_definition(question->command).name;
	char why[WHY_SIZE];

	if (!*pair->vm)
		snprintf(why, sizeof(why), MSG_VM_SAME_DISK, pair->disk, pair->other);
	else if (pair->is_below)
		snprintf(why, sizeof(why), MSG_VM_IMAGE_IS_BASE, pair->vm, pair->other, name);
	else
		snprintf(why, sizeof(why), MSG_VM_DISK_IN_USE_AS, pair->disk, pair->vm,
			 pair->other);
	question_finish(question, why, NULL);
}

/* A disk keeps its name until its last page is answered, so that apply can still compare names. */
static void hear_name(struct question *question, const char *passing, const char *lasting)
{
	bool has_more = question->asked < question->pairs_n &&
			question->pairs[question->asked].disk == passing;

	if (!*lasting || has_more)
		return;
	question->names =
		mem_resize(question->names, question->names_n + 1, sizeof(struct disk_name));
	question->names[question->names_n++] =
		(struct disk_name){ passing, mem_strdup(lasting) };
}

static void on_question_frame(void *context, const struct frame_header *header,
			      const ProtobufCMessage *body)
{
	struct question *question = context;
	const Wire__AgentReply *reply = (const void *)body;

	if (header->type != FRAME_AGENT_REPLY || !question->done)
		return;
	hear_name(question, question->pairs[question->answered].disk, reply->lasting);
	if (reply->same_disk && reply->same_disk <= question->asked - question->answered) {
		question_refuse(question,
				&question->pairs[question->answered + reply->same_disk - 1]);
	} else {
		question->answered = question->asked;
		if (question->answered < question->pairs_n && question_send_page(question) == 0)
			return;
		question_finish(question, NULL,
				question->answered < question->pairs_n ? MSG_VM_DISKS_UNASKED
								       : NULL);
	}
	agent_process_signal(question->child, SIGKILL);
}

static void on_question_agent_exit(void *context, const char *how)
{
	struct question *question = context;

	question_finish(question, NULL, question->done ? how : NULL);
	question_free(question);
}

static void on_time(void *context)
{
	struct question *question = context;

	runtime_timer_fired(&question->timer);
	agent_process_signal(question->child, SIGKILL);
	question_finish(question, NULL, question->done ? MSG_VM_DISK_SILENT : NULL);
}

static bool question_begin(struct question *question)
{
	static const struct agent_process_ops ops = { on_question_frame, on_question_agent_exit };
	const struct disk_users *users = question->users;
	_cleanup_(argv_free) struct argv argv = { 0 };

	argv_addf(&argv, "%s/clusterd-agent-probe", users->dir);
	return agent_process_spawn(users->runtime, &argv, &ops, question, &question->child) == 0 &&
	       question_send_page(question) == 0;
}

static size_t question_count(const struct disk_users *users)
{
	size_t n = 0;

	for (const struct question *at = users->questions; at; at = at->next)
		n++;
	return n;
}

static void on_no_process(void *context)
{
	struct question *question = context;

	runtime_timer_fired(&question->timer);
	question_finish(question, NULL, MSG_VM_NO_DISK_PROCESS);
	question_free(question);
}

bool disk_users_ask(struct disk_users *users, const struct state *state, uint32_t node,
		    const Wire__Command *command, disk_users_fn *done, void *context)
{
	struct question *question;
	bool begun;

	if (!users || !command_given_definition(command).essence)
		return false;
	question = mem_new(struct question);
	question->users = users;
	question->command = wire_dup(&command->base);
	question->node = node;
	question_collect_pairs(question, state);
	if (!question->pairs_n) {
		question_free(question);
		return false;
	}
	question->done = done;
	question->context = context;
	begun = question_count(users) < DISK_USERS_LOOKS_MAX && question_begin(question);
	question->next = users->questions;
	users->questions = question;
	runtime_timer_arm(users->runtime, &question->timer, begun ? DISK_USERS_MS : 0,
			  begun ? on_time : on_no_process, question);
	return true;
}
