# SPDX-License-Identifier: GPL-2.0-or-later
"""The VMs of a cluster as hosts."""
from __future__ import annotations

import re
from typing import Any

from ansible.errors import AnsibleParserError
from ansible.plugins.inventory import BaseInventoryPlugin, Constructable
from ansible.utils.unsafe_proxy import wrap_var

from ..module_utils.cluster import Cluster, Record, Refusal

DOCUMENTATION = """
name: vms
short_description: The VMs of a cluster as hosts
description:
  - Reads a file whose name ends with C(clusterd.yml) or C(clusterd.yaml).
  - Every VM except templates is in the groups C(clusterd_vms), C(state_STATE), C(node_NODE) and C(tag_TAG).
  - The variable C(clusterd) is its record, as C(clusterctl vm list --json) prints it.
extends_documentation_fragment: constructed
options:
  plugin: {description: The name of this plugin., required: true, choices: [clusterd.cluster.vms]}
  endpoints: {description: The cluster's HTTPS endpoints. Without them Ansible must run on a node., type: list, elements: str}
  key: {description: A key created with C(clusterctl key add)., type: str, env: [{name: CLUSTERD_KEY}]}
  ca_path: {description: A file with the certificates of the endpoints or of their CA., type: path}
"""

EXAMPLES = """
plugin: clusterd.cluster.vms
endpoints: [https://n1, https://n2]
# Only for guests that you trust: the guest itself reports the address.
compose:
  ansible_host: clusterd.guest.addresses[0].address
"""


class InventoryModule(BaseInventoryPlugin, Constructable):
    NAME = "clusterd.cluster.vms"

    def verify_file(self, path: str) -> bool:
        return bool(super().verify_file(path)) and path.endswith(("clusterd.yml", "clusterd.yaml"))

    def add_vm(self, vm: Record) -> None:
        host, strict = vm["name"], self.get_option("strict")
        groups = ["clusterd_vms", f"state_{vm['state']}", *(f"tag_{tag}" for tag in vm["tags"])]
        if vm["owner_name"]:
            groups.append(f"node_{vm['owner_name']}")
        for group in groups:
            self.inventory.add_host(host, self.inventory.add_group(re.sub(r"\W", "_", group)))
        # Notes and the words of guests must never be taken for templates.
        variables = {"clusterd": wrap_var(vm)}
        self.inventory.set_variable(host, "clusterd", variables["clusterd"])
        self._set_composite_vars(self.get_option("compose"), variables, host, strict)
        self._add_host_to_composed_groups(self.get_option("groups"), variables, host, strict)
        self._add_host_to_keyed_groups(self.get_option("keyed_groups"), variables, host, strict)

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        super().parse(inventory, loader, path, cache)
        self._read_config_data(path)
        try:
            vms = Cluster(self.get_option("endpoints"), self.get_option("key"), self.get_option("ca_path")).ask("vms")
        except Refusal as refusal:
            raise AnsibleParserError(str(refusal)) from refusal
        for vm in vms:
            if not vm["is_template"]:
                self.add_vm(vm)
