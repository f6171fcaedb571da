// SPDX-License-Identifier: GPL-2.0-or-later
// The serial console of a guest: xterm.js on `clusterctl vm console`, which follows the VM. The browser loads this file on demand.
import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import { useEffect, useRef, useState } from "react";
import { spawn } from "../lib/cockpit";
import { Buttons } from "../ui/actions";
import { Hint, Notice, Panel } from "../ui/parts";
import { releaseKeyboard } from "./keys";

export default function Serial({ name }: { name: string }) {
  const box = useRef<HTMLDivElement>(null);
  const [terminal, setTerminal] = useState<Terminal>();
  const [takeovers, setTakeovers] = useState(0);
  const [problem, setProblem] = useState("");

  useEffect(() => {
    if (!box.current) return undefined;
    // A guest is not trusted, so the links that it prints lead nowhere.
    const made = new Terminal({
      fontSize: 14,
      scrollback: 5000,
      screenReaderMode: true,
      linkHandler: { activate: () => undefined },
    });
    const fit = new FitAddon();
    const observer = new ResizeObserver(() => fit.fit());
    made.loadAddon(fit);
    made.open(box.current);
    observer.observe(box.current);
    setTerminal(made);
    return () => {
      observer.disconnect();
      made.dispose();
    };
  }, []);

  useEffect(() => {
    if (!terminal) return undefined;
    const process = spawn(
      ["clusterctl", "vm", "console", ...(takeovers ? ["--force"] : []), "--", name],
      bytes => terminal.write(bytes),
      why => setProblem(why || "The console was closed."),
    );
    const typing = terminal.onData(process.send);
    setProblem("");
    terminal.focus();
    return () => {
      typing.dispose();
      process.close();
    };
  }, [terminal, name, takeovers]);

  return (
    <Panel
      title="Serial console"
      actions={<Buttons of={[{ text: "Take over", run: () => setTakeovers(takeovers + 1) }]} />}
    >
      <Notice tone="warn">{problem}</Notice>
      <div ref={box} className="serial" onKeyDownCapture={releaseKeyboard} />
      <Hint>
        Press Enter for a prompt. Ctrl+Shift+V pastes. Shift+Esc releases the keyboard from the guest. “Take over”
        reconnects, and ends the session of any other user.
      </Hint>
    </Panel>
  );
}
