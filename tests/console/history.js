// SPDX-License-Identifier: GPL-2.0-or-later
// The history of a VM, the search, and acknowledged warnings. It begins with the stopped VM shop.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { ctl, lab, open, serve, steps } from "./browser.js";

const ui = await open(await serve("n1", "alice"));

async function exported(button) {
  const [download] = await Promise.all([ui.page.waitForEvent("download"), ui.button(button).click()]);
  return readFileSync(await download.path(), "utf8");
}

await steps({
  async "the history has old and new values, and its exports are those of clusterctl"() {
    ctl("vm", "set", "shop", "priority=high", 'notes==1+1;"@x <b>invoices</b>');
    await ui.go("vms/shop/events");
    await ui.sees("priority: medium → high", ui.panel("Its events"));
    await ui.sees("<b>invoices</b>", ui.panel("Its events"));
    await ui.audit("history");
    assert.equal(await exported("Export CSV"), lab(["ctl", "vm", "history", "shop", "--csv"]));
    assert.deepEqual(JSON.parse(await exported("Export JSON")), ctl("vm", "history", "shop"));
  },

  async "the search finds a MAC address and a note"() {
    for (const word of [ctl("vm", "show", "shop").essence.nics[0].mac.toUpperCase(), "invoices"]) {
      await ui.body.getByRole("combobox", { name: "Search the cluster" }).fill("no such thing");
      await ui.sees("Nothing was found.", ui.body);
      await ui.body.getByRole("combobox", { name: "Search the cluster" }).fill(word);
      await ui.sees("shop", ui.body.getByRole("listbox", { name: "Hits" }));
    }
    await ui.page.keyboard.press("Escape");
  },

  async "an acknowledged warning leaves the head of the page, and stays in the bell"() {
    ctl("disarm", "--for", "1h");
    const bell = ui.body.getByRole("button", { name: /^\d+ problems?$/ });
    const warning = ui.body.locator(".problem").filter({ hasText: "disarmed by" });
    await bell.click();
    await ui.button("Acknowledge", warning).click();
    await ui.fill({ Reason: "new switch" });
    await ui.confirm("Acknowledge");
    if (!await ui.dialog.count()) await bell.click();
    await ui.sees(/Acknowledged by alice, .*: new switch/, warning);
    assert.doesNotMatch(await ui.body.locator(".health").innerText(), /disarmed by/);
    await ui.audit("acknowledged");
    await ui.act("Reopen", {}, { within: warning });
    if (!await ui.dialog.count()) await bell.click();
    await ui.button("Acknowledge", warning).waitFor();
    ctl("arm");
  },
});
