/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/image_headers.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/prerequisites.h"
#include "file/file.h"
#include "image/parts.h"
#include "wire/limits.h"
#include "wire/message.h"
#include "wire/utf8.h"

/* The findings of one more image still fit into a frame, and into the list. */
enum { ANSWER_BYTES = 32 * 1024, ANSWER_FINDINGS = 400, IMAGE_FINDINGS = 32 };
enum { DEFINITION_MAX = 1 << 20 };

struct header_answer {
	Wire__Seen *seen;
	const char *path;
	size_t first;		/* of the findings about that path */
};

static bool text_fits(const char *text)
{
	return strlen(text) <= WIRE_STRING_MAX && wire_text_ok(text, strlen(text), false);
}

static void take_finding(void *context, const char *name, const char *value)
{
	struct header_answer *answer = context;
	Wire__Seen *seen = answer->seen;
	size_t n = seen->n_findings - answer->first;
	Wire__Finding *finding;

	if (n > IMAGE_FINDINGS)
		return;
	/* A name that was cut or cleaned would pass for another file. */
	if (n == IMAGE_FINDINGS || !text_fits(name) || !text_fits(value)) {
		name = IMAGE_UNCLEAR;
		value = "the names in its header are too long, too many, or not text";
	}
	finding = wire_new(&wire__finding__descriptor);
	wire_set(&finding->name, name);
	wire_set(&finding->of, answer->path);
	wire_set(&finding->value, value);
	seen->findings = mem_resize(seen->findings, seen->n_findings + 1, sizeof(Wire__Finding *));
	seen->findings[seen->n_findings++] = finding;
}

static void take_revert_file(void *context, const char *path, const char *format)
{
	_cleanup_(freep) char *name = mem_printf(IMAGE_PART "%s", format);

	take_finding(context, name, path);
}

/* False: it is not the definition of a snapshot, or cannot be opened. */
static bool read_definition(struct header_answer *answer)
{
	bool is_xml = strcmp(strrchr(answer->path, '.') ?: "", ".xml") == 0;
	_cleanup_(closep) int fd = is_xml ? file_open_regular(answer->path) : -1;
	_cleanup_(buf_free) struct buf xml = { 0 };

	if (fd < 0)
		return false;
	if (file_read(fd, DEFINITION_MAX, &xml) >= 0 &&
	    domain_revert_files(buf_str(&xml), xml.len, take_revert_file, answer))
		take_finding(answer, IMAGE_IS, IMAGE_IS_PLAIN);
	else
		take_finding(answer, IMAGE_UNCLEAR, "it cannot be read as a definition");
	return true;
}

Wire__Seen *image_headers_read(const Wire__ImagesAsk *ask)
{
	Wire__Seen *seen = wire_new(&wire__seen__descriptor);

	seen->subject = WIRE__SURVEY__SUBJECT__IMAGES;
	for (size_t i = 0; i < ask->n_paths && seen->n_findings < ANSWER_FINDINGS &&
			   protobuf_c_message_get_packed_size(&seen->base) < ANSWER_BYTES; i++) {
		struct header_answer answer = { seen, ask->paths[i], seen->n_findings };

		if (!read_definition(&answer))
			image_parts_find(ask->paths[i], take_finding, &answer);
	}
	return seen;
}
