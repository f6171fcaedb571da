// SPDX-License-Identifier: GPL-2.0-or-later
// The screen of a guest: noVNC on `clusterctl vm screen`, and still pictures where that is not possible.
import { spawn } from "../lib/daemon.js";
import { h, redraw } from "../lib/dom.js";
import { detail, every, hasRole } from "../lib/model.js";
import { badge, button, card, hint, notice, path } from "../lib/parts.js";
import { keysMenu, textForm } from "./keys.js";

const NOVNC = "../novnc/core/rfb.js";
const RETRY_MS = 1000;
const LONGEST_RETRY_MS = 30000;
const screen = { rfb: /** @type {any} */ (null), problem: "" };

function tell(rfb, problem) {
  Object.assign(screen, { rfb, problem });
  redraw();
}

/** noVNC takes any object with the members of a WebSocket. */
function socketTo(name) {
  /** @type {any} */
  const socket = { binaryType: "arraybuffer", protocol: "", readyState: "open", onopen: null, onerror: null, onmessage: null, problem: "" };
  const end = problem => {
    Object.assign(socket, { readyState: "closed", problem });
    socket.onclose?.({ code: 1000 });
  };
  const process = spawn(["vm", "screen", "--", name], data => socket.onmessage({ data }), end);
  socket.send = bytes => process.send(bytes.slice());
  socket.close = () => {
    process.close();
    queueMicrotask(() => end(socket.problem));
  };
  return socket;
}

/** Keeps the element connected until the returned function is called. A move of the VM cuts the connection. */
function show(element, name) {
  let rfb = null;
  let isOver = false;
  const connect = (Rfb, delayMs) => {
    if (isOver) return;
    const socket = socketTo(name);
    rfb = Object.assign(new Rfb(element, socket), { scaleViewport: true, background: "black" });
    rfb.addEventListener("connect", () => tell(rfb, ""));
    rfb.addEventListener("credentialsrequired", () => rfb.sendCredentials({ password: prompt(`VNC password of ${name}`) ?? "" }));
    rfb.addEventListener("disconnect", () => {
      rfb = null;
      if (isOver) return;
      const nextMs = screen.rfb ? RETRY_MS : Math.min(2 * delayMs, LONGEST_RETRY_MS);
      tell(null, screen.rfb ? "" : socket.problem || "The connection to the screen was closed.");
      setTimeout(() => connect(Rfb, nextMs), nextMs);
    });
  };
  import(NOVNC).then(module => connect(module.default, RETRY_MS),
    () => tell(null, "Keyboard and mouse need the package novnc on this node. Install it, and log in again."));
  return () => {
    isOver = true;
    rfb?.disconnect();
    tell(null, "");
  };
}

function picture(name, stamp) {
  const { data, error } = detail({ do: "picture", name }, stamp);
  if (error) return h("details", h("summary", "No screenshot is available."), hint(error));
  return data ? h("img.picture", { src: `data:image/png;base64,${data.base64}`, alt: `Screen of ${name}` }) : hint("Loading…");
}

/**
 * The reason why screen and serial console cannot be used, if there is one.
 * @param {BriefVm} vm
 */
export function whyClosed(vm) {
  if (!hasRole("operator")) return notice("idle", "This requires the operator role.");
  return !vm.runs && !["paused", "stopping"].includes(vm.state) && notice("idle", `${vm.name} is ${vm.state}.`);
}

/** @param {BriefVm} vm */
export const preview = vm =>
  !whyClosed(vm) && card("Screen", h("a", { href: path("vms", vm.name, "screen") }, "Open"), picture(vm.name, every(20)));

/** @param {BriefVm} vm */
export function screenView(vm) {
  const { rfb, problem } = screen;
  const props = { disabled: !rfb };
  return whyClosed(vm) || card("Screen",
    [rfb ? badge("connected", "good") : !problem && badge("connecting", "busy"), button("Type here", () => rfb.focus(), props),
      keysMenu(rfb),
      button("Full screen", () => document.querySelector(".screen")?.requestFullscreen().then(() => rfb.focus()), props)],
    problem && [notice("warn", problem), picture(vm.name, every(2))],
    h("div.screen", { key: `on ${vm.owner_name}`, hidden: Boolean(problem), mount(element) {
      element.addEventListener("keydown", releaseKeyboard, true);
      // noVNC releases held keys only when the whole window loses the focus.
      element.addEventListener("focusout", () => window.dispatchEvent(new Event("blur")));
      return show(element, vm.name);
    } }),
    !problem && textForm(rfb),
    rfb && hint("Shift+Esc releases the keyboard from the guest."));
}

/** The guest gets Tab, too, so another key must lead out. */
export function releaseKeyboard(event) {
  if (event.key !== "Escape" || !event.shiftKey) return false;
  event.preventDefault();
  event.stopPropagation();
  event.currentTarget.closest(".card").querySelector("button").focus();
  return true;
}
