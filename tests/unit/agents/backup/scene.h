/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A VM's images, a store, and the real backup agent between them. */
#ifndef TESTS_UNIT_AGENTS_BACKUP_SCENE_H
#define TESTS_UNIT_AGENTS_BACKUP_SCENE_H

#include <sys/types.h>

#include "agents/common/channel.h"
#include "backup/store.h"
#include "base/argv.h"
#include "tests/unit/fake_root.h"
#include "wire/schema.pb-c.h"

#define SCENE_UUID "0b5f3c1e-7a52-4d0c-9a55-3f2f6c1d8e01"
#define SCENE_VM "store/web1-" SCENE_UUID

enum { SCENE_DISKS = 2, SCENE_JOBS = 16 };

/* Its root is the working directory. */
struct scene {
	char root[FAKE_ROOT_SIZE];
	Wire__AgentRequest request;
	Wire__DomainRef domain;
	Wire__BackupOrder order;
	Wire__VmSnapshot snapshot;
	Wire__SnapshotLayer layers[SCENE_DISKS], *layer_list[SCENE_DISKS];
	Wire__BackupPoint point;
	Wire__StoreRules rules;
	Wire__BackupKeys keys;
	char *key;
	char points[SCENE_JOBS][256]; /* by job, from the root */
	struct argv texts;
	/* The agent that runs, and what the last one has said. */
	pid_t agent;
	struct channel *channel;
	Wire__AgentReply *reply;
	uint64_t done, total;
};

/* The VM has the disk vda, a qcow2 image of 4 MiB in volume/vda. */
void scene_begin(struct scene *scene);
void scene_end(struct scene *scene);
/* The next points have that format, and are encrypted unless the passphrase is NULL. */
void scene_use_format_2(struct scene *scene, const char *passphrase);
/* The absolute path, which lasts until the end. */
char *scene_path(struct scene *scene, const char *path);
void scene_set_disk(struct scene *scene, size_t index, const char *target, const char *path,
		    const char *format);

/* Whether that line of the shell succeeds. */
bool shell(const char *format, ...) __attribute__((format(printf, 1, 2)));

void scene_start(struct scene *scene, Wire__BackupOrder__Step step);
/* Waits for progress, or for the reply, which ends the agent; true: that has come. */
bool scene_hear(struct scene *scene);
/* Whether the reply is OK. */
bool scene_finish(struct scene *scene);
bool scene_step(struct scene *scene, Wire__BackupOrder__Step step);
/* Signals the agent (0: closes its socket), and waits for the end of all its processes. */
void scene_kill(struct scene *scene, int number);
bool scene_said(const struct scene *scene, const char *words);

/* The next job's COPY. What the disks show is noted for scene_is_true(). */
void scene_next_job(struct scene *scene);
bool scene_copy(struct scene *scene);
/* COPY and KEEP, which must succeed and give a true point; returns its kind. */
enum backup_kind scene_backup(struct scene *scene);
/* Whether the point of that job has good sums, and shows what the disks did. */
bool scene_is_true(struct scene *scene, uint64_t job);
/* The jobs of the points that are there, the oldest first: "1 2 4". */
const char *scene_jobs(struct scene *scene);

#endif
