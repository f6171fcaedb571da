/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A folder in the place of the machine's root. What systemd does, tests/package/cluster shows. */
#include "base/mem.h"
#include "clusterctl/join/setup.h"
#include "join/driver/certificate.h"
#include "join/driver/files.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#include <gnutls/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#define COROSYNC_CONF "/etc/corosync/corosync.conf"

static char root[FAKE_ROOT_SIZE];
static struct conf conf;

static struct setup begin(const json_t *wanted)
{
	return (struct setup){ .root = root, .conf = &conf, .wanted = wanted, .cluster = "hall1" };
}

/* NULL: it may begin. */
static void check_look(struct setup *setup, const char *why)
{
	struct ctl_error error = { 0 };
	bool may = setup_look(setup, &error);

	if (may != !why || (why && !strstr(error.text ? error.text : "", why)))
		printf("expected %s, was told %s\n", why ? why : "nothing",
		       error.text ? error.text : "nothing");
	CU_ASSERT_EQUAL(may, !why);
	CU_ASSERT_PTR_NOT_NULL(strstr(error.text ? error.text : "", why ? why : ""));
	ctl_error_free(&error);
}

static void make_root(void)
{
	fake_root_make(root);
	conf_init(&conf);
}

static void remove_root(void)
{
	conf_free(&conf);
	fake_root_remove(root);
}

/* Each alone, so that none hides behind another. */
static void test_foreign(void)
{
	static const struct {
		const char *path, *text, *why;
	} cases[] = {
		{ CLUSTERD_STATE_DIR "/cluster.db", "", "is or was a cluster node" },
		{ COROSYNC_CONF, "cluster_name: web\nring0_addr: 10.0.0.1\n", "called web" },
		{ "/etc/corosync/authkey", "", "or another setup; if" },
		{ "/etc/corosync/authkey", "", "authkey. Nothing" },
		{ "/usr/sbin/pacemakerd", "", "Pacemaker" },
		{ "/etc/pki/CA/cacert.pem", "", "cacert.pem. Nothing" },
		{ "/etc/pki/qemu/ca-cert.pem", "", "ca-cert.pem. Nothing" },
		{ "/etc/pki/qemu/client-key.pem", "", "client-key.pem. Nothing" },
		{ CLUSTERD_CONF_DIR "/secret.key", "", "secret.key. Nothing" },
	};
	json_t *wanted = json_pack("{s:s}", "do", "create");

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct setup setup = begin(wanted);

		make_root();
		fake_root_put(root, COROSYNC_CONF, "cluster_name: debian\nring0_addr: 127.0.0.1\n");
		check_look(&setup, NULL);
		CU_ASSERT_FALSE(setup.again);
		fake_root_put(root, cases[i].path, cases[i].text);
		check_look(&setup, cases[i].why);
		check_look(&setup, "Nothing was changed");
		remove_root();
	}
	json_decref(wanted);
}

/* Its end is not mounted yet, perhaps. */
static void test_link(void)
{
	json_t *wanted = json_pack("{s:s}", "do", "create");
	struct setup setup = begin(wanted);

	make_root();
	fake_root_link(root, "/etc/pki/CA/cacert.pem", "/nowhere/cacert.pem");
	check_look(&setup, "cacert.pem. Nothing");
	json_decref(wanted);
	remove_root();
}

static void put_files(struct setup *setup)
{
	struct setup_files files = { 0 };
	struct ctl_error error = { 0 };

	buf_append_str(&files.corosync_conf, "ring0_addr: 10.0.0.1\n");
	buf_append_str(&files.authkey, "authkey");
	buf_append_str(&files.key, "key");
	buf_append_str(&files.qemu_key, "of QEMU");
	CU_ASSERT_TRUE(setup_install(setup, &files, &error));
	setup_files_free(&files);
}

static void install(struct setup *setup)
{
	put_files(setup);
	setup_close(setup);
}

static void check_mode(const char *path, mode_t mode)
{
	_cleanup_(freep) char *whole = mem_printf("%s%s", root, path);
	struct stat st = { 0 };

	CU_ASSERT_EQUAL(stat(whole, &st), 0);
	CU_ASSERT_EQUAL(st.st_mode & 07777, mode);
}

/* Its own files are no obstacle to what was cut off, and are to anybody else. */
static void test_again(void)
{
	json_t *wanted =
		json_pack("{s:s,s:s,s:s}", "do", "create", "node", "n1", "cluster", "hall1");
	json_t *other = json_pack("{s:s,s:s}", "do", "create", "node", "n2"), *before = NULL;
	_cleanup_(freep) char *store = NULL;
	struct ctl_error error = { 0 };
	struct setup setup = begin(wanted);

	make_root();
	store = mem_printf("%s" CLUSTERD_STATE_DIR "/cluster.db", root);
	fake_root_put(root, "/etc/libvirt/qemu.conf", "");
	install(&setup);
	check_mode(COROSYNC_CONF, 0644);
	check_mode("/etc/corosync/authkey", 0400);
	check_mode("/etc/pki/qemu/server-key.pem", 0600);

	/* Nothing runs by them yet, so they may become others. */
	setup = begin(other);
	check_look(&setup, NULL);
	CU_ASSERT_TRUE(setup.again);
	CU_ASSERT_FALSE(setup.installed);
	CU_ASSERT_FALSE(setup_resume(&setup, "create", "", &before));
	setup_close(&setup);

	/* A store that was begun is that of who began it. */
	fake_root_put(root, CLUSTERD_STATE_DIR "/cluster.db", "");
	setup = begin(other);
	check_look(&setup, "cluster.db already exists");
	setup_close(&setup);
	setup = begin(wanted);
	check_look(&setup, NULL);
	setup_close(&setup);
	CU_ASSERT_EQUAL(files_remove(store), 0);

	/* One that somebody else has made since is his. */
	fake_root_put(root, "/etc/corosync/authkey", "another cluster");
	setup = begin(wanted);
	check_look(&setup, "authkey. Nothing");
	setup_close(&setup);
	fake_root_put(root, "/etc/corosync/authkey", "authkey");

	setup = begin(wanted);
	check_look(&setup, NULL);
	fake_root_put(root, CLUSTERD_STATE_DIR "/cluster.db", "");
	CU_ASSERT_TRUE(setup_installed(&setup, &error));
	setup_close(&setup);
	setup = begin(wanted);
	setup.cluster[0] = '\0';
	check_look(&setup, NULL);
	CU_ASSERT_TRUE(setup.installed);
	CU_ASSERT_STRING_EQUAL(setup.cluster, "hall1");
	setup_close(&setup);
	setup = begin(other);
	check_look(&setup, "continue it with clusterctl create hall1 --name n1");
	setup_close(&setup);

	CU_ASSERT_FALSE(setup_resume(&setup, "join", "", &before));
	CU_ASSERT_TRUE_FATAL(setup_resume(&setup, "create", "", &before));
	CU_ASSERT_TRUE(json_equal(before, wanted));
	setup_close(&setup);
	json_decref(before);
	json_decref(wanted);
	json_decref(other);
	remove_root();
}

static gnutls_x509_crt_t read_certificate(const char *path)
{
	_cleanup_(freep) char *whole = mem_printf("%s%s", root, path);
	_cleanup_(buf_free) struct buf pem = { 0 };
	gnutls_datum_t datum;
	gnutls_x509_crt_t crt;

	CU_ASSERT_EQUAL_FATAL(files_read(whole, &pem), 0);
	datum = (gnutls_datum_t){ pem.data, (unsigned)pem.len };
	CU_ASSERT_EQUAL_FATAL(gnutls_x509_crt_init(&crt), 0);
	CU_ASSERT_EQUAL_FATAL(gnutls_x509_crt_import(crt, &datum, GNUTLS_X509_FMT_PEM), 0);
	return crt;
}

static void check_issuer(const char *path, const char *ca, bool good)
{
	gnutls_x509_crt_t certificate = read_certificate(path), issuer = read_certificate(ca);
	unsigned result = 0;

	CU_ASSERT_EQUAL(gnutls_x509_crt_verify(certificate, &issuer, 1, 0, &result), 0);
	CU_ASSERT_EQUAL(result == 0, good);
	CU_ASSERT_TRUE(gnutls_x509_crt_check_hostname(certificate, "10.0.0.1"));
	gnutls_x509_crt_deinit(certificate);
	gnutls_x509_crt_deinit(issuer);
}

/* What the process of a guest can read opens no libvirtd, also where both CAs have one name. */
static void test_qemu(void)
{
	json_t *wanted =
		json_pack("{s:s,s:s,s:[s]}", "do", "join", "node", "n1", "links", "10.0.0.1");
	struct setup setup = begin(wanted);
	struct setup_files files = { 0 };
	struct ctl_error error = { 0 };
	struct buf why = { 0 };

	make_root();
	fake_root_put(root, "/etc/libvirt/qemu.conf", "");
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&files.key, &why), 0);
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&files.ca_key, &why), 0);
	CU_ASSERT_EQUAL_FATAL(certificate_make_key(&files.qemu_ca_key, &why), 0);
	CU_ASSERT_EQUAL_FATAL(certificate_make_ca("hall1", &files.ca_key, &files.ca, &why), 0);
	CU_ASSERT_EQUAL_FATAL(
		certificate_make_ca("hall1", &files.qemu_ca_key, &files.qemu_ca, &why), 0);
	CU_ASSERT_TRUE(setup_certify(&setup, &files.ca, &files.ca_key, &files.key,
				     &files.certificate, &error));
	CU_ASSERT_TRUE(setup_certify_qemu(&setup, &files, &error));
	CU_ASSERT_TRUE(setup_install(&setup, &files, &error));
	CU_ASSERT_TRUE(files.qemu_key.len != files.key.len ||
		       memcmp(files.qemu_key.data, files.key.data, files.key.len) != 0);
	check_mode(CLUSTERD_CONF_DIR "/qemu-ca.key", 0400);
	check_issuer("/etc/pki/libvirt/clientcert.pem", "/etc/pki/CA/cacert.pem", true);
	check_issuer("/etc/pki/qemu/client-cert.pem", "/etc/pki/qemu/ca-cert.pem", true);
	check_issuer("/etc/pki/qemu/server-cert.pem", "/etc/pki/qemu/ca-cert.pem", true);
	check_issuer("/etc/pki/qemu/client-cert.pem", "/etc/pki/CA/cacert.pem", false);
	setup_files_free(&files);
	setup_close(&setup);
	json_decref(wanted);
	remove_root();
}

/* What an administrator has set stays. */
static void test_keepalive(void)
{
	static const struct {
		const char *before, *after;
	} cases[] = {
		{ "#keepalive_interval = 5\n", "\nkeepalive_interval = 1\nkeepalive_count = 3\n" },
		{ "  keepalive_count = 9\n", "keepalive_count = 9\n" },
	};
	json_t *wanted = json_object();

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf text = { 0 };
		_cleanup_(freep) char *path = NULL;
		struct setup setup = begin(wanted);

		make_root();
		fake_root_put(root, "/etc/libvirt/qemu.conf", cases[i].before);
		install(&setup);
		install(&setup);
		path = mem_printf("%s/etc/libvirt/qemu.conf", root);
		CU_ASSERT_EQUAL_FATAL(files_read(path, &text), 0);
		CU_ASSERT_PTR_EQUAL(strstr(buf_str(&text), cases[i].before), buf_str(&text));
		CU_ASSERT_TRUE(text.len >= strlen(cases[i].after));
		CU_ASSERT_STRING_EQUAL(buf_str(&text) + text.len - strlen(cases[i].after),
				       cases[i].after);
		remove_root();
	}
	json_decref(wanted);
}

/* What it has a systemctl do that writes its words down. */
static void check_start(const struct exchange *script, bool started, bool stops)
{
	_cleanup_(freep) char *path = mem_printf("%s/systemctl", root);
	_cleanup_(freep) char *words = mem_printf("%s/words", root);
	_cleanup_(freep) char *program = mem_printf("#!/bin/sh\necho \"$*\" >>%s\n", words);
	_cleanup_(freep) char *before = mem_strdup(getenv("PATH"));
	_cleanup_(freep) char *with = mem_printf("%s:%s", root, before);
	_cleanup_(buf_free) struct buf said = { 0 };
	struct ctl ctl = { .socket = fake_daemon_socket, .conf_why = "" };
	json_t *wanted = json_pack("{s:s}", "do", "create"), *before_it = NULL;
	struct setup setup = begin(wanted);
	struct ctl_error error = { 0 };
	pid_t daemon = script ? fake_daemon_start_daemon(script) : 0;
	int status;

	setup.ctl = &ctl;
	setup.started = started;
	setup.ours = json_array();
	CU_ASSERT_EQUAL_FATAL(files_write(path, program, strlen(program), 0700, (uid_t)-1), 0);
	setenv("PATH", with, 1);
	CU_ASSERT_TRUE(setup_start(&setup, &error));
	setenv("PATH", before, 1);
	CU_ASSERT_EQUAL_FATAL(files_read(words, &said), 0);
	CU_ASSERT_EQUAL(strstr(buf_str(&said), "restart corosync") != NULL, stops);
	CU_ASSERT_EQUAL(strstr(buf_str(&said), "\nstop ") != NULL, stops);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&said), "\nstart corosync"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&said), "\nstart clusterd"));
	ctl_close(&ctl);
	setup_close(&setup);
	/* The next one knows that it was done. */
	setup = begin(NULL);
	CU_ASSERT_TRUE_FATAL(setup_resume(&setup, "create", "", &before_it));
	CU_ASSERT_TRUE(setup.started);
	setup_close(&setup);
	json_decref(before_it);
	json_decref(wanted);
	if (!script)
		return;
	CU_ASSERT_EQUAL(waitpid(daemon, &status, 0), daemon);
	CU_ASSERT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == FAKE_DAEMON_SCRIPT_END);
}

/* A node that has got well by itself may run guests by now: it keeps its Corosync. */
static void test_start(void)
{
	static const struct exchange bare[] = {
		{ "{\"do\":\"status\"}", { OK("{\"cluster\":null}") } }, { 0 }
	};
	static const struct exchange node[] = {
		{ "{\"do\":\"status\"}", { OK("{\"cluster\":{\"name\":\"hall1\"}}") } }, { 0 }
	};

	make_root();
	fake_daemon_set_up();
	check_start(bare, false, true);
	remove_root();
	make_root();
	check_start(node, false, false);
	remove_root();
	/* clusterd does not answer: it is being upgraded, say. */
	make_root();
	check_start(NULL, true, false);
	remove_root();
}

/* Where virtqemud is enabled that runs the guests, and others come in by virtproxyd. */
static void test_start_modular(void)
{
	_cleanup_(freep) char *path = NULL, *words = NULL;
	_cleanup_(buf_free) struct buf said = { 0 };

	make_root();
	path = mem_printf("%s/virtqemud", root);
	words = mem_printf("%s/words", root);
	CU_ASSERT_EQUAL_FATAL(files_write(path, "", 0, 0700, (uid_t)-1), 0);
	check_start(NULL, false, true);
	CU_ASSERT_EQUAL_FATAL(files_read(words, &said), 0);
	CU_ASSERT_PTR_NULL(strstr(buf_str(&said), "libvirtd"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&said), "enable corosync virtqemud "
						      "virtproxyd-tls.socket clusterd "));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&said),
				      "stop virtqemud.service virtproxyd.service virtproxyd.socket "
				      "virtproxyd-ro.socket virtproxyd-admin.socket\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&said), "start corosync virtproxyd-tls.socket "
						      "virtqemud.service\n"));
	remove_root();
}

/* NULL: no clusterd answers. */
static void check_resume(const char *token, const struct exchange *script, bool resumes,
			 const char *why)
{
	json_t *like = json_pack("{s:s}", "do", "join"), *before = NULL;
	struct ctl ctl = { .socket = fake_daemon_socket, .conf_why = "" };
	struct setup setup = begin(NULL);
	pid_t daemon = script ? fake_daemon_start_daemon(script) : 0;
	int status;

	setup.ctl = &ctl;
	CU_ASSERT_EQUAL(setup_resume(&setup, "join", token, &before), resumes);
	if (!resumes) {
		setup.wanted = like;
		check_look(&setup, why);
		CU_ASSERT_FALSE(setup.same);
	}
	ctl_close(&ctl);
	setup_close(&setup);
	json_decref(before);
	json_decref(like);
	if (!script)
		return;
	CU_ASSERT_EQUAL(waitpid(daemon, &status, 0), daemon);
	CU_ASSERT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == FAKE_DAEMON_SCRIPT_END);
}

/* One that has its files, and never got well, is not bound to the cluster that it was for. */
static void test_token(void)
{
	static const struct exchange bare[] = {
		{ "{\"do\":\"status\"}", { OK("{\"cluster\":null}") } }, AGAIN, { 0 }
	};
	static const struct exchange node[] = {
		{ "{\"do\":\"status\"}", { OK("{\"cluster\":{\"name\":\"hall1\"}}") } }, { 0 }
	};
	json_t *wanted = json_pack("{s:s,s:s,s:s}", "do", "join", "token", "one", "node", "n2");
	_cleanup_(freep) char *store = NULL;
	struct setup setup = begin(wanted);
	struct ctl_error error = { 0 };

	make_root();
	fake_daemon_set_up();
	store = mem_printf("%s" CLUSTERD_STATE_DIR "/cluster.db", root);
	fake_root_put(root, "/etc/libvirt/qemu.conf", "");
	fake_root_put(root, CLUSTERD_STATE_DIR "/cluster.db", "");
	put_files(&setup);
	CU_ASSERT_TRUE(setup_installed(&setup, &error));
	setup_close(&setup);
	check_resume("one", NULL, true, NULL);
	check_resume("other", node, true, NULL);
	check_resume("other", NULL, false, "cluster.db already exists");
	check_resume("other", bare, false, NULL);
	CU_ASSERT_EQUAL(files_remove(store), 0);
	check_resume("other", NULL, false, NULL);
	json_decref(wanted);
	remove_root();
}

UNIT_MAIN("clusterctl/join/setup", { "foreign", test_foreign }, { "link", test_link },
	  { "again", test_again }, { "keepalive", test_keepalive }, { "start", test_start },
	  { "start modular", test_start_modular }, { "token", test_token }, { "qemu", test_qemu })
