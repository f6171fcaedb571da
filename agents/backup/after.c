/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The step AFTER: the administrator's program gets a new point. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/backup/work.h"
#include "backup/store.h"
#include "base/mem.h"
#include "file/file.h"

enum { DRAIN_TURNS = 256 }; /* more than a full pipe takes */

/* The directories above count, because the program can be replaced there. *ret has no links. */
static int check_program(const char *program, char **ret, struct buf *why)
{
	_cleanup_(freep) char *real = *program == '/' ? realpath(program, NULL) : NULL;
	_cleanup_(freep) char *path = mem_strdup(real);
	struct stat st;

	if (!real || stat(real, &st) < 0 || !S_ISREG(st.st_mode) || access(real, X_OK) < 0)
		return backup_fail(why, -ENOENT,
				   "%s is not an executable program on this node", program);
	while (strcmp(path, "/") != 0) {
		char *above = file_path_above(path);
		bool is_safe =
			lstat(path, &st) == 0 && (st.st_uid == 0 || st.st_uid == geteuid()) &&
			(!(st.st_mode & 022) || (S_ISDIR(st.st_mode) && st.st_mode & S_ISVTX));

		if (!is_safe)
			backup_fail(why, -EPERM,
				    "%s was not run: %s must be owned by root and writable only by "
				    "root",
				    program, path);
		free(path);
		path = above;
		if (!is_safe)
			return -EPERM;
	}
	*ret = steal_ptr(real);
	return 0;
}

static void __attribute__((noreturn))
become_program(const struct backup_work *work, const char *real, const struct backup_point *point,
	       int errors_fd)
{
	struct argv words = { 0 }, environment = { 0 };
	int null = open("/dev/null", O_RDWR);

	argv_add_all(&words, work->order->program, point->path, NULL);
	argv_add_all(&environment,
		     "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
		     "LC_ALL=C.UTF-8", NULL);
	argv_addf(&environment, "CLUSTERD_VM=%s", point->vm);
	argv_addf(&environment, "CLUSTERD_STORE=%s", work->order->path);
	argv_addf(&environment, "CLUSTERD_POINT=%s", point->name);
	signal(SIGTERM, SIG_DFL);
	signal(SIGPIPE, SIG_DFL);
	if (dup2(errors_fd, STDERR_FILENO) >= 0 && dup2(null, STDIN_FILENO) >= 0 &&
	    dup2(null, STDOUT_FILENO) >= 0 && chdir("/") == 0) {
		close_range(3, ~0U, 0);
		execve(real, argv_items(&words), argv_items(&environment));
	}
	dprintf(STDERR_FILENO, "%s", strerror(errno));
	_exit(127);
}

/* False at the end of the pipe. */
static bool keep_end(int fd, struct backup_board *board)
{
	char part[sizeof(board->errors_end)];
	size_t had = strlen(board->errors_end), stays;
	ssize_t n = read(fd, part, sizeof(part) - 1);

	if (n <= 0)
		return false;
	for (ssize_t i = 0; i < n; i++)
		if ((unsigned char)part[i] < ' ')
			part[i] = ' ';
	stays = had + (size_t)n < sizeof(part) ? had : sizeof(part) - 1 - (size_t)n;
	memmove(board->errors_end, board->errors_end + had - stays, stays);
	memcpy(board->errors_end + stays, part, (size_t)n);
	board->errors_end[stays + (size_t)n] = '\0';
	return true;
}

/* Its children may keep the pipe open, and are not waited for. */
static int wait_for_program(pid_t pid, int errors_fd, struct backup_board *board)
{
	_cleanup_(closep) int pidfd = pidfd_open(pid, 0);
	struct pollfd fds[2] = { { errors_fd, POLLIN, 0 }, { pidfd, POLLIN, 0 } };
	int status = -1;

	for (int turns = 0; fds[0].fd >= 0 && turns < DRAIN_TURNS; turns += !!fds[1].revents)
		if (poll(fds, 2, -1) > 0 && fds[0].revents && !keep_end(errors_fd, board))
			fds[0].fd = -1;
	waitpid(pid, &status, 0);
	return status;
}

static void end_group(int number)
{
	kill(0, SIGKILL);
}

void backup_work_after(struct backup_work *work)
{
	_cleanup_(freep) char *vm_path = NULL, *name = NULL, *path = NULL, *real = NULL;
	_cleanup_(backup_point_freep) struct backup_point *point = NULL;
	_cleanup_(closep) int lock = -1;
	const char *program = work->order->program;
	int errors[2], status;
	pid_t pid;

	if (!backup_work_place(work, &vm_path, &name))
		return;
	path = mem_printf("%s/%s", vm_path, name);
	if (check_program(program, &real, &work->text) < 0 ||
	    backup_work_lock(work, vm_path, &lock, &work->text) < 0 ||
	    backup_point_open(path, &point, &work->text) < 0)
		return;
	/* The program's own children end with the agent, too; on SIGTERM it may tidy up first. */
	signal(SIGHUP, end_group);
	prctl(PR_SET_PDEATHSIG, SIGHUP);
	signal(SIGTERM, SIG_IGN);
	if (pipe2(errors, O_CLOEXEC) < 0 || (pid = fork()) < 0) {
		backup_work_remark(work, "%s cannot be started: %s", program, strerror(errno));
		return;
	}
	if (pid == 0)
		become_program(work, real, point, errors[1]);
	close(errors[1]);
	status = wait_for_program(pid, errors[0], work->board);
	close(errors[0]);
	if (status == 0)
		backup_work_succeed(work, point);
	else if (WIFEXITED(status))
		backup_work_remark(work, "%s failed with exit status %d", program,
				   WEXITSTATUS(status));
	else
		backup_work_remark(work, "%s was killed by signal %d", program, WTERMSIG(status));
}
