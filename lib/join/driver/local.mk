# SPDX-License-Identifier: GPL-2.0-or-later
# lib/join/driver: what join has to do with the world: files, certificates, the connection by which a
# machine joins. Uses join, wire, base and GnuTLS.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/join/driver/test_NAME  (source beside it; links everything).

noinst_LIBRARIES += %D%/libjoindriver.a
%C%_libjoindriver_a_SOURCES = \
	%D%/certificate.c \
	%D%/certificate.h \
	%D%/files.c \
	%D%/files.h \
	%D%/tls.c \
	%D%/tls.h
unit_tests += \
	tests/unit/join/driver/test_certificate \
	tests/unit/join/driver/test_files \
	tests/unit/join/driver/test_tls
