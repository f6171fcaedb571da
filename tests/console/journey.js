// SPDX-License-Identifier: GPL-2.0-or-later
// A new user's first hour. Only `create` and the join lines run in a shell, and nothing is refused. ctl() only looks.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { ctl, lab, open, serve, steps, until } from "./browser.js";

const ISO = `${process.env.CONSOLE_SCRATCH}/installer.iso`;
const ui = await open(await serve("n1", "alice"));
const app = () => ctl("vm", "show", "app");
const shared = (Name, Directory) =>
  ({ "How": "A directory that all nodes already share", Name, Directory, "It is the same directory on all nodes": true });

/** Reads the text from the memory of the guest's graphics card. */
function screenText() {
  const cells = lab(["exec", app().owner_name, "virsh", "qemu-monitor-command", "app", "--hmp", "xp /2000hx 0xb8000"]);
  return [...cells.matchAll(/ 0x..(..)/g)].map(([, code]) => String.fromCharCode(parseInt(code, 16))).join("");
}

await steps({
  async "the page of a fresh node says how to begin, and notices the new cluster"() {
    await ui.sees("clusterctl create NAME");
    await ui.audit("fresh");
    lab(["exec", "n1", "clusterctl", "create", "office", "--link", "10.77.0.1"]);
    await ui.sees("Next steps");
    await ui.audit("first-overview");
  },

  async "two nodes join by the line that the page shows"() {
    for (const node of ["n2", "n3"]) {
      await ui.button("Add node").click();
      await ui.button("Show the join command").click();
      const line = await ui.dialog.getByText(/^clusterctl join /).innerText();
      await ui.shot("add-node");
      lab(["exec", node, ...line.split(" ")]);
      await ui.sees(`${node} has joined`, ui.dialog);
      await ui.close();
    }
  },

  async "each node gets its fence device"() {
    await ui.go("nodes");
    for (const id of [1, 2, 3]) {
      await ui.button("Add fence device", ui.row(`n${id}`)).click();
      await ui.fill({ Kind: "IPMI", Address: "10.77.0.254", Port: `900${id}`, User: "ipmiusr", Password: "test" });
      if (id === 1) await ui.audit("add-fence");
      await ui.button("All parameters of the agent").click();
      await ui.fill({ cipher: "3" });
      await ui.confirm("Test and save");
      await ui.sees("passed", ui.row(`bmc-n${id}`));
    }
  },

  async "the next steps add a volume and a store, and the cluster backs itself up"() {
    await ui.go("");
    await ui.act("Add volume", shared("data1", "/clusterstorage"));
    await ui.act("Add store", shared("store", process.env.CONSOLE_STORE));
    await until("all nodes have both", () => ctl("volume", "list").every(volume => !volume.missing_on.length));
    await ui.go("backups");
    const Passphrase = "a long passphrase for the office";
    await ui.act("Enable", { Passphrase, "Passphrase again": Passphrase }, { verb: "Enable cluster backups" });
  },

  async "an ISO is uploaded from within New VM"() {
    await ui.go("vms");
    await ui.button("New VM").click();
    await ui.fill({ "Name": "app", "Memory": "64", "Unit of Memory": "MiB", "Virtual CPUs": "1", "Size": "1" });
    await ui.button("Upload", ui.dialog).click();
    await ui.dialog.getByLabel("File", { exact: true }).setInputFiles(ISO);
    await ui.fill({ Checksum: createHash("sha256").update(readFileSync(ISO)).digest("hex") });
    await ui.audit("upload");
    await ui.confirm("Upload");
    assert(readFileSync(ISO).equals(readFileSync(`${process.env.lab_dir}/shared/iso/installer.iso`)));
    await ui.button("Backups, tags, rules and firmware").click();
    await ui.fill({ "Back up": "At a time of day", "Tags": "prod", "Firmware": "BIOS", "Start it now": false });
    await ui.confirm("Create VM");
  },

  async "the installer writes the disk, and the VM boots from that after the eject"() {
    // On a machine with KVM, a lab may never run a guest of that type.
    if (app().essence.virt_type === "kvm") {
      const xml = app().xml.replace(/type=.kvm./, "type='qemu'").replace(/<pvspinlock[^>]*>/, "");
      lab(["ctl", "relay"], `${JSON.stringify({ id: 1, do: "vm-edit", name: "app", xml })}\n`);
    }
    await ui.act("Start");
    await ui.go("vms/app/screen");
    await ui.sees("connected");
    await until("it has installed", () => screenText().includes("The system is installed"));
    await ui.shot("installed");
    await ui.act("Eject");
    await ui.more("Reset");
    await ui.confirm("Reset");
    await until("it has booted", () => screenText().includes("The installed system is running"));
  },

  async "it is protected and backed up"() {
    await ui.go("vms/app/backups");
    await ui.sees("Daily at 02:00");
    await ui.act("Back up now");
    await ui.button("Restore").waitFor();
    await ui.go("vms/app");
    await ui.sees("restarts elsewhere if its node fails");
    await ui.go("");
    await ui.sees("All is well.");
    assert(app().protected.ok && app().backup.last.stored_bytes > 0);
  },
});
