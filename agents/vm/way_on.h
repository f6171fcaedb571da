/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The way on of a guest that runs: whether it could run again if it were saved or stopped. It holds
 * its files open, so it outlives their removal, and a new QEMU would not find them.
 *
 * The check is of this node, to which a saved guest returns if no other node can restore it.
 */
#ifndef AGENTS_VM_WAY_ON_H
#define AGENTS_VM_WAY_ON_H

#include "agents/vm/vm.h"

/*
 * Before the guest leaves. A live migration that fails costs nothing, so it is only kept from doing
 * harm. False: UNFIT with the reason in ret.
 */
bool way_on_may_leave(const struct request *request, virConnectPtr conn, const char *live_xml,
		      bool is_live, struct outcome *ret);
/* Makes a live migration UNFIT that has failed because its destination lacks something. */
void way_on_judge_failure(const struct request *request, virConnectPtr conn,
			  struct outcome *outcome);

#endif
