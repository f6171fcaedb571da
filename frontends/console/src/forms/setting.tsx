// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog for one setting of the cluster, with a field that suits its type.
import type { Setting } from "../api/cluster";
import { type Input, InputField } from "../dialogs/inputs";
import { openDialog } from "../dialogs/stack";
import { commandTask } from "../dialogs/task";
import { ask } from "../lib/daemon";
import { named, stores } from "../lib/model";
import { capital, label } from "../lib/words";
import type { Action } from "../ui/actions";
import { Hint } from "../ui/parts";
import { volumeChoices } from "./choices";
import { KeepFields, REGULAR_KINDS, ScheduleFields } from "./schedule";

/** "migration.bandwidth_mib_s" becomes "Migration bandwidth". */
export const settingTitle = (name: string): string => label(name.replace(/(_mib)?(_m?s)?$/, "").replace(".", " "));

function inputOf({ name, unit, choices, default: usual }: Setting): Input {
  const input = { id: name, label: "Value", help: `Default: ${usual || "empty"} ${unit}` };
  if (choices?.length) return { ...input, choices };
  if (name.endsWith(".schedule"))
    return { ...input, field: bound => <ScheduleFields kinds={REGULAR_KINDS} {...bound} /> };
  if (name.endsWith(".keep")) return { ...input, field: bound => <KeepFields {...bound} /> };
  if (name.endsWith(".store")) return { ...input, choices: [["", "The first one"], ...volumeChoices(stores())] };
  return /^\d+$/.test(usual) ? { ...input, type: "number", unit } : { ...input, offers: [usual] };
}

async function open(name: string): Promise<void> {
  const setting = named(await ask<Setting[]>({ do: "settings" }), name);
  if (!setting) throw new Error(`This cluster has no setting ${name}.`);
  openDialog({
    title: settingTitle(name),
    verb: "Save",
    values: setting.value,
    form: bound => (
      <>
        <Hint>{capital(setting.help)}</Hint>
        <InputField input={inputOf(setting)} {...bound} />
      </>
    ),
    task: value => (value === setting.value ? "No changes yet." : commandTask("settings set", [], [name, value])),
  });
}

export const changeSetting = (name: string, text = "Change"): Action => ({
  text,
  words: "settings set",
  run: () => open(name),
});
