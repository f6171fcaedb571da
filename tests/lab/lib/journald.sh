#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Starts the real systemd-journald in a node, with a journal on its disk:
#   journald.sh yes|no       whether it reads the kernel's log, which only a whole machine has to itself
set -euo pipefail

mkdir -p /var/log/journal /run/systemd/journal /run/systemd/journald.conf.d
printf '[Journal]\nStorage=persistent\nReadKMsg=%s\nAudit=\nSystemMaxFileSize=1M\nSyncIntervalSec=1\n' "$1" \
	>/run/systemd/journald.conf.d/lab.conf
# systemd-journal-flush.service would say so.
touch /run/systemd/journal/flushed
# It does not start unless it sees cgroups.
SYSTEMD_LOG_TARGET=console setsid -f unshare --mount --cgroup \
	sh -c 'mount -t cgroup2 -o ro cgroup2 /sys/fs/cgroup && exec /lib/systemd/systemd-journald' \
	</dev/null >>/var/log/journald.log 2>&1 3>&-
