/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_SOAK_RECORD_H
#define CLUSTERCTL_SOAK_RECORD_H

/* The cluster's record of the last soak (doc/operator.md): reads, changes and shows it. */

#include "clusterctl/client/session.h"

/* The folder on the volume, by the soak's uuid; and a disk in it, by the guest's number from 1. */
#define SOAK_FOLDER "soak-%.8s"
#define SOAK_DISK SOAK_FOLDER "/%u.raw"

/* Sets the error, and is false. */
#define SOAK_REFUSE(ret_error, code, ...)                                                          \
	(*(ret_error) = ctl_error_make(exit_of_code(code), code, __VA_ARGS__), false)

/* JSON's null if there was none; NULL with an error. */
json_t *soak_record_read(struct ctl *ctl, struct ctl_error *ret_error);
/* Whether it runs by the record, and has not reported for minutes. */
bool soak_record_is_silent(const json_t *record);
/* Prints it, and returns the exit that it means. */
int soak_record_show(struct ctl *ctl, json_t *record);

/* Commits a command. Takes the fields over; ret_op may be NULL. */
bool soak_command(struct ctl *ctl, const char *body, json_t *fields, json_int_t *ret_op,
		  struct ctl_error *ret_error);
/* The same for a SoakStep, with fields of a Soak. */
bool soak_record_step(struct ctl *ctl, const char *uuid, const char *what, json_t *fields,
		      struct ctl_error *ret_error);

#endif
