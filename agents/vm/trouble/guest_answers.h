/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads what a guest agent says of its guest. Every answer is hostile input: whatever is not as
 * expected is left out, texts are cut and cleaned, and lists have an end.
 */
#ifndef AGENTS_VM_TROUBLE_GUEST_ANSWERS_H
#define AGENTS_VM_TROUBLE_GUEST_ANSWERS_H

#include <stddef.h>

#include "wire/schema.pb-c.h"

enum {
	GUEST_ANSWER_MAX = 256 * 1024, /* bytes; a longer one is not read */
	GUEST_TEXT_MAX = 96,
	GUEST_LIST_MAX = 16,
};

enum guest_question {
	GUEST_ASK_OS,
	GUEST_ASK_HOST_NAME,
	GUEST_ASK_ADDRESSES,
	GUEST_ASK_FILE_SYSTEMS,
	GUEST_QUESTIONS,
};

/* The command for the guest agent. */
const char *guest_question_text(enum guest_question question);
/* Adds the answer to facts, which are from wire_new(); once for each question. */
void guest_answer_read(enum guest_question question, const char *answer, Wire__GuestFacts *facts);

#endif
