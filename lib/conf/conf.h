/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CONF_CONF_H
#define CONF_CONF_H

/*
 * The configuration file of one node's daemon. It says where things are; everything about the
 * cluster is a replicated setting.
 *
 * File: [clusterd] and lines key = value; '#' and ';' begin a comment line. A missing file means
 * the defaults. An unknown or repeated key is an error, and the daemon does not start. clusterctl
 * and libvirt's hook only look for a running daemon, and use the lines that they understand: the
 * file may have changed since it started.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct conf {
	char *state_dir;	/* the store, the blackbox */
	char *run_dir;		/* sockets */
	char *agent_dir;	/* programs clusterd-agent-… */
	char *libvirt_uri;
	char *secret_key;	/* file of the key that seals secrets */
	uint64_t memory_mib;	/* memory the node offers to VMs; 0 = what the agent finds */
	int log_level;		/* LOG_… of syslog.h */
	bool read_all;		/* everybody may read, not only group clusterd */
};

/* The defaults. Free with conf_free. */
void conf_init(struct conf *conf);
void conf_free(struct conf *conf);

/*
 * Reads a file on top of what conf holds. -ENOENT: there is none; another -errno: it
 * cannot be read; -EINVAL: a sentence "FILE:LINE: what is wrong, what to do" in ret_why.
 * conf has all else that is in the file then, up to a line that is too long.
 */
int conf_read(struct conf *conf, const char *path, char *ret_why, size_t size);

/*
 * For clients of the daemon: the defaults, and the valid part of this node's own file. ret_why:
 * what is wrong in it; "": nothing.
 */
enum { CONF_WHY_SIZE = 400 };
void conf_of_node(struct conf *conf, char ret_why[CONF_WHY_SIZE]);

/* The word for a level of syslog.h. */
const char *conf_level_word(int level);

#endif
