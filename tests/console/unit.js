// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of the page that need no browser.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { load } from "./sources.js";

const {
  actionOf, bytes, commandLine, consequencesOf, duration, inputsTask, keepWord, label, model, nightOf, parseKeep,
  parseSchedule, person, riskOf, run, scheduleWord, searchVms, setZone, timesOf, valuesAt, when, zoneName,
} = load("actions/remedies", "dialogs/inputs", "dialogs/outcome", "dialogs/risks", "lib/daemon", "lib/history",
  "lib/model", "lib/schedule", "lib/vm_search", "lib/words");

test("a remedy becomes a button by its arguments alone", () => {
  const words = ["vm stop", "vm backup cancel", "replica resume", "node set", "rule list", "fence add"];
  for (const one of words) model.commands.set(one, { options: [], args: [] });
  const button = (line, ...needs) => actionOf({ command: line.split(" "), needs })?.text;
  assert.deepEqual(
    [button("vm stop DB"), button("vm backup cancel db"), button("replica resume db --to paris"), button("rule list"),
      button("fence add NAME AGENT", "NAME", "AGENT"), button("node set n1 link=ADDRESS", "link=ADDRESS"), button("constructor")],
    ["Shut down: DB", "Cancel backup: db", "Resume replication: db", "Show rules", "Add fence device", undefined, undefined]);
});

test("the worst consequence comes first, also among several VMs", () => {
  const told = (...severities) => ({ consequences: severities.map(severity => ({ severity, text: severity })) });
  const result = [{ name: "a", exit: 0, result: told("outage", "detail") }, { name: "b", exit: 0, result: told("loss", "note") },
    { name: "c", exit: 1, result: { error: { text: "no" } } }, { name: "d", exit: null, result: null }];
  assert.deepEqual(consequencesOf({ exit: 1, result, said: "Warning: only words" }).map(one => one.text),
    ["c: no", "b: loss", "a: outage", "b: note", "d: not tried", "a: detail"]);
});

test("a refusal's field leads to its input", () => {
  model.commands.set("x", { options: [], args: [{ name: "NAME" }, { name: "NEW-NAME" }, { name: "KEY=VALUE" }] });
  const inputs = [{ id: "--rate" }, { id: "new", value: "n" }, { id: "ha=" }];
  assert.deepEqual(["--rate", "NEW-NAME", "ha", "NAME", "--other"].map(inputsTask("x", ["old"], { inputs }, {}).memberOf),
    ["--rate", "new", "ha=", undefined, undefined]);
});

test("times are in the zone of the node", () => {
  setZone("Asia/Tokyo");
  setZone(":/etc/odd");
  assert.deepEqual([when(1700000000000), zoneName()], ["2023-11-15 07:13:20", "Asia/Tokyo"]);
  setZone();
});

test("a form sends only changed keys, and no secret in its arguments", () => {
  const inputs = [{ id: "a=", value: "1" }, { id: "b=", value: "2", cleared: "none" }, { id: "password=", isSecret: true }];
  assert.equal(inputsTask("x set", ["n"], { inputs }, { "b=": "", "password=": "p" }).line, "clusterctl x set --secret-stdin n b=none");
});

test("a new passphrase must be typed twice", () => {
  const inputs = [{ id: "p=", isSecret: true, isRepeated: true }];
  assert.match(inputsTask("x", [], { inputs }, { "p=": "one", "again p=": "onw" }), /twice/);
  assert.equal(inputsTask("x", [], { inputs }, { "p=": "one", "again p=": "one" }).line, "clusterctl x --secret-stdin");
});

test("schedules and retention survive the form", () => {
  assert.deepEqual(["no", "2:30", "every 4h", "fri-mon,wed 22:00"].map(text => scheduleWord(parseSchedule(text))),
    ["", "02:30", "every 4h", "mon,wed,fri,sat,sun 22:00"]);
  assert.equal(keepWord({ ...parseKeep("3,7d,4w,1y"), w: null }), "3,7d,1y");
});

test("a night spans midnight", () =>
  assert.deepEqual([11, 23, 26].map(hour => new Date(nightOf(new Date(2026, 0, 5, hour).getTime())).getUTCDate()), [4, 5, 5]));

test("a graph has gaps where nothing is known", () => {
  const history = { step_ms: 60e3, end_ms: 630e3, cpu: [970, 0, null] };
  assert.deepEqual(timesOf(history, 180), [420, 480, 540, 600]);
  assert.deepEqual(valuesAt([420, 480, 540, 600, 660], history, "cpu"), [null, 970, 0, null, null]);
});

test("a user is named without a number", () => assert.equal(person("stopped by alice(5001) via n1."), "stopped by alice."));
test("another number in brackets stays", () => assert.equal(person("see clusterd(8)"), "see clusterd(8)"));

test("a command for more VMs than a request holds", () =>
  assert.rejects(run(["vm", "start", Array.from({ length: 10000 }, (_, i) => `web${i}`).join()]), /limited to 64 KiB: select fewer/));

test("the figures of a large VM in an old cluster", () => assert.deepEqual(
  [bytes(64 * 2 ** 40), duration(3650 * 86400e3), when(2 ** 32 * 1000).slice(0, 7)], ["64 TiB", "3650 days", "2106-02"]));

test("the search for VMs", () => {
  const vms = [{ name: "Web1", state: "running", owner_name: "n1", to_name: "", tags: ["shop"], protection: "yes" },
    { name: "db1", state: "paused", owner_name: "n10", to_name: "", tags: [], protection: "no" }];
  assert.deepEqual(["", "web", "node:n1", "not protected", "tag:shop paused"].map(query => searchVms(vms, query).map(vm => vm.name).join()),
    ["Web1,db1", "Web1", "Web1", "db1", ""]);
});

test("the search finds MAC addresses, all IP addresses and notes", () => {
  const vm = (name, more) => ({ name, state: "running", owner_name: "n1", to_name: "", tags: [], ...more });
  const vms = [vm("a", { macs: ["52:54:00:ab:cd:ef"], addresses: ["10.0.0.17"], notes: "Must be stopped for Invoices" }),
    vm("b", { macs: ["52:54:00:00:00:01"], more_addresses: ["10.0.0.1", "2001:db8::1"] })];
  const queries = ["52-54-00-AB-CD-EF", "5254.00ab.cdef", "52:54:00", "mac:00:01", "10.0.0.1", "ip:10.0.0.1", "ip:2001:db8::1",
    "invoice", "stopped", "note:stopped"];
  assert.deepEqual(queries.map(query => searchVms(vms, query).map(one => one.name).join()),
    ["a", "a", "a,b", "b", "a,b", "b", "b", "a", "", "a"]);
});

for (const [words, value, args, options, name, yes] of [
  ["vm accept", null, ["a"], {}, "", []],
  ["vm accept", null, ["a"], { changed: true }, "", []],
  ["vm accept", null, ["a"], { "not-running": true }, "a", ["--yes"]],
  ["vm apply", null, ["a", "-"], { "delete-disks": true }, "a", ["--yes"]],
  ["image remove", null, ["data1:a/vda.qcow2"], {}, "a/vda.qcow2", ["--yes"]],
  ["vm import", null, ["a.xml"], {}, "", []],
  ["vm backup remove", null, ["a", "2026"], {}, "", ["--yes"]],
  ["vm backup remove", null, ["a"], { all: true }, "a", ["--yes"]],
  ["replica failover", "VM", ["a"], {}, "a", ["--yes=a"]],
  ["node fence", "", ["n2"], {}, "n2", ["--yes"]],
  ["validate", "NODE", [], {}, "", []],
  ["validate", "NODE", [], { switch: "n3" }, "n3", ["--yes=n3"]],
]) test(`the confirmation of ${words} ${Object.keys(options)}`, () => {
  model.commands.set(words, { options: [{ name: "yes", value }] });
  const risk = riskOf(words, args, options);
  assert.deepEqual([risk.name, risk.yes], [name, yes]);
});

test("words", () => assert.deepEqual([bytes(0), bytes(1536), duration(11240), label("NEW-VM"), commandLine(["notes=it's $x"])],
  ["0 B", "1.5 KiB", "11.2 s", "New VM", "clusterctl 'notes=it'\\''s $x'"]));

{
  const page = load("actions/vm", "lib/model", "lib/vm_search", "ui/actions", "ui/states", "views/backups", "views/events",
    "views/incidents");
  const stopped = { name: "db", state: "stopped", wanted: "running", runs: false, op: 0, tries: 0, detail: "", tags: [] };

  test("a VM that should run and does not is red, and the search finds it", () => {
    for (const [members, tone] of [
      [{}, "bad"],
      [{ op: 7, detail: "no node can take it" }, "bad"],
      [{ state: "paused" }, "bad"],
      [{ state: "unknown" }, "bad"],
      [{ state: "starting", op: 7, tries: 2 }, "bad"],
      [{ state: "starting", op: 7 }, "busy"],
      [{ op: 7 }, "idle"],
      [{ op: 7, detail: "it waits for its turn", on_its_way: true }, "idle"],
      [{ wanted: "stopped" }, "idle"],
      [{ unmanaged: true }, "idle"],
      [{ state: "unknown", last_known: "running" }, "warn"],
      [{ state: "unknown", runs: true }, "warn"],
    ]) {
      const vm = { ...stopped, owner_name: "", ...members };
      assert.deepEqual([page.vmTone(vm), page.searchVms([vm], "down").length], [tone, Number(tone === "bad")], JSON.stringify(members));
    }
  });

  test("an outage is bounded only by its whole length, rounded up", () => {
    const told = (vms, notice_ms = 11e3) => page.recoveryOf({ vms, notice_ms, budget_ms: 60e3 });
    assert.equal(told([{ up_ms: 2400, ready_ms: 2710, outage_ms: 13710 }, { up_ms: 900, ready_ms: 1000, outage_ms: 12e3 }]),
      "2 VMs back after 13.8 s at most");
    assert.equal(told([{ up_ms: 130e3, ready_ms: 134e3, outage_ms: 145e3 }]),
      "1 VM back after 3 min at most, 1 started later than the budget of 60 s");
    assert.equal(told([{ up_ms: 2400, ready_ms: 2400, outage_ms: 13400 }]), "1 VM back after 13.4 s or more");
    assert.equal(told([{ up_ms: 2400, outage_ms: 0 }, { awaited: true }]), "1 VM back after 13.4 s or more, 1 VM still down");
    assert.equal(told([{ up_ms: 2400, outage_ms: 2400 }], 0), "1 VM back after 2.4 s or more");
  });

  test("a night shows a failed backup, unless a later one has succeeded", () => {
    const at = hour => new Date(2026, 0, 5, hour).getTime();
    const judged = (points, failures) => page.judgeNight(Date.UTC(2026, 0, 5), points.map(hour => ({ at_ms: at(hour) })),
      failures.map(hour => ({ begun_ms: at(hour), text: "the store is full" })));
    assert.deepEqual([[[], []], [[], [26]], [[27], [26]], [[25], [26]], [[], [2]]].map(lists => judged(...lists)[0]),
      ["", "bad", "good", "warn", ""]);
    assert.match(judged([], [26])[1], /failed attempt \(the store is full\)/);
  });

  test("an event belongs to the volume in its arguments", () => {
    const event = { subject: "storage", text: "data1 waits for volume data2", args: { volume: "data1" } };
    assert.deepEqual(["volume data1", "volume data2"].map(about => page.isAbout(event, about)), [true, false]);
    assert(page.isAbout({ subject: "storage", text: "volume data1: n1 owns it" }, "volume data1"));
  });

  test("a button is disabled by the daemon's answer for its row of the table of overlaps", () => {
    const source = path => readFileSync(new URL(`../../clusterd/core/overlap/${path}_rules.def`, import.meta.url), "utf8");
    const rows = table => [...source(table).matchAll(/^ROW\(\w+, "([\w-]+)"/gm)].map(match => match[1]);
    const refused = requests => [{ work: "backup", reason: "its backup is under way", requests }];
    page.model.status = { current: true, cluster: { feature_level: 4 }, refused: refused(rows("cluster")) };
    page.model.volumes = [{ for_backups: true }];
    const disabled = (state, requests) => page.vmActions({ ...stopped, state, detail: "x", refused: refused(requests) })
      .filter(action => action?.unless?.includes?.("its backup is under way (work: backup)")).map(action => action.text);
    assert.deepEqual(disabled("running", rows("vm")),
      ["Shut down", "Migrate", "Edit hardware", "Reboot", "Pause", "Reset", "Power off", "Take snapshot", "Back up now"]);
    assert.deepEqual(disabled("stopped", ["start", "copy"]), ["Start", "Clone", "Convert to template"]);
    assert.deepEqual(disabled("running", ["stop-windows"]), ["Shut down"]);
    for (const words of Object.keys(page.CLUSTER_REQUESTS)) {
      page.model.commands.set(words, { role: "reader" });
      assert.match(page.whyNot({ words }), /work: backup/, words);
    }
  });
}
