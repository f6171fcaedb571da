/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that an answer about images fits into a frame, and never has a name that was cut. */
#include "agents/vm/image_headers.h"

#include <string.h>

#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "wire/frame.h"
#include "wire/limits.h"
#include "wire/message.h"

/* Asks 64 times for a definition with that many disks, whose paths have that many digits. */
static Wire__Seen *answer_for(int disks, int digits)
{
	_cleanup_(buf_free) struct buf xml = { 0 };
	Wire__ImagesAsk ask = WIRE__IMAGES_ASK__INIT;
	char root[FAKE_ROOT_SIZE], *paths[WIRE_LIST_MAX];
	_cleanup_(freep) char *path = NULL;
	Wire__Seen *seen;

	buf_append_str(&xml, "<domain type='kvm'><name>a</name><memory>1024</memory>"
			     "<os><type>hvm</type></os><devices>");
	for (int i = 0; i < disks; i++)
		buf_printf(&xml, "<disk type='file' device='disk'><driver type='qcow2'/>"
				 "<source file='/%0*d'/><target dev='vd%c%c'/></disk>",
			   digits, i, 'a' + i / 26, 'a' + i % 26);
	buf_append_str(&xml, "</devices></domain>");
	fake_root_make(root);
	fake_root_put(root, "a.xml", buf_str(&xml));
	path = mem_printf("%s/a.xml", root);
	for (ask.paths = paths; ask.n_paths < ARRAY_SIZE(paths); ask.n_paths++)
		paths[ask.n_paths] = path;
	seen = image_headers_read(&ask);
	fake_root_remove(root);
	CU_ASSERT_EQUAL(wire_check(&seen->base, NULL), 0);
	CU_ASSERT(protobuf_c_message_get_packed_size(&seen->base) < FRAME_BODY_MAX);
	return seen;
}

static void test_limits(void)
{
	_cleanup_(wire_freep) Wire__Seen *large = answer_for(20, 240);
	_cleanup_(wire_freep) Wire__Seen *too_long = answer_for(1, 300);
	_cleanup_(wire_freep) Wire__Seen *too_many = answer_for(40, 1);

	CU_ASSERT_FATAL(large->n_findings && too_long->n_findings && too_many->n_findings > 32);
	CU_ASSERT_STRING_EQUAL(large->findings[0]->name, "part:qcow2");
	CU_ASSERT_EQUAL(large->n_findings % 21, 0);
	CU_ASSERT_STRING_EQUAL(too_long->findings[0]->name, "unclear");
	CU_ASSERT_STRING_EQUAL(too_many->findings[32]->name, "unclear");
}

UNIT_MAIN("agents/vm/image_headers", { "limits", test_limits })
