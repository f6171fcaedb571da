# SPDX-License-Identifier: GPL-2.0-or-later
namespace: clusterd
name: cluster
version: 0.3.0
description: VMs, nodes, storage and other resources of a clusterd cluster
readme: README.md
authors: [the clusterd project]
license: [GPL-2.0-or-later]
build_ignore: [local.mk]
