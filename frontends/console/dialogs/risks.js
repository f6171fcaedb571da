// SPDX-License-Identifier: GPL-2.0-or-later
// Which commands get a red button, and which ask for a name first: all that do so in a shell, and a few more.
import { model } from "../lib/model.js";

const DANGEROUS = /\b(remove|reset|revert|stop|failover|offline|maintenance|disarm|approve|upgrade)$/;
const DANGEROUS_OPTIONS = ["force", "cold", "format", "format-anyway", "take-over", "abandon", "same-network"];

const isLun = name => !["dir", "nfs"].includes(model.volumes.find(volume => volume.name === name)?.driver ?? "");

/** @type {Record<string, (args: string[], options: Options) => any>} */
const NAMES = {
  "vm accept": ([name], options) => options["not-running"] && name,
  "vm remove": ([name], options) => options["with-disks"] && name,
  "vm snapshot revert": ([name]) => name,
  "vm backup restore": ([name], options) => options["in-place"] && (name ?? options.from),
  "vm backup remove": ([name, point]) => !point && name,
  "volume add": ([name], options) => options["format-anyway"] && name,
  "volume remove": ([name]) => isLun(name) && name,
  "replica failover": ([name]) => name,
  "replica stay": ([name], options) => options.force && name,
  "replica remove": ([name], options) => options.force && name,
  "validate": (_, options) => options.reset ?? options.switch,
};

/**
 * @param {string} words
 * @param {string[]} args
 * @param {Options} options
 * @returns {{name: string, danger: boolean, yes: string[]}} yes answers the command's question, once the user has typed the name
 */
export function riskOf(words, args, options) {
  const name = NAMES[words]?.(args, options) || "";
  const option = model.commands.get(words).options.find(one => one.name === "yes");
  // For these, --yes vouches that a VM runs nowhere else, or switches off a guard. A click is not enough.
  const isGrave = option?.value || ["vm accept", "vm import"].includes(words);
  return {
    name,
    danger: Boolean(name) || DANGEROUS.test(words) || DANGEROUS_OPTIONS.some(one => options[one] === true),
    yes: !option || isGrave && !name ? [] : [option.value ? `--yes=${name}` : "--yes"],
  };
}
