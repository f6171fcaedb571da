/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/image_owner.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "domain/device/disk_image.h"
#include "domain/metadata.h"
#include "image/original.h"
#include "migrate/libvirt/local_disk.h"
#include "migrate/libvirt/qemu_process.h"

#define QEMU_CONF "/etc/libvirt/qemu.conf"
enum { CONF_SIZE = 256 * 1024 };

bool image_owner_of_qemu(const char *capabilities, uid_t *ret_user, gid_t *ret_group)
{
	const char *model = strstr(capabilities, "<model>dac</model>");
	const char *label = model ? strstr(model, "<baselabel") : NULL;
	const char *end = model ? strstr(model, "</secmodel>") : NULL;
	unsigned user, group;

	label = label && end && label < end ? strchr(label, '>') : NULL;
	if (!label || sscanf(label, ">+%u:+%u<", &user, &group) != 2)
		return false;
	*ret_user = user;
	*ret_group = group;
	return true;
}

bool image_owner_is_dynamic(const char *conf)
{
	static const char key[] = "dynamic_ownership";
	bool dynamic = true;

	for (const char *line = conf; line; line = strchr(line, '\n')) {
		line += strspn(line, " \t\n");
		if (strncmp(line, key, strlen(key)) != 0)
			continue;
		line += strlen(key) + strspn(line + strlen(key), " \t");
		if (*line == '=')
			dynamic = strtol(line + 1, NULL, 10) != 0;
	}
	return dynamic;
}

static bool is_left_to_libvirt(void)
{
	_cleanup_(freep) char *conf = mem_array(1, CONF_SIZE);

	conf[qemu_process_read_file(QEMU_CONF, conf, CONF_SIZE - 1)] = '\0';
	return image_owner_is_dynamic(conf);
}

/* As in libvirt, a refusal is no error: that file system may not need the change. */
static void image_chown(const char *path, uid_t user, gid_t group)
{
	struct stat st;

	if (stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
	    (st.st_uid != user || st.st_gid != group) && chown(path, user, group) < 0)
		fprintf(stderr, "owner of=%s to=%u:%u failed: %m\n", path, (unsigned)user,
			(unsigned)group);
}

static bool is_shared_file(const Wire__Disk *disk, const char *const *shared, size_t n)
{
	struct stat st;

	/* libvirt makes them at the first start, for QEMU's user, wherever they lie. */
	if (strcmp(disk->target, DOMAIN_VARIABLES_TARGET) == 0 && stat(disk->source, &st) < 0)
		return errno == ENOENT;
	/* libvirt would not label a device below an image that it is to leave alone. */
	for (size_t i = 0; i < disk->n_chain; i++)
		if (stat(disk->chain[i], &st) == 0 && S_ISBLK(st.st_mode))
			return false;
	/* libvirt would take over the original of an import, also below a read-only disk. */
	if (disk->readonly &&
	    original_count_above(disk->source, disk->chain, disk->n_chain) == disk->n_chain)
		return false;
	return !disk->cdrom && strcmp(disk->kind, "file") == 0 &&
	       stat(disk->source, &st) == 0 && S_ISREG(st.st_mode) &&
	       !local_disk_is(disk->source, shared, n);
}

size_t image_owner_choose(const struct buf *xml, Wire__Disk *const *disks, size_t n,
			  const char *const *shared, size_t shared_n, const Wire__Disk **ret)
{
	size_t chosen = 0;

	for (size_t i = 0; i < n; i++)
		if (is_shared_file(disks[i], shared, shared_n) &&
		    !domain_names_owner(buf_str(xml), xml->len, disks[i]->target))
			ret[chosen++] = disks[i];
	return chosen;
}

size_t image_owner_give(struct libvirt_connection *link, const Wire__Disk *const *disks, size_t n,
			const char **ret_targets)
{
	const char *capabilities;
	uid_t user;
	gid_t group;

	if (!n || !is_left_to_libvirt())
		return 0;
	capabilities = connection_capabilities(link);
	if (!capabilities || !image_owner_of_qemu(capabilities, &user, &group))
		return 0;
	for (size_t i = 0; i < n; i++) {
		size_t ours = original_count_above(disks[i]->source, disks[i]->chain,
						   disks[i]->n_chain);

		image_chown(disks[i]->source, user, group);
		for (size_t c = 0; c < ours; c++)
			image_chown(disks[i]->chain[c], user, group);
		ret_targets[i] = disks[i]->target;
	}
	return n;
}

int image_owner_enter(struct libvirt_connection *link, virDomainPtr domain, Wire__Disk *disk,
		      const Wire__AgentRequest *request)
{
	_cleanup_(domain_edit_freep) struct hardware *live = NULL;
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(domain, 0), *list = NULL;
	_cleanup_(buf_free) struct buf text = { 0 };
	char why[DOMAIN_WHY_SIZE];
	const Wire__Disk *chosen;
	const char *target;

	if (!xml)
		return -EIO;
	buf_append_str(&text, xml);
	if (domain_edit_read(xml, text.len, &live, why, sizeof(why)) < 0 ||
	    !image_owner_choose(&text, &disk, 1, (const char *const *)request->shared_paths,
				request->n_shared_paths, &chosen) ||
	    !image_owner_give(link, &chosen, 1, &target))
		return 0;
	/* The list comes first: a label that is not on it would become part of the definition. */
	list = domain_disk_owner_list(live, target);
	if (virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, list, DISK_OWNER_PREFIX,
				 DISK_OWNER_NAMESPACE, VIR_DOMAIN_AFFECT_LIVE) < 0)
		return -EIO;
	return 1;
}
