# SPDX-License-Identifier: GPL-2.0-or-later
#
# The whole build. Every folder describes itself in its local.mk, included below; there is one make,
# one dependency graph. In a local.mk, %D% is the folder and %C% the same as part of a variable
# name. To add a source file, edit the local.mk of its folder and nothing else.

ACLOCAL_AMFLAGS = -I m4
AM_DEFAULT_SOURCE_EXT = .c
# q: two files of one name, in two folders, are two members. (make removes the old archive first.)
ARFLAGS = cq

# Sources include from the top of the tree, or from lib/: #include "base/buf.h".
INCLUDES_CPPFLAGS = -I$(top_srcdir) -I$(top_builddir) -I$(top_srcdir)/lib -I$(top_builddir)/lib \
	-D_GNU_SOURCE \
	$(CPG_CFLAGS) $(CFG_CFLAGS) $(CMAP_CFLAGS) $(QUORUM_CFLAGS) $(QB_CFLAGS) $(SQLITE3_CFLAGS) \
	$(PROTOBUFC_CFLAGS) $(JANSSON_CFLAGS) $(INIH_CFLAGS) $(SYSTEMD_CFLAGS) $(LIBVIRT_CFLAGS) \
	$(LIBXML_CFLAGS) $(GNUTLS_CFLAGS) $(ISCSI_CFLAGS) $(BLKID_CFLAGS) $(NBD_CFLAGS) $(MHD_CFLAGS) \
	$(ZLIB_CFLAGS) $(CUNIT_CFLAGS)
# Assertions stay on in every build: never NDEBUG.
AM_CPPFLAGS = $(INCLUDES_CPPFLAGS) $(PATHS_CPPFLAGS) $(HARDEN_CPPFLAGS) -UNDEBUG
AM_CFLAGS = $(WARN_CFLAGS) $(HARDEN_CFLAGS) $(SANITIZE_FLAGS)
# Debug symbols and core dumps are matched by the build ID, which not every GCC adds by itself.
AM_LDFLAGS = $(HARDEN_LDFLAGS) $(SANITIZE_FLAGS) -Wl,--as-needed -Wl,--build-id

PATHS_CPPFLAGS = \
	-DCLUSTERD_CONF_DIR=\"$(sysconfdir)/clusterd\" \
	-DCLUSTERD_STATE_DIR=\"$(localstatedir)/lib/clusterd\" \
	-DCLUSTERD_RUN_DIR=\"$(runstatedir)/clusterd\" \
	-DCLUSTERD_AGENT_DIR=\"$(pkglibexecdir)\"

# Our own libraries, each before those it uses. A program links the sets it may use and nothing
# more.
PURE_LIBS = validate/libvalidate.a migrate/libmigrate.a csv/libcsv.a lib/fence/libfence.a \
	lib/join/libjoin.a placement/libplacement.a
COMMON_LIBS = lib/conf/libconf.a lib/domain/libdomain.a lib/messages/libmessages.a lib/wire/libwire.a \
	lib/wire/libschema.a lib/base/libbase.a
DAEMON_LIBS = clusterd/libclusterd.a lib/api/libapi.a lib/process/libprocess.a \
	lib/file/libfile.a clusterd/core/libcore.a $(PURE_LIBS) $(COMMON_LIBS)
AGENT_LIBS = validate/probe/libprobe.a agents/libagents.a migrate/libvirt/libmigratelibvirt.a \
	csv/driver/libcsvdriver.a csv/storage/libstorage.a lib/process/libprocess.a \
	lib/image/libimage.a lib/file/libfile.a $(PURE_LIBS) $(COMMON_LIBS)
CTL_LIBS = clusterctl/libclusterctl.a frontends/screen/libscreen.a lib/api/libapi.a placement/libplacement.a \
	lib/join/driver/libjoindriver.a lib/join/libjoin.a validate/libvalidate.a backup/peer/libpeer.a \
	backup/libbackup.a lib/process/libprocess.a \
	lib/image/libimage.a lib/file/libfile.a $(COMMON_LIBS)

# The same for what the system gives.
COMMON_EXT = $(PROTOBUFC_LIBS) $(JANSSON_LIBS) $(LIBXML_LIBS)
DAEMON_EXT = $(CPG_LIBS) $(CFG_LIBS) $(CMAP_LIBS) $(QUORUM_LIBS) $(QB_LIBS) $(SQLITE3_LIBS) \
	$(INIH_LIBS) $(SYSTEMD_LIBS) $(GNUTLS_LIBS) $(COMMON_EXT) -lpthread
AGENT_EXT = $(LIBVIRT_LIBS) $(INIH_LIBS) $(CMAP_LIBS) $(QB_LIBS) $(ISCSI_LIBS) $(BLKID_LIBS) \
	$(ZLIB_LIBS) $(GNUTLS_LIBS) $(COMMON_EXT) -lpthread
CTL_EXT = $(INIH_LIBS) $(GNUTLS_LIBS) $(NBD_LIBS) $(ZLIB_LIBS) $(CPG_LIBS) $(CMAP_LIBS) \
	$(COMMON_EXT)

# The fragments add to these.
BUILT_SOURCES =
CLEANFILES =
DISTCLEANFILES =
EXTRA_DIST = autogen.sh CONTRIBUTING.md .clang-format .editorconfig m4/clusterd.m4
noinst_LIBRARIES =
noinst_PROGRAMS =
bin_PROGRAMS =
sbin_PROGRAMS =
pkglibexec_PROGRAMS =
check_LIBRARIES =
dist_check_SCRIPTS =
dist_doc_DATA = README.md
unit_tests =
checkers =

include lib/base/local.mk
include lib/messages/local.mk
include lib/wire/local.mk
include lib/conf/local.mk
include lib/domain/local.mk
include placement/local.mk
include migrate/local.mk
include lib/file/local.mk
include lib/image/local.mk
include lib/process/local.mk
include lib/api/local.mk
include backup/local.mk
include backup/peer/local.mk
include migrate/libvirt/local.mk
include csv/local.mk
include csv/storage/local.mk
include csv/driver/local.mk
include lib/fence/local.mk
include lib/join/local.mk
include lib/join/driver/local.mk
include validate/local.mk
include validate/probe/local.mk
include clusterd/core/local.mk
include clusterd/local.mk
include agents/local.mk
include clusterctl/local.mk
include backup/vault/local.mk
include agents/keys/local.mk
include agents/names/local.mk
include agents/notify/local.mk
include frontends/metrics/local.mk
include frontends/screen/local.mk
include frontends/gate/local.mk
include frontends/ansible/local.mk
include frontends/console/local.mk
include frontends/shell/local.mk
include sql/local.mk
include tests/next/local.mk
include tests/local.mk
include tests/fuzz/local.mk
include doc/local.mk
include tools/local.mk

# For editors: what each source would be compiled with.
compile_commands.json: Makefile
	$(AM_V_GEN)$(srcdir)/tools/compile-commands $(srcdir) '$(COMPILE)' >$@.tmp && mv $@.tmp $@
CLEANFILES += compile_commands.json
