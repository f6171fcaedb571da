/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_SITE_APPLY_SITE_H
#define CLUSTERD_CORE_SITE_APPLY_SITE_H

/* The part of peers and replicas in other commands (site.h). False comes with a refusal. */

#include "clusterd/core/state/apply_context.h"

/* The VM is this site's, and may start. */
bool apply_site_allows_start(struct apply *apply, const Wire__Vm *vm);
/* No peer names this store. */
bool apply_peers_spare_store(struct apply *apply, const Wire__Volume *store);
/* A backup has taken its snapshot while the VM was off; or it has ended without a point. */
void apply_site_rest(struct apply *apply, Wire__Vm *vm, bool rested);
/* The VM has a new point; or with a failure, a job for its replicas has made none. */
void apply_site_note_point(struct apply *apply, Wire__Vm *vm, const char *failure);
/* The peer has said this of the VM. */
void apply_site_hear(struct apply *apply, Wire__Vm *vm, Wire__Replica *replica,
		     const Wire__SiteVm *word);

#endif
