/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests clusterd-agent-backup and its store with real images. BACKUP_KILLS=200 kills retention so
 * often; BACKUP_VERBOSE=1 shows the texts of the replies.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#include "backup/chain.h"
#include "backup/remove.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"
#include "process/clock.h"
#include "tests/unit/agents/backup/scene.h"
#include "tests/unit/unit.h"
#include "wire/deadline.h"

#define COPY WIRE__BACKUP_ORDER__STEP__COPY
#define KEEP WIRE__BACKUP_ORDER__STEP__KEEP
#define AFTER WIRE__BACKUP_ORDER__STEP__AFTER
#define NO_LEFTOVERS "test -z \"$(find store -name '.*' ! -name .lock ! -name '*-store')\""

enum { KIB = 1024, MIB = 1024 * 1024 };

/* Each job has written a block of its own and a common one, and has zeroed one of the first. */
static void make_points(struct scene *scene, int n)
{
	for (int i = 0; i < n; i++) {
		CU_ASSERT(shell("qemu-io -c 'write -P %d %dk 4k' -c 'write -P %d 3M 4k' "
				"-c 'write -z %dk 64k' volume/vda",
				i + 2, 1024 + 64 * i, i + 2, 64 * i));
		scene_backup(scene);
	}
}

static int remove_job(struct scene *scene, uint64_t job, struct buf *why)
{
	buf_reset(why);
	return backup_remove(SCENE_VM, strrchr(scene->points[job], '/') + 1, NULL, why);
}

static void test_files(void)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	Wire__Param setting = WIRE__PARAM__INIT, *settings = &setting;
	struct scene scene;
	char *draft;

	scene_begin(&scene);
	CU_ASSERT(
		shell("mkdir tpm; printf 'swtpm.\\0\\0\\0\\14ok' >tpm/1; : >tpm/2; echo v >nvram; "
		      "echo \"<domain><metadata><t:copies dir='$PWD/tpm' "
		      "xmlns:t='https://clusterd.example/xmlns/tpm/1'/></metadata><devices>"
		      "<graphics passwd='sesame'/><tpm><backend type='emulator' version='2.0'/>"
		      "</tpm></devices></domain>\" >volume/xml"));
	scene.snapshot.variables = scene_path(&scene, "nvram");
	scene.snapshot.frozen = true;
	setting.key = (char *)"priority";
	setting.value = (char *)"high";
	scene.order.settings = &settings;
	scene.order.n_settings = 1;
	CU_ASSERT_FATAL(scene_copy(&scene) && scene_step(&scene, COPY));
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "");
	CU_ASSERT_EQUAL(backup_point_open(scene.points[1], &point, &why), -EBADMSG);
	draft = scene.point.point;
	for (int i = 0; i < 2; i++) {
		scene.point.point = draft;
		CU_ASSERT_FATAL(scene_step(&scene, KEEP));
		CU_ASSERT(scene.reply->point->frozen && scene.reply->point->read_bytes == MIB);
		CU_ASSERT_EQUAL(scene.reply->point->at_ms, scene.snapshot.at_ms);
	}
	CU_ASSERT(scene_is_true(&scene, 1) && shell(NO_LEFTOVERS));
	CU_ASSERT(shell("p=%s; cmp nvram $p/nvram && cmp tpm/1 $p/tpm && grep graphics $p/*.xml && "
			"! grep -r sesame store && test -z \"$(find store/* -perm /077)\" && "
			"grep $(sha256sum <$p/vda.qcow2 | cut -c-64) $p/backup.json",
			scene.points[1]));
	CU_ASSERT_FATAL(backup_point_open(scene.points[1], &point, &why) == 0);
	CU_ASSERT(point->n_settings == 1 && strcmp(point->settings[0].value, "high") == 0);
	CU_ASSERT_EQUAL(backup_point_record(point, "boot", true, "up\033", 5, &why), 0);
	backup_point_free(steal_ptr(point));
	CU_ASSERT_FATAL(backup_point_open(scene.points[1], &point, &why) == 0);
	CU_ASSERT(point->verified.ok && strcmp(point->verified.text, "up ") == 0);

	/* Neither another name nor a clock that was set back changes the order. */
	scene.domain.name = (char *)"web2";
	scene.snapshot.at_ms /= 2;
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_COMPARED);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "1 2");
	CU_ASSERT(shell("mv store moved && qemu-img compare volume/vda moved/%s/vda.qcow2",
			scene.point.point));
	scene_end(&scene);
}

static void test_changing_disks(void)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	struct scene scene;

	scene_begin(&scene);
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_FULL);
	/* The raw disk looks like a qcow2 image, and ends within a cluster. */
	CU_ASSERT(shell("qemu-io -c 'discard 0 128k' -c 'write -P 0 256k 64k' -c 'write 3M 1k' "
			"volume/vda; head -c 66048 volume/vda >volume/b,c"));
	scene_set_disk(&scene, 1, "vdb", "volume/b,c", "raw");
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_FULL);
	CU_ASSERT(scene.reply->point->stored_bytes < MIB);
	CU_ASSERT(shell("qemu-img resize volume/vda 6M; qemu-io -c 'write 5M 1k' volume/vda; "
			"yes | head -c 1024 >>volume/b,c"));
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_COMPARED);
	CU_ASSERT(shell("qemu-img resize --shrink volume/vda 512k"));
	scene.snapshot.n_layers = 1;
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_FULL);
	CU_ASSERT(shell("qemu-img resize volume/vda 4M"));
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_COMPARED);
	scene.order.full = true;
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_FULL);
	CU_ASSERT(remove_job(&scene, 2, &why) == 0 && remove_job(&scene, 4, &why) == 0);
	CU_ASSERT_EQUAL(remove_job(&scene, 4, &why), -ENOENT);
	CU_ASSERT(scene_is_true(&scene, 1) && scene_is_true(&scene, 3) && scene_is_true(&scene, 5));
	CU_ASSERT(shell(NO_LEFTOVERS));
	scene_end(&scene);
}

static void test_received_base(void)
{
	struct scene scene;

	scene_begin(&scene);
	scene_backup(&scene);
	CU_ASSERT(shell("sed -i 's/^{/{\"from\":{\"peer\":\"%064d\"},/' %s/backup.json; "
			"qemu-io -c 'write -P 2 2M 1k' volume/vda; "
			"qemu-img bitmap --add volume/vda clusterd-1", 0, scene.points[1]));
	scene.order.keep = (char *)"1";
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_COMPARED);
	scene_backup(&scene);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "1 3");
	CU_ASSERT(scene_is_true(&scene, 1));
	scene_end(&scene);
}

/* The second cluster has restored the VM, and has a bitmap of its own with the first one's job. */
static void test_two_clusters(void)
{
	char *first = (char *)"11111111-7a52-4d0c-9a55-3f2f6c1d8e01";
	struct scene scene;

	scene_begin(&scene);
	scene.order.keep = (char *)"1";
	scene.order.cluster = first;
	scene_backup(&scene);
	CU_ASSERT(shell("qemu-io -c 'write -P 2 2M 1k' volume/vda; "
			"qemu-img bitmap --add volume/vda clusterd-1"));
	scene.order.cluster = (char *)"22222222-7a52-4d0c-9a55-3f2f6c1d8e01";
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_COMPARED);
	scene_backup(&scene);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "1 3");
	CU_ASSERT(scene_is_true(&scene, 1));

	/* The removal of 1 rewrites the record of 3, which must keep its cluster. */
	scene.order.cluster = first;
	scene_backup(&scene);
	scene_backup(&scene);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "3 5");
	CU_ASSERT(scene_is_true(&scene, 3));
	scene_end(&scene);
}

static void test_bitmaps(void)
{
	Wire__Disk disk = WIRE__DISK__INIT, *disks = &disk;
	struct scene scene;
	char *chain[2];

	scene_begin(&scene);
	scene_backup(&scene);
	CU_ASSERT(
		shell("qemu-img bitmap --add volume/vda clusterd-1; qemu-io -c 'write -P 2 2M 1k' "
		      "-c 'discard 0 64k' -c 'write -P 0 64k 64k' volume/vda"));
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_TRACKED);
	CU_ASSERT_EQUAL(scene.reply->point->read_bytes, 128 * KIB);
	CU_ASSERT(shell("qemu-img bitmap --add --disable volume/vda clusterd-2; "
			"qemu-io -c 'write -P 3 2M 1k' volume/vda"));
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_COMPARED);
	CU_ASSERT(shell(
		"qemu-img bitmap --add volume/vda clusterd-3; ! qemu-io -c 'write -P 4 2M 1k' "
		"-c flush -c 'sigraise 9' volume/vda 2>&1"));
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_COMPARED);

	/* An administrator's snapshot has split the changes between two images. */
	CU_ASSERT(shell(
		"cd volume; qemu-img bitmap --add vda clusterd-4; "
		"qemu-io -c 'write -P 5 2M 1k' vda; qemu-img create -f qcow2 -F qcow2 -b vda s; "
		"qemu-img bitmap --add s clusterd-4; qemu-io -c 'write -P 5 3M 1k' s"));
	scene_set_disk(&scene, 0, "vda", "volume/s", "qcow2");
	disk.target = (char *)"vda";
	disk.source = scene.layers[0].top;
	chain[0] = scene.layers[0].below;
	chain[1] = scene_path(&scene, "volume/vda");
	disk.chain = chain;
	disk.n_chain = 2;
	scene.order.disks = &disks;
	scene.order.n_disks = 1;
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_TRACKED);
	CU_ASSERT_EQUAL(scene.reply->point->read_bytes, 128 * KIB);

	/* The image where the bitmap began has been merged into one without it. */
	CU_ASSERT(shell(
		"cd volume; qemu-io -c 'write -P 6 2M 1k' s; qemu-img commit s; "
		"qemu-img create -f qcow2 -F qcow2 -b vda t; qemu-img bitmap --add t clusterd-5"));
	scene_set_disk(&scene, 0, "vda", "volume/t", "qcow2");
	chain[0] = scene.layers[0].below;
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_COMPARED);
	scene_end(&scene);
}

static void test_grown(void)
{
	struct scene scene;

	scene_begin(&scene);
	scene_backup(&scene);
	CU_ASSERT(shell("qemu-img bitmap --add volume/vda clusterd-1; qemu-io -c 'write 2M 1k' "
			"-c 'truncate 6M' -c 'write -P 2 5M 1k' -c 'write -P 3 3M 1k' volume/vda"));
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_TRACKED);
	CU_ASSERT_EQUAL(scene.reply->point->read_bytes, 192 * KIB);
	scene_end(&scene);
}

/* Job 1 has backed the running VM up, and has begun a bitmap. */
static void begin_at_rest(struct scene *scene, Wire__BackupPoint *last)
{
	scene_begin(scene);
	scene_backup(scene);
	argv_addf(&scene->texts, "<domain><os><nvram>%s/nvram</nvram></os></domain>", scene->root);
	scene->order.xml = scene->texts.items[scene->texts.count - 1];
	scene->order.last = last;
	scene->layers[0].top = scene->snapshot.definition = (char *)"";
	last->job = last->bitmap = 1;
	CU_ASSERT(shell("qemu-img bitmap --add volume/vda clusterd-1"));
}

static void test_at_rest(void)
{
	Wire__BackupPoint last = WIRE__BACKUP_POINT__INIT;
	struct scene scene;

	begin_at_rest(&scene, &last);
	CU_ASSERT(shell("qemu-io -c 'write -P 2 2M 1k' volume/vda"));
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_TRACKED);
	last.job = 2;
	CU_ASSERT(shell("qemu-io -c 'write -P 3 3M 1k' volume/vda; echo v >nvram"));
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_TRACKED);
	CU_ASSERT(shell("cmp nvram %s/nvram", scene.points[3]));

	/* The cluster names no bitmap, so only the files' times tell. */
	last.job = last.bitmap = 0;
	CU_ASSERT(scene_backup(&scene) == BACKUP_TRACKED && !scene.reply->point->read_bytes);
	CU_ASSERT(shell("touch -r volume/vda then; qemu-io -c 'write -P 4 3M 1k' volume/vda; "
			"touch -r then volume/vda"));
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_COMPARED);

	/* It has run, whatever the times say; and so it has variables somewhere. */
	scene.snapshot.generation++;
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_COMPARED);
	CU_ASSERT(shell("rm nvram") && scene_copy(&scene) &&
		  scene_said(&scene, "UEFI variables are not in"));
	scene_end(&scene);
}

static void test_rolled_back(void)
{
	Wire__BackupPoint last = WIRE__BACKUP_POINT__INIT;
	struct scene scene;

	begin_at_rest(&scene, &last);
	CU_ASSERT(shell("cp volume/vda then; qemu-io -c 'write -P 2 512k 1M' volume/vda"));
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_TRACKED);
	last.job = 2;
	CU_ASSERT(shell("cp then volume/vda; qemu-io -c 'write -P 3 3M 1k' volume/vda"));
	scene.order.keep = (char *)"1";
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_TRACKED);

	/* The point of the bitmap's job is gone. */
	last.job = 3;
	CU_ASSERT(shell("cp then volume/vda"));
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_COMPARED);
	scene_end(&scene);
}

/* Other tools have changed the images of a stopped VM, and its record is from its last run. */
static void test_linked_anew(void)
{
	Wire__BackupPoint last = WIRE__BACKUP_POINT__INIT;
	Wire__Disk disk = WIRE__DISK__INIT, *disks[] = { &disk };
	struct scene scene;
	char *chain[1];

	begin_at_rest(&scene, &last);
	scene_set_disk(&scene, 0, "vda", "volume/upper", "qcow2");
	scene.layers[0].top = (char *)"";
	chain[0] = scene_path(&scene, "volume/vda");
	disk.target = (char *)"vda";
	disk.source = scene.layers[0].below;
	disk.chain = chain;
	disk.n_chain = scene.order.n_disks = 1;
	scene.order.disks = disks;
	CU_ASSERT(shell("qemu-img create -f qcow2 -F qcow2 -b %s volume/upper", chain[0]));
	scene_backup(&scene);
	CU_ASSERT(shell("qemu-img create -f qcow2 other 4M; qemu-io -c 'write -P 5 2M 1k' other; "
			"qemu-img rebase -u -F qcow2 -b $PWD/other volume/upper"));
	scene_backup(&scene);

	CU_ASSERT(shell("touch -d yesterday volume/upper; "
			"qemu-img create -f qcow2 -F qcow2 -b upper volume/newer"));
	CU_ASSERT(scene_copy(&scene) &&
		  scene_said(&scene, "volume/newer is a newer overlay of disk vda"));
	scene_end(&scene);
}

static void test_retention(void)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	struct scene scene;
	int lock = -1;

	scene_begin(&scene);
	make_points(&scene, 3);
	scene.order.keep = (char *)"2d";
	CU_ASSERT_EQUAL(backup_lock(SCENE_VM, BACKUP_LOCK_SHARED, &lock, &why), 0);
	CU_ASSERT(scene_step(&scene, KEEP) && scene_said(&scene, "in use"));
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "1 2 3");
	closep(&lock);
	lock = backup_lock_demand(SCENE_VM);
	/* It gives way after it has deleted the first, so the other is like one of its own. */
	CU_ASSERT(shell("cd %s && touch " BACKUP_SCRATCH ".a " BACKUP_SCRATCH ".b",
			scene.points[2]));
	CU_ASSERT(scene_step(&scene, KEEP) && scene_said(&scene, "gave way to a restore"));
	CU_ASSERT(shell("test -z \"$(find store -name '" BACKUP_SCRATCH "*')\""));
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "1 2 3");
	closep(&lock);
	scene_backup(&scene);
	CU_ASSERT(unlink(SCENE_VM "/.lock-demand") == 0);
	CU_ASSERT_STRING_EQUAL(scene.reply->text, "");
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "3 4");
	CU_ASSERT(scene_is_true(&scene, 3));

	/* A draft whose parent has gone never becomes a point. */
	CU_ASSERT(scene_copy(&scene) && remove_job(&scene, 4, &why) == 0);
	CU_ASSERT(!scene_step(&scene, KEEP) && scene_said(&scene, "is missing"));
	scene_backup(&scene);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "3 6");
	CU_ASSERT(shell(NO_LEFTOVERS));
	scene_end(&scene);
}

static const char *name_of(const struct scene *scene, uint64_t job)
{
	return strrchr(scene->points[job], '/') + 1;
}

/* The point of the schedule is as an older version writes it. */
static void test_by_hand(void)
{
	Wire__BackupBacklog backlog = WIRE__BACKUP_BACKLOG__INIT, *backlogs[] = { &backlog };
	Wire__Param schedule = WIRE__PARAM__INIT, *settings[] = { &schedule };
	struct scene scene;

	scene_begin(&scene);
	schedule.key = (char *)"backup";
	schedule.value = (char *)"02:00";
	scene.order.settings = settings;
	scene.order.n_settings = 1;
	scene.order.keep = (char *)"1";
	scene_backup(&scene);
	scene.order.by_hand = true;
	scene_backup(&scene);
	CU_ASSERT_STRING_EQUAL(scene.reply->removed, "");
	backlog.peer = (char *)"vault1";
	backlog.after_ms = scene.snapshot.at_ms;
	scene.order.backlogs = backlogs;
	scene.order.n_backlogs = 1;
	scene_backup(&scene);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "1 3");
	CU_ASSERT_STRING_EQUAL(scene.reply->removed, name_of(&scene, 2));
	CU_ASSERT_STRING_EQUAL(scene.reply->text, "");

	/* A worker has removed point 2 and was killed, and 3 has never been sent. */
	CU_ASSERT(shell("echo '{\"%s\":{}}' >" SCENE_VM "/.removals", name_of(&scene, 2)));
	scene.order.by_hand = false;
	scene_backup(&scene);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "4");
	for (uint64_t job = 1; job <= 3; job++) {
		CU_ASSERT_PTR_NOT_NULL(strstr(scene.reply->removed, name_of(&scene, job)));
		CU_ASSERT_EQUAL(strstr(scene.reply->text, name_of(&scene, job)) != NULL, job == 3);
	}
	CU_ASSERT(scene_said(&scene, "vault1 will not receive") && shell(NO_LEFTOVERS));
	scene_end(&scene);
}

static void test_lost_directory(void)
{
	Wire__BackupPoint last = WIRE__BACKUP_POINT__INIT;
	struct scene scene;

	scene_begin(&scene);
	scene_backup(&scene);
	last.point = scene.points[1] + strlen("store/");
	last.at_ms = scene.snapshot.at_ms;
	scene.order.last = &last;
	scene.order.expects_last = true;
	CU_ASSERT(scene_copy(&scene) && !*scene.reply->text);
	CU_ASSERT(backup_has_unfinished(SCENE_VM));
	CU_ASSERT(backup_remove_unfinished(SCENE_VM, NULL) == 0 && shell(NO_LEFTOVERS));
	CU_ASSERT(scene_is_true(&scene, 1) && shell("rm -r " SCENE_VM));
	CU_ASSERT(scene_copy(&scene) && scene_said(&scene, "all earlier restore points are no"));
	CU_ASSERT(scene_said(&scene, name_of(&scene, 1)));
	scene_end(&scene);
}

static void test_points_of_replica(void)
{
	struct scene scene;

	scene_begin(&scene);
	scene.order.keep = (char *)"2";
	make_points(&scene, 2);
	scene.order.frequent = true;
	for (int i = 0; i < 3; i++)
		scene_backup(&scene);
	scene.order.frequent = false;
	scene_backup(&scene);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "2 5 6");
	CU_ASSERT(scene_is_true(&scene, 2));
	scene_end(&scene);
}

static void test_killed(void)
{
	uint64_t kills = 0, midway = 0, took_ms;
	struct scene scene;

	CU_ASSERT_FATAL(text_parse_uint(getenv("BACKUP_KILLS") ?: "3", 1, 100000, &kills) == 0);
	scene_begin(&scene);
	make_points(&scene, 4);
	CU_ASSERT(shell("cp -a store before"));
	scene.order.keep = (char *)"2";
	took_ms = clock_ms();
	CU_ASSERT(scene_step(&scene, KEEP));
	took_ms = clock_ms() - took_ms;
	for (uint64_t i = 0; i < kills; i++) {
		CU_ASSERT(shell("rm -r store && cp -a before store"));
		scene_start(&scene, KEEP);
		clock_sleep(arc4random_uniform((uint32_t)took_ms + 1));
		scene_kill(&scene, SIGKILL);
		midway += !shell(NO_LEFTOVERS);
		for (uint64_t job = 1; job <= 4; job++)
			if (job > 2 || access(scene.points[job], F_OK) == 0)
				CU_ASSERT_FATAL(scene_is_true(&scene, job));
		CU_ASSERT(scene_step(&scene, KEEP) && !*scene.reply->text);
		CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "3 4");
		CU_ASSERT_FATAL(scene_is_true(&scene, 3) && scene_is_true(&scene, 4) &&
				shell(NO_LEFTOVERS));
	}
	printf("%" PRIu64 " of %" PRIu64 " kills came during a removal\n", midway, kills);
	scene_end(&scene);
}

/* The two moments are too short for chance: just before and after the joined image is renamed. */
static void test_killed_at_switch(void)
{
	_cleanup_(backup_point_freep) struct backup_point *joined = NULL, *point = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	struct scene scene;

	scene_begin(&scene);
	make_points(&scene, 2);
	CU_ASSERT(shell("cp -a store before") && remove_job(&scene, 1, &why) == 0);
	CU_ASSERT_FATAL(backup_point_open(scene.points[2], &joined, &why) == 0);
	CU_ASSERT(shell("mv %s/vda.qcow2 joined; rm -r store; mv before store; : >%s/.removing",
			scene.points[2], scene.points[1]));
	CU_ASSERT_FATAL(backup_point_open(scene.points[2], &point, &why) == 0);
	point->disks[0].next_parent = mem_strdup("");
	point->disks[0].next_sum = backup_point_image(joined, "vda")->sum;
	CU_ASSERT(backup_point_save(point, &why) == 0 && scene_is_true(&scene, 2));
	CU_ASSERT(shell("mv joined %s/vda.qcow2", scene.points[2]) && scene_is_true(&scene, 2));
	CU_ASSERT(scene_step(&scene, KEEP) && scene_is_true(&scene, 2));
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "2");
	scene_end(&scene);
}

static void damage(struct scene *scene, uint64_t job)
{
	CU_ASSERT(shell("f=%s/vda.qcow2; printf X | dd of=$f bs=1 seek=$(($(stat -c %%s $f) - 9)) "
			"conv=notrunc status=none", scene->points[job]));
}

static void test_damaged(void)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf why = { 0 }, expected = { 0 };
	struct scene scene;

	scene_begin(&scene);
	make_points(&scene, 3);
	damage(&scene, 2);
	CU_ASSERT_EQUAL(remove_job(&scene, 2, &why), -EBADMSG);
	CU_ASSERT_EQUAL(remove_job(&scene, 1, &why), -EBADMSG);
	CU_ASSERT_FATAL(backup_point_open(scene.points[3], &point, &why) == 0);
	buf_reset(&why);
	CU_ASSERT_EQUAL(backup_sums_check(point, NULL, &why), -EBADMSG);
	buf_printf(&expected,
		   "vda.qcow2 of %s is damaged, and %s depends on it; the newest intact restore "
		   "point is %s",
		   strrchr(scene.points[2], '/') + 1, point->name,
		   strrchr(scene.points[1], '/') + 1);
	CU_ASSERT_STRING_EQUAL(buf_str(&why), buf_str(&expected));

	/* The last good one outlasts the damaged ones. */
	scene.order.keep = (char *)"2";
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_FULL);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "1 2 3 4");
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_COMPARED);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "4 5");

	/* Damage that nobody looks for is found within a week. */
	damage(&scene, 4);
	CU_ASSERT(shell("sed -i 's/\"checked_ms\": [0-9]*/\"checked_ms\": 1/' %s/backup.json",
			scene.points[4]));
	CU_ASSERT(!scene_step(&scene, KEEP) && scene_said(&scene, "cannot be restored"));
	CU_ASSERT(scene.reply->damaged);
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_FULL);
	CU_ASSERT(!scene.reply->damaged);
	CU_ASSERT(shell("rm %s/vda.qcow2", scene.points[6]));
	CU_ASSERT_EQUAL(scene_backup(&scene), BACKUP_FULL);
	scene_end(&scene);
}

/* The image of that job gets 160 MiB, which is three turns, and is due for its check. */
static void make_large_and_due(struct scene *scene, uint64_t job)
{
	_cleanup_(freep) char *path = mem_printf("%s/vda.qcow2", scene->points[job]);
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	struct backup_file *image;

	CU_ASSERT_FATAL(backup_point_open(scene->points[job], &point, &why) == 0);
	image = backup_point_image(point, "vda");
	CU_ASSERT(truncate(path, 160 << 20) == 0 && backup_sum_file(path, NULL, &image->sum) == 0);
	CU_ASSERT(shell("sha256sum %s | grep -q ^%s", path, image->sum.sha256));
	image->checked_ms = 1;
	CU_ASSERT_EQUAL(backup_point_save(point, &why), 0);
}

/* After one more KEEP, which succeeds, the check has come so far; 0: it is over. */
static bool checks_up_to(struct scene *scene, uint64_t job, unsigned mib)
{
	const char *point = scene->points[job];

	if (!scene_step(scene, KEEP))
		return false;
	if (mib)
		return shell("grep -q '^%x ' %s/.checked.vda.qcow2", mib << 20, point);
	return shell("cd %s; [ ! -e .checked.vda.qcow2 ] && ! grep '_ms\": 1,' backup.json", point);
}

static void test_checked_in_turns(void)
{
	struct scene scene;

	scene_begin(&scene);
	make_points(&scene, 1);
	scene.order.full = true;
	make_points(&scene, 1);
	scene.order.full = false;
	/* It follows within a millisecond, so that its turn is the shortest. */
	scene.snapshot.at_ms -= 24 * 3600 * 1000 - 1;
	make_points(&scene, 1);

	/* The last point with checked images outlasts its retention. */
	make_large_and_due(&scene, 2);
	scene.order.keep = (char *)"2";
	CU_ASSERT(checks_up_to(&scene, 2, 64) && checks_up_to(&scene, 2, 128));
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "1 2 3");
	CU_ASSERT(checks_up_to(&scene, 2, 0));
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "2 3");

	/* A damaged mark costs the turns so far, and is not taken for damage of the image. */
	make_large_and_due(&scene, 2);
	CU_ASSERT(checks_up_to(&scene, 2, 64));
	CU_ASSERT(shell("sed -i 's/ [0-9a-f]*/ 0/' %s/.checked.vda.qcow2", scene.points[2]));
	CU_ASSERT(checks_up_to(&scene, 2, 64) && checks_up_to(&scene, 2, 128));
	damage(&scene, 2);
	CU_ASSERT(!scene_step(&scene, KEEP) && scene.reply->damaged);
	scene_end(&scene);
}

static void test_untrusted(void)
{
	static const char *const changes[] = {
		"qemu-img rebase -u -F qcow2 -b $PWD/volume/vda $p/vda.qcow2",
		"qemu-img rebase -u -F raw -b ../${q##*/}/vda.qcow2 $p/vda.qcow2",
		"qemu-img rebase -u -F qcow2 -b $PWD/volume/vda $q/vda.qcow2",
		"printf '\\4' | dd of=$q/vda.qcow2 bs=1 seek=79 conv=notrunc status=none",
		"mv $q/vda.qcow2 out; ln -s $PWD/out $q/vda.qcow2",
		"mv $q out; ln -s $PWD/out $q",
		"rm $q/vda.qcow2; mkfifo $q/vda.qcow2",
		"echo { >$q/backup.json",
		"sed -i 's/\"sequence\": 1/\"sequence\": 2/' $q/backup.json",
		"sed -i 's|\"parent\": \"\"|\"parent\": \"../../x\"|' $q/backup.json",
	};
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	struct scene scene;

	scene_begin(&scene);
	make_points(&scene, 2);
	CU_ASSERT_FATAL(backup_point_open(scene.points[2], &point, &why) == 0);
	CU_ASSERT(shell("cp -a store before"));
	for (size_t i = 0; i < ARRAY_SIZE(changes); i++) {
		CU_ASSERT(shell("q=%s p=%s; %s", scene.points[1], scene.points[2], changes[i]));
		CU_ASSERT_EQUAL(backup_chain_check(point, &why), -EBADMSG);
		CU_ASSERT(remove_job(&scene, 1, &why) < 0);
		CU_ASSERT(shell("rm -rf out store; cp -a before store"));
	}
	CU_ASSERT_EQUAL(backup_chain_check(point, &why), 0);
	/* A point whose record is lost still holds its parent. */
	CU_ASSERT(shell("rm %s/backup.json", scene.points[2]));
	CU_ASSERT_EQUAL(remove_job(&scene, 1, &why), -EBADMSG);
	CU_ASSERT(remove_job(&scene, 2, &why) == 0 && remove_job(&scene, 1, &why) == 0);
	scene_end(&scene);
}

/* At this rate the copy takes many minutes; it is under way when this returns. */
static void start_slowly(struct scene *scene)
{
	scene->order.rate = KIB;
	scene_start(scene, COPY);
	while (!scene->done)
		CU_ASSERT_FATAL(!scene_hear(scene));
	CU_ASSERT(scene->done < scene->total);
}

static void test_stopped(void)
{
	struct scene scene;

	scene_begin(&scene);
	scene_next_job(&scene);
	start_slowly(&scene);
	kill(scene.agent, SIGTERM);
	CU_ASSERT(!scene_finish(&scene) && scene_said(&scene, "told to stop"));
	start_slowly(&scene);
	scene_kill(&scene, 0);
	CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "");
	scene_end(&scene);
}

static void test_source_written(void)
{
	struct scene scene;
	int fd;

	scene_begin(&scene);
	CU_ASSERT(shell("truncate -s 1M volume/vdb"));
	scene_set_disk(&scene, 1, "vdb", "volume/vdb", "raw");
	scene_next_job(&scene);
	/* A lease holds the copy up when it comes to the second disk. */
	signal(SIGIO, SIG_IGN);
	fd = open("volume/vdb", O_RDWR | O_CLOEXEC);
	CU_ASSERT_FATAL(fcntl(fd, F_SETLEASE, F_WRLCK) == 0);
	scene_start(&scene, COPY);
	while (fcntl(fd, F_GETLEASE) == F_WRLCK)
		clock_sleep(10);
	CU_ASSERT(shell("touch -d 2001-01-01 volume/vda"));
	close(fd);
	CU_ASSERT(!scene_finish(&scene) && scene_said(&scene, "was modified while"));
	CU_ASSERT(shell(NO_LEFTOVERS));
	scene_end(&scene);
}

static void test_hanging_store(void)
{
	struct scene scene;
	int fd;

	scene_begin(&scene);
	scene.order.path = scene_path(&scene, "absent");
	CU_ASSERT(!scene_copy(&scene) && scene_said(&scene, "absent is missing"));
	scene.order.path = scene_path(&scene, "store");
	/* A lease on a file makes open() wait in the kernel. */
	signal(SIGIO, SIG_IGN);
	fake_root_put(scene.root, "/" SCENE_VM "/.lock", "");
	fd = open(SCENE_VM "/.lock", O_RDONLY | O_CLOEXEC);
	CU_ASSERT_FATAL(fcntl(fd, F_SETLEASE, F_RDLCK) == 0);
	scene.order.stall_s = 1;
	CU_ASSERT(!scene_step(&scene, COPY) && scene_said(&scene, "is not responding"));
	close(fd);
	scene_end(&scene);
}

static bool has_own_mounts(void)
{
	if (unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0)
		return true;
	printf("left out: only root can mount a small file system\n");
	return false;
}

static void test_full_store(void)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	struct scene scene;

	if (!has_own_mounts())
		return;
	scene_begin(&scene);
	CU_ASSERT_FATAL(mount("none", "store", "tmpfs", 0, "size=2400k") == 0);
	make_points(&scene, 2);
	CU_ASSERT(shell("qemu-io -c 'write -P 9 0 4M' volume/vda"));
	CU_ASSERT(shell("head -c 64k /dev/zero >%s/.joined.killed", scene.points[2]));
	CU_ASSERT(!scene_copy(&scene) &&
		  scene_said(&scene, "has no free space") && shell(NO_LEFTOVERS));
	CU_ASSERT_EQUAL(remove_job(&scene, 1, &why), -ENOSPC);
	CU_ASSERT(scene_is_true(&scene, 1) && scene_is_true(&scene, 2) && shell(NO_LEFTOVERS));
	CU_ASSERT(mount(NULL, "store", NULL, MS_REMOUNT | MS_RDONLY, NULL) == 0);
	CU_ASSERT(!scene_copy(&scene) && scene_said(&scene, "read-only") &&
		  scene_is_true(&scene, 2));
	CU_ASSERT(mount(NULL, "store", NULL, MS_REMOUNT, NULL) == 0);
	CU_ASSERT(shell("! cat /dev/zero 2>&1 >store/rest") && remove_job(&scene, 2, &why) == 0);
	CU_ASSERT(umount("store") == 0);
	scene_end(&scene);
}

static void test_full_volume(void)
{
	struct scene scene;

	if (!has_own_mounts())
		return;
	scene_begin(&scene);
	CU_ASSERT(shell("mkdir small") && mount("none", "small", "tmpfs", 0, "size=8m") == 0);
	CU_ASSERT(shell("cp volume/vda small; : >small/top"));
	scene_set_disk(&scene, 0, "vda", "small/vda", "qcow2");
	scene.layers[0].top = scene_path(&scene, "small/top");
	scene_next_job(&scene);
	start_slowly(&scene);
	CU_ASSERT(shell("head -c 3M /dev/zero >small/top"));
	CU_ASSERT(!scene_finish(&scene) && scene_said(&scene, "merging the guest's writes"));

	/* A device has its top on another volume, and that is the one to run out. */
	CU_ASSERT(shell(": >small/top; qemu-img convert volume/vda device"));
	scene_set_disk(&scene, 0, "vda", "device", "raw");
	scene.layers[0].top = scene_path(&scene, "small/top");
	scene.layers[0].device = true;
	scene_next_job(&scene);
	start_slowly(&scene);
	CU_ASSERT(shell("! cat /dev/zero 2>&1 >small/top"));
	CU_ASSERT(!scene_finish(&scene) && scene_said(&scene, "small/top has"));
	CU_ASSERT(umount("small") == 0);
	scene_end(&scene);
}

static bool run_after(struct scene *scene, const char *script, const char *mode)
{
	fake_root_put(scene->root, "/after", script);
	CU_ASSERT(shell("chmod %s after", mode));
	return scene_step(scene, AFTER);
}

static void test_after(void)
{
	struct scene scene;

	scene_begin(&scene);
	scene_backup(&scene);
	scene.order.program = scene_path(&scene, "after");
	CU_ASSERT(!scene_step(&scene, AFTER) && scene_said(&scene, "is not an executable program"));
	setenv("SECRET", "1", 1);
	CU_ASSERT(run_after(&scene,
			    "#!/bin/sh\nsleep 9999 &\n"
			    "echo $1 $CLUSTERD_VM $CLUSTERD_POINT $SECRET >$CLUSTERD_STORE/said",
			    "755"));
	CU_ASSERT(shell("p=%s; test \"$(cat store/said)\" = \"$PWD/$p web1 ${p##*/}\"",
			scene.points[1]));
	CU_ASSERT(run_after(&scene, "#!/bin/sh\n[ $(nice) -ge 5 ] && "
				    "grep -qx 500 /proc/self/oom_score_adj", "755"));
	CU_ASSERT(!run_after(&scene, "#!/bin/sh\n", "775") && scene_said(&scene, "was not run"));
	CU_ASSERT(!run_after(&scene, "#!/bin/sh\nseq 30000 >&2; exit 3", "755"));
	CU_ASSERT(scene_said(&scene, "status 3") && scene_said(&scene, "29999 30000"));
	scene.request.deadline_ms = 1;
	CU_ASSERT(!run_after(&scene, "#!/bin/sh\nsleep 9999", "755"));
	CU_ASSERT(scene_said(&scene, "did not finish within"));

	/* A child that copies keeps it alive for longer than it may stall; complaints do not. */
	scene.request.deadline_ms = 0;
	scene.order.stall_s = 3;
	CU_ASSERT(run_after(&scene, "#!/bin/sh\ntimeout 5 sh -c 'while head -c 1M /dev/zero; do "
				    "sleep 0.1; done'; true", "755"));
	CU_ASSERT(!run_after(&scene, "#!/bin/bash\nwhile sleep 1; do echo no >&2; done", "755"));
	CU_ASSERT(scene_said(&scene, "has copied nothing for"));
	/* The daemon lets it wait for a day. */
	scene.request.deadline_ms = DEADLINE_NONE;
	scene.order.stall_s = 1;
	CU_ASSERT(run_after(&scene, "#!/bin/sh\nsleep 3", "755"));

	/* The program's children end with an agent that is killed. */
	fake_root_put(scene.root, "/after",
		      "#!/bin/sh\nsleep 9999 & : >$CLUSTERD_STORE/runs; wait");
	scene_start(&scene, AFTER);
	while (access("store/runs", F_OK) < 0)
		clock_sleep(10);
	scene_kill(&scene, SIGKILL);
	scene_end(&scene);
}

/* Both sites have a job of one number in one minute. */
static void test_name_of_peer(void)
{
	_cleanup_(backup_point_freep) struct backup_point *sent = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	struct scene scene;

	scene_begin(&scene);
	scene_backup(&scene);
	CU_ASSERT_FATAL(backup_point_open(scene.points[1], &sent, &why) == 0);
	memset(sent->from, 'a', sizeof(sent->from) - 1);
	CU_ASSERT_EQUAL(backup_point_save(sent, &why), 0);
	/* A job that is repeated, as after a death, makes no further point. */
	for (int try = 0; try < 2; try++) {
		CU_ASSERT(scene_step(&scene, WIRE__BACKUP_ORDER__STEP__COPY));
		CU_ASSERT(scene_step(&scene, WIRE__BACKUP_ORDER__STEP__KEEP));
		CU_ASSERT(scene_is_true(&scene, 1));
		CU_ASSERT_STRING_EQUAL(scene_jobs(&scene), "1 1");
	}
	scene_end(&scene);
}

UNIT_MAIN("agents/backup/agent", { "files", test_files },
	  { "two clusters", test_two_clusters },
	  { "received base", test_received_base }, { "name of a peer", test_name_of_peer },
	  { "changing disks", test_changing_disks }, { "bitmaps", test_bitmaps },
	  { "grown", test_grown }, { "at rest", test_at_rest },
	  { "rolled back", test_rolled_back }, { "linked anew", test_linked_anew },
	  { "retention", test_retention }, { "killed", test_killed },
	  { "by hand", test_by_hand }, { "lost directory", test_lost_directory },
	  { "points of a replica", test_points_of_replica },
	  { "killed at the switch", test_killed_at_switch }, { "damaged", test_damaged },
	  { "checked in turns", test_checked_in_turns },
	  { "untrusted", test_untrusted }, { "stopped", test_stopped },
	  { "source written", test_source_written }, { "hanging store", test_hanging_store },
	  { "full store", test_full_store }, { "full volume", test_full_volume },
	  { "after", test_after })
