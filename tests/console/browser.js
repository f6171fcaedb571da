// SPDX-License-Identifier: GPL-2.0-or-later
// Chromium on the page of a lab. A session fails on any script error, breach of the security policy, or request to another host.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

// Unlike import, require() searches NODE_PATH.
const require = createRequire(import.meta.url);
const { lab_dir: labDir, CONSOLE_SHOTS: shots, CONSOLE_LIMIT_S: limit = 120 } = process.env;
const LIMIT_MS = limit * 1000;
export const DESKTOP = { width: 1440, height: 900 };

export const lab = (args, input = "") => execFileSync(`${labDir}/lab`, args, { encoding: "utf8", input, stdio: "pipe" });
export const ctl = (...args) => JSON.parse(lab(["ctl", ...args, "--json"]) || "null");
export const farCtl = (...args) => JSON.parse(execFileSync(`${labDir}/far/clusterctl`, [...args, "--json"], { stdio: "pipe" }));

export async function until(what, holds) {
  for (const end = Date.now() + LIMIT_MS; !await holds(); await sleep(200)) assert(Date.now() < end, `in vain for: ${what}`);
}

async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  await once(server.close(), "close");
  return port;
}

const servers = [];
const sessions = [];
const browser = await require("playwright-core").chromium.launch({ executablePath: "/usr/bin/chromium",
  args: ["--disable-gpu", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"] });

async function startServer(port, program, args, { env, stop }) {
  const child = spawn(program, args, { env: { ...process.env, ...env }, stdio: ["ignore", "inherit", "inherit"] });
  const server = { url: `http://127.0.0.1:${port}`, stop: stop ?? (() => child.kill()) };
  servers.push(server);
  await until("Cockpit answers", () => fetch(`${server.url}/ping`).then(answer => answer.ok, () => false));
  return server;
}

export async function serve(node, user = "root", env = {}) {
  const port = await freePort();
  return startServer(port, fileURLToPath(new URL("serve", import.meta.url)), [labDir, node, port, user], { env });
}

/** The node's own Cockpit, with its login. It runs in the node, and inherits a socket that listens on this machine. */
export async function serveLogin(node) {
  const port = await freePort();
  const script = `echo $$ >/run/lab/cockpit.pid
    LISTEN_PID=$$ COCKPIT_WS_PROCESS_IDLE=3600 exec /usr/lib/cockpit/cockpit-ws --no-tls >>/var/log/cockpit.log 2>&1`;
  return startServer(port, "systemd-socket-activate",
    ["--listen", `127.0.0.1:${port}`, "-E", "LAB_BUILD", `${labDir}/lab`, "exec", node, "sh", "-c", script],
    { stop: () => lab(["exec", node, "sh", "-c", "kill $(cat /run/lab/cockpit.pid)"]) });
}

class Session {
  faults = [];
  sent = [];

  constructor(page, isAlone) {
    this.page = page;
    this.body = (isAlone ? page : page.frameLocator("iframe[name$='/clusterd']")).locator("body");
    this.main = this.body.locator("main");
    this.dialog = this.body.locator("[role=dialog]");
    this.tasks = this.body.locator(".tasks");
    page.setDefaultTimeout(LIMIT_MS);
    page.on("websocket", socket => socket.on("framesent", frame => this.sent.push(String(frame.payload))));
    // Cockpit's own pages complain of the services that a lab lacks.
    page.on("pageerror", error => /\/clusterd\//.test(error.stack) && this.faults.push(error.stack));
    page.on("console", message => {
      const isOurs = message.type() === "error" && /\/clusterd\//.test(message.location().url);
      // noVNC 1.6 leaks a frame when it probes for H.264.
      if (isOurs && !/^(Failed to load resource|A VideoFrame)/.test(message.text())) this.faults.push(message.text());
    });
  }

  async go(path) {
    await this.body.evaluate((_, hash) => new Promise(resolve => {
      if (window.location.hash === hash) resolve();
      window.addEventListener("hashchange", () => setTimeout(resolve, 10), { once: true });
      window.location.hash = hash;
    }), `#/${path}`);
    await this.body.locator(".loading").first().waitFor({ state: "detached" });
  }

  sees = (text, within = this.body) => within.getByText(text).filter({ visible: true }).first().waitFor();
  button = (name, within = this.body) => within.getByRole("button", { name, exact: true }).first();
  row = text => this.body.getByRole("row").filter({ hasText: text });
  node = name => this.body.getByRole("region", { name: `Node ${name}` });
  tile = (vm, node) => this.node(node).getByRole("link", { name: `${vm}: running` });

  panel = name => this.main.getByRole("region", { name, exact: true });
  device = name => this.dialog.getByRole("group", { name, exact: true });
  choose = name => this.body.getByRole("menuitem", { name, exact: true }).click();

  async more(name) {
    await this.button("More").click();
    await this.choose(name);
  }

  async close() {
    await this.button("Close", this.dialog).click();
  }

  async fill(values, within = this.dialog) {
    for (const [name, value] of Object.entries(values)) {
      const field = within.getByLabel(name, { exact: true });
      if (typeof value === "boolean") await field.setChecked(value);
      else if (await field.evaluate(element => element.tagName === "SELECT")) await field.selectOption(value);
      else await field.fill(value);
    }
  }

  /** Waits for the note of a success, dismisses it, and returns its text. */
  async succeeds() {
    const result = this.body.locator(".notes > :is(.good, .warn, .bad), .forecast .notice.bad").first();
    const text = await result.innerText();
    assert.match(text, /: (done|started)/);
    // A dialog may still cover the note, and the note may fade by itself.
    await result.evaluateAll(([note]) => note?.querySelector("[aria-label=Dismiss]").click());
    return text;
  }

  async confirm(verb) {
    const refusal = this.dialog.locator(".forecast .notice.bad");
    await this.dialog.locator("[type=submit]:enabled").or(refusal).first().waitFor();
    assert.deepEqual(await refusal.allInnerTexts(), []);
    await this.button(verb, this.dialog.locator(".foot")).click();
    return this.succeeds();
  }

  /** The button is red, and waits for the right name. */
  async confirmByName(verb, name) {
    await this.fill({ [`Type ${name} to confirm`]: `${name}x` });
    assert(await this.dialog.locator("button.pf-m-danger").isDisabled());
    await this.fill({ [`Type ${name} to confirm`]: name });
    await this.shot(`confirm-${verb}`);
    await this.confirm(verb);
  }

  /** Presses a button, fills in its dialog, and confirms. */
  async act(text, values = {}, { within = this.body, verb = text } = {}) {
    await this.button(text, within).click();
    await this.fill(values);
    return this.confirm(verb);
  }

  async shot(name) {
    if (shots) await this.body.screenshot({ path: `${shots}/${name.replaceAll("/", "-")}.png` });
  }

  /** axe-core finds nothing in light or dark, and the view fits a phone. */
  async audit(name) {
    const frame = await (await this.body.elementHandle()).ownerFrame();
    if (!await frame.evaluate(() => "axe" in window)) await frame.evaluate(require("axe-core").source);
    for (const isDark of [true, false]) {
      const found = await frame.evaluate(async dark => {
        window.localStorage.setItem("shell:style", dark ? "dark" : "light");
        window.dispatchEvent(new window.Event("storage"));
        for (const fading of document.getAnimations().filter(one => one.effect.getTiming().iterations === 1)) fading.finish();
        const options = { resultTypes: ["violations"], preload: false, ...dark && { runOnly: ["color-contrast"] } };
        return (await window.axe.run(options)).violations.map(rule => `${rule.id} at ${rule.nodes[0].html}`);
      }, isDark);
      this.faults.push(...found.map(text => `${name}: ${text}`));
      await this.shot(isDark ? `${name}-dark` : name);
    }
    await this.page.setViewportSize({ width: 390, height: 800 });
    await frame.waitForFunction(() => window.innerWidth <= 390);
    const isTooWide = () => [...document.querySelectorAll("html, main, .body")].some(box => box.scrollWidth > box.clientWidth);
    if (await frame.evaluate(isTooWide)) this.faults.push(`${name}: too wide`);
    await this.shot(`${name}-phone`);
    await this.page.setViewportSize(DESKTOP);
  }
}

/** `prepare` runs in each frame before its own scripts. `isAlone`: the page will come without Cockpit's menu. */
export async function visit(server, path = "/", { prepare = () => {}, isAlone = false } = {}) {
  const permissions = ["clipboard-read", "clipboard-write"];
  const context = await browser.newContext({ viewport: DESKTOP, reducedMotion: "reduce", permissions });
  await context.addInitScript(prepare);
  const session = new Session(await context.newPage(), isAlone);
  sessions.push(session);
  context.on("request", request => {
    if (!servers.some(one => one.url === new URL(request.url()).origin)) session.faults.push(`a request to ${request.url()}`);
  });
  await session.page.goto(server.url + path);
  return session;
}

export async function open(server, prepare) {
  const session = await visit(server, "/clusterd", { prepare });
  await session.body.locator("h1:not(.loading)").waitFor();
  return session;
}

/** Runs the steps in order, or those that match $CONSOLE_ONLY, and ends the program. */
export async function steps(all) {
  for (const [name, step] of Object.entries(all).filter(([title]) => title.match(process.env.CONSOLE_ONLY))) {
    const begun = Date.now();
    try {
      await step();
      assert.equal(sessions.flatMap(session => session.faults.splice(0)).join("\n"), "");
      console.log(`ok: ${name} (${Date.now() - begun} ms)`);
    } catch (error) {
      console.log(`FAILED: ${name}: ${error.stack}`);
      const session = sessions.findLast(one => !one.page.isClosed());
      console.log(session?.faults,
        await session?.body.innerText({ timeout: 5000 }).then(text => text.replace(/\s*\n/g, " | ")).catch(String));
      await session?.shot("failed");
      process.exitCode = 1;
      if (!process.env.CONSOLE_GO_ON) break;
      await session?.page.keyboard.press("Escape");
    }
  }
  await closeBrowser();
}

export async function closeBrowser() {
  await browser.close();
  process.exit();
}

process.on("exit", () => servers.forEach(server => server.stop()));
