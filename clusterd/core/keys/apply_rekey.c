/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of a rekey (rekey.h), and the nodes' reports about their certificates. */
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/backup/cluster_backup.h"
#include "clusterd/core/keys/rekey.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/apply_edit.h"
#include "messages/keys.h"
#include "wire/limits.h"
#include "wire/message.h"

#define REFUSED(code, ...) (apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__), false)

static bool add_member(struct apply *apply, Wire__Rekey *rekey, const Wire__Node *node)
{
	Wire__Rekey__Member *member;

	if (rekey_gives_up(node))
		return true;
	if (*node->leaving)
		return REFUSED(BUSY, MSG_KEYS_REKEY_NODE_LEAVES, node->name);
	if (node->state != WIRE__NODE__STATE__UP)
		return REFUSED(NOT_READY, MSG_KEYS_REKEY_NODE_AWAY, node->name, node->name);
	member = rekey->members[rekey->n_members++] = wire_new(&wire__rekey__member__descriptor);
	member->node = (uint32_t)node->id;
	wire_set(&member->name, node->name);
	return true;
}

void apply_rekey_begin(struct apply *apply)
{
	_cleanup_(wire_freep) Wire__Rekey *rekey = wire_new(&wire__rekey__descriptor);
	size_t n = state_count(apply->state, WIRE__TABLE__TABLE_NODE);
	Wire__Setting record = WIRE__SETTING__INIT;

	if (!apply_cluster_allows(apply, CLUSTER_ASK_REKEY))
		return;
	rekey->members = mem_new_array(Wire__Rekey__Member *, n);
	for (size_t i = 0; i < n; i++)
		if (!add_member(apply, rekey, state_at(apply->state, WIRE__TABLE__TABLE_NODE, i)))
			return;
	rekey->id = apply->index;
	rekey->step = REKEY_STEP(OFFER);
	rekey->begun_ms = rekey->since_ms = apply->command->time_ms;
	wire_set(&rekey->who, apply->command->who);
	record.id = REKEY_RECORD;
	record.name = (char *)"the rekey";
	record.rekey = rekey;
	apply_put(apply, &record);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_KEYS_REKEY_BEGUN,
		    rekey->who);
}

/* ------------------------------------------------------------------ the next step */

/* The old keys open those of the backups, and a cluster backup would contain all new ones. */
static void distrust_backup_keys(struct apply *apply)
{
	Wire__Cluster *cluster = apply_edit_cluster(apply);

	if (cluster_backup_of(apply->state).is_enabled)
		state_del(apply->state, WIRE__TABLE__TABLE_SETTING, SET_CLUSTER_BACKUP_SEAL + 1,
			  apply->update);
	if (cluster->backup_keys) {
		cluster->backup_keys->exposed = true;
		apply_commit(apply, cluster);
	}
}

static void begin_next_step(struct apply *apply, Wire__Rekey *rekey)
{
	rekey->step++;
	rekey->since_ms = apply->command->time_ms;
	if (rekey->step == REKEY_STEP(DEAL))
		distrust_backup_keys(apply);
	if (rekey->step == REKEY_STEP(USE))
		record_message((ProtobufCMessage **)&rekey->deal, NULL);
	if (rekey->step == REKEY_STEP(DONE))
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_KEYS_REKEY_DONE);
}

void apply_rekey_follow(struct apply *apply)
{
	bool has_changed = false, is_through = true;
	Wire__Setting *record;

	if (!rekey_is_running(apply->state))
		return;
	record = apply_edit(apply, WIRE__TABLE__TABLE_SETTING, REKEY_RECORD);
	for (size_t i = 0; i < record->rekey->n_members; i++) {
		Wire__Rekey__Member *member = record->rekey->members[i];

		if (!member->left_out && rekey_gives_up(state_node(apply->state, member->node)))
			member->left_out = has_changed = true;
		is_through &= member->left_out || member->done >= record->rekey->step;
	}
	is_through &= !rekey_outsider(apply->state, record->rekey);
	if (is_through)
		begin_next_step(apply, record->rekey);
	if (is_through || has_changed)
		apply_commit(apply, record);
}

/* ------------------------------------------------------------------ secrets */

/* A secret that an administrator has changed since the report is left as it is. */
static void reseal(struct apply *apply, void *record, ProtobufCBinaryData *secret)
{
	const Wire__RekeyReport *report = apply->command->rekey_report;

	for (size_t i = 0; secret->len && i < report->n_resealed; i++) {
		const Wire__RekeyReport__Resealed *one = report->resealed[i];

		if (one->before.len == secret->len && one->after.len == secret->len &&
		    memcmp(one->before.data, secret->data, secret->len) == 0) {
			memcpy(secret->data, one->after.data, secret->len);
			apply_put(apply, record);
		}
	}
}

static void *edit_at(struct apply *apply, uint32_t table, size_t index)
{
	return apply_edit(apply, table, state_id_at(apply->state, table, index));
}

static void reseal_secrets(struct apply *apply)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_FENCE); i++) {
		Wire__Fence *fence = edit_at(apply, WIRE__TABLE__TABLE_FENCE, i);

		reseal(apply, fence, &fence->secret);
	}
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		Wire__Volume *volume = edit_at(apply, WIRE__TABLE__TABLE_VOLUME, i);

		if (volume->iscsi)
			reseal(apply, volume, &volume->iscsi->secret);
	}
	for (uint64_t place = 0; place < OUTSIDE_CHANNELS_MAX; place++) {
		Wire__Setting *record =
			apply_edit(apply, WIRE__TABLE__TABLE_SETTING, OUTSIDE_CHANNELS + place);

		if (record && record->channel)
			reseal(apply, record, &record->channel->secret);
	}
}

static void reseal_backup_keys(struct apply *apply, const Wire__RekeyReport *report)
{
	Wire__Cluster *cluster = apply_edit_cluster(apply);
	Wire__BackupKeys *keys = cluster->backup_keys;

	for (size_t i = 0; keys && i < keys->n_keys; i++)
		for (size_t k = 0; k < report->n_backup_keys; k++)
			if (strcmp(keys->keys[i], report->backup_keys[k]->key) == 0)
				wire_set(&keys->keys[i], report->backup_keys[k]->value);
	apply_commit(apply, cluster);
}

/* ------------------------------------------------------------------ reports */

/* Nothing has changed before all have offered, so only then can a rekey be given up. */
static void take_failure(struct apply *apply, Wire__Rekey *rekey, const Wire__Rekey__Member *member)
{
	bool ends = rekey->step == REKEY_STEP(OFFER);
	_cleanup_(freep) char *text = mem_printf(
		ends ? MSG_KEYS_REKEY_REFUSED : MSG_KEYS_REKEY_FAILS, member->name, member->text);

	apply_event(apply, WIRE__EVENT__SEVERITY__WARNING, 0, "cluster", "%s", text);
	if (ends) {
		rekey->step = REKEY_STEP(REFUSED);
		wire_set(&rekey->text, text);
	}
}

static void take_success(struct apply *apply, Wire__Rekey *rekey, Wire__Rekey__Member *member)
{
	const Wire__RekeyReport *report = apply->command->rekey_report;

	if (report->n_resealed || report->n_backup_keys) {
		reseal_secrets(apply);
		reseal_backup_keys(apply, report);
		return;
	}
	member->done = report->step;
	if (report->step == REKEY_STEP(OFFER)) {
		wire_set(&member->offer, report->offer);
		rekey->own_cas |= report->own_cas;
	} else if (report->step == REKEY_STEP(DEAL)) {
		record_message((ProtobufCMessage **)&rekey->deal, &report->deal->base);
		for (size_t i = 0; i < rekey->n_members; i++)
			if (!rekey->members[i]->left_out)
				rekey->members[i]->done = report->step;
	}
}

void apply_rekey_report(struct apply *apply)
{
	Wire__Setting *record = apply_edit(apply, WIRE__TABLE__TABLE_SETTING, REKEY_RECORD);
	const Wire__RekeyReport *report = apply->command->rekey_report;
	Wire__Rekey *rekey = record && rekey_is_running(apply->state) ? record->rekey : NULL;
	Wire__Rekey__Member *member = rekey ? rekey_member(rekey, apply->command->node) : NULL;

	if (!member || report->id != rekey->id || report->step != rekey->step ||
	    member->done >= report->step ||
	    (report->step == REKEY_STEP(DEAL) && !*report->text && !report->deal)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_KEYS_REKEY_OLD_REPORT);
		return;
	}
	wire_set(&member->text, report->text);
	if (*report->text)
		take_failure(apply, rekey, member);
	else
		take_success(apply, rekey, member);
	if (protobuf_c_message_get_packed_size(&record->base) <= WIRE_RECORD_MAX)
		apply_commit(apply, record);
}

void apply_certificate_report(struct apply *apply)
{
	const Wire__CertificateReport *report = apply->command->certificate_report;
	const Wire__Node *before = state_node(apply->state, apply->command->node);
	_cleanup_(wire_freep) Wire__Node *copy = NULL;
	Wire__Node node;

	if (!before)
		return;
	node = *before;
	node.certificates = report->certificates;
	node.n_certificates = report->n_certificates;
	copy = wire_dup(&node.base);
	apply_put(apply, copy);
	if (report->renewed)
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, apply->command->node,
				 MSG_KEYS_RENEWED);
}
