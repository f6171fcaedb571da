/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/tpm.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/hardware_read.h"
#include "domain/metadata.h"
#include "domain/volume_path.h"

static xmlNode *tpm_find_mark(const xmlNode *domain)
{
	xmlNode *at = dom_element(dom_child(domain, "metadata"));

	while (at && !(at->ns && xmlStrEqual(at->ns->href, BAD_CAST TPM_NAMESPACE)))
		at = dom_element_next(at);
	return at;
}

/* An encrypted state needs a secret of libvirt's, which no other node has. */
static xmlNode *tpm_backend(const xmlNode *domain)
{
	const xmlNode *tpm = dom_child(dom_child(domain, "devices"), "tpm");
	xmlNode *backend = dom_child(tpm, "backend");

	if (!dom_attr_is(backend, "type", "emulator") || dom_next(tpm, "tpm") ||
	    dom_child(backend, "encryption") || dom_child(backend, "source"))
		return NULL;
	return dom_attr_is(backend, "version", "2.0") ? backend : NULL;
}

const char *tpm_directory(const xmlNode *domain)
{
	const char *directory = dom_attr(tpm_find_mark(domain), "dir");

	return directory && *directory == '/' && tpm_backend(domain) ? directory : NULL;
}

char *tpm_directory_in(const char *xml)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	const char *directory;

	if (!strstr(xml, TPM_NAMESPACE) ||
	    dom_read(xml, strlen(xml), DOMAIN_HOOK_MAX, &doc, &why) < 0)
		return NULL;
	directory = tpm_directory(xmlDocGetRootElement(doc));
	return directory ? mem_strdup(directory) : NULL;
}

static char *tpm_place_on(const char *volume, const char *uuid)
{
	return mem_printf("%s/.clusterd/tpm/%s", volume, uuid);
}

static char *tpm_choose_place(const xmlNode *domain, const char *uuid, const char *const *volumes,
			      size_t n)
{
	const char *before = tpm_directory(domain), *nvram = hardware_read_nvram(domain);
	size_t which;

	if (before && domain_path_on_volume(before, volumes, n, &which)) {
		_cleanup_(freep) char *place = tpm_place_on(volumes[which], uuid);

		if (strcmp(place, before) == 0)
			return steal_ptr(place);
	}
	if (nvram && domain_path_on_volume(nvram, volumes, n, &which))
		return tpm_place_on(volumes[which], uuid);
	for (const xmlNode *disk = dom_child(dom_child(domain, "devices"), "disk"); disk;
	     disk = dom_next(disk, "disk")) {
		const char *file = dom_of(disk, "source", "file");

		if (file && !dom_attr_is(disk, "device", "cdrom") &&
		    domain_path_on_volume(file, volumes, n, &which))
			return tpm_place_on(volumes[which], uuid);
	}
	return NULL;
}

void tpm_settle(xmlNode *domain, const char *uuid, const char *const *volumes, size_t volumes_n)
{
	xmlNode *backend = tpm_backend(domain), *metadata = dom_child(domain, "metadata"), *mark;
	_cleanup_(freep) char *place =
		backend ? tpm_choose_place(domain, uuid, volumes, volumes_n) : NULL;
	bool had_mark = tpm_find_mark(domain);

	while ((mark = tpm_find_mark(domain)))
		dom_drop(mark);
	if (!place) {
		if (had_mark && !metadata->children)
			dom_drop(metadata);
		return;
	}
	if (!metadata)
		metadata = dom_add_after(dom_child(domain, "uuid"), "metadata");
	mark = dom_add_first(metadata, "copies");
	dom_set_namespace(mark, "clusterd-tpm", TPM_NAMESPACE);
	dom_set_attr(mark, "dir", place);
	/* Else libvirt removes the state as the guest ends, perhaps before its last copy. */
	dom_set_attr(backend, "persistent_state", "yes");
}

void tpm_settle_text(struct buf *xml, const char *uuid, const char *const *volumes,
		     size_t volumes_n)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	xmlNode *root;

	if (dom_read(buf_str(xml), xml->len, DOMAIN_HOOK_MAX, &doc, &why) < 0)
		return;
	root = xmlDocGetRootElement(doc);
	if (tpm_directory(root))
		return;
	tpm_settle(root, uuid, volumes, volumes_n);
	if (!tpm_directory(root))
		return;
	buf_reset(xml);
	dom_write(root, xml);
}

void tpm_unsettle_text(struct buf *xml)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };

	if (dom_read(buf_str(xml), xml->len, DOMAIN_HOOK_MAX, &doc, &why) < 0 ||
	    !tpm_find_mark(xmlDocGetRootElement(doc)))
		return;
	tpm_settle(xmlDocGetRootElement(doc), "", NULL, 0);
	buf_reset(xml);
	dom_write(xmlDocGetRootElement(doc), xml);
}
