/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends commands through the kernel: SG_IO on a block device, version 3 (scsi/sg.h). */
#include "csv/storage/scsi.h"

#include <errno.h>
#include <fcntl.h>
#include <scsi/sg.h>
#include <stdbool.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"

/* Results of the kernel's host adapters instead of the unit (drivers/scsi: DID_...). */
enum { HOST_OK = 0, HOST_NO_CONNECT = 1, HOST_TIME_OUT = 3 };
/* SG_SCSI_RESET_DEVICE and _NO_ESCALATE: resets the unit alone, even if that fails. */
enum { RESET_UNIT_ONLY = 1 | 0x100 };

struct device {
	int fd;
};

static int judge_answer(const struct sg_io_hdr *io, const uint8_t *data,
			struct scsi_sense *ret_sense)
{
	scsi_decode_sense(data, io->sb_len_wr, ret_sense);
	/* A status comes from the unit, whatever the host adapter adds. */
	if (io->status)
		return scsi_judge(io->status, ret_sense);
	switch (io->host_status) {
	case HOST_OK:
		return 0;
	case HOST_NO_CONNECT:
		return -ENOTCONN;
	case HOST_TIME_OUT:
		return -ETIMEDOUT;
	}
	return -EIO;
}

static int run_command(void *context, const struct scsi_command *command,
		       struct scsi_sense *ret_sense)
{
	struct device *device = context;
	struct scsi_command copy = *command;
	uint8_t sense[64] = { 0 };
	struct sg_io_hdr io = {
		.interface_id = 'S',
		.cmd_len = command->cdb_size,
		.cmdp = copy.cdb,
		.dxfer_direction = command->out  ? SG_DXFER_TO_DEV
				   : command->in ? SG_DXFER_FROM_DEV
						 : SG_DXFER_NONE,
		.dxferp = command->out ? (void *)(uintptr_t)command->out : command->in,
		.dxfer_len = (unsigned int)(command->out ? command->out_size : command->in_size),
		.sbp = sense,
		.mx_sb_len = sizeof(sense),
		.timeout = command->timeout_ms,
	};

	if (ioctl(device->fd, SG_IO, &io) < 0)
		/* ENOTTY: not a SCSI disk. EAGAIN: its path is being recovered. */
		return errno == ENOTTY || errno == EINVAL ? -EOPNOTSUPP
		       : errno == EAGAIN                  ? -EBUSY
							  : -errno;
	return judge_answer(&io, sense, ret_sense);
}

static int reset_unit(void *context)
{
	struct device *device = context;
	int what = RESET_UNIT_ONLY;

	return ioctl(device->fd, SG_SCSI_RESET, &what) < 0 ? -errno : 0;
}

static void close_device(void *context)
{
	struct device *device = context;

	close(device->fd);
	free(device);
}

static int open_device(const char *path, int access, struct scsi **ret)
{
	static const struct scsi_transport transport = { run_command, reset_unit, close_device };
	struct device *device;
	struct stat st;
	/* Without O_NONBLOCK, open() would wait for a unit that is not ready. */
	int fd = open(path, access | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return -errno;
	if (fstat(fd, &st) < 0 || !S_ISBLK(st.st_mode)) {
		close(fd);
		return -ENOTBLK;
	}
	device = mem_new(struct device);
	device->fd = fd;
	*ret = scsi_new(&transport, device);
	return 0;
}

int scsi_open_device(const char *path, struct scsi **ret)
{
	return open_device(path, O_RDWR, ret);
}

int scsi_open_device_to_read(const char *path, struct scsi **ret)
{
	return open_device(path, O_RDONLY, ret);
}
