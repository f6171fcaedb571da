/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Said: a text that may have messages in it (messages/message.h), for tests. A test asks by
 * MSG_X what was said; where it is about the words themselves, by those of the first release, which
 * never change.
 */
#ifndef TESTS_UNIT_SAID_H
#define TESTS_UNIT_SAID_H

#include <stdbool.h>
#include <stddef.h>

struct state;

/* In the words of the first release. Good until the eighth call after this one. */
const char *said_words(const char *text);

/* Does it begin with that message? args: "vm=a node=n2", each as it is in JSON; NULL: any. */
bool said_is(const char *text, const char *message, const char *args);

/*
 * A list of messages, each followed by the arguments that matter. A name without a value stands for
 * the message after it: SAID(MSG_VM_STANDS_STILL, "node=n1", "why", MSG_VM_DISK_FULL). In a value,
 * "*" is any text. What is no message, or no argument of it, aborts the test.
 */
#define SAID(...) ((const char *const[]){ __VA_ARGS__, NULL })

/* Has it all of them, or any, at any depth? Also in a record of feature level 1. */
bool said_has(const char *text, const char *const *said);
bool said_has_any(const char *text, const char *const *said);

/* How many events have all of them, or any. */
size_t said_events(const struct state *state, const char *const *said);
size_t said_events_any(const struct state *state, const char *const *said);

#endif
