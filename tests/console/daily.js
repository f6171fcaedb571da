// SPDX-License-Identifier: GPL-2.0-or-later
// An administrator's day. It begins with web1 on n1 and db1 on n2, and with the users of tests/lab/lib/console.sh.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { DESKTOP, ctl, farCtl, lab, open, serve, steps, until } from "./browser.js";

const HOSTILE = "<b id=planted>bold</b> 'a' \"b\" $(c)";
const ui = await open(await serve("n1", "alice"));
const { keyboard } = ui.page;
const vm = name => ctl("vm", "show", name);
const firstDisk = name => vm(name).essence.disks.find(disk => !disk.cdrom);
const hasFocus = locator => locator.evaluate(element => element === document.activeElement);
const VIEWS = ["", "vms", "nodes", "nodes/n1", "volumes", "volumes/shared", "networks", "backups", "backups/points", "rules", "balancing",
  "events", "events/operations", "validate", "settings"];

async function pressByKeyboard(locator) {
  await until("it is enabled", () => locator.isEnabled());
  for (let tabs = 0; !await hasFocus(locator); tabs++) {
    assert(tabs < 80, "Tab does not reach it");
    await keyboard.press("Tab");
  }
  await keyboard.press("Enter");
}

const screenShowsText = () => until("the screen shows something", () => ui.body.locator(".screen canvas").evaluate(canvas =>
  canvas.width > 0 && canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data.some((n, i) => i % 4 < 3 && n > 100)));

await steps({
  async "a tile keeps the focus while its VM moves"() {
    await ui.tile("web1", "n1").focus();
    ctl("vm", "migrate", "web1", "n3");
    assert(await hasFocus(ui.tile("web1", "n3")));
  },

  async "a move by keyboard alone is recorded with the user's name"() {
    await pressByKeyboard(ui.tile("web1", "n3"));
    await pressByKeyboard(ui.button("Migrate"));
    await ui.sees("Best node");
    await keyboard.press("ArrowDown");
    await ui.sees("vm migrate web1 n1");
    await ui.sees(/would/, ui.dialog.locator(".notice"));
    await ui.audit("move");
    await pressByKeyboard(ui.button("Migrate", ui.dialog));
    await ui.succeeds();
    assert.equal(vm("web1").owner_name, "n1");
    await ui.go("vms/web1/events");
    await ui.sees(/by alice/);
  },

  async "a dragged tile asks first, and a slow move shows progress and can be cancelled"() {
    ctl("settings", "set", "migration.bandwidth_mib_s", "2");
    await ui.go("");
    await ui.tile("web1", "n1").dragTo(ui.node("n3"));
    await ui.button("Migrate", ui.dialog).click();
    await until("progress", () => ui.node("n3").getByRole("progressbar").evaluate(bar => bar.value > 0));
    await ui.page.mouse.move(0, 0);
    await ui.audit("moving");
    await ui.sees("Live migration of web1", ui.tasks);
    await ui.go("vms/web1");
    await ui.button("Cancel migration").click();
    await ui.button("Cancel migration", ui.dialog).click();
    for (const text of ["Cancel migration: web1: done", "Migrate web1: failed"])
      await ui.button("Dismiss", ui.body.locator(".notes .notice", { hasText: text })).click();
    assert.equal(vm("web1").owner_name, "n1");
  },

  async "a setting of the cluster is changed, and a wrong value refused"() {
    await ui.go("settings");
    await ui.body.getByLabel("Search settings").fill("bandwidth");
    await ui.button("Change", ui.row("migration.bandwidth_mib_s")).click();
    await ui.fill({ Value: "99999999" });
    await ui.button("Save").click();
    await ui.dialog.locator(".notice.bad").waitFor();
    await ui.fill({ Value: "0" });
    await ui.sees(/would change from 2 .*to 0/);
    await ui.confirm("Save");
  },

  async "the drain wizard goes on after a reload"() {
    await ui.go("");
    await ui.button("Drain", ui.node("n2")).click();
    await ui.sees("live migration", ui.row("db1"));
    await ui.audit("drain");
    await ui.button("Drain n2").click();
    await ui.sees("n2 is empty: you can");
    await ui.page.reload();
    await ui.sees("live migration", ui.row("db1"));
    await ui.shot("drained");
  },

  async "while the node is away, only a typed name vouches that a VM does not run there"() {
    lab(["service", "n2", "stop", "clusterd"]);
    await ui.sees("n2 is not up. Resume");
    lab(["ctl", "vm", "add", "-", "--no-wait"], lab(["guest", "unsure"]));
    await ui.go("vms/unsure");
    await ui.button("It is not running there").click();
    await ui.sees(/is not running on n2\. .* run twice/);
    assert.equal(await ui.button("Accept changes").count(), 0);
    await ui.confirmByName("It is not running there", "unsure");
    assert.deepEqual(vm("unsure").not_looked, []);
    ctl("vm", "stop", "unsure", "--force");
    ctl("vm", "remove", "unsure");
  },

  async "the wizard's last step brings the node back"() {
    await ui.go("nodes/n2/drain");
    lab(["service", "n2", "start", "clusterd"]);
    await ui.sees("Bring it back", ui.body.locator("[aria-current=step]"));
    await ui.shot("back");
    await ui.act("Resume");
    await ui.sees("Maintenance is complete");
    await until("db1 is back", () => vm("db1").owner_name === "n2");
  },

  async "settings of a VM: a refusal comes first, and markup stays text"() {
    await ui.go("vms/web1");
    await ui.button("Settings").click();
    await ui.fill({ Tags: "<b>" });
    await ui.dialog.locator(".notice.bad").waitFor();
    assert(await ui.button("Save").isDisabled());
    await ui.audit("vm-settings");
    await ui.fill({ Notes: HOSTILE, Tags: "shop", Priority: "high" });
    await ui.confirm("Save");
    await ui.sees(HOSTILE);
    assert.deepEqual([vm("web1").notes, vm("web1").priority], [HOSTILE, "high"]);
  },

  async "the serial console of a guest on another node answers"() {
    await ui.go("vms/db1/serial");
    await until("the guest calculates", async () => {
      await keyboard.type("\necho sum-$((40+2))\n");
      return (await ui.body.locator(".xterm-rows").innerText()).includes("sum-42");
    });
    await ui.audit("serial");
    await keyboard.press("Shift+Escape");
    assert(await hasFocus(ui.button("Take over")));
  },

  async "an edit that waits allows a snapshot, and is applied or discarded; a CD is changed"() {
    const inDrive = () => vm("db1").essence.disks.find(disk => disk.cdrom).source;
    await ui.go("vms/db1/hardware");
    await ui.button("Insert CD").click();
    await ui.dialog.locator("[value='shared:gone.iso']").waitFor({ state: "attached" });
    lab(["exec", "n1", "rm", "/clusterstorage/gone.iso"]);
    await ui.fill({ ISO: "shared:gone.iso" });
    await ui.sees(/gone.iso does not exist/);
    await ui.fill({ ISO: "shared:installer.iso" });
    await ui.sees(/a drive cannot be added to a running guest/);
    await ui.audit("insert-cd");
    await ui.confirm("Insert CD");
    await ui.sees("At its next start");
    await until("the edit is announced once", async () => await ui.main.getByText(/next start/).count() === 1);
    await ui.audit("pending");
    await ui.go("vms/db1/snapshots");
    await ui.act("Take snapshot");
    await ui.act("Remove", {}, { within: ui.row("at-2") });
    await ui.act("Restart to apply", {}, { verb: "Restart" });
    assert.deepEqual([vm("db1").state, vm("db1").pending_restart], ["running", false]);
    await ui.go("vms/db1/hardware");
    await ui.act("Eject");
    assert.equal(inDrive(), "");
    await ui.act("Insert CD", { ISO: "shared:installer.iso" }, { within: ui.row("CD drive") });
    assert.equal(inDrive(), "/clusterstorage/installer.iso");
    await ui.act("Edit hardware", { "Boot order": "network", "Memory": "192" }, { verb: "Save" });
    await ui.sees("96 MiB → 192 MiB", ui.panel("Machine"));
    await ui.act("Discard");
    assert.deepEqual([vm("db1").essence.memory_mib, vm("db1").pending_restart], [96, false]);
  },

  async "a rule is named where it keeps a VM from a node"() {
    ctl("vm", "set", "web1,db1", "apart=pair");
    await ui.go("vms/db1");
    await ui.sees("apart: pair");
    await ui.sees(/web1.*apart=pair/, ui.row(vm("web1").owner_name));
    await ui.button("Migrate").click();
    await ui.sees(/web1.*apart=pair/, ui.dialog);
    assert(await ui.dialog.getByRole("radio", { name: /apart=pair/ }).isDisabled());
    await ui.shot("rule");
    await ui.close();
    ctl("node", "drain", "n3");
    await ui.go("");
    await ui.sees(/(no other node could run it|nowhere to restart).*apart=pair/, ui.body.locator(".health"));
    assert.doesNotMatch(await ui.body.locator(".health").innerText(), /add memory/);
    await ui.shot("no-place");
    ctl("node", "resume", "n3");
    ctl("vm", "set", "web1,db1", "apart=");
  },

  async "a new VM is made"() {
    await ui.go("vms");
    await ui.page.setViewportSize({ width: 390, height: 800 });
    await ui.button("New VM").click();
    assert(await hasFocus(ui.dialog.getByLabel("Name", { exact: true })));
    await ui.page.setViewportSize(DESKTOP);
    await ui.fill({ "Name": "fresh", "Memory": "0.125", "Virtual CPUs": "1", "Size": "16", "Unit of Size": "MiB",
      "ISO": "shared:installer.iso", "Network": "br0" });
    await ui.button("Backups, tags, rules and firmware").click();
    await ui.fill({ Firmware: "bios" });
    await ui.audit("new-vm");
    await ui.confirm("Create VM");
    const { memory_mib: memory, disks, nics } = vm("fresh").essence;
    assert.deepEqual([memory, disks.find(disk => disk.cdrom).source, nics[0].source], [128, "/clusterstorage/installer.iso", "br0"]);
  },

  async "its screen follows it to another node"() {
    await ui.go("vms/fresh/screen");
    await screenShowsText();
    const to = vm("fresh").owner_name === "n1" ? "n2" : "n1";
    ctl("vm", "migrate", "fresh", to);
    await ui.sees(`on ${to}`, ui.main.locator(".heading"));
    await screenShowsText();
    await ui.audit("screen");
    lab(["exec", to, "virsh", "qemu-monitor-command", "fresh", "--hmp", "trace-event input_event_key_qcode on"]);
    await ui.button("Type here").click();
    await keyboard.press("q");
    await keyboard.press("Shift+Escape");
    await ui.body.getByLabel("Text for the guest").fill("1!");
    await ui.button("Send").click();
    const keys = () => [...lab(["exec", to, "cat", "/var/log/libvirt/qemu/fresh.log"]).matchAll(/qcode (\w+), down (\d)/g)]
      .map(([, key, down]) => "-+"[down] + key).join(" ");
    await until("QEMU gets the keys, and Shift does not stick", () => keys().endsWith("+q -q +shift -shift +1 -1 +shift +1 -1 -shift"));
    await ui.body.getByText("Keys", { exact: true }).click();
    await ui.choose("Ctrl+Alt+Del");
    await until("QEMU gets all three", () => keys().endsWith("+ctrl +alt +delete -delete -alt -ctrl"));
    await ui.go("vms/fresh");
    await until("its picture", () => ui.body.getByAltText("Screen of fresh").evaluate(image => image.naturalWidth > 0));
    await ui.audit("vm");
  },

  async "snapshot, backup and restore"() {
    await ui.go("vms/fresh/snapshots");
    await ui.act("Take snapshot");
    await ui.button("Revert").click();
    await ui.sees("times in", ui.dialog);
    const [worst, next] = await ui.dialog.locator(".forecast .notice").allInnerTexts();
    assert.match(`${worst}|${next}`, /will lose everything[^|]*\|[^|]*would be powered off first/);
    await ui.confirmByName("Revert", "fresh");
    await ui.act("Remove", {}, { within: ui.row("at-2") });
    await ui.go("vms/fresh/backups");
    assert(await ui.button("Back up now").isDisabled());
    await ui.act("Add store", { "How": "A directory that all nodes already share", "Name": "store", "Directory": process.env.CONSOLE_STORE,
      "It is the same directory on all nodes": true });
    await until("all nodes have the store", () => !ctl("volume", "show", "store").missing_on.length);
    assert.deepEqual(ctl("volume", "show", "store").unmarked_on, []);
    await ui.act("Back up now");
    assert.match(await ui.act("Restore"), /host name and .*IP addresses/);
    await ui.audit("vm-backups");
    await ui.go("vms/fresh-restored");
    await ui.more("Remove");
    await ui.fill({ "Delete its disks": true });
    await ui.confirmByName("Remove", "fresh-restored");
  },

  async "a command without a plan says what would happen"() {
    await ui.go("vms/fresh");
    await ui.more("Reset");
    await ui.sees(`fresh on ${vm("fresh").owner_name} would restart at once`);
    await ui.shot("reset");
    await ui.close();
  },

  async "hardware and definition"() {
    await ui.go("vms/fresh/hardware");
    await ui.more("Power off");
    await ui.confirm("Power off");
    await ui.button("Edit hardware").click();
    await ui.button("Add disk").click();
    await ui.fill({ "Size": "16", "Unit of Size": "MiB" }, ui.device("Disk vdb"));
    await ui.fill({ Memory: "160" });
    await ui.confirm("Save");
    assert.equal(vm("fresh").essence.memory_mib, 160);
    await ui.sees("16 MiB", ui.row("vdb"));
    await ui.sees("BIOS");
    await ui.audit("hardware");
    await ui.go("vms/fresh");
    await ui.sees("enabled for when it runs");
    await ui.go("vms/fresh/definition");
    await ui.button("Edit").click();
    await ui.dialog.locator(".cm-line", { hasText: "</name>" }).click();
    await keyboard.press("End");
    await keyboard.insertText("<title>edited</title>");
    await ui.sees("edited", ui.dialog.locator(".cm-changedLine"));
    await ui.audit("definition");
    await ui.confirm("Save");
    assert.match(vm("fresh").xml, /edited/);
  },

  async "a thin disk, an existing one, a bus, a card's model and address, the machine type and the firmware"() {
    await ui.go("vms");
    await ui.button("New VM").click();
    await ui.fill({ "Name": "board", "Memory": "0.125", "Size": "4096", "Thin": true, "Network": "br0", "Start it now": false });
    await ui.button("Backups, tags, rules and firmware").click();
    await ui.fill({ "Firmware": "bios", "Machine type": "pc" });
    await ui.confirm("Create VM");
    assert.equal(vm("board").essence.machine, "pc");
    ctl("vm", "disk", "add", "board", "shared:board/old.raw", "--size", "16M");
    ctl("vm", "disk", "remove", "board", "vdb", "--yes");
    await ui.go("vms/board/hardware");
    await ui.button("Edit hardware").click();
    await ui.button("Add existing disk").click();
    await ui.fill({ File: "shared:board/old.raw" }, ui.device("Disk vdb"));
    await ui.button("More options of Disk vda").click();
    await ui.fill({ Bus: "sata" }, ui.device("Disk vda"));
    await ui.button("More options of Card 1").click();
    await ui.fill({ "Model": "e1000", "MAC address": "52-54-00-AB-CD-EF" }, ui.device("Card 1"));
    await ui.button("CPU model, firmware and room to grow").click();
    await ui.fill({ "Machine type": "q35", "Firmware": "uefi" });
    await ui.sees("will not boot unless its disk has a boot loader for UEFI", ui.dialog);
    await ui.audit("hardware-buses");
    await ui.confirm("Save");
    const { machine, firmware, disks, nics } = ctl("vm", "spec", "board").spec;
    assert.deepEqual([machine, firmware, disks.map(disk => [disk.bus, disk.size_mib]), nics.map(nic => [nic.mac, nic.model])],
      ["q35", "uefi", [["sata", 4096 * 1024], ["virtio", 16]], [["52:54:00:ab:cd:ef", "e1000"]]]);
    await ui.sees("SATA", ui.row("vda"));
    await ui.go("vms");
    ctl("vm", "remove", "board", "--with-disks", "--yes");
  },

  async "an action takes only the VMs that the search shows"() {
    await ui.go("vms");
    await ui.body.getByLabel("Select all").check();
    await ui.body.getByLabel("Search VMs").fill("not tag:shop");
    await ui.sees("2 selected");
    await ui.more("Settings");
    await ui.fill({ Priority: "low" });
    await ui.confirm("Save");
    assert.deepEqual(["web1", "db1", "fresh"].map(name => vm(name).priority), ["high", "low", "low"]);
  },

  async "a disk that was changed from outside is accepted"() {
    const { source, format } = firstDisk("fresh");
    lab(["exec", "n1", "qemu-img", "create", "-f", "qcow2", "-b", source, "-F", format, `${source}.top`]);
    lab(["exec", "n1", "touch", "-d", "next hour", `${source}.top`]);
    assert.throws(() => ctl("vm", "start", "fresh"));
    await ui.go("vms/fresh");
    await ui.button("Accept changes").click();
    await ui.sees("vm accept --changed fresh", ui.dialog);
    assert.equal(await ui.body.getByText("Cancel migration").count(), 0);
    await ui.shot("accept");
    await ui.confirm("Accept changes");
    assert.equal(vm("fresh").chain_seen, "");
    ctl("vm", "stop", "fresh", "--force");
  },

  async "a backup is restored in place"() {
    const before = firstDisk("fresh").source;
    await ui.go("vms/fresh/backups");
    await ui.button("Restore").click();
    await ui.fill({ How: "In place of its current disks" });
    await ui.sees("Type fresh to confirm");
    await ui.audit("restore");
    await ui.confirmByName("Restore", "fresh");
    assert.notEqual(firstDisk("fresh").source, before);
  },

  async "a disk image is imported, and the VM cloned"() {
    await ui.go("vms");
    await ui.button("Import").click();
    await ui.dialog.getByText("More options").click();
    await ui.fill({ "Files": "/clusterstorage/old.vmdk", "Name": "old", "Leave it off": true, "Memory": "64", "Disk bus": "sata",
      "Firmware": "bios" });
    await ui.sees("would become the VM old, which stays off");
    await ui.button("Import", ui.dialog).click();
    await ui.dialog.locator(".good").waitFor();
    await ui.shot("imported");
    await ui.close();
    await ui.go("vms/old");
    await ui.more("Clone");
    await ui.fill({ "New name": "twin", "Leave the clone off": true });
    await ui.confirm("Clone");
    await ui.sees("twin", ui.body.locator("h1"));
    assert.equal(vm("twin").essence.memory_mib, 64);
  },

  async "the task bar shows the progress of a job on another node, and cancels it"() {
    const card = ui.tasks.locator(".task", { hasText: "Import of held" });
    await ui.go("");
    // hold_jobs has put a qemu-img there that does not exit after it has copied.
    const line = "PATH=/clusterstorage/.slow:$PATH clusterctl vm import /clusterstorage/held.raw --name held --bus virtio --stopped";
    const command = spawn(`${process.env.lab_dir}/lab`, ["exec", "n2", "sh", "-c", line], { stdio: ["ignore", "inherit", "inherit"] });
    await ui.sees(/held on n2: copying .*, 100 % of 16 MiB/, card);
    assert.equal(await card.getByRole("progressbar").evaluate(bar => bar.value), 100);
    await ui.audit("job");
    await ui.act("Cancel", {}, { within: card, verb: "Cancel operation" });
    await card.waitFor({ state: "detached" });
    await until("the command has exited", () => command.exitCode !== null);
    const { outcome, text } = ctl("operation", "list").findLast(one => one.subject === "held");
    assert.deepEqual([command.exitCode, outcome, ctl("vm", "list").some(one => one.name === "held")], [1, "cancelled", false]);
    assert.match(text, /by alice/);
  },

  async "a second site gets a replica"() {
    farCtl(...ctl("peer", "token").command.split(" ").slice(1));
    const [name, addresses, , token] = farCtl("peer", "token").command.split(" ").slice(3);
    await ui.go("backups/sites");
    await ui.act("Add peer", { Name: name, Addresses: addresses, Token: token });
    await ui.go("vms/twin/backups");
    await ui.act("Add replica", { Every: "10m" });
    await ui.act("Pause", {}, { within: ui.row("10 min") });
    await ui.sees("paused", ui.row("10 min"));
    await ui.shot("replica");
    await ui.act("Remove", {}, { within: ui.row("10 min") });
  },

  async "a recommendation has its reason, and takes one click"() {
    for (const name of ["web1", "db1"]) for (const node of ["n2", "n1"]) if (vm(name).owner_name !== node) ctl("vm", "migrate", name, node);
    ctl("vm", "set", "web1,db1", "apart=shop");
    ctl("settings", "set", "balance.mode", "recommend");
    ctl("settings", "set", "balance.quiet_s", "0");
    // Guests this small would hardly be worth a move.
    ctl("settings", "set", "placement.overhead_mib", "1024");
    // The manual plan would undo an administrator's migration, but the balancer does not.
    assert(ctl("balance", "--plan").moves.length > 0);
    await ui.go("balancing");
    await ui.sees("an administrator chose that node");
    await ui.go("");
    await ui.page.waitForTimeout(3000);
    assert.equal(await ui.panel("Recommendations").count(), 0);
    ctl("vm", "set", "web1,db1", "balance=yes");
    await ui.sees(/should be live-migrated from n1 to n\d/, ui.panel("Recommendations"));
    await ui.sees("The rule apart=shop is violated", ui.panel("Recommendations"));
    await ui.audit("recommendation");
    await ui.button(/^Migrate to n/).click();
    await ui.succeeds();
    assert.notEqual(vm("web1").owner_name, vm("db1").owner_name);
    await ui.panel("Recommendations").getByText("apart=shop is violated").waitFor({ state: "detached" });
  },

  async "keys and channels"() {
    await ui.go("settings/access");
    await ui.button("Add key").click();
    await ui.fill({ "Name": "robot", "Role": "reader", "Valid for": "1d" });
    await ui.button("Add key", ui.dialog).click();
    await ui.sees(/^\S{30,}$/, ui.dialog);
    await ui.audit("key");
    await ui.close();
    await ui.sees(/\d{4}-\d\d-\d\d/, ui.row("robot"));
    await ui.act("Remove", {}, { within: ui.row("robot") });
    await ui.go("settings/notifications");
    await ui.act("Add channel", { Name: "ops", Kind: "program", Program: "quiet" });
    await ui.act("Test");
    await ui.sees("n3", ui.row("ops"));
    await ui.act("Remove", {}, { within: ui.row("ops") });
  },

  async "patching stops at a hook that fails, and is given up"() {
    await ui.go("nodes");
    await ui.button("Patch nodes").click();
    await ui.sees("on these nodes in turn");
    await ui.audit("patching-plan");
    await keyboard.press("Escape");
    ctl("maintain", "start", "--yes", "--run", "true", "--before", "echo '<b>no</b>'; false");
    await ui.sees("<b>no</b>", ui.row("preparing failed"));
    await ui.audit("patching");
    await ui.act("Cancel patching");
    await ui.sees("Cancelled. Requested by");
    await ui.sees("not started");
  },

  async "a validation gives its remedies, and the checks that passed"() {
    await ui.go("validate");
    await ui.button("Validate now").click();
    await ui.button("Validate now", ui.dialog).click();
    // The note of a run without a failed check fades by itself.
    const ended = ui.body.locator(".notes .notice:not(.busy)", { hasText: "Validate" });
    await ended.waitFor();
    await ended.evaluateAll(([note]) => note?.querySelector("[aria-label=Dismiss]").click());
    await ui.sees(/checks passed/);
    await ui.sees("Give each node a second address", ui.row("network.two-links"));
    await ui.button(/^All \d+ checks/).click();
    await ui.sees("passed", ui.main.getByRole("table", { name: "Checks" }));
    await ui.button(/^All \d+ checks/).click();
  },

  async "the other views are accessible"() {
    for (const path of VIEWS) {
      await ui.go(path);
      await ui.audit(path || "overview");
    }
  },

  async "every command has a form"() {
    await ui.go("settings/commands");
    const broken = await ui.body.evaluate(async body => {
      const names = [];
      const drawn = () => new Promise(resolve => setTimeout(resolve));
      for (let isLast = false; !isLast; await drawn()) {
        for (const button of body.querySelectorAll("td button")) {
          button.click();
          await drawn();
          const dialog = body.querySelector("[role=dialog]");
          dialog.querySelector(".folded button")?.click();
          await drawn();
          // The help of vm import uses libvirt's term.
          if (/(?<!domain is )undefined|\[object/.test(dialog.textContent)) names.push(button.textContent);
          dialog.querySelector("[aria-label=Close]").click();
        }
        const next = body.querySelector("[data-action=next]");
        isLast = next.disabled;
        next.click();
      }
      return names;
    });
    assert.deepEqual(broken, []);
    await ui.page.close();
  },

  async "an operator may test a fence device, but not remove it"() {
    const olga = await open(await serve("n1", "olga"));
    await olga.go("nodes/n2");
    await olga.act("Test");
    assert.match(await olga.button("Remove", olga.row("bmc-n2")).getAttribute("title"), /requires the administrator role/);
    await olga.page.close();
  },

  async "a reader is told why nothing can be changed"() {
    const rita = await open(await serve("n1", "rita"));
    await rita.go("vms/web1/screen");
    await rita.sees("This requires the operator role.");
    await rita.button("Shut down").press("Enter");
    await rita.sees("rita has the reader role");
    assert.equal(await rita.dialog.count(), 0);
    const { commands } = JSON.parse(lab(["ctl", "relay"], '{"id":1,"do":"describe"}\n')).data;
    const reading = commands.filter(one => one.role === "reader").map(one => one.words);
    for (const path of [...VIEWS, "vms/fresh/hardware", "vms/fresh/backups", "settings/access"]) {
      await rita.go(path);
      await rita.main.locator("[aria-label^='Actions for']").evaluateAll(([first]) => first?.click());
      const offered = await rita.body.locator("[data-command]:not([aria-disabled=true], .unavailable)")
        .evaluateAll(all => all.map(one => one.dataset.command));
      assert.deepEqual(offered.filter(words => !reading.includes(words)), [], path);
    }
  },
});
