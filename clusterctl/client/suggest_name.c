/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/client/suggest_name.h"

#include "api/json_field.h"
#include "base/mem.h"
#include "base/spelling.h"
#include "base/user_input.h"
#include "messages/released.h"

#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"

enum { NAMES_MAX = 1024, KEY_MAX = 64, HINT_MIN = 4 };

struct hint {
	struct ctl *ctl;
	const struct ctl_error *error;
};

/* Whether the error is about that name. */
static bool is_missing(const struct ctl_error *error, const char *name)
{
	json_t *args = json_object_get(error->json, "args"), *arg;
	const char *key;

	if (!error->json)
		return error->missing && strcmp(error->missing, name) == 0;
	if (!*field_text(error->json, "message"))
		return released_is_missing(error->text, name);
	json_object_foreach(args, key, arg)
		if (field_is(args, key, name))
			return true;
	return false;
}

static bool has_suggestion(const struct ctl_error *error)
{
	if (*field_text(error->json, "message"))
		return json_object_get(json_object_get(error->json, "args"), "near");
	return error->json && released_has_suggestion(error->text);
}

/*
 * Names in a series differ by a number: n9 is no misspelt n1, and a user who takes the hint may
 * remove the wrong node. In a very short name, any letter may be the distinguishing one.
 */
static bool may_be_typo(const char *typed, const char *near)
{
	size_t typed_n, near_n, i = 0, j = 0;

	if (strlen(typed) < HINT_MIN || strlen(near) < HINT_MIN)
		return false;
	/* Numbers have to be the same. */
	do {
		i += strcspn(typed + i, DIGITS);
		j += strcspn(near + j, DIGITS);
		typed_n = strspn(typed + i, DIGITS);
		near_n = strspn(near + j, DIGITS);
		if (typed_n != near_n || memcmp(typed + i, near + j, typed_n) != 0)
			return false;
		i += typed_n;
		j += near_n;
	} while (typed_n > 0);
	return true;
}

/* The near one among the names of a kind; NULL if there is none or the name itself is there. */
static const char *near_name(const json_t *list, enum cli_kind kind, const char *name)
{
	const char *names[NAMES_MAX];
	const json_t *item;
	const char *near;
	size_t i, n = 0;

	json_array_foreach(list, i, item) {
		if (strcmp(json_string_value(item), name) == 0)
			return NULL;
		if (n < ARRAY_SIZE(names))
			names[n++] = json_string_value(item);
	}
	for (i = 0; i < n; i++)
		if (strcasecmp(name, names[i]) == 0 ||
		    (kind == CLI_NODE && input_same_host(name, names[i])))
			return names[i];
	near = spelling_word(name, names, n);
	return near && may_be_typo(name, near) ? near : NULL;
}

/*
 * Returns whether it printed a hint. Operations have numbers, and no number is nearer than another.
 */
static bool try_name(struct hint *hint, enum cli_kind kind, const char *name)
{
	json_t *list = NULL;
	const char *near;

	if (kind == CLI_OPERATION || kind == CLI_INCIDENT || !*name ||
	    !is_missing(hint->error, name) || !ctl_names(hint->ctl, kind, &list))
		return false;
	near = near_name(list, kind, name);
	if (near)
		ctl_say("Did you mean '%s'?", near);
	json_decref(list);
	return near;
}

/* "n1,n2", or "n1=plug". */
static bool try_list(struct hint *hint, enum cli_kind kind, const char *text)
{
	_cleanup_(freep) char *copy = mem_strdup(text);
	char *rest = copy, *name;

	while ((name = strsep(&rest, ",")) != NULL) {
		name[strcspn(name, "=")] = '\0';
		if (try_name(hint, kind, name))
			return true;
	}
	return false;
}

static bool try_word(struct hint *hint, enum cli_kind kind, const char *word)
{
	const struct cli_command *command = hint->ctl->call->command;
	const struct cli_key *key;
	char name[KEY_MAX];
	const char *value;

	if (kind != CLI_KEYS)
		return try_list(hint, kind, word);
	if (!command->keys || !cli_split(word, name, sizeof(name), &value))
		return false;
	key = cli_key(command, name);
	return key && try_list(hint, key->kind, value);
}

void suggest_name(struct ctl *ctl, const struct ctl_error *error)
{
	struct hint hint = { ctl, error };
	const struct cli_call *call = ctl->call;

	if (has_suggestion(error))
		return;
	for (size_t i = 0; call && i < call->words_n; i++) {
		const struct cli_arg *arg = cli_arg(call->command, i);

		if (arg && try_word(&hint, arg->kind, call->words[i]))
			return;
	}
	for (size_t i = 0; call && i < call->given_n; i++)
		if (call->given[i].value &&
		    try_word(&hint, call->given[i].option->kind, call->given[i].value))
			return;
}
