// SPDX-License-Identifier: GPL-2.0-or-later
// Which commands get a red button, and which ask for a name first: all that do so in a shell, and a few more.
import type { Options } from "../api/commands";
import { hasProperty, model, named } from "../lib/model";

const DANGEROUS = /\b(remove|reset|revert|stop|shutdown|failover|offline|maintenance|disarm|approve|upgrade)$/;
const DANGEROUS_OPTIONS = [
  "force",
  "cold",
  "format",
  "format-anyway",
  "take-over",
  "abandon",
  "same-network",
  "restart",
  "shutdown",
];

/** A volume that the page does not know may be a LUN. */
const isLun = (name: string) => model.volumes.every(one => one.name !== name || hasProperty(one, "has_lun"));

const NAMES: Record<string, ((args: string[], options: Options) => string | boolean | undefined) | undefined> = {
  "node fence": ([name]) => name,
  "vm accept": ([name], options) => options["not-running"] && name,
  "vm apply": ([name], options) => options["delete-disks"] && name,
  "vm remove": ([name], options) => options["with-disks"] && name,
  "vm snapshot revert": ([name]) => name,
  "vm backup restore": ([name], options) => options["in-place"] && (name ?? options.from),
  "vm backup remove": ([name, point]) => !point && name,
  "image remove": ([file]) => !/\.iso$/i.test(file) && file.replace(/^[^:]*:/, ""),
  "volume add": ([name], options) => options["format-anyway"] && name,
  "volume remove": ([name]) => isLun(name) && name,
  "replica failover": ([name]) => name,
  "replica stay": ([name], options) => options.force && name,
  "replica remove": ([name], options) => options.force && name,
  validate: (_, options) => options.reset ?? options.switch,
};

/** The member `yes` answers the command's question, once the user has typed the name. */
export function riskOf(
  words: string,
  args: string[],
  options: Options,
): { name: string; danger: boolean; yes: string[] } {
  const name = String(NAMES[words]?.(args, options) || "");
  const option = named(model.commands.get(words)?.options ?? [], "yes");
  // For these, --yes vouches that a VM runs nowhere else, or switches off a guard. A click is not enough.
  const isGrave = option?.value || ["vm accept", "vm import"].includes(words);
  return {
    name,
    danger: Boolean(name) || DANGEROUS.test(words) || DANGEROUS_OPTIONS.some(one => options[one] === true),
    yes: !option || (isGrave && !name) ? [] : [option.value ? `--yes=${name}` : "--yes"],
  };
}
