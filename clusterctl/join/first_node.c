/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/join/first_node.h"

#include "api/json_field.h"
#include "base/mem.h"
#include "join/corosync_conf.h"
#include "join/driver/certificate.h"

#include <inttypes.h>
#include <sys/random.h>

enum { AUTHKEY_SIZE = 256, SECRET_KEY_SIZE = 32 };

static char *corosync_conf_of(const json_t *wanted, uint32_t id)
{
	const json_t *links = json_object_get(wanted, "links");
	struct ring ring = {
		.version = 1,
		.name = field_text(wanted, "cluster"),
		.coefficient_ms = RING_COEFFICIENT_MS,
		.idle_rounds = RING_IDLE_ROUNDS,
		.nodes = { { .id = id, .name = field_text(wanted, "node") } },
		.nodes_n = 1,
	};

	ring_token(field_text(wanted, "profile"), &ring.token_ms);
	for (size_t i = 0; i < json_array_size(links); i++)
		ring.nodes[0].links[i] = json_string_value(json_array_get(links, i));
	ring.nodes[0].links_n = json_array_size(links);
	return ring_render(&ring);
}

static bool make_random(struct buf *ret, size_t size, struct ctl_error *ret_error)
{
	if (getrandom(buf_reserve(ret, size), size, 0) == (ssize_t)size) {
		ret->len = size;
		return true;
	}
	*ret_error = ctl_error_make(EXIT_FAILED, "failed",
				    "cannot get random numbers from the system");
	return false;
}

static bool make_ca(const char *name, struct buf *ret_key, struct buf *ret,
		    struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	if (certificate_make_key(ret_key, &why) == 0 &&
	    certificate_make_ca(name, ret_key, ret, &why) == 0)
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "failed", "%s", buf_str(&why));
	return false;
}

static bool make_certificates(const struct setup *setup, struct setup_files *files,
			      struct ctl_error *ret_error)
{
	const char *cluster = field_text(setup->wanted, "cluster");
	_cleanup_(freep) char *of_qemu = mem_printf("%s QEMU", cluster);

	return (files->ca.len || make_ca(cluster, &files->ca_key, &files->ca, ret_error)) &&
	       (files->qemu_ca.len ||
		make_ca(of_qemu, &files->qemu_ca_key, &files->qemu_ca, ret_error)) &&
	       setup_certify(setup, &files->ca, &files->ca_key, &files->key, &files->certificate,
			     ret_error) &&
	       setup_certify_qemu(setup, files, ret_error);
}

bool first_node_install(struct setup *setup, uint32_t id, struct setup_files *files,
			struct ctl_error *ret_error)
{
	_cleanup_(freep) char *conf = corosync_conf_of(setup->wanted, id);

	buf_append_str(&files->corosync_conf, conf);
	return make_random(&files->authkey, AUTHKEY_SIZE, ret_error) &&
	       (files->secret_key.len ||
		make_random(&files->secret_key, SECRET_KEY_SIZE, ret_error)) &&
	       setup_key(setup, &files->key, ret_error) &&
	       make_certificates(setup, files, ret_error) && setup_install(setup, files, ret_error);
}

char *first_node_option(const json_t *wanted, uint32_t id)
{
	const json_t *links = json_object_get(wanted, "links"), *link;
	struct buf node = { 0 };
	size_t i;

	buf_printf(&node, "%" PRIu32 "=%s,%s", id, field_text(wanted, "node"),
		   json_string_value(json_array_get(links, 0)));
	json_array_foreach (links, i, link)
		buf_printf(&node, ",link=%s", json_string_value(link));
	return buf_steal_str(&node);
}
