// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of the page that need no browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { riskOf } from "../../frontends/console/dialogs/risks.js";
import { Terminal, keyText } from "../../frontends/console/guest/terminal.js";
import { brokenRuleOf } from "../../frontends/console/lib/advice.js";
import { run } from "../../frontends/console/lib/daemon.js";
import { model } from "../../frontends/console/lib/model.js";
import { searchVms } from "../../frontends/console/lib/vm_search.js";
import { bytes, commandLine, duration, label, when } from "../../frontends/console/lib/words.js";

function shown(pieces) {
  const terminal = new Terminal();
  for (const piece of pieces) terminal.write(piece);
  return [...terminal.history, ...terminal.runs().map(run => run.text)].join("").replace(/ +$/gm, "").trimEnd();
}

for (const [name, output, expected] of [
  ["overwrites", "abc\rx\b\tz", "xbc     z"],
  ["wraps only for another character", `${"x".repeat(80)}\r\n${"y".repeat(81)}`, `${"x".repeat(80)}\n${"y".repeat(80)}\ny`],
  ["keeps what scrolls away", `a${"\n".repeat(30)}b`, `a${"\n".repeat(30)} b`],
  ["clears and places", "old\x1b[2J\x1b[2;3Hnew", "\n  new"],
  ["edits a line", "abcdef\x1b[5D\x1b[2P\x1b[@\x1b[3C\x1b[K", "a de"],
  ["scrolls a region", "a\r\nb\r\nc\r\nd\x1b[2;3r\x1b[3H\n", "a\nc\n\nd"],
  ["skips what it does not know", "\x1b]0;title\x07\x1b]3008;x\x1b\\\x1b[?2004h\x1b(B\x1b[1;32mok", "ok"],
  ["bears huge numbers", "\x1b[99999999999L\x1b[999999999@\x1b[99Aok", "ok"],
]) test(`the terminal ${name}`, () => assert.deepEqual([shown([output]), shown([...output])], [expected, expected]));

test("the terminal tells its size", () => assert.equal(new Terminal().write("\x1b[999;999H\x1b[6n"), "\x1b[24;80R"));

test("keys", () => assert.deepEqual(
  [{ key: "c", ctrlKey: true }, { key: "V", ctrlKey: true, shiftKey: true }, { key: "ArrowUp" }, { key: "Shift" }].map(keyText),
  ["\x03", "", "\x1b[A", ""]));

test("a command for more VMs than a request holds", () =>
  assert.rejects(run(["vm", "start", Array.from({ length: 10000 }, (_, i) => `web${i}`).join()]), /limited to 64 KiB: select fewer/));

test("the figures of a large VM in an old cluster", () => assert.deepEqual(
  [bytes(64 * 2 ** 40), duration(3650 * 86400e3), when(2 ** 32 * 1000).slice(0, 7)], ["64 TiB", "3650 days", "2106-02"]));

test("a recommendation names only a rule of its own VM", () => {
  const broken = ["rule apart=shop: web10 and db1 are on the same node", "rule together=app: web1 and node are not on the same node",
    "rule spread=dns: ns1 and ns2 are among too many VMs in the same failure domain"];
  assert.deepEqual(["db1", "web1", "node", "ns1", "domain", "shop"].map(name => broken.indexOf(brokenRuleOf(name, broken))),
    [0, 1, 1, 2, -1, -1]);
});

test("the search for VMs", () => {
  const vms = [{ name: "Web1", state: "running", owner_name: "n1", to_name: "", tags: ["shop"], protection: "yes" },
    { name: "db1", state: "paused", owner_name: "n10", to_name: "", tags: [], protection: "no" }];
  assert.deepEqual(["", "web", "node:n1", "not protected", "tag:shop paused"].map(query => searchVms(vms, query).map(vm => vm.name).join()),
    ["Web1,db1", "Web1", "Web1", "db1", ""]);
});

for (const [words, value, args, options, name, yes] of [
  ["vm accept", null, ["a"], {}, "", []],
  ["vm accept", null, ["a"], { changed: true }, "", []],
  ["vm accept", null, ["a"], { "not-running": true }, "a", ["--yes"]],
  ["vm import", null, ["a.xml"], {}, "", []],
  ["vm backup remove", null, ["a", "2026"], {}, "", ["--yes"]],
  ["vm backup remove", null, ["a"], { all: true }, "a", ["--yes"]],
  ["replica failover", "VM", ["a"], {}, "a", ["--yes=a"]],
  ["validate", "NODE", [], {}, "", []],
  ["validate", "NODE", [], { switch: "n3" }, "n3", ["--yes=n3"]],
]) test(`the confirmation of ${words} ${Object.keys(options)}`, () => {
  model.commands.set(words, { options: [{ name: "yes", value }] });
  const risk = riskOf(words, args, options);
  assert.deepEqual([risk.name, risk.yes], [name, yes]);
});

test("words", () => assert.deepEqual([bytes(0), bytes(1536), duration(11240), label("NEW-VM"), commandLine(["notes=it's $x"])],
  ["0 B", "1.5 KiB", "11.2 s", "New VM", "clusterctl 'notes=it'\\''s $x'"]));
