/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/host_specific.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "domain/volume_path.h"
#include "domain/xml_tree.h"

struct leaving {
	xmlNode *domain, *devices;
	const struct import_target *home;
	struct buf *said;
};

static void __attribute__((format(printf, 2, 3)))
say(struct leaving *leaving, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	buf_vprintf(leaving->said, format, args);
	va_end(args);
	buf_append_byte(leaving->said, '\n');
}

static const char *or_nothing(const char *text)
{
	return text ? text : "";
}

static bool host_drop_children(xmlNode *parent, const char *name)
{
	bool any = false;
	xmlNode *child;

	while ((child = dom_child(parent, name))) {
		dom_drop(child);
		any = true;
	}
	return any;
}

/* ---------------------------------------------------------------- machine types */

/* Red Hat's and Ubuntu's are named after releases, as the first ones of QEMU were: pc-0.12. */
const char *host_specific_machine(const char *machine)
{
	static const struct {
		const char *start, *general;
	} known[] = {
		{ "pc-q35", "q35" }, { "ubuntu-q35", "q35" }, { "q35", "q35" },
		{ "pc-i440fx", "pc" }, { "rhel", "pc" }, { "ubuntu", "pc" }, { "pc", "pc" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(known); i++)
		if (strncmp(machine, known[i].start, strlen(known[i].start)) == 0)
			return known[i].general;
	return NULL;
}

/* ---------------------------------------------------------------- devices */

/*
 * libvirt from 9.1 on writes it into every q35 machine, which has it anyhow, and older ones do not
 * know it. Its action is the default.
 */
static void leave_watchdog(struct leaving *leaving)
{
	xmlNode *next;

	for (xmlNode *at = dom_child(leaving->devices, "watchdog"); at; at = next) {
		const char *action = dom_attr(at, "action");

		next = dom_next(at, "watchdog");
		if (!dom_attr_is(at, "model", "itco"))
			continue;
		if (action && strcmp(action, "reset") != 0)
			say(leaving, "its built-in watchdog (itco) uses the default action, reset, "
			    "instead of %s", action);
		else
			say(leaving, "the entry for its built-in watchdog (itco) is left out: the "
			    "machine type always includes it");
		dom_drop(at);
	}
}

/* libvirt brings these to every host; others are a user's own. */
static bool is_common_filter(const char *name)
{
	static const char *const starts[] = { "allow-", "no-", "clean-traffic",
					      "qemu-announce-self" };

	for (size_t i = 0; i < ARRAY_SIZE(starts); i++)
		if (strncmp(name, starts[i], strlen(starts[i])) == 0)
			return true;
	return false;
}

static void leave_filters(struct leaving *leaving)
{
	for (xmlNode *at = dom_child(leaving->devices, "interface"); at;
	     at = dom_next(at, "interface")) {
		_cleanup_(freep) char *script = mem_strdup(dom_of(at, "script", "path"));
		const char *filter = or_nothing(dom_of(at, "filterref", "filter"));

		if (dom_child(at, "filterref") && !is_common_filter(filter)) {
			say(leaving, "the network filter %s of its network card is left out: it is "
			    "defined on the source host", filter);
			host_drop_children(at, "filterref");
		}
		if (host_drop_children(at, "script"))
			say(leaving, "the script %s for its network card is left out",
			    or_nothing(script));
	}
}

/* Where a screen listens; that of an address is seen to by domain_import_adapt(). */
static void leave_listening(struct leaving *leaving)
{
	for (xmlNode *at = dom_child(leaving->devices, "graphics"); at;
	     at = dom_next(at, "graphics")) {
		const char *network = dom_of(at, "listen", "network");

		if (!network)
			continue;
		say(leaving, "its display listens on libvirt's default address instead of the "
		    "source host's network %s", network);
		host_drop_children(at, "listen");
		dom_drop_attr(at, "listen");
	}
}

/* TLS for SPICE is set up in qemu.conf, with certificates of that host. */
static bool drop_spice_tls(xmlNode *graphics)
{
	const char *port = dom_attr(graphics, "port"), *tls = dom_attr(graphics, "tlsPort");
	bool had = tls && *tls != '-' && !dom_attr_is(graphics, "autoport", "yes");
	xmlNode *next;

	if (tls && (!port || *port == '-'))
		dom_set_attr(graphics, "autoport", "yes");
	dom_drop_attr(graphics, "tlsPort");
	if (dom_attr_is(graphics, "defaultMode", "secure")) {
		dom_drop_attr(graphics, "defaultMode");
		had = true;
	}
	for (xmlNode *at = dom_child(graphics, "channel"); at; at = next) {
		next = dom_next(at, "channel");
		if (!dom_attr_is(at, "mode", "secure"))
			continue;
		dom_drop(at);
		had = true;
	}
	return had;
}

/* oVirt locks a screen with a password that has expired, and sets a new one for each viewer. */
static bool drop_ticket(xmlNode *graphics)
{
	const char *until = dom_attr(graphics, "passwdValidTo");

	if (!until ||
	    (strncmp(until, "1970-", 5) != 0 && !dom_attr_is(graphics, "passwd", "*****")))
		return false;
	dom_drop_attr(graphics, "passwd");
	dom_drop_attr(graphics, "passwdValidTo");
	dom_drop_attr(graphics, "connected");
	return true;
}

/* A screen that has lost its protection must not be open to the network. */
static void stop_listening_everywhere(struct leaving *leaving, xmlNode *graphics)
{
	const char *address = dom_of(graphics, "listen", "address");

	if (!address)
		address = or_nothing(dom_attr(graphics, "listen"));
	if (strcmp(address, "0.0.0.0") != 0 && strcmp(address, "::") != 0)
		return;
	say(leaving,
	    "its display therefore listens on libvirt's default address instead of all addresses");
	host_drop_children(graphics, "listen");
	dom_drop_attr(graphics, "listen");
}

static void leave_protection(struct leaving *leaving)
{
	for (xmlNode *at = dom_child(leaving->devices, "graphics"); at;
	     at = dom_next(at, "graphics")) {
		bool tls = dom_attr_is(at, "type", "spice") && drop_spice_tls(at);
		bool ticket = drop_ticket(at);

		if (tls)
			say(leaving, "its SPICE display no longer requires TLS, which was set up "
			    "on the source host");
		if (ticket)
			say(leaving, "its expired display password is left out: nobody could "
			    "connect with it");
		else if (dom_attr(at, "passwdValidTo"))
			say(leaving,
			    "its display password expires at %s (passwdValidTo)",
			    dom_attr(at, "passwdValidTo"));
		if (tls || ticket)
			stop_listening_everywhere(leaving, at);
	}
}

static void make_vnc(xmlNode *graphics)
{
	while (graphics->properties)
		dom_drop_attr(graphics, (const char *)graphics->properties->name);
	dom_set_attr(graphics, "type", "vnc");
	dom_set_attr(graphics, "autoport", "yes");
}

/* A window on the desktop of that host, or its graphics card. */
static void leave_desktop(struct leaving *leaving)
{
	bool drew = false;
	xmlNode *next;

	for (xmlNode *at = dom_child(leaving->devices, "graphics"); at; at = next) {
		next = dom_next(at, "graphics");
		if (dom_attr_is(dom_child(at, "gl"), "enable", "yes"))
			drew = host_drop_children(at, "gl");
		if (dom_attr_is(at, "type", "egl-headless")) {
			drew = true;
			dom_drop(at);
		} else if (dom_attr_is(at, "type", "sdl") || dom_attr_is(at, "type", "desktop")) {
			say(leaving,
			    "its display was a window on the source host, and now uses VNC");
			make_vnc(at);
		}
	}
	if (!drew)
		return;
	say(leaving, "its display no longer uses the source host's graphics card");
	for (xmlNode *at = dom_child(leaving->devices, "video"); at; at = dom_next(at, "video"))
		host_drop_children(dom_child(at, "model"), "acceleration");
}

static void leave_sound(struct leaving *leaving)
{
	for (xmlNode *at = dom_child(leaving->devices, "audio"); at; at = dom_next(at, "audio")) {
		_cleanup_(freep) char *type = mem_strdup(dom_attr(at, "type"));
		_cleanup_(freep) char *id = mem_strdup(dom_attr(at, "id"));

		if (!type || strcmp(type, "none") == 0 || strcmp(type, "spice") == 0)
			continue;
		say(leaving,
		    "its audio output is discarded instead of going to %s on the source host",
		    type);
		while (at->children)
			dom_drop(at->children);
		while (at->properties)
			dom_drop_attr(at, (const char *)at->properties->name);
		dom_set_attr(at, "id", id ? id : "1");
		dom_set_attr(at, "type", "none");
	}
}

static void leave_directories(struct leaving *leaving)
{
	xmlNode *next;

	for (xmlNode *at = dom_child(leaving->devices, "filesystem"); at; at = next) {
		const char *directory = or_nothing(dom_of(at, "source", "dir"));
		const char *target = or_nothing(dom_of(at, "target", "dir"));

		next = dom_next(at, "filesystem");
		if (domain_path_on_volume(directory, leaving->home->volumes,
					  leaving->home->volumes_n, NULL))
			continue;
		say(leaving, "the directory %s that it shares with the source host is left out: "
		    "make sure that the guest does not wait for it at boot",
		    *directory ? directory : target);
		dom_drop(at);
	}
}

static void leave_random(struct leaving *leaving)
{
	for (xmlNode *at = dom_child(leaving->devices, "rng"); at; at = dom_next(at, "rng")) {
		xmlNode *backend = dom_child(at, "backend");

		if (strcmp(dom_text(backend), "/dev/hwrng") != 0)
			continue;
		say(leaving, "its random numbers come from /dev/urandom, instead of /dev/hwrng");
		dom_set_text(backend, "/dev/urandom");
	}
}

/* ---------------------------------------------------------------- what newer libvirts know */

/*
 * The lists are those of libvirt 9.0, the oldest that a node may have. A guest boots without the
 * others, and with them it would not start on such a node.
 */
static bool is_among(const char *name, const char *const *names, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(name, names[i]) == 0)
			return true;
	return false;
}

static void leave_new_sound(struct leaving *leaving)
{
	static const char *const known[] = { "sb16", "es1370", "pcspk", "ac97",
					     "ich6", "ich7",   "ich9",  "usb" };
	xmlNode *next;

	for (xmlNode *at = dom_child(leaving->devices, "sound"); at; at = next) {
		const char *model = dom_attr(at, "model");

		next = dom_next(at, "sound");
		if (!model || is_among(model, known, ARRAY_SIZE(known)))
			continue;
		say(leaving,
		    "its sound card (%s) is left out: not all libvirt versions support it", model);
		dom_drop(at);
	}
}

static void leave_new_hyperv(struct leaving *leaving)
{
	static const char *const known[] = {
		"relaxed", "vapic", "spinlocks", "vpindex", "runtime", "synic", "stimer", "reset",
		"vendor_id", "frequencies", "reenlightenment", "tlbflush", "ipi", "evmcs", "avic",
	};
	xmlNode *hyperv = dom_child(dom_child(leaving->domain, "features"), "hyperv"), *next;

	for (xmlNode *at = hyperv ? dom_element(hyperv) : NULL; at; at = next) {
		next = dom_element_next(at);
		if (is_among((const char *)at->name, known, ARRAY_SIZE(known)))
			continue;
		say(leaving,
		    "the Hyper-V feature %s is left out: not all libvirt versions support it",
		    (const char *)at->name);
		dom_drop(at);
	}
}

/* ---------------------------------------------------------------- what the host does for it */

static void leave_placement(struct leaving *leaving)
{
	xmlNode *vcpu = dom_child(leaving->domain, "vcpu");

	if (!dom_attr_is(vcpu, "placement", "auto"))
		return;
	dom_drop_attr(vcpu, "placement");
	say(leaving, "automatic NUMA placement by numad is no longer used");
}

static void leave_tuning(struct leaving *leaving)
{
	xmlNode *io = dom_child(leaving->domain, "blkiotune");
	xmlNode *cpu = dom_child(leaving->domain, "cputune");
	bool any = host_drop_children(io, "device");

	any |= host_drop_children(cpu, "cachetune");
	any |= host_drop_children(cpu, "memorytune");
	if (any)
		say(leaving,
		    "limits that refer to disks or caches of the source host are left out");
	if (io && !io->children)
		dom_drop(io);
	if (cpu && !cpu->children)
		dom_drop(cpu);
}

static void leave_pages(struct leaving *leaving)
{
	xmlNode *backing = dom_child(leaving->domain, "memoryBacking");

	if (leaving->home->huge_pages || !host_drop_children(backing, "hugepages"))
		return;
	say(leaving, "its memory no longer uses huge pages: no node has any");
	if (!backing->children)
		dom_drop(backing);
}

static void leave_clock(struct leaving *leaving)
{
	for (xmlNode *at = dom_child(dom_child(leaving->domain, "clock"), "timer"); at;
	     at = dom_next(at, "timer")) {
		if (!dom_attr_is(at, "name", "tsc") || !dom_attr(at, "frequency"))
			continue;
		say(leaving, "the source host's TSC frequency is left out");
		dom_drop_attr(at, "frequency");
	}
}

/* It stays: a guest that is to be protected from its host must not run without a word of that. */
static void tell_encryption(struct leaving *leaving)
{
	if (dom_child(leaving->domain, "launchSecurity"))
		say(leaving, "its memory is encrypted (<launchSecurity>): it starts only on nodes "
		    "whose CPU supports that");
}

static void tell_secrets_in(struct leaving *leaving, const xmlNode *disk, const xmlNode *holder)
{
	static const char *const uses[] = { "auth", "encryption" };

	for (size_t i = 0; i < ARRAY_SIZE(uses); i++)
		for (const xmlNode *secret = dom_child(dom_child(holder, uses[i]), "secret");
		     secret; secret = dom_next(secret, "secret"))
			say(leaving, "its disk %s needs the secret %s: define it in libvirt on "
			    "every node (virsh secret-define)",
			    or_nothing(dom_of(disk, "target", "dev")),
			    dom_attr(secret, "uuid") ? dom_attr(secret, "uuid")
						     : or_nothing(dom_attr(secret, "usage")));
}

/* It needs them wherever it runs, and only its owner has them. */
static void tell_secrets(struct leaving *leaving)
{
	for (const xmlNode *disk = dom_child(leaving->devices, "disk"); disk;
	     disk = dom_next(disk, "disk"))
		for (const xmlNode *at = disk; at; at = dom_child(at, "backingStore")) {
			tell_secrets_in(leaving, disk, at);
			tell_secrets_in(leaving, disk, dom_child(at, "source"));
		}
}

void host_specific_leave(xmlNode *domain, const struct import_target *home, struct buf *said)
{
	static void (*const steps[])(struct leaving *leaving) = {
		leave_placement, leave_tuning, leave_pages, leave_clock, leave_watchdog,
		leave_filters, leave_listening, leave_protection, leave_desktop, leave_sound,
		leave_directories, leave_random, leave_new_sound, leave_new_hyperv,
		tell_encryption, tell_secrets,
	};
	struct leaving leaving = { .domain = domain, .devices = dom_child(domain, "devices"),
				   .home = home, .said = said };

	for (size_t i = 0; i < ARRAY_SIZE(steps); i++)
		steps[i](&leaving);
}
