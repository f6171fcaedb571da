/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef API_SEVERITY_H
#define API_SEVERITY_H

/* How bad something is, in the numbers of monitoring plugins. */
enum status_exit {
	STATUS_WELL = 0,
	STATUS_WARNING = 1,
	STATUS_CRITICAL = 2,
	STATUS_UNKNOWN = 3, /* the daemon does not answer, or the command line is wrong */
};

#endif
