/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vault/settings.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/point.h"
#include "base/mem.h"
#include "base/retention.h"
#include "base/text.h"
#include "process/clock.h"

#define FILE_NAME "vault.json"

enum { FILE_MAX = 1 << 20 };

char *vault_key_path(const char *folder)
{
	return mem_printf("%s/secret.key", folder);
}

void vault_settings_free(struct vault_settings *settings)
{
	json_decref(steal_ptr(settings->json));
	json_decref(steal_ptr(settings->rooms));
	json_decref(steal_ptr(settings->restores));
}

const struct peer_partner *vault_settings_find(const struct vault_settings *settings,
					       const char *name)
{
	for (size_t i = 0; i < settings->n_clusters; i++)
		if (strcmp(settings->clusters[i].name, name) == 0)
			return &settings->clusters[i];
	return NULL;
}

uint64_t vault_settings_room(const struct vault_settings *settings, const char *name)
{
	return (uint64_t)json_integer_value(json_object_get(settings->rooms, name));
}

uint64_t vault_settings_restore_ms(const struct vault_settings *settings, const char *name)
{
	json_int_t from_ms, until_ms, now_ms = (json_int_t)clock_wall_ms();

	if (json_unpack(json_object_get(settings->restores, name), "[I I]", &from_ms, &until_ms) ||
	    now_ms < from_ms || now_ms >= until_ms)
		return 0;
	return (uint64_t)(until_ms - now_ms);
}

static bool parse_optional(struct vault_settings *settings)
{
	json_int_t silent_ms = VAULT_SILENT_DEFAULT_MS;

	settings->restores = json_incref(json_object_get(settings->json, "restores"));
	if (json_unpack(settings->json, "{s?s s?s s?I}", "keep", &settings->keep, "alarm",
			&settings->alarm, "silent_ms", &silent_ms) < 0 || silent_ms < 1)
		return false;
	settings->silent_ms = (uint64_t)silent_ms;
	return !settings->keep || retention_parse(settings->keep, &(struct retention){ 0 }) == 0;
}

static bool parse_rooms(struct vault_settings *settings)
{
	const char *name;
	json_t *bytes;

	settings->rooms = json_incref(json_object_get(settings->json, "rooms"));
	json_object_foreach(settings->rooms, name, bytes)
		if (json_integer_value(bytes) < (json_int_t)VAULT_ROOM_MIN)
			return false;
	return !settings->rooms || json_is_object(settings->rooms);
}

static bool parse(struct vault_settings *settings)
{
	json_t *clusters, *json;
	json_int_t days, port;
	size_t i;

	if (json_unpack(settings->json, "{ss s?s sI sI so}", "directory", &settings->directory,
			"address", &settings->address, "days", &days, "port", &port, "clusters",
			&clusters) < 0 ||
	    settings->directory[0] != '/' || days < 1 || days > VAULT_DAYS_MAX || port < 1 ||
	    port > UINT16_MAX || json_array_size(clusters) > VAULT_CLUSTERS_MAX)
		return false;
	settings->days = (uint32_t)days;
	settings->port = (uint16_t)port;
	json_array_foreach(clusters, i, json) {
		struct peer_partner *cluster = &settings->clusters[settings->n_clusters++];

		cluster->store = settings->directory;
		if (json_unpack(json, "{ss ss}", "name", &cluster->name, "key", &cluster->key) ||
		    !text_valid_name(cluster->name, VAULT_NAME_MAX) ||
		    !backup_valid_sha256(cluster->key))
			return false;
	}
	return parse_rooms(settings) && parse_optional(settings);
}

int vault_settings_read(const char *folder, struct vault_settings *settings, struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/" FILE_NAME, folder);
	int r = backup_file_read_json(path, FILE_MAX, &settings->json);

	if (r == -ENOENT)
		return backup_fail(why, r, "this vault is not set up: see clusterd-vault --help");
	if (r < 0)
		return backup_fail(why, r, "%s cannot be read: %s", path, strerror(-r));
	if (!parse(settings))
		return backup_fail(why, -EBADMSG,
				   "%s is damaged: delete it, and run clusterd-vault setup", path);
	return 0;
}

int vault_settings_write(const char *folder, const struct vault_settings *settings,
			 struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/" FILE_NAME, folder);
	_cleanup_(json_decrefp) json_t *json = NULL;
	json_t *clusters = json_array(), *rooms = json_object(), *restores = json_object();
	int r;

	for (size_t i = 0; i < settings->n_clusters; i++) {
		const char *name = settings->clusters[i].name;

		json_array_append_new(clusters, json_pack("{ss ss}", "name", name, "key",
							  settings->clusters[i].key));
		if (vault_settings_room(settings, name))
			json_object_set(rooms, name, json_object_get(settings->rooms, name));
		if (vault_settings_restore_ms(settings, name))
			json_object_set(restores, name, json_object_get(settings->restores, name));
	}
	json = json_pack("{ss ss* si si so so ss* ss* sI so}", "directory", settings->directory,
			 "address", settings->address, "days", (int)settings->days, "port",
			 settings->port, "clusters", clusters, "rooms", rooms, "keep",
			 settings->keep, "alarm", settings->alarm, "silent_ms",
			 (json_int_t)settings->silent_ms, "restores", restores);
	r = backup_file_write_json(path, json);
	/* The service reads it, and it holds no secret. */
	if (r == 0 && chmod(path, 0644) < 0)
		r = -errno;
	return r < 0 ? backup_fail(why, r, "%s cannot be written: %s", path, strerror(-r)) : 0;
}
