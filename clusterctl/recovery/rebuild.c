/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/recovery/rebuild.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "backup/file.h"
#include "base/mem.h"
#include "clusterctl/join/first_node.h"
#include "clusterctl/join/setup_private.h"
#include "clusterctl/recovery/keys.h"
#include "join/corosync_conf.h"
#include "join/driver/files.h"

/* The old cluster may have needed more patience than the default has. */
static json_t *profile_of(const json_t *files)
{
	_cleanup_(buf_free) struct buf conf = { 0 };
	unsigned long token_ms = 0;

	keys_take(files, KEYS_COROSYNC_CONF, &conf);
	for (const char *at = buf_str(&conf); *at && !token_ms; at += strcspn(at, "\n")) {
		at += strspn(at, " \t\n");
		if (strncmp(at, "token:", strlen("token:")) == 0)
			token_ms = strtoul(at + strlen("token:"), NULL, 10);
	}
	if (token_ms < RING_TOKEN_MIN_MS || token_ms > RING_TOKEN_MAX_MS)
		token_ms = RING_TOKEN_LAN_MS;
	return json_sprintf("%lums", token_ms);
}

json_t *rebuild_wanted(const struct archive *archive, const struct archive_contents *contents,
		       const json_t *node, json_t *links)
{
	const char *slash = strrchr(archive->path, '/');

	/* The file counts, since a second run must not go on with the records of another one. */
	return json_pack("{s:s,s:s,s:s,s:s,s:s,s:I,s:o,s:o}", "do", SETUP_RESTORE, "cluster",
			 archive->head.cluster, "before", archive->head.uuid, "file",
			 slash ? slash + 1 : archive->path, "node", field_text(node, "name"), "id",
			 field_number(node, "id"), "profile",
			 profile_of(json_object_get(contents->facts, "files")), "links", links);
}

/* A cluster that was made by hand has no key of its CA, and gets a new one. */
static void take_ca(const json_t *files, const char *name, const char *key_name, struct buf *ca,
		    struct buf *key)
{
	if (json_object_get(files, name) && keys_take(files, key_name, key))
		keys_take(files, name, ca);
}

/* Paths and memory in clusterd.conf were those of another machine. */
static bool offer_conf(const json_t *files, struct ctl_error *ret_error)
{
	static const char path[] = CLUSTERD_CONF_DIR "/clusterd.conf.restored";
	_cleanup_(buf_free) struct buf old = { 0 }, present = { 0 };
	int r;

	files_read(CLUSTERD_CONF_DIR "/clusterd.conf", &present);
	if (!keys_take(files, KEYS_CONF, &old) || strcmp(buf_str(&old), buf_str(&present)) == 0)
		return true;
	r = files_write(path, old.data, old.len, 0644, (uid_t)-1);
	if (r < 0)
		return setup_cannot(path, "written", r, ret_error);
	ctl_say("the old clusterd.conf differs from this server's: compare it with %s", path);
	return true;
}

static bool install_files(struct setup *setup, const json_t *kept, struct ctl_error *ret_error)
{
	_cleanup_(setup_files_free) struct setup_files files = { 0 };

	keys_take(kept, KEYS_SECRET, &files.secret_key);
	/* libvirtd must not obey the old CA even until the rekey. */
	if (!field_true(setup->wanted, "new_keys")) {
		take_ca(kept, KEYS_CA, KEYS_CA_KEY, &files.ca, &files.ca_key);
		take_ca(kept, KEYS_QEMU_CA, KEYS_QEMU_CA_KEY, &files.qemu_ca, &files.qemu_ca_key);
	}
	return first_node_install(setup, (uint32_t)field_number(setup->wanted, "id"), &files,
				  ret_error) &&
	       offer_conf(kept, ret_error);
}

/* setup_look() allows only a store that is empty, or that an interrupted run has left. */
static bool set_store_aside(const char *state_dir, struct ctl_error *ret_error)
{
	static const char *const names[] = { "cluster.db-wal", "cluster.db-shm", "cluster.db" };
	_cleanup_(freep) char *stem = mem_printf("%s/unused", state_dir);
	_cleanup_(freep) char *aside = backup_path_unique(stem);

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		_cleanup_(freep) char *from = mem_printf("%s/%s", state_dir, names[i]);
		_cleanup_(freep) char *to = mem_printf("%s.%s", aside, names[i]);

		if (rename(from, to) < 0 && errno != ENOENT)
			return setup_cannot(from, "moved away", -errno, ret_error);
	}
	return true;
}

static bool install_store(struct setup *setup, const struct buf *records,
			  struct ctl_error *ret_error)
{
	const char *state_dir = setup->conf->state_dir;
	_cleanup_(freep) char *path = mem_printf("%s/restored.backup", state_dir);
	_cleanup_(freep) char *node =
		first_node_option(setup->wanted, (uint32_t)field_number(setup->wanted, "id"));
	int r;

	if (setup_run(ret_error, "systemctl", "stop", "clusterd", NULL) ||
	    !set_store_aside(state_dir, ret_error))
		return false;
	if (mkdir(state_dir, 0700) < 0 && errno != EEXIST)
		return setup_cannot(state_dir, "created", -errno, ret_error);
	r = files_write(path, records->data, records->len, 0600, (uid_t)-1);
	if (r < 0)
		return setup_cannot(path, "written", r, ret_error);
	r = setup_run(ret_error, "clusterd", "--restore", path, "--bare", "--node", node, "--ring",
		      field_text(setup->wanted, "profile"), "--yes", setup->cluster, NULL);
	unlink(path);
	return r == 0 && setup_installed(setup, ret_error);
}

bool rebuild_install(struct setup *setup, const struct archive_contents *contents,
		     struct ctl_error *ret_error)
{
	return install_files(setup, json_object_get(contents->facts, "files"), ret_error) &&
	       install_store(setup, &contents->records, ret_error);
}
