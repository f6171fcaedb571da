// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that shows the line with which a server joins, and waits for that server.
import { useState } from "react";
import { command } from "../dialogs/inputs";
import { model, namesOf } from "../lib/model";
import { duration } from "../lib/words";
import { type Action, Buttons } from "../ui/actions";
import { Copyable, Hint, Notice } from "../ui/parts";
import { times } from "./choices";
import { addFence } from "./fence";

interface Token {
  command: string;
  for_ms: number;
}

function Joining({ token, before }: { token: Token; before: string[] }) {
  const [endMs] = useState(model.look.time_ms + token.for_ms);
  const node = model.nodes.find(one => !before.includes(one.name));
  if (node?.state === "up")
    return (
      <Notice tone="good" actions={<Buttons of={[!node.fenceable && addFence(node.name)]} />}>
        {node.name} has joined the cluster.
      </Notice>
    );
  if (!node && model.look.time_ms > endMs)
    return <Notice tone="warn">No server has joined, and the command has expired.</Notice>;
  return (
    <>
      <p>Run this as root on the new server:</p>
      <Copyable what="join command" text={token.command} />
      <Hint>It admits one server within {duration(token.for_ms)}.</Hint>
      <Notice tone="busy">{node ? `${node.name} is joining…` : "Waiting for the server…"}</Notice>
    </>
  );
}

export const addNode = (): Action =>
  command("Add node", "token", [], async () => {
    const before = namesOf(model.nodes);
    return {
      verb: "Show the join command",
      about: "Install the package clusterd on the new server first.",
      inputs: [{ id: "--for", label: "Valid for", value: "30m", choices: times("30m", "2h", "24h") }],
      result: ran => <Joining token={ran.result as Token} before={before} />,
    };
  });
