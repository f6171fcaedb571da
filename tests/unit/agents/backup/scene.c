/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/agents/backup/scene.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/keys.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "process/run.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static char *build_directory;

bool shell(const char *format, ...)
{
	_cleanup_(freep) char *line = NULL;
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv words = { 0 };
	const struct run run = { .argv = &words, .errors_max = 4096 };
	va_list args;

	va_start(args, format);
	line = mem_vprintf(format, args);
	va_end(args);
	argv_add_all(&words, "sh", "-c", line, NULL);
	if (run_program(&run, NULL, 0, RUN_FOREVER, &result) == 0 && result.exited &&
	    !result.status)
		return true;
	printf("%s", buf_str(&result.errors));
	return false;
}

char *scene_path(struct scene *scene, const char *path)
{
	argv_addf(&scene->texts, "%s/%s", scene->root, path);
	return scene->texts.items[scene->texts.count - 1];
}

void scene_set_disk(struct scene *scene, size_t index, const char *target, const char *path,
		    const char *format)
{
	Wire__SnapshotLayer *layer = scene->layer_list[index] = &scene->layers[index];

	wire__snapshot_layer__init(layer);
	layer->target = (char *)target;
	layer->below = scene_path(scene, path);
	layer->format = (char *)format;
	layer->top = scene_path(scene, "volume/top");
	scene->snapshot.n_layers = index + 1;
}

void scene_begin(struct scene *scene)
{
	*scene = (struct scene){ .request = WIRE__AGENT_REQUEST__INIT,
				 .domain = WIRE__DOMAIN_REF__INIT,
				 .order = WIRE__BACKUP_ORDER__INIT,
				 .snapshot = WIRE__VM_SNAPSHOT__INIT,
				 .point = WIRE__BACKUP_POINT__INIT };
	if (!build_directory)
		build_directory = getcwd(NULL, 0);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	fake_root_make(scene->root);
	CU_ASSERT_FATAL(chdir(scene->root) == 0);
	fake_root_put(scene->root, "/volume/xml",
		      "<domain><devices><graphics type='vnc' passwd='sesame'/></devices></domain>");
	CU_ASSERT_FATAL(shell("mkdir store truth && touch store/.clusterd-store && "
			      "qemu-img create -f qcow2 volume/vda 4M && "
			      "qemu-io -c 'write -P 1 0 1M' volume/vda"));
	scene->domain.name = (char *)"web1";
	scene->domain.uuid = (char *)SCENE_UUID;
	scene->request.domain = &scene->domain;
	scene->request.body_case = WIRE__AGENT_REQUEST__BODY_BACKUP;
	scene->request.backup = &scene->order;
	scene->order.path = scene_path(scene, "store");
	scene->order.snapshot = &scene->snapshot;
	scene->order.point = &scene->point;
	scene->order.keep = (char *)"99";
	scene->snapshot.at_ms = UINT64_C(1800000000000);
	scene->snapshot.definition = scene_path(scene, "volume/xml");
	scene->snapshot.layers = scene->layer_list;
	scene_set_disk(scene, 0, "vda", "volume/vda", "qcow2");
}

void scene_end(struct scene *scene)
{
	CU_ASSERT(chdir(build_directory) == 0);
	fake_root_remove(scene->root);
	argv_free(&scene->texts);
	wire_free(scene->reply);
}

void scene_start(struct scene *scene, Wire__BackupOrder__Step step)
{
	_cleanup_(freep) char *program = mem_printf("%s/agents/clusterd-agent-backup",
						    build_directory);
	int pair[2];

	CU_ASSERT_FATAL(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) == 0);
	scene->agent = fork();
	if (scene->agent == 0) {
		dup2(pair[1], CHANNEL_FD);
		fcntl(CHANNEL_FD, F_SETFD, 0);
		execl(program, program, "--key", "secret.key", NULL);
		_exit(127);
	}
	close(pair[1]);
	CU_ASSERT_FATAL(channel_new(pair[0], &scene->channel) == 0);
	scene->order.step = step;
	scene->done = scene->total = 0;
	CU_ASSERT_FATAL(
		channel_send(scene->channel, FRAME_AGENT_REQUEST, 1, &scene->request.base) == 0);
}

void scene_kill(struct scene *scene, int number)
{
	kill(scene->agent, number);
	channel_free(steal_ptr(scene->channel));
	while (wait(NULL) > 0)
		;
}

bool scene_hear(struct scene *scene)
{
	for (;;) {
		ProtobufCMessage *body = NULL;
		const Wire__AgentNews *news;
		struct frame_header header;
		struct pollfd fds[2];
		bool is_progress;
		int r = channel_receive(scene->channel, &header, &body);

		if (r == -EAGAIN) {
			channel_poll_fds(scene->channel, fds);
			poll(fds, 1, -1);
			continue;
		}
		CU_ASSERT_FATAL(r == 0);
		if (header.type == FRAME_AGENT_REPLY) {
			wire_free(scene->reply);
			scene->reply = (Wire__AgentReply *)(void *)body;
			return true;
		}
		news = (const Wire__AgentNews *)(void *)body;
		is_progress = news->body_case == WIRE__AGENT_NEWS__BODY_PROGRESS;
		if (is_progress) {
			CU_ASSERT_EQUAL(news->progress->job, scene->order.job);
			scene->done = news->progress->done;
			scene->total = news->progress->total;
		}
		frame_body_free(body);
		if (is_progress)
			return false;
	}
}

bool scene_finish(struct scene *scene)
{
	while (!scene_hear(scene))
		;
	scene_kill(scene, 0);
	if (getenv("BACKUP_VERBOSE") && *scene->reply->text)
		printf("reply %d: %s\n", scene->reply->code, scene->reply->text);
	if (scene->reply->point) {
		argv_add(&scene->texts, scene->reply->point->point);
		scene->point.point = scene->texts.items[scene->texts.count - 1];
		snprintf(scene->points[scene->reply->point->job], sizeof(scene->points[0]),
			 "store/%s", scene->point.point);
	}
	return scene->reply->code == WIRE__AGENT_REPLY__CODE__OK;
}

bool scene_step(struct scene *scene, Wire__BackupOrder__Step step)
{
	scene_start(scene, step);
	return scene_finish(scene);
}

bool scene_said(const struct scene *scene, const char *words)
{
	if (strstr(scene->reply->text, words))
		return true;
	printf("the agent has said: %s\n", scene->reply->text);
	return false;
}

void scene_next_job(struct scene *scene)
{
	scene->order.job++;
	scene->snapshot.at_ms += 24 * 3600 * 1000;
	for (size_t i = 0; i < scene->snapshot.n_layers; i++)
		CU_ASSERT(shell("qemu-img convert -U -f %s '%s' truth/%" PRIu64 "%s",
				scene->layers[i].format, scene->layers[i].below, scene->order.job,
				scene->layers[i].target));
}

bool scene_copy(struct scene *scene)
{
	scene_next_job(scene);
	return scene_step(scene, WIRE__BACKUP_ORDER__STEP__COPY);
}

enum backup_kind scene_backup(struct scene *scene)
{
	CU_ASSERT_FATAL(scene_copy(scene) || scene_said(scene, "\n"));
	CU_ASSERT_FATAL(scene_step(scene, WIRE__BACKUP_ORDER__STEP__KEEP) ||
			scene_said(scene, "\n"));
	CU_ASSERT(scene_is_true(scene, scene->order.job));
	return (enum backup_kind)scene->reply->point->kind;
}

void scene_use_format_2(struct scene *scene, const char *passphrase)
{
	_cleanup_(buf_free) struct buf secret = { 0 };
	_cleanup_(freep) char *wrapped = NULL, *digits = NULL;
	struct seal seal;

	wire__store_rules__init(&scene->rules);
	scene->order.rules = &scene->rules;
	if (!passphrase)
		return;
	buf_printf(&secret, "%032d", 7);
	CU_ASSERT_FATAL(seal_new(passphrase, 10, &seal) == 0 &&
			seal_wrap(&seal, &secret, &wrapped) == 0);
	digits = seal_to_hex(seal.key, sizeof(seal.key));
	CU_ASSERT(shell("printf %s >secret.key; printf %s >%s", buf_str(&secret), digits,
			backup_keys_add(&seal).key_id));
	argv_add(&scene->texts, wrapped);
	scene->key = scene->texts.items[scene->texts.count - 1];
	wire__backup_keys__init(&scene->keys);
	scene->keys.keys = &scene->key;
	scene->keys.n_keys = scene->keys.encrypts = 1;
	scene->rules.keys = &scene->keys;
}

static bool disk_is_true(const struct backup_point *point, const struct backup_disk *disk,
			 uint64_t job)
{
	_cleanup_(freep) char *image = backup_point_image_path(point, disk->target);
	_cleanup_(freep) char *words =
		backup_point_is_encrypted(point)
			? mem_printf("--object secret,id=k,file=%s --image-opts driver=qcow2,"
				     "encrypt.key-secret=k,file.driver=qcow2,file.file.filename=%s "
				     "driver=raw,file.filename=", point->encryption.key_id, image)
			: mem_printf("-F raw %s ", image);

	return shell("t=truth/%" PRIu64 "%s; qemu-img compare %s$t && "
		     "test $(stat -c %%s $t) = %" PRIu64, job, disk->target, words, disk->size);
}

bool scene_is_true(struct scene *scene, uint64_t job)
{
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	bool is_true = backup_point_open(scene->points[job], &point, &why) == 0 &&
		       backup_sums_check(point, NULL, &why) == 0;

	for (size_t i = 0; is_true && i < point->n_disks; i++)
		is_true = disk_is_true(point, &point->disks[i], job);
	if (!is_true)
		printf("the point of job %" PRIu64 " is not true: %s\n", job, buf_str(&why));
	return is_true;
}

const char *scene_jobs(struct scene *scene)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	_cleanup_(buf_free) struct buf jobs = { 0 };

	backup_catalogue_read(SCENE_VM, &catalogue, &jobs);
	for (size_t i = 0; i < catalogue.n; i++)
		buf_printf(&jobs, "%s%" PRIu64, i ? " " : "", catalogue.points[i]->job);
	argv_add(&scene->texts, buf_str(&jobs));
	return scene->texts.items[scene->texts.count - 1];
}
