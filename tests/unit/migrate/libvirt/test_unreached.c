/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which errors of a migration point to a firewall. */
#include "migrate/libvirt/unreached.h"

#include "base/cleanup.h"
#include "tests/unit/unit.h"

static void test_errors(void)
{
	static const struct {
		const char *error;
		bool is_unreached;
	} cases[] = {
		{ "unable to connect to server at '10.0.0.2:49152': Connection timed out", true },
		{ "unable to connect to server at 'fd00::2:49215': Connection refused", true },
		{ "operation failed: job 'migration out' failed: Failed to connect to "
		  "'10.0.0.2:49153': No route to host", true },
		{ "Failed to connect to remote libvirt URI qemu+tls://n2/system: unable to connect "
		  "to server at 'n2:16514': Connection timed out", true },
		{ "unable to connect to server at 'n2:16514': Connection refused", false },
		{ "process exited while connecting to monitor: Failed to connect to 'nas:10809': "
		  "Connection refused", false },
		{ "Failed to connect to '/run/swtpm.sock': No such file or directory", false },
		{ "cannot open '/v/a:49152': Permission denied", false },
		{ "", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		CU_ASSERT_EQUAL(unreached_is_error(cases[i].error), cases[i].is_unreached);
}

UNIT_MAIN("migrate/libvirt/unreached", { "errors", test_errors })
