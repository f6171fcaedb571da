/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_SIM_MODEL_STORAGE_BACKEND_H
#define TESTS_SIM_MODEL_STORAGE_BACKEND_H

/*
 * A storage backend keeps a machine's disk. The disk (disk.h) says what is on it, for the
 * invariants; a backend with the daemon's own store has to hold just that, and says so if it does
 * not.
 *
 *	storage_backend_model	the disk itself
 *	storage_backend_sqlite	the store of the daemon, SQLite and all, on files that lose power
 *
 * How much of what was written is there after an end is for the world to say, so that the same seed
 * is the same run with both; how the rest was cut off is for the backend. But with a fault of its
 * own (enum storage_backend_fault) a backend decides it: then the machine has another disk beside
 * its own, which may be there instead.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/core.h"
#include "tests/sim/model/disk.h"
#include "tests/sim/rng.h"
#include "tests/trace/build.h"

/* The fault at the next write or, for reads, at the next start of a daemon. */
enum storage_backend_fault {
	STORAGE_BACKEND_WELL,
	STORAGE_BACKEND_WRITE, /* EIO */
	STORAGE_BACKEND_FULL,
	STORAGE_BACKEND_SYNC,
	STORAGE_BACKEND_POWER, /* fails in the middle, and chance says what is left */
	STORAGE_BACKEND_READ,  /* EIO */
	STORAGE_BACKEND_FAULTS
};

enum storage_backend_end { STORAGE_BACKEND_CLOSED, STORAGE_BACKEND_KILLED, STORAGE_BACKEND_DARK };

enum storage_backend_found {
	STORAGE_BACKEND_AS_IT_IS,
	STORAGE_BACKEND_OTHER,
	STORAGE_BACKEND_DAMAGED,
	STORAGE_BACKEND_FAILED,
	STORAGE_BACKEND_WRONG
};

struct storage_backend {
	const struct storage_backend_kind *kind;
	uint32_t node;
	struct rng rng;                   /* for what makes no difference to the world */
	enum storage_backend_fault fault; /* that is to come */
	char why[400];                    /* of STORAGE_BACKEND_WRONG */
};

struct storage_backend_kind {
	const char *name;
	/* Before the first backend of a world. */
	void (*begin)(uint64_t seed);
	/* Empty; the id is that of the disk. */
	struct storage_backend *(*create)(uint32_t node, uint64_t seed);
	void (*free)(struct storage_backend *backend);
	/* Writes what `clusterd --init` writes. False: wrong. */
	bool (*found)(struct storage_backend *backend, uint64_t id, const struct persist *persists,
		      size_t n);
	/*
	 * A daemon begins: which of the disks is there? other: what may be there instead, or NULL.
	 * may_lose: STORAGE_BACKEND_DAMAGED may be returned; then the backend is empty and has the
	 * disk's id.
	 */
	enum storage_backend_found (*open)(struct storage_backend *backend, const struct disk *disk,
					   const struct disk *other, bool may_lose);
	/* The first n batches of the disk's queue. rested: nothing was written for a while. */
	enum storage_backend_found (*write)(struct storage_backend *backend,
					    const struct disk *disk, size_t n, bool rested);
	/* The daemon ends, if there is one: so many batches are there, and the others are not. */
	bool (*end)(struct storage_backend *backend, const struct disk *disk, size_t n,
		    enum storage_backend_end how);
	/* The files, and what they were when they were copied. None of them is there after wipe. */
	void (*copy)(struct storage_backend *backend);
	void (*turn_back)(struct storage_backend *backend);
	void (*wipe)(struct storage_backend *backend);
	/* The daemon sets the store aside. False: wrong. */
	bool (*set_aside)(struct storage_backend *backend);
	/* A bit turns, somewhere; no daemon runs. False: none has. */
	bool (*flip)(struct storage_backend *backend, uint64_t draw);
};

extern const struct storage_backend_kind storage_backend_model, storage_backend_sqlite;

/* All that is on the disk, into a core of that build; < 0: what core_load_done() says of it. */
int storage_backend_load(const struct disk *disk, const struct build *build, struct core *core);

#endif
