/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what a start makes of real images that a death has left in the middle of a snapshot. */
#include "agents/vm/snapshot/start.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agents/vm/snapshot/layer_file.h"
#include "agents/vm/snapshot_overlay.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define CODE(x) WIRE__AGENT_REPLY__CODE__##x

enum { BASE, MIDDLE, TOP, VARIABLES, KEPT, FILES, GENERATION = 7 };

/* vda consists of three images; the snapshot has one of its two layers. */
struct scene {
	char root[FAKE_ROOT_SIZE], *paths[FILES], *chain[2], text[600];
	Wire__SnapshotLayer layers[2], *layer;
	Wire__VmSnapshot snapshot;
	Wire__Disk disk, *disks;
	Wire__SnapshotFiles files;
	Wire__DomStart start;
};

static void scene_begin(struct scene *scene, unsigned top)
{
	static const char *const names[] = { "a,1.raw", "b.qcow2", "c.qcow2", "vars", "kept" };

	*scene = (struct scene){ .snapshot = WIRE__VM_SNAPSHOT__INIT,
				 .disk = WIRE__DISK__INIT,
				 .files = WIRE__SNAPSHOT_FILES__INIT,
				 .start = WIRE__DOM_START__INIT };
	fake_root_make(scene->root);
	for (size_t i = 0; i < FILES; i++)
		scene->paths[i] = mem_printf("%s/%s", scene->root, names[i]);
	CU_ASSERT_FATAL(layer_file_write(scene->paths[BASE], "") == 0 &&
			truncate(scene->paths[BASE], 1 << 20) == 0);
	for (size_t i = 0; i < 2; i++) {
		scene->layers[i] = (Wire__SnapshotLayer){ .target = (char *)"vda",
							  .below = scene->paths[i],
							  .format = (char *)(i ? "qcow2" : "raw"),
							  .top = scene->paths[i + 1] };
		CU_ASSERT_FATAL(layer_file_make(&scene->layers[i], 0, scene->text, 600) == 0);
		scene->chain[i] = scene->paths[MIDDLE - i];
	}
	scene->layer = &scene->layers[top - 1];
	scene->snapshot.layers = &scene->layer;
	scene->snapshot.n_layers = 1;
	scene->snapshot.generation = GENERATION;
	scene->disk.target = (char *)"vda";
	scene->disk.source = scene->paths[TOP];
	scene->disk.chain = scene->chain;
	scene->disk.n_chain = 2;
	scene->disks = &scene->disk;
	scene->start.disks = &scene->disks;
	scene->start.n_disks = 1;
	scene->start.files = &scene->files;
}

static void scene_end(struct scene *scene)
{
	for (size_t i = 0; i < FILES; i++)
		free(scene->paths[i]);
	fake_root_remove(scene->root);
}

static Wire__AgentReply__Code scene_start(struct scene *scene)
{
	return snapshot_before_start(&scene->start, scene->text, sizeof(scene->text));
}

static bool holds(const char *path, const char *text)
{
	char found[16] = "";
	FILE *file = fopen(path, "re");

	if (file && fgets(found, sizeof(found), file))
		fclose(file);
	return strcmp(found, text) == 0;
}

static void test_marks(void)
{
	_cleanup_(scene_end) struct scene scene;

	scene_begin(&scene, TOP);
	scene.files.merging = &scene.snapshot;
	CU_ASSERT_EQUAL(scene_start(&scene), CODE(OK));
	CU_ASSERT_EQUAL(layer_file_mark(scene.paths[TOP], GENERATION), 0);
	CU_ASSERT_EQUAL(scene_start(&scene), CODE(MERGED));
	CU_ASSERT_STRING_EQUAL(scene.text, "vda");
	/* The guest may have run from top since an earlier run's mark was sent on its way. */
	CU_ASSERT_EQUAL(layer_file_mark(scene.paths[TOP], GENERATION - 1), 0);
	CU_ASSERT_EQUAL(scene_start(&scene), CODE(REFUSED));
	unlink(scene.paths[TOP]);
	CU_ASSERT_EQUAL(scene_start(&scene), CODE(FAILED));
}

static void test_link_undone(void)
{
	_cleanup_(scene_end) struct scene scene;
	_cleanup_(freep) char *other = NULL;

	scene_begin(&scene, MIDDLE);
	other = mem_printf("%s/other.qcow2", scene.root);
	CU_ASSERT_EQUAL(link(scene.paths[MIDDLE], other), 0);
	CU_ASSERT_EQUAL(layer_file_relink(scene.paths[TOP], other, scene.text, 600), 0);
	CU_ASSERT_FALSE(overlay_names(scene.paths[TOP], scene.paths[MIDDLE]));
	scene.files.merging = &scene.snapshot;
	CU_ASSERT_EQUAL(scene_start(&scene), CODE(OK));
	CU_ASSERT(overlay_names(scene.paths[TOP], scene.paths[MIDDLE]));
}

/* A second start must not undo what the guest has written after the first. */
static void test_revert_once(void)
{
	_cleanup_(scene_end) struct scene scene;
	_cleanup_(freep) char *xml = NULL;

	scene_begin(&scene, TOP);
	CU_ASSERT_PTR_NULL(overlay_find(scene.paths[MIDDLE]));
	unlink(scene.paths[TOP]);
	layer_file_write(scene.paths[VARIABLES], "now");
	layer_file_write(scene.paths[KEPT], "then");
	scene.start.xml = xml =
		mem_printf("<domain><os><nvram>%s</nvram></os></domain>", scene.paths[VARIABLES]);
	scene.snapshot.variables = scene.paths[KEPT];
	scene.files.reverted = &scene.snapshot;
	CU_ASSERT_EQUAL(scene_start(&scene), CODE(OK));
	CU_ASSERT(overlay_names(scene.paths[TOP], scene.paths[MIDDLE]));
	CU_ASSERT(holds(scene.paths[VARIABLES], "then"));

	layer_file_write(scene.paths[VARIABLES], "later");
	layer_file_write(scene.paths[TOP], "written");
	scene.files.unused = &scene.paths[KEPT];
	scene.files.n_unused = 1;
	CU_ASSERT_EQUAL(scene_start(&scene), CODE(OK));
	CU_ASSERT(holds(scene.paths[VARIABLES], "later") && holds(scene.paths[TOP], "written"));
	CU_ASSERT(access(scene.paths[KEPT], F_OK) < 0);
}

UNIT_MAIN("agents/vm/snapshot/start", { "marks", test_marks }, { "link undone", test_link_undone },
	  { "revert once", test_revert_once })
