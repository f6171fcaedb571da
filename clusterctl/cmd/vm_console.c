/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm console: the serial console of a VM, wherever it runs.
 *
 * When a VM moves, its console on the old node ends. The command then asks the cluster where the VM
 * is, and opens the console there. It ends if the VM was stopped or another user has taken the
 * console.
 */
#include "base/mem.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/vm/console.h"
#include "clusterctl/vm/guest_stream.h"
#include "clusterctl/vm/location.h"
#include "conf/conf.h"
#include "conf/shell_groups.h"
#include "process/clock.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

enum {
	LOOK_FOR_MS = 60000, /* after the console ended */
	LOOK_AGAIN_MS = 500,
	WHY_MAX = 512,
};

struct session {
	struct ctl *ctl;
	const char *name;
	const char *libvirt_uri;
	char *node; /* where it was open last; NULL before the first time */
	json_int_t generation; /* of the VM then */
	bool take_over;
	bool cut;     /* it ended with its connection: libvirt may not know that yet */
	bool busy;    /* at the last try, another user had the console */
	bool off;     /* at the last try, the VM was off on purpose */
	bool failed;  /* or given up, so that nothing will come */
	bool refused; /* or libvirt was not to be had */
};

static void report_console_open(struct session *session, const struct vm_location *place)
{
	const char *escape = isatty(STDIN_FILENO) ? " Escape with ^]." : "";

	if (!session->node)
		ctl_say("Console of %s on %s.%s", session->name, place->node, escape);
	else if (strcmp(session->node, place->node) == 0)
		ctl_say("Reconnected to the console of %s on %s.%s",
			session->name, place->node, escape);
	else
		ctl_say("%s moved from %s to %s; reconnected to its console.%s", session->name,
			session->node, place->node, escape);
	free(session->node);
	session->node = mem_strdup(place->node);
	session->generation = place->generation;
}

static bool is_state(const struct vm_location *place, const char *state)
{
	return strcmp(place->state, state) == 0;
}

static struct ctl_error error_of_place(const struct session *session,
				       const struct vm_location *place, const char *why)
{
	const char *name = session->name;

	if (is_state(place, "stopped") && strcmp(place->wanted, "stopped") != 0)
		return ctl_error_make(EXIT_FAILED, "wrong-state",
				      "%s is not running yet, so it has no console; to see why, "
				      "run clusterctl vm show %s", name, name);
	if (is_state(place, "stopped") || is_state(place, "failed"))
		return ctl_error_make(EXIT_FAILED, "wrong-state",
				      "%s %s, so it has no console: run clusterctl vm start %s",
				      name, is_state(place, "failed") ? "has failed" : "is stopped",
				      name);
	if (is_state(place, "stopping"))
		return ctl_error_make(EXIT_FAILED, "wrong-state",
				      "%s is being stopped, so it has no console any more (%s)",
				      name, why);
	if (is_state(place, "starting"))
		return ctl_error_make(EXIT_FAILED, "wrong-state",
				      "%s is still starting, so it has no console yet: try again "
				      "shortly (%s)", name, why);
	if (!vm_location_is_alive(place))
		return ctl_error_make(EXIT_FAILED, "wrong-state",
				      "the console of %s is not available: the VM's state is "
				      "%s%s%s%s%s",
				      session->name, place->state, *place->node ? ", on " : "",
				      place->node, *place->why ? ": " : "", place->why);
	return ctl_error_make(EXIT_FAILED, "wrong-state",
			      "cannot open the console of %s on %s (%s): %s",
			      session->name, place->node, place->uri, why);
}

/* If our session ended while the VM stayed in place, another user has taken it over. */
static struct ctl_error error_of_busy(const struct session *session,
				      const struct vm_location *place, const char *why)
{
	const char *name = session->name;

	if (session->node && strcmp(session->node, place->node) == 0 &&
	    session->generation == place->generation && !session->cut)
		return ctl_error_make(EXIT_FAILED, "busy",
				      "the console of %s on %s was taken over by another session; "
				      "to take it back: clusterctl vm console %s --force",
				      name, place->node, name);
	return ctl_error_make(EXIT_FAILED, "busy",
			      "somebody else is using the console of %s on %s (%s); to end their "
			      "session: clusterctl vm console %s --force",
			      name, place->node, why, name);
}

/* Opens it where it is now. False with the error. */
static bool open_once(struct session *session, struct console **ret, struct ctl_error *ret_error)
{
	_cleanup_(vm_location_free) struct vm_location place = { 0 };
	char why[WHY_MAX] = "";
	int r = -ENOENT;

	session->busy = false;
	if (!vm_location_find(session->ctl, session->name, session->libvirt_uri, &place, ret_error))
		return false;
	session->off = is_state(&place, "stopped") && strcmp(place.wanted, "stopped") == 0;
	session->failed = is_state(&place, "failed");
	if (vm_location_is_alive(&place))
		r = console_open(place.uri, place.uuid, session->take_over, ret, why,
				 sizeof(why));
	session->busy = r == -EBUSY;
	session->refused = r == -EIO;
	if (r == 0)
		report_console_open(session, &place);
	else if (r == -EBUSY)
		*ret_error = error_of_busy(session, &place, why);
	else
		*ret_error = error_of_place(session, &place, why);
	return r == 0;
}

/* Retries: the VM may be between two nodes, or the daemon about to come back. */
static bool open_again(struct session *session, struct console **ret, struct ctl_error *ret_error)
{
	uint64_t end_ms = clock_ms() + LOOK_FOR_MS;

	for (;;) {
		clock_sleep(LOOK_AGAIN_MS);
		if (open_once(session, ret, ret_error))
			return true;
		if (session->off || session->failed || (session->busy && !session->cut) ||
		    ret_error->exit == EXIT_NO_SUCH || clock_ms() >= end_ms)
			return false;
		ctl_error_free(ret_error);
	}
}

static int report_vm_off(struct session *session, struct ctl_error *error)
{
	ctl_error_free(error);
	ctl_say("%s is off; its console was closed.", session->name);
	return EXIT_OK;
}

static int console_session_run(struct session *session, struct console *console)
{
	struct ctl_error error = { 0 };

	for (;;) {
		enum console_end end;

		/* The daemon has few places for clients. */
		ctl_disconnect(session->ctl);
		end = console_run(console);
		console_free(console);
		console = NULL;
		if (isatty(STDOUT_FILENO))
			fputs("\r\n", stderr);
		if (end != CONSOLE_CLOSED && end != CONSOLE_CUT)
			return end == CONSOLE_LEFT ? EXIT_OK : EXIT_FAILED;
		ctl_say("The console of %s on %s was closed; checking where the VM is now.",
			session->name,
			session->node);
		/* Never end another user's session on the new node. */
		session->take_over = false;
		session->cut = end == CONSOLE_CUT;
		if (!open_again(session, &console, &error))
			return session->off ? report_vm_off(session, &error)
					    : ctl_fail(session->ctl, &error);
	}
}

/* libvirt lets in its own group, and not ours. error: libvirt's, which an older daemon leaves. */
static bool connect_by_daemon(struct session *session, struct ctl_error *error)
{
	struct ctl_error own = { 0 };
	int fd = guest_stream_open(session->ctl,
				   json_pack("{s:s,s:s,s:b}", "do", "console", "name",
					     session->name, "force", session->take_over), &own);

	if (fd < 0 && strcmp(own.code, "bad-request") == 0) {
		ctl_error_free(&own);
		return false;
	}
	ctl_error_free(error);
	*error = own;
	if (fd < 0)
		return false;
	if (isatty(STDIN_FILENO))
		ctl_say("Escape with ^].");
	guest_stream_use(fd);
	return true;
}

static int connect_terminal(struct session *session)
{
	struct ctl_error error = { 0 };
	struct console *console = NULL;

	/* libvirt knows no grants, and its own rules may admit a confined user to every VM. */
	if (getenv(CONFINED_VARIABLE)) {
		error = ctl_error_make(EXIT_FAILED, "not-ready",
				       "this clusterd is too old to open a console: upgrade it");
		return connect_by_daemon(session, &error) ? EXIT_OK
							  : ctl_fail(session->ctl, &error);
	}
	if (open_once(session, &console, &error))
		return console_session_run(session, console);
	if (session->refused && geteuid() != 0 && connect_by_daemon(session, &error))
		return EXIT_OK;
	return ctl_fail(session->ctl, &error);
}

int cmd_vm_console(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	char why[CONF_WHY_SIZE];
	struct session session = { .ctl = ctl, .name = cli_word(call, 0) };
	struct ctl_error error = { 0 };
	int exit;

	conf_of_node(&conf, why);
	session.libvirt_uri = conf.libvirt_uri;
	session.take_over = cli_has(call, "force");
	if (console_init() < 0) {
		error = ctl_error_make(EXIT_FAILED, "not-ready",
				       "libvirt cannot be used on this node");
		return ctl_fail(ctl, &error);
	}
	console_watch_escape();
	exit = connect_terminal(&session);
	console_unwatch_escape();
	free(session.node);
	return exit;
}
