/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/host_files.h"

#include <string.h>

#include "domain/volume_path.h"
#include "domain/xml_tree.h"

static bool file_is_on_volume(const struct import_target *home, const char *path)
{
	return domain_path_on_volume(path, home->volumes, home->volumes_n, NULL);
}

static void drop_if_empty(xmlNode *node)
{
	if (node && !dom_element(node) && !node->properties)
		dom_drop(node);
}

/* An OEM's Windows finds its licence in one of these. */
static void leave_tables(xmlNode *domain, const struct import_target *home, struct buf *said)
{
	xmlNode *acpi = dom_child(dom_child(domain, "os"), "acpi"), *next;

	for (xmlNode *table = dom_child(acpi, "table"); table; table = next) {
		next = dom_next(table, "table");
		if (file_is_on_volume(home, dom_text(table)))
			continue;
		buf_printf(said, "its ACPI table %s, a file on the source host, is left out: if it "
			   "holds the Windows licence, put the file on a volume\n",
			   dom_text(table));
		dom_drop(table);
	}
	drop_if_empty(acpi);
}

static bool is_uefi(const char *path)
{
	return strcasestr(path, "ovmf") || strcasestr(path, "edk2") || strcasestr(path, "efi");
}

/* Firmware with variables is the business of domain_import_move_nvram(). */
static void leave_bios(xmlNode *domain, const struct import_target *home, struct buf *said)
{
	xmlNode *os = dom_child(domain, "os"), *loader = dom_child(os, "loader");
	const char *path = dom_text(loader);

	if (!*path || dom_attr_is(loader, "type", "pflash") || file_is_on_volume(home, path))
		return;
	buf_printf(said, "its %s %s is left out: each node provides its own\n",
		   is_uefi(path) ? "UEFI firmware" : "BIOS", path);
	if (!is_uefi(path)) {
		dom_drop(loader);
		return;
	}
	dom_set_attr(os, "firmware", "efi");
	dom_drop_attr(loader, "type");
	dom_set_text(loader, "");
}

static void leave_roms(xmlNode *domain, const struct import_target *home, struct buf *said)
{
	xmlNode *devices = dom_child(domain, "devices");

	for (xmlNode *at = dom_element(devices); at; at = dom_element_next(at)) {
		xmlNode *rom = dom_child(at, "rom");
		const char *path = dom_attr(rom, "file");

		if (!path || !*path || file_is_on_volume(home, path))
			continue;
		buf_printf(said,
			   "the ROM %s of its <%s> is left out: the device gets QEMU's own\n", path,
			   (const char *)at->name);
		dom_drop_attr(rom, "file");
		drop_if_empty(rom);
	}
}

/* libvirt makes it itself, if it is not told where. */
static void leave_sockets(xmlNode *domain, const struct import_target *home, struct buf *said)
{
	xmlNode *devices = dom_child(domain, "devices");

	for (xmlNode *at = dom_child(devices, "graphics"); at; at = dom_next(at, "graphics")) {
		xmlNode *listen = dom_child(at, "listen");
		const char *path = dom_attr(listen, "socket");

		if (!path)
			path = dom_attr(at, "socket");
		if (!path)
			continue;
		buf_printf(said, "its display socket %s is replaced by libvirt's default path on "
			   "each node\n",
			   path);
		if (!listen)
			dom_set_attr(dom_add_first(at, "listen"), "type", "socket");
		dom_drop_attr(at, "socket");
		dom_drop_attr(listen, "socket");
	}
}

/* oVirt has them, with a lock manager that no node runs. */
static void leave_leases(xmlNode *domain, const struct import_target *home, struct buf *said)
{
	xmlNode *devices = dom_child(domain, "devices"), *lease = dom_child(devices, "lease");

	if (lease)
		buf_append_str(said, "its leases (<lease>) are left out: the cluster ensures that "
			       "the VM runs on only one node\n");
	for (; lease; lease = dom_child(devices, "lease"))
		dom_drop(lease);
}

void host_files_leave(xmlNode *domain, const struct import_target *home, struct buf *said)
{
	leave_tables(domain, home, said);
	leave_bios(domain, home, said);
	leave_roms(domain, home, said);
	leave_sockets(domain, home, said);
	leave_leases(domain, home, said);
}
