// SPDX-License-Identifier: GPL-2.0-or-later
// A failed rehearsal. It begins with web1, whose guest did not come up in its rehearsal on n1.
import assert from "node:assert/strict";
import { open, serve, steps, until } from "./browser.js";

const ui = await open(await serve("n1", "alice"));

await steps({
  async "the VM's page has the result and the screen"() {
    await ui.go("vms/web1");
    await ui.sees("failed: the guest agent did not respond");
    const picture = ui.body.getByAltText("Screen of web1 in its rehearsal");
    await until("the picture is shown", () => picture.evaluate(image => image.naturalWidth > 0));
    await ui.audit("rehearsal");
  },

  async "the dialog says where the VM would be rehearsed"() {
    await ui.go("vms/web1/backups");
    await ui.button("Rehearse a failover").click();
    await ui.sees("web1 is rehearsed on n1, because", ui.dialog);
    assert.deepEqual(await ui.dialog.locator(".forecast .notice.bad").allInnerTexts(), []);
    await ui.close();
  },
});
