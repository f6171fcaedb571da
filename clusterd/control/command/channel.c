/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests about the channels of notifications; their secrets are sealed here. */
#include "clusterd/control/command/private.h"

#include <errno.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/state/record.h"
#include "clusterd/secrets.h"
#include "messages/cluster.h"
#include "messages/outside.h"
#include "wire/message.h"

#define KIND(name) (1U << WIRE__CHANNEL__KIND__##name)

/* Nothing that sendmail would take for an option, a file or a program. */
static bool is_mailboxes(const char *text)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789@.+-_='";

	for (size_t len;; text += len + 1) {
		len = strspn(text, plain);
		if (!len || *text == '-' || *text == '@' || text[len - 1] == '@')
			return false;
		if (text[len] != ',')
			return !text[len];
	}
}

static bool is_mailbox(const char *text)
{
	return is_mailboxes(text) && !strchr(text, ',');
}

static bool is_format(const char *text)
{
	return strcmp(text, "json") == 0 || strcmp(text, "text") == 0 ||
	       strcmp(text, "slack") == 0 || strcmp(text, "alertmanager") == 0;
}

static bool is_name(const char *text)
{
	return text_valid_name(text, WIRE_NAME_MAX);
}

static bool is_path(const char *text)
{
	return *text == '/';
}

static bool is_word(const char *text)
{
	return *text && !strchr(text, ' ');
}

/* A short key could be guessed from one signed message. */
static bool is_signing_key(const char *text)
{
	return is_word(text) && strlen(text) >= 16;
}

static bool is_login(const char *text)
{
	return strchr(text, ':');
}

static const struct channel_key {
	const char *name;
	unsigned kinds;
	enum { PLAIN = 1, SECRET = 2, NEEDED = 4 } use;
	bool (*is_valid)(const char *text);
	const char *form;
} keys[] = {
	{ "to", KIND(MAIL), PLAIN | NEEDED, is_mailboxes, "a comma-separated list of addresses" },
	{ "from", KIND(MAIL), PLAIN, is_mailbox, "a single address" },
	{ "url", KIND(WEBHOOK) | KIND(HEARTBEAT), PLAIN | SECRET | NEEDED, outside_is_url,
	  "of the form https://HOST/PATH, with no spaces, user name or password" },
	{ "format", KIND(WEBHOOK), PLAIN, is_format, "json, text, slack or alertmanager" },
	{ "ca", KIND(WEBHOOK) | KIND(HEARTBEAT), PLAIN, is_path, "the absolute path of a file" },
	{ "token", KIND(WEBHOOK) | KIND(HEARTBEAT), SECRET, is_word, "a single word" },
	{ "user", KIND(WEBHOOK) | KIND(HEARTBEAT), SECRET, is_login, "NAME:PASSWORD" },
	{ "sign", KIND(WEBHOOK), SECRET, is_signing_key, "one word of at least 16 characters" },
	{ "name", KIND(PROGRAM), PLAIN | NEEDED, is_name,
	  "the name of a program in " CLUSTERD_CONF_DIR "/notify.d" },
};

/* No value is repeated in a refusal, nor an unknown word of a secret. */
static int check_key(struct command_builder *builder, const Wire__Channel *channel, unsigned use,
		     const char *name, const char *value)
{
	_cleanup_(buf_free) struct buf known = { 0 };

	for (const struct channel_key *key = keys; key < keys + ARRAY_SIZE(keys); key++) {
		if (!(key->kinds >> channel->kind & 1) || (use == SECRET && !(key->use & use)))
			continue;
		buf_printf(&known, "%s%s", known.len ? ", " : "", key->name);
		if (strcmp(key->name, name) != 0)
			continue;
		if (!(key->use & use))
			return REFUSE(builder, "invalid", MSG_CHANNEL_KEY_SECRET, name);
		if (!value || !wire_text_ok(value, strlen(value), false) || !key->is_valid(value))
			return REFUSE(builder, "invalid", MSG_CHANNEL_KEY_INVALID, name, key->form);
		return 0;
	}
	return REFUSE(builder, "invalid", MSG_CHANNEL_KEY_UNKNOWN,
		      use == PLAIN && is_name(name) ? name : "of that name",
		      known.len ? buf_str(&known) : "no secret");
}

/* JSON is wiped when it is freed (socket.c). */
static json_t *read_secret(const char *text, size_t size)
{
	json_t *lines = json_object();

	for (const char *at = text, *end; at < text + size; at = end + 1) {
		const char *equals;

		end = memchr(at, '\n', (size_t)(text + size - at));
		end = end ? end : text + size;
		equals = memchr(at, '=', (size_t)(end - at));
		if (equals)
			json_object_setn_new(lines, at, (size_t)(equals - at),
					     json_stringn(equals + 1, (size_t)(end - equals - 1)));
		else if (end > at)
			json_object_set_new(lines, "", json_null());
	}
	return lines;
}

/* The given one, or else that of before. ret_lines: it in clear. */
static int take_secret(struct command_builder *builder, const Wire__Channel *before,
		       Wire__Channel *channel, json_t **ret_lines)
{
	_cleanup_(secrets_freep) struct secrets *seal = NULL;
	const char *given = command_text(builder, "secret");
	char name[SEAL_NAME_SIZE], why[WHY_SIZE];
	uint8_t *clear;
	size_t size;

	secrets_name_channel(channel->name, name);
	if (given) {
		*ret_lines = read_secret(given, strlen(given));
		return *given ? command_seal(builder, name, given, &channel->secret) : 0;
	}
	if (command_given(builder, "secret"))
		return REFUSE(builder, "bad-request", MSG_REQUEST_NO_TEXT, "secret");
	if (!before || !before->secret.len)
		return 0;
	if (secrets_load(builder->source->secret_key, &seal, why, sizeof(why)) < 0 ||
	    secrets_open(seal, name, before->secret.data, before->secret.len, &clear, &size) < 0)
		return REFUSE(builder, "not-ready", MSG_CHANNEL_SECRET_CLOSED, channel->name);
	*ret_lines = read_secret((char *)clear, size);
	secrets_wipe(clear, size);
	record_bytes(&channel->secret, &before->secret);
	return 0;
}

static int check_all(struct command_builder *builder, const Wire__Channel *channel, json_t *params,
		     json_t *secret)
{
	const char *name;
	json_t *value;

	json_object_foreach(params, name, value)
		if (check_key(builder, channel, PLAIN, name, json_string_value(value)) < 0)
			return -EINVAL;
	json_object_foreach(secret, name, value)
		if (check_key(builder, channel, SECRET, name, json_string_value(value)) < 0)
			return -EINVAL;
	/* A leader with an older version would send without a signature. */
	if (json_object_get(secret, "sign") && command_need_feature(builder, FEATURE_WEBHOOKS))
		return -EINVAL;
	if (json_object_get(params, "url") &&
	    (field_is(params, "format", "slack") || json_object_get(secret, "url")))
		return REFUSE(builder, "invalid", MSG_CHANNEL_KEY_SECRET, "url");
	for (const struct channel_key *key = keys; key < keys + ARRAY_SIZE(keys); key++)
		if (key->kinds >> channel->kind & 1 && key->use & NEEDED &&
		    !json_object_get(params, key->name) && !json_object_get(secret, key->name))
			return REFUSE(builder, "invalid", MSG_CHANNEL_KEY_MISSING, key->name);
	return 0;
}

static int take_params(struct command_builder *builder, const Wire__Channel *before,
		       Wire__Channel *channel)
{
	json_t *given = json_object_get(builder->request, "params"), *value;
	json_auto_t *params = json_object(), *secret = NULL;
	const char *name;

	if (given && !json_is_object(given))
		return REFUSE(builder, "bad-request", MSG_REQUEST_KEY_INVALID, "params");
	if (take_secret(builder, before, channel, &secret) < 0)
		return -EINVAL;
	for (size_t i = 0; before && i < before->n_params; i++)
		if (!json_object_get(secret, before->params[i]->key))
			json_object_set_new(params, before->params[i]->key,
					    json_string(before->params[i]->value));
	json_object_foreach(given, name, value)
		if (json_is_string(value) && !json_string_length(value))
			json_object_del(params, name);
		else
			json_object_set(params, name, value);
	if (check_all(builder, channel, params, secret) < 0)
		return -EINVAL;
	channel->params = mem_new_array(Wire__Param *, json_object_size(params));
	json_object_foreach(params, name, value) {
		Wire__Param *param = wire_new(&wire__param__descriptor);

		wire_set(&param->key, name);
		wire_set(&param->value, json_string_value(value));
		channel->params[channel->n_params++] = param;
	}
	return 0;
}

int command_channel_set(struct command_builder *builder)
{
	static const char *const known[] = { "what", "name", "kind", "params", "secret", NULL };
	const struct state *state = builder->source->state;
	const Wire__Channel *before = NULL;
	const char *name, *word;
	int what = 0, kind = 0;
	Wire__ChannelSet *set;

	if (command_only_keys(builder, known) || command_need_feature(builder, FEATURE_OUTSIDE) ||
	    command_need_text(builder, "name", &name) ||
	    command_need_text(builder, "what", &word) ||
	    command_take_word(builder, "what", &wire__channel_set__what__descriptor, &what) ||
	    command_take_word(builder, "kind", &wire__channel__kind__descriptor, &kind) ||
	    (what == WIRE__CHANNEL_SET__WHAT__ADD && command_need_text(builder, "kind", &word)))
		return -EINVAL;
	builder->command->body_case = WIRE__COMMAND__BODY_CHANNEL_SET;
	set = builder->command->channel_set = wire_new(&wire__channel_set__descriptor);
	set->what = (Wire__ChannelSet__What)what;
	set->channel = wire_new(&wire__channel__descriptor);
	wire_set(&set->channel->name, name);
	if (what == WIRE__CHANNEL_SET__WHAT__CHANGE) {
		before = outside_channel(state, outside_channel_place(state, name));
		if (!before)
			return REFUSE(builder, "no-such", MSG_CHANNEL_NO_SUCH,
				      is_name(name) ? name : "");
	} else if (what != WIRE__CHANNEL_SET__WHAT__ADD) {
		return 0;
	}
	set->channel->kind = before ? before->kind : (Wire__Channel__Kind)kind;
	return take_params(builder, before, set->channel);
}
