/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The entry point of clusterctl. The rest is in run.c, which the tests link. */
#include "clusterctl/client/session.h"

int main(int argc, char **argv)
{
	return ctl_main(argc, argv);
}
