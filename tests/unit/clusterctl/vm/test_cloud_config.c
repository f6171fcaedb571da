/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the words of --cloud-init, and the files that are made of them. */
#include "clusterctl/vm/clone/cloud_config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/unit.h"

#define KEY "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5"
#define MAC "52:54:00:aa:00:01"

static char warned[512]; /* the first warning of the last files_of() */

/* A word that ends with '=' gets the path of a file with that content. NULL: it is refused. */
static json_t *files_of(const char *word, const char *content, struct buf *why)
{
	char path[] = "/tmp/clusterd-cloud-XXXXXX";
	int fd = mkstemp(path);
	_cleanup_(freep) char *whole = mem_printf("%s%s", word, content ? path : "");
	struct cloud_config config = { 0 };
	_cleanup_(argv_free) struct argv warnings = { 0 };
	json_t *files = NULL;

	CU_ASSERT_FATAL(fd >= 0 && (!content || write(fd, content, strlen(content)) >= 0));
	close(fd);
	if (cloud_config_take(&config, whole, why) == 0 && cloud_config_check(&config, why) == 0)
		files = cloud_config_files(&config, "web_1", "id", MAC);
	cloud_config_warn(&config, &warnings);
	snprintf(warned, sizeof(warned), "%s", warnings.count ? warnings.items[0] : "");
	cloud_config_free(&config);
	unlink(path);
	return files;
}

static bool file_is(const json_t *files, const char *name, const char *expected)
{
	const char *text = strchr(field_text(files, name), '{');
	json_t *is = text ? json_loads(text, 0, NULL) : NULL;
	json_t *should = json_loads(expected, 0, NULL);
	bool same = json_equal(is, should);

	json_decref(is);
	json_decref(should);
	return same;
}

static void test_files(void)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	json_t *files = files_of("user=no,ip=192.0.2.10/24,ip=192.0.2.11/24,ip=2001:db8::10/64,"
				 "gateway=192.0.2.1,dns=192.0.2.53,ssh-key=",
				 "# ours\n" KEY " a: \"b\"\r\n\n" KEY " \x7f\n", &why);

	CU_ASSERT_EQUAL(strncmp(field_text(files, "user-data"), "#cloud-config\n", 14), 0);
	CU_ASSERT(file_is(files, "user-data",
			  "{\"manage_etc_hosts\":\"localhost\",\"user\":{\"name\":\"no\"},"
			  "\"ssh_authorized_keys\":[\"" KEY " a: \\\"b\\\"\",\"" KEY " ?\"]}"));
	CU_ASSERT(file_is(files, "meta-data",
			  "{\"instance-id\":\"id\",\"local-hostname\":\"web-1\"}"));
	CU_ASSERT(file_is(files, "network-config",
			  "{\"version\":1,\"config\":[{\"type\":\"physical\",\"name\":\"eth0\","
			  "\"mac_address\":\"" MAC "\",\"subnets\":["
			  "{\"type\":\"static\",\"address\":\"192.0.2.10/24\","
			  "\"gateway\":\"192.0.2.1\",\"dns_nameservers\":[\"192.0.2.53\"]},"
			  "{\"type\":\"static\",\"address\":\"192.0.2.11/24\"},"
			  "{\"type\":\"static6\",\"address\":\"2001:db8::10/64\"}]}]}"));
	json_decref(files);
}

static void test_own_file(void)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	json_t *files = files_of("user-data=", "#!/bin/sh\necho \xc3\xa4\n", &why);

	CU_ASSERT_STRING_EQUAL(field_text(files, "user-data"), "#!/bin/sh\necho \xc3\xa4\n");
	CU_ASSERT_PTR_NULL(json_object_get(files, "network-config"));
	json_decref(files);
}

static void test_as_people_write(void)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	json_t *files = files_of("ip=192.0.2.10/24,198.51.100.9/25,gateway=198.51.100.1,"
				 "dns=192.0.2.53,2001:db8::53,search=a.org,b.org,ssh-key=",
				 " \t\n  # ours\n  " KEY "\tann\n", &why);

	CU_ASSERT(file_is(files, "user-data",
			  "{\"manage_etc_hosts\":\"localhost\","
			  "\"ssh_authorized_keys\":[\"" KEY " ann\"]}"));
	CU_ASSERT(file_is(files, "network-config",
			  "{\"version\":1,\"config\":[{\"type\":\"physical\",\"name\":\"eth0\","
			  "\"mac_address\":\"" MAC "\",\"subnets\":["
			  "{\"type\":\"static\",\"address\":\"192.0.2.10/24\","
			  "\"dns_nameservers\":[\"192.0.2.53\",\"2001:db8::53\"],"
			  "\"dns_search\":[\"a.org\",\"b.org\"]},"
			  "{\"type\":\"static\",\"address\":\"198.51.100.9/25\","
			  "\"gateway\":\"198.51.100.1\"}]}]}"));
	json_decref(files);
}

static void test_warnings(void)
{
#define CONFIG "#cloud-config\n"
	static const struct {
		const char *word, *content, *said;
	} cases[] = {
		{ "ip=203.0.113.5/32,gateway=198.51.100.254", NULL,
		  "254 is outside the guest's subnet" },
		{ "ip=192.0.2.10/25,gateway=192.0.2.128", NULL, "outside" },
		{ "ip=192.0.2.10/25,gateway=192.0.2.126", NULL, NULL },
		{ "ip=2001:db8::10/64,gateway=2001:db8:0:1::1", NULL, "outside" },
		{ "ip=2001:db8::10/64,gateway=fe80::1", NULL, NULL },
		{ "user-data=", CONFIG "users:\n\t- name: a\n", "line 3 of user-data has a tab" },
		{ "user-data=", CONFIG "a: b\t\r\n", "line 2 of user-data has a tab" },
		{ "user-data=", CONFIG "a:\xc2\xa0x\n", "has a no-break space" },
		{ "user-data=", CONFIG "a:\n\xe2\x80\x83x: y\n", "a special Unicode space" },
		{ "user-data=", CONFIG "a: |\n  x\n\tb: c\n", "line 4" },
		{ "user-data=", CONFIG "- a: |\n    x\n  b:\tc\n", "line 4" },
		{ "user-data=", CONFIG "a: |- # make\n  all:\n\n  \tcc\nb: c\n", NULL },
		{ "user-data=", CONFIG "a: \"x\\\"\t\" # y\tz\nb: 'it''s\t'\n", NULL },
		{ "user-data=", CONFIG "a: 5\xc2\xa0kg\n", NULL },
		{ "user-data=", "#!/bin/sh\n\techo\n", NULL },
		{ "network-config=", "ethernets:\n\teth0: {}\n", "line 2 of network-config" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf why = { 0 };
		json_t *files = files_of(cases[i].word, cases[i].content, &why);

		CU_ASSERT_PTR_NOT_NULL(files);
		CU_ASSERT(cases[i].said ? strstr(warned, cases[i].said) != NULL : !*warned);
		json_decref(files);
	}
}

static void test_refusals(void)
{
	static const struct {
		const char *word, *content, *said;
	} cases[] = {
		{ "", NULL, "a key" },
		{ "usr=a", NULL, "user" },
		{ "user", NULL, "needs a value" },
		{ "user=a,user=b", NULL, "twice" },
		{ "user=a b", NULL, "a name like" },
		{ "user=a,password=hush", NULL, "user-data=FILE" },
		{ "hostname=a_b", NULL, "a name like" },
		{ "ip=192.0.2.10", NULL, "with its prefix" },
		{ "ip=192.0.2.10/33", NULL, "with its prefix" },
		{ "ip=dhcp,gateway=192.0.2.1", NULL, "same IP version" },
		{ "ip=192.0.2.9/24,gateway=192.0.2.1,gateway=192.0.2.2", NULL,
		  "only one IPv4 gateway" },
		{ "dns=192.0.2.53", NULL, "need ip" },
		{ "ip=dhcp,search=a.org,hostname", NULL, "needs a value" },
		{ "ssh-key=/nonexistent", NULL, "/nonexistent" },
		{ "ssh-key=", "-----BEGIN OPENSSH PRIVATE KEY-----\nhush\n", "*.pub" },
		{ "ssh-key=", "# none\n", "*.pub" },
		{ "user-data=", "", "the file is empty" },
		{ "user-data=", "password: hush\n", "#cloud-config" },
		{ "user=a,user-data=", "#cloud-config\n", "cannot be combined with" },
		{ "ip=dhcp,network-config=", "version: 2\n", "cannot be combined with" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf why = { 0 };

		CU_ASSERT_PTR_NULL(files_of(cases[i].word, cases[i].content, &why));
		CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&why), cases[i].said));
		CU_ASSERT_PTR_NULL(strstr(buf_str(&why), "hush"));
	}
}

UNIT_MAIN("clusterctl/vm/cloud_config", { "files", test_files }, { "own file", test_own_file },
	  { "as people write", test_as_people_write }, { "warnings", test_warnings },
	  { "refusals", test_refusals })
