/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm screen: a guest's VNC on stdin and stdout, wherever it runs. */
#include <unistd.h>

#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/vm/guest_stream.h"

int cmd_vm_screen(struct ctl *ctl, const struct cli_call *call)
{
	struct ctl_error error = { 0 };
	int fd;

	if (isatty(STDIN_FILENO) || isatty(STDOUT_FILENO)) {
		error = ctl_error_make(EXIT_USAGE, "invalid",
				       "a terminal cannot show the VM's screen: use the web page, "
				       "or a VNC viewer as described in clusterctl-vm(8)");
		return ctl_fail(ctl, &error);
	}
	fd = guest_stream_open(ctl, json_pack("{s:s,s:s}", "do", "screen", "name",
					      cli_word(call, 0)), &error);
	if (fd < 0)
		return ctl_fail(ctl, &error);
	guest_stream_use(fd);
	return EXIT_OK;
}
