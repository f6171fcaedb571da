/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Commands that change settings, and notes. */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/settings.h"
#include "messages/cluster.h"
#include "messages/half_dead.h"
#include "messages/load.h"
#include "wire/limits.h"

/* The first release has cut what is wrong with a long value there. */
enum { FIRST_WHY_MAX = 299 };
enum { HALF_DEAD_MIN_S = 30 };

/* An older cluster may have such a pair already: it may keep its values, or bring them closer. */
static bool thresholds_agree(struct apply *apply, enum setting_id id, const char *value)
{
	unsigned high = (unsigned)state_setting_number(apply->state, SET_BALANCE_HIGH_PERCENT);
	unsigned low = (unsigned)state_setting_number(apply->state, SET_BALANCE_LOW_PERCENT);
	unsigned wanted = (unsigned)setting_number(value);

	if (id == SET_BALANCE_LOW_PERCENT && wanted > high && wanted > low) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_LOAD_LOW_ABOVE_HIGH, wanted,
			     high);
		return false;
	}
	if (id == SET_BALANCE_HIGH_PERCENT && wanted < low && wanted < high) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_LOAD_HIGH_BELOW_LOW, wanted,
			     low);
		return false;
	}
	return true;
}

void apply_setting_set(struct apply *apply)
{
	const Wire__SettingSet *set = apply->command->setting_set;
	Wire__Setting record = WIRE__SETTING__INIT;
	uint64_t id;
	const struct setting *setting = setting_named(set->name, &id);
	uint32_t level = feature_level(apply->state);
	char why[800];

	if (!setting || !setting_is_there(setting, level)) {
		const struct setting *near = setting_near(set->name, level);

		if (near)
			apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_SETTING_NO_SUCH_NEAR,
				     set->name, near->name);
		else
			apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_SETTING_NO_SUCH,
				     set->name);
		return;
	}
	if (setting_check(setting, set->value, why, sizeof(why)) < 0) {
		apply_refuse_within(apply, why, FIRST_WHY_MAX);
		return;
	}
	if (id - 1 == SET_FENCE_HALF_DEAD_S && setting_number(set->value) &&
	    setting_number(set->value) < HALF_DEAD_MIN_S) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_HALF_TOO_SOON,
			     (unsigned)HALF_DEAD_MIN_S);
		return;
	}
	if (apply_has(apply, FEATURE_WAIT_LIMITS) &&
	    !thresholds_agree(apply, (enum setting_id)(id - 1), set->value))
		return;
	record.id = apply->id = id;
	record.name = (char *)setting->name;
	record.value = set->value;
	if (setting->kind == SETTING_INTERNAL) {
		apply_cluster_backup_set(apply, &record);
		return;
	}
	apply_put(apply, &record);
	if (id == SET_MIGRATION_NETWORK + 1 || id == SET_MIGRATION_DATA_URI + 1)
		apply_links_forget(apply, 0);
	if (strcmp(setting->name, "fence.budget") == 0 && strcmp(set->value, "0") == 0)
		snprintf(apply->text, sizeof(apply->text), MSG_SETTING_BUDGET_ZERO);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "settings", MSG_SETTING_SET,
		    setting->name, set->value, apply->command->who);
}

void apply_note(struct apply *apply)
{
	const Wire__Note *note = apply->command->note;

	apply_event(apply, note->severity, 0, note->subject, "%s", note->text);
}
