/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/recovery/keys.h"

#include <errno.h>
#include <string.h>

#include "api/json_field.h"
#include "backup/cluster/archive.h"
#include "base/mem.h"
#include "base/text.h"
#include "conf/conf.h"
#include "join/driver/files.h"

static const struct {
	const char *name, *path;
} table[] = {
	{ KEYS_CONF, CLUSTERD_CONF_DIR "/clusterd.conf" },
	{ KEYS_COROSYNC_CONF, "/etc/corosync/corosync.conf" },
	{ "authkey", "/etc/corosync/authkey" },
	{ KEYS_CA, "/etc/pki/CA/cacert.pem" },
	{ KEYS_CA_KEY, CLUSTERD_CONF_DIR "/ca.key" },
	{ "servercert.pem", "/etc/pki/libvirt/servercert.pem" },
	{ "serverkey.pem", "/etc/pki/libvirt/private/serverkey.pem" },
	{ "clientcert.pem", "/etc/pki/libvirt/clientcert.pem" },
	{ "clientkey.pem", "/etc/pki/libvirt/private/clientkey.pem" },
	{ KEYS_QEMU_CA, "/etc/pki/qemu/ca-cert.pem" },
	{ KEYS_QEMU_CA_KEY, CLUSTERD_CONF_DIR "/qemu-ca.key" },
	{ "qemu-server-cert.pem", "/etc/pki/qemu/server-cert.pem" },
	{ "qemu-server-key.pem", "/etc/pki/qemu/server-key.pem" },
	{ "qemu-client-cert.pem", "/etc/pki/qemu/client-cert.pem" },
	{ "qemu-client-key.pem", "/etc/pki/qemu/client-key.pem" },
};

static bool refuse_unreadable(const char *path, int error, struct ctl_error *ret_error)
{
	*ret_error = error == -EACCES
			     ? ctl_error_make(EXIT_DENIED, "denied", "only root can read %s", path)
			     : ctl_error_make(EXIT_FAILED, "failed", "%s cannot be read: %s", path,
					      strerror(-error));
	return false;
}

bool keys_read_secret(struct buf *ret, struct ctl_error *ret_error)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	char why[CONF_WHY_SIZE];
	int r;

	conf_of_node(&conf, why);
	r = files_read(conf.secret_key, ret);
	if (r < 0)
		return refuse_unreadable(conf.secret_key, r, ret_error);
	if (ret->len == SEAL_KEY_BYTES)
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
				    "%s is not a valid key of %d bytes: copy it from another node",
				    conf.secret_key, SEAL_KEY_BYTES);
	return false;
}

/* The secret key is read last, because a rekey may have replaced it while a person typed. */
bool keys_make_seal(const char *passphrase, char **ret, struct ctl_error *ret_error)
{
	_cleanup_(seal_wipe_buf) struct buf secret_key = { 0 };
	_cleanup_(seal_wipe) struct seal seal = { 0 };
	int r = seal_new(passphrase, SEAL_ROUNDS, &seal);

	if (!keys_read_secret(&secret_key, ret_error))
		return false;
	if (r == 0 && seal_wrap(&seal, &secret_key, ret) == 0)
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "failed", "GnuTLS cannot create the key");
	return false;
}

static void put_file(json_t *files, const char *name, const struct buf *body)
{
	_cleanup_(freep) char *digits = seal_to_hex(body->data, body->len);

	json_object_set_new(files, name, json_string(digits));
	explicit_bzero(digits, 2 * body->len);
}

bool keys_gather(const struct buf *secret_key, json_t **ret, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *files = json_object();

	put_file(files, KEYS_SECRET, secret_key);
	for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
		_cleanup_(seal_wipe_buf) struct buf body = { 0 };
		int r = files_read(table[i].path, &body);

		if (r == 0)
			put_file(files, table[i].name, &body);
		else if (r != -ENOENT)
			return refuse_unreadable(table[i].path, r, ret_error);
	}
	*ret = steal_ptr(files);
	return true;
}

bool keys_take(const json_t *files, const char *name, struct buf *out)
{
	return json_object_get(files, name) && seal_from_hex(field_text(files, name), out) == 0;
}

bool keys_write(const json_t *files, const char *directory, struct ctl_error *ret_error)
{
	const char *name;
	json_t *item;

	json_object_foreach((json_t *)files, name, item) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);
		_cleanup_(seal_wipe_buf) struct buf body = { 0 };
		int r = text_valid_name(name, ARCHIVE_NAME_MAX) && keys_take(files, name, &body)
				? files_write(path, body.data, body.len, 0400, (uid_t)-1)
				: -EBADMSG;

		if (r < 0) {
			*ret_error = ctl_error_make(EXIT_FAILED, "failed", "%s cannot be written: "
						    "%s", path, strerror(-r));
			return false;
		}
	}
	return true;
}
