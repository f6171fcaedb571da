/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Peer settings: which settings of a peer's point its VM gets here. It must not stop, move or bind
 * a VM of this cluster, so it gets no higher priority than those have, and none of their labels.
 */
#ifndef CLUSTERCTL_SITE_PEER_SETTINGS_H
#define CLUSTERCTL_SITE_PEER_SETTINGS_H

#include "clusterctl/client/session.h"

struct peer_settings_scene {
	const json_t *vms;	/* the records of this cluster's other VMs */
	const char *peer;	/* the sender */
	const json_t *own;	/* the record of a VM that comes back; NULL: there is none */
	bool is_test;		/* it becomes a second VM */
};

/* Returns the settings that hold, as an object of texts, and says which do not. */
json_t *peer_settings_choose(const json_t *settings, const struct peer_settings_scene *scene);

#endif
