// SPDX-License-Identifier: GPL-2.0-or-later
// The forms for volumes on an array. The nodes are whole machines, and have not logged in to it yet.
import assert from "node:assert/strict";
import { ctl, lab, open, serve, steps } from "./browser.js";

const { SAN_PORTAL: portal, SAN_FIRST: first, SAN_SECOND: second } = process.env;
const EMPTY = { "Layout": "lvm", "Create an empty volume on the blank LUN": true };
const ui = await open(await serve("n1"));

await steps({
  async "a volume is added from the list of its iSCSI target"() {
    await ui.go("volumes");
    await ui.button("Add volume").click();
    await ui.fill({ "How": "An iSCSI target", "Name": "data1", "Server": portal, ...EMPTY });
    await ui.button("Find LUNs", ui.dialog).click();
    await ui.dialog.getByRole("radio", { name: first }).check();
    await ui.audit("volume-iscsi");
    await ui.confirm("Add volume");
    assert.equal(ctl("volume", "show", "data1").iscsi.portals.length, 2);
  },

  async "a search leaves the sessions and the records of open-iscsi as they are"() {
    const traces = () => lab(["exec", "n1", "sh", "-c", `iscsiadm -m session -P 1; dmesg | grep -c 'connection.*error';
      find /etc/iscsi /var/lib/iscsi -printf '%p %T@\\n'; true`]);
    const before = traces();
    assert.match(before, /LOGGED_IN/);
    assert.deepEqual(ctl("volume", "find", portal).luns.map(lun => lun.use), ["volume data1", ""]);
    assert.equal(traces(), before);
  },

  async "the next LUN is picked from a list"() {
    await ui.button("Add volume").click();
    await ui.fill({ How: "A SAN LUN that the nodes see", Name: "data2", ...EMPTY });
    await ui.dialog.getByRole("radio", { name: second }).check();
    await ui.audit("volume-lun");
    await ui.confirm("Add volume");
    assert.equal(ctl("volume", "show", "data2").wwid, second);
  },

  async "the view of a volume shows its portals, and its settings can be changed"() {
    await ui.go("volumes/data1");
    await ui.sees("10.80.0.254", ui.panel("Details"));
    await ui.audit("volume-san");
    await ui.act("Settings", { "The array may be away for": "90" }, { within: ui.main, verb: "Save" });
    assert.equal(ctl("volume", "show", "data1").array_failover_s, 90);
  },
});
