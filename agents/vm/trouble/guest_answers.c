/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/trouble/guest_answers.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "base/mem.h"
#include "wire/message.h"
#include "wire/utf8.h"

static const char *answer_text(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text ? text : "";
}

/* U+200E, U+200F, U+2028 to U+202E and U+2066 to U+2069 would reorder or break a line. */
static void blank_direction_marks(char *text)
{
	for (char *at = strchr(text, '\xe2'); at; at = strchr(at + 1, '\xe2')) {
		unsigned second = (unsigned char)at[1], third = (unsigned char)at[2];

		if ((second == 0x80 &&
		     (third == 0x8e || third == 0x8f || (third >= 0xa8 && third <= 0xae))) ||
		    (second == 0x81 && third >= 0xa6 && third <= 0xa9))
			memset(at, ' ', 3);
	}
}

static void take_guest_text(char **field, const json_t *object, const char *name)
{
	const char *whole = answer_text(object, name);
	_cleanup_(freep) char *text = mem_strndup(whole, wire_text_fit(whole, GUEST_TEXT_MAX));

	wire_text_line(text);
	blank_direction_marks(text);
	wire_set(field, text);
}

static uint64_t answer_mib(const json_t *object, const char *name)
{
	json_int_t bytes = json_integer_value(json_object_get(object, name));

	return bytes > 0 ? (uint64_t)bytes >> 20 : 0;
}

static void read_os(const json_t *os, Wire__GuestFacts *facts)
{
	take_guest_text(&facts->os, os, *answer_text(os, "pretty-name") ? "pretty-name" : "name");
	take_guest_text(&facts->kernel, os, "kernel-release");
}

static void read_host_name(const json_t *host, Wire__GuestFacts *facts)
{
	take_guest_text(&facts->host_name, host, "host-name");
}

/* The bits of an address by which others may reach the guest, and its usual form; else 0. */
static unsigned reachable_address(const char *text, char ret_text[INET6_ADDRSTRLEN])
{
	struct in6_addr six;
	uint8_t four[4];

	if (inet_pton(AF_INET, text, four) == 1) {
		inet_ntop(AF_INET, four, ret_text, INET6_ADDRSTRLEN);
		return four[0] == 127 || (four[0] == 169 && four[1] == 254) ? 0 : 32;
	}
	if (inet_pton(AF_INET6, text, &six) != 1 || IN6_IS_ADDR_LOOPBACK(&six) ||
	    IN6_IS_ADDR_LINKLOCAL(&six))
		return 0;
	inet_ntop(AF_INET6, &six, ret_text, INET6_ADDRSTRLEN);
	return 128;
}

static void read_address(const json_t *card, const json_t *told, Wire__GuestFacts *facts)
{
	json_int_t prefix = json_integer_value(json_object_get(told, "prefix"));
	char text[INET6_ADDRSTRLEN];
	unsigned bits = reachable_address(answer_text(told, "ip-address"), text);
	Wire__GuestFacts__Address *address;

	if (!bits)
		return;
	if (facts->n_addresses == GUEST_LIST_MAX) {
		facts->cut = true;
		return;
	}
	address = wire_new(&wire__guest_facts__address__descriptor);
	take_guest_text(&address->interface, card, "name");
	take_guest_text(&address->mac, card, "hardware-address");
	wire_set(&address->address, text);
	address->prefix = prefix >= 0 && prefix <= bits ? (uint32_t)prefix : bits;
	facts->addresses[facts->n_addresses++] = address;
}

static void read_addresses(const json_t *cards, Wire__GuestFacts *facts)
{
	const json_t *card, *told;
	size_t i, k;

	facts->addresses = mem_new_array(Wire__GuestFacts__Address *, GUEST_LIST_MAX);
	json_array_foreach(cards, i, card)
		json_array_foreach(json_object_get(card, "ip-addresses"), k, told)
			read_address(card, told, facts);
}

static void read_file_systems(const json_t *list, Wire__GuestFacts *facts)
{
	const json_t *told;
	size_t i;

	facts->file_systems = mem_new_array(Wire__GuestFacts__FileSystem *, GUEST_LIST_MAX);
	json_array_foreach(list, i, told) {
		Wire__GuestFacts__FileSystem *one;

		if (!*answer_text(told, "mountpoint"))
			continue;
		if (facts->n_file_systems == GUEST_LIST_MAX) {
			facts->cut = true;
			return;
		}
		one = wire_new(&wire__guest_facts__file_system__descriptor);
		take_guest_text(&one->mount, told, "mountpoint");
		take_guest_text(&one->type, told, "type");
		one->size_mib = answer_mib(told, "total-bytes");
		one->used_mib = answer_mib(told, "used-bytes");
		facts->file_systems[facts->n_file_systems++] = one;
	}
}

static const struct {
	const char *text;
	void (*read)(const json_t *returned, Wire__GuestFacts *facts);
} guest_questions[GUEST_QUESTIONS] = {
	[GUEST_ASK_OS] = { "{\"execute\":\"guest-get-osinfo\"}", read_os },
	[GUEST_ASK_HOST_NAME] = { "{\"execute\":\"guest-get-host-name\"}", read_host_name },
	[GUEST_ASK_ADDRESSES] = { "{\"execute\":\"guest-network-get-interfaces\"}",
				  read_addresses },
	[GUEST_ASK_FILE_SYSTEMS] = { "{\"execute\":\"guest-get-fsinfo\"}", read_file_systems },
};

const char *guest_question_text(enum guest_question question)
{
	return guest_questions[question].text;
}

void guest_answer_read(enum guest_question question, const char *answer, Wire__GuestFacts *facts)
{
	json_t *json;

	if (strnlen(answer, GUEST_ANSWER_MAX + 1) > GUEST_ANSWER_MAX) {
		facts->cut = true;
		return;
	}
	json = json_loads(answer, 0, NULL);
	guest_questions[question].read(json_object_get(json, "return"), facts);
	json_decref(json);
}
