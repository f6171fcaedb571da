// SPDX-License-Identifier: GPL-2.0-or-later
// Users of a directory at Cockpit's own login, on the node that tests/lab/lib/directory.sh has set up. alice owns db1 and db2.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { ctl, lab, serveLogin, steps, until, visit } from "./browser.js";

const server = await serveLogin("n1");
const vm = name => ctl("vm", "show", name);
const onDisk = (name, command) => lab(["exec", "n1", "qemu-io", "-c", command, vm(name).essence.disks[0].source]);
const passwordOf = user => execFileSync(`${import.meta.dirname}/../lab/lib/directory_password.py`, [user], { encoding: "utf8" }).trim();
let ui;

/** Returns the status of Cockpit's answer. */
async function logIn({ page }, user, password) {
  await page.locator("#login-user-input").fill(user);
  await page.locator("#login-password-input").fill(password);
  const answer = page.waitForResponse(one => one.url().endsWith("/cockpit/login"));
  await page.locator("#login-button").click();
  return (await answer).status();
}

/** Opens a channel as any script in the page could. Returns its first lines, or else why it was closed. */
const tryChannel = (session, options, input) => session.body.evaluate((_, given) => new Promise(resolve => {
  const channel = window.cockpit.channel(given.options);
  let output = "";
  channel.addEventListener("message", (_, text) => {
    output += text;
    if (output.endsWith("\n")) resolve(output);
  });
  channel.addEventListener("close", (_, end) => resolve(end.problem ?? end.message ?? output));
  if (given.input) channel.send(given.input);
}), { options, input });

const attach = (kind, name) => tryChannel(ui, { payload: "stream", spawn: ["clusterctl", "vm", kind, "--", name], err: "message" });

/** Sends a command past the page's disabled buttons, and returns the code of its error. */
async function refusalOf(...args) {
  const request = `${JSON.stringify({ id: 1, do: "run", args })}\n`;
  const reply = JSON.parse(await tryChannel(ui, { payload: "stream", spawn: ["clusterctl", "relay"] }, request));
  return (reply.data?.result ?? reply).error?.code;
}

const OTHER_CHANNELS = [
  { payload: "stream", spawn: ["id"] },
  { payload: "stream", spawn: ["bash", "-c", "tty"], pty: true },
  { payload: "stream", spawn: ["clusterctl", "--version"] },
  { payload: "stream", address: "127.0.0.1", port: 22 },
  { payload: "fsread1", path: "/etc/hostname" },
];

await steps({
  async "Cockpit wants the code, a chosen group, and the filter"() {
    const login = await visit(server);
    assert.equal(await logIn(login, "alice", "alice-pw"), 401);
    assert.equal(await logIn(login, "tom", "tom-pw"), 401);
    assert.equal(await logIn(await visit(server), "mallory", passwordOf("mallory")), 403);
    lab(["exec", "n1", "mv", "/usr/local/bin/cockpit-bridge", "/usr/local/bin/away"]);
    assert.equal(await logIn(await visit(server), "alice", passwordOf("alice")), 403);
    lab(["exec", "n1", "mv", "/usr/local/bin/away", "/usr/local/bin/cockpit-bridge"]);
  },

  async "an administrator of the nodes has all of Cockpit"() {
    const carol = await visit(server, "/clusterd");
    assert.equal(await logIn(carol, "carol", passwordOf("carol")), 200);
    await carol.tile("web1", "n1").waitFor();
    for (const options of OTHER_CHANNELS)
      assert.match(await tryChannel(carol, options), /^(uid=\d+\(carol\)|\/dev\/pts|clusterctl |SSH-2|n1)/);
    await carol.page.close();
  },

  async "a confined user gets the page, and no other channel"() {
    ui = await visit(server, "/", { isAlone: true });
    assert.equal(await logIn(ui, "alice", passwordOf("alice")), 200);
    await ui.tile("web1", "n1").waitFor();
    await ui.shot("confined");
    for (const options of [
      ...OTHER_CHANNELS,
      { payload: "stream", spawn: ["clusterctl", "relay"], environ: ["PATH=/tmp"] },
      { payload: "stream", spawn: ["clusterctl", "relay"], host: "n2" },
      { payload: "dbus-json3", bus: "internal" },
    ]) assert.equal(await tryChannel(ui, options), "access-denied", JSON.stringify(options));
    assert.equal((await ui.page.request.get(`${server.url}/cockpit/@localhost/system/terminal.html`)).status(), 404);
    assert.equal(await refusalOf("metrics", "--output=/var/tmp/written"), "denied");
    await ui.go("settings/access");
    await ui.sees("lena");
  },

  async "she repairs her VM from a snapshot"() {
    onDisk("db1", "write -P 7 0 1M");
    await ui.go("vms/db1/snapshots");
    await ui.act("Take snapshot");
    onDisk("db1", "write -P 9 0 1M");
    await ui.button("Revert").click();
    await ui.confirmByName("Revert", "db1");
    await until("the VM is at rest", () => vm("db1").phase === "off");
    onDisk("db1", "read -P 7 0 1M");
    assert(ctl("events").some(event => event.text.includes("revert") && JSON.stringify(event).includes("alice")));
  },

  async "she uses the screen and the serial console of her VMs"() {
    await ui.act("Start");
    await until("it runs", () => vm("db1").state === "running");
    assert.match(await attach("screen", "db1"), /^RFB /);
    await ui.go("vms/db2/serial");
    await until("the guest calculates", async () => {
      await ui.page.keyboard.type("\necho sum-$((40+2))\n");
      return (await ui.body.locator(".xterm-rows").innerText()).includes("sum-42");
    });
  },

  async "she can change no other VM"() {
    const before = vm("web1");
    await ui.go("vms/web1/snapshots");
    assert(await ui.button("Take snapshot").isDisabled());
    for (const args of [["vm", "snapshot", "add", "web1", "x"], ["vm", "stop", "web1"], ["vm", "set", "web1", "tags=db"]])
      assert.equal(await refusalOf(...args), "denied", args.join(" "));
    for (const kind of ["screen", "console"]) assert.match(await attach(kind, "web1"), /alice.*web1/);
    for (const key of ["state", "tags", "snapshots"]) assert.deepEqual(vm("web1")[key], before[key]);
  },

  async "her session ends when she logs out"() {
    // Cockpit leaves the SSH agent of a refused login behind.
    const processes = () => lab(["exec", "n1", "sh", "-c", "pgrep -lU alice | grep -cv ssh-agent || true"]).trim();
    assert.notEqual(processes(), "0");
    await ui.button("Log out").click();
    await ui.page.locator("#login-user-input").waitFor();
    await until("no process of hers is left", () => processes() === "0");
  },
});
