/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-qemu-hook NAME OPERATION SUB EXTRA: libvirt asks before it lets a guest come to life.
 *
 * Installed as /etc/libvirt/hooks/qemu.d/clusterd; libvirt gives the definition on stdin and takes
 * an exit status other than 0 as a refusal, with stderr as the reason. For "migrate" and "restore"
 * it takes what is written to stdout as the definition to use instead: that is how a guest whose
 * screen listened on an address of another node gets one of this node, and how the QEMU of a guest
 * that arrives live gets its TLS policy. At "start", which also precedes a guest that comes by a
 * migration or from a file, its taps are put into their VLANs.
 *
 * Only prepare, start, migrate and restore are asked about. All else passes at once: a refusal of
 * "reconnect" would end running guests when libvirtd starts anew, and this program must not call
 * libvirt, which waits for it. See ask_daemon.h for how a start is told from a move.
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agents/hook/ask_daemon.h"
#include "agents/hook/monitor_link.h"
#include "agents/hook/tls_file.h"
#include "agents/hook/vlans.h"
#include "agents/vm/device/tap_vlan.h"
#include "agents/vm/graphics_address.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "conf/conf.h"
#include "conf/state_file.h"
#include "domain/arrival_options.h"
#include "process/clock.h"

enum { LIMIT_MS = 2000, PATH_SIZE = 150 };

static const char unreadable[] =
	"clusterd's hook could not read the definition that libvirt gave it";

/* Reads libvirt's input. NULL: it exceeds the limit of time or size. */
static char *read_input(size_t *ret_len, uint64_t deadline_ms)
{
	char *text = malloc(HOOK_XML_MAX + 1);
	size_t len = 0;

	while (text && len <= HOOK_XML_MAX) {
		uint64_t now_ms = clock_ms();
		struct pollfd p = { .fd = 0, .events = POLLIN };
		ssize_t n;

		if (now_ms >= deadline_ms || poll(&p, 1, (int)(deadline_ms - now_ms)) <= 0)
			break;
		n = read(0, text + len, HOOK_XML_MAX + 1 - len);
		if (n == 0) {
			text[len] = '\0';
			*ret_len = len;
			return text;
		}
		if (n < 0 && errno != EINTR)
			break;
		len += n > 0 ? (size_t)n : 0;
	}
	free(text);
	return NULL;
}

static int hook_refuse(const char *why)
{
	fprintf(stderr, "%s\n", why);
	return 1;
}

/* No daemon answers. Only the mark shows that a guest belongs to the cluster. */
static int refuse_unasked(const char *why)
{
	char text[900];

	snprintf(text, sizeof(text),
		 "clusterd on this node is not responding (%s), so it is unknown whether this "
		 "managed VM is running elsewhere; run systemctl restart clusterd, or remove "
		 "clusterd's element from the VM's metadata",
		 why);
	return hook_refuse(text);
}

/* This node has lost its lease: its guests are ended, and others may start them. */
static bool is_over(const char *dir)
{
	char path[PATH_SIZE];

	snprintf(path, sizeof(path), "%s/" NOTE_LEASE_OVER, dir);
	return access(path, F_OK) == 0;
}

/* Writes the definition that libvirt is to use here, if it differs from the one that came. */
static int hook_adapt_xml(const char *operation, const char *xml, size_t len, bool marked)
{
	_cleanup_(buf_free) struct buf changed = { 0 };
	_cleanup_(freep) char *with_policy = NULL;
	const char *here = xml;
	char why[400];

	if (marked && graphics_address_adapt_here(xml, len, &changed))
		here = buf_str(&changed);
	if (strcmp(operation, "restore") == 0) {
		/* Saved memory may name the file, too. Its guest can run without it. */
		if (domain_tls_policy_is_in(xml))
			hook_tls_file_write("", why, sizeof(why));
	} else if (hook_tls_file_write("", why, sizeof(why))) {
		here = with_policy = domain_tls_policy_add(here);
		if (!here)
			return hook_refuse(unreadable);
	} else if (access(DOMAIN_TLS_POLICY_DIR "/server-cert.pem", F_OK) == 0) {
		/* Without a certificate the migration is not encrypted, and needs no policy. */
		return hook_refuse(why);
	}
	if (strcmp(here, xml) != 0)
		fputs(here, stdout);
	return 0;
}

/* wrong: the error in clusterd.conf, which names the directory; or "". */
static int hook_ask_permission(const char *operation, const char *question, const char *dir,
			       const char *wrong, uint64_t deadline_ms)
{
	const char *announced;
	char path[PATH_SIZE], why[600] = "";
	bool managed = false;
	struct hook_question q = { .what = question, .deadline_ms = deadline_ms,
				   .ret_managed = &managed };
	struct hook_guest guest;
	enum hook_answer answer;
	size_t len = 0;
	_cleanup_(freep) char *xml = read_input(&len, deadline_ms);

	if (!xml || hook_read_xml(xml, len, &guest) < 0)
		return hook_refuse(unreadable);
	if (guest.marked && is_over(dir))
		return hook_refuse(
			"this node was cut off from the other nodes, which may have started this "
			"VM elsewhere: the VM can start here again once contact is restored");
	q.uuid = guest.uuid;
	q.marked = guest.marked;
	announced = hook_announces(operation) ? NULL : hook_announced(dir, &guest);
	if (announced)
		q.what = announced;
	snprintf(path, sizeof(path), "%s/hook.sock", dir);
	answer = hook_ask(path, &q, why, sizeof(why));
	if (answer == HOOK_MAY && hook_announces(operation))
		hook_announce(dir, &guest, question);
	else if (answer != HOOK_MAY || strcmp(operation, "start") == 0)
		hook_forget(dir, &guest);
	if (answer == HOOK_NO_ANSWER && q.marked)
		return refuse_unasked(*wrong ? wrong : why);
	if (answer == HOOK_MAY_NOT ||
	    (strcmp(operation, "start") == 0 &&
	     (!hook_enter_vlans(xml, tap_vlan_set, why, sizeof(why)) ||
	      !hook_monitor_link_make("", xml, guest.uuid, why, sizeof(why)))))
		return hook_refuse(why);
	/* A guest that was taken over while it ran has no mark. */
	if (!hook_announces(operation) || (!guest.marked && !managed))
		return 0;
	return hook_adapt_xml(operation, xml, len, guest.marked);
}

/* The guest has ended, so the daemon is not asked. */
static int hook_forget_guest(const char *dir, uint64_t deadline_ms)
{
	struct hook_guest guest;
	size_t len = 0;
	_cleanup_(freep) char *xml = read_input(&len, deadline_ms);

	if (xml && hook_read_xml(xml, len, &guest) == 0) {
		hook_forget(dir, &guest);
		hook_monitor_link_remove("", guest.uuid);
	}
	return 0;
}

/* A libvirtd that starts puts taps back on a bridge that was made anew, into its default VLAN. */
static int hook_restore_vlans(uint64_t deadline_ms)
{
	size_t len = 0;
	_cleanup_(freep) char *xml = read_input(&len, deadline_ms);
	char why[600];

	if (xml && !hook_enter_vlans(xml, tap_vlan_set, why, sizeof(why)))
		fprintf(stderr, "%s\n", why);
	return 0;
}

int main(int argc, char **argv)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	char wrong[CONF_WHY_SIZE];
	uint64_t deadline_ms = clock_ms() + LIMIT_MS;
	const char *question = argc > 2 ? hook_question_of(argv[2]) : NULL;

	if (argc > 2 && strcmp(argv[2], "reconnect") == 0)
		return hook_restore_vlans(deadline_ms);
	if (!question && (argc <= 2 || !hook_ends(argv[2])))
		return 0;
	conf_of_node(&conf, wrong);
	if (!question)
		return hook_forget_guest(conf.run_dir, deadline_ms);
	return hook_ask_permission(argv[2], question, conf.run_dir, wrong, deadline_ms);
}
