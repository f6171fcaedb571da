/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/channel_speed.h"

#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <gnutls/gnutls.h>

#include "process/clock.h"

enum {
	HEADER = 8,
	PAGE = 4096,
	BATCH_PAGES = 8, /* these fit into the socket, so one thread can be both ends */
	ROUND_BYTES = 1 << 20,
	ROUNDS = 3,
	HANDSHAKE_TURNS = 16,
	KEY_BYTES = 16,
};

struct channel_end {
	int fd;
	gnutls_session_t session; /* NULL: plain text */
	uint64_t spent_ns;
};

/* Only zeros are sent, within this process, so the key is no secret. */
static unsigned char zeros[PAGE * BATCH_PAGES];

static int give_key(gnutls_session_t session, const char *user, gnutls_datum_t *ret)
{
	*ret = (gnutls_datum_t){ gnutls_malloc(KEY_BYTES), KEY_BYTES };
	if (!ret->data)
		return -1;
	memset(ret->data, 0, KEY_BYTES);
	return 0;
}

/* The version and the cipher are those of a migration (migrate/tls_policy.h). */
static bool open_session(struct channel_end *end, unsigned role, void *credentials)
{
	static const char priorities[] = "NORMAL:-VERS-ALL:+VERS-TLS1.2:-KX-ALL:+PSK";

	if (gnutls_init(&end->session, role | GNUTLS_NONBLOCK) < 0)
		return false;
	gnutls_transport_set_int(end->session, end->fd);
	return gnutls_priority_set_direct(end->session, priorities, NULL) == 0 &&
	       gnutls_credentials_set(end->session, GNUTLS_CRD_PSK, credentials) == 0;
}

static bool shake_hands(gnutls_session_t client, gnutls_session_t server)
{
	int of_client = GNUTLS_E_AGAIN, of_server = GNUTLS_E_AGAIN;

	for (int turn = 0; turn < HANDSHAKE_TURNS; turn++) {
		of_client = of_client == GNUTLS_E_AGAIN ? gnutls_handshake(client) : of_client;
		of_server = of_server == GNUTLS_E_AGAIN ? gnutls_handshake(server) : of_server;
	}
	return of_client == 0 && of_server == 0;
}

/* In plain text, QEMU hands many pages to the kernel in one call. */
static bool send_batch(struct channel_end *end)
{
	bool is_sent = end->session || write(end->fd, zeros, sizeof(zeros)) == sizeof(zeros);

	for (int i = 0; end->session && is_sent && i < BATCH_PAGES; i++)
		is_sent = gnutls_record_send(end->session, zeros, HEADER) == HEADER &&
			  gnutls_record_send(end->session, zeros, PAGE) == PAGE;
	return is_sent;
}

static bool receive_batch(struct channel_end *end, unsigned char *memory)
{
	unsigned char buffer[sizeof(zeros)];
	bool has_come = end->session || read(end->fd, buffer, sizeof(buffer)) == sizeof(buffer);

	for (size_t i = 0; end->session && has_come && i < BATCH_PAGES; i++)
		has_come = gnutls_record_recv(end->session, buffer, HEADER) == HEADER &&
			   gnutls_record_recv(end->session, buffer + i * PAGE, PAGE) == PAGE;
	if (has_come)
		memcpy(memory, buffer, sizeof(buffer));
	return has_come;
}

/* In Mbit/s; 0: it has failed. */
static uint64_t run_round(struct channel_end *from, struct channel_end *to)
{
	unsigned char *memory =
		mmap(NULL, ROUND_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	bool works = memory != MAP_FAILED;

	from->spent_ns = to->spent_ns = 1;
	for (size_t at = 0; works && at < ROUND_BYTES; at += sizeof(zeros)) {
		uint64_t begun_ns = clock_thread_ns(), sent_ns;

		works = send_batch(from);
		sent_ns = clock_thread_ns();
		works = works && receive_batch(to, memory + at);
		from->spent_ns += sent_ns - begun_ns;
		to->spent_ns += clock_thread_ns() - sent_ns;
	}
	if (memory != MAP_FAILED)
		munmap(memory, ROUND_BYTES);
	return works ? UINT64_C(8000) * ROUND_BYTES /
			       (from->spent_ns > to->spent_ns ? from->spent_ns : to->spent_ns)
		     : 0;
}

/* The best round is the one that interrupts and cold caches have disturbed least. */
static uint32_t best_of_rounds(struct channel_end *from, struct channel_end *to)
{
	uint64_t best = 0, unit = 1;

	for (int round = 0; round < ROUNDS; round++) {
		uint64_t mbit = run_round(from, to);

		best = mbit > best ? mbit : best;
	}
	while (best / unit >= 100)
		unit *= 10;
	return best < UINT32_MAX ? (uint32_t)(best / unit * unit) : 0;
}

static uint32_t measure_encrypted(struct channel_end *from, struct channel_end *to)
{
	const gnutls_datum_t key = { zeros, KEY_BYTES };
	gnutls_psk_client_credentials_t client = NULL;
	gnutls_psk_server_credentials_t server = NULL;
	uint32_t mbit = 0;

	if (gnutls_psk_allocate_client_credentials(&client) == 0 &&
	    gnutls_psk_allocate_server_credentials(&server) == 0 &&
	    gnutls_psk_set_client_credentials(client, "self", &key, GNUTLS_PSK_KEY_RAW) == 0) {
		gnutls_psk_set_server_credentials_function(server, give_key);
		if (open_session(from, GNUTLS_CLIENT, client) &&
		    open_session(to, GNUTLS_SERVER, server) &&
		    shake_hands(from->session, to->session))
			mbit = best_of_rounds(from, to);
	}
	gnutls_deinit(from->session);
	gnutls_deinit(to->session);
	if (client)
		gnutls_psk_free_client_credentials(client);
	if (server)
		gnutls_psk_free_server_credentials(server);
	return mbit;
}

uint32_t channel_speed_measure(bool encrypts)
{
	struct channel_end from = { 0 }, to = { 0 };
	uint32_t mbit;
	int fds[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) < 0)
		return 0;
	from.fd = fds[0];
	to.fd = fds[1];
	mbit = encrypts ? measure_encrypted(&from, &to) : best_of_rounds(&from, &to);
	close(from.fd);
	close(to.fd);
	return mbit;
}
