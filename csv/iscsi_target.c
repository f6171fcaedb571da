/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/iscsi_target.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "messages/volume.h"

int iscsi_target_parse_portal(const char *portal, char ret_address[ISCSI_ADDRESS_SIZE],
			      uint32_t *ret_port)
{
	const char *colon = strrchr(portal, ':');
	char address[ISCSI_ADDRESS_SIZE];
	size_t len = colon ? (size_t)(colon - portal) : 0;
	uint64_t port;

	if (len >= 2 && portal[0] == '[' && portal[len - 1] == ']') {
		portal++;
		len -= 2;
	} else if (len && memchr(portal, ':', len)) {
		return -EINVAL;
	}
	if (!len || len >= sizeof(address) || text_parse_uint(colon + 1, 1, 65535, &port) < 0)
		return -EINVAL;
	memcpy(address, portal, len);
	address[len] = '\0';
	if (!text_valid_address(address))
		return -EINVAL;
	memcpy(ret_address, address, len + 1);
	*ret_port = (uint32_t)port;
	return 0;
}

bool iscsi_target_has_portal(const char *const *portals, size_t n, const char *portal)
{
	char address[ISCSI_ADDRESS_SIZE], other[ISCSI_ADDRESS_SIZE];
	uint32_t port, other_port;

	if (iscsi_target_parse_portal(portal, address, &port) < 0)
		return false;
	for (size_t i = 0; i < n; i++)
		if (iscsi_target_parse_portal(portals[i], other, &other_port) == 0 &&
		    port == other_port && text_same_address(address, other))
			return true;
	return false;
}

/* A target becomes the name of a directory (RFC 3720 3.2.6.3). */
static bool is_target(const char *target)
{
	return (strncmp(target, "iqn.", 4) == 0 || strncmp(target, "eui.", 4) == 0 ||
		strncmp(target, "naa.", 4) == 0) &&
	       strlen(target) < ISCSI_TARGET_SIZE &&
	       target[strspn(target, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				     "0123456789.:-_")] == '\0';
}

bool iscsi_target_secret_ok(const char *text)
{
	size_t len = text ? strlen(text) : 0;

	for (size_t i = 0; i < len; i++)
		if ((unsigned char)text[i] < ' ' || text[i] == 0x7F)
			return false;
	return len <= ISCSI_SECRET_MAX && (!len || (text[0] != ' ' && text[len - 1] != ' '));
}

static int __attribute__((format(printf, 3, 4)))
iscsi_target_refuse(char *why, size_t size, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(why, size, format, args);
	va_end(args);
	return -EINVAL;
}

int iscsi_target_check(const struct volume_iscsi *iscsi, char *why, size_t size)
{
	char address[ISCSI_ADDRESS_SIZE];
	uint32_t port;

	if (!is_target(iscsi->target))
		return iscsi_target_refuse(why, size, MSG_ISCSI_BAD_TARGET, iscsi->target);
	if (!iscsi->portals_n || iscsi->portals_n > ISCSI_PORTALS_MAX || iscsi->lun > ISCSI_LUN_MAX)
		return iscsi_target_refuse(why, size, MSG_ISCSI_BAD_COUNT, ISCSI_PORTALS_MAX,
					   ISCSI_LUN_MAX);
	for (size_t i = 0; i < iscsi->portals_n; i++)
		if (iscsi_target_parse_portal(iscsi->portals[i], address, &port) < 0)
			return iscsi_target_refuse(why, size, MSG_ISCSI_BAD_PORTAL,
						   iscsi->portals[i]);
	if (!iscsi_target_secret_ok(iscsi->user) || !iscsi_target_secret_ok(iscsi->password))
		return iscsi_target_refuse(why, size, MSG_ISCSI_BAD_CHAP, ISCSI_SECRET_MAX);
	return 0;
}
