# SPDX-License-Identifier: GPL-2.0-or-later
# tests: everything make check runs.
#
# A unit test is one file tests/unit/FOLDER/test_NAME.c, named by one line `unit_tests += ...` in
# the local.mk of the folder it tests. It ends with UNIT_MAIN (tests/unit/unit.h) and links all of
# our libraries, so nothing else is needed; one that wants something special sets its own _SOURCES
# and _LDADD.

check_LIBRARIES += %D%/unit/libunit.a
%C%_unit_libunit_a_SOURCES = \
	%D%/unit/apply_fixture.c \
	%D%/unit/apply_fixture.h \
	%D%/unit/store_dir.c \
	%D%/unit/store_dir.h \
	%D%/unit/disk_user.c \
	%D%/unit/disk_user.h \
	%D%/unit/planner_text.c \
	%D%/unit/planner_text.h \
	%D%/unit/fake_lun.c \
	%D%/unit/fake_lun.h \
	%D%/unit/planner_random.c \
	%D%/unit/planner_random.h \
	%D%/unit/said.c \
	%D%/unit/said.h \
	%D%/unit/migrate/libvirt/fake_qemu.h \
	%D%/unit/volume_fixture.c \
	%D%/unit/volume_fixture.h \
	%D%/unit/control_fixture.c \
	%D%/unit/control_fixture.h \
	%D%/unit/fake_daemon.c \
	%D%/unit/fake_daemon.h \
	%D%/unit/trace_expect.h \
	%D%/unit/tgtd.c \
	%D%/unit/tgtd.h \
	%D%/unit/fake_root.c \
	%D%/unit/fake_root.h \
	%D%/unit/unit.c \
	%D%/unit/unit.h

check_PROGRAMS = $(unit_tests)
LDADD = %D%/unit/libunit.a clusterd/libclusterd.a clusterd/core/libcore.a validate/probe/libprobe.a \
	frontends/shell/libshell.a \
	clusterctl/libclusterctl.a lib/join/driver/libjoindriver.a agents/libagents.a frontends/screen/libscreen.a lib/api/libapi.a \
	migrate/libvirt/libmigratelibvirt.a csv/driver/libcsvdriver.a csv/storage/libstorage.a \
	backup/peer/libpeer.a backup/libbackup.a lib/process/libprocess.a \
	lib/image/libimage.a lib/file/libfile.a $(PURE_LIBS) $(COMMON_LIBS) \
	$(DAEMON_EXT) $(AGENT_EXT) $(CTL_EXT) $(CUNIT_LIBS)

checkers += %D%/daemon/check-daemon %D%/golden/check-golden %D%/lab/check-words \
	%D%/lab/check-administered %D%/lab/check-sets %D%/tools/test-check %D%/tools/test-checkers \
	%D%/tools/test-patient %D%/tools/test-reach
# The simulator takes longest, and so begins first.
TESTS = %D%/sim/check-sim $(unit_tests) $(checkers)
dist_check_SCRIPTS += $(checkers)
AM_TESTS_ENVIRONMENT = \
	CC='$(CC)'; export CC; \
	CHECK_CPPFLAGS='$(DEFS) $(INCLUDES_CPPFLAGS)'; export CHECK_CPPFLAGS; \
	CHECK_LDFLAGS='$(HARDEN_LDFLAGS)'; export CHECK_LDFLAGS; \
	CHECK_PROGRAMS='$(bin_PROGRAMS) $(sbin_PROGRAMS) $(pkglibexec_PROGRAMS)'; \
	export CHECK_PROGRAMS;

# The world of the trace tests: a cluster of cores in one process.
check_LIBRARIES += %D%/trace/libtrace.a
%C%_trace_libtrace_a_SOURCES = \
	%D%/trace/age.c \
	%D%/trace/age.h \
	%D%/trace/build.c \
	%D%/trace/build.h \
	%D%/trace/disk.c \
	%D%/trace/disk.h \
	%D%/trace/host.c \
	%D%/trace/host.h \
	%D%/trace/copies.c \
	%D%/trace/copies.h \
	%D%/trace/drawn_cluster.c \
	%D%/trace/drawn_cluster.h \
	%D%/trace/drawn_remedy.c \
	%D%/trace/drawn_remedy.h \
	%D%/trace/backups.c \
	%D%/trace/backups.h \
	%D%/trace/peers.c \
	%D%/trace/peers.h \
	%D%/trace/images.c \
	%D%/trace/images.h \
	%D%/trace/eager_core.c \
	%D%/trace/eager_core.h \
	%D%/trace/world.c \
	%D%/trace/world.h \
	%D%/trace/world_ask.c \
	%D%/trace/world_beats.c \
	%D%/trace/world_begin.c \
	%D%/trace/world_check.c \
	%D%/trace/world_faults.c \
	%D%/trace/world_private.h \
	%D%/trace/world_probe.c \
	%D%/trace/world_ring.c \
	%D%/trace/world_volume.c

# Talks to one agent by hand; see tests/agents.
noinst_PROGRAMS += %D%/agents/agentctl
%C%_agents_agentctl_SOURCES = %D%/agents/agentctl.c
%C%_agents_agentctl_LDADD = $(COMMON_LIBS) $(COMMON_EXT) $(JANSSON_LIBS)

# Makes the store of a node of the lab ten years old; see its head.
noinst_PROGRAMS += %D%/agents/age_store
%C%_agents_age_store_SOURCES = %D%/agents/age_store.c %D%/trace/age.c
%C%_agents_age_store_LDADD = clusterd/libclusterd.a clusterd/core/libcore.a lib/process/libprocess.a \
	lib/file/libfile.a \
	$(PURE_LIBS) $(COMMON_LIBS) $(DAEMON_EXT)

# Calls a volume driver by hand, on a node of the lab; see its head.
noinst_PROGRAMS += %D%/agents/volumectl
%C%_agents_volumectl_SOURCES = %D%/agents/volumectl.c
%C%_agents_volumectl_LDADD = csv/driver/libcsvdriver.a csv/storage/libstorage.a lib/process/libprocess.a \
	lib/file/libfile.a \
	csv/libcsv.a lib/messages/libmessages.a lib/base/libbase.a $(AGENT_EXT)

# The simulator of the replicated log: many seeds, each a small cluster under faults.
check_LIBRARIES += %D%/sim/libsim.a
%C%_sim_libsim_a_SOURCES = \
	%D%/sim/model/disk.c \
	%D%/sim/model/disk.h \
	%D%/sim/model/cpg_model.c \
	%D%/sim/model/cpg_model.h \
	%D%/sim/log_invariants.c \
	%D%/sim/log_invariants.h \
	%D%/sim/one_replica.c \
	%D%/sim/one_replica.h \
	%D%/sim/rng.h \
	%D%/sim/replica_cluster.c \
	%D%/sim/replica_cluster.h \
	%D%/sim/toy.c \
	%D%/sim/toy.h
check_LIBRARIES += %D%/sim/libworld.a
%C%_sim_libworld_a_SOURCES = \
	%D%/sim/model/admin.c \
	%D%/sim/model/admin_balance.c \
	%D%/sim/model/admin_unmanaged.c \
	%D%/sim/model/admin_node.c \
	%D%/sim/model/admin_private.h \
	%D%/sim/model/admin_version.c \
	%D%/sim/model/selffence_model.c \
	%D%/sim/model/bmc.c \
	%D%/sim/model/bmc.h \
	%D%/sim/fault.c \
	%D%/sim/fault.h \
	%D%/sim/model/host.c \
	%D%/sim/model/host.h \
	%D%/sim/model/host_agent.c \
	%D%/sim/model/host_load.c \
	%D%/sim/model/host_move.c \
	%D%/sim/model/host_postcopy.c \
	%D%/sim/model/host_power.c \
	%D%/sim/model/host_private.h \
	%D%/sim/model/lun.c \
	%D%/sim/model/machine.c \
	%D%/sim/model/machine_memory.c \
	%D%/sim/model/storage_backend.c \
	%D%/sim/model/storage_backend.h \
	%D%/sim/model/net.c \
	%D%/sim/scenario.c \
	%D%/sim/scenario.h \
	%D%/sim/model/probe.c \
	%D%/sim/model/processor.c \
	%D%/sim/model/processor.h \
	%D%/sim/queue.c \
	%D%/sim/queue.h \
	%D%/sim/model/ring.c \
	%D%/sim/shrink.c \
	%D%/sim/invariants.c \
	%D%/sim/invariants.h \
	%D%/sim/invariants_balance.c \
	%D%/sim/invariants_two_node.c \
	%D%/sim/invariants_requests.c \
	%D%/sim/invariants_disks.c \
	%D%/sim/invariants_guests.c \
	%D%/sim/invariants_damage.c \
	%D%/sim/invariants_private.h \
	%D%/sim/invariants_records.c \
	%D%/sim/version.c \
	%D%/sim/version.h \
	%D%/sim/world.c \
	%D%/sim/world.h \
	%D%/sim/uuid_map.h \
	%D%/sim/world_begin.c \
	%D%/sim/world_faults.c \
	%D%/sim/world_heal.c \
	%D%/sim/world_private.h \
	%D%/sim/world_migration_faults.c
check_PROGRAMS += %D%/sim/sim
%C%_sim_sim_SOURCES = %D%/sim/model/storage_backend_sqlite.c %D%/sim/sim.c %D%/sim/version_next.c
%C%_sim_sim_LDFLAGS = $(AM_LDFLAGS) $(fault_wraps)
%C%_sim_sim_LDADD = %D%/sim/libworld.a %D%/sim/libsim.a %D%/fault/libfault.a \
	%D%/next/libbuild.a %D%/next/next.o $(DAEMON_LIBS) $(DAEMON_EXT)
check_PROGRAMS += %D%/sim/large
%C%_sim_large_SOURCES = %D%/sim/large.c
%C%_sim_large_LDADD = %D%/sim/libworld.a %D%/sim/libsim.a clusterd/core/libcore.a $(PURE_LIBS) \
	$(COMMON_LIBS) $(COMMON_EXT)
check_PROGRAMS += %D%/sim/repsim
%C%_sim_repsim_SOURCES = %D%/sim/repsim.c
%C%_sim_repsim_LDADD = %D%/sim/libsim.a clusterd/core/libcore.a $(PURE_LIBS) $(COMMON_LIBS) \
	$(COMMON_EXT)
TESTS += %D%/sim/repsim
dist_check_SCRIPTS += %D%/sim/check-sim
# tests/programs builds only what a test needs. The variable keeps Automake's own rule for the log.
sim_log = %D%/sim/check-sim.log
$(sim_log): %D%/sim/sim %D%/sim/large %D%/sim/repsim %D%/trace/libtrace.a %D%/unit/libunit.a
EXTRA_DIST += %D%/sim/README.md %D%/sim/mutants %D%/sim/campaign %D%/sim/departures %D%/regress

# What the load history costs; see tests/bench.
check_PROGRAMS += %D%/bench/history
%C%_bench_history_SOURCES = %D%/bench/history.c

# What the proof of networks costs a node; see tests/bench.
check_PROGRAMS += %D%/bench/probe
%C%_bench_probe_SOURCES = %D%/bench/probe.c

# What one core costs; see tests/bench.
check_PROGRAMS += %D%/bench/core
%C%_bench_core_SOURCES = %D%/bench/core.c
BENCH_LIBS = clusterd/core/libcore.a $(PURE_LIBS) $(COMMON_LIBS) $(COMMON_EXT)
check_PROGRAMS += %D%/bench/day
%C%_bench_day_SOURCES = %D%/bench/day.c %D%/bench/day.h %D%/bench/day_rules.c \
	%D%/bench/fleet.c %D%/bench/fleet.h %D%/bench/traces.c %D%/bench/traces.h
%C%_bench_day_LDADD = $(BENCH_LIBS) -lm
check_PROGRAMS += %D%/bench/decide
%C%_bench_decide_SOURCES = %D%/bench/decide.c %D%/bench/fleet.c %D%/bench/traces.c
%C%_bench_decide_LDADD = $(BENCH_LIBS)
check_PROGRAMS += %D%/bench/floor
%C%_bench_floor_SOURCES = %D%/bench/floor.c
%C%_bench_floor_LDADD = $(CPG_LIBS)
EXTRA_DIST += %D%/models/README.md %D%/models/run %D%/models/two_node.pml
EXTRA_DIST += %D%/models/disk_witness.pml

# The store on a disk that fails and lies. What the store asks of the system is taken to the crashfs.
check_LIBRARIES += %D%/fault/libfault.a
%C%_fault_libfault_a_SOURCES = \
	%D%/fault/crashfs.c \
	%D%/fault/crashfs.h \
	%D%/fault/crashfs_private.h \
	%D%/fault/crashfs_vfs.c \
	%D%/fault/crashfs_wrap.c \
	%D%/fault/store_workload.c \
	%D%/fault/store_workload.h \
	%D%/fault/fail_allocation.c \
	%D%/fault/fail_allocation.h
fault_wraps = -Wl,--wrap=open,--wrap=close,--wrap=fsync,--wrap=fchmod,--wrap=posix_fallocate \
	-Wl,--wrap=unlink,--wrap=rename,--wrap=pthread_create,--wrap=pthread_cond_wait \
	-Wl,--wrap=pthread_cond_timedwait,--wrap=getrandom
check_PROGRAMS += %D%/fault/powercut
%C%_fault_powercut_SOURCES = %D%/fault/powercut.c
%C%_fault_powercut_LDFLAGS = $(AM_LDFLAGS) $(fault_wraps)
%C%_fault_powercut_LDADD = %D%/fault/libfault.a %D%/trace/libtrace.a $(DAEMON_LIBS) $(DAEMON_EXT)
TESTS += %D%/fault/powercut

# Memory that fails at every n, in a cluster of cores.
check_PROGRAMS += %D%/fault/fail_every
%C%_fault_fail_every_SOURCES = %D%/fault/fail_every.c
%C%_fault_fail_every_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=abort,--wrap=core_step,--wrap=apply_command \
	-Wl,--wrap=eager_core_differs
%C%_fault_fail_every_LDADD = %D%/fault/libfault.a %D%/trace/libtrace.a $(DAEMON_LIBS) $(DAEMON_EXT)
TESTS += %D%/fault/fail_every

# The same, and the disk, for all that is done with a store.
check_PROGRAMS += %D%/fault/fail_every_store
%C%_fault_fail_every_store_SOURCES = %D%/fault/fail_every_store.c
%C%_fault_fail_every_store_LDFLAGS = $(AM_LDFLAGS) $(fault_wraps) \
	-Wl,--wrap=abort,--wrap=runtime_random,--wrap=clock_wall_ms,--wrap=runtime_uuid
%C%_fault_fail_every_store_LDADD = %D%/fault/libfault.a %D%/trace/libtrace.a $(DAEMON_LIBS) \
	$(DAEMON_EXT)
TESTS += %D%/fault/fail_every_store

# Memory, for what reads something from outside.
check_PROGRAMS += %D%/fault/fail_every_parse
%C%_fault_fail_every_parse_SOURCES = %D%/fault/fail_every_parse.c
%C%_fault_fail_every_parse_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=abort,--wrap=getrandom,--wrap=runtime_uuid
%C%_fault_fail_every_parse_LDADD = %D%/fault/libfault.a $(LDADD)
TESTS += %D%/fault/fail_every_parse

EXTRA_DIST += %D%/fault/README.md %D%/fault/mutants

EXTRA_DIST += %D%/README.md %D%/golden %D%/lab %D%/package %D%/released
EXTRA_DIST += %D%/patient %D%/programs %D%/reach %D%/slow.txt
EXTRA_DIST += %D%/twin/released.c %D%/twin/released.h %D%/twin/run %D%/twin/twin.c %D%/twin/twin.mk
# The logs that these folders' checkers leave in the build directory do not belong into the tarball.
dist-hook:
	find $(distdir)/%D%/golden $(distdir)/%D%/lab \( -name '*.log' -o -name '*.trs' \) -delete
# Each by itself: of a folder, what was built there would be taken, too.
EXTRA_DIST += %D%/bench/README.md %D%/bench/benchlib.py %D%/bench/commit %D%/bench/load
EXTRA_DIST += %D%/bench/create
EXTRA_DIST += %D%/bench/failover %D%/bench/forecast %D%/bench/migrate %D%/bench/images.py %D%/bench/volume
EXTRA_DIST += %D%/bench/pauses.py
EXTRA_DIST += %D%/bench/recovery %D%/bench/overload %D%/bench/protect
EXTRA_DIST += %D%/bench/placement %D%/bench/clusters.py %D%/bench/peers.py
