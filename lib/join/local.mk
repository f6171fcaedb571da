# SPDX-License-Identifier: GPL-2.0-or-later
# join: what a machine needs to be one of the cluster, as text; pure. Uses base.
#
# To add a source file: one line below for NAME.c and one for NAME.h, both as %D%/NAME.
# To add its test: unit_tests += tests/unit/join/test_NAME  (source beside it; links everything).
# Anything else that belongs into the tarball (README.md, data): EXTRA_DIST.

noinst_LIBRARIES += %D%/libjoin.a
%C%_libjoin_a_SOURCES = \
	%D%/admit.c \
	%D%/admit.h \
	%D%/corosync_conf.c \
	%D%/corosync_conf.h \
	%D%/corosync_conf_read.c \
	%D%/corosync_conf_read.h \
	%D%/pki.c \
	%D%/pki.h \
	%D%/token.c \
	%D%/token.h
unit_tests += \
	tests/unit/join/test_admit \
	tests/unit/join/test_corosync_conf \
	tests/unit/join/test_corosync_conf_read \
	tests/unit/join/test_token
EXTRA_DIST += %D%/README.md
