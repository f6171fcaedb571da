/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the files of disks that migrate: only what a carry has made or copied is deleted. */
#include "agents/vm/carry/disk_copy.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "process/run.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

struct scene {
	char root[FAKE_ROOT_SIZE];
	Wire__CarriedDisk disk, *disks;
	Wire__Carry carry;
	struct disk_copy source, destination;
	struct buf said;
};

static void scene_begin(struct scene *scene, const char *format)
{
	*scene = (struct scene){ .disk = WIRE__CARRIED_DISK__INIT, .carry = WIRE__CARRY__INIT };
	fake_root_make(scene->root);
	scene->disk.target = (char *)"vda";
	scene->disk.file = mem_printf("%s/a,b", scene->root);
	scene->disk.format = (char *)format;
	scene->disk.size = scene->disk.room = 1 << 20;
	scene->disk.uid = getuid();
	scene->disk.gid = getgid();
	scene->disk.mode = 0600;
	scene->disks = &scene->disk;
	scene->carry.id = 7;
	scene->carry.disks = &scene->disks;
	scene->carry.n_disks = 1;
	scene->source = (struct disk_copy){ "uuid", &scene->carry, true };
	scene->destination = (struct disk_copy){ "uuid", &scene->carry, false };
}

static void scene_end(struct scene *scene)
{
	fake_root_remove(scene->root);
	free(scene->disk.file);
	buf_free(&scene->said);
}

static unsigned count_names(const struct scene *scene)
{
	DIR *dir = opendir(scene->root);
	unsigned n = 0;

	while (readdir(dir))
		n++;
	closedir(dir);
	return n - 2;
}

static void test_made_and_dropped(void)
{
	struct scene scene;

	scene_begin(&scene, "qcow2");
	for (int i = 0; i < 2; i++) {
		CU_ASSERT_EQUAL(disk_copy_check(&scene.destination, &scene.said), 0);
		CU_ASSERT_EQUAL(disk_copy_make(&scene.destination, &scene.said), 0);
		CU_ASSERT_EQUAL(count_names(&scene), 2);
	}
	scene.disk.size = 0;
	CU_ASSERT_EQUAL(disk_copy_measure(&scene.disk, &scene.said), 0);
	CU_ASSERT_EQUAL(scene.disk.size, 1 << 20);
	for (int i = 0; i < 2; i++)
		CU_ASSERT_EQUAL(disk_copy_drop(&scene.destination, &scene.said), 0);
	CU_ASSERT_EQUAL(count_names(&scene), 0);
	CU_ASSERT_EQUAL(disk_copy_confirm(&scene.destination, &scene.said), -ENOENT);
	scene.carry.keeps_both = true;
	CU_ASSERT_EQUAL(disk_copy_confirm(&scene.destination, &scene.said), 0);
	scene_end(&scene);
}

/* The file may be the source's own, in a directory that both nodes share after all. */
static void test_other_file_stays(void)
{
	struct scene scene;
	struct stat st;

	scene_begin(&scene, "raw");
	fake_root_put(scene.root, "/a,b", "data");
	CU_ASSERT_EQUAL(disk_copy_tag(&scene.source, &scene.said), 0);
	CU_ASSERT_EQUAL(disk_copy_check(&scene.destination, &scene.said), -EEXIST);
	CU_ASSERT_EQUAL(disk_copy_make(&scene.destination, &scene.said), -EEXIST);
	CU_ASSERT_EQUAL(disk_copy_drop(&scene.destination, &scene.said), 0);
	CU_ASSERT(stat(scene.disk.file, &st) == 0 && st.st_size == 4);

	unlink(scene.disk.file);
	fake_root_put(scene.root, "/a,b", "newer");
	CU_ASSERT_EQUAL(disk_copy_drop(&scene.source, &scene.said), 0);
	CU_ASSERT(stat(scene.disk.file, &st) == 0 && st.st_size == 5);
	CU_ASSERT_EQUAL(count_names(&scene), 1);
	scene_end(&scene);
}

static void test_used_file_stays(void)
{
	struct flock lock = { .l_type = F_RDLCK, .l_start = 100, .l_len = 1 };
	struct scene scene;
	int fd;

	scene_begin(&scene, "raw");
	fake_root_put(scene.root, "/a,b", "data");
	CU_ASSERT_EQUAL(disk_copy_tag(&scene.source, &scene.said), 0);
	fd = open(scene.disk.file, O_RDONLY | O_CLOEXEC);
	CU_ASSERT_EQUAL(fcntl(fd, F_OFD_SETLK, &lock), 0);
	CU_ASSERT_EQUAL(disk_copy_drop(&scene.source, &scene.said), -EBUSY);
	close(fd);
	scene.carry.keeps_both = true;
	CU_ASSERT_EQUAL(disk_copy_drop(&scene.source, &scene.said), 0);
	CU_ASSERT(access(scene.disk.file, F_OK) == 0 && count_names(&scene) == 1);
	scene_end(&scene);
}

static void test_no_place(void)
{
	struct scene scene;

	scene_begin(&scene, "raw");
	scene.disk.room = UINT64_C(1) << 60;
	CU_ASSERT_EQUAL(disk_copy_check(&scene.destination, &scene.said), -ENOSPC);
	free(scene.disk.file);
	scene.disk.file = mem_printf("%s/missing/a", scene.root);
	CU_ASSERT_EQUAL(disk_copy_check(&scene.destination, &scene.said), -ENOENT);
	CU_ASSERT_EQUAL(disk_copy_drop(&scene.destination, &scene.said), 0);
	CU_ASSERT_EQUAL(count_names(&scene), 0);
	scene_end(&scene);
}

/* The command makes the image $1. */
static void check_unfit(const char *format, const char *command, const char *why)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct scene scene;

	scene_begin(&scene, format);
	argv_add_all(&argv, "/bin/sh", "-c", command, "sh", scene.disk.file, NULL);
	CU_ASSERT(run_program(&(struct run){ .argv = &argv }, NULL, 0, RUN_FOREVER, &result) == 0 &&
		  result.exited && result.status == 0);
	CU_ASSERT_EQUAL(disk_copy_measure(&scene.disk, &scene.said), -EOPNOTSUPP);
	CU_ASSERT(strstr(buf_str(&scene.said), why) != NULL);
	scene_end(&scene);
}

static void test_unfit_images(void)
{
	check_unfit("qcow2", "qemu-img create -f qcow2 $1 1M && qemu-img snapshot -c s $1",
		    "internal snapshots");
	check_unfit("qcow2", "qemu-img create -f qcow2 -u -b base -F raw $1 1M", "backing file");
	check_unfit("qcow2", "qemu-img create -f qcow2 -o data_file=${1%/*}/data $1 1M",
		    "external data file");
	check_unfit("qcow2", "echo QFI >$1", "cannot be read");
	check_unfit("vmdk", "echo >$1", "neither raw nor qcow2");
	check_unfit("raw", "echo >$1.real && ln -s $1.real $1", "is a link");
}

UNIT_MAIN("agents/vm/disk_copy", { "made and dropped", test_made_and_dropped },
	  { "another file stays", test_other_file_stays },
	  { "a used file stays", test_used_file_stays }, { "no place", test_no_place },
	  { "unfit images", test_unfit_images })
