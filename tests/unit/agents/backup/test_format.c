/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests format 2 of the store with real images: merges in place, block sums, and encryption. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/batch.h"
#include "backup/damage.h"
#include "backup/delta.h"
#include "backup/headers.h"
#include "backup/join.h"
#include "backup/keys.h"
#include "backup/map.h"
#include "backup/pin.h"
#include "backup/remove.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "file/file.h"
#include "tests/unit/agents/backup/scene.h"
#include "tests/unit/unit.h"

#define KEEP WIRE__BACKUP_ORDER__STEP__KEEP
#define NO_LEFTOVERS                                                                               \
	"test -z \"$(find store -name '.*' ! -name .lock ! -name '*-store' -o -name 'removing*')\""
#define PASSPHRASE "five words make a passphrase"

enum { DIED = 9 };

static unsigned steps_left; /* until this process dies; 0: it does not */
static bool store_is_full;

static void take_step(void)
{
	if (steps_left && !--steps_left)
		_exit(DIED);
}

int __real_fsync(int fd), __wrap_fsync(int fd);
int __real_statvfs(const char *path, struct statvfs *ret);
int __wrap_statvfs(const char *path, struct statvfs *ret);

int __wrap_fsync(int fd)
{
	take_step();
	return __real_fsync(fd);
}

int __wrap_statvfs(const char *path, struct statvfs *ret)
{
	int r = __real_statvfs(path, ret);

	if (store_is_full)
		ret->f_bfree = 1;
	return r;
}

/* The copy tells of runs of two clusters here, and a check of single blocks. */
static void on_progress(void *context, uint64_t bytes)
{
	if (bytes > BACKUP_CLUSTER)
		take_step();
}

/* Each night overwrites data, adds data, and clears data. The disk grows in the third one. */
static void nights(struct scene *scene, int n)
{
	while (n--) {
		int job = (int)scene->order.job + 1;

		if (job == 3)
			CU_ASSERT(shell("qemu-img resize volume/vda 600M && "
					"qemu-io -c 'write -P 33 599M 128k' volume/vda"));
		CU_ASSERT(shell("qemu-io -c 'write -P %d 0 128k' -c 'write -P %d %dk 128k' "
				"-c 'write -z %dk 64k' volume/vda",
				job + 1, job + 64, 1024 + 256 * job, 192 + 64 * job));
		scene_backup(scene);
	}
}

static ino_t inode_of(const struct scene *scene, int job)
{
	_cleanup_(freep) char *path = mem_printf("%s/vda.qcow2", scene->points[job]);
	struct stat st = { 0 };

	CU_ASSERT(stat(path, &st) == 0);
	return st.st_ino;
}

static struct backup_point *point_of(const struct scene *scene, int job)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	struct backup_point *point = NULL;

	CU_ASSERT_FATAL(backup_point_open(scene->points[job], &point, &why) == 0);
	return point;
}

static int remove_job(const struct scene *scene, int job)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	return backup_remove(SCENE_VM, strrchr(scene->points[job], '/') + 1, NULL, &why);
}

static int check_job(const struct scene *scene, int job)
{
	_cleanup_(backup_point_freep) struct backup_point *point = point_of(scene, job);
	_cleanup_(buf_free) struct buf why = { 0 };

	return backup_sums_check(point, NULL, &why);
}

/* ---------------------------------------------------------------- merging */

static void test_chain_of_format_1_goes_on(void)
{
	struct scene scene;
	ino_t base;

	scene_begin(&scene);
	scene.order.keep = (char *)"2";
	nights(&scene, 1);
	scene_use_format_2(&scene, NULL);
	nights(&scene, 1);
	CU_ASSERT_EQUAL(scene.reply->point->kind, WIRE__BACKUP_POINT__KIND__COMPARED);
	nights(&scene, 1);
	base = inode_of(&scene, 2);
	for (int job = 3; job < 6; job++) {
		nights(&scene, 1);
		CU_ASSERT(!*scene.reply->text && scene_is_true(&scene, (uint64_t)job));
		CU_ASSERT_EQUAL(inode_of(&scene, job), base);
	}
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "5 6");
	CU_ASSERT(shell(NO_LEFTOVERS " && qemu-img check %s/vda.qcow2", scene.points[5]));
	scene_end(&scene);
}

/* Removes the first two points in a child, which dies at that step. False: it has fewer steps. */
static bool die_in_removal(unsigned step)
{
	int status = 0;

	if (fork() == 0) {
		struct backup_candidate fates[] = { [2].is_kept = true, [3].is_kept = true };
		struct backup_catalogue all;
		struct buf why = { 0 };

		steps_left = step;
		_exit(backup_catalogue_read(SCENE_VM, &all, &why) ||
		      backup_remove_batch(&all, fates, &(struct backup_progress){ on_progress },
					  &why));
	}
	/* This process inherits the child's qemu-nbd, which a signal ends. */
	for (int one; wait(&one) > 0;)
		status |= WIFEXITED(one) ? WEXITSTATUS(one) : 0;
	CU_ASSERT(status == 0 || status == DIED);
	return status == DIED;
}

static void test_each_crash_point(void)
{
	unsigned void_points = 0;
	struct scene scene;

	scene_begin(&scene);
	scene_use_format_2(&scene, NULL);
	nights(&scene, 4);
	scene.order.keep = (char *)"2";
	CU_ASSERT(shell("cp -a store before"));
	for (unsigned step = 1; die_in_removal(step); step++) {
		CU_ASSERT_FATAL(scene_is_true(&scene, 3) && scene_is_true(&scene, 4));
		/* A point that is going is either true or refused. */
		for (int job = 1; job <= 2; job++) {
			if (access(scene.points[job], F_OK) < 0)
				continue;
			if (check_job(&scene, job) == 0) {
				CU_ASSERT(scene_is_true(&scene, (uint64_t)job));
				continue;
			}
			void_points++;
			CU_ASSERT(shell("ls %s | grep -q removing", scene.points[job]));
		}
		/* The guide's examples copy a store without these files. */
		if (step % 2 == 0)
			CU_ASSERT(shell("rm -f " SCENE_VM "/*/.removing"));
		if (step % 3 == 0)
			CU_ASSERT(shell("rm " SCENE_VM "/*/*.sums"));
		CU_ASSERT(scene_step(&scene, KEEP) && !*scene.reply->text);
		CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "3 4");
		CU_ASSERT_FATAL(scene_is_true(&scene, 3) && scene_is_true(&scene, 4));
		CU_ASSERT(shell(NO_LEFTOVERS " && rm -r store && cp -a before store"));
	}
	CU_ASSERT(void_points >= 10);
	scene_end(&scene);
}

static void test_hard_linked_copy(void)
{
	struct scene scene;

	scene_begin(&scene);
	scene_use_format_2(&scene, NULL);
	nights(&scene, 2);
	CU_ASSERT(shell("cp -al store copy"));
	CU_ASSERT(remove_job(&scene, 1) == 0 && scene_is_true(&scene, 2));
	CU_ASSERT(shell("rm -r store && mv copy store") && scene_is_true(&scene, 1));
	scene_end(&scene);
}

static void test_full_store(void)
{
	struct scene scene;

	scene_begin(&scene);
	scene_use_format_2(&scene, NULL);
	nights(&scene, 2);
	store_is_full = true;
	CU_ASSERT_EQUAL(remove_job(&scene, 1), -ENOSPC);
	store_is_full = false;
	CU_ASSERT(scene_is_true(&scene, 1) && scene_is_true(&scene, 2) && shell(NO_LEFTOVERS));
	scene_end(&scene);
}

static void test_pinned(void)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	struct scene scene;

	scene_begin(&scene);
	scene_use_format_2(&scene, NULL);
	scene.order.keep = (char *)"2";
	nights(&scene, 2);
	point = point_of(&scene, 2);
	CU_ASSERT(backup_pin_write(point, &(struct backup_pin){ true, "why" }, &why) == 0);
	nights(&scene, 1);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "1 2 3");
	nights(&scene, 2);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "2 4 5");
	CU_ASSERT(remove_job(&scene, 2) == -EBUSY && scene_is_true(&scene, 2));
	CU_ASSERT(backup_pin_write(point, &(struct backup_pin){ false }, &why) == 0);
	nights(&scene, 1);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "5 6");
	scene_end(&scene);
}

/* ---------------------------------------------------------------- damage */

static void damage_cluster(const struct scene *scene, int job, uint64_t cluster)
{
	_cleanup_(backup_point_freep) struct backup_point *point = point_of(scene, job);
	_cleanup_(backup_map_freep) struct backup_map *map = NULL, *inner = NULL;
	_cleanup_(backup_image_freep) struct backup_image *stored = NULL;
	_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };

	CU_ASSERT_FATAL(backup_chain_read(point, "vda", &chain, &why) == 0 &&
			backup_map_open(chain.images[0], &map) == 0);
	if (backup_point_is_encrypted(point)) {
		CU_ASSERT_FATAL(backup_chain_open_stored(&chain, &stored, &why) == 0 &&
				backup_map_open_within(stored, &inner) == 0);
		cluster = backup_map_block(inner, cluster);
	}
	CU_ASSERT(shell("printf damage | dd of=%s bs=64k seek=%" PRIu64 " conv=notrunc",
			chain.images[0], backup_map_block(map, cluster)));
}

/* The first 64 clusters, as bits. */
static uint64_t damage_of(const struct scene *scene, int job)
{
	_cleanup_(backup_point_freep) struct backup_point *point = point_of(scene, job);
	_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(freep) uint8_t *damaged = NULL;
	uint64_t bits = 0;

	backup_chain_read_rest(point, "vda", &chain);
	CU_ASSERT_FATAL(chain.n && backup_damage_find(&chain, "vda", NULL, &damaged, &why) == 0);
	for (uint64_t i = 0; i < 64; i++)
		bits |= (uint64_t)backup_clusters_has(damaged, i) << i;
	return bits;
}

static void test_damage_gets_no_new_sum(void)
{
	struct scene scene;

	scene_begin(&scene);
	scene_use_format_2(&scene, NULL);
	nights(&scene, 2);
	CU_ASSERT(shell("cp -a store before"));
	damage_cluster(&scene, 1, 12);
	CU_ASSERT_EQUAL(remove_job(&scene, 1), 0);
	CU_ASSERT_EQUAL(check_job(&scene, 2), -EBADMSG);
	CU_ASSERT_EQUAL(damage_of(&scene, 2), 1 << 12);
	for (int job = 1; job <= 2; job++) {
		CU_ASSERT(shell("rm -r store && cp -a before store"));
		damage_cluster(&scene, job, 1);
		CU_ASSERT_EQUAL(remove_job(&scene, 1), -EBADMSG);
		CU_ASSERT_EQUAL(damage_of(&scene, 2), job == 1 ? 0 : 1 << 1);
	}
	CU_ASSERT(scene_is_true(&scene, 1));
	CU_ASSERT(shell("rm -r store && cp -a before store && rm -r %s", scene.points[1]));
	CU_ASSERT_EQUAL(damage_of(&scene, 2), ~(uint64_t)(3 | 1 << 5 | 3 << 24));
	scene_end(&scene);
}

/* ---------------------------------------------------------------- encryption */

static int count_extent(void *bytes, const struct backup_extent *extent, struct buf *why)
{
	*(uint64_t *)bytes += extent->length;
	return 0;
}

static void check_delta(const struct scene *scene, int job, uint64_t looked_at)
{
	_cleanup_(backup_point_freep) struct backup_point *point = point_of(scene, job);
	_cleanup_(backup_point_freep) struct backup_point *base = point_of(scene, job - 1);
	_cleanup_(backup_delta_freep) struct backup_delta *delta = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	uint64_t bytes = 0;

	CU_ASSERT_FATAL(backup_delta_open(point, base, "vda", NULL, &delta, &why) == 0);
	CU_ASSERT(backup_delta_read(delta, 0, count_extent, &bytes, NULL, &why) == 0);
	CU_ASSERT_EQUAL(bytes, 5 * BACKUP_CLUSTER);
	CU_ASSERT_EQUAL(backup_delta_bytes(delta, 0), looked_at * BACKUP_CLUSTER);
}

static void test_encrypted(void)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf xml = { 0 }, why = { 0 };
	struct scene scene;

	scene_begin(&scene);
	scene.order.keep = (char *)"2";
	nights(&scene, 1);
	CU_ASSERT(shell("grep -rq AAAAAAAAAAAA store && grep -rq graphics store"));
	scene_use_format_2(&scene, PASSPHRASE);
	nights(&scene, 1);
	CU_ASSERT_EQUAL(scene.reply->point->kind, WIRE__BACKUP_POINT__KIND__FULL);
	check_delta(&scene, 2, 19);
	nights(&scene, 2);
	CU_ASSERT(scene.reply->point->stored_bytes < 16 * BACKUP_CLUSTER);
	CU_ASSERT(!*scene.reply->text && scene_is_true(&scene, 3));
	check_delta(&scene, 4, 5);
	CU_ASSERT(shell("! grep -rE '[A-D]{12}|graphics' store && " NO_LEFTOVERS));

	point = point_of(&scene, 4);
	CU_ASSERT(backup_point_get(point, BACKUP_DEFINITION, 4096, &xml, &why) == 0 &&
		  strstr(buf_str(&xml), "graphics"));
	damage_cluster(&scene, 3, 12);
	CU_ASSERT_EQUAL(damage_of(&scene, 4), 1 << 12);

	CU_ASSERT(shell("printf %%032d 8 >secret.key"));
	CU_ASSERT(!scene_copy(&scene) && scene_said(&scene, "does not decrypt"));
	scene_end(&scene);
}

/* Whether the next backup says these words; NULL: whether it says nothing. */
static bool next_backup_says(struct scene *scene, const char *words)
{
	bool says = scene_copy(scene) && (words ? scene_said(scene, words) : !*scene->reply->text);

	return scene_step(scene, KEEP) && says;
}

static void test_other_encryption_is_told(void)
{
	struct scene scene;

	scene_begin(&scene);
	scene.order.cluster = (char *)"aaaaaaaa-0000-4000-8000-000000000001";
	scene_use_format_2(&scene, NULL);
	CU_ASSERT(next_backup_says(&scene, NULL));
	scene_use_format_2(&scene, PASSPHRASE);
	CU_ASSERT(next_backup_says(&scene, NULL));

	scene.order.cluster = (char *)"aaaaaaaa-0000-4000-8000-000000000002";
	scene_use_format_2(&scene, "an earlier passphrase");
	CU_ASSERT(next_backup_says(&scene, "has another key") && next_backup_says(&scene, NULL));

	scene.order.cluster = (char *)"aaaaaaaa-0000-4000-8000-000000000003";
	scene_use_format_2(&scene, NULL);
	for (int i = 0; i < 2; i++)
		CU_ASSERT(next_backup_says(&scene, "this backup is not encrypted"));
	scene.keys.encrypts = false;
	scene.rules.keys = &scene.keys;
	CU_ASSERT(next_backup_says(&scene, NULL));

	scene.order.cluster = (char *)"aaaaaaaa-0000-4000-8000-000000000004";
	scene.keys.encrypts = true;
	CU_ASSERT(next_backup_says(&scene, "is not encrypted: if you do not know"));
	scene.order.cluster = (char *)"aaaaaaaa-0000-4000-8000-000000000005";
	scene.keys.encrypts = false;
	CU_ASSERT(next_backup_says(&scene, "this backup is not encrypted"));
	scene_end(&scene);
}

/* The next backup stays encrypted even if somebody has forged an image in the store. */
static void test_forged_inner_image(void)
{
	struct scene scene;

	scene_begin(&scene);
	scene_use_format_2(&scene, PASSPHRASE);
	nights(&scene, 1);
	CU_ASSERT(shell("cd %s; qemu-io -c 'write -P 0 32 4' vda.qcow2 && rm *.headers",
			scene.points[1]));
	nights(&scene, 1);
	CU_ASSERT_EQUAL(scene.reply->point->kind, WIRE__BACKUP_POINT__KIND__FULL);
	CU_ASSERT(shell("! grep -r BBBBBBBBBBBB store"));
	scene_end(&scene);
}

static void test_damaged_table_is_not_built_on(void)
{
	struct scene scene;

	scene_begin(&scene);
	scene_use_format_2(&scene, PASSPHRASE);
	nights(&scene, 2);
	/* Without the copies of the headers, nothing repairs the table. */
	CU_ASSERT(shell("rm %s/*.headers", scene.points[1]));
	/* This is an unused entry of the inner image's L1 table, so QEMU notices nothing. */
	CU_ASSERT(shell("qemu-io -c 'write -P 1 250k 1' %s/vda.qcow2", scene.points[1]));
	nights(&scene, 1);
	CU_ASSERT_EQUAL(scene.reply->point->kind, WIRE__BACKUP_POINT__KIND__FULL);
	CU_ASSERT(shell("grep -q damaged %s/backup.json", scene.points[1]));
	scene_end(&scene);
}

static void test_cleared_image_shrinks(void)
{
	struct scene scene;

	scene_begin(&scene);
	scene.order.keep = (char *)"1";
	scene_use_format_2(&scene, NULL);
	nights(&scene, 3);
	CU_ASSERT(shell("qemu-io -c 'write 100M 40M' volume/vda"));
	nights(&scene, 1);
	CU_ASSERT(shell("qemu-io -c 'write -zu 100M 40M' volume/vda"));
	nights(&scene, 2);
	CU_ASSERT(shell("! find store -size +10M | grep ."));
	scene_end(&scene);
}

static void test_salvage_skips_a_lost_image(void)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
	struct scene scene;

	scene_begin(&scene);
	scene_use_format_2(&scene, NULL);
	nights(&scene, 3);
	CU_ASSERT(shell("rm %s/vda.qcow2", scene.points[2]));
	point = point_of(&scene, 3);
	backup_chain_read_rest(point, "vda", &chain);
	CU_ASSERT_EQUAL(chain.n, 2);
	CU_ASSERT_EQUAL(damage_of(&scene, 3), ~(uint64_t)(3 | 1 << 6 | 3 << 28));
	scene_end(&scene);
}

/* ---------------------------------------------------------------- headers */

enum header { OUTER_HEADER, OUTER_L1, OUTER_L2, INNER_HEADER, INNER_L1, KEY_SLOT };

/* Flips one bit there, in the file of that job. */
static void damage_header(const struct scene *scene, int job, enum header header)
{
	_cleanup_(backup_point_freep) struct backup_point *point = point_of(scene, job);
	_cleanup_(backup_map_freep) struct backup_map *map = NULL, *inner = NULL;
	_cleanup_(backup_image_freep) struct backup_image *stored = NULL;
	_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(closep) int fd = -1;
	uint64_t block = 0, at = header == KEY_SLOT ? 8192 : 3;
	uint8_t byte = 0;

	CU_ASSERT_FATAL(backup_chain_read(point, "vda", &chain, &why) == 0 &&
			backup_map_open(chain.images[0], &map) == 0);
	assert(map);
	if (header >= INNER_HEADER) {
		CU_ASSERT_FATAL(backup_chain_open_stored(&chain, &stored, &why) == 0 &&
				backup_map_open_within(stored, &inner) == 0);
		assert(inner);
		block = backup_map_block(map, header == KEY_SLOT   ? inner->luks_block
					      : header == INNER_L1 ? inner->l1_block
								   : 0);
	} else if (header != OUTER_HEADER) {
		block = header == OUTER_L1 ? map->l1_block : backup_map_table(map, 0);
	}
	at += block * BACKUP_CLUSTER;
	fd = open(chain.images[0], O_RDWR | O_CLOEXEC);
	CU_ASSERT(pread(fd, &byte, 1, (off_t)at) == 1);
	byte ^= 1;
	CU_ASSERT(pwrite(fd, &byte, 1, (off_t)at) == 1);
}

static bool mend_says(unsigned int how, const char *words)
{
	_cleanup_(argv_free) struct argv said = { 0 };

	backup_headers_mend(SCENE_VM, how, NULL, &said);
	return words ? said.count == 1 && strstr(said.items[0], words) : !said.count;
}

/* A repair ends with a check, whose time is in the record. */
#define AS_BEFORE "diff -r -I '\"checked_ms\"' store before"

/* The chain has been merged and has grown, so the copies must have followed the image. */
static void test_headers_are_repaired(void)
{
	struct scene scene;

	scene_begin(&scene);
	scene.order.keep = (char *)"2";
	scene_use_format_2(&scene, PASSPHRASE);
	nights(&scene, 4);
	CU_ASSERT(shell("cp -a store before") && mend_says(BACKUP_MEND_REPAIR, NULL));
	for (enum header header = OUTER_HEADER; header <= KEY_SLOT; header++) {
		damage_header(&scene, 3, header);
		CU_ASSERT(mend_says(BACKUP_MEND_REPAIR, "was repaired"));
		CU_ASSERT_FATAL(shell(AS_BEFORE));
	}
	damage_header(&scene, 4, OUTER_HEADER);
	CU_ASSERT(mend_says(BACKUP_MEND_REPAIR, "was repaired") && shell(AS_BEFORE));

	/* The next backup goes on with the chain, also if a check has seen the damage first. */
	damage_header(&scene, 3, KEY_SLOT);
	CU_ASSERT_EQUAL(check_job(&scene, 4), -EBADMSG);
	CU_ASSERT(scene_copy(&scene) && scene_said(&scene, "was repaired from its copy"));
	CU_ASSERT_EQUAL(scene.reply->point->kind, WIRE__BACKUP_POINT__KIND__COMPARED);
	CU_ASSERT(scene_is_true(&scene, 4));
	scene_end(&scene);
}

static void die(void *context, uint64_t bytes)
{
	if (shell("qemu-img info %s/vda.qcow2 | grep -q 'format: qcow2'", (const char *)context))
		_exit(DIED);
}

static void mend_until_header_is_back(char *point_path)
{
	int status = -1;
	pid_t child = fork();

	if (child == 0) {
		backup_headers_mend(SCENE_VM, BACKUP_MEND_REPAIR,
				    &(struct backup_progress){ die, point_path },
				    &(struct argv){ 0 });
		_exit(0);
	}
	CU_ASSERT(waitpid(child, &status, 0) == child && WEXITSTATUS(status) == DIED);
}

/* With its header and L1 table back, the image looks like an intact one that is empty. */
static void test_repair_hides_no_damage(void)
{
	enum { BY_BACKUP, BY_READER, BY_KILLED_READER };

	for (int by = BY_BACKUP; by <= BY_KILLED_READER; by++) {
		struct scene scene;

		scene_begin(&scene);
		scene_use_format_2(&scene, NULL);
		nights(&scene, 1);
		CU_ASSERT(shell("f=%s/vda.qcow2; size=$(stat -c %%s $f); truncate -s 0 $f && "
				"truncate -s $size $f", scene.points[1]));
		if (by == BY_READER)
			CU_ASSERT(mend_says(BACKUP_MEND_REPAIR, "and so are other parts"));
		if (by == BY_KILLED_READER)
			mend_until_header_is_back(scene.points[1]);
		CU_ASSERT(scene_copy(&scene) && scene_said(&scene, "was copied in full"));
		CU_ASSERT(!strstr(scene.reply->text, "repaired"));
		scene_end(&scene);
	}
}

/* Version 0.2.0 writes no copies, and leaves outdated ones behind when it merges. */
static void test_copies_of_headers_are_renewed(void)
{
	static const char *const losses[] = {
		"rm $p/*.headers", "cp outdated $p/vda.qcow2.headers",
		"printf rot | dd of=$p/vda.qcow2.headers bs=1 seek=90 conv=notrunc",
	};
	struct scene scene;

	scene_begin(&scene);
	scene_use_format_2(&scene, NULL);
	nights(&scene, 2);
	CU_ASSERT(shell("cp %s/*.headers outdated", scene.points[2]) && remove_job(&scene, 1) == 0);
	CU_ASSERT(shell("cp -a store before"));
	for (size_t i = 0; i < ARRAY_SIZE(losses); i++) {
		CU_ASSERT(shell("p=%s; %s", scene.points[2], losses[i]));
		CU_ASSERT(mend_says(BACKUP_MEND_REPAIR | BACKUP_MEND_UPKEEP, NULL));
		CU_ASSERT(shell("diff -r store before"));
	}
	CU_ASSERT(shell("rm %s/*.headers", scene.points[2]));
	damage_header(&scene, 2, OUTER_L1);
	CU_ASSERT(mend_says(BACKUP_MEND_REPAIR | BACKUP_MEND_UPKEEP, NULL));
	CU_ASSERT(shell("! ls %s/*.headers", scene.points[2]));
	scene_end(&scene);
}

/* A bypass lasts as long as its process, so a child makes it. */
static bool reads_past_the_damage(const struct scene *scene)
{
	int status = -1;
	pid_t child = fork();

	if (child == 0) {
		struct backup_source source = { 0 };
		struct backup_chain chain = { 0 };
		struct buf why = { 0 };

		_exit(!mend_says(BACKUP_MEND_REPAIR | BACKUP_MEND_BYPASS, "is read instead") ||
		      check_job(scene, 2) || damage_of(scene, 2) ||
		      backup_chain_read(point_of(scene, 2), "vda", &chain, &why) ||
		      !backup_chain_needs_source(&chain) ||
		      backup_chain_source(&chain, &source, &why) ||
		      !shell("qemu-img compare %s %s '%s' truth/2vda",
			     source.object ? "--object" : "", source.object ?: "", source.name));
	}
	return waitpid(child, &status, 0) == child && status == 0;
}

static void test_header_is_bypassed(void)
{
	for (int is_encrypted = 0; is_encrypted < 2; is_encrypted++) {
		struct scene scene;

		scene_begin(&scene);
		scene_use_format_2(&scene, is_encrypted ? PASSPHRASE : NULL);
		nights(&scene, 2);
		if (is_encrypted)
			damage_header(&scene, 1, KEY_SLOT);
		damage_header(&scene, 1, OUTER_HEADER);
		CU_ASSERT(shell("cp %s/vda.qcow2 rotten; cp -al store linked", scene.points[1]));
		CU_ASSERT(reads_past_the_damage(&scene));
		CU_ASSERT(shell("cmp %s/vda.qcow2 rotten", scene.points[1]));
		CU_ASSERT(shell("grep -q 'damaged\": true' %s/backup.json", scene.points[1]));
		scene_end(&scene);
	}
}

static void test_lost_key_slot_is_named(void)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(freep) uint8_t *damaged = NULL;
	struct scene scene;

	scene_begin(&scene);
	scene_use_format_2(&scene, PASSPHRASE);
	nights(&scene, 1);
	damage_header(&scene, 1, KEY_SLOT);
	point = point_of(&scene, 1);
	backup_chain_read_rest(point, "vda", &chain);
	CU_ASSERT_EQUAL(backup_damage_find(&chain, "vda", NULL, &damaged, &why), -EBADMSG);
	CU_ASSERT(strstr(buf_str(&why), "key slot is damaged") != NULL);
	scene_end(&scene);
}

UNIT_MAIN("agents/backup/format",
	  { "chain-of-format-1-goes-on", test_chain_of_format_1_goes_on },
	  { "each-crash-point", test_each_crash_point },
	  { "hard-linked-copy", test_hard_linked_copy },
	  { "full-store", test_full_store },
	  { "pinned", test_pinned },
	  { "damage-gets-no-new-sum", test_damage_gets_no_new_sum },
	  { "encrypted", test_encrypted },
	  { "other-encryption-is-told", test_other_encryption_is_told },
	  { "forged-inner-image", test_forged_inner_image },
	  { "damaged-table-is-not-built-on", test_damaged_table_is_not_built_on },
	  { "headers-are-repaired", test_headers_are_repaired },
	  { "repair-hides-no-damage", test_repair_hides_no_damage },
	  { "copies-of-headers-are-renewed", test_copies_of_headers_are_renewed },
	  { "header-is-bypassed", test_header_is_bypassed },
	  { "lost-key-slot-is-named", test_lost_key_slot_is_named },
	  { "cleared-image-shrinks", test_cleared_image_shrinks },
	  { "salvage-skips-a-lost-image", test_salvage_skips_a_lost_image })
