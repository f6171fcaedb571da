# SPDX-License-Identifier: GPL-2.0-or-later
# metrics: the text for Prometheus, alert rules and a dashboard; and the commands for monitoring.

clusterctl_libclusterctl_a_SOURCES += \
	%D%/exposition.c \
	%D%/exposition.h \
	%D%/families.def \
	%D%/metrics.c \
	%D%/metrics.h \
	clusterctl/cmd/metrics.c \
	clusterctl/cmd/notify.c \
	clusterctl/cmdtable/monitoring.c \
	clusterctl/cmdtable/monitoring.h

%D%/clusterd-metrics.service: %D%/clusterd-metrics.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(fill_in) $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@

if WITH_SYSTEMD_UNIT
systemdsystemunit_DATA += %D%/clusterd-metrics.service
endif
monitoringdir = $(pkgdatadir)/monitoring
dist_monitoring_DATA = %D%/alerts.yml %D%/dashboard.json

EXTRA_DIST += %D%/README.md %D%/clusterd-metrics.service.in \
	tests/unit/frontends/metrics/quoted_json.h tests/unit/frontends/metrics/test_alerts.yml
CLEANFILES += %D%/clusterd-metrics.service

unit_tests += tests/unit/frontends/metrics/test_metrics
