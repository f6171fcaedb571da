/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/program.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"

char *api_clusterctl_path(void)
{
	_cleanup_(freep) char *self = realpath("/proc/self/exe", NULL), *built = NULL;

	if (self)
		built = mem_printf("%.*s/../clusterctl/clusterctl",
				   (int)(strrchr(self, '/') - self), self);
	if (built && access(built, X_OK) == 0)
		return steal_ptr(built);
	return mem_strdup(CLUSTERD_BIN_DIR "/clusterctl");
}
