/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files of a node: one table serves both for checking and for writing them. */
#include "clusterctl/join/setup_private.h"

#include "api/json_field.h"
#include "base/digest.h"
#include "base/mem.h"
#include "join/corosync_conf.h"
#include "join/corosync_conf_read.h"
#include "join/driver/certificate.h"
#include "join/driver/files.h"

#include <errno.h>
#include <stddef.h>
#include <string.h>
#include <sys/stat.h>

#define COROSYNC_CONF "/etc/corosync/corosync.conf"
#define QEMU_CONF "/etc/libvirt/qemu.conf"

enum { CLUSTER_NAME_SIZE = 256, DIGEST_SIZE = 17 };

struct file {
	const char *path; /* NULL: where clusterd.conf has the key for secrets */
	size_t body;      /* of struct setup_files */
	mode_t mode;
	bool of_qemu; /* QEMU reads it as the user that guests run as */
};

#define BODY(name) offsetof(struct setup_files, name)

static const struct file table[] = {
	{ COROSYNC_CONF, BODY(corosync_conf), 0644, false },
	{ "/etc/corosync/authkey", BODY(authkey), 0400, false },
	{ NULL, BODY(secret_key), 0400, false },
	{ CLUSTERD_CONF_DIR "/ca.key", BODY(ca_key), 0400, false },
	{ "/etc/pki/CA/cacert.pem", BODY(ca), 0644, false },
	{ "/etc/pki/libvirt/servercert.pem", BODY(certificate), 0644, false },
	{ "/etc/pki/libvirt/clientcert.pem", BODY(certificate), 0644, false },
	{ "/etc/pki/libvirt/private/serverkey.pem", BODY(key), 0600, false },
	{ "/etc/pki/libvirt/private/clientkey.pem", BODY(key), 0600, false },
	{ CLUSTERD_CONF_DIR "/qemu-ca.key", BODY(qemu_ca_key), 0400, false },
	{ "/etc/pki/qemu/ca-cert.pem", BODY(qemu_ca), 0644, false },
	{ "/etc/pki/qemu/server-cert.pem", BODY(qemu_certificate), 0644, false },
	{ "/etc/pki/qemu/client-cert.pem", BODY(qemu_certificate), 0644, false },
	{ "/etc/pki/qemu/server-key.pem", BODY(qemu_key), 0600, true },
	{ "/etc/pki/qemu/client-key.pem", BODY(qemu_key), 0600, true },
};

static const struct buf *body_of(const struct file *file, const struct setup_files *files)
{
	return (const struct buf *)(const void *)((const char *)files + file->body);
}

static char *setup_file_path(const struct setup *setup, const struct file *file)
{
	return setup_path(setup, file->path ? file->path : setup->conf->secret_key);
}

static void digest_of(const struct buf *body, char ret[DIGEST_SIZE])
{
	snprintf(ret, DIGEST_SIZE, "%016jx", (uintmax_t)digest_bytes(body->data, body->len));
}

/* ---- what is there already ---- */

static bool setup_wrote_file(const struct setup *setup, const struct buf *body)
{
	char digest[DIGEST_SIZE];
	const json_t *ours;
	size_t i;

	digest_of(body, digest);
	json_array_foreach (setup->ours, i, ours)
		if (strcmp(json_string_value(ours), digest) == 0)
			return true;
	return false;
}

/* ret_cluster: the cluster of a corosync.conf that is in use. */
static bool file_is_replaceable(const struct setup *setup, const struct file *file,
				const char *path, char ret_cluster[CLUSTER_NAME_SIZE])
{
	_cleanup_(certificate_wipe) struct buf body = { 0 };
	char cluster[CLUSTER_NAME_SIZE];
	int error = files_read(path, &body);

	/* The target of a link may come back when something is mounted. */
	if (error)
		return error == -ENOENT && !files_exists(path);
	if (setup_wrote_file(setup, &body) || file->body != BODY(corosync_conf))
		return setup_wrote_file(setup, &body);
	if (corosync_conf_read_unused(buf_str(&body), cluster, sizeof(cluster)))
		return true;
	memcpy(ret_cluster, cluster, sizeof(cluster));
	return false;
}

/* Reports all files at once; otherwise each would take another run. */
bool setup_files_look(const struct setup *setup, struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf taken = { 0 };
	char cluster[CLUSTER_NAME_SIZE] = "";

	for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
		_cleanup_(freep) char *path = setup_file_path(setup, &table[i]);

		if (!file_is_replaceable(setup, &table[i], path, cluster))
			buf_printf(&taken, "%s%s", taken.len ? " " : "", path);
	}
	if (taken.len == 0)
		return true;
	*ret_error = ctl_error_make(
		EXIT_FAILED, "exists",
		"this machine already has files from a cluster or another setup%s%s; if they are "
		"not needed, move them away: %s. Nothing was changed",
		*cluster ? ": it is in a Corosync cluster called " : "", cluster, buf_str(&taken));
	return false;
}

/* ---- certificates ---- */

bool setup_certify(const struct setup *setup, const struct buf *ca, const struct buf *ca_key,
		   const struct buf *key, struct buf *ret, struct ctl_error *ret_error)
{
	const json_t *links = json_object_get(setup->wanted, "links");
	const char *addresses[RING_LINKS_MAX];
	struct certificate_subject subject = {
		.name = field_text(setup->wanted, "node"),
		.addresses = addresses,
	};
	_cleanup_(buf_free) struct buf why = { 0 };

	for (; subject.addresses_n < ARRAY_SIZE(addresses) &&
	       subject.addresses_n < json_array_size(links);
	     subject.addresses_n++)
		addresses[subject.addresses_n] =
			json_string_value(json_array_get(links, subject.addresses_n));
	if (certificate_for_key(ca, ca_key, key, &subject, ret, &why) == 0)
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "failed", "%s", buf_str(&why));
	return false;
}

bool setup_certify_qemu(const struct setup *setup, struct setup_files *files,
			struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	if (certificate_make_key(&files->qemu_key, &why) == 0)
		return setup_certify(setup, &files->qemu_ca, &files->qemu_ca_key, &files->qemu_key,
				     &files->qemu_certificate, ret_error);
	*ret_error = ctl_error_make(EXIT_FAILED, "failed", "%s", buf_str(&why));
	return false;
}

/* ---- writing ---- */

static bool write_setup_files(const struct setup *setup, const struct setup_files *files,
			      struct ctl_error *ret_error)
{
	const uid_t qemu = files_owner_of_qemu();

	for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
		const struct buf *body = body_of(&table[i], files);
		_cleanup_(freep) char *path = setup_file_path(setup, &table[i]);
		int error = body->len == 0 ? 0
					   : files_write(path, body->data, body->len, table[i].mode,
							 table[i].of_qemu ? qemu : (uid_t)-1);

		if (error)
			return setup_cannot(path, "written", error, ret_error);
	}
	return true;
}

static bool conf_has_key(const char *conf, const char *key)
{
	for (const char *line = conf; *line; line += *line == '\n') {
		line += strspn(line, " \t");
		if (strncmp(line, key, strlen(key)) == 0)
			return true;
		line += strcspn(line, "\n");
	}
	return false;
}

/* A migration must notice a dead peer in seconds, not in half a minute. */
static bool shorten_keepalive(const struct setup *setup, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *path = setup_path(setup, QEMU_CONF), *real = realpath(path, NULL);
	_cleanup_(buf_free) struct buf text = { 0 };
	struct stat st;
	int error = real ? files_read(real, &text) : -errno;

	if (!error && stat(real, &st) < 0)
		error = -errno;
	if (error)
		return setup_cannot(path, "read", error, ret_error);
	if (conf_has_key(buf_str(&text), "keepalive_"))
		return true;
	buf_append_str(&text,
		       "\n"
		       "# Written by clusterctl: lets a migration detect a failed node within 4 "
		       "s.\n"
		       "keepalive_interval = 1\n"
		       "keepalive_count = 3\n");
	error = files_write(real, text.data, text.len, st.st_mode & 07777, st.st_uid);
	return !error || setup_cannot(real, "written", error, ret_error);
}

bool setup_install(struct setup *setup, const struct setup_files *files,
		   struct ctl_error *ret_error)
{
	char digest[DIGEST_SIZE];

	setup->started = false;
	if (!setup->ours)
		setup->ours = json_array();
	for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
		const struct buf *body = body_of(&table[i], files);

		digest_of(body, digest);
		if (body->len && !setup_wrote_file(setup, body))
			json_array_append_new(setup->ours, json_string(digest));
	}
	return setup_write_note(setup, false, ret_error) &&
	       write_setup_files(setup, files, ret_error) && shorten_keepalive(setup, ret_error);
}

void setup_files_free(struct setup_files *files)
{
	buf_free(&files->corosync_conf);
	certificate_wipe(&files->authkey);
	certificate_wipe(&files->secret_key);
	buf_free(&files->ca);
	certificate_wipe(&files->ca_key);
	buf_free(&files->certificate);
	certificate_wipe(&files->key);
	buf_free(&files->qemu_ca);
	certificate_wipe(&files->qemu_ca_key);
	buf_free(&files->qemu_certificate);
	certificate_wipe(&files->qemu_key);
}
