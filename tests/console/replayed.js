// SPDX-License-Identifier: GPL-2.0-or-later
// States that a lab cannot have: its real records are changed, and replayed in place of "watch". It follows daily.js.
import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import { clearInterval, setInterval } from "node:timers";
import { lab, open, serve, steps } from "./browser.js";

const MARKUP = "<img src=x onerror=alert(1)>";
const file = `${process.env.CONSOLE_SCRATCH}/replay`;
const real = lab(["ctl", "relay"], '{"id":1,"do":"watch","follow":false}\n').trim().split("\n").flatMap(line => JSON.parse(line).data);
const sample = table => real.find(change => change.table === table).record;
const changed = (table, id, members) => ({ table, id, record: { ...sample(table), id, ...members } });
const send = changes => appendFileSync(file, `${JSON.stringify([...changes, real.at(-1)])}\n`);
const range = (n, make) => Array.from({ length: n }, (_, i) => make(i));

send(real);
const pulse = setInterval(() => send([]), 5000);
const ui = await open(await serve("n1", "root", { CONSOLE_REPLAY: file }));
const plans = () => ui.sent.filter(text => text.includes('["balance","--plan"]')).length;

async function timed(what, changes, selector) {
  const begun = Date.now();
  send(changes);
  await ui.body.evaluate(async (body, wanted) => {
    const frame = () => new Promise(window.requestAnimationFrame);
    for (let frames = 0; !body.querySelector(wanted) && frames < 6000; frames++) await frame();
    await frame();
  }, selector);
  console.log(`${what}: ${Date.now() - begun} ms`);
  assert.equal(await ui.body.locator(selector).count(), 1);
}

await steps({
  async "without noVNC, the page names the package"() {
    await ui.go("vms/web1/screen");
    await ui.sees("need the package novnc");
  },

  async "a wrong address is explained"() {
    await ui.go(`vms/${encodeURIComponent(MARKUP)}`);
    await ui.sees(`There is no VM called ${MARKUP}`);
    await ui.go("");
  },

  async "many problems fold away, and markup stays text"() {
    send(range(9, i => ({ table: "problems", id: i + 1, record: { key: `new-${i}`, severity: "critical", text: MARKUP, subjects: [] } })));
    await ui.sees("5 more problems");
    await ui.sees(MARKUP);
    send(range(9, i => ({ table: "problems", id: i + 1, record: null })));
    await ui.sees("All is well.");
  },

  async "a node that cannot be fenced is marked, and comes before a reminder"() {
    const problem = (id, key) => ({ table: "problems", id, record: { key, severity: "warning", text: key, subjects: ["web1"] } });
    const nodes = real.filter(change => change.table === "nodes");
    send([...nodes.map(node => ({ ...node, record: { ...node.record, fenceable: false } })), changed("vms", sample("vms").id,
      { power_loss: false }), problem(1, "cluster-backup"), problem(2, "vms-unprotected")]);
    await ui.sees("It cannot be fenced", ui.node("n3"));
    await ui.sees("not if it loses power");
    await ui.shot("unfenced");
    await ui.go("vms/fresh");
    await ui.button("Start").click();
    await ui.sees("cannot be fenced", ui.dialog);
    await ui.button("Cancel").click();
    await ui.body.getByRole("link", { name: "Show" }).first().click();
    await ui.button("Test", ui.row("bmc-n3")).waitFor();
    send(nodes);
    await ui.go("");
  },

  async "1,000 VMs are drawn, changed and searched"() {
    const guest = (i, state) => changed("vms", 1000 + i, { name: `guest${i}`, state, owner_name: `n${1 + i % 12}` });
    const nodes = range(9, i => changed("nodes", 4 + i, { name: `n${4 + i}` }));
    await timed("1,000 VMs drawn", [...nodes, ...range(1000, i => guest(i, "running"))], "#tile-1999");
    await timed("one of them changed", [guest(0, "failed")], "#tile-1000.bad");
    await ui.shot("thousand");
    await ui.go("vms");
    await ui.body.getByLabel("Search VMs").fill("guest99 not node:n4");
    await ui.sees(/^9 of 10\d\d$/);
  },

  async "with so many VMs, neither changes nor visits repeat the balancer's plan"() {
    const before = plans();
    assert(before > 0);
    for (const state of ["running", "failed"]) {
      real.at(-1).record.index++;
      await ui.go("");
      await timed("a change", [changed("vms", 1000, { name: "guest0", state })], `#tile-1000[aria-label*=${state}]`);
      await ui.go("volumes");
    }
    assert.equal(plans(), before);
  },

  async "a LUN is removed only by its name, and an upgrade warns"() {
    const cluster = { ...sample("status").cluster, feature_level: 1, feature_possible: 2 };
    send([changed("volumes", 99, { name: "san", driver: "gfs2" }), changed("status", 1, { cluster })]);
    await ui.go("settings/commands");
    await ui.button("volume remove").click();
    await ui.fill({ Name: "san" });
    await ui.sees("Type san to confirm");
    assert(await ui.dialog.locator("button.danger").isDisabled());
    await ui.button("Cancel").click();
    await ui.button("cluster upgrade").click();
    await ui.sees(/from feature level 1 to 2.*no way back/);
    assert(await ui.dialog.locator("button.danger").isEnabled());
    await ui.button("Cancel").click();
  },

  async "a server without a cluster is told how to begin"() {
    send([changed("status", 1, { cluster: null, current: false })]);
    await ui.sees("clusterctl create NAME");
  },

  async "a silent daemon is noticed"() {
    clearInterval(pulse);
    await ui.page.clock.install();
    send(real);
    await ui.sees("Overview");
    await ui.page.clock.fastForward(31000);
    await ui.sees("has stopped answering");
  },
});
