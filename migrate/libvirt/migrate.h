/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One live migration away from this node, from the call to its end.
 *
 * Peer to peer, and always with VIR_MIGRATE_PAUSED: the destination's vCPUs stay stopped until the
 * cluster has agreed who owns the guest. libvirt alone can leave two running copies when the link
 * breaks at the wrong moment; a copy that nobody resumes cannot run.
 *
 * migrate_run() blocks to the end of the migration; a second thread watches it (progress, no
 * progress, deadline, wish to cancel) and aborts the job. libvirt's error codes do not tell an
 * abort from a failure, so it keeps in mind why it aborted.
 */
#ifndef MIGRATE_LIBVIRT_MIGRATE_H
#define MIGRATE_LIBVIRT_MIGRATE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <libvirt/libvirt.h>

#include "migrate/copy_method.h"
#include "migrate/libvirt/result.h"
#include "migrate/slowdown.h"
#include "wire/schema.pb-c.h"

struct migrate_progress {
	uint64_t total, done, rate; /* bytes, bytes, bytes per second */
	uint64_t link_rate; /* of the first pass: short ones say little of the link */
	uint32_t pass;
	uint64_t eta_ms;
	uint64_t held_ms; /* until is_held said no */
	uint32_t slowed_percent;
	uint64_t slowed_ms;
	bool of_disks;    /* the figures are those of the disks; the memory follows */
};

struct postcopy_stream;

struct migration {
	const char *libvirt_uri; /* of this node */
	const char *uuid;
	const char *connect_uri; /* the other node's libvirtd */
	const char *data_uri;    /* where memory goes */
	const char *target;      /* address there to listen on; "": what it is set to */
	const char *host;        /* the name in its certificate; "": that in data_uri */
	bool tls;
	bool to_older;            /* the clusterd there gives QEMU no TLS policy (tls_limit.h) */
	uint32_t start_ms;        /* for the destination's QEMU */
	uint32_t bandwidth_mib_s; /* 0: no limit */
	uint64_t speed;           /* bytes a second that went there lately; 0: not known */
	uint32_t max_downtime_ms; /* 0: QEMU's */
	uint32_t max_blackout_ms; /* if it does not end with that, up to this; 0: no more */
	uint32_t max_total_ms;    /* until it is over, without the disks; 0: any */
	uint32_t stall_ms;        /* no progress for so long: give up; 0: never */
	uint64_t due_ms;          /* clock_ms() at which to give up */
	const char *const *shared_paths;
	size_t shared_n;
	/* Disks to copy into files that the destination has; NULL: none. */
	const Wire__Carry *carry;
	struct copy_method method;
	uint32_t slow_from; /* the slowdown with which QEMU begins; 0: none in this try */
	struct slowdown_limit slow_limit;
	struct postcopy_stream *stream; /* NULL: it is no post-copy */
	uint64_t stuck_at; /* result: the bytes that no allowed pause would carry; 0: not so */
	bool was_aborted;  /* result: by us, for whatever reason */

	/*
	 * Others go first: the destination is made ready meanwhile, and next to nothing copied.
	 * Asked by both threads. NULL: never.
	 */
	bool (*is_held)(void *context);
	atomic_bool *cancel; /* set by another thread: give up */
	/* Four times a second, from the second thread. */
	void (*progress)(void *context, const struct migrate_progress *progress);
	void *context;
};

/*
 * OK: the guest is gone from here. FAILED, TIMEOUT, CANCELLED: it is still here. REFUSED: nothing
 * was begun. ABSENT: it is gone, though libvirt calls the move failed.
 */
void migrate_run(virConnectPtr conn, struct migration *move, struct outcome *ret);

/*
 * The definition for the guest's next QEMU, for free(); NULL: libvirt's own will do. It lacks the
 * options of the last arrival (domain/arrival_options.h), which an older clusterd cannot read.
 * The TLS policy is also a proof only if the destination's own hook has added it.
 */
char *migrate_next_definition(virDomainPtr domain, bool with_monitor);
/* Adds libvirt's parameters for where the guest goes; -1 with connection_error(). */
int migrate_add_route(virDomainPtr domain, const struct migration *move,
		      virTypedParameterPtr *params, int *n, int *max);
/* libvirt refused for want of shared storage. 0: we know better; otherwise the reason is in ret. */
int migrate_overrule_unsafe(virDomainPtr domain, const struct migration *move, struct outcome *ret);

/* Aborts the job of libvirt that is on the guest: move or save, no backup. OK if there is none. */
void migrate_abort(virConnectPtr conn, const char *uuid, struct outcome *ret);

/*
 * Whether the guest can leave this node at all, live or by a file: none of the disks that it writes
 * may be this node's own (local_disk.h). libvirt looks at no devices, and at no disk of a guest
 * that is saved. -EPERM with a sentence that names the disk.
 */
int migrate_judge_own(virConnectPtr conn, const char *live_xml, const char *const *shared_paths,
		      size_t n, char *ret_why, size_t why_size);

/* The name of the guest's first snapshot on libvirt's record, for free(); NULL: there is none. */
char *migrate_snapshot(virDomainPtr domain);
/*
 * Whether libvirt would move it live: not while it has snapshots of it on record, which are on this
 * node alone; checkpoints of backup programs do not count. -EPERM with a sentence: what, and what
 * helps.
 */
int migrate_judge_snapshots(virDomainPtr domain, char *ret_why, size_t why_size);

/*
 * The same for a guest that sleeps (ACPI S3). libvirt's migration of one never ends, and cannot be
 * aborted.
 */
int migrate_judge_awake(virDomainPtr domain, char *ret_why, size_t why_size);

/*
 * Whether libvirt's refusal to move without shared storage may be overruled: the files of each disk
 * that the guest writes must lie on one of the paths declared shared, and be opened past the page
 * cache. -EPERM with a sentence that names the disk, and what to do if it is the cache; name is the
 * guest's. conn tells where disks of libvirt's pools are, and may be NULL.
 */
int migrate_judge_unsafe(virConnectPtr conn, const char *name, const char *live_xml,
			 const char *const *shared_paths, size_t n, char *ret_why, size_t why_size);

/*
 * A prefix for libvirt's error after a failed move: "", or which part wants which certificates,
 * because libvirt names at most one file and never says whose. Static.
 */
const char *migrate_tls_advice(bool tls, const char *error);

#endif
