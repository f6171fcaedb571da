# SPDX-License-Identifier: GPL-2.0-or-later
"""A broken promise of the product."""

# The rules that a finding names. After one of these the cluster is in order, and only an answer was not true.
OF_ANSWERS = {"plan", "why-not", "advice", "effect", "early", "unnamed", "wordless", "litter", "vault", "reason"}
# These must hold in every version.
OF_SAFETY = {"data", "twice", "crash", "unexpected"}


class Finding(Exception):
    """vms are the names of those that are in no known state afterwards."""

    def __init__(self, rule, text, *vms):
        super().__init__(f"[{rule}] {text}")
        self.rule, self.vms = rule, [vm for vm in vms if vm]
