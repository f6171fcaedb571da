// SPDX-License-Identifier: GPL-2.0-or-later
// Nodes die: another one, and the page's own. It begins with web1 and db1 on n3, and leaves n1 and n3 off.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { ctl, lab, open, serve, steps } from "./browser.js";

const first = await serve("n1");
const ui = await open(first);

await steps({
  async "the page outlasts a restart of its daemon"() {
    await ui.tile("web1", "n3").waitFor();
    lab(["service", "n1", "stop", "clusterd"]);
    await ui.sees("shows the state as of");
    assert(await ui.button("New VM").isDisabled());
    lab(["service", "n1", "start", "clusterd"]);
    await ui.body.locator(".view.stale").waitFor({ state: "detached" });
    await ui.sees(/^up$/, ui.node("n1"));
  },

  async "the death of another node is shown, and then its timeline"() {
    lab(["kill", "n3"]);
    await ui.sees(/^(lost|off|dead)/, ui.node("n3"));
    await ui.audit("lost");
    await ui.go("incidents");
    await ui.sees("2 VMs back after");
    await ui.audit("incident");
    await ui.button("Copy report").click();
    await ui.sees("was copied to the clipboard");
    assert.match(await ui.page.evaluate(() => window.navigator.clipboard.readText()),
      /n3 was lost[^]*bmc-n3: confirmed off[^]*web1: running on/);
    await ui.body.getByRole("link", { name: "Show the whole incident" }).first().click();
    await ui.sees("not known yet");
    await ui.sees(/^bmc-n3 (reported|was told)/);
    await ui.sees(/^measured: .*; forecast: /);
    await ui.sees(/ were spent /);
    await ui.audit("incident-page");
    const [saved] = await Promise.all([ui.page.waitForEvent("download"), ui.button("Save as text").click()]);
    assert.match(readFileSync(await saved.path(), "utf8"), /n3 was lost[^]*times are those of \w[^]*Cause: not known[^]*web1: measured/);
    await ui.page.emulateMedia({ media: "print" });
    assert.equal(await ui.body.locator(".head").first().isVisible(), false);
    await ui.shot("incident-on-paper");
    await ui.page.emulateMedia({ media: null });
    await ui.go("incidents/999");
    await ui.sees("There is no incident 999");
    await ui.go("vms/web1");
    await ui.sees(/Restarted on n\d, because n3 was lost/);
  },

  async "the dead node is the headline, and the forecasts name the rule and the quorum"() {
    ctl("vm", "migrate", "web1", "n1");
    ctl("vm", "migrate", "db1", "n2");
    ctl("vm", "set", "web1,db1", "apart=pair");
    await ui.go("nodes/n1");
    await ui.sees("Disk health");
    await ui.sees(/^Not watched: ./);
    await ui.sees("Show the incident", ui.body.locator(".health > .bad").first());
    await ui.button(/more problem/).click();
    assert.doesNotMatch(await ui.body.locator(".health").innerText(), /add memory/);
    await ui.shot("headline");
    await ui.button("What if it fails?").click();
    await ui.sees(/quorum/, ui.dialog);
    await ui.shot("what-if");
    await ui.page.keyboard.press("Escape");
  },

  async "the overview says that no other node may die"() {
    await ui.go("");
    await ui.sees("No quorum", ui.row("n1 dies"));
    await ui.sees(/Last incident: n3 was lost.*2 VMs back/);
    await ui.shot("after-failover");
  },

  async "the death of its own node sends the browser to another, which has no quorum"() {
    const second = await serve("n2");
    // Without a browser, that session would end before it is needed.
    await open(second);
    // The browser leaves by the watched record, which comes later than a node's own view. The list shows that record.
    ctl("node", "set", "n2", `web=${second.url}`, "placement=no");
    await ui.go("nodes");
    await ui.sees("drained");
    await ui.go("nodes/n2");
    await ui.sees(second.url, ui.body.locator("dl"));
    lab(["kill", "n1"]);
    first.stop();
    const begun = Date.now();
    await ui.page.waitForURL(`${second.url}/clusterd#/nodes/n2`);
    console.log(`on the other node after ${Date.now() - begun} ms`);
    await ui.sees("no quorum");
    await ui.go("");
    assert.match(await ui.button("New VM").getAttribute("title"), /without quorum/);
    await ui.audit("no-quorum");
  },
});
