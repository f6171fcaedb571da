/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that the CPU in a file of saved memory changes without harm to what is in use. */
#include "migrate/libvirt/saved_cpu.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include "tests/unit/unit.h"

enum { ROOM = 1000 };

static const char xml[] = "<domain type='qemu'><cpu mode='host-model'/></domain>";
static const char cookie[] =
	"<cookie><cpu check='full'><model>EPYC</model><topology cores='2'/></cpu></cookie>";

struct image {
	char magic[16];
	uint32_t version, texts_size, was_running, format, cookie_at, unused[14];
	char texts[ROOM];
	char memory[8];
};

static struct image fresh_image(void)
{
	struct image image = { .version = 2, .texts_size = ROOM, .cookie_at = sizeof(xml),
			       .memory = "memory" };

	memcpy(image.texts, xml, sizeof(xml));
	memcpy(image.texts + sizeof(xml), cookie, sizeof(cookie));
	return image;
}

static int fit(struct image *image, size_t size, bool reports)
{
	char path[] = "/tmp/clusterd-saved-cpu-XXXXXX";
	int fd = mkstemp(path), r;

	CU_ASSERT_EQUAL_FATAL(write(fd, image, size), (ssize_t)size);
	r = saved_cpu_fit(path, (struct topology_target){ .reports = reports });
	CU_ASSERT_EQUAL(pread(fd, image, sizeof(*image), 0), (ssize_t)size);
	close(fd);
	unlink(path);
	return r;
}

static void test_back_and_forth(void)
{
	struct image image = fresh_image(), before = image;

	CU_ASSERT_EQUAL(fit(&image, sizeof(image), false), 0);
	CU_ASSERT(memcmp(&image, &before, sizeof(image)) == 0);
	for (int i = 0; i < 20; i++) {
		bool reports = i % 2 == 0;

		before = image;
		CU_ASSERT_EQUAL_FATAL(fit(&image, sizeof(image), reports), 0);
		CU_ASSERT_EQUAL(strstr(image.texts + image.cookie_at, "\"ht\"") != NULL, reports);
		/* A crash before the header is written leaves the former cookie in force. */
		CU_ASSERT_STRING_EQUAL(image.texts + before.cookie_at,
				       before.texts + before.cookie_at);
		CU_ASSERT_STRING_EQUAL(image.texts, xml);
		CU_ASSERT_STRING_EQUAL(image.memory, "memory");
	}
}

static void check_left_alone(struct image image, size_t size, int result)
{
	struct image before = image;

	CU_ASSERT_EQUAL(fit(&image, size, true), result);
	CU_ASSERT(memcmp(&image, &before, sizeof(image)) == 0);
}

static void test_left_alone(void)
{
	struct image image = fresh_image();

	check_left_alone(image, 50, -EBADMSG);
	check_left_alone(image, 500, -EBADMSG);
	image.texts_size = sizeof(xml) + sizeof(cookie) + 10;
	check_left_alone(image, sizeof(image), -ENOSPC);
	image.cookie_at = 0;
	check_left_alone(image, sizeof(image), -EBADMSG);
	image = fresh_image();
	image.version = 3;
	check_left_alone(image, sizeof(image), -EBADMSG);
}

UNIT_MAIN("migrate/libvirt/saved_cpu", { "back_and_forth", test_back_and_forth },
	  { "left_alone", test_left_alone })
