// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that adds or changes a channel of notifications. It shows only the fields of the chosen kind.
import { commandTask, openDialog } from "./dialog.js";
import { field, fields } from "./fields.js";

const KINDS = [["mail", "Mail"], ["webhook", "Webhook: Slack, ntfy, …"], ["program", "Your own program"],
  ["heartbeat", "Heartbeat: one request per minute"]];
const CA = { title: "Certificates to trust", help: "optional: a file on each node" };
const PARAMETERS = {
  mail: { to: { example: "ops@example.org", help: "separate addresses with commas" }, from: { help: "optional" } },
  webhook: { format: { choices: [["", "default (json)"], "json", "slack", ["text", "text (ntfy)"], "alertmanager"] }, ca: CA },
  program: { name: { title: "Program", help: "a file in /etc/clusterd/notify.d, on each node" } },
  heartbeat: { ca: CA },
};
// Many services have the secret in their URL.
const SECRETS = { url: { help: "stored encrypted, and not shown again" }, token: { type: "password", help: "optional: a bearer token" } };
const secretsOf = kind => ["webhook", "heartbeat"].includes(kind) ? SECRETS : {};

function task(values, old) {
  const pair = key => `${key}=${values[key]}`;
  const changes = Object.keys(PARAMETERS[values.kind]).filter(key => (values[key] ?? "") !== (old?.params[key] ?? "")).map(pair);
  const secrets = Object.keys(secretsOf(values.kind)).filter(key => values[key]).map(pair);
  if (!values.channel) return "Give the channel a name.";
  if (!changes.length && !secrets.length) return old ? "No changes yet." : "Enter a destination for the messages.";
  if (values.url && old?.params.url) changes.push("url=");
  return commandTask(old ? "notify set" : "notify add", secrets.length ? ["--secret-stdin"] : [],
    [values.channel, ...old ? [] : [values.kind], ...changes], secrets.length ? `${secrets.join("\n")}\n` : undefined);
}

/** @param {any} [old] the channel to change */
export const openChannel = old => openDialog({
  title: old ? `Change ${old.name}` : "Add channel", verb: old ? "Save" : "Add channel",
  values: { ...old?.params, url: "", channel: old?.name, kind: old?.kind ?? "mail" },
  form: values => [
    fields(!old && [field(values, "channel", { title: "Name", example: "ops" }), field(values, "kind", { choices: KINDS })],
      Object.entries({ ...secretsOf(values.kind), ...PARAMETERS[values.kind] }).map(([key, design]) => field(values, key, design))),
    old?.has_secret && "A new URL or token replaces all secrets of the channel."],
  task: values => task(values, old),
});
