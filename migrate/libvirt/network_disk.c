/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/network_disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <libxml/parser.h>
#include <libxml/xpath.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "migrate/libvirt/qemu_process.h"

/* A file for each guest, with a range of ports in each line. It has to outlive the daemon. */
#define NOTES "/run/clusterd-network-disks"

/* libvirt turns a disk of an rbd or iSCSI pool into a network disk, and does not show that. */
#define WRITTEN "(//devices/disk|//devices/hostdev)[not(readonly)]"
#define SOURCES \
	WRITTEN "//source[@protocol][not(ancestor::backingStore)]|" \
	WRITTEN "[@type='volume' or @type='vhostuser']/source"

enum { PORT_MAX = 65535, NOTE_MAX = 16384 };

DEFINE_CLEANUP(DIR *, closedir);
DEFINE_CLEANUP(FILE *, fclose);
DEFINE_CLEANUP(xmlDoc *, xmlFreeDoc);
DEFINE_CLEANUP(xmlXPathContext *, xmlXPathFreeContext);
DEFINE_CLEANUP(xmlXPathObject *, xmlXPathFreeObject);

/* ---------------------------------------------------------------- before */

/* Ceph and Gluster name their data servers only when asked; these are their default ports. */
static const char *usual_ports(const char *protocol)
{
#define RBD_PORTS "3300 3300\n6789 6789\n6800 7568\n"
	static const char *const usual[][2] = {
		{ "nbd", "10809 10809\n" }, { "iscsi", "3260 3260\n" },
		{ "nfs", "2049 2049\n" },   { "ssh", "22 22\n" },
		{ "rbd", RBD_PORTS },       { "gluster", "24007 24007\n49152 60999\n" },
	};

	for (size_t i = 0; protocol && i < ARRAY_SIZE(usual); i++)
		if (strcmp(usual[i][0], protocol) == 0)
			return usual[i][1];
	return protocol ? "1 65535\n" : RBD_PORTS "3260 3260\n";
}

static void add_ports(xmlNode *source, struct buf *ports)
{
	xmlChar *protocol = xmlGetProp(source, BAD_CAST "protocol");

	buf_append_str(ports, usual_ports((char *)protocol));
	xmlFree(protocol);
	for (xmlNode *host = source->children; host; host = host->next) {
		xmlChar *named = xmlGetProp(host, BAD_CAST "port");
		uint64_t port;

		if (named && text_parse_uint((char *)named, 1, PORT_MAX, &port) == 0)
			buf_printf(ports, "%u %u\n", (unsigned)port, (unsigned)port);
		xmlFree(named);
	}
}

static int read_ports(const char *xml, struct buf *ports)
{
	_cleanup_(xmlFreeDocp) xmlDoc *doc =
		xmlReadMemory(xml, (int)strlen(xml), NULL, NULL,
			      XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
	_cleanup_(xmlXPathFreeContextp) xmlXPathContext *context =
		doc ? xmlXPathNewContext(doc) : NULL;
	_cleanup_(xmlXPathFreeObjectp) xmlXPathObject *found =
		context ? xmlXPathEval(BAD_CAST SOURCES, context) : NULL;

	for (int i = 0; found && i < xmlXPathNodeSetGetLength(found->nodesetval); i++)
		add_ports(found->nodesetval->nodeTab[i], ports);
	return found ? 0 : -EBADMSG;
}

bool network_disk_is_in(const char *xml)
{
	_cleanup_(buf_free) struct buf ports = { 0 };

	return read_ports(xml, &ports) < 0 || ports.len;
}

/* A disk that was unplugged stays in the note: its socket may outlive it in the same way. */
void network_disk_note(const char *uuid, const char *xml)
{
	_cleanup_(buf_free) struct buf ports = { 0 };
	_cleanup_(freep) char *path = mem_printf(NOTES "/%s", uuid);
	char noted[NOTE_MAX];
	int fd;

	if (read_ports(xml, &ports) < 0 || !ports.len)
		return;
	noted[qemu_process_read_file(path, noted, sizeof(noted) - 1)] = '\0';
	if (strstr(noted, buf_str(&ports)))
		return;
	mkdir(NOTES, 0700);
	fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	if (fd < 0 || write(fd, ports.data, ports.len) != (ssize_t)ports.len)
		fprintf(stderr, "network-disk not-noted uuid=%s reason=\"%m\"\n", uuid);
	if (fd >= 0)
		close(fd);
}

void network_disk_forget(const char *uuid)
{
	_cleanup_(freep) char *path = mem_printf(NOTES "/%s", uuid);

	unlink(path);
}

/* ---------------------------------------------------------------- after */

static bool is_noted(FILE *note, unsigned port)
{
	unsigned first, last;

	rewind(note);
	while (fscanf(note, "%u %u", &first, &last) == 2)
		if (first <= port && port <= last)
			return true;
	return false;
}

/* A socket that no process holds has the inode 0. Its FIN counts as one byte of the queue. */
static bool table_has_write(const char *table, FILE *note)
{
	_cleanup_(fclosep) FILE *file = fopen(table, "re");
	_cleanup_(freep) char *line = NULL;
	unsigned long long inode;
	unsigned port, state, queued;
	size_t size = 0;

	/* The kernel may lack IPv6. */
	if (!file)
		return errno != ENOENT;
	while (getline(&line, &size, file) > 0)
		if (sscanf(line, "%*s %*s %*[^:]:%x %x %x:%*s %*s %*s %*s %*s %llu", &port, &state,
			   &queued, &inode) == 4 &&
		    !inode && queued > 1 &&
		    (state == TCP_FIN_WAIT1 || state == TCP_CLOSING || state == TCP_LAST_ACK) &&
		    is_noted(note, port))
			return true;
	return ferror(file);
}

static bool guest_has_write(const char *uuid)
{
	_cleanup_(freep) char *path = mem_printf(NOTES "/%s", uuid);
	_cleanup_(fclosep) FILE *note = fopen(path, "re");
	int error = errno;
	pid_t pid;

	if (!note)
		return error != ENOENT && error != EACCES;
	/* The question about any guest also reaches the notes of those that run. */
	if (qemu_process_find(uuid, &pid) == 0)
		return false;
	if (table_has_write("/proc/net/tcp", note) || table_has_write("/proc/net/tcp6", note))
		return true;
	/* A later socket to that port is another guest's. */
	unlink(path);
	return false;
}

bool network_disk_write_is_left(const char *uuid)
{
	_cleanup_(closedirp) DIR *notes = uuid ? NULL : opendir(NOTES);
	const struct dirent *entry;

	while (notes && (entry = readdir(notes)))
		if (entry->d_name[0] != '.' && guest_has_write(entry->d_name))
			return true;
	return uuid && guest_has_write(uuid);
}
