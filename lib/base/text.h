/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Names, sizes and durations as text.
 *
 * Parsers take the whole string or nothing: no blanks, no signs, no leading zeros. They return
 * -EINVAL for a wrong form and -ERANGE for a value that is too large or outside of the limits, and
 * leave *ret alone then. A size or a duration needs its unit, because "timeout=5" has been misread
 * too often. The output of text_format_... is rounded and for people; do not parse it.
 */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A name of 1 to max characters [A-Za-z0-9._-], the first one a letter or a digit. */
bool text_valid_name(const char *s, size_t max);

/*
 * An IPv4 address, an IPv6 address, or a host name of letters, digits, '-' and dots (RFC 1123).
 * Digits and dots alone are an IPv4 address or nothing: no resolver takes them for a name.
 */
bool text_valid_address(const char *s);

/*
 * Why other machines cannot reach one machine by this valid address: "a loopback address",
 * "a multicast address", …; NULL if they can. An IPv4 address may be written as IPv6
 * (::ffff:10.0.0.1).
 */
const char *text_address_flaw(const char *s);
bool text_is_loopback(const char *s);

/* Whether two valid addresses are one, however they are written. */
bool text_same_address(const char *a, const char *b);

/*
 * Whether it is a network, "10.9.0.0/24" or "fd00:9::/64": an IP address and how many of its bits,
 * 1 or more, all in the network have in common. The other bits may be anything.
 */
bool text_valid_network(const char *s);
/* Whether an address, or the name of a host (never), is in a valid network. */
bool text_in_network(const char *address, const char *network);

/* Digits only; min and max included. */
int text_parse_uint(const char *s, uint64_t min, uint64_t max, uint64_t *ret);

/*
 * "512M", "20G": a number and K, M, G or T, which are powers of 1024; also written "20GiB". "0"
 * needs no unit.
 */
int text_parse_size(const char *s, uint64_t *ret_bytes);

/* The same in MiB; -EINVAL for what is not whole MiB. */
int text_parse_mib(const char *s, uint64_t *ret_mib);

/* "500ms", "30s", "10m", "2h", "1d". "0" needs no unit. */
int text_parse_duration(const char *s, uint64_t *ret_ms);

/* "yes" or "no". */
int text_parse_bool(const char *s, bool *ret);

/* The n strings with separator between them, for the caller to free. */
char *text_join(const char *const *items, size_t n, const char *separator);

/* Copies s into an array of size bytes, whole or, with -ENAMETOOLONG, not at all. */
int text_copy(char *to, size_t size, const char *s);

/*
 * "850 ms", "2.5 s", "3 min 20 s", "2 h 5 min", "3 d 4 h"; "512 MiB", "1.5 GiB"; "900 B",
 * "112 KiB". Returns out.
 */
enum { TEXT_QUANTITY_SIZE = 32 };
char *text_format_ms(char out[TEXT_QUANTITY_SIZE], uint64_t ms);
char *text_format_mib(char out[TEXT_QUANTITY_SIZE], uint64_t mib);
char *text_format_bytes(char out[TEXT_QUANTITY_SIZE], uint64_t bytes);

/* prefixes ends with NULL. */
bool text_begins_with_any(const char *text, const char *const *prefixes);

/* Whether a list with commas, such as "vda,vdb", has that word. */
bool text_list_has(const char *list, const char *word);
/* The same for words with a space between them. */
bool text_words_have(const char *words, const char *word);

#endif
