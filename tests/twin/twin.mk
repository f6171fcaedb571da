# SPDX-License-Identifier: GPL-2.0-or-later
# Read after the Makefile of a build directory, by tests/twin/run, which sets RELEASED to the build
# directory of the released version: links the unit tests of the core with both versions.

twin_sources := $(dir $(lastword $(MAKEFILE_LIST)))
twin_able = $(patsubst tests/unit/clusterd/core/%,%,$(filter tests/unit/clusterd/core/%,$(unit_tests)))
# vm/test_apply_impossible changes records in memory only, which the released version then does not see.
twin_tests = $(filter-out vm/test_apply_impossible,$(twin_able))

.PHONY: twin-list
twin-list:
	@printf '%s\n' $(twin_tests)

# One object, of all that apply needs there. Only the functions of released.c can be seen from outside it.
tests/twin/released.o: $(twin_sources)released.c $(twin_sources)released.h $(RELEASED)/clusterd/core/libcore.a
	@$(MKDIR_P) tests/twin
	$(AM_V_CC)$(CC) -I$(RELEASED)/../.. -I$(RELEASED) -I$(RELEASED)/../../lib -I$(RELEASED)/lib \
		-idirafter $(twin_sources)../.. -D_GNU_SOURCE $(PROTOBUFC_CFLAGS) $(AM_CFLAGS) $(CFLAGS) -c -o tests/twin/released.part $<
	$(AM_V_GEN)$(LD) -r -o tests/twin/released.all tests/twin/released.part --start-group \
		$(filter-out $(RELEASED)/tests/%,$(wildcard $(RELEASED)/*/*.a $(RELEASED)/*/*/*.a)) --end-group && \
		$(NM) -g --defined-only -j tests/twin/released.part >tests/twin/released.names && \
		$(OBJCOPY) --keep-global-symbols=tests/twin/released.names tests/twin/released.all $@

tests/twin/twin.o: $(twin_sources)twin.c $(twin_sources)released.h clusterd/core/libcore.a
	@$(MKDIR_P) tests/twin
	$(AM_V_CC)$(COMPILE) -idirafter $(twin_sources)../.. -c -o $@ $<

# The test as make check has it comes first, so that its object and libraries are there.
$(twin_able:%=tests/twin/%): tests/twin/%: tests/unit/clusterd/core/% tests/twin/twin.o tests/twin/released.o
	@$(MKDIR_P) $(@D)
	$(AM_V_CCLD)$(LINK) -Wl,--wrap=apply_entry,--wrap=apply_command $($(subst /,_,$<)_OBJECTS) \
		tests/twin/twin.o tests/twin/released.o $($(subst /,_,$<)_LDADD) $(LIBS)
