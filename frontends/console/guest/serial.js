// SPDX-License-Identifier: GPL-2.0-or-later
// The serial console of a guest, by `clusterctl vm console`, which follows the VM when it moves.
import { spawn } from "../lib/daemon.js";
import { h, redraw } from "../lib/dom.js";
import { button, card, hint, notice } from "../lib/parts.js";
import { releaseKeyboard, whyClosed } from "./screen.js";
import { Terminal, keyText } from "./terminal.js";

/** @type {ReturnType<typeof spawn> | undefined} */
let process;
let terminal = new Terminal();
let problem = "";

function connect(name, ...options) {
  const decoder = new TextDecoder();
  process?.close();
  problem = "";
  process = spawn(["vm", "console", ...options, "--", name], bytes => {
    const answer = terminal.write(decoder.decode(bytes, { stream: true }));
    if (answer) process?.send(answer);
    redraw();
  }, why => {
    problem = why || "The console was closed.";
    redraw();
  });
  redraw();
}

function disconnect() {
  process?.close();
  terminal = new Terminal();
}

function type(event, text) {
  if (!text) return;
  event.preventDefault();
  process?.send(text);
}

/** @param {BriefVm} vm */
export const serialView = vm => whyClosed(vm) || card("Serial console",
  button("Take over", () => connect(vm.name, "--force"), { title: "Reconnect, and end any other user's session" }),
  problem && notice("warn", problem),
  h("div.terminal", {
    tabindex: 0, role: "application", "aria-label": `Serial console of ${vm.name}`,
    onkeydown: event => type(event, !releaseKeyboard(event) && keyText(event)),
    onpaste: event => type(event, event.clipboardData.getData("text").replace(/\r?\n/g, "\r")),
    mount(element) {
      connect(vm.name);
      element.focus();
      return disconnect;
    },
  }, h("pre", terminal.history.join(""), terminal.runs().map(({ text, inverse }) => h("span", { class: inverse && "inverse" }, text)))),
  hint("Press Enter for a prompt. Ctrl+Shift+V pastes. Shift+Esc releases the keyboard from the guest."));
