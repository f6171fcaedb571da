/* SPDX-License-Identifier: GPL-2.0-or-later */
//
// Fuzzes what a site reads from a peer: heads of frames, tokens, the record of a point, and the
// description of a replica. The first byte of an input chooses.
//
// Covers: backup/peer/frame.c backup/peer/token.c backup/replica_file.c
#include "tests/fuzz/fuzz.h"

#include <string.h>
#include <strings.h>

#include "backup/peer/frame.h"
#include "backup/peer/token.h"
#include "backup/replica_file.h"
#include "base/mem.h"

const unsigned int fuzz_rounds = 10000;

static void try_head(struct fuzz_in in)
{
	uint8_t again[PEER_FRAME_HEAD];
	struct peer_frame frame;

	if (in.size < PEER_FRAME_HEAD || peer_frame_read_head(in.data, &frame) < 0)
		return;
	peer_frame_write_head(&frame, again);
	fuzz_must(memcmp(again, in.data, sizeof(again)) == 0, "another head");
	fuzz_must(peer_frame_body_size(&frame) <= PEER_FRAME_MAX &&
			  frame.offset + frame.length >= frame.offset, "beyond the limits");
}

static void try_token(struct fuzz_in in)
{
	_cleanup_(freep) char *text = mem_strndup(in.size ? (const char *)in.data : "", in.size);
	char again[PEER_TOKEN_TEXT_SIZE];
	struct peer_token token;

	if (peer_token_read(text, &token) < 0)
		return;
	peer_token_write(&token, again);
	fuzz_must(strcasecmp(text, again) == 0, "another token");
}

static void try_json(struct fuzz_in in)
{
	json_auto_t *json = json_loadb((const char *)in.data, in.size, 0, NULL), *again = NULL;
	_cleanup_(backup_point_freep) struct backup_point *point = NULL, *copy = NULL;
	struct backup_replica replica;

	if (backup_point_parse(json, &point) == 0) {
		again = backup_point_json(point);
		fuzz_must(backup_point_parse(again, &copy) == 0, "its own record is refused");
		for (size_t i = 0; i < point->n_files; i++)
			fuzz_must(!strchr(point->files[i].name, '/'), "a path");
	} else if (backup_replica_parse(json, &replica) == 0) {
		fuzz_clean(replica.bridges, sizeof(replica.bridges), "the bridges");
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static void (*const tries[])(struct fuzz_in in) = { try_head, try_token, try_json };
	struct fuzz_in in = { data, size };
	uint32_t which = fuzz_below(&in, ARRAY_SIZE(tries));

	tries[which](in);
	return 0;
}

#define SUM "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define A_FILE "{\"length\":1,\"sha256\":\"" SUM "\",\"checked_ms\":0,\"damaged\":false}"

bool fuzz_seed(unsigned int n, struct buf *out)
{
	static const char *const records[] = {
		"{\"key\":\"" SUM "\",\"name\":\"a\",\"term\":1,\"every_s\":60,\"keep\":2,"
		"\"volume\":\"v\",\"bridges\":\"br0=br1\"}",
		"{\"format\":1,\"vm\":\"a\",\"uuid\":\"00000000-0000-4000-8000-000000000001\","
		"\"job\":1,\"at_ms\":1,\"sequence\":1,\"frozen\":true,\"kind\":\"full\","
		"\"read_bytes\":0,\"settings\":[{\"key\":\"k\",\"value\":\"v\"}],\"disks\":[{"
		"\"target\":\"vda\",\"size\":512,\"format\":\"raw\",\"parent\":\"1\",\"kind\":"
		"\"full\",\"source\":\"\",\"top\":\"\"}],\"from\":{\"peer\":\"" SUM "\"},"
		"\"files\":{\"definition.xml\":" A_FILE ",\"vda.qcow2\":" A_FILE "}}",
	};
	char token[PEER_TOKEN_TEXT_SIZE];

	if (n >= 2 + ARRAY_SIZE(records))
		return false;
	peer_token_write(&(struct peer_token){ 1, true, SUM }, token);
	buf_append_byte(out, (uint8_t)(n < 2 ? n : 2));
	if (n == 0)
		buf_append(out, "D\0\0\2\0\0\0\0\0\0\1\0\0", PEER_FRAME_HEAD);
	else
		buf_append_str(out, n == 1 ? token : records[n - 2]);
	return true;
}
