/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/file_type.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/cli/text_encoding.h"
#include "clusterctl/vm/ova.h"
#include "clusterctl/vm/vhd.h"
#include "domain/foreign_vm.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

static enum file_type __attribute__((format(printf, 2, 3)))
file_type_refuse(struct buf *why, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	buf_vprintf(why, format, args);
	va_end(args);
	return BROUGHT_OTHER;
}

/* ---- what has a mark of its own ---- */

/* Compressions come first, because their endings come last in a name. */
static const struct file_wrapping wrappings[] = {
	{ "gzip", "gzip", ".gz", 0, 2, "\x1f\x8b" },
	{ "xz", "xz-utils", ".xz", 0, 6, "\xfd\x37zXZ" },
	{ "zstd", "zstd", ".zst", 0, 4, "\x28\xb5\x2f\xfd" },
	{ "zstd", "zstd", ".zstd", 0, 4, "\x50\x2a\x4d\x18" }, /* as pzstd begins a file */
	{ "bzip2", "bzip2", ".bz2", 0, 3, "BZh" },
	{ "vmdk", NULL, ".vmdk", 0, 4, "KDMV" },
	{ "vmdk", NULL, ".vmdk", 0, 4, "COWD" },
	{ "vmdk", NULL, ".vmdk", 0, 21, "# Disk DescriptorFile" },
	{ "vhdx", NULL, ".vhdx", 0, 8, "vhdxfile" },
	{ "vdi", NULL, ".vdi", 64, 4, "\x7f\x10\xda\xbe" },
	{ "qed", NULL, ".qed", 0, 4, "QED\0" },
	{ "qcow", NULL, ".qcow", 0, 8, "QFI\xfb\0\0\0\1" },
	{ "parallels", NULL, ".hds", 0, 16, "WithoutFreeSpace" },
	{ "parallels", NULL, ".hds", 0, 16, "WithouFreSpacExt" },
	{ "vpc", NULL, ".vhd", 0, 8, "conectix" }, /* file_type_wrapping() needs this row last */
};

static const struct file_wrapping *wrapping_of(const struct buf *head)
{
	for (size_t i = 0; i < ARRAY_SIZE(wrappings); i++)
		if (head->len >= wrappings[i].at + wrappings[i].size &&
		    memcmp(head->data + wrappings[i].at, wrappings[i].mark, wrappings[i].size) == 0)
			return &wrappings[i];
	return NULL;
}

char *file_type_bare_name(const char *name)
{
	char *bare = mem_strdup(name);

	for (size_t i = 0; i < ARRAY_SIZE(wrappings); i++) {
		char *dot = strrchr(bare, '.');

		/* No ending of a disk format is shorter than ".raw". */
		if (dot && strcasecmp(dot, wrappings[i].ending) == 0)
			snprintf(dot, strlen(dot) + 1, "%s", wrappings[i].package ? "" : ".raw");
	}
	return bare;
}

static enum file_type judge_mark(const struct buf *head, struct buf *why)
{
	static const struct {
		size_t at, size;
		const char *mark, *what;
	} others[] = {
		{ 0, 4, "PK\x03\x04", "compressed: unpack it with unzip first" },
		{ 0, 4, "\x04\x22\x4d\x18", "compressed: unpack it with lz4 -d first" },
		{ 0, 6, "7z\xbc\xaf\x27\x1c", "compressed: unpack it with 7z x first" },
		{ 0, 4, "\x89LZO", "compressed: unpack it with lzop -d first" },
		{ 0, 4, "Rar!", "compressed: unpack it with unrar x first" },
		{ 0, 4, "VMA\0",
		  "a Proxmox VE backup: extract its disks on the Proxmox host with vma extract "
		  "FILE DIRECTORY" },
		{ 0, 4, "\x14\x20\x28\x01",
		  "a Hyper-V configuration file, which only Hyper-V can read: import the VM's "
		  "disks (.vhdx)" },
		{ 0, 4, "MRVN", "a VMware NVRAM file: import the .vmx file" },
		{ 0, 4, "%PDF", "a PDF document" },
		{ 0, 4,
		  "\x7f"
		  "ELF",
		  "a program" },
	};
	const struct file_wrapping *wrapping = wrapping_of(head);

	if (wrapping && wrapping->package) {
		buf_printf(why, "it is compressed: unpack it with %s -d first", wrapping->name);
		return BROUGHT_PACKED;
	}
	for (size_t i = 0; i < ARRAY_SIZE(others); i++)
		if (head->len >= others[i].at + others[i].size &&
		    memcmp(head->data + others[i].at, others[i].mark, others[i].size) == 0)
			return file_type_refuse(why, "it is %s", others[i].what);
	if (ova_is_header(head->data, head->len))
		return BROUGHT_OVA;
	return BROUGHT_DISK;
}

/* ---- XML ---- */

/* The name of the outermost element, without its prefix: behind declarations and comments. */
static char *root_of(const char *text)
{
	size_t len;

	while (*(text += strspn(text, " \t\r\n")) == '<' && strchr("?!", text[1])) {
		const char *end =
			strncmp(text, "<!--", 4) == 0 ? strstr(text, "-->") : strchr(text, '>');

		if (strncasecmp(text, "<!DOCTYPE html", 14) == 0)
			return mem_strdup("html");
		if (strncmp(text, "<!DOCTYPE", 9) == 0)
			return mem_strdup("!DOCTYPE");
		if (!end)
			return mem_strdup("");
		text = strchr(end, '>') + 1;
	}
	text += *text == '<';
	len = strcspn(text, " \t\r\n/>");
	if (memchr(text, ':', len)) {
		len -= strcspn(text, ":") + 1;
		text += strcspn(text, ":") + 1;
	}
	return mem_strndup(text, len);
}

static enum file_type judge_xml(const char *text, struct buf *why)
{
	static const struct {
		const char *root, *what;
	} others[] = {
		{ "html", "a web page, which a server may have sent instead of the file: read the "
		  "page, and download the file again" },
		{ "!DOCTYPE", "XML with a document type (<!DOCTYPE>), which could pull in other "
			      "files: remove that declaration" },
		{ "VirtualBox", "a VirtualBox configuration file: export the VM with VBoxManage "
		  "export NAME -o NAME.ova, and import that file" },
		{ "configuration",
		  "a Hyper-V configuration file: import the VM's disks (.vhdx, .vhd)" },
		{ "ParallelsVirtualMachine",
		  "a Parallels configuration file: import the VM's disks (.hds)" },
		{ "domainsnapshot", "a snapshot description: get the VM's definition with virsh "
		  "dumpxml --inactive NAME" },
		{ "domstatus", "libvirt's status file for a running guest: get the definition with "
		  "virsh dumpxml --inactive NAME" },
	};
	_cleanup_(freep) char *root = root_of(text);

	for (size_t i = 0; i < ARRAY_SIZE(others); i++)
		if (strcasecmp(root, others[i].root) == 0)
			return file_type_refuse(why, "it is %s", others[i].what);
	return strcmp(root, "Envelope") == 0 ? BROUGHT_OVF : BROUGHT_DEFINITION;
}

/* ---- text ---- */

static enum file_type judge_text(const char *text, struct buf *why)
{
	const char *line = text + strspn(text, " \t\r\n");

	/* VMware's own word for the small file that names the parts of a disk. */
	if (strncasecmp(line, "# Disk DescriptorFile", 21) == 0)
		return BROUGHT_DISK;
	if (*line == '<' && line[1] != '<')
		return judge_xml(line, why);
	if (foreign_vm_is_vmx(text))
		return BROUGHT_VMX;
	if (foreign_vm_is_proxmox(text))
		return BROUGHT_PROXMOX;
	if (strstr(text, "<domain"))
		return file_type_refuse(
			why, "the file has other text before the definition: remove everything "
			"before <domain");
	return file_type_refuse(why, "it is a text file, not a disk image: \"%.*s\"",
				(int)(strcspn(line, "\r\n") < 60 ? strcspn(line, "\r\n") : 60),
				line);
}

enum file_type file_type_judge(const struct buf *head, struct buf *why)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	enum file_type brought = judge_mark(head, why);

	if (brought != BROUGHT_DISK || head->len == 0)
		return brought;
	buf_append(&text, head->data, head->len);
	text_encoding_text(&text);
	return text_encoding_is_text(&text) ? judge_text(buf_str(&text), why) : BROUGHT_DISK;
}

/* Returns false for an empty file. */
static bool file_type_read_head(const char *path, struct buf *head)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	ssize_t n = fd < 0 ? -1 : read(fd, buf_reserve(head, BROUGHT_HEAD), BROUGHT_HEAD);

	if (fd >= 0)
		close(fd);
	head->len = n > 0 ? (size_t)n : 0;
	return n != 0;
}

enum file_type file_type_look(const char *path, struct buf *why)
{
	_cleanup_(buf_free) struct buf head = { 0 };

	if (!file_type_read_head(path, &head))
		return file_type_refuse(why, "the file is empty: copy it from the source again");
	return file_type_judge(&head, why);
}

const struct file_wrapping *file_type_wrapping(const char *path)
{
	_cleanup_(buf_free) struct buf head = { 0 };

	file_type_read_head(path, &head);
	/* A fixed VHD has its mark only at its end. */
	return wrapping_of(&head) ?: vhd_look(path) ? &wrappings[ARRAY_SIZE(wrappings) - 1] : NULL;
}

int file_type_check_disk(const char *path, struct buf *why)
{
	enum file_type brought = file_type_look(path, why);

	if (brought == BROUGHT_OVA)
		buf_append_str(why, "it is an archive (such as an OVA): unpack it with tar first");
	else if (brought != BROUGHT_DISK && brought != BROUGHT_PACKED && brought != BROUGHT_OTHER)
		buf_append_str(why, "it is a VM configuration file, not a disk image");
	return brought == BROUGHT_DISK ? 0 : -EINVAL;
}

/* ---- directories ---- */

/* The first kind that is there counts: beside a .vmx others may lie. */
static const char *const endings[] = { ".vmx", ".ovf", ".ova", ".conf", ".xml" };

static size_t kind_of(const char *name)
{
	const char *dot = strrchr(name, '.');
	size_t kind = 0;

	while (kind < ARRAY_SIZE(endings) &&
	       (!dot || name[0] == '.' || strcasecmp(dot, endings[kind]) != 0))
		kind++;
	return kind;
}

int file_type_find(const char *path, char **ret, struct buf *why)
{
	size_t best = ARRAY_SIZE(endings), n = 0;
	_cleanup_(freep) char *found = NULL;
	struct dirent *entry;
	DIR *list = opendir(path);

	*ret = NULL;
	if (!list)
		return 0;
	while ((entry = readdir(list)) != NULL) {
		size_t kind = kind_of(entry->d_name);

		if (kind > best || kind == ARRAY_SIZE(endings))
			continue;
		n = kind < best ? 1 : n + 1;
		best = kind;
		free(found);
		found = mem_printf("%s/%s", path, entry->d_name);
	}
	closedir(list);
	if (n == 1) {
		*ret = steal_ptr(found);
		return 0;
	}
	if (n)
		buf_printf(why, "it contains the configurations of %zu VMs (%s): specify one of "
			   "these files", n,
			   endings[best]);
	else
		buf_append_str(why, "it contains no VM configuration (.vmx, .ovf, .ova, .conf or "
			       ".xml); to import disk images, specify the image files");
	return -EINVAL;
}
