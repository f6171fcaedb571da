/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests clusterd-vault, which is site b. It accepts the clusters a and c. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/chain.h"
#include "backup/peer/fetch.h"
#include "backup/peer/records.h"
#include "backup/peer/stream.h"
#include "backup/peer/token.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"
#include "tests/unit/backup/peer/sites.h"
#include "tests/unit/unit.h"

#define A (&site_a)
#define B (&site_b)
#define C (&site_c)
#define B_VM "b/store/" SITE_VM
#define FIRST "2027-01-15T0800-1"
#define RECORDS "cluster-a-11111111-2222-4333-8444-555555555555"
#define OTHER_UUID "22222222-2222-4333-8444-555555555555"
#define VAULT "'%s/backup/vault/clusterd-vault' --config b "

enum { DAY_S = 24 * 3600 };

static bool accept_site(const struct site *site, const char *name)
{
	struct peer_token token = { 1, false };
	char text[PEER_TOKEN_TEXT_SIZE];

	memcpy(token.key, site->identity.key, sizeof(token.key));
	peer_token_write(&token, text);
	return shell(VAULT "setup --accept %s=%s", sites_build, name, text);
}

static void serve(void)
{
	_cleanup_(freep) char *program = mem_printf("%s/backup/vault/clusterd-vault", sites_build);
	int fd;

	site_stop(&B->receiver);
	while ((fd = site_dial(B->place.port)) >= 0)
		close(fd);
	B->receiver.pid = fork();
	if (B->receiver.pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		execl(program, program, "--config", "b", "serve", NULL);
		_exit(127);
	}
	site_await_port(B);
}

static void begin(void)
{
	sites_begin();
	CU_ASSERT_FATAL(shell(VAULT "setup --directory %s --days 7 --address 127.0.0.1 --port=%u",
			      sites_build, B->store, B->place.port));
	CU_ASSERT_FATAL(accept_site(A, "a") && accept_site(C, "c"));
	serve();
	site_write(A, 0, MIB, -1);
	site_point(A, NULL);
}

static void step(void)
{
	site_write(A, A->job * 4 * KIB, 4 * KIB, -1);
	site_point(A, NULL);
	site_sent(A, B);
}

static void test_setup(void)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	static const char *const wrong[] = {
		"--days 7", "--directory new --days 7", "--directory $PWD/new --days 0",
		"--directory $PWD/new --days 7 --accept a=b", "--directory $PWD/a --days 7",
		"--directory $PWD/new --days 7 --forget a", "--directory $PWD/new --days"
	};
	struct peer_token token;

	sites_begin();
	CU_ASSERT(shell("rm -r b; " VAULT "serve 2>&1 | grep 'not set up'", sites_build));
	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
		CU_ASSERT(shell("! " VAULT "setup %s && test ! -e b -a ! -e new", sites_build,
				wrong[i]));
	CU_ASSERT(shell(VAULT "setup --directory $PWD/new --days 7 | "
			      "sed -n 's/^    clusterctl peer add .* --token //p' | tr -d '\\n' >t",
			sites_build));
	CU_ASSERT(backup_file_read("t", 100, &text) == 0 &&
		  peer_identity_load("b/secret.key", &B->identity, &text) == 0);
	CU_ASSERT(peer_token_read(buf_str(&text), &token) == 0 && token.is_vault &&
		  token.port == PEER_PORT_DEFAULT && strcmp(token.key, B->identity.key) == 0);
	CU_ASSERT(accept_site(A, "paris"));
	CU_ASSERT(shell(VAULT "show >out; grep 'accepts  *paris' out && grep $(cat t) out",
			sites_build));
	CU_ASSERT(shell(VAULT "setup --forget paris | grep 'no cluster'", sites_build));
	sites_end();
}

/* ---------------------------------------------------------------- a sender that means harm */

static struct peer_line *offer(const char *vm, const char *uuid)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	struct peer_line *line = NULL;

	CU_ASSERT_FATAL(peer_connect(&A->identity, &B->place, NULL, &line, &why) == 0);
	if (peer_line_ask(line,
			  json_pack("{ss ss ss s[[sIi]] s{si si si ss ss}}", "ask", "offer", "uuid",
				    uuid, "vm", vm, "points", FIRST,
				    (json_int_t)1800000060000 + 'a', 1, "replica", "term", 0,
				    "every_s", 0, "keep", 1, "volume", "", "bridges", ""),
			  NULL, &why) < 0)
		peer_line_free(steal_ptr(line));
	return line;
}

/* Announces the first point under that name, as a script of sed has changed its record. */
static struct peer_line *announce(const char *name, const char *script)
{
	struct peer_line *line = offer("aaa", SCENE_UUID);
	_cleanup_(buf_free) struct buf why = { 0 };
	json_t *record = NULL;

	CU_ASSERT_FATAL(line && shell("sed -E '%s' a/store/" SITE_VM "/" FIRST "/backup.json >r",
				      script));
	CU_ASSERT_FATAL(backup_file_read_json("r", MIB, &record) == 0 && record);
	if (peer_line_ask(line, json_pack("{ss ss so}", "ask", "point", "name", name, "record",
					  record), NULL, &why) < 0)
		peer_line_free(steal_ptr(line));
	return line;
}

#define NO_SUM "0000000000000000000000000000000000000000000000000000000000000000"
#define ON_FIRST "s/\"parent\": \"\"/\"parent\": \"" FIRST "\"/;"

static void try_records(void)
{
	static const char *const tries[][2] = {
		{ FIRST, "s/\"job\": 1/\"job\": 9/" },
		{ "../" SITE_VM "/" FIRST, "" },
		{ ".owner", "" },
		{ "replica.json", "" },
		{ "1111111111111111111111111111111111111", "" },
		{ "9", "s/\"parent\": \"\"/\"parent\": \"..\"/" },
		{ "9", "s/\"parent\": \"\"/\"parent\": \"9\"/" },
		{ "9", ON_FIRST "s/\"size\": [0-9]+/\"size\": 512/" },
		{ "9", "s/\"size\": [0-9]+/\"size\": 4611686018427387904/" },
		{ "9", "s/\"vda/\"..\\/" FIRST "\\/vda/" },
		{ "9", "s/\"files\": [{]/&\"backup.json\":{\"length\":1,\"checked_ms\":0,"
		       "\"damaged\":false,\"sha256\":\"" NO_SUM "\"},/" },
		{ "9", "s/\"vda/\"backup.json.new.vda/" },
		{ "9", "s/\"top\": \"\"/&,\"next\":{\"parent\":\"\"}/" },
		{ "9", "s/\"length\": 10,/\"length\": 999999999999,/" },
		{ "9", "s/\"at_ms\": [0-9]+/\"at_ms\": 9000000000000000000/" },
		{ "9", "s/0b5f3c1e/00000000/" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(tries); i++)
		CU_ASSERT(!announce(tries[i][0], tries[i][1]) || !printf("%zu is taken\n", i));
	CU_ASSERT(!offer("../x", SCENE_UUID) && !offer("x", "../" SITE_VM));
}

static void try_frames(void)
{
	static const uint8_t body[512] = "{}";
	const struct peer_frame frames[] = {
		{ PEER_FRAME_DATA, 512, 4 * MIB, body }, { PEER_FRAME_DATA, 1, 0, body },
		{ PEER_FRAME_DATA, 512, INT64_MAX, body }, { PEER_FRAME_ZERO, UINT32_MAX, 0 },
		{ PEER_FRAME_MARK, 32, 4 * MIB, body }, { PEER_FRAME_JSON, 2, 0, body },
		{ (enum peer_frame_type)'?', 512, 0, body },
	};

	for (size_t i = 0; i < ARRAY_SIZE(frames); i++) {
		_cleanup_(peer_line_freep) struct peer_line *line = announce("9", ON_FIRST);
		_cleanup_(buf_free) struct buf why = { 0 };

		CU_ASSERT_FATAL(line && peer_line_send(line, &frames[i], &why) == 0);
		CU_ASSERT(peer_line_hear_ok(line, NULL, &why) < 0);
	}
}

/* The vault asks for this file if the point has no base. */
static void send_definition(struct peer_line *line)
{
	_cleanup_(peer_stream_free) struct peer_stream stream = { line, strlen("<domain/>\n") };
	_cleanup_(buf_free) struct buf why = { 0 };

	CU_ASSERT(peer_stream_put_file(&stream, "a/store/" SITE_VM "/" FIRST "/" BACKUP_DEFINITION,
				       &why) == 0);
}

#define OF_FUTURE \
	"s/\"at_ms\": [0-9]+/\"at_ms\": 99000000000000/;" \
	"s/\"sequence\": 1/\"sequence\": 4294967295/"
/* It also claims to have arrived in 1970. */
#define OF_PAST \
	"s/\"at_ms\": [0-9]+/\"at_ms\": 1/;" \
	"s/\"sequence\": 1/&,\"from\":{\"at_ms\":1,\"peer\":\"" NO_SUM "\"}/"

/* A point that claims much and wipes the disk only adds itself. */
static void add_forged(const char *name, const char *script)
{
	_cleanup_(peer_line_freep) struct peer_line *line = announce(name, script);
	_cleanup_(peer_stream_free) struct peer_stream stream = { line, 4 * MIB };
	_cleanup_(buf_free) struct buf why = { 0 };

	CU_ASSERT_FATAL(line != NULL);
	if (!strstr(script, ON_FIRST))
		send_definition(line);
	CU_ASSERT(peer_stream_put(&stream, &(struct backup_extent){ 0, 4 * MIB }, &why) == 0 &&
		  peer_stream_end(&stream, &why) == 0 &&
		  peer_line_ask(line, json_pack("{ss}", "ask", "commit"), NULL, &why) == 0);
	CU_ASSERT(shell("truncate -s 4M truth/%s", name));
}

static int send_records(const struct site *from, const char *directory, const char *name,
			const char *path)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	return peer_send_records(&from->identity, &B->place, directory, name, path, &why);
}

static void test_harm(void)
{
	begin();
	site_replica.keep = 1;
	site_sent(A, B);
	step();
	CU_ASSERT(send_records(A, RECORDS, "one", "a/vda.raw") == 0 &&
		  shell("cmp a/vda.raw b/store/" RECORDS "/one"));
	CU_ASSERT(shell("find b/store -type f | xargs sha256sum >sums"));
	try_records();
	try_frames();
	add_forged("9998", ON_FIRST OF_FUTURE);
	add_forged("9999", ON_FIRST OF_FUTURE);
	CU_ASSERT(send_records(A, RECORDS, "one", "a/vda.raw") == 0);
	CU_ASSERT(send_records(A, RECORDS, "one", "sums") == -EREMOTE);
	CU_ASSERT(send_records(A, RECORDS, ".owner", "sums") == -EREMOTE);
	CU_ASSERT(send_records(A, RECORDS, "../x", "sums") == -EREMOTE);
	CU_ASSERT(send_records(A, "cluster-a-" SCENE_UUID, FIRST, "sums") == -EREMOTE);
	CU_ASSERT(send_records(C, RECORDS, "two", "sums") == -EREMOTE);
	site_point(C, NULL);
	CU_ASSERT(!site_send(C, B) && site_said("from another cluster"));
	serve();
	CU_ASSERT(shell("sha256sum --quiet -c sums && test $(ls b/store | wc -l) = 2"));
	step();
	CU_ASSERT(
		shell("'%s/clusterctl/clusterctl' --socket none vm backup restore web1 " FIRST
		      " --from b/store --disk vda --to $PWD/back.raw && cmp back.raw truth/" FIRST,
		      sites_build));
	CU_ASSERT(site_count(B) == 5 && site_is_true(B));
	CU_ASSERT(shell(VAULT "list >out; grep web1 out | tail -1 | grep ' a .*/%s$' && "
			      "at=$(date -r b/store/" RECORDS "/one '+%%F %%T') && "
			      "grep \"^$at  a .*/one$\" out",
			sites_build, A->point));
	CU_ASSERT(site_finish(site_order_start(A, &B->place, WIRE__PEER_ORDER__STEP__GREET)));
	/* Two clusters of one name share their VMs. */
	CU_ASSERT(accept_site(C, "a"));
	serve();
	site_sent(C, B);
	sites_end();
}

/* ---------------------------------------------------------------- time */

static void set_arrival(unsigned job, unsigned days_ago)
{
	_cleanup_(freep) char *path = mem_printf(B_VM "/2027-01-15T0800-%u", job);
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };

	CU_ASSERT_FATAL(backup_point_open(path, &point, &why) == 0);
	point->arrived_ms = clock_wall_ms() - days_ago * UINT64_C(1000) * DAY_S;
	CU_ASSERT(backup_point_save(point, &why) == 0);
}

/* The file's last mark comes a month after its data. */
static void send_records_slowly(const char *name)
{
	_cleanup_(peer_line_freep) struct peer_line *line = NULL;
	_cleanup_(peer_stream_free) struct peer_stream stream = { .size = 1 };
	_cleanup_(buf_free) struct buf why = { 0 };
	char sha256[BACKUP_SHA256_SIZE];

	backup_sha256("x", 1, sha256);
	CU_ASSERT_FATAL(peer_connect(&A->identity, &B->place, NULL, &line, &why) == 0);
	stream.line = line;
	CU_ASSERT_FATAL(peer_line_ask(line,
				      json_pack("{ss ss ss si ss}", "ask", "records", "directory",
						RECORDS, "name", name, "length", 1, "sha256",
						sha256),
				      NULL, &why) == 0);
	CU_ASSERT_FATAL(peer_stream_put(&stream, &(struct backup_extent){ 0, 1, (uint8_t *)"x" },
					&why) == 0);
	CU_ASSERT(shell("f=b/store/" RECORDS "/.incoming/records; until test -s $f; do sleep 0.05; "
			"done; touch -d '30 days ago' $f"));
	CU_ASSERT(peer_stream_end(&stream, &why) == 0 && peer_line_hear_ok(line, NULL, &why) == 0);
}

/* A shared lock that a killed process still has would put the removal off for an hour. */
static void expire_until(size_t points)
{
	for (int lock = -1; lock < 0; clock_sleep(10)) {
		_cleanup_(buf_free) struct buf why = { 0 };

		if (backup_lock(B_VM, BACKUP_LOCK_EXCLUSIVE, &lock, &why) == 0)
			close(lock);
	}
	serve();
	while (site_count(B) > points)
		clock_sleep(10);
}

static void test_expiry(void)
{
	begin();
	for (int i = 0; i < 4; i++)
		step();
	send_records_slowly("new");
	site_stop(&B->receiver);
	set_arrival(2, 400);
	set_arrival(3, 300);
	set_arrival(4, 200);
	set_arrival(5, 5);
	CU_ASSERT(shell("cd b/store/" RECORDS "; touch -d '20 days ago' old; "
			"touch -d '10 days ago' last"));
	expire_until(2);
	/* The fourth is old, but was the newest until five days ago. */
	CU_ASSERT(site_has(B, "2027-01-15T0800-4") && site_is_true(B));
	CU_ASSERT(shell("test \"$(echo $(ls b/store/" RECORDS "))\" = 'last new'"));
	step();
	sites_end();
}

/* The oldest point goes last in a removal, so its end shows that all others have stayed. */
static void test_forged_times(void)
{
	begin();
	site_sent(A, B);
	step();
	add_forged("1970-1", OF_PAST);
	add_forged("9999-1", OF_FUTURE);
	add_forged("1970-2", OF_PAST);
	site_stop(&B->receiver);
	set_arrival(1, 400);
	set_arrival(2, 300);
	expire_until(4);
	CU_ASSERT(!site_has(B, FIRST) && site_has(B, A->point));
	CU_ASSERT(site_count(B) == 4 && site_is_true(B));
	sites_end();
}

/* The first copy travels on a disk, and has a long chain. */
static void test_long_chain(void)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(freep) char *path = NULL;

	begin();
	site_lengthen(A, 63);
	CU_ASSERT(shell("cp -a a/store/" SITE_VM " b/store; cd b; find store/web* -type f | "
			"xargs sha256sum >sums"));
	step();
	CU_ASSERT(site_reply->point->stored_bytes < 16 * KIB);
	/* The next point is small, but takes in the images below it, which needs room. */
	CU_ASSERT(shell(VAULT "setup --room a=$(($(du -sb b/store | cut -f1) / 1024 + 5000))K",
			sites_build));
	serve();
	site_point(A, NULL);
	CU_ASSERT(!site_send(A, B) && site_said("does not fit"));
	CU_ASSERT(shell(VAULT "setup --room a=1G", sites_build));
	serve();
	step();
	CU_ASSERT(site_reply->point->stored_bytes < 16 * KIB);
	path = mem_printf(B_VM "/%s", A->point);
	CU_ASSERT(backup_point_open(path, &point, &why) == 0 &&
		  backup_chain_read(point, "vda", &chain, &why) == 0 && chain.n < 50);
	CU_ASSERT(site_count(B) == 65 && shell("cd b; grep qcow2 sums | sha256sum --quiet -c"));
	sites_end();
}

/* ---------------------------------------------------------------- room */

/* Each sector takes a cluster of the image, so 32 KiB on the line would take 4 MiB. */
static bool scattered_is_refused(void)
{
	_cleanup_(peer_line_freep) struct peer_line *line = announce("9", "");
	_cleanup_(peer_stream_free) struct peer_stream stream = { line, 4 * MIB };
	_cleanup_(buf_free) struct buf why = { 0 };
	static const uint8_t sector[512] = "x";
	int r = 0;

	CU_ASSERT_FATAL(line != NULL);
	send_definition(line);
	for (uint64_t at = 0; r == 0 && at < 4 * MIB; at += BACKUP_CLUSTER)
		r = peer_stream_put(&stream, &(struct backup_extent){ at, 512, sector }, &why);
	if (r == 0 && peer_stream_end(&stream, &why) == 0)
		peer_line_ask(line, json_pack("{ss}", "ask", "commit"), NULL, &why);
	return strstr(buf_str(&why), "limits a to 4 MiB");
}

static void test_room(void)
{
	static const char *const wrong[] = { "a", "a=", "a=0", "a=4", "a=1K", "a=-1M", "x=4M" };

	begin();
	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
		CU_ASSERT(shell(VAULT "setup --room %s; test $? = 2", sites_build, wrong[i]));
	CU_ASSERT(shell(VAULT "setup --room a=4M", sites_build) && accept_site(A, "a"));
	serve();
	site_sent(A, B);
	CU_ASSERT(scattered_is_refused());
	CU_ASSERT(send_records(A, RECORDS, "large", "a/vda.raw") == -EREMOTE);
	CU_ASSERT(send_records(A, RECORDS, "small", "a/store/" SITE_VM "/" FIRST "/backup.json") ==
		  0);
	step();
	site_write(A, 0, 3 * MIB, -1);
	site_point(A, NULL);
	CU_ASSERT(!site_send(A, B) && site_said("clusterd-vault setup --room a="));
	CU_ASSERT(site_count(B) == 2 && site_is_true(B));
	/* Another cluster has room of its own, but a second key of the same name has not. */
	CU_ASSERT(send_records(C, "cluster-c-" OTHER_UUID, "large", "a/vda.raw") == 0);
	CU_ASSERT(shell(VAULT "list >out; grep -E '^a +[12][.0-9]* MiB +4 MiB$' out && "
			      "grep -E '^c +4[.0-9]* MiB +no limit$' out", sites_build));
	CU_ASSERT(accept_site(C, "a"));
	serve();
	CU_ASSERT(send_records(C, RECORDS, "large", "a/vda.raw") == -EREMOTE);
	/* A cluster that is full gets no further directory. */
	CU_ASSERT(shell(VAULT "setup --room a=1M", sites_build));
	serve();
	CU_ASSERT(!offer("web2", "33333333-2222-4333-8444-555555555555"));
	CU_ASSERT(shell("test $(ls b/store | wc -l) = 3"));
	CU_ASSERT(shell(VAULT "setup --room a=all | grep 'room: no limit'", sites_build));
	serve();
	site_sent(A, B);
	sites_end();
}

static void test_first_of_each_period(void)
{
	begin();
	for (int i = 0; i < 5; i++)
		step();
	send_records_slowly("new");
	site_stop(&B->receiver);
	CU_ASSERT(shell(VAULT "setup --keep 2m", sites_build));
	set_arrival(2, 400);
	set_arrival(3, 300);
	set_arrival(4, 300);
	set_arrival(5, 200);
	set_arrival(6, 200);
	CU_ASSERT(shell("cd b/store/" RECORDS "; touch -d '400 days ago' old; "
			"touch -d '2020-01-01' older"));
	expire_until(3);
	CU_ASSERT(site_has(B, "2027-01-15T0800-3") && site_has(B, "2027-01-15T0800-5"));
	CU_ASSERT(site_is_true(B));
	CU_ASSERT(shell("test \"$(echo $(ls b/store/" RECORDS "))\" = 'new old'"));
	sites_end();
}

/* The third point is the first of its month, and the fourth the first that a schedule has made. */
static void test_backup_by_hand(void)
{
	begin();
	for (int i = 0; i < 5; i++)
		step();
	site_stop(&B->receiver);
	CU_ASSERT(shell(VAULT "setup --keep 2m", sites_build));
	set_arrival(2, 400);
	set_arrival(3, 300);
	set_arrival(4, 300);
	set_arrival(5, 200);
	set_arrival(6, 200);
	CU_ASSERT(shell("sed -i '1s/{/{\"by_hand\":true,/' " B_VM "/*0800-3/backup.json"));
	expire_until(4);
	CU_ASSERT(site_has(B, "2027-01-15T0800-3") && site_has(B, "2027-01-15T0800-4"));
	sites_end();
}

static void test_silence_and_wrong_clocks(void)
{
	begin();
	step();
	step();
	CU_ASSERT(shell("! " VAULT "check >said && grep '^c has not sent' said && ! grep ^a said",
			sites_build));
	CU_ASSERT(shell("printf '#!/bin/sh\\necho \"$1\" >>%%s/alarms' $PWD >tell; chmod +x tell; "
			VAULT "setup --forget c --alarm $PWD/tell && " VAULT "check",
			sites_build, sites_build));
	site_stop(&B->receiver);
	set_arrival(2, 1100);
	set_arrival(3, 1099);

	CU_ASSERT(shell("touch -d '1099 days ago' b/store/.clock"));
	serve();
	CU_ASSERT(shell("until grep 'clock is 109.*no backups expire' alarms; do sleep 0.1; done"));
	CU_ASSERT_EQUAL(site_count(B), 2);

	CU_ASSERT(shell("touch -d '3 years' b/store/.clock"));
	site_point(A, NULL);
	CU_ASSERT(!site_send(A, B) && site_said("no backups are accepted"));

	CU_ASSERT(shell(VAULT "accept-clock", sites_build));
	serve();
	CU_ASSERT(shell("until grep '^a has sent no VM backup' alarms; do sleep 0.1; done"));
	CU_ASSERT_EQUAL(site_count(B), 1);
	sites_end();
}

static int fetch_as(const struct site *site)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(freep) char *directory = realpath("fetched", NULL);

	return peer_fetch_point(&site->identity, &B->place, SCENE_UUID, A->point, directory, NULL,
				NULL, &why);
}

static int waits_told;

static void count_wait(void)
{
	waits_told++;
}

/* The time is over from the start, but limits only the wait for a removal. */
static void fetch_in_a_hurry(void)
{
	const struct peer_fetch_wait wait = { clock_ms(), count_wait };
	_cleanup_(freep) char *directory = realpath(".", NULL);
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(closep) int lock = -1;

	CU_ASSERT_EQUAL(peer_fetch_point(&A->identity, &B->place, SCENE_UUID, A->point, directory,
					 &wait, NULL, &why), 0);
	CU_ASSERT_EQUAL(waits_told, 0);
	while (backup_lock(B_VM, BACKUP_LOCK_EXCLUSIVE, &lock, &why) == -EBUSY)
		clock_sleep(10);
	CU_ASSERT_EQUAL(peer_fetch_point(&A->identity, &B->place, SCENE_UUID, A->point, directory,
					 &wait, NULL, &why), -EBUSY);
	CU_ASSERT(waits_told == 1 && strstr(buf_str(&why), "--timeout"));
}

/* A child has the lock of a removal, until the vault has once failed to get it. */
static pid_t remove_until_awaited(void)
{
	_cleanup_(closep) int lock = -1, watch = inotify_init1(IN_CLOEXEC);
	_cleanup_(buf_free) struct buf why = { 0 };
	struct inotify_event event;
	pid_t child;

	while (backup_lock(B_VM, BACKUP_LOCK_EXCLUSIVE, &lock, &why) == -EBUSY)
		clock_sleep(10);
	CU_ASSERT(inotify_add_watch(watch, B_VM "/.lock", IN_CLOSE) >= 0);
	child = fork();
	if (child == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		_exit(read(watch, &event, sizeof(event)) < 0);
	}
	return child;
}

static void test_fetch(void)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(backup_point_freep) struct backup_point *outline = NULL;
	_cleanup_(json_decrefp) json_t *rows = NULL;
	pid_t remover;

	begin();
	step();
	step();
	CU_ASSERT(shell("mkdir fetched; " VAULT "setup --allow-restore c=1h", sites_build));
	CU_ASSERT(fetch_as(A) == -EREMOTE && fetch_as(C) == -EREMOTE);
	CU_ASSERT(peer_fetch_list(&C->identity, &B->place, NULL, &rows, &why) == 0 &&
		  json_array_size(rows) == 0);
	CU_ASSERT(shell(VAULT "setup --allow-restore a=1h", sites_build));
	remover = remove_until_awaited();
	CU_ASSERT(fetch_as(A) == 0 && waitpid(remover, NULL, 0) == remover);
	CU_ASSERT(shell("qemu-img compare fetched/%s/vda.qcow2 a/vda.raw", A->point));
	CU_ASSERT(shell("mkdir outline"));
	CU_ASSERT_EQUAL(peer_fetch_outline(&C->identity, &B->place, SCENE_UUID, A->point, "outline",
					   NULL, &outline, &why), -EREMOTE);
	CU_ASSERT_EQUAL_FATAL(peer_fetch_outline(&A->identity, &B->place, SCENE_UUID, A->point,
						 "outline", NULL, &outline, &why), 0);
	CU_ASSERT(backup_point_disk(outline, "vda") && shell("test ! -e outline/vda.qcow2"));
	CU_ASSERT(shell("cmp outline/definition.xml fetched/%s/definition.xml", A->point));
	fetch_in_a_hurry();
	CU_ASSERT(shell(VAULT "setup --allow-restore a=1ms", sites_build));
	CU_ASSERT_EQUAL(fetch_as(A), -EREMOTE);
	sites_end();
}

UNIT_MAIN("vault", { "setup", test_setup }, { "harm", test_harm }, { "expiry", test_expiry },
	  { "forged times", test_forged_times }, { "long chain", test_long_chain },
	  { "room", test_room },
	  { "first-of-each-period", test_first_of_each_period },
	  { "backup-by-hand", test_backup_by_hand },
	  { "silence-and-wrong-clocks", test_silence_and_wrong_clocks },
	  { "fetch", test_fetch })
