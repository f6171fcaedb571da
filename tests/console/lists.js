// SPDX-License-Identifier: GPL-2.0-or-later
// The lists of a server's storage and of a node's devices, and the shutdown of a node.
import assert from "node:assert/strict";
import { ctl, open, serve, steps, until } from "./browser.js";

const { LISTS_SERVER: server, LISTS_PASSWORD: password } = process.env;
const ui = await open(await serve("n1"));
const valueOf = label => ui.dialog.getByLabel(label, { exact: true }).inputValue();

await steps({
  async "an export is chosen from the server's list"() {
    await ui.go("volumes");
    await ui.button("Add volume").click();
    await ui.fill({ How: "An NFS export", Name: "data1", Server: server });
    await ui.button("Find exports").click();
    await ui.sees("root may not write");
    await ui.dialog.getByRole("radio", { name: "/vms" }).check();
    assert.equal(await valueOf("Export"), `${server}:/vms`);
    await ui.audit("volume-exports");
  },

  async "a LUN behind CHAP is chosen from the server's list"() {
    await ui.fill({ How: "An iSCSI target" });
    await ui.fill({ Server: server });
    await ui.button("Find LUNs", ui.dialog).click();
    await ui.sees("it needs a CHAP user");
    await ui.sees("ext4");
    await ui.fill({ "CHAP user": "nodes", "CHAP password": password });
    await ui.button("Find LUNs", ui.dialog).click();
    await ui.dialog.getByRole("radio", { name: "LUN 3" }).check();
    assert.equal(await valueOf("Target and portals"), `iqn.2000-01.test.lab:chap@${server}:3260`);
    assert.equal(await valueOf("LUN number"), "3");
    assert.equal(await valueOf("WWID"), "naa.60000000000000000e00000000020003");
    await ui.audit("volume-luns");
    await ui.button("Cancel", ui.dialog).click();
  },

  async "a VM gets a device from the list, but none that its node uses"() {
    await ui.go("vms/web");
    await ui.button("Edit hardware").click();
    await ui.button("Host devices").click();
    await ui.sees("it shows the node's console");
    assert(await ui.dialog.getByRole("checkbox", { name: "UHD Graphics 630" }).isDisabled());
    await ui.dialog.getByRole("checkbox", { name: "Flex 170" }).check();
    await ui.audit("vm-host-devices");
    await ui.confirm("Save");
    assert.deepEqual(ctl("vm", "spec", "web").spec.host_devices, ["pci 0000:01:00.0"]);
    await ui.go("nodes/n1");
    await ui.more("PCI and USB devices");
    await ui.sees("VM web", ui.row("Flex 170"));
    await ui.audit("node-devices");
    await ui.close();
  },

  async "a node is shut down after its plan"() {
    await ui.go("nodes/n3");
    await ui.more("Shut down");
    await ui.sees("can cost the quorum", ui.dialog);
    await ui.audit("node-shutdown");
    await ui.confirm("Shut down");
    await until("n3 is shut down", () => ctl("node", "show", "n3").shut_down);
    await ui.sees("shut down", ui.main);
    await ui.button("Power on").waitFor();
  },
});
