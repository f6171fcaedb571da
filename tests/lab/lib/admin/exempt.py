# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands that the random administrator does not draw, each with its reason."""

EXEMPT = {
    "it changes nothing": """
        status, events, operation list, operation show, operation wait, vm list, vm show, vm disk list,
        vm snapshot list, vm nic list, vm dumpxml, vm backup list, node list, node show, volume list, volume show,
        volume devices, volume vms, fence list, incident list, incident show, peer list, replica list, headroom,
        consolidate, plan, plan export, why vm, why-not, cpu list, cpu check, cpu baseline, cpu show,
        validate guests status, cluster backup list, cluster backup unpack, maintain status, notify list, metrics,
        key list, settings get, help, report""",
    "it only connects a terminal or a program": "vm console, vm screen, relay",
    "it is vm cancel, by the number of the operation": "operation cancel",
    "it needs a second site or a vault, and this lab has neither": """
        peer token, peer add, peer remove, replica add, replica sync, replica pause, replica resume, replica remove,
        replica test, replica test-end, replica switch, replica failover, replica stay, replica protect""",
    "it needs a volume on a LUN, and this lab has only directories": """
        volume add, volume set, volume grow, volume move, volume offline, volume maintenance, volume online""",
    "it changes which nodes there are or what they run, and this lab keeps its three": """
        create, token, join, node add, node remove, cluster restore, cluster upgrade, cluster ring, maintain start,
        maintain pause, maintain resume, maintain cancel""",
    "it needs a node that cannot be fenced, and here each has a device that works": """
        fence add, fence set, fence remove, node confirm-dead, incident approve, incident deny""",
    "it boots a machine of its own, which takes minutes under emulation": """
        vm backup mount, vm backup unmount, validate, validate guests, validate guests stop""",
    "the model has no place for what it changes": """
        vm import, notify add, notify set, notify test, notify remove, key add, key remove, cluster backup enable,
        cluster backup disable, cluster backup now""",
}


def exempt_commands():
    return {command.strip(): reason for reason, commands in EXEMPT.items() for command in commands.split(",")}
