/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests corosync.conf on disk: written whole, the old one kept, no foreign edit overwritten. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/corosync/conf_file.h"
#include "base/mem.h"
#include "tests/unit/unit.h"

#define TAKES "/bin/true" /* as a Corosync that has nothing against the file */

struct place {
	char dir[64], path[100], before[120];
};

static const struct ring first = {
	.version = 1,
	.name = "first",
	.token_ms = 3000,
	.coefficient_ms = 125,
	.nodes = { { .id = 1, .name = "n1", .links = { "192.0.2.1" }, .links_n = 1 } },
	.nodes_n = 1,
};

static void begin(struct place *place)
{
	snprintf(place->dir, sizeof(place->dir), "/tmp/test-ring.XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(place->dir));
	snprintf(place->path, sizeof(place->path), "%s/corosync.conf", place->dir);
	snprintf(place->before, sizeof(place->before), "%s.before", place->path);
}

static void end(struct place *place)
{
	char next[120];

	snprintf(next, sizeof(next), "%s.next", place->path);
	CU_ASSERT_NOT_EQUAL(access(next, F_OK), 0);
	unlink(place->path);
	unlink(place->before);
	CU_ASSERT_EQUAL(rmdir(place->dir), 0);
}

static char *content(const char *path)
{
	FILE *file = fopen(path, "r");
	char *text = mem_new_array(char, 65536);

	if (file) {
		text[fread(text, 1, 65535, file)] = '\0';
		fclose(file);
	}
	return text;
}

static void expect(const char *path, const struct ring *ring)
{
	char *is = content(path), *should = ring_render(ring);

	CU_ASSERT_STRING_EQUAL(is, should);
	free(is);
	free(should);
}

static void put(const char *path, const char *text)
{
	FILE *file = fopen(path, "w");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs(text, file);
	fclose(file);
}

static void test_versions(void)
{
	struct ring second = first;
	struct place place;
	struct stat file;
	char why[200];

	second.version = 9;
	second.token_ms = 1000;
	begin(&place);
	umask(077);
	CU_ASSERT_EQUAL(conf_file_install(place.path, &first, false, TAKES, why, sizeof(why)), 0);
	CU_ASSERT_NOT_EQUAL(access(place.path, F_OK), 0);
	CU_ASSERT_EQUAL(conf_file_install(place.path, &first, true, TAKES, why, sizeof(why)), 1);
	CU_ASSERT_STRING_EQUAL(why, "");
	expect(place.path, &first);
	CU_ASSERT_EQUAL(stat(place.path, &file), 0);
	CU_ASSERT_EQUAL(file.st_mode & 0777, 0644);
	/* A mere check leaves it as it is. */
	CU_ASSERT_EQUAL(conf_file_install(place.path, &second, false, TAKES, why, sizeof(why)), 1);
	expect(place.path, &first);
	CU_ASSERT_EQUAL(conf_file_install(place.path, &second, true, TAKES, why, sizeof(why)), 9);
	expect(place.path, &second);
	expect(place.before, &first);
	/* Back to an older one, as after a restore. */
	CU_ASSERT_EQUAL(conf_file_install(place.path, &first, true, TAKES, why, sizeof(why)), 1);
	expect(place.before, &second);
	end(&place);
}

static void test_of_others(void)
{
	struct ring second = first;
	struct place place;
	char why[200], *text;

	second.version = 9;
	begin(&place);
	put(place.path, "totem {\n}\n");
	CU_ASSERT_EQUAL(conf_file_install(place.path, &first, true, TAKES, why, sizeof(why)), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "was not written by clusterd: move it aside"));
	text = content(place.path);
	CU_ASSERT_STRING_EQUAL(text, "totem {\n}\n");
	free(text);
	/* It is taken over, and kept. */
	CU_ASSERT_EQUAL(
		conf_file_install(place.path, &first, RING_TAKE_OVER, TAKES, why, sizeof(why)), 1);
	expect(place.path, &first);
	text = content(place.before);
	CU_ASSERT_STRING_EQUAL(text, "totem {\n}\n");
	free(text);
	unlink(place.path);
	CU_ASSERT_EQUAL(conf_file_install(place.path, &first, true, TAKES, why, sizeof(why)), 1);
	text = content(place.path);
	strstr(text, "3000")[0] = '5';
	put(place.path, text);
	CU_ASSERT_EQUAL(conf_file_install(place.path, &second, true, TAKES, why, sizeof(why)), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "was edited manually: move it aside"));
	free(text);
	end(&place);
}

/* On a removed node the file is put away, but only if it is ours. */
static void test_retire(void)
{
	struct place place;
	char why[200], away[120], *text;

	begin(&place);
	snprintf(away, sizeof(away), "%s.removed", place.path);
	CU_ASSERT_FALSE(conf_file_retire(place.path, why, sizeof(why)));
	CU_ASSERT_EQUAL(conf_file_install(place.path, &first, true, TAKES, why, sizeof(why)), 1);
	CU_ASSERT_TRUE(conf_file_retire(place.path, why, sizeof(why)));
	CU_ASSERT_STRING_EQUAL(why, "");
	CU_ASSERT_NOT_EQUAL(access(place.path, F_OK), 0);
	expect(away, &first);
	put(place.path, "totem {\n}\n");
	CU_ASSERT_FALSE(conf_file_retire(place.path, why, sizeof(why)));
	text = content(place.path);
	CU_ASSERT_STRING_EQUAL(text, "totem {\n}\n");
	free(text);
	unlink(away);
	end(&place);
}

/* The existing file stays whole. */
static void test_cannot(void)
{
	struct ring second = first;
	struct place place;
	char why[200], next[120];

	second.version = 9;
	begin(&place);
	CU_ASSERT_EQUAL(conf_file_install(place.path, &first, true, TAKES, why, sizeof(why)), 1);
	snprintf(next, sizeof(next), "%s.next", place.path);
	CU_ASSERT_EQUAL(mkdir(next, 0700), 0);
	CU_ASSERT_EQUAL(conf_file_install(place.path, &second, true, TAKES, why, sizeof(why)), 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "cannot be written: "));
	expect(place.path, &first);
	rmdir(next);
	CU_ASSERT_EQUAL(conf_file_install(place.path, &second, true, TAKES, why, sizeof(why)), 9);
	end(&place);
}

/* A Corosync that refuses it would not start with it. */
static void test_refused(void)
{
	struct ring second = first;
	struct place place;
	char why[200], corosync[120];

	second.version = 9;
	begin(&place);
	snprintf(corosync, sizeof(corosync), "%s/corosync", place.dir);
	put(corosync, "#!/bin/sh\n"
		      "[ \"$1 $2\" = '-t -c' ] && grep -q 'version 1,' \"$3\" && exit 0\n"
		      "echo 'Dec 22 06:31:18 error   [MAIN  ] parse error: too new' >&2\n"
		      "echo 'Dec 22 06:31:18 error   [MAIN  ] exiting' >&2\n"
		      "exit 8\n");
	CU_ASSERT_EQUAL(chmod(corosync, 0700), 0);
	CU_ASSERT_EQUAL(conf_file_install(place.path, &first, true, corosync, why, sizeof(why)), 1);
	CU_ASSERT_EQUAL(conf_file_install(place.path, &second, true, corosync, why, sizeof(why)),
			1);
	CU_ASSERT_STRING_EQUAL(why, "Corosync rejects the configuration: parse error: too new");
	expect(place.path, &first);
	unlink(corosync);
	CU_ASSERT_EQUAL(conf_file_install(place.path, &second, true, corosync, why, sizeof(why)),
			1);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "corosync cannot be run: "));
	expect(place.path, &first);
	end(&place);
}

/* An administrator has saved a file under the name of our backup. */
static void test_before_of_others(void)
{
	struct ring second = first;
	struct place place;
	char why[200], *text;

	second.version = 9;
	begin(&place);
	put(place.before, "totem {\n}\n");
	CU_ASSERT_EQUAL(conf_file_install(place.path, &first, true, TAKES, why, sizeof(why)), 1);
	CU_ASSERT_EQUAL(conf_file_install(place.path, &second, true, TAKES, why, sizeof(why)), 9);
	expect(place.path, &second);
	text = content(place.before);
	CU_ASSERT_STRING_EQUAL(text, "totem {\n}\n");
	free(text);
	end(&place);
}

UNIT_MAIN("agents/corosync/conf_file", { "versions", test_versions },
	  { "of others", test_of_others }, { "retire", test_retire }, { "cannot", test_cannot },
	  { "refused", test_refused }, { "before of others", test_before_of_others })
