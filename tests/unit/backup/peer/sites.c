/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/backup/peer/sites.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/copy.h"
#include "backup/draft.h"
#include "backup/qcow2.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

struct site site_a, site_b, site_c;
Wire__PeerOrder site_order;
Wire__Replica site_replica;
uint64_t site_room_bytes;
Wire__AgentReply *site_reply;
uint64_t site_total;
char *sites_build;

static const char *const loopback[] = { "127.0.0.1" };
static char root[FAKE_ROOT_SIZE];

int site_bind(uint16_t *ret_port)
{
	struct sockaddr_in at = { AF_INET, 0, { htonl(INADDR_LOOPBACK) } };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int));
	CU_ASSERT_FATAL(bind(fd, (struct sockaddr *)&at, sizeof(at)) == 0);
	getsockname(fd, (struct sockaddr *)&at, &(socklen_t){ sizeof(at) });
	*ret_port = ntohs(at.sin_port);
	return fd;
}

int site_dial(uint16_t port)
{
	struct sockaddr_in at = { AF_INET, htons(port), { htonl(INADDR_LOOPBACK) } };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (connect(fd, (struct sockaddr *)&at, sizeof(at)) < 0)
		closep(&fd);
	return fd;
}

static void site_begin(struct site *site, const char *name)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	*site = (struct site){ .place = { loopback, 1, 0, site->identity.key } };
	snprintf(site->name, sizeof(site->name), "%s", name);
	snprintf(site->store, sizeof(site->store), "%s/%s/store", root, name);
	snprintf(site->key_file, sizeof(site->key_file), "%s/%s/secret.key", root, name);
	CU_ASSERT_FATAL(shell("mkdir -p %s/store; cd %s; : >store/.clusterd-store; head -c 32 "
			      "/dev/urandom >secret.key; truncate -s 4M vda.raw", name, name));
	CU_ASSERT_FATAL(peer_identity_load(site->key_file, &site->identity, &why) == 0);
	site->port_fd = site_bind(&site->place.port);
}

/* The agent is a copy, so that it finds the script as the clusterctl of its build tree. */
void sites_begin(void)
{
	if (!sites_build)
		sites_build = getcwd(NULL, 0);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	signal(SIGPIPE, SIG_IGN);
	fake_root_make(root);
	CU_ASSERT_FATAL(chdir(root) == 0);
	fake_root_put(root, "/clusterctl/clusterctl",
		      "#!/bin/sh\nq=$(cat)\necho \"$* $q\" >>asked\n"
		      "test -e handler && . ./handler\necho '{\"ok\":true,\"vms\":[]}'\n");
	CU_ASSERT_FATAL(shell("chmod +x clusterctl/clusterctl; mkdir agents truth; "
			      "cp '%s/agents/clusterd-agent-peer' agents", sites_build));
	site_begin(&site_a, "a");
	site_begin(&site_b, "b");
	site_begin(&site_c, "c");
	wire__peer_order__init(&site_order);
	wire__replica__init(&site_replica);
	site_replica.keep = 99;
	site_room_bytes = 0;
}

void site_stop(struct site_agent *agent)
{
	if (agent->pid > 0) {
		kill(agent->pid, SIGKILL);
		waitpid(agent->pid, NULL, 0);
	}
	if (agent->channel)
		channel_free(agent->channel);
	*agent = (struct site_agent){ 0 };
}

/* The wait shows that everything ends with the agents. */
void sites_end(void)
{
	struct site *sites[] = { &site_a, &site_b, &site_c };

	for (size_t i = 0; i < ARRAY_SIZE(sites); i++) {
		site_stop(&sites[i]->receiver);
		close(sites[i]->port_fd);
	}
	while (wait(NULL) > 0)
		;
	wire_free(steal_ptr(site_reply));
	CU_ASSERT(chdir(sites_build) == 0);
	fake_root_remove(root);
}

/* ---------------------------------------------------------------- points */

void site_write(struct site *site, uint64_t offset, size_t len, int byte)
{
	_cleanup_(freep) char *path = mem_printf("%s/vda.raw", site->name);
	_cleanup_(closep) int fd = open(path, O_WRONLY | O_CLOEXEC);
	_cleanup_(freep) void *data = memset(mem_array(len, 1), byte, len);

	if (byte < 0)
		arc4random_buf(data, len);
	CU_ASSERT_FATAL(pwrite(fd, data, len, (off_t)offset) == (ssize_t)len);
}

static const char *truth_ending(const char *target)
{
	return strcmp(target, "vda") == 0 ? "" : target;
}

static void add_disk(const struct site *site, struct backup_point *point, const char *target,
		     const struct backup_point *parent)
{
	_cleanup_(freep) char *raw = mem_printf("%s/%s/%s.raw", root, site->name, target);
	_cleanup_(freep) char *image = backup_point_image_path(point, target);
	_cleanup_(freep) char *name = NULL, *backing = NULL;
	_cleanup_(backup_image_freep) struct backup_image *source = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	struct backup_disk *disk = &point->disks[point->n_disks];
	struct backup_file *file = &point->files[point->n_files];

	if (access(raw, F_OK) < 0)
		return;
	name = backup_image_name(&(struct backup_layer){ raw, "raw" }, 1, true);
	CU_ASSERT_FATAL(backup_image_open(name, raw, NULL, &source, &why) == 0);
	*disk = (struct backup_disk){ (char *)target, source->size, (char *)"raw", (char *)"",
				      .source = (char *)"", .top = (char *)"" };
	if (parent && backup_point_disk(parent, target))
		disk->parent = parent->name;
	backing = backup_qcow2_backing(disk->parent, target);
	file->name = mem_strdup(strrchr(image, '/') + 1);
	file->checked_ms = clock_wall_ms();
	CU_ASSERT_FATAL(backup_copy_run(&(struct backup_copy){ source, image, backing }, &file->sum,
					&why) == 0);
	CU_ASSERT_FATAL(shell("cp %s truth/%s%s", raw, site->point, truth_ending(target)));
	point->n_disks++;
	point->n_files++;
}

/* Jobs of two sites collide, as those of two clusters do. */
void site_point(struct site *site, const char *parent)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	_cleanup_(freep) char *vm_path = NULL, *path = NULL, *xml = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	struct backup_file files[3] = { { (char *)BACKUP_DEFINITION } };
	const struct backup_point *base;
	struct backup_disk disks[2];
	struct backup_point point = { .vm = (char *)"web1", .uuid = (char *)SCENE_UUID,
				      .job = ++site->job, .disks = disks, .files = files,
				      .n_files = 1 };

	CU_ASSERT_FATAL(backup_vm_directory(site->store, "web1", SCENE_UUID, &vm_path, &why) == 0 &&
			backup_catalogue_read(vm_path, &catalogue, &why) == 0);
	base = parent ? backup_catalogue_find(&catalogue, parent)
		      : backup_catalogue_newest(&catalogue);
	point.sequence = backup_catalogue_next_sequence(&catalogue);
	point.at_ms = UINT64_C(1800000000000) + site->job * 60000 + (unsigned)site->name[0];
	snprintf(site->point, sizeof(site->point), "2027-01-15T080%d-%u", site->name[0] - 'a',
		 site->job);
	point.path = path = mem_printf("%s/%s", vm_path, site->point);
	xml = mem_printf("%s/" BACKUP_DEFINITION, path);
	CU_ASSERT_FATAL(shell("mkdir %s; echo '<domain/>' >%s", path, xml));
	CU_ASSERT_FATAL(backup_sum_file(xml, NULL, &files[0].sum) == 0);
	files[0].checked_ms = clock_wall_ms();
	add_disk(site, &point, "vda", base);
	add_disk(site, &point, "vdb", base);
	CU_ASSERT_FATAL(backup_point_save(&point, &why) == 0);
	free(files[1].name);
	free(files[2].name);
}

void site_lengthen(struct site *site, unsigned images)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(freep) char *first = mem_printf("%s/" SITE_VM "/%s", site->store, site->point);
	_cleanup_(buf_free) struct buf why = { 0 };

	CU_ASSERT_FATAL(backup_point_open(first, &point, &why) == 0);
	while (site->job < images) {
		_cleanup_(freep) char *image = NULL;

		free(point->disks->parent);
		point->disks->parent = point->name;
		point->sequence = point->job = ++site->job;
		point->name = mem_printf("2027-01-15T0800-%u", site->job);
		free(point->path);
		point->path = mem_printf("%s/" SITE_VM "/%s", site->store, point->name);
		image = backup_point_image_path(point, "vda");
		CU_ASSERT_FATAL(shell("mkdir %s; cp %s/*.xml %s; qemu-img create -q -f qcow2 -u "
				      "-F qcow2 -b ../%s/vda.qcow2 %s %llu; ln truth/%s truth/%s",
				      point->path, first, point->path, point->disks->parent, image,
				      (unsigned long long)point->disks->size, site->point,
				      point->name));
		CU_ASSERT(backup_sum_file(image, NULL, &backup_point_image(point, "vda")->sum) ==
				  0 &&
			  backup_point_save(point, &why) == 0);
	}
}

static bool disks_are_true(const struct backup_point *point)
{
	for (size_t i = 0; i < point->n_disks; i++) {
		const struct backup_disk *disk = &point->disks[i];

		if (!shell("t=truth/%s%s; qemu-img compare -q -F raw %s/%s.qcow2 $t && "
			   "test $(stat -c %%s $t) = %llu",
			   point->name, truth_ending(disk->target), point->path, disk->target,
			   (unsigned long long)disk->size))
			return false;
	}
	return shell("test $(ls truth/%s truth/%svd? 2>/dev/null | wc -l) = %zu", point->name,
		     point->name, point->n_disks);
}

static bool point_is_true(const struct site *site, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/" SITE_VM "/%s", site->store, name);
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(closep) int lock = -1;
	int r;

	while ((r = backup_point_open_locked(path, &point, &lock, &why)) == -EBUSY)
		clock_sleep(10);
	if (r == 0 && backup_sums_check(point, NULL, &why) == 0 && disks_are_true(point))
		return true;
	printf("%s is not true: %s\n", path, buf_str(&why));
	return false;
}

static void read_catalogue(const struct site *site, struct backup_catalogue *ret)
{
	_cleanup_(freep) char *vm_path = mem_printf("%s/" SITE_VM, site->store);
	_cleanup_(buf_free) struct buf why = { 0 };

	backup_catalogue_read(vm_path, ret, &why);
}

bool site_is_true(const struct site *site)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };

	read_catalogue(site, &catalogue);
	for (size_t i = 0; i < catalogue.n; i++)
		if (!point_is_true(site, catalogue.points[i]->name))
			return false;
	return true;
}

size_t site_count(const struct site *site)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };

	read_catalogue(site, &catalogue);
	return catalogue.n;
}

bool site_has(const struct site *site, const char *point)
{
	_cleanup_(freep) char *path = mem_printf("%s/" SITE_VM "/%s", site->store, point);

	return backup_is_directory(path);
}

/* ---------------------------------------------------------------- agents */

struct site_agent site_start(const char *program, const struct site *site,
			     const Wire__AgentRequest *request)
{
	struct site_agent agent = { 0 };
	int pair[2];

	CU_ASSERT_FATAL(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) == 0);
	agent.pid = fork();
	if (agent.pid == 0) {
		dup2(pair[1], CHANNEL_FD);
		fcntl(CHANNEL_FD, F_SETFD, 0);
		execl(program, program, site ? "--key" : NULL, site ? site->key_file : NULL, NULL);
		_exit(127);
	}
	close(pair[1]);
	CU_ASSERT_FATAL(channel_new(pair[0], &agent.channel) == 0 &&
			channel_send(agent.channel, FRAME_AGENT_REQUEST, 1, &request->base) == 0);
	return agent;
}

struct site_agent site_order_start(const struct site *from, const struct peer_place *to,
				   Wire__PeerOrder__Step step)
{
	Wire__AgentRequest request = WIRE__AGENT_REQUEST__INIT;
	Wire__DomainRef domain = WIRE__DOMAIN_REF__INIT;
	Wire__Peer peer = WIRE__PEER__INIT;
	Wire__PeerOrder order = site_order;

	peer.name = (char *)"other";
	peer.addresses = (char **)to->addresses;
	peer.n_addresses = to->n_addresses;
	peer.port = to->port;
	peer.room_bytes = site_room_bytes;
	peer.key = (char *)to->key;
	order.step = step;
	order.peers = (Wire__Peer *[]){ &peer };
	order.stores = (char *[]){ (char *)from->store };
	order.n_peers = order.n_stores = 1;
	order.port = from->place.port;
	order.job = from->job;
	order.replica = &site_replica;
	domain.uuid = (char *)SCENE_UUID;
	request.domain = &domain;
	request.body_case = WIRE__AGENT_REQUEST__BODY_PEER;
	request.peer = &order;
	return site_start("agents/clusterd-agent-peer", from, &request);
}

void site_await_port(const struct site *site)
{
	int fd;

	while ((fd = site_dial(site->place.port)) < 0) {
		CU_ASSERT_FATAL(waitpid(site->receiver.pid, NULL, WNOHANG) == 0);
		clock_sleep(10);
	}
	close(fd);
}

void site_listen(struct site *site, const struct site *peer)
{
	int fd;

	site_stop(&site->receiver);
	while ((fd = site_dial(site->place.port)) >= 0) {
		close(fd);
		clock_sleep(10);
	}
	site->receiver = site_order_start(site, &peer->place, WIRE__PEER_ORDER__STEP__LISTEN);
	site_await_port(site);
}

static void take_news(Wire__AgentNews *news)
{
	if (news->body_case == WIRE__AGENT_NEWS__BODY_PROGRESS) {
		CU_ASSERT(news->progress->to_peer && news->progress->job &&
			  news->progress->done <= news->progress->total);
		site_total = news->progress->total;
	}
	wire_free(news);
}

bool site_finish(struct site_agent agent)
{
	wire_free(steal_ptr(site_reply));
	while (!site_reply) {
		ProtobufCMessage *body = NULL;
		struct frame_header header;
		struct pollfd fds[2];
		int r = channel_receive(agent.channel, &header, &body);

		channel_poll_fds(agent.channel, fds);
		CU_ASSERT_FATAL(r == 0 || r == -EAGAIN);
		if (r < 0)
			poll(fds, 1, -1);
		else if (header.type == FRAME_AGENT_REPLY)
			site_reply = (Wire__AgentReply *)(void *)body;
		else
			take_news((Wire__AgentNews *)(void *)body);
	}
	site_stop(&agent);
	return site_reply->code == WIRE__AGENT_REPLY__CODE__OK;
}

bool site_send(const struct site *from, const struct site *to)
{
	return site_finish(site_order_start(from, &to->place, WIRE__PEER_ORDER__STEP__SEND));
}

bool site_said(const char *words)
{
	if (!strstr(site_reply->text, words))
		printf("the agent has said: %s\n", site_reply->text);
	return strstr(site_reply->text, words);
}

uint64_t site_sent(const struct site *from, const struct site *to)
{
	CU_ASSERT_FATAL(site_send(from, to) || site_said("\n"));
	CU_ASSERT_EQUAL(site_reply->point->job, from->job);
	CU_ASSERT_STRING_EQUAL(site_reply->point->point + strlen(SITE_VM "/"), from->point);
	CU_ASSERT(point_is_true(to, from->point));
	return site_reply->point->stored_bytes;
}
