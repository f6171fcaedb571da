/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One run of clusterctl: its general options, and the daemon that it asks.
 *
 * The function of a command gets a struct ctl. It asks with the functions below, which connect when
 * they must and turn every failure into a ctl_error; ctl_fail() then prints it and gives the exit.
 * Results go to stdout, a JSON document with --json, a table otherwise; everything else goes to
 * stderr.
 */
#ifndef CLUSTERCTL_CLIENT_SESSION_H
#define CLUSTERCTL_CLIENT_SESSION_H

#include "api/connection.h"
#include "base/cleanup.h"
#include "clusterctl/cli/exit_status.h"
#include "clusterctl/cli/parse.h"
#include "clusterctl/client/told.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

enum {
	CTL_READ_MS = 10000,   /* a query */
	CTL_FILE_MS = 620000,  /* a file; the daemon itself gives up after 10 min */
	CTL_CHANGE_MS = 45000, /* a change; the daemon itself answers after 30 s */
	CTL_RETRY_MS =
		15000, /* a daemon that goes away meanwhile may take that long to come back */
};

struct ctl {
	const struct cli_call *call;
	const char *socket;
	const char *conf_why;  /* what is wrong in clusterd.conf, which names the socket; or "" */
	bool json;
	bool wait;
	uint64_t timeout_ms;   /* of the whole command; 0: none */
	uint64_t end_ms;       /* clock_ms() of that; 0: none */
	bool colour;           /* of stdout */
	size_t width;          /* of stdout, if it is a terminal; 0: no limit */
	bool live;             /* stderr is a terminal: a line of progress makes sense */
	bool repeated;         /* the last question was asked again: its first answer got lost */
	bool silent;           /* an answer is on stdout already */
	bool was_refused;      /* ctl_fail() has told of an error */
	char owner_of[37];     /* root runs it for an owner of the VM with this UUID; or "" */
	bool has_many;         /* the command works on several VMs in turn */
	uint64_t absent_ms;    /* since when the daemon refuses connections; 0: it does not */
	struct client *client; /* NULL until the first question */
	/* With a selection: where an operation is left, to be waited for after all are begun. */
	struct change_later *later;
};

struct ctl_error {
	enum ctl_exit exit;
	const char *code; /* borrowed from json or static */
	const char *text; /* the same */
	json_t *json;     /* what the daemon said, NULL if it said nothing */
	char *own;        /* the text, where it was made here */
	char *missing;    /* of ctl_error_no_such(): the name that does not exist */
	char *wrong;      /* of ctl_error_blame(); NULL: ctl_fail() looks for the wrong input */
};
void ctl_error_free(struct ctl_error *error);

/* One error from here, formatted. */
struct ctl_error ctl_error_make(enum ctl_exit exit, const char *code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Sets such an error with the exit status of a failure, and is false. */
#define CTL_REFUSE(ret_error, ...) (*(ret_error) = ctl_error_make(EXIT_FAILED, __VA_ARGS__), false)
/* The same for a name that does not exist; ctl_fail() suggests a similar one. */
struct ctl_error ctl_error_no_such(const char *name, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/*
 * Notes which input the error is about: an option as "--rate", a key, a member as "spec.cd", or the
 * value itself (client/wrong_field.h). It replaces an earlier note, and returns false.
 */
bool ctl_error_blame(struct ctl_error *error, const char *wrong);
/* These are ctl_error_make() and CTL_REFUSE() with the code "invalid" and such a note. */
struct ctl_error ctl_error_input(enum ctl_exit exit, const char *wrong, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
#define CTL_BLAME(ret_error, ...) (*(ret_error) = ctl_error_input(EXIT_FAILED, __VA_ARGS__), false)

/* Runs the command line and returns the exit; all of main(). */
int ctl_main(int argc, char **argv);
void ctl_close(struct ctl *ctl);

/* The whole of what clusterctl can do (clusterctl/cmdtable/commands.c). */
extern const struct cli ctl_cli;

/* ---- asking ---- */

/*
 * Asks and waits for the whole answer: an array of the data of each record. Takes the request
 * over. Returns false with *ret_error set. A question interrupted by a daemon's restart is
 * asked again.
 */
bool ctl_ask(struct ctl *ctl, json_t *request, json_t **ret_records, struct ctl_error *ret_error);

/*
 * The same for a verb whose data are arrays: all of them as one; and for one whose data is an
 * object.
 */
bool ctl_ask_list(struct ctl *ctl, json_t *request, json_t **ret_list, struct ctl_error *ret_error);
bool ctl_ask_object(struct ctl *ctl, json_t *request, json_t **ret, struct ctl_error *ret_error);

/*
 * Asks for a change. The request carries a random number by which the daemon recognizes a
 * repetition, so it can be sent again after the daemon's restart and still takes effect once.
 */
bool ctl_change(struct ctl *ctl, json_t *request, json_t **ret_verdict,
		struct ctl_error *ret_error);

/*
 * The same for an object that comes with a file, which takes its time; ret_file is the caller's.
 */
bool ctl_ask_file(struct ctl *ctl, json_t *request, json_t **ret, int *ret_file,
		  struct ctl_error *ret_error);

/* The connection, for a command that talks by itself. */
bool ctl_connect(struct ctl *ctl, struct ctl_error *ret_error);
void ctl_disconnect(struct ctl *ctl);

/* A random number of 63 bits that is never 0. */
uint64_t ctl_random_number(void);

/* {"do": verb}, to be completed. */
json_t *ctl_request(const char *verb);

/* ---- answering ---- */

/*
 * Prints an error on stderr (with --json also on stdout), frees it and returns its exit status. For
 * a name that does not exist, it suggests a similar one.
 */
int ctl_fail(struct ctl *ctl, struct ctl_error *error);

/* " as root" for an advice to another user, and else "". */
const char *ctl_as_root(void);

/*
 * The document on stdout; takes it over. Returns EXIT_OK, or EXIT_FAILED where stdout takes no
 * more.
 */
int ctl_print_json(json_t *json);
/* From now on the document is not printed, but replaces *into; NULL ends that. */
void ctl_keep_json(json_t **into);
/* The same for the whole run, whatever its command keeps and lets go meanwhile. */
void ctl_hold_json(json_t **into);

/* ---- looking up ---- */

/*
 * The names of all things of a kind, for suggestions and completion. False if the daemon does not
 * answer.
 */
bool ctl_names(struct ctl *ctl, enum cli_kind kind, json_t **ret_names);

/* The id of a node by its name in a list of nodes; 0 if there is none. */
json_int_t ctl_node_id(const json_t *nodes, const char *name);

#endif
