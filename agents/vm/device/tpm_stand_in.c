/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/device/tpm_stand_in.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pid_t stand_in;		/* under lock; 0: none was started */
static int lifeline = -1;	/* under lock; the stand-in reads its other end */
/* Set before there are threads. */
static enum { OTHER, AGENT, STAND_IN } role;
static int presence = -1;

/* Each agent holds a shared lock on that file. */
static int open_presence(void)
{
	mkdir(TPM_STAND_IN_DIR, 0700);
	return open(TPM_STAND_IN_DIR "/agent", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
}

void tpm_stand_in_relieve(void)
{
	struct flock shared = { .l_type = F_RDLCK };

	presence = open_presence();
	if (presence >= 0 && fcntl(presence, F_SETLK, &shared) == 0)
		role = AGENT;
}

/* In a session of its own, for the daemon kills the agent's whole group. Returns an errno. */
static int spawn_stand_in(int input)
{
	char *const argv[] = { (char *)TPM_STAND_IN_NAME, NULL };
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	int r;

	posix_spawnattr_init(&attributes);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);
	posix_spawn_file_actions_init(&actions);
	r = posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO) ?:
	    posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1) ?:
	    posix_spawn(&stand_in, "/proc/self/exe", &actions, &attributes, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	posix_spawnattr_destroy(&attributes);
	return r;
}

static int start_locked(void)
{
	int ends[2], r;

	if (stand_in && waitpid(stand_in, NULL, WNOHANG) == 0)
		return 0;
	stand_in = 0;
	if (pipe2(ends, O_CLOEXEC) < 0)
		return errno;
	r = spawn_stand_in(ends[0]);
	close(ends[0]);
	if (lifeline >= 0)
		close(lifeline);
	lifeline = ends[1];
	return r;
}

void tpm_stand_in_start(void)
{
	int r;

	if (role != AGENT)
		return;
	pthread_mutex_lock(&lock);
	r = start_locked();
	pthread_mutex_unlock(&lock);
	if (r)
		fprintf(stderr, "agent kind=vm no-tpm-stand-in reason=\"%s\"\n", strerror(r));
}

void tpm_stand_in_wait(void)
{
	char byte;

	role = STAND_IN;
	prctl(PR_SET_NAME, TPM_STAND_IN_NAME);
	presence = open_presence();
	while (read(STDIN_FILENO, &byte, 1) < 0 && errno == EINTR)
		continue;
}

bool tpm_stand_in_is_relieved(void)
{
	struct flock whole = { .l_type = F_WRLCK };

	return role == STAND_IN &&
	       (fcntl(presence, F_GETLK, &whole) < 0 || whole.l_type != F_UNLCK);
}
