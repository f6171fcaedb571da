/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests clusterd-agent-peer between clusters. PEER_CUTS=100 cuts the line so often. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "backup/batch.h"
#include "backup/hold.h"
#include "backup/peer/ask.h"
#include "backup/peer/long_work.h"
#include "backup/peer/records.h"
#include "backup/peer/token.h"
#include "backup/remove.h"
#include "backup/replica_file.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"
#include "tests/unit/backup/peer/sites.h"
#include "tests/unit/unit.h"

#define A (&site_a)
#define B (&site_b)
#define A_VM "a/store/" SITE_VM
#define B_VM "b/store/" SITE_VM
#define FIRST "2027-01-15T0800-1"
#define NO_PART "! ls -d " B_VM "/.arriving* 2>/dev/null"

static void begin(void)
{
	sites_begin();
	site_listen(B, A);
	site_write(A, 0, 3 * MIB, -1);
	site_point(A, NULL);
}

static void step(struct site *site, uint64_t offset, const char *parent)
{
	site_write(site, offset, 4 * KIB, -1);
	site_point(site, parent);
}

static void remove_point(const char *vm_path, const char *name)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	CU_ASSERT(backup_remove(vm_path, name, NULL, &why) == 0);
}

static void test_token(void)
{
	struct peer_token token = { 16523, true }, read;
	_cleanup_(buf_free) struct buf why = { 0 };
	char text[PEER_TOKEN_TEXT_SIZE];
	struct peer_identity identity;

	sites_begin();
	/* This key was worked out with OpenSSL. Another one would part all peers. */
	CU_ASSERT(shell("head -c 32 /dev/zero >zero; head -c 31 zero >short"));
	CU_ASSERT_FATAL(peer_identity_load("zero", &identity, &why) == 0);
	CU_ASSERT_STRING_EQUAL(identity.key,
			       "036527b2761a8a3e6391e9bfcac29a5b58ebbf8fc4a99f1639a7f70024752100");
	CU_ASSERT_EQUAL(peer_identity_load("short", &identity, &why), -EINVAL);
	memcpy(token.key, identity.key, sizeof(token.key));
	peer_token_write(&token, text);
	CU_ASSERT(peer_token_read(text, &read) == 0 && read.port == 16523 && read.is_vault &&
		  strcmp(read.key, identity.key) == 0);
	text[20] = text[20] == 'a' ? 'b' : 'a';
	CU_ASSERT_EQUAL(peer_token_read(text, &read), -EBADMSG);
	CU_ASSERT_EQUAL(peer_token_read(text + 1, &read), -EINVAL);
	sites_end();
}

static void test_increments(void)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	struct backup_replica replica;

	begin();
	CU_ASSERT(!site_send(B, A) && site_reply->code == WIRE__AGENT_REPLY__CODE__ABSENT);
	site_order.term = 7;
	site_replica.bridges = (char *)"br0=br1";
	CU_ASSERT(site_sent(A, B) > 3 * MIB);
	CU_ASSERT(site_sent(A, B) < 2 * KIB);
	CU_ASSERT(backup_replica_read(B_VM, &replica, &why) == 0 && replica.term == 7 &&
		  !strcmp(replica.key, A->identity.key) && !strcmp(replica.name, "other") &&
		  !strcmp(replica.bridges, "br0=br1"));
	CU_ASSERT(shell("grep -q %s " B_VM "/" FIRST "/backup.json", A->identity.key));
	CU_ASSERT(!site_send(B, A) && site_reply->code == WIRE__AGENT_REPLY__CODE__ABSENT);
	step(A, 100 * KIB, NULL);
	site_write(A, MIB, MIB, 0);
	step(A, 200 * KIB, NULL);
	CU_ASSERT(site_sent(A, B) < 12 * KIB);
	CU_ASSERT(shell("truncate -s 6291968 a/vda.raw"));
	site_write(A, 6 * MIB, 512, 5);
	site_point(A, NULL);
	CU_ASSERT(site_sent(A, B) < 4 * KIB);
	CU_ASSERT(shell("truncate -s 1M a/vda.raw"));
	site_point(A, "");
	CU_ASSERT(site_sent(A, B) > MIB);
	CU_ASSERT(site_count(B) == 4 && site_is_true(B));
	CU_ASSERT(shell("until grep -q '^peer answer other {\"ask\":\"received\"' asked; do "
			"sleep 0.05; done"));
	sites_end();
}

/* The receiver finds the sender's own point, which is no replica. */
static void test_same_store(void)
{
	begin();
	CU_ASSERT(shell("cp -a " A_VM " b/store"));
	CU_ASSERT(!site_send(A, B) && site_said("if both sites use the same store"));
	CU_ASSERT(shell("! test -e " B_VM "/replica.json"));
	step(A, 0, NULL);
	CU_ASSERT(site_sent(A, B) < 12 * KIB);
	sites_end();
}

static void test_point_of_other_cluster(void)
{
	begin();
	step(A, 0, NULL);
	CU_ASSERT(shell("sed -i '1s/{/{\"cluster\":\"" SCENE_UUID "\",/' " A_VM "/%s/backup.json",
			A->point));
	CU_ASSERT(site_send(A, B));
	CU_ASSERT(shell("test -d " B_VM "/" FIRST " && ! test -e " B_VM "/%s", A->point));
	sites_end();
}

static void test_shapes(void)
{
	char common[40];

	begin();
	step(A, 0, NULL);
	site_sent(A, B);
	remove_point(A_VM, FIRST);
	step(A, MIB, "");
	CU_ASSERT(site_sent(A, B) < 8 * KIB);
	/* The next is built beside the common point, and lacks what that has written. */
	site_write(A, MIB, 64 * KIB, 0);
	step(A, 2 * MIB, "2027-01-15T0800-2");
	CU_ASSERT(site_sent(A, B) < 8 * KIB);
	memcpy(common, A->point, sizeof(common));
	CU_ASSERT(shell("cp a/vda.raw b"));
	step(A, 3 * MIB, NULL);
	/* After a failover, the way back begins at the last point that both have. */
	site_listen(A, B);
	step(B, 512 * KIB, NULL);
	step(B, 640 * KIB, NULL);
	CU_ASSERT(site_sent(B, A) < 12 * KIB);
	CU_ASSERT(shell("grep -q %s " A_VM "/%s/backup.json", common, B->point));
	CU_ASSERT(site_is_true(A) && site_is_true(B));
	sites_end();
}

static void test_damage(void)
{
	begin();
	site_sent(A, B);
	step(A, 0, NULL);
	CU_ASSERT(shell("echo rot | dd of=" A_VM "/%s/vda.qcow2 bs=1 seek=327700 conv=notrunc",
			A->point));
	CU_ASSERT(!site_send(A, B) && site_said("is damaged") && site_count(B) == 1);
	CU_ASSERT(shell(NO_PART));
	CU_ASSERT(site_send(A, B) && site_reply->point->job == 1);
	CU_ASSERT(shell("echo >>" B_VM "/" FIRST "/vda.qcow2"));
	step(A, 0, FIRST);
	CU_ASSERT(site_sent(A, B) > 3 * MIB);
	step(A, 0, "");
	CU_ASSERT(shell("echo rot | tee " A_VM "/%s/*.xml " B_VM "/*/*.xml", A->point));
	CU_ASSERT(!site_send(A, B) && site_said("definition.xml of") && !site_has(B, A->point));
	sites_end();
}

static bool sends_job(uint64_t job, bool has_newer, const char *skipped)
{
	return site_send(A, B) && site_reply->point->job == job &&
	       site_reply->has_newer == has_newer && strcmp(site_reply->skipped, skipped) == 0;
}

static void test_each_backup(void)
{
	begin();
	site_order.each_backup = true;
	site_sent(A, B);
	for (int i = 2; i <= 7; i++)
		step(A, 0, i == 5 ? FIRST : NULL);
	/* 3 is only for a replica, the peer refuses the name of 4, and 6 is damaged here. */
	CU_ASSERT(shell("sed -i 's/^{/{\"for_replica\":true,/' " A_VM "/*-3/backup.json; "
			"mkdir " B_VM "/2027-01-15T0800-4; "
			"sed -i '/definition.xml/,/}/s/false/true/' " A_VM "/*-6/backup.json"));
	CU_ASSERT(sends_job(2, true, ""));
	CU_ASSERT(sends_job(5, true, "2027-01-15T0800-4"));
	CU_ASSERT(sends_job(7, false, "2027-01-15T0800-6"));
	CU_ASSERT(shell("rmdir " B_VM "/2027-01-15T0800-4") && site_count(B) == 4);
	CU_ASSERT(site_is_true(B));

	site_order.each_backup = false;
	step(A, 0, NULL);
	step(A, 0, NULL);
	CU_ASSERT(sends_job(9, false, "2027-01-15T0800-8"));
	sites_end();
}

/* A backup from before a failover must not become the newest point at the other site. */
static void test_each_after_failover(void)
{
	begin();
	site_order.each_backup = true;
	site_sent(A, B);
	CU_ASSERT(shell("cp a/vda.raw b"));
	step(A, 0, NULL);
	site_listen(A, B);
	B->job = 10;
	step(B, MIB, NULL);
	site_sent(B, A);
	CU_ASSERT(shell("cp b/vda.raw a"));
	step(A, 2 * MIB, "");
	step(A, 0, NULL);
	CU_ASSERT(sends_job(3, true, "2027-01-15T0800-2"));
	CU_ASSERT(sends_job(4, false, ""));
	CU_ASSERT(!site_has(B, "2027-01-15T0800-2") && site_is_true(B));
	sites_end();
}

static bool keep_frequent(const char *pinned)
{
	_cleanup_(freep) char *program = mem_printf("%s/agents/clusterd-agent-backup", sites_build);
	_cleanup_(freep) char *name = mem_printf(SITE_VM "/%s", A->point);
	Wire__AgentRequest request = WIRE__AGENT_REQUEST__INIT;
	Wire__BackupOrder order = WIRE__BACKUP_ORDER__INIT;
	Wire__BackupPoint point = WIRE__BACKUP_POINT__INIT;

	point.point = name;
	order.step = WIRE__BACKUP_ORDER__STEP__KEEP;
	order.path = A->store;
	order.point = &point;
	order.keep = (char *)"1";
	order.frequent = true;
	order.pinned = (char **)&pinned;
	order.n_pinned = 1;
	request.body_case = WIRE__AGENT_REQUEST__BODY_BACKUP;
	request.backup = &order;
	return site_finish(site_start(program, NULL, &request)) && !*site_reply->text;
}

static void copy_as_sent(void)
{
	CU_ASSERT(shell("cp -a " A_VM " b/store; sed -i 's/^{/{\"from\":{\"peer\":\"%s\"},/' " B_VM
			"/*T0800-*/backup.json", A->identity.key));
}

/* The second point is the last complete one, and small enough to go with a batch. */
static void test_partial_points(void)
{
	static const char complete[] = "2027-01-15T0800-2";

	sites_begin();
	site_listen(B, A);
	site_write(A, 0, 10 * MIB, 1);
	site_point(A, NULL);
	site_lengthen(A, BACKUP_BATCH + 3);
	step(A, 0, NULL);
	CU_ASSERT(shell("sed -i 's/\"settings\": *\\[/&{\"key\":\"partial\",\"value\":\"\"}/' "
			A_VM "/*-[3-9]/backup.json " A_VM "/*0800-[12][0-9]/backup.json"));
	copy_as_sent();
	CU_ASSERT(shell("rm -r " B_VM "/%s", A->point));
	site_replica.keep = 1;
	CU_ASSERT(site_send(A, B));
	while (site_count(B) > 3)
		clock_sleep(10);
	CU_ASSERT(site_has(B, A->point) && site_has(B, complete) && site_is_true(B));
	CU_ASSERT(keep_frequent(FIRST) && site_count(A) == 3 && site_has(A, complete));
	sites_end();
}

/* The second point is the last scheduled one. */
static void test_points_by_hand(void)
{
	sites_begin();
	site_listen(B, A);
	site_write(A, 0, 10 * MIB, 1);
	site_point(A, NULL);
	site_lengthen(A, BACKUP_BATCH + 3);
	step(A, 0, NULL);
	CU_ASSERT(shell("sed -i '1s/{/{\"by_hand\":true,/' " A_VM "/*-[3-9]/backup.json " A_VM
			"/*0800-[12][0-9]/backup.json"));
	copy_as_sent();
	CU_ASSERT(shell("rm -r " B_VM "/%s", A->point));
	site_replica.keep = 1;
	CU_ASSERT(site_send(A, B));
	while (site_count(B) > 3)
		clock_sleep(10);
	/* The removal holds the lock until the last point of its batch has gone. */
	for (int lock = -1; lock < 0; clock_sleep(10)) {
		_cleanup_(buf_free) struct buf why = { 0 };

		if (backup_lock(B_VM, BACKUP_LOCK_EXCLUSIVE, &lock, &why) == 0)
			close(lock);
	}
	CU_ASSERT(site_has(B, A->point) && site_has(B, "2027-01-15T0800-2"));
	sites_end();
}

static void test_retention(void)
{
	sites_begin();
	site_listen(B, A);
	site_point(B, NULL);
	site_write(A, 0, 10 * MIB, 1);
	site_point(A, NULL);
	site_lengthen(A, BACKUP_BATCH);
	copy_as_sent();
	site_replica.keep = 1;
	for (unsigned i = BACKUP_BATCH; i <= BACKUP_BATCH + 1; i++) {
		CU_ASSERT_EQUAL(site_count(B), i + 1);
		step(A, 0, NULL);
		CU_ASSERT(site_send(A, B));
	}
	while (site_count(B) > 3)
		clock_sleep(10);
	CU_ASSERT(site_has(B, B->point) && site_has(B, FIRST) && site_is_true(B));

	CU_ASSERT(keep_frequent(SITE_VM "/2027-01-15T0800-5") && site_count(A) == A->job);
	step(A, 0, NULL);
	step(A, 0, NULL);
	/* The large first one, the pinned one, the one that was sent last, and the newest stay. */
	CU_ASSERT(keep_frequent(SITE_VM "/2027-01-15T0800-5") && site_count(A) == 4);
	CU_ASSERT(site_has(A, FIRST) && site_has(A, "2027-01-15T0800-5") && site_is_true(A));
	CU_ASSERT(site_sent(A, B) < 8 * KIB);
	sites_end();
}

/* The store is as after points that have followed each other without a pause. */
static void test_backlog(void)
{
	int takeover;

	begin();
	site_lengthen(A, 2 * BACKUP_BATCH + 2);
	copy_as_sent();
	site_replica.keep = 1;
	/* The join gives way to a takeover, and is made up for later. */
	takeover = open(B_VM "/" BACKUP_TAKEOVER_LOCK, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	CU_ASSERT(fcntl(takeover, F_OFD_SETLK, &(struct flock){ .l_type = F_WRLCK }) == 0);
	CU_ASSERT(!site_send(A, B) && site_count(B) == A->job);
	close(takeover);
	CU_ASSERT(site_send(A, B) && site_count(B) == 1 && shell("! ls -d " B_VM "/*/.joined*"));
	step(A, 0, NULL);
	CU_ASSERT(site_sent(A, B) < 8 * KIB);
	sites_end();
}

/* The first point is the base of two, and would cost a whole disk for each. */
static void test_shared_base(void)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	struct backup_candidate candidates[5] = { [3].is_kept = true, [4].is_kept = true };
	_cleanup_(buf_free) struct buf why = { 0 };

	begin();
	site_write(A, MIB, MIB, 0);
	site_point(A, NULL);
	step(A, 0, NULL);
	step(A, 2 * MIB, NULL);
	step(A, 0, FIRST);
	CU_ASSERT_FATAL(backup_catalogue_read(A_VM, &catalogue, &why) == 0 && catalogue.n == 5);
	CU_ASSERT(backup_remove_batch(&catalogue, candidates, NULL, &why) == 0);
	CU_ASSERT(site_count(A) == 3 && site_has(A, FIRST) && site_is_true(A));
	sites_end();
}

/* A point each minute for three days, of a disk that dwarfs the changes. */
static void test_deferring(void)
{
	struct backup_candidate points[100] = { { .bytes = 1000000 } };
	size_t n = 1, rewrites = 0;

	for (uint64_t minute = 1; minute < 3 * 1440 && n < ARRAY_SIZE(points); minute++) {
		uint64_t carried = 0;
		size_t kept = 0;

		points[n++] = (struct backup_candidate){ .local_s = minute * 60, .bytes = 1 };
		for (size_t i = 0; i < n; i++)
			points[i].is_kept = i + 24 >= n;
		backup_keep_defer(points, n);
		rewrites += !points[0].is_kept;
		for (size_t i = 0; i < n; i++) {
			points[i].bytes += carried;
			carried = points[i].is_kept ? 0 : points[i].bytes;
			if (points[i].is_kept)
				points[kept++] = points[i];
		}
		n = kept;
		CU_ASSERT_FATAL(n < 64);
	}
	CU_ASSERT_EQUAL(rewrites, 2);
}

/* ---------------------------------------------------------------- a bad line */

static void __attribute__((noreturn)) relay(int listener, size_t budget, bool falls_silent)
{
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	for (;;) {
		struct pollfd ends[] = { { accept(listener, NULL, NULL), POLLIN, 0 },
					 { site_dial(B->place.port), POLLIN, 0 } };
		char part[16384];
		ssize_t n = 1;

		while (budget && n > 0 && poll(ends, 2, -1) > 0) {
			int from = !ends[0].revents;

			n = read(ends[from].fd, part,
				 budget < sizeof(part) ? budget : sizeof(part));
			if (n > 0 && (n = write(ends[!from].fd, part, (size_t)n)) > 0)
				budget -= (size_t)n;
		}
		while (!budget && falls_silent)
			pause();
		shutdown(ends[1].fd, SHUT_WR);
		close(ends[0].fd);
		while (read(ends[1].fd, part, sizeof(part)) > 0)
			;
		close(ends[1].fd);
	}
}

/* A way to b that carries so many bytes. */
static struct site_agent bad_line(size_t budget, bool falls_silent, struct site *ret)
{
	struct site_agent line = { 0 };
	int listener;

	*ret = *B;
	listener = site_bind(&ret->place.port);
	CU_ASSERT_FATAL(listen(listener, 8) == 0);
	line.pid = fork();
	if (line.pid == 0)
		relay(listener, budget, falls_silent);
	close(listener);
	return line;
}

static bool send_cut(size_t budget)
{
	struct site way;
	struct site_agent line = bad_line(budget, false, &way);
	bool is_ok = site_send(A, &way);
	int next = site_dial(way.place.port);
	char byte;

	/*
	 * The relay takes the next caller when the receiver has read all. Ended before that, it
	 * would reset the connection, and less than the budget would arrive.
	 */
	shutdown(next, SHUT_WR);
	while (read(next, &byte, 1) > 0)
		;
	close(next);
	site_stop(&line);
	return is_ok;
}

static void test_resume(void)
{
	begin();
	CU_ASSERT(!send_cut(2 * MIB + 512 * KIB) && site_said("or lost") && site_count(B) == 0);
	step(A, 0, NULL);
	CU_ASSERT(site_sent(A, B) < 3 * MIB);
	CU_ASSERT(site_count(B) == 2 && site_is_true(B) && shell(NO_PART));
	sites_end();
}

/* A second disk comes, is cut on its way, grows, and goes. */
static void test_disks(void)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue there = { 0 };
	struct backup_candidate candidates[5] = { [2].is_kept = true, [4].is_kept = true };
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(closep) int lock = -1;

	sites_begin();
	site_listen(B, A);
	step(A, 0, NULL);
	site_sent(A, B);
	CU_ASSERT(shell("head -c 3M /dev/urandom >a/vdb.raw"));
	step(A, MIB, NULL);
	CU_ASSERT(!send_cut(2 * MIB + 512 * KIB) && site_count(B) == 1);
	CU_ASSERT(site_sent(A, B) < 2 * MIB);
	CU_ASSERT(shell("head -c 512 /dev/urandom >>a/vdb.raw"));
	step(A, 2 * MIB, NULL);
	CU_ASSERT(site_sent(A, B) < 12 * KIB);
	CU_ASSERT(shell("truncate -s 1M a/vdb.raw; truncate -s 4M a/vdb.raw"));
	site_point(A, NULL);
	CU_ASSERT(site_sent(A, B) < 12 * KIB);
	CU_ASSERT(shell("rm a/vdb.raw"));
	step(A, 0, NULL);
	CU_ASSERT(site_sent(A, B) < 12 * KIB);
	while (backup_lock(B_VM, BACKUP_LOCK_EXCLUSIVE, &lock, &why) == -EBUSY)
		clock_sleep(10);
	CU_ASSERT_FATAL(backup_catalogue_read(B_VM, &there, &why) == 0 && there.n == 5);
	CU_ASSERT(backup_remove_batch(&there, candidates, NULL, &why) == 0);
	closep(&lock);
	CU_ASSERT(site_count(B) == 2 && site_is_true(B));
	sites_end();
}

static void test_cuts(void)
{
	unsigned cuts = (unsigned)strtoul(getenv("PEER_CUTS") ?: "4", NULL, 10);

	begin();
	site_replica.keep = 2;
	while (cuts) {
		size_t budget = arc4random_uniform(arc4random_uniform(4) ? 2 * MIB : 4 * KIB);
		_cleanup_(backup_catalogue_free) struct backup_catalogue there = { 0 };
		_cleanup_(buf_free) struct buf why = { 0 };
		_cleanup_(closep) int lock = -1;

		for (int i = 0; i < 8; i++)
			site_write(A, arc4random_uniform(7000) * 512,
				   (arc4random_uniform(500) + 1) * 512, i % 4 ? -1 : 0);
		site_point(A, A->job % 40 ? NULL : "");
		if (!send_cut(budget))
			cuts--;
		else
			CU_ASSERT(site_has(B, A->point));
		while (backup_lock(B_VM, BACKUP_LOCK_SHARED, &lock, &why) == -EBUSY)
			clock_sleep(10);
		if (backup_catalogue_read(B_VM, &there, &why) == 0 && there.n)
			CU_ASSERT(shell("qemu-img compare -q -F raw %s/vda.qcow2 truth/%s",
					there.points[there.n - 1]->path,
					there.points[there.n - 1]->name));
	}
	site_sent(A, B);
	sites_end();
}

static void test_stall_and_kill(void)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	struct site_agent line, sender;
	struct site way;
	int lock = -1;

	begin();
	line = bad_line(2 * MIB, true, &way);
	site_order.stall_s = 1;
	CU_ASSERT(!site_send(A, &way));
	site_stop(&line);

	/* So slow a sender is still at work when the receiver has noted a part, and is killed. */
	site_order.stall_s = 0;
	site_order.rate = 200 * KIB;
	site_write(A, 0, 32 * MIB, -1);
	site_point(A, NULL);
	remove_point(A_VM, FIRST);
	sender = site_order_start(A, &B->place, WIRE__PEER_ORDER__STEP__SEND);
	CU_ASSERT(shell("n=" B_VM "/.incoming/note.json; until cat $n 2>&1 | tr -d '\\n' | "
			"grep -q '%s.*\"offset\": [1-9]'; do sleep 0.1; done", A->point));
	CU_ASSERT(backup_lock(A_VM, BACKUP_LOCK_EXCLUSIVE, &lock, &why) == 0);
	closep(&lock);
	site_listen(B, A);
	CU_ASSERT(!site_finish(sender) && site_count(B) == 0);
	CU_ASSERT_EQUAL(site_total, 32 * MIB);
	site_order.rate = 0;
	CU_ASSERT(site_sent(A, B) < 32 * MIB);
	sites_end();
}

static void test_two_senders(void)
{
	struct site_agent one, other;

	begin();
	memcpy(site_c.store, B->store, sizeof(B->store));
	memcpy(site_c.key_file, B->key_file, sizeof(B->key_file));
	site_c.identity = B->identity;
	site_listen(&site_c, A);
	site_order.rate = 8 * MIB;
	one = site_order_start(A, &B->place, WIRE__PEER_ORDER__STEP__SEND);
	other = site_order_start(A, &site_c.place, WIRE__PEER_ORDER__STEP__SEND);
	CU_ASSERT(site_finish(one));
	CU_ASSERT(site_finish(other));
	CU_ASSERT(site_count(B) == 1 && site_is_true(B) && shell(NO_PART));
	sites_end();
}

static void test_full_store(void)
{
	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0) {
		printf("left out: only root can mount a small file system\n");
		return;
	}
	begin();
	CU_ASSERT_FATAL(mount("none", "b/store", "tmpfs", 0, "size=5m") == 0);
	site_sent(A, B);
	site_write(A, 0, 4 * MIB, -1);
	site_point(A, NULL);
	CU_ASSERT(!site_send(A, B) && site_said("has no free space") && shell(NO_PART));
	CU_ASSERT(site_count(B) == 1 && site_is_true(B));
	CU_ASSERT(mount(NULL, "b/store", NULL, MS_REMOUNT, "size=16m") == 0);
	site_sent(A, B);
	CU_ASSERT(umount2("b/store", MNT_DETACH) == 0);
	step(A, 0, NULL);
	CU_ASSERT(shell("rm b/store/.clusterd-store"));
	CU_ASSERT(!site_send(A, B) && site_said("nothing is mounted"));
	sites_end();
}

static void give_room(uint64_t bytes)
{
	site_room_bytes = bytes;
	site_listen(B, A);
}

static void test_passing_refusal(void)
{
	Wire__BackupPoint sent = WIRE__BACKUP_POINT__INIT;

	sent.point = (char *)SITE_VM "/2027-01-15T0800-3";
	begin();
	site_order.each_backup = true;
	site_sent(A, B);
	step(A, 0, NULL);
	step(A, 0, NULL);
	/* The offer is taken, and the point is refused before its data. */
	CU_ASSERT(shell("mkdir " B_VM "/.incoming/note.json"));
	CU_ASSERT(!site_send(A, B) && site_said("note.json"));
	CU_ASSERT(shell("! grep -q T0800-3 " A_VM "/.hold-* && "
			"rmdir " B_VM "/.incoming/note.json"));
	CU_ASSERT(sends_job(2, true, "") && sends_job(3, false, ""));

	/* The cluster has not heard that 5 has arrived, and so not that 4 never will. */
	site_order.each_backup = false;
	step(A, 0, NULL);
	step(A, 0, NULL);
	CU_ASSERT(sends_job(5, false, "2027-01-15T0800-4"));
	site_replica.sent = &sent;
	CU_ASSERT(sends_job(5, false, "2027-01-15T0800-4"));
	site_replica.sent = NULL;
	sites_end();
}

static void test_room(void)
{
	begin();
	site_write(A, 0, 3 * MIB, -1);
	site_point(A, NULL);
	give_room(2 * MIB);
	CU_ASSERT(!site_send(A, B) && site_said("peer add --room") && site_count(B) == 0);
	/* An unfinished first transfer counts, although no replica file names its sender. */
	CU_ASSERT(shell("cd b/store/" SITE_VM "; mkdir .arriving-x; truncate -s 9M .arriving-x/a;"
			"cd ..; mv " SITE_VM " x-33333333-2222-4333-8444-555555555555"));
	give_room(8 * MIB);
	CU_ASSERT(!site_send(A, B) && site_said("to 8 MiB"));
	CU_ASSERT(shell("rm -r b/store/x-*"));
	site_sent(A, B);
	/* The site's own backups in that directory do not count. */
	site_write(B, 0, 4 * MIB, -1);
	B->job = 20;
	site_point(B, "");
	site_write(A, 0, 2 * MIB, -1);
	site_point(A, NULL);
	CU_ASSERT(site_send(A, B));
	site_write(A, 0, 4 * MIB, -1);
	site_point(A, NULL);
	CU_ASSERT(!site_send(A, B) && site_said("to 8 MiB") && site_count(B) == 3);
	give_room(0);
	CU_ASSERT(site_send(A, B));
	sites_end();
}

/* ---------------------------------------------------------------- questions */

static bool greet(const struct site *from, const struct peer_place *to)
{
	return site_finish(site_order_start(from, to, WIRE__PEER_ORDER__STEP__GREET));
}

/* 1: yes; 0: no. */
static int ask(const char *word, uint64_t timeout_ms)
{
	_cleanup_(json_decrefp) json_t *question = json_pack("{ss}", "ask", word), *answer = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };

	return peer_ask(&A->identity, &B->place, question, timeout_ms, &answer, &why)
		       ?: json_is_true(json_object_get(answer, "ok"));
}

static void handle(const char *script)
{
	CU_ASSERT(backup_file_write("handler", script, strlen(script)) == 0);
}

static void test_questions(void)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	begin();
	handle("echo '{\"ok\":true,\"vms\":[{\"uuid\":\"" SCENE_UUID "\",\"there\":\"runs\","
	       "\"term\":3}]}'; exit");
	CU_ASSERT_FATAL(greet(A, &B->place) && site_reply->n_vms == 1);
	CU_ASSERT(site_reply->vms[0]->there == WIRE__SITE_VM__THERE__RUNS &&
		  site_reply->vms[0]->term == 3);
	CU_ASSERT(ask("check", UINT64_MAX) == 1 && ask("may-receive", UINT64_MAX) == 0 &&
		  ask("received", UINT64_MAX) == 0 && shell("! grep receive asked"));
	CU_ASSERT_EQUAL(peer_send_records(&A->identity, &B->place, "cluster-a-" SCENE_UUID, "x",
					  "handler", &why), -EREMOTE);
	handle("echo '{\"ok\":true,\"vms\":[{\"uuid\":\"..\"}]}'; exit");
	CU_ASSERT(!greet(A, &B->place) && site_said("not valid"));
	handle("exit 1");
	CU_ASSERT_EQUAL(ask("take", UINT64_MAX), -EIO);
	handle("until test -e go; do sleep 0.05; done; : >taken");
	CU_ASSERT_EQUAL(ask("take", 100), -ETIMEDOUT);
	CU_ASSERT(shell(": >go; until test -e taken; do sleep 0.05; done; rm asked"));

	handle("test $(grep -c may-receive asked) = 1 || "
	       "{ printf %s '{\"ok\":false,\"text\":\"it runs\\u001b here\"}'; exit; }");
	CU_ASSERT(!site_send(A, B) && site_said("it runs  here") && site_count(B) == 0);
	CU_ASSERT(!site_send(A, B) && site_said("it runs  here") && site_count(B) == 0);
	handle(":");
	CU_ASSERT(site_sent(A, B) < 4 * KIB);
	sites_end();
}

static void test_strangers(void)
{
	static const char *const two[] = { "127.0.0.2", "127.0.0.1" };
	struct site_agent line;
	struct peer_place place;
	struct site way;
	int idle[24]; /* more than one address may have */

	begin();
	CU_ASSERT(!greet(&site_c, &B->place) && site_said("does not know this cluster"));
	place = B->place;
	place.key = site_c.identity.key;
	CU_ASSERT(!greet(A, &place) && site_said("key does not match"));
	CU_ASSERT(!greet(A, &site_c.place) && site_said("refused") && shell("! test -e asked"));
	line = bad_line(MIB, false, &way);
	way.place.addresses = two;
	way.place.n_addresses = ARRAY_SIZE(two);
	CU_ASSERT(greet(A, &way.place));
	site_stop(&line);
	for (size_t i = 0; i < ARRAY_SIZE(idle); i++) {
		char noise[300];

		arc4random_buf(noise, sizeof(noise));
		idle[i] = site_dial(B->place.port);
		CU_ASSERT(idle[i] >= 0);
		if (i % 4 == 0)
			send(idle[i], noise, sizeof(noise), MSG_NOSIGNAL);
	}
	site_sent(A, B);
	for (size_t i = 0; i < ARRAY_SIZE(idle); i++)
		close(idle[i]);
	sites_end();
}

static void test_long_work(void)
{
	const uint64_t day_ms = 86400000;
	struct backup_disk disks[] = { { .size = UINT64_C(32) << 40 },
				       { .size = UINT64_C(32) << 40 } };
	const struct backup_point point = { .disks = disks, .n_disks = ARRAY_SIZE(disks) };

	CU_ASSERT_EQUAL(peer_long_work_ms(NULL), 2 * day_ms);
	CU_ASSERT_EQUAL(peer_long_work_ms(&point) / day_ms, 26);
}

UNIT_MAIN("peer/line", { "token", test_token }, { "increments", test_increments },
	  { "point of another cluster", test_point_of_other_cluster },
	  { "shapes", test_shapes }, { "damage", test_damage }, { "retention", test_retention },
	  { "each backup", test_each_backup },
	  { "passing refusal", test_passing_refusal },
	  { "each after failover", test_each_after_failover },
	  { "same store", test_same_store },
	  { "backlog", test_backlog }, { "shared base", test_shared_base },
	  { "deferring", test_deferring }, { "resume", test_resume }, { "disks", test_disks },
	  { "cuts", test_cuts }, { "stall and kill", test_stall_and_kill },
	  { "two senders", test_two_senders }, { "full store", test_full_store },
	  { "partial points", test_partial_points }, { "points by hand", test_points_by_hand },
	  { "room", test_room }, { "questions", test_questions }, { "strangers", test_strangers },
	  { "long work", test_long_work })
