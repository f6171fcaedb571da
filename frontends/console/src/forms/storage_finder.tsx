// SPDX-License-Identifier: GPL-2.0-or-later
// The part of the form for a new volume that asks a server what it offers. A choice fills in the form's other fields.
import { useState } from "react";
import type { FoundExport, FoundLun, FoundStorage } from "../api/storage";
import type { Input } from "../dialogs/inputs";
import { secretTask } from "../dialogs/task";
import { messageOf } from "../lib/daemon";
import { joined, mib, present, some } from "../lib/words";
import { Buttons } from "../ui/actions";
import { type Bound, Radios, Text } from "../ui/fields";
import { Badge, Hint, Notice } from "../ui/parts";

type Values = Record<string, string>;
type Kind = "iscsi" | "nfs";

const lunCard = (lun: FoundLun) => ({
  title: `LUN ${lun.lun}, ${mib(lun.size_mib)}`,
  fills: { "--iscsi": lun.iscsi, "--lun": `${lun.lun}`, "--device": lun.wwid } as Values,
  isDisabled: Boolean(lun.use) || !lun.wwid || lun.no_reservations,
  about: (
    <div>
      {joined([`${lun.vendor} ${lun.model}`.trim(), lun.target, lun.content === "empty" && "empty"], " · ")}
      {lun.use && <Badge tone="warn" text={`in use: ${lun.use}`} />}
      {!lun.use && lun.what && (
        <Badge tone="warn" text={lun.content === "silent" ? `content unknown: ${lun.what}` : lun.what} />
      )}
      {lun.no_reservations && <Badge tone="bad" text="no persistent reservations: it cannot be a volume" />}
      <Hint>{joined([lun.wwid, lun.unreachable.length > 0 && `no answer from ${some(lun.unreachable)}`], " · ")}</Hint>
    </div>
  ),
});

const exportCard = (one: FoundExport) => ({
  title: one.path,
  fills: { nfs: one.source } as Values,
  isDisabled: Boolean(one.use),
  about: (
    <div>
      {mib(one.free_mib)} of {mib(one.size_mib)} free
      {one.use && <Badge tone="warn" text={`in use: ${one.use}`} />}
      {!one.writable && <Badge tone="bad" text="root may not write: the export needs rw and no_root_squash" />}
    </div>
  ),
});

async function search(kind: Kind, server: string, values: Values): Promise<FoundStorage> {
  const [user, password] = kind === "iscsi" ? [values["--user"]?.trim(), values["password="]] : [];
  const secrets = present([password && `password=${password}`]);
  const { result, said } = await secretTask(
    "volume find",
    [`--only=${kind}`, user && `--user=${user}`],
    [server],
    secrets,
  ).go();
  if (!result || result.error) throw new Error(result?.error?.text ?? said);
  return result as unknown as FoundStorage;
}

function Finder({ kind, form: { value, onChange } }: { kind: Kind; form: Bound<Values> }) {
  const [server, setServer] = useState("");
  const [answer, setAnswer] = useState<{ found?: FoundStorage; error?: string; isAwaited?: boolean }>({});
  const run = async () => {
    setAnswer({ isAwaited: true });
    setAnswer(
      await search(kind, server.trim(), value).then(
        found => ({ found }),
        error => ({ error: messageOf(error) }),
      ),
    );
  };
  const unless = answer.isAwaited ? "The server is being asked." : !server.trim() && "Enter the server first.";
  const { luns = [], exports = [], problems = [] } = answer.found ?? {};
  const cards = [...luns.map(lunCard), ...exports.map(exportCard)].map((card, i) => ({ ...card, value: `${i}` }));
  const chosen = cards.find(card => Object.entries(card.fills).every(([id, text]) => value[id] === text));
  return (
    <div className="stack wide">
      <Text
        label="Server"
        example={kind === "iscsi" ? "192.0.2.5" : "nas1"}
        help="The search changes nothing. You can also fill in the fields below yourself."
        value={server}
        onChange={setServer}
      />
      <div>
        <Buttons of={[{ text: kind === "iscsi" ? "Find LUNs" : "Find exports", words: "volume find", unless, run }]} />
      </div>
      {answer.isAwaited && <Hint>Asking the server…</Hint>}
      <Notice tone="bad">{answer.error}</Notice>
      {problems.map(text => (
        <Notice key={text} tone="warn">
          {text}
        </Notice>
      ))}
      {cards.length > 0 && (
        <Radios
          label="Found on the server"
          cards={cards}
          value={chosen?.value}
          onChange={i => onChange({ ...value, ...cards[Number(i)].fills })}
        />
      )}
    </div>
  );
}

/** This input never has a value of its own, so it adds no word to the command. */
export const storageFinder = (kind: Kind): Input => ({
  id: `--find-${kind}`,
  label: "Server",
  field: (_, form) => form && <Finder kind={kind} form={form} />,
});
