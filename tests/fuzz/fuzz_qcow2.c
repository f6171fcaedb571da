/* SPDX-License-Identifier: GPL-2.0-or-later */
//
// Fuzzes the header of a qcow2 image, and its extensions as QEMU and as libvirt read them.
//
// Covers: lib/image/qcow2.c
#include "tests/fuzz/fuzz.h"

#include "image/qcow2.h"

const unsigned int fuzz_rounds = 50000;

static void try_bytes(const uint8_t *data, size_t size, uint64_t at, uint32_t len)
{
	bool is_within = at <= UINT32_MAX && at + len <= size;

	fuzz_must(qcow2_bytes(data, size, at, len) == (is_within ? data + at : NULL),
		  "wrong bounds");
}

static void try_walk(struct qcow2_walk walk)
{
	struct qcow2_extension extension;

	for (uint64_t last = walk.at; qcow2_walk_next(&walk, &extension); last = extension.at) {
		fuzz_must(extension.at > last && extension.at <= walk.end, "a misplaced extension");
		try_bytes(walk.data, walk.end, extension.at, extension.len);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct qcow2_header header = { .version = 77 };

	if (!qcow2_parse(data, size, QCOW2_NEED_MAGIC, &header)) {
		fuzz_must(header.version == 77, "an output touched on failure");
		return 0;
	}
	fuzz_must(!header.incompatible || (header.version >= 3 && size >= QCOW2_NEED_FEATURES),
		  "features that the header does not have");
	try_bytes(data, size, header.backing_at, header.backing_len);
	try_walk((struct qcow2_walk){ data, header.extensions_at, size, false });
	try_walk((struct qcow2_walk){ data, header.extensions_at, size, true });
	return 0;
}

bool fuzz_seed(unsigned int n, struct buf *out)
{
	const uint8_t image[] = {
		'Q', 'F', 'I', 0xfb, [7] = (uint8_t)(2 + n), [15] = 128, [19] = 1, [103] = 104,
		0xe2, 0x79, 0x2a, 0xca, 0, 0, 0, 3, 'r', 'a', 'w', [128] = 'b',
	};

	if (n < 2)
		buf_append(out, image, sizeof(image));
	return n < 2;
}
