/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reading clusterd.conf. */
#include "conf/conf.h"
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

static int read_bytes(const char *text, size_t len, struct conf *conf, char *why, size_t size)
{
	char path[] = "/tmp/clusterd-test-conf-XXXXXX";
	int fd = mkstemp(path), result;

	CU_ASSERT_FATAL(fd >= 0);
	CU_ASSERT_FATAL(write(fd, text, len) == (ssize_t)len);
	close(fd);
	conf_init(conf);
	why[0] = '\0';
	result = conf_read(conf, path, why, size);
	/* The path is random; what follows it counts. */
	if (strncmp(why, path, strlen(path)) == 0)
		memmove(why, why + strlen(path), strlen(why + strlen(path)) + 1);
	unlink(path);
	return result;
}

static int read_text(const char *text, struct conf *conf, char *why, size_t size)
{
	return read_bytes(text, strlen(text), conf, why, size);
}

static void test_defaults(void)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	char why[300];

	CU_ASSERT_EQUAL(read_text("", &conf, why, sizeof(why)), 0);
	CU_ASSERT_STRING_EQUAL(conf.state_dir, CLUSTERD_STATE_DIR);
	CU_ASSERT_STRING_EQUAL(conf.run_dir, CLUSTERD_RUN_DIR);
	CU_ASSERT_STRING_EQUAL(conf.libvirt_uri, "qemu:///system");
	CU_ASSERT_EQUAL(conf.memory_mib, 0);
	CU_ASSERT_EQUAL(conf.log_level, LOG_INFO);
	CU_ASSERT_TRUE(conf.read_all);
}

/* The sample's stated defaults are those of the build: directories are those of configure. */
static void test_sample(void)
{
	_cleanup_(conf_free) struct conf conf = { 0 }, sample = { 0 };
	char why[300] = "";

	conf_init(&conf);
	CU_ASSERT_EQUAL_FATAL(conf_read(&sample, "doc/clusterd.conf", why, sizeof(why)), 0);
	CU_ASSERT_STRING_EQUAL(sample.state_dir, conf.state_dir);
	CU_ASSERT_STRING_EQUAL(sample.run_dir, conf.run_dir);
	CU_ASSERT_STRING_EQUAL(sample.agent_dir, conf.agent_dir);
	CU_ASSERT_STRING_EQUAL(sample.libvirt_uri, conf.libvirt_uri);
	CU_ASSERT_STRING_EQUAL(sample.secret_key, conf.secret_key);
	CU_ASSERT_EQUAL(sample.memory_mib, conf.memory_mib);
	CU_ASSERT_EQUAL(sample.log_level, conf.log_level);
	CU_ASSERT_EQUAL(sample.read_all, conf.read_all);
}

static void test_all_keys(void)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	char why[300];
	int result = read_text("# a comment\n"
			       "[clusterd]\n"
			       "state_dir = /a#1/state\n"
			       "run_dir=/a/run\n"
			       "  agent_dir =  /a/agents \n"
			       "libvirt_uri = qemu+unix:///system?socket=/x;y\n"
			       "\n"
			       "; another\n"
			       "memory_mib = 4 GB\n"
			       "secret_key = /a/key\n"
			       "log_level = debug\n"
			       "read_access = group\n",
			       &conf, why, sizeof(why));

	CU_ASSERT_EQUAL(result, 0);
	CU_ASSERT_STRING_EQUAL(why, "");
	CU_ASSERT_STRING_EQUAL(conf.state_dir, "/a#1/state");
	CU_ASSERT_STRING_EQUAL(conf.run_dir, "/a/run");
	CU_ASSERT_STRING_EQUAL(conf.agent_dir, "/a/agents");
	CU_ASSERT_STRING_EQUAL(conf.libvirt_uri, "qemu+unix:///system?socket=/x;y");
	CU_ASSERT_EQUAL(conf.memory_mib, 4096);
	CU_ASSERT_STRING_EQUAL(conf.secret_key, "/a/key");
	CU_ASSERT_EQUAL(conf.log_level, LOG_DEBUG);
	CU_ASSERT_FALSE(conf.read_all);
}

static void test_refusals(void)
{
	static const struct {
		const char *text, *why;
	} cases[] = {
		{ "[clusterd]\n\nstate_dirr = /a\n", ":3: unknown key 'state_dirr': " },
		{ "state_dir = /a\n", ":1: 'state_dir' is outside any section: " },
		{ "[cluster]\nstate_dir = /a\n", ":1: unknown section [cluster]: " },
		{ "[clusterd]\n\n [other] # x\n", ":3: unknown section [other]: " },
		{ "[clusterd] read_access = group\n", ":1: unexpected text after [clusterd]: " },
		{ "[clusterd]\rread_access = group\r", ":1: a line ends with CR alone: " },
		{ "# ours\r[clusterd]\rread_access = group\r", ":1: a line ends with CR alone: " },
		{ "[clusterd] # ours\r\nx = 1\r\n", ":2: unknown key 'x': " },
		{ "[]\n", ":1: unknown section []: " },
		{ "\xef\xbb\xbf[other]\n", ":1: unknown section [other]: " },
		{ "[clusterd]\nstate_dir = /a # x\n",
		  ":2: state_dir = /a # x is not valid: a comment must not follow a value" },
		{ "[clusterd]\nrun_dir = /a\t;x\n",
		  ":2: run_dir = /a ;x is not valid: a comment" },
		{ "[clusterd]\nlibvirt_uri = # a://b\n",
		  ":2: libvirt_uri = # a://b is not valid" },
		{ "[clusterd]\nrun_dir = /a\nlog_level = info\nrun_dir = /b\n",
		  ":4: run_dir is already set in line 2: " },
		{ "[clusterd]\nrun_dir = /a\n[clusterd]\nrun_dir = /a\n",
		  ":4: run_dir is already set in line 2: " },
		{ "[clusterd]\nstate_dir = a\n", ":2: state_dir = a is not valid: " },
		{ "[clusterd]\nmemory_mib = much\n", ":2: memory_mib = much is not valid: " },
		{ "[clusterd]\nmemory_mib = -1\n", ":2: memory_mib = -1 is not valid: " },
		{ "[clusterd]\nlog_level = loud\n", ":2: log_level = loud is not valid: " },
		{ "[clusterd]\nread_access =\n", ":2: read_access =  is not valid: " },
		{ "[clusterd]\nlibvirt_uri = x\n", ":2: libvirt_uri = x is not valid: " },
		{ "[clusterd]\nmemory_mib = 1\n  2\n", ":3: syntax error: " },
		{ "[clusterd]\nlog_level = \x1b[2J\xff\n", ":2: log_level =  [2J  is not " },
		{ "[a\tb]\nstate_dir = /a\n", ":1: unknown section [a b]: " },
		{ "[clusterd\n", ":1: syntax error: " },
	};
	char why[300];

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(conf_free) struct conf conf = { 0 };

		CU_ASSERT_EQUAL(read_text(cases[i].text, &conf, why, sizeof(why)), -EINVAL);
		CU_ASSERT_EQUAL(strncmp(why, cases[i].why, strlen(cases[i].why)), 0);
		if (strncmp(why, cases[i].why, strlen(cases[i].why)) != 0)
			printf("case %zu: %s\n", i, why);
	}
}

/* A client still finds a daemon started with an earlier file, by the lines that are valid. */
static void test_rest(void)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	char why[300];

	CU_ASSERT_EQUAL(read_text("[clusterd]\nagent_dir = /a # x\nlog_levl = info\nrun_dir = /a\n"
				  "run_dir = /b\n[other]\nlibvirt_uri = other://\n",
				  &conf, why, sizeof(why)), -EINVAL);
	CU_ASSERT_PTR_EQUAL(strstr(why, ":2: agent_dir = /a # x is not valid"), why);
	CU_ASSERT_STRING_EQUAL(conf.run_dir, "/a");
	CU_ASSERT_STRING_EQUAL(conf.agent_dir, CLUSTERD_AGENT_DIR);
	CU_ASSERT_STRING_EQUAL(conf.libvirt_uri, "qemu:///system");
}

static void test_long_line(void)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	char text[400], why[300];

	snprintf(text, sizeof(text), "[clusterd]\nagent_dir = /%0250d\n", 0);
	CU_ASSERT_EQUAL(read_text(text, &conf, why, sizeof(why)), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, ":2: the line is too long"));
}

/* UTF-16, a file of zeros after a crash, and text behind a NUL in the last line. */
static void test_nul(void)
{
	static const char texts[][17] = { "\0[\0c\0]\0\n", "", "[clusterd]\0x = 1" };
	char why[300];

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		_cleanup_(conf_free) struct conf conf = { 0 };

		CU_ASSERT_EQUAL(read_bytes(texts[i], sizeof(texts[i]), &conf, why, sizeof(why)),
				-EINVAL);
		CU_ASSERT_PTR_NOT_NULL(strstr(why, ":1: the line contains a NUL byte"));
	}
}

static void test_no_file(void)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	char why[100];

	conf_init(&conf);
	CU_ASSERT_EQUAL(conf_read(&conf, "/nowhere/clusterd.conf", why, sizeof(why)), -ENOENT);
}

UNIT_MAIN("conf/conf", { "defaults", test_defaults }, { "sample", test_sample },
	  { "all keys", test_all_keys }, { "refusals", test_refusals },
	  { "rest", test_rest }, { "long line", test_long_line }, { "NUL", test_nul },
	  { "no file", test_no_file })
