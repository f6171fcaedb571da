/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests opening an existing volume, and trying portals, against a real target and a real GFS2. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/mem.h"
#include "csv/driver/block.h"
#include "csv/driver/existing/gfs2_identity.h"
#include "csv/driver/existing/signs_of_use.h"
#include "csv/driver/lun_path.h"
#include "csv/driver/lun_private.h"
#include "csv/reservation_key.h"
#include "csv/storage/iscsi_probe.h"
#include "csv/storage/persistent_reservation.h"
#include "messages/volume.h"
#include "process/run.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/said.h"
#include "tests/unit/tgtd.h"
#include "tests/unit/unit.h"

#define CLUSTER "5c0ffee5-0000-4000-8000-00000000beef"
#define OTHER	"0badcafe-0000-4000-8000-00000000bee0"
#define WWID	"naa.60000000000000000e00000000010001"

enum { SIZE = 48 << 20, OLD = 7, NEW = 9, SUPER_AT = AREA_SIZE + (64 << 10) };

static struct tgtd array;
static struct {
	char root[FAKE_ROOT_SIZE];
	struct scsi *sessions[3];	/* by node; tgt forgets a key with its session */
	uint32_t node;
	int changes_left;		/* until the node dies; negative: it lives */
	struct lun *rival;		/* writes a heartbeat before each read */
	uint64_t beats;
	char why[VOLUME_WHY_SIZE];
} scene;

/* ---------------------------------------------------------------- the scene */

static int forward(void *context, const struct scsi_command *command, struct scsi_sense *ret_sense)
{
	if (scene.rival && command->cdb[0] == 0x88)
		lun_beat(scene.rival, &(struct lun_heartbeat){ 5, .counter = ++scene.beats }, NULL);
	if (scene.changes_left == 0)
		return -ENOTCONN;
	if (command->out_size && scene.changes_left > 0)
		scene.changes_left--;
	return scsi_run(context, command, ret_sense);
}

static int forward_reset(void *context)
{
	return scsi_reset(context);
}

static void keep_open(void *context)
{
	(void)context;
}

static int open_disk(const char *file, bool to_read, struct lun **ret)
{
	static const struct scsi_transport transport = { forward, forward_reset, keep_open };

	(void)file;
	(void)to_read;
	return lun_open_scsi(scsi_new(&transport, scene.sessions[scene.node]), ret);
}

static const struct lun_place place = { .root = scene.root, .open = open_disk };

static struct volume_spec spec_of(uint32_t node, const char *cluster, uint64_t id)
{
	static const uint64_t on_record[] = { NEW };

	scene.node = node;
	return (struct volume_spec){ .place = &place, .id = id, .name = id == OLD ? "old" : "new",
				     .path = "/no/such/volume", .wwid = WWID, .cluster = cluster,
				     .node = node, .volumes = on_record, .volumes_n = 1,
				     .key = reservation_key_make(cluster, node, (uint32_t)id) };
}

/* Runs a script in the array's folder; returns its output, for the caller to free. */
static char *shell(const char *script)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct run run = { .argv = &argv, .output_max = 10000, .errors_max = 10000 };

	argv_add_all(&argv, "/bin/sh", "-ec", NULL);
	argv_addf(&argv, "PATH=/usr/sbin:/usr/bin:/sbin:/bin; cd %s; %s", array.folder, script);
	CU_ASSERT_EQUAL(run_program(&run, NULL, 0, 600000, &result), 0);
	CU_ASSERT_TRUE(result.exited && result.status == 0);
	return mem_strdup(buf_str(&result.output));
}

static uint64_t digest_of(off_t from, off_t to)
{
	_cleanup_(freep) char *path = mem_printf("%s/unit", array.folder);
	_cleanup_(freep) uint8_t *data = mem_array(1, (size_t)(to - from));
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	CU_ASSERT_EQUAL(pread(fd, data, (size_t)(to - from), from), to - from);
	close(fd);
	return digest_bytes(data, (size_t)(to - from));
}

static void begin_empty(void)
{
	memset(&scene, 0, sizeof(scene));
	scene.changes_left = -1;
	tgtd_start(&array, SIZE, NULL, NULL);
	fake_root_make(scene.root);
	fake_root_put(scene.root, "proc/self/mountinfo", "");
	fake_root_put(scene.root, "sys/block/sdb/device/wwid", WWID);
	fake_root_put(scene.root, "sys/block/sdb/device/state", "running");
	fake_root_put(scene.root, "sys/block/sdb/size", "98304");
	fake_root_put(scene.root, "sys/block/sdb/dev", "259:4000");
	for (uint32_t node = 1; node <= 2; node++) {
		_cleanup_(freep) char *name = mem_printf("iqn.2026-01.test.clusterd:n%u", node);

		CU_ASSERT_EQUAL_FATAL(tgtd_open(&array, name, 0, &scene.sessions[node]), 0);
	}
}

/* n2 of that cluster has made the volume, has its key there, and has cut off n1's next one. */
static void begin(const char *cluster)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	struct volume_spec old;

	begin_empty();
	old = spec_of(2, cluster, OLD);
	CU_ASSERT_EQUAL_FATAL(block_claim(&old, false, scene.why), 0);
	CU_ASSERT_EQUAL_FATAL(open_disk("", false, &lun), 0);
	CU_ASSERT_EQUAL(lun_cut(lun, 2, old.key, reservation_key_make(cluster, 1, NEW), NULL), 0);
	free(shell("truncate -s 40M fs; mkfs.gfs2 -O -q -K -p lock_dlm -t was:old -j1 -J8 fs; "
		   "echo data of a guest | dd of=fs bs=1k seek=40959 conv=notrunc; "
		   "dd if=fs of=unit bs=1M seek=8 conv=notrunc; rm fs"));
}

static void end(void)
{
	for (uint32_t node = 1; node <= 2; node++)
		scsi_close(scene.sessions[node]);
	fake_root_remove(scene.root);
	tgtd_end(&array);
}

static int rename_gfs2(const struct volume_spec *spec, struct lun *lun, char *why)
{
	(void)spec;
	(void)why;
	return gfs2_identity_renew(lun, "now:new");
}

static int open_as(const struct volume_spec *spec)
{
	static const struct block_content gfs2 = { "gfs2", gfs2_identity_is_there, rename_gfs2 };

	return block_claim_existing(spec, &gfs2, scene.why);
}

static char *identity(void)
{
	return shell("dd if=unit of=fs bs=1M skip=8; fsck.gfs2 -n fs >&2; "
		     "tunegfs2 -l fs | grep -e UUID -e 'Lock table'; rm fs");
}

static int is_whole(const struct volume_spec *spec, struct lun *lun)
{
	(void)spec;
	return gfs2_identity_is_there(lun);
}

/* Neither the data nor the keys change. */
static void check_refused(const struct volume_spec *spec, const char *message)
{
	uint64_t before = digest_of(AREA_SIZE / 4, SIZE);
	uint64_t header = digest_of(0, AREA_HEADER + AREA_BLOCK), keys[4];
	uint32_t was, is;
	size_t n;

	CU_ASSERT_EQUAL(pr_read_keys(scene.sessions[1], keys, 4, &n, &was), 0);
	CU_ASSERT_EQUAL(open_as(spec), -EEXIST);
	CU_ASSERT_TRUE(said_is(scene.why, message, NULL));
	CU_ASSERT_EQUAL(pr_read_keys(scene.sessions[1], keys, 4, &n, &is), 0);
	CU_ASSERT_EQUAL(is, was);
	CU_ASSERT_EQUAL(digest_of(AREA_SIZE / 4, SIZE), before);
	CU_ASSERT_EQUAL(digest_of(0, AREA_HEADER + AREA_BLOCK), header);
}

/* ---------------------------------------------------------------- opening */

/* The node dies after each number of changes in turn; it and the other node try by turns. */
static void test_removed(void)
{
	_cleanup_(freep) char *was = NULL, *is = NULL;
	uint64_t data, front;
	struct volume_spec spec;
	int r = -1, deaths = 0;

	begin(CLUSTER);
	was = identity();
	front = digest_of(AREA_SIZE, SUPER_AT);
	data = digest_of(SUPER_AT + 512, SIZE);
	for (int changes = 1; r < 0 && changes < 500; changes += changes < 12 ? 1 : 17) {
		spec = spec_of(1 + (uint32_t)changes % 2, CLUSTER, NEW);
		scene.changes_left = changes;
		r = open_as(&spec);
		scene.changes_left = -1;
		deaths += r < 0;
	}
	CU_ASSERT_EQUAL(r, 0);
	CU_ASSERT_TRUE(deaths > 12);
	for (uint32_t node = 1; node <= 2; node++) {
		spec = spec_of(node, CLUSTER, NEW);
		CU_ASSERT_EQUAL(open_as(&spec), 0);
		CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), 0);
	}
	spec = spec_of(2, CLUSTER, OLD);
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), -EAGAIN);
	is = identity();
	CU_ASSERT_PTR_NOT_NULL(strstr(is, "now:new"));
	CU_ASSERT_NOT_EQUAL(strncmp(strstr(was, "UUID"), strstr(is, "UUID"), 42), 0);
	CU_ASSERT_EQUAL(digest_of(AREA_SIZE, SUPER_AT), front);
	CU_ASSERT_EQUAL(digest_of(SUPER_AT + 512, SIZE), data);
	end();
}

static void test_other_cluster(void)
{
	struct volume_spec spec;
	struct scsi *scsi;

	begin(OTHER);
	spec = spec_of(1, CLUSTER, NEW);
	check_refused(&spec, MSG_LUN_KEYS_OF_OTHERS);
	/* The array has lost all keys, and the other cluster writes on. */
	CU_ASSERT_EQUAL(pr_clear(scene.sessions[2], reservation_key_make(OTHER, 2, OLD)), 0);
	CU_ASSERT_EQUAL_FATAL(tgtd_open(&array, "iqn.2026-01.test.clusterd:n5", 0, &scsi), 0);
	CU_ASSERT_EQUAL_FATAL(lun_open_scsi(scsi, &scene.rival), 0);
	check_refused(&spec, MSG_LUN_STILL_BEATS);
	lun_close(steal_ptr(scene.rival));
	CU_ASSERT_EQUAL(open_as(&spec), 0);
	end();
}

/* Only a copy, which has no keys, is opened while its original is on record. */
static void test_copy(void)
{
	static const uint64_t both[] = { OLD, NEW };
	struct volume_spec spec;

	begin(CLUSTER);
	spec = spec_of(1, CLUSTER, NEW);
	spec.volumes = both;
	spec.volumes_n = 2;
	check_refused(&spec, MSG_LUN_KEYS_OF_OTHERS);
	CU_ASSERT_EQUAL(pr_clear(scene.sessions[2], reservation_key_make(CLUSTER, 2, OLD)), 0);
	CU_ASSERT_EQUAL(open_as(&spec), 0);
	CU_ASSERT_EQUAL(block_admit(&spec, is_whole, scene.why), 0);
	end();
}

static void test_no_volume(void)
{
	struct volume_spec spec, old;

	begin_empty();
	spec = spec_of(1, CLUSTER, NEW);
	check_refused(&spec, MSG_LUN_NO_VOLUME_TO_OPEN);
	old = spec_of(1, CLUSTER, OLD);
	CU_ASSERT_EQUAL(block_claim(&old, false, scene.why), 0);
	check_refused(&spec, MSG_LUN_OTHER_DRIVER);
	free(shell("mkfs.gfs2 -O -q -K -p lock_nolock -J8 unit"));
	check_refused(&spec, MSG_LUN_NO_VOLUME_TO_OPEN);
	end();
}

/* A process plays the node of a cluster; each look that sees no change is repeated. */
static void test_directory(void)
{
	struct volume_spec spec = { .target = "nas1:/vms", .cluster = CLUSTER, .quiet_ms = 20 };
	char root[FAKE_ROOT_SIZE];
	pid_t pid;
	int r = 0;

	fake_root_make(root);
	spec.path = root;
	fake_root_put(root, ".clusterd/heartbeat-2", "cluster=" OTHER " node=2 at=0\n");
	CU_ASSERT_EQUAL(signs_watch_directory(&spec, scene.why), 0);
	pid = fork();
	for (int i = 1; pid == 0; i++) {
		_cleanup_(freep) char *line = mem_printf("cluster=" OTHER " node=2 at=%d\n", i);

		prctl(PR_SET_PDEATHSIG, SIGKILL);
		fake_root_put(root, ".clusterd/heartbeat-2", line);
		usleep(5000);
	}
	for (int i = 0; r == 0 && i < 10000; i++)
		r = signs_watch_directory(&spec, scene.why);
	CU_ASSERT_TRUE(said_is(scene.why, MSG_DIR_STILL_BEATS, "cluster=" OTHER));
	spec.cluster = OTHER;
	CU_ASSERT_EQUAL(signs_watch_directory(&spec, scene.why), 0);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	fake_root_remove(root);
}

/* ---------------------------------------------------------------- portals */

static void test_portals(void)
{
	char dead[sizeof(array.address)];
	const char *now[] = { dead }, *next[] = { array.address, dead };
	struct volume_iscsi iscsi = { .target = TGTD_TARGET, .portals = now, .portals_n = 1,
				      .lun = 1, .user = "nodes", .password = "twelve-chars" };
	char root[FAKE_ROOT_SIZE], *why = scene.why;

	tgtd_start(&array, SIZE, iscsi.user, iscsi.password);
	/* The target listens on one address of its port. */
	snprintf(dead, sizeof(dead), "127.0.0.2%.8s", strchr(array.address, ':'));
	fake_root_make(root);
	CU_ASSERT_EQUAL(iscsi_probe_portals(root, &iscsi, next, 1, WWID, why), -ENOENT);
	fake_root_put(root, "etc/iscsi/initiatorname.iscsi",
		      "## a comment\nInitiatorName=iqn.2026-01.test.clusterd:n1\n");
	/* A portal that stays may be down, unless it is the only one. */
	CU_ASSERT_EQUAL(iscsi_probe_portals(root, &iscsi, next, 2, WWID, why), 0);
	CU_ASSERT_TRUE(iscsi_probe_portals(root, &iscsi, now, 1, WWID, why) < 0);
	CU_ASSERT_EQUAL(iscsi_probe_portals(root, &iscsi, next, 1, WWID "0", why), -EEXIST);
	CU_ASSERT_TRUE(said_is(why, MSG_ISCSI_PORTAL_OTHER_LUN, "found=" WWID));
	iscsi.lun = 2;
	CU_ASSERT_EQUAL(iscsi_probe_portals(root, &iscsi, next, 1, WWID, why), -ENXIO);
	iscsi.lun = 1;
	iscsi.password = "not-that-word";
	CU_ASSERT_EQUAL(iscsi_probe_portals(root, &iscsi, next, 1, WWID, why), -EACCES);
	iscsi.password = "twelve-chars";
	/* A new one must work, even beside one that does. */
	now[0] = array.address;
	CU_ASSERT_TRUE(iscsi_probe_portals(root, &iscsi, next, 2, WWID, why) < 0);
	CU_ASSERT_TRUE(said_has(why, SAID(MSG_ISCSI_FAILED, "portal=127.0.0.2:*")));
	fake_root_remove(root);
	tgtd_end(&array);
}

int main(int argc, char **argv)
{
	static const struct unit_test tests[] = {
		{ "removed", test_removed },     { "other cluster", test_other_cluster },
		{ "copy", test_copy },           { "no volume", test_no_volume },
		{ "directory", test_directory }, { "portals", test_portals },
	};
	int r;

	if (!tgtd_installed() || access("/usr/sbin/mkfs.gfs2", X_OK) < 0) {
		printf("unit: csv/existing: skipped, there is no tgtd or no mkfs.gfs2 here: "
		       "tools/setup tests\n");
		return 77;
	}
	r = unit_run("csv/existing", tests, ARRAY_SIZE(tests), argc, argv);
	tgtd_end(&array);
	return r;
}
