// SPDX-License-Identifier: GPL-2.0-or-later
// The screen of a guest: live by noVNC, and still pictures where that is not possible.
import { useEffect, useRef, useState } from "react";
import type { BriefVm } from "../api/vm";
import { pageAlone } from "../lib/cockpit";
import { every, useDetail } from "../lib/detail";
import { hasRole, isGranted } from "../lib/model";
import { path } from "../lib/route";
import { type Actions, Buttons } from "../ui/actions";
import { Badge, Folded, Hint, Notice, Panel } from "../ui/parts";
import { KeysMenu, TextForm, releaseKeyboard } from "./keys";
import { type Connection, showScreen } from "./vnc";

/** The reason why the screen and the serial console cannot be used, or "". */
export function whyClosed(vm: BriefVm): string {
  if (!hasRole("operator") && !isGranted("use", [vm.name]))
    return isGranted("use") ? `None of your grants covers ${vm.name}.` : "This requires the operator role.";
  return vm.runs || ["paused", "stopping"].includes(vm.state) ? "" : `${vm.name} is ${vm.state}.`;
}

export function Picture({ name, everyS }: { name: string; everyS: number }) {
  const { data, error } = useDetail<{ base64: string }>({ do: "picture", name }, { stamp: every(everyS) });
  if (error)
    return (
      <Folded title="No screenshot is available.">
        <Hint>{error}</Hint>
      </Folded>
    );
  return data ? (
    <img className="picture" src={`data:image/png;base64,${data.base64}`} alt={`Screen of ${name}`} />
  ) : (
    <Hint>Loading…</Hint>
  );
}

function LiveScreen({ vm: { id, name, owner_name: node }, actions }: { vm: BriefVm; actions: Actions }) {
  const box = useRef<HTMLDivElement>(null);
  const [{ rfb, problem }, setConnection] = useState<Connection>({});
  useEffect(() => (box.current ? showScreen(box.current, name, setConnection) : undefined), [name, node]);
  const unless = !rfb && "The console is not connected.";
  const openWindow = () =>
    window.open(pageAlone(path("vms", name, "window")), `console${id}`, "popup,width=1100,height=900");
  const tools = (
    <>
      {rfb ? <Badge tone="good" text="connected" /> : !problem && <Badge tone="busy" text="connecting" />}
      <Buttons of={[{ text: "Type here", unless, run: () => rfb?.focus() }]} />
      <KeysMenu rfb={rfb} />
      <Buttons
        of={[
          ...actions,
          { text: "Full screen", unless, run: () => box.current?.requestFullscreen().then(() => rfb?.focus()) },
          window.name !== `console${id}` && { text: "New window", run: openWindow },
        ]}
      />
    </>
  );
  // noVNC releases held keys only when the whole window loses the focus.
  const releaseKeys = () => window.dispatchEvent(new Event("blur"));
  return (
    <Panel title={`Console of ${name}`} actions={tools}>
      {problem && (
        <>
          <Notice tone="warn">{problem}</Notice>
          <Picture name={name} everyS={2} />
        </>
      )}
      <div
        ref={box}
        className="screen"
        hidden={Boolean(problem)}
        onKeyDownCapture={releaseKeyboard}
        onBlur={releaseKeys}
      />
      {!problem && <TextForm rfb={rfb} />}
    </Panel>
  );
}

export const Screen = ({ vm, actions = [] }: { vm: BriefVm; actions?: Actions }) =>
  whyClosed(vm) ? <Notice tone="idle">{whyClosed(vm)}</Notice> : <LiveScreen vm={vm} actions={actions} />;
