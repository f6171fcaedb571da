/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-shell: the login shell of users who get the cluster's page and nothing else on a node.
 * Cockpit starts its bridge without the login shell, so this program is also linked into Cockpit's
 * PATH as cockpit-bridge. README.md has the whole way of a login.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "conf/shell_groups.h"
#include "frontends/shell/channels.h"

/* local.mk sets these for this file alone, which compile_commands.json does not know. */
#ifndef CLUSTERD_BIN_DIR
#define CLUSTERD_BIN_DIR "/usr/bin"
#define CLUSTERD_CONFINED_DIR "/usr/share/clusterd/confined"
#endif

#define REAL_SHELL "/bin/bash"
#define REAL_BRIDGE "/usr/bin/cockpit-bridge"
#define BRIDGE_LINK "/usr/local/bin/cockpit-bridge"

enum { EXIT_COCKPIT_TEST = 71, EXIT_REFUSED = 126, EXIT_NOT_STARTED = 127 };

/* A user whom the directory does not name just now is confined, too. */
static bool is_confined(void)
{
	_cleanup_(argv_free) struct argv exempt = { 0 };
	const struct passwd *user = getpwuid(getuid());

	if (!user)
		return true;
	if (strcmp(user->pw_shell, CONFINING_SHELL) != 0)
		return false;
	shell_groups_read("", &exempt);
	for (size_t i = 0; i < exempt.count; i++) {
		const struct group *group = getgrnam(exempt.items[i]);

		if (group && (group->gr_gid == getgid() || group_member(group->gr_gid)))
			return false;
	}
	return true;
}

static int fail_to_start(const char *program)
{
	fprintf(stderr, "clusterd-shell: %s cannot be started: %s\n", program, strerror(errno));
	return EXIT_NOT_STARTED;
}

/* ---------------------------------------------------------------- as the login shell */

/* These are the first two places in which cockpit-session looks for its bridge. */
static bool is_cockpits_bridge(void)
{
	struct stat self, found;

	return stat("/proc/self/exe", &self) == 0 &&
	       (stat("/usr/local/sbin/cockpit-bridge", &found) == 0 ||
		stat(BRIDGE_LINK, &found) == 0) &&
	       self.st_dev == found.st_dev && self.st_ino == found.st_ino;
}

/*
 * Cockpit admits only users whose shell obeys -c "exit 71;". This shell obeys only if the filter
 * comes next, so a missing link locks confined users out, and never gives them a whole bridge.
 */
static int refuse_shell(int argc, char **argv)
{
	if (argc != 3 || strcmp(argv[1], "-c") != 0 || strcmp(argv[2], "exit 71;") != 0)
		fputs("This account has no shell on the cluster's nodes. Use the cluster's web "
		      "page.\n", stderr);
	else if (is_cockpits_bridge())
		return EXIT_COCKPIT_TEST;
	else
		fputs("clusterd-shell: the login is refused, because Cockpit would not confine it. "
		      "Run: ln -s " CONFINING_SHELL " " BRIDGE_LINK "\n", stderr);
	return EXIT_REFUSED;
}

static int run_shell(char **argv)
{
	/* A dash before its name makes it a login shell. */
	static char name[] = "-bash";

	argv[0] = argv[0][0] == '-' ? name : name + 1;
	execv(REAL_SHELL, argv);
	return fail_to_start(REAL_SHELL);
}

/* ---------------------------------------------------------------- as Cockpit's bridge */

/* Stdin and stdout are one socket, which the bridge makes non-blocking for both of us. */
static ssize_t read_server(void *cookie, char *data, size_t size)
{
	ssize_t n;

	while ((n = read(STDIN_FILENO, data, size)) < 0 && (errno == EAGAIN || errno == EINTR))
		poll(&(struct pollfd){ .fd = STDIN_FILENO, .events = POLLIN }, 1, -1);
	return n;
}

static int run_filter(pid_t bridge, int to_bridge)
{
	FILE *from = fopencookie(NULL, "r", (cookie_io_functions_t){ .read = read_server });
	FILE *to = fdopen(to_bridge, "w");
	int r;

	/* The web server sees the end of a session only when nobody holds its socket any more. */
	if (!from || !to || prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != bridge)
		return 1;
	r = channels_pass(from, to);
	if (r < 0 && r != -EPIPE)
		fprintf(stderr, "clusterd-shell: the session ends, because a message for Cockpit's "
				"bridge cannot be passed on: %s\n", strerror(-r));
	return r < 0;
}

/* This process becomes the bridge, so that Cockpit's signals reach it. Its child is the filter. */
static int run_confined_bridge(void)
{
	/*
	 * A package of Cockpit can name programs for the bridge to start, so the bridge sees only
	 * ours. The last two variables keep it from starting a session bus and an SSH agent.
	 */
	static const char *const environment[] = {
		"PATH=" CLUSTERD_BIN_DIR ":/usr/bin:/usr/sbin",
		"LANG=C.UTF-8",
		CONFINED_VARIABLE "=1",
		"HOME=/nonexistent",
		"XDG_DATA_DIRS=" CLUSTERD_CONFINED_DIR,
		"XDG_DATA_HOME=/nonexistent",
		"XDG_CONFIG_HOME=/nonexistent",
		"XDG_RUNTIME_DIR=/nonexistent",
		"DBUS_SESSION_BUS_ADDRESS=unix:path=/nonexistent",
		"SSH_AUTH_SOCK=/nonexistent",
		NULL,
	};
	pid_t bridge = getpid(), filter;
	int ends[2];

	if (chdir("/") < 0 || pipe2(ends, O_CLOEXEC) < 0 || (filter = fork()) < 0)
		return fail_to_start("the filter");
	if (filter == 0) {
		close(ends[0]);
		return run_filter(bridge, ends[1]);
	}
	if (dup2(ends[0], STDIN_FILENO) == STDIN_FILENO)
		execle(REAL_BRIDGE, REAL_BRIDGE, NULL, environment);
	return fail_to_start(REAL_BRIDGE);
}

static int run_bridge(char **argv)
{
	static char path[] = REAL_BRIDGE;

	argv[0] = path;
	execv(path, argv);
	return fail_to_start(path);
}

/* A directory's user with the id of a local account would pass for that account in the bridge. */
static bool is_taken_for_another(void)
{
	const struct passwd *user = getpwuid(getuid());

	if (!user || strcmp(user->pw_shell, CONFINING_SHELL) == 0)
		return false;
	fprintf(stderr, "clusterd-shell: the user id %u belongs to %s, who has another shell: give "
		"the directory's user an id of its own\n", user->pw_uid, user->pw_name);
	return true;
}

int main(int argc, char **argv)
{
	if (argc < 1)
		return EXIT_REFUSED;
	if (strcmp(basename(argv[0]), "cockpit-bridge") == 0)
		return is_confined() ? run_confined_bridge() : run_bridge(argv);
	if (is_taken_for_another())
		return EXIT_REFUSED;
	return is_confined() ? refuse_shell(argc, argv) : run_shell(argv);
}
