/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the reader of headers on images that qemu-img makes from our command lines. */
#include "image/qcow2.h"

#include <string.h>

#include "file/file.h"
#include "image/qemu_img.h"
#include "process/run.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

/* Empties words. */
static bool succeeds(struct argv *words, json_t **ret_answer)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	const struct run run = { .argv = words, .output_max = 1 << 20 };
	int r = run_program(&run, NULL, 0, RUN_FOREVER, &result);

	argv_free(words);
	if (ret_answer)
		*ret_answer = json_loads(buf_str(&result.output), 0, NULL);
	return r == 0 && result.exited && result.status == 0;
}

static void test_real_images(void)
{
	const struct qemu_img_new base = { "-base", "qcow2", 1 << 20, "compat=0.10", 4096 };
	char root[FAKE_ROOT_SIZE], name[QCOW2_NAME_MAX + 1];
	json_auto_t *chain = NULL, *info = NULL;
	struct qcow2_header header = { 0 };
	_cleanup_(closep) int fd = -1;
	struct argv words = { 0 };

	fake_root_make(root);
	CU_ASSERT_FATAL(chdir(root) == 0);
	qemu_img_create(&words, QEMU_IMG_SEARCHED, &base);
	CU_ASSERT(succeeds(&words, NULL) && qcow2_read_path("-base", QCOW2_NEED_ALL, &header));
	CU_ASSERT(header.version == 2 && header.size == 1 << 20 && header.cluster_bits == 12);

	qemu_img_create_overlay(&words, QEMU_IMG_OF_SYSTEM, "top", "-base", "qcow2");
	CU_ASSERT(succeeds(&words, NULL));
	qemu_img_resize(&words, "top", "qcow2", 512, QEMU_IMG_GROW_ONLY);
	CU_ASSERT(!succeeds(&words, NULL));
	qemu_img_resize(&words, "top", "qcow2", 512, QEMU_IMG_MAY_SHRINK);
	CU_ASSERT(succeeds(&words, NULL));
	fd = file_open_regular("top");
	CU_ASSERT(qcow2_read(fd, QCOW2_NEED_ALL, &header) && header.size == 512);
	CU_ASSERT(qcow2_read_backing(fd, &header, name) == 5 && strcmp(name, "-base") == 0);
	header.backing_len = QCOW2_NAME_MAX + 1;
	CU_ASSERT(qcow2_read_backing(fd, &header, name) == 0);

	qemu_img_info_chain(&words, QEMU_IMG_SEARCHED, "top", "qcow2");
	CU_ASSERT(succeeds(&words, &chain) && json_array_size(chain) == 2);
	argv_add_all(&words, QEMU_IMG_PATH, "bitmap", "--add", "top", "one", NULL);
	CU_ASSERT(succeeds(&words, NULL));
	qemu_img_info(&words, "top", "qcow2");
	CU_ASSERT(succeeds(&words, &info) && json_array_size(qemu_img_info_bitmaps(info)) == 1);
	CU_ASSERT(chdir("/") == 0);
	fake_root_remove(root);
}

static void test_bounds(void)
{
	const uint8_t data[96] = { 'Q', 'F', 'I', 0xfb, [7] = 2, [31] = 9, [75] = 1, [79] = 3 };
	struct qcow2_walk walk = { data, 72, 96 }, unpadded = { data, 72, 90, true };
	struct qcow2_extension extension;
	struct qcow2_header header;

	CU_ASSERT(!qcow2_parse(data, 31, QCOW2_NEED_SIZE, &header));
	CU_ASSERT(qcow2_parse(data, 31, QCOW2_NEED_MAGIC, &header) && header.size == 0);
	CU_ASSERT(qcow2_parse(data, 96, QCOW2_NEED_V2, &header) && !header.incompatible);
	CU_ASSERT(qcow2_bytes(data, 96, 90, 6) && !qcow2_bytes(data, 96, 90, 7));
	CU_ASSERT(!qcow2_bytes(data, 96, UINT64_MAX, 2));
	CU_ASSERT(qcow2_walk_next(&walk, &extension) && extension.at == 80 && walk.at == 88);
	CU_ASSERT(!qcow2_walk_next(&walk, &extension) && walk.found_end);
	CU_ASSERT(qcow2_walk_next(&unpadded, &extension) && unpadded.at == 83);
	CU_ASSERT(!qcow2_walk_next(&unpadded, &extension) && !unpadded.found_end);
}

UNIT_MAIN("image/qcow2", { "real images", test_real_images }, { "bounds", test_bounds })
