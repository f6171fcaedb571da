#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# plant_agent.sh BUILD [DISK]: from its next start, the node's daemon uses the VM agent of tests/agents/planted_cpu.c.
set -eu

etc=${2:-}/etc
mkdir -p "$etc/lab/agents"
ln -sf "$1"/agents/clusterd-* "$etc/lab/agents"
ln -sf "$1/tests/agents/clusterd-agent-vm-planted" "$etc/lab/agents/clusterd-agent-vm"
sed -i 's|^agent_dir = .*|agent_dir = /etc/lab/agents|' "$etc/clusterd/clusterd.conf"
