/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/screen/line.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"

#define PKI "/etc/pki/"

enum { STEP_MS = 10000, DEAD_MS = 20000, PROBE_S = 5, RECORD_MAX = 4096 };

static ssize_t as_system_call(ssize_t n)
{
	if (n < 0)
		errno = n == GNUTLS_E_AGAIN || n == GNUTLS_E_INTERRUPTED ? EAGAIN : EIO;
	return n < 0 ? -1 : n;
}

static ssize_t line_read(void *session, void *data, size_t size)
{
	return as_system_call(gnutls_record_recv(session, data, size));
}

static ssize_t line_write(void *session, const void *data, size_t size)
{
	return as_system_call(gnutls_record_send(session, data, size));
}

/* Keys must not wait for more to send, and a node that loses power closes nothing. */
static void tune(int fd)
{
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){ 1 }, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){ PROBE_S }, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){ PROBE_S }, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){ DEAD_MS }, sizeof(int));
}

/* address: of the node that is called; NULL: we are. */
static const char *shake_hands(struct screen_line *line, int fd, const char *address)
{
	int r;

	line->end.in = line->end.out = fd;
	if (gnutls_certificate_allocate_credentials(&line->credentials) < 0 ||
	    gnutls_certificate_set_x509_trust_file(line->credentials, SCREEN_CA,
						   GNUTLS_X509_FMT_PEM) <= 0 ||
	    gnutls_certificate_set_x509_key_file(
		    line->credentials,
		    address ? PKI "libvirt/clientcert.pem" : PKI "libvirt/servercert.pem",
		    address ? PKI "libvirt/private/clientkey.pem"
			    : PKI "libvirt/private/serverkey.pem", GNUTLS_X509_FMT_PEM) < 0)
		return "the libvirt certificates are missing on this node, see clusterd(8)";
	r = gnutls_init(&line->session,
			(address ? GNUTLS_CLIENT : GNUTLS_SERVER) | GNUTLS_NO_SIGNAL);
	if (r == 0)
		r = gnutls_priority_set_direct(line->session, "NORMAL:-VERS-ALL:+VERS-TLS1.3",
					       NULL);
	if (r == 0)
		r = gnutls_credentials_set(line->session, GNUTLS_CRD_CERTIFICATE,
					   line->credentials);
	if (r < 0)
		return gnutls_strerror(r);
	if (!address)
		gnutls_certificate_server_set_request(line->session, GNUTLS_CERT_REQUIRE);
	gnutls_session_set_verify_cert(line->session, address, 0);
	gnutls_handshake_set_timeout(line->session, STEP_MS);
	gnutls_transport_set_int(line->session, fd);
	line->end = (struct stream_end){ fd, fd, line_read, line_write, line->session };
	r = gnutls_handshake(line->session);
	return r < 0 ? gnutls_strerror(r) : NULL;
}

const char *screen_line_accept(struct screen_line *line, int fd)
{
	tune(fd);
	return shake_hands(line, fd, NULL);
}

const char *screen_line_call(struct screen_line *line, const char *address)
{
	const struct timeval limit = { .tv_sec = STEP_MS / 1000 };
	struct addrinfo *all;
	char port[8];
	int fd = -1, r;

	snprintf(port, sizeof(port), "%d", SCREEN_PORT);
	r = getaddrinfo(address, port, &(struct addrinfo){ .ai_socktype = SOCK_STREAM }, &all);
	if (r != 0)
		return gai_strerror(r);
	for (const struct addrinfo *at = all; at && fd < 0; at = at->ai_next) {
		fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
		tune(fd);
		setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
		if (connect(fd, at->ai_addr, at->ai_addrlen) < 0) {
			r = errno == EINPROGRESS ? ETIMEDOUT : errno;
			close(fd);
			fd = -1;
		}
	}
	freeaddrinfo(all);
	return fd < 0 ? strerror(r) : shake_hands(line, fd, address);
}

void screen_line_close(struct screen_line *line)
{
	if (line->session)
		gnutls_deinit(line->session);
	if (line->credentials) {
		gnutls_certificate_free_credentials(line->credentials);
		close(line->end.in);
	}
}

bool screen_line_is_from(const struct screen_line *line, const char *host)
{
	unsigned status;

	return *host && gnutls_certificate_verify_peers3(line->session, host, &status) == 0 &&
	       status == 0;
}

bool screen_line_send(struct screen_line *line, const json_t *json)
{
	char record[RECORD_MAX];
	size_t size = json_dumpb(json, record, sizeof(record), JSON_COMPACT);

	return size <= sizeof(record) && line_write(line->session, record, size) == (ssize_t)size;
}

json_t *screen_line_receive(struct screen_line *line)
{
	char record[RECORD_MAX];
	ssize_t n;

	gnutls_record_set_timeout(line->session, STEP_MS);
	n = line_read(line->session, record, sizeof(record));
	gnutls_record_set_timeout(line->session, 0);
	return n > 0 ? json_loadb(record, (size_t)n, 0, NULL) : NULL;
}
