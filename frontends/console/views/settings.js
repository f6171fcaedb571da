// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster's settings, its notifications and keys, and the list of all commands.
import { openChannel } from "../dialogs/channel.js";
import { action, guarded, openCommand } from "../dialogs/command.js";
import { commandTask, openDialog } from "../dialogs/dialog.js";
import { field } from "../dialogs/fields.js";
import { sentences } from "../dialogs/outcome.js";
import { h } from "../lib/dom.js";
import { ONCE, detail, hasRole, model } from "../lib/model.js";
import { badge, card, contains, facts, heading, hint, loaded, search, table, tabs } from "../lib/parts.js";
import { byName, capital, when } from "../lib/words.js";

const filters = { settings: { query: "" }, commands: { query: "" } };
const isChanged = setting => setting.value !== setting.default;

const openSetting = ({ name, value, help, unit, default: usual }) => openDialog({
  title: name, verb: "Save", values: { value },
  form: values => [hint(capital(help)), field(values, "value", { help: `default: ${usual || "empty"} ${unit}`, offers: [usual] })],
  task: values => values.value === value ? "No changes yet." : commandTask("settings set", [], [name, values.value]),
});

const settings = () => card("Changed settings first", search(filters.settings, "Search settings"), loaded(detail({ do: "settings" }), all =>
  table(all.filter(one => contains(filters.settings.query, one.name, one.help))
    .sort((a, b) => Number(isChanged(b)) - Number(isChanged(a)) || byName(a, b)), {
    Setting: one => [h("strong", one.name), hint(capital(one.help))],
    Value: one => [`${one.value} ${one.unit}`, isChanged(one) && hint(`default: ${one.default || "empty"}`)],
    Actions: one => guarded("Change", "settings set", () => openSetting(one)),
  }, "No setting matches.")));

const notifications = () => card("Channels", guarded("Add channel", "notify add", () => openChannel(), { look: "primary" }),
  loaded(detail({ do: "channels" }), all => table(all, {
    Name: one => [one.name, h("span.tag", one.kind)],
    Target: one => Object.entries(one.params).map(pair => pair.join("=")).join(" ") || one.has_secret && hint("kept secret"),
    State: one => one.problem ? [badge("failed"), hint(one.problem)] : `${one.waiting || "nothing"} waiting`,
    Tested: one => [when(one.test_ms),
      one.tests.map(({ node_name: node, problem }) => [" ", problem ? badge(`${node} failed`, "bad") : badge(node, "good")])],
    Actions: one => [action("Test", "notify test", [one.name]), guarded("Change", "notify set", () => openChannel(one)),
      action("Remove", "notify remove", [one.name])],
  }, "None. With a channel, the cluster notifies you of problems by mail, by webhook or through your own program.")));

const access = () => [
  card("Users", null, hint("Users log in with their accounts on the nodes. Their groups determine their role."), facts({
    Administrator: "root and the group clusterd: everything",
    Operator: "the group clusterd-operators: start, stop and move VMs, use their screens, drain nodes",
    Reader: "everybody else, unless read_access says otherwise: view only",
  })),
  card("API keys", action("Add key", "key add", [], { look: "primary" }), !hasRole("administrator")
    ? hint("Only administrators see the keys.")
    : loaded(detail({ do: "run", args: ["key", "list"] }, ONCE), ran => table(ran.exit ? [] : ran.result, {
      Name: key => key.name,
      Role: key => key.role,
      Expires: key => when(key.until_ms),
      Actions: key => action("Remove", "key remove", [key.name]),
    }, sentences(ran) || "None."))),
];

const commands = () => card("clusterctl commands", search(filters.commands, "Search commands"),
  table([...model.commands.values()].filter(one => contains(filters.commands.query, one.words, one.brief)), {
    Command: ({ words }) => guarded(words, words, () => openCommand(words, [], {})),
    Purpose: one => capital(one.brief),
    Role: one => one.role,
  }, "No command matches."));

export const settingsView = tab => [
  heading("Settings"),
  tabs("Settings", ["settings"], { "": "Cluster", notifications: "Notifications", access: "Access", commands: "All commands" }, tab),
  (new Map(Object.entries({ notifications, access, commands })).get(tab) ?? settings)(),
];
