/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process/node_updates.h"

#include <glob.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include "base/argv.h"
#include "base/cleanup.h"
#include "process/clock.h"
#include "process/run.h"

enum { PLAN_MAX = 4 << 20, WHY_MAX = 200 };

/* Debian asks for a reboot after a new kernel only if unattended-upgrades is installed. */
static bool kernel_is_newer_than_boot(void)
{
	glob_t files = { 0 };
	struct sysinfo system = { 0 };
	time_t boot_s;
	bool is_newer = false;
	struct stat st;

	sysinfo(&system);
	boot_s = (time_t)(clock_wall_ms() / 1000) - system.uptime;
	glob("/boot/{vmlinu,initr}*", GLOB_BRACE, NULL, &files);
	for (size_t i = 0; i < files.gl_pathc; i++)
		is_newer |= !stat(files.gl_pathv[i], &st) && st.st_ctime > boot_s;
	globfree(&files);
	return is_newer;
}

const char *node_updates_reboot_reason(void)
{
	if (access("/run/reboot-required", F_OK) == 0)
		return "/run/reboot-required exists";
	return kernel_is_newer_than_boot() ? "a kernel or initrd in /boot is newer than the last "
					     "boot"
					   : NULL;
}

/* apt gives a list the server's time of modification, so only its ctime tells of the download. */
static time_t lists_date(void)
{
	glob_t files = { 0 };
	time_t newest = 0;
	struct stat st;

	glob("/var/lib/apt/lists/*{Release,Packages}*", GLOB_BRACE, NULL, &files);
	for (size_t i = 0; i < files.gl_pathc; i++)
		if (lstat(files.gl_pathv[i], &st) == 0 && st.st_ctime > newest)
			newest = st.st_ctime;
	globfree(&files);
	return newest;
}

bool node_updates_read(uint64_t timeout_ms, struct buf *out, struct buf *why)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	const struct run run = { &argv, PLAN_MAX, WHY_MAX, .death_signal = SIGKILL };
	int r;

	argv_add_all(&argv, "/usr/bin/apt-get", "--simulate", "--with-new-pkgs", "upgrade", NULL);
	r = run_program(&run, NULL, 0, timeout_ms, &result);
	if (r < 0)
		buf_printf(why, "apt-get cannot be run: %s", strerror(-r));
	else if (result.timed_out)
		buf_append_str(why, "apt-get did not answer in time");
	else if (!result.exited || result.status)
		buf_printf(why, "apt-get failed: %.*s", (int)strcspn(buf_str(&result.errors), "\n"),
			   buf_str(&result.errors));
	if (why->len)
		return false;
	buf_printf(out, "lists %lld\n%s", (long long)lists_date(),
		   node_updates_reboot_reason() ? "reboot\n" : "");
	for (const char *at = buf_str(&result.output); (at = strstr(at, "\nInst ")); at++)
		buf_printf(out, "%.*s\n", (int)strcspn(at + 1, "\n"), at + 1);
	return true;
}
