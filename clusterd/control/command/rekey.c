/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's part of a rekey: the stored secrets get the new key. */
#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/control/command/private.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/secrets.h"

enum { BYTES_MAX = 32 * 1024 }; /* in one report; the agent repeats it until nothing is left */

static int add_if_old(const struct secrets *seal, const char *name, ProtobufCBinaryData secret,
		      Wire__RekeyReport *report)
{
	_cleanup_(buf_free) struct buf after = { 0 };
	Wire__RekeyReport__Resealed one = WIRE__REKEY_REPORT__RESEALED__INIT;
	int error = secret.len ? secrets_reseal(seal, name, secret.data, secret.len, &after) : 0;

	if (error || !after.len || report->n_resealed == WIRE_LIST_MAX ||
	    protobuf_c_message_get_packed_size(&report->base) > BYTES_MAX)
		return error;
	one.before = secret;
	one.after = (ProtobufCBinaryData){ after.len, after.data };
	report->resealed =
		mem_resize(report->resealed, report->n_resealed + 1, sizeof(*report->resealed));
	report->resealed[report->n_resealed++] = wire_dup(&one.base);
	return 0;
}

static int add_old_secrets(const struct state *state, const struct secrets *seal,
			   Wire__RekeyReport *report)
{
	char name[SEAL_NAME_SIZE];
	int error = 0;

	for (size_t i = 0; !error && i < state_count(state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *fence = state_at(state, WIRE__TABLE__TABLE_FENCE, i);

		error = add_if_old(seal, fence->name, fence->secret, report);
	}
	for (size_t i = 0; !error && i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		secrets_name_volume(volume->name, name);
		if (volume->iscsi)
			error = add_if_old(seal, name, volume->iscsi->secret, report);
	}
	for (int place = 0; !error && place < OUTSIDE_CHANNELS_MAX; place++) {
		const Wire__Channel *channel = outside_channel(state, place);

		if (!channel)
			continue;
		secrets_name_channel(channel->name, name);
		error = add_if_old(seal, name, channel->secret, report);
	}
	return error;
}

int command_reseal(struct command_builder *builder, Wire__RekeyReport *report)
{
	_cleanup_(secrets_freep) struct secrets *seal = NULL;
	char why[WHY_SIZE] = "the secrets cannot be encrypted";

	if (report->step != WIRE__REKEY__STEP__RESEAL || *report->text)
		return 0;
	if (secrets_load(builder->source->secret_key, &seal, why, sizeof(why)) < 0 ||
	    add_old_secrets(builder->source->state, seal, report) < 0)
		return REFUSE(builder, "not-ready", "%s", why);
	return 0;
}
