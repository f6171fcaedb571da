# SPDX-License-Identifier: GPL-2.0-or-later
# wire: schema and frame codec, everything that crosses a process boundary. Uses base.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/wire/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libwire.a
%C%_libwire_a_SOURCES = \
	%D%/command.c \
	%D%/command.h \
	%D%/frame.c \
	%D%/frame.h \
	%D%/json.c \
	%D%/json.h \
	%D%/json_field.h \
	%D%/json_parse.c \
	%D%/json_text.c \
	%D%/json_text.h \
	%D%/limits.c \
	%D%/key_search.h \
	%D%/grantee.h \
	%D%/limits.h \
	%D%/deadline.h \
	%D%/message.c \
	%D%/message.h \
	%D%/protocol.c \
	%D%/soak.h \
	%D%/strain.h \
	%D%/utf8.c \
	%D%/utf8.h \
	%D%/vm_action.c \
	%D%/vm_action.h

EXTRA_DIST += %D%/README.md

unit_tests += \
	tests/unit/wire/test_limits \
	tests/unit/wire/test_command \
	tests/unit/wire/test_frame \
	tests/unit/wire/test_json

# The schema, compiled. Generated code is not held to our warnings, hence a library of its own; it
# is made anew by everyone who builds and not part of the tarball. Include it as
# "wire/schema.pb-c.h".
noinst_LIBRARIES += %D%/libschema.a
nodist_%C%_libschema_a_SOURCES = %D%/schema.pb-c.c %D%/schema.pb-c.h
%C%_libschema_a_CFLAGS = $(AM_CFLAGS) -w
EXTRA_DIST += %D%/schema.proto
BUILT_SOURCES += %D%/schema.pb-c.h
CLEANFILES += %D%/schema.pb-c.c %D%/schema.pb-c.h

# A build directory of an older version may have the header in wire/, where it would be found first.
%D%/schema.pb-c.c: %D%/schema.proto
	$(AM_V_GEN)rm -f wire/schema.pb-c.h && $(MKDIR_P) %D% && \
		$(PROTOC_C) --proto_path=$(srcdir)/lib --c_out=lib $(srcdir)/%D%/schema.proto

# One run makes both; the recipe only brings back a header somebody removed alone.
%D%/schema.pb-c.h: %D%/schema.pb-c.c
	@test -f $@ || { rm -f %D%/schema.pb-c.c; $(MAKE) $(AM_MAKEFLAGS) %D%/schema.pb-c.c; }
