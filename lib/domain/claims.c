/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/claims.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "domain/xml_tree.h"

struct claimant {
	struct claims *claims;
	const char *holder;
	bool is_written;
};

static void add_claim(const struct claimant *who, enum claim_kind kind, const char *name,
		      const char *scope)
{
	struct claims *claims = who->claims;

	if (!name || !*name)
		return;
	claims->items = mem_resize(claims->items, claims->n + 1, sizeof(*claims->items));
	claims->items[claims->n++] = (struct claim){ kind, mem_strdup(who->holder),
						     mem_strdup(name), mem_strdup(scope),
						     who->is_written };
}

static void add_secrets(const struct claimant *who, const xmlNode *parent, const char *use,
			const char *scope)
{
	for (const xmlNode *at = dom_child(parent, use); at; at = dom_next(at, use)) {
		add_claim(who, CLAIM_SECRET, dom_attr(at, "secret"), scope);
		for (const xmlNode *secret = dom_child(at, "secret"); secret;
		     secret = dom_next(secret, "secret")) {
			add_claim(who, CLAIM_SECRET, dom_attr(secret, "uuid"), scope);
			add_claim(who, CLAIM_SECRET, dom_attr(secret, "usage"), scope);
		}
	}
}

/* Several formats, or a header that is not at the start of its file, make one that nobody knows. */
static char *format_of(const xmlNode *store, const xmlNode *source)
{
	struct buf format = { 0 };

	for (const xmlNode *at = dom_element(store); at; at = dom_element_next(at))
		if ((dom_is(at, "driver") || dom_is(at, "format")) && dom_attr(at, "type"))
			buf_printf(&format, "%s%s", format.len ? "+" : "", dom_attr(at, "type"));
	if (!format.len)
		buf_append_str(&format, "raw");
	if (dom_child(source, "slices") && strcmp(buf_str(&format), "raw") != 0)
		buf_append_str(&format, " with <slices>");
	return buf_steal_str(&format);
}

static char *place_on_server(const xmlNode *source)
{
	struct buf place = { 0 };

	buf_printf(&place, "%s://", dom_attr(source, "protocol"));
	for (const xmlNode *at = dom_child(source, "host"); at; at = dom_next(at, "host"))
		buf_printf(&place, "%s%s%s%s", dom_attr(at, "name") ?: "",
			   dom_attr(at, "port") ? ":" : "", dom_attr(at, "port") ?: "",
			   dom_next(at, "host") ? "," : "");
	buf_printf(&place, "/%s", dom_attr(source, "name") ?: "");
	return buf_steal_str(&place);
}

static void add_server(const struct claimant *who, const xmlNode *source, const char *format)
{
	_cleanup_(freep) char *place = place_on_server(source);

	add_secrets(who, source, "auth", place);
	add_secrets(who, source->parent, "auth", place);
	for (const xmlNode *at = dom_child(source, "host"); at; at = dom_next(at, "host"))
		add_claim(who, CLAIM_SERVER, dom_attr(at, "name"), place);
	if (strcmp(format, "raw") != 0)
		add_claim(who, CLAIM_TRUST,
			  "open any file that the image's header refers to", place);
	if (dom_attr_is(source, "tls", "yes"))
		add_claim(who, CLAIM_TRUST, "log in with its own TLS certificate", place);
	if (dom_child(source, "initiator"))
		add_claim(who, CLAIM_TRUST, "log in with a chosen initiator name", place);
	if (dom_attr_is(source, "protocol", "rbd") && !dom_child(source, "auth") &&
	    !dom_child(source->parent, "auth"))
		add_claim(who, CLAIM_TRUST, "log in with its own keyring in /etc/ceph", place);
	/* The volumes may be exports of the same server. */
	if (dom_attr_is(source, "protocol", "nfs") || dom_attr_is(source, "protocol", "gluster"))
		add_claim(who, CLAIM_TRUST, "open that file with its own access rights", place);
}

/* store: a disk, a backing store, a data store or the variables. The parser bounds the depth. */
static void add_store(const struct claimant *who, const xmlNode *store)
{
	const struct claimant below = { who->claims, who->holder, false };

	add_secrets(who, store, "encryption", "");
	for (const xmlNode *at = dom_child(store, "source"); at; at = dom_next(at, "source")) {
		_cleanup_(freep) char *format = format_of(store, at);

		add_claim(who, CLAIM_FILE, dom_attr(at, "file"), format);
		add_claim(who, CLAIM_FILE, dom_attr(at, "dev"), format);
		add_secrets(who, at, "encryption", "");
		if (dom_attr(at, "protocol"))
			add_server(who, at, format);
		for (const xmlNode *data = dom_child(at, "dataStore"); data;
		     data = dom_next(data, "dataStore"))
			add_store(who, data);
	}
	for (const xmlNode *at = dom_child(store, "backingStore"); at;
	     at = dom_next(at, "backingStore"))
		add_store(&below, at);
}

static void add_part(struct claims *claims, const xmlNode *part)
{
	if (dom_is(part, "disk")) {
		_cleanup_(freep) char *holder =
			mem_printf("its disk %s", dom_of(part, "target", "dev") ?: "");
		const bool is_written =
			!dom_attr_is(part, "device", "cdrom") && !dom_child(part, "readonly");

		add_store(&(struct claimant){ claims, holder, is_written }, part);
	} else if (dom_is(part, "nvram")) {
		const struct claimant who = { claims, "its <nvram>", true };

		add_claim(&who, CLAIM_FILE, dom_text(part), "raw");
		add_store(&who, part);
	} else if (dom_is(part, "tpm")) {
		for (const xmlNode *at = dom_child(part, "backend"); at;
		     at = dom_next(at, "backend"))
			add_secrets(&(struct claimant){ claims, "its TPM" }, at, "encryption", "");
	}
}

void claims_read(const char *xml, struct claims *ret)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(dom_freep) xmlDoc *doc = NULL;

	*ret = (struct claims){ 0 };
	if (dom_read(xml, strlen(xml), DOMAIN_XML_MAX, &doc, &why) < 0)
		return;
	/* libvirt reads each <devices> of a definition that has several. */
	for (const xmlNode *at = dom_element(xmlDocGetRootElement(doc)); at;
	     at = dom_element_next(at))
		for (const xmlNode *part = dom_element(at); part; part = dom_element_next(part))
			add_part(ret, part);
}

void claims_free(struct claims *claims)
{
	for (size_t i = 0; i < claims->n; i++) {
		free(claims->items[i].holder);
		free(claims->items[i].name);
		free(claims->items[i].scope);
	}
	free(claims->items);
	*claims = (struct claims){ 0 };
}

bool claims_have(const struct claims *claims, const struct claim *claim)
{
	for (const struct claim *at = claims->items; at && at < claims->items + claims->n; at++)
		if (at->kind == claim->kind && at->is_written == claim->is_written &&
		    strcmp(at->name, claim->name) == 0 && strcmp(at->scope, claim->scope) == 0)
			return true;
	return false;
}
