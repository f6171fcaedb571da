# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands that the random administrator does not draw, each with its reason."""

EXEMPT = {
    "it changes nothing": """
        status, events, operation list, operation show, operation wait, vm list, vm show, vm disk list,
        vm snapshot list, vm nic list, vm dumpxml, vm backup list, node list, node show, volume list, volume show,
        volume devices, volume vms, fence list, incident list, incident show, peer list, replica list, headroom,
        plan, plan export, why vm, why-not, cpu list, cpu check, cpu baseline, cpu show,
        validate guests status, cluster backup list, cluster backup unpack, maintain status, notify list, metrics,
        balance status, key list, settings get, help, report, node load-history, vm load-history,
        vm spec, volume content, image list, rule list, backup-policy list, fence agents, node updates, maintain log,
        network list, network show, switch list, switch show, access list, access check,
        volume find, node devices, vm history, problem list, vm rehearsal-screen""",
    "each death of a node asks it first, and is held to its answer": "survives",
    "it only connects a terminal or a program": "vm console, vm screen, relay",
    "it is part of the setup of a lab with a peer": "peer token",
    "it makes a cluster, or needs one that wrote its own corosync.conf; this lab is made by hand": """
        create, token, join, cluster restore, cluster ring""",
    "it boots Linux, which takes minutes under emulation": "vm backup mount, vm backup unmount",
    "it is a test of its own, which loads the nodes for minutes": "validate, validate guests, validate guests stop",
}


def exempt_commands():
    return {command.strip(): reason for reason, commands in EXEMPT.items() for command in commands.split(",")}
