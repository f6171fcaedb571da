// SPDX-License-Identifier: GPL-2.0-or-later
// Ways back to data. It begins with the stopped VM data, whose restore point has the files in $CONSOLE_SCRATCH/files.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, readlinkSync } from "node:fs";
import { ctl, lab, open, serve, steps, until } from "./browser.js";

const scratch = process.env.CONSOLE_SCRATCH;
const ui = await open(await serve("n1", "alice"));
const entry = name => ui.dialog.getByRole("row").filter({ hasText: name });
const visits = () => lab(["exec", "n1", "find", "/run", "-maxdepth", "1", "-name", "clusterd-files.*"]).split("\n").filter(Boolean);

/** Runs a command as the page of that user would. */
function relayed(uid, ...args) {
  const copy = "/run/clusterctl-for-users";
  lab(["exec", "n1", "install", "-m", "755", `${process.env.LAB_BUILD}/clusterctl/clusterctl`, copy]);
  const relay = ["exec", "n1", "setpriv", "--reuid", uid, "--regid", "100", "--init-groups", copy, "relay"];
  return JSON.parse(lab(relay, `${JSON.stringify({ id: 1, do: "run", args })}\n`)).data.result;
}

async function download(name) {
  const [saved] = await Promise.all([ui.page.waitForEvent("download"), ui.button("Download", entry(name)).click()]);
  return { name: saved.suggestedFilename(), path: await saved.path() };
}

await steps({
  async "a snapshot has a description and a size, and is cloned"() {
    ctl("vm", "add", "web", "--stopped", "--memory", "32M", "--cpus", "1", "--firmware", "bios",
      "--disk", "shared:4M", "--disk", "shared:4M");
    await ui.go("vms/web/snapshots");
    await ui.act("Take snapshot", { Name: "before", Description: "the <b>old</b> shop" });
    await ui.sees("the <b>old</b> shop", ui.row("before"));
    await ui.sees(/\d KiB/, ui.row("before"));
    await ui.audit("snapshots");
    ctl("vm", "set", "web", "memory=64M");
    await ui.act("Clone", { "New name": "then" }, { within: ui.row("before") });
    assert.deepEqual([ctl("vm", "show", "then").essence.memory_mib, ctl("vm", "show", "then").state], [32, "stopped"]);
  },

  async "any orphan of a removed VM leads to the newest images of all its disks"() {
    const disks = name => ctl("vm", "show", name).essence.disks.map(disk => disk.source);
    const [tops, [{ layers: [{ below }] }]] = [disks("web"), ctl("vm", "show", "web").snapshots];
    ctl("vm", "remove", "web", "--yes");
    await ui.go("volumes/shared");
    await ui.button("Make a VM", ui.row(below.replace("/clusterstorage/", ""))).click();
    assert.equal(await ui.dialog.getByLabel("Disks", { exact: true }).inputValue(), tops.join("\n"));
    await ui.fill({ Disks: below });
    await ui.sees("use only the newest image", ui.dialog);
    await ui.fill({ "Disks": tops.join("\n"), "Memory": "32", "Virtual CPUs": "1" });
    await ui.audit("vm-from-disks");
    await ui.confirm("Create VM");
    assert.deepEqual(disks("web"), tops);
  },

  async "a restore point is browsed, and its names stay text"() {
    await ui.go("vms/data/backups");
    await ui.panel("Backups").getByRole("button", { name: /^Actions for/ }).click();
    await ui.choose("Restore files");
    await ui.fill({ "File system": "sda" });
    await ui.button("Open", ui.dialog).click();
    await ui.sees("must be a device like", ui.dialog);
    await ui.fill({ "File system": "/dev/sda" });
    await ui.button("Open", ui.dialog).click();
    await entry("<img src=x onerror=alert(1)>.html").or(ui.dialog.locator(".notice.bad")).waitFor();
    assert.deepEqual(await ui.dialog.locator(".notice.bad, img").allInnerTexts(), []);
    await ui.audit("guest-files");
    assert.equal(readFileSync((await download("100%")).path, "utf8"), "latin\n");
  },

  async "a folder arrives as an archive, and a file of several pieces whole"() {
    const { name, path } = await download("home/");
    const unpacked = `${scratch}/unpacked`;
    assert.equal(name, "home.tar");
    mkdirSync(unpacked);
    execFileSync("tar", ["-xf", path, "-C", unpacked]);
    execFileSync("diff", ["-r", "--no-dereference", "--exclude=pipe", `${scratch}/files/home`, unpacked]);
    assert.equal(readlinkSync(`${unpacked}/outside`), "/etc");
    await ui.button("home/", ui.dialog).click();
    await ui.sees("a link to /etc", entry("outside"));
    assert.equal(await entry("outside").or(entry("pipe")).getByRole("button", { name: "Download" }).count(), 0);
    await ui.button("inner/", ui.dialog).click();
    assert(readFileSync((await download("large")).path).equals(readFileSync(`${scratch}/files/home/inner/large`)));
  },

  async "only an administrator may ask, and only for the guest's files"() {
    const id = visits()[0].split(".").at(-1);
    const code = (uid, verb, ...options) => relayed(uid, "__files-ask", ...options, "--", id, verb).error?.code;
    assert.equal(code("5001", "list"), undefined);
    assert.deepEqual(["5002", "5003"].map(uid => code(uid, "list")), ["denied", "denied"]);
    assert.equal(relayed("5002", "__files-open", "data", "2").error.code, "denied");
    for (const path of ["..", "%2E%2E", "/", "home/outside", "home/outside/hostname", "home/pipe", "home%00", "%zz"])
      assert.equal(code("5001", "read", `--path=${path}`), "invalid", path);
    assert.equal(code("5001", "read", "--path=home/letter", "--offset=3"), "stale");
  },

  async "the restore point stays while the dialog is open, and is free afterwards"() {
    const remove = () => ctl("vm", "backup", "remove", "data", "--all", "--yes");
    assert.throws(remove, /being read/);
    await ui.close();
    await until("the visit has ended", () => visits().length === 0);
    await until("guestmount has ended", () => !lab(["exec", "n1", "ps", "-eo", "comm"]).includes("guestmount"));
    remove();
  },
});
