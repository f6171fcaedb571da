/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a client hears a daemon that refuses it and closes, before or after the request. */
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "api/connection.h"
#include "api/json_field.h"
#include "tests/unit/unit.h"

static void refuse_next(int listener)
{
	static const char refusal[] =
		"{\"id\":null,\"ok\":false,\"error\":{\"code\":\"limit\",\"text\":\"full\"}}";
	int fd = accept(listener, NULL, NULL);

	CU_ASSERT(send(fd, refusal, strlen(refusal), 0) > 0);
	close(fd);
}

static void check_refusal(int listener, const char *path, bool is_early)
{
	_cleanup_(client_record_free) struct client_record record = { 0 };
	_cleanup_(client_freep) struct client *client = NULL;
	json_auto_t *request = json_object();

	CU_ASSERT_EQUAL_FATAL(client_open(path, &client), 0);
	if (is_early)
		refuse_next(listener);
	CU_ASSERT_EQUAL(client_send(client, request), 0);
	if (!is_early)
		refuse_next(listener);
	CU_ASSERT_EQUAL(client_next(client, -1, &record), 0);
	CU_ASSERT(field_is(record.error, "code", "limit"));
}

static void test_refusal(void)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int listener = socket(AF_UNIX, SOCK_SEQPACKET, 0);
	char folder[] = "/tmp/refusal.XXXXXX";

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(folder));
	snprintf(address.sun_path, sizeof(address.sun_path), "%s/socket", folder);
	CU_ASSERT_FATAL(bind(listener, (struct sockaddr *)&address, sizeof(address)) == 0);
	CU_ASSERT_FATAL(listen(listener, 1) == 0);
	check_refusal(listener, address.sun_path, true);
	check_refusal(listener, address.sun_path, false);
	close(listener);
	unlink(address.sun_path);
	rmdir(folder);
}

UNIT_MAIN("api/refusal", { "refusal", test_refusal })
