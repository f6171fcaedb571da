/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the targets of a portal and their LUNs. The sessions have the name of this node's
 * initiator, because arrays admit by that name. Their ISIDs are random and of another type than
 * those of open-iscsi, so no target takes a login for the renewal of a session of the kernel.
 */
#include <errno.h>
#include <string.h>

#include "agents/find/find.h"
#include "agents/volume/scan_luns.h"
#include "base/argv.h"
#include "base/mem.h"
#include "csv/storage/iscsi_probe.h"
#include "csv/storage/iscsi_session.h"
#include "wire/json.h"
#include "wire/message.h"
#include "wire/utf8.h"

enum { INQUIRY_SIZE = 36, LUN_ENTRY_SIZE = 8 };

struct search {
	const struct find *find;
	struct scsi_portal portal;
	json_t *answers; /* by portal: whether it accepts a connection */
	size_t luns;     /* how many were looked at */
	bool has_failed; /* a target has not listed its LUNs */
};

static const char *login_problem(const struct search *search, int error)
{
	if (error == -EACCES && search->find->user)
		return "the CHAP user or password is wrong, or the array does not admit this node";
	if (error == -EACCES)
		return "it needs a CHAP user and password, or the array does not admit this node";
	if (error == -ENOENT)
		return "the array does not offer it to this node";
	return error == -ETIMEDOUT ? "it is not responding" : strerror(-error);
}

/* Bytes of INQUIRY (SPC-4 6.6.2), which are padded with blanks. */
static void set_padded(char **field, const uint8_t *data, size_t size)
{
	_cleanup_(freep) char *text = NULL;

	while (size && data[size - 1] <= ' ')
		size--;
	text = mem_strndup((const char *)data, size);
	wire_text_line(text);
	wire_set(field, text);
}

/* -ENODEV: the unit is no disk, but an array's controller, for example. */
static int describe_unit(const struct search *search, Wire__SeenLun *seen)
{
	_cleanup_(scsi_closep) struct scsi *scsi = NULL;
	_cleanup_(lun_closep) struct lun *lun = NULL;
	uint8_t data[INQUIRY_SIZE] = { 0 };
	const struct scsi_command inquiry = {
		.cdb = { 0x12, [4] = sizeof(data) }, .cdb_size = 6,
		.in = data, .in_size = sizeof(data),
	};
	char wwid[VOLUME_WWID_SIZE];
	int r = scsi_open_iscsi(&search->portal, &scsi);

	if (r == 0)
		r = scsi_run(scsi, &inquiry, NULL);
	if (r < 0 || data[0] != 0)
		return r < 0 ? r : -ENODEV;
	set_padded(&seen->vendor, data + 8, 8);
	set_padded(&seen->model, data + 16, 16);
	r = iscsi_probe_wwid(scsi, wwid);
	if (r < 0)
		return r;
	wire_set(&seen->wwid, wwid);
	r = lun_open_scsi(steal_ptr(scsi), &lun);
	if (r < 0)
		return r;
	seen->size_mib = lun_size(lun) >> 20;
	seen_look_into(lun, search->find->cluster, seen);
	return 0;
}

static void tell_unit(const struct search *search, const json_t *target)
{
	static const char *const keys[] = { "wwid",    "size_mib", "vendor",         "model",
					    "content", "what",     "no_reservations", "volume" };
	_cleanup_(wire_freep) Wire__SeenLun *seen = wire_new(&wire__seen_lun__descriptor);
	int r = describe_unit(search, seen);
	json_auto_t *all = NULL;
	json_t *lun;

	if (r == -ENODEV)
		return;
	if (r < 0)
		wire_set(&seen->what, strerror(-r));
	all = wire_to_json(&seen->base, true);
	lun = json_deep_copy(target);
	json_object_set_new(lun, "lun", json_integer(search->portal.lun));
	for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
		json_object_set(lun, keys[i], json_object_get(all, keys[i]));
	find_tell(search->find, "lun", lun);
}

/* REPORT LUNS (SPC-4 6.33), which a target answers at LUN 0 even if it has no such unit. */
static void search_target(struct search *search, const json_t *target)
{
	_cleanup_(scsi_closep) struct scsi *scsi = NULL;
	uint8_t list[LUN_ENTRY_SIZE * (FIND_MAX + 2)] = { 0 };
	const struct scsi_command report = {
		.cdb = { 0xA0, [8] = sizeof(list) >> 8, [9] = sizeof(list) & 0xFF }, .cdb_size = 12,
		.in = list, .in_size = sizeof(list),
	};
	size_t end;
	int r;

	search->portal.lun = 0;
	r = scsi_open_iscsi(&search->portal, &scsi);
	if (r == 0)
		r = scsi_run(scsi, &report, NULL);
	scsi_close(steal_ptr(scsi));
	if (r < 0) {
		search->has_failed = true;
		find_say(search->find, "problem", "the LUNs of %s cannot be listed: %s",
			 search->portal.target, login_problem(search, r));
		return;
	}
	end = list[0] || list[1] ? sizeof(list) : LUN_ENTRY_SIZE + (size_t)(list[2] << 8 | list[3]);
	for (size_t at = LUN_ENTRY_SIZE; at < end && at < sizeof(list); at += LUN_ENTRY_SIZE) {
		search->portal.lun = (uint32_t)(list[at] << 8 | list[at + 1]);
		if (search->luns++ >= FIND_MAX)
			return;
		tell_unit(search, target);
	}
}

static bool portal_answers(struct search *search, const char *portal)
{
	char why[VOLUME_WHY_SIZE];

	if (!json_object_get(search->answers, portal))
		json_object_set_new(search->answers, portal,
				    json_boolean(iscsi_answers(portal, why)));
	return json_is_true(json_object_get(search->answers, portal));
}

/*
 * An array also names portals in networks that this node lacks, and behind address translation it
 * names only such. A target that is not at the asked portal is reached by its first one.
 */
static json_t *describe_target(struct search *search, const struct argv *words, const char *asked)
{
	json_t *portals = json_array(), *unreachable = json_array();
	const char *const *named = (const char *const *)words->items + 1;
	char address[ISCSI_ADDRESS_SIZE];
	uint32_t port;

	for (size_t i = 0; i + 1 < words->count && i < ISCSI_PORTALS_MAX; i++)
		if (iscsi_target_parse_portal(named[i], address, &port) == 0 &&
		    !iscsi_target_has_portal(named, i, named[i]))
			json_array_append_new(portal_answers(search, named[i]) ? portals
									       : unreachable,
					      json_string(named[i]));
	if (!json_array_size(portals))
		json_array_append_new(portals, json_string(asked));
	search->portal.target = words->items[0];
	search->portal.address = iscsi_target_has_portal(named, words->count - 1, asked)
					 ? asked
					 : json_string_value(json_array_get(portals, 0));
	return json_pack("{s:o,s:o,s:s}", "portals", portals, "unreachable", unreachable, "target",
			 words->items[0]);
}

/* Discovery has a CHAP account of its own on many arrays, and most often none. */
static int discover(const struct search *search, struct scsi_targets *ret)
{
	struct scsi_portal anonymous = search->portal;
	int r = scsi_discover_iscsi(&search->portal, ret);

	anonymous.user = anonymous.password = NULL;
	return r < 0 && r != -ETIMEDOUT && search->portal.user &&
			       scsi_discover_iscsi(&anonymous, ret) == 0
		       ? 0
		       : r;
}

void find_iscsi(const struct find *find)
{
	_cleanup_(freep) char *asked =
		mem_printf(strchr(find->address, ':') ? "[%s]:%u" : "%s:%u", find->address,
			   find->port);
	_cleanup_(scsi_targets_free) struct scsi_targets targets = { 0 };
	char initiator[ISCSI_TARGET_SIZE], why[VOLUME_WHY_SIZE];
	json_auto_t *answers = json_object();
	struct search search = {
		.find = find,
		.portal = { .address = asked, .initiator = initiator, .user = find->user,
			    .password = find->password, .timeout_ms = FIND_ANSWER_MS,
			    .any_unit = true },
		.answers = answers,
	};
	int r = iscsi_probe_initiator(find->root, initiator, why);

	if (r < 0) {
		find_say(find, "problem", "%s", why);
		return;
	}
	r = discover(&search, &targets);
	if (r < 0)
		find_say(find, "problem", "the portal does not list its targets for %s: %s",
			 initiator, login_problem(&search, r));
	for (size_t i = 0; i < targets.n && search.luns <= FIND_MAX; i++) {
		json_auto_t *target = describe_target(&search, &targets.items[i], asked);

		if (target)
			search_target(&search, target);
		else
			find_say(find, "problem", "the name of a target is not text");
	}
	if (search.luns > FIND_MAX)
		find_say(find, "problem", "only the first %d LUNs are listed", FIND_MAX);
	if (r == 0 && !search.luns && !search.has_failed)
		find_say(find, "absent", "no LUN was found for this node, whose initiator is %s",
			 initiator);
}
