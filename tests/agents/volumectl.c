/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * volumectl VERB [NAME=VALUE...]: one call of a volume's driver, as the agent makes it, without the
 * cluster around it. Exits 0, or 1 with the sentence; look prints what it saw.
 *
 *	verbs	look format format-force take-over attach admit mount own cut unmount
 *		unmount-force detach grow-device grow-file-system
 *		rights: the LUN's write rights, by the device path
 *	names	driver name path wwid target portal (again for each) lun user cluster node nodes
 *		admission victim victim-admission failover before
 *
 * fence-program prints what dlm.conf has to name. victim is the node to be cut off, which was
 * admitted as victim-admission. A password comes on stdin, if there is a user.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "csv/driver/driver.h"
#include "csv/reservation_key.h"
#include "csv/storage/persistent_reservation.h"
#include "csv/storage/scsi.h"
#include "messages/message.h"

enum { PORTALS_MAX = 8, PASSWORD_SIZE = 300 };

struct call {
	const struct volume_driver *driver;
	struct volume_spec spec;
	const char *portals[PORTALS_MAX], *before;
	uint32_t admission, victim, victim_admission;
};

static int take(struct call *call, char *word)
{
	struct volume_spec *spec = &call->spec;
	char *value = strchr(word, '=');
	const struct {
		const char *name;
		const char **text;
		uint32_t *number;
	} names[] = {
		{ "name", &spec->name, NULL },
		{ "path", &spec->path, NULL },
		{ "wwid", &spec->wwid, NULL },
		{ "target", &spec->iscsi.target, NULL },
		{ "user", &spec->iscsi.user, NULL },
		{ "cluster", &spec->cluster, NULL },
		{ "before", &call->before, NULL },
		{ "lun", NULL, &spec->iscsi.lun },
		{ "node", NULL, &spec->node },
		{ "nodes", NULL, &spec->nodes_max },
		{ "failover", NULL, &spec->array_failover_s },
		{ "admission", NULL, &call->admission },
		{ "victim", NULL, &call->victim },
		{ "victim-admission", NULL, &call->victim_admission },
	};

	if (!value)
		return -1;
	*value++ = '\0';
	if (strcmp(word, "driver") == 0) {
		call->driver = volume_driver_named(value);
		return call->driver ? 0 : -1;
	}
	if (strcmp(word, "portal") == 0 && spec->iscsi.portals_n < PORTALS_MAX) {
		call->portals[spec->iscsi.portals_n++] = value;
		return 0;
	}
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		if (strcmp(word, names[i].name) != 0)
			continue;
		if (names[i].text)
			*names[i].text = value;
		else
			*names[i].number = (uint32_t)strtoul(value, NULL, 10);
		return 0;
	}
	return -1;
}

static int look(const struct call *call, char *why)
{
	struct volume_status s = { 0 };
	int r = call->driver->look(&call->spec, &s, why);

	printf("attached=%d formatted=%d key=%016" PRIx64
	       " mounted=%d owned=%d faults=%u paths=%u/%u "
	       "size=%" PRIu64 " free=%" PRIu64 " lun=%" PRIu64 " write_us=%u wwid=%s\n",
	       s.attached, s.formatted, s.key, s.mounted, s.owned, s.faults, s.paths_up, s.paths,
	       s.size_mib, s.free_mib, s.lun_mib, s.write_us, s.wwid);
	if (r == 0 && *why)
		printf("%s\n", why);
	return r;
}

/* A key that two paths have is there twice. */
static int tell_rights(const char *device, char *why)
{
	_cleanup_(scsi_closep) struct scsi *scsi = NULL;
	uint64_t keys[PR_KEYS_MAX];
	struct pr_holder holder;
	size_t n = 0;
	int r = scsi_open_device_to_read(device, &scsi);

	if (r == 0)
		r = pr_read_holder(scsi, &holder);
	if (r == 0)
		r = pr_read_keys(scsi, keys, PR_KEYS_MAX, &n, NULL);
	if (r < 0) {
		snprintf(why, VOLUME_WHY_SIZE, "%s: %s", device, strerror(-r));
		return r;
	}
	printf("type=%u\n", holder.type);
	for (size_t i = 0; i < n; i++)
		printf("node=%u key=%016" PRIx64 "\n", reservation_key_node(keys[i]), keys[i]);
	return 0;
}

static int run(const char *verb, const struct call *call, char *why)
{
	const struct volume_driver *d = call->driver;
	const struct volume_spec *spec = &call->spec;
	const struct {
		const char *verb;
		int (*step)(const struct volume_spec *spec, char *why);
	} steps[] = { { "attach", d->attach },
		      { "admit", d->admit },
		      { "mount", d->mount },
		      { "own", d->own },
		      { "detach", d->detach } };

	for (size_t i = 0; i < ARRAY_SIZE(steps); i++)
		if (strcmp(verb, steps[i].verb) == 0)
			return steps[i].step(spec, why);
	if (strcmp(verb, "look") == 0)
		return look(call, why);
	if (strcmp(verb, "rights") == 0)
		return tell_rights(spec->path, why);
	if (strncmp(verb, "format", 6) == 0 || strcmp(verb, "take-over") == 0)
		return d->format(spec, strcmp(verb, "format-force") == 0, why);
	if (strncmp(verb, "unmount", 7) == 0)
		return d->unmount(spec, strcmp(verb, "unmount-force") == 0, why);
	if (strncmp(verb, "grow", 4) == 0)
		return d->grow(spec, strcmp(verb, "grow-file-system") == 0, why);
	if (strcmp(verb, "cut") == 0)
		return d->cut(
			spec,
			reservation_key_make(spec->cluster, call->victim, call->victim_admission),
			why);
	snprintf(why, VOLUME_WHY_SIZE, "no such verb");
	return -1;
}

int main(int argc, char **argv)
{
	char why[VOLUME_WHY_SIZE] = "", password[PASSWORD_SIZE] = "";
	_cleanup_(buf_free) struct buf words = { 0 };
	struct call call = {
		.driver = volume_driver_named("gfs2"),
		.spec = { .id = 1,
			  .name = "data1",
			  .target = "",
			  .path = "/clusterstorage/data1",
			  .wwid = "",
			  .iscsi = { .target = "", .user = "", .password = password },
			  .array_failover_s = 60,
			  .cluster = "6ba7b810-9dad-11d1-80b4-00c04fd430c8",
			  .nodes_max = 2,
			  .mount = true },
	};
	int r;

	for (int i = 2; i < argc; i++) {
		if (take(&call, argv[i]) < 0) {
			fprintf(stderr, "volumectl: what is '%s'?\n", argv[i]);
			return 2;
		}
	}
	if (argc == 2 && strcmp(argv[1], "fence-program") == 0)
		return puts(CLUSTERD_AGENT_DIR "/clusterd-dlm-fence") < 0;
	if (argc < 2 || !call.driver)
		return 2;
	if (*call.spec.iscsi.user && fgets(password, sizeof(password), stdin))
		password[strcspn(password, "\n")] = '\0';
	call.spec.iscsi.portals = call.portals;
	call.spec.before = &call.before;
	call.spec.before_n = call.before != NULL;
	call.spec.take_over = strcmp(argv[1], "take-over") == 0;
	if (call.admission)
		call.spec.key =
			reservation_key_make(call.spec.cluster, call.spec.node, call.admission);
	r = run(argv[1], &call, why);
	message_words(why, &words);
	if (r < 0)
		fprintf(stderr, "%s: %s (%d)\n", argv[1], buf_str(&words), r);
	return r < 0;
}
