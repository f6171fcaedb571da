// SPDX-License-Identifier: GPL-2.0-or-later
// The frame: the head with the search, the tree, the view that the address names, and the task bar.
import { useEffect, useRef, useState } from "react";
import { Dialogs } from "../dialogs/dialog";
import { Screen } from "../guest/screen";
import { logOut, pageAlone } from "../lib/cockpit";
import { isCurrent, model, modelChanges, myRoles, named, status } from "../lib/model";
import { path, route } from "../lib/route";
import { useStore } from "../lib/store";
import { joined, zoneName } from "../lib/words";
import { Buttons, PopupMenu } from "../ui/actions";
import { Safely, Tabs } from "../ui/parts";
import { BarsIcon, Button, WindowIcon } from "../ui/patternfly";
import { Bell, Health } from "./health";
import { Search } from "./search";
import { SECTIONS, Section } from "./sections";
import { Notes, TaskBar } from "./task_bar";
import { Tree } from "./tree";

const narrow = matchMedia("(max-width: 60rem)");

/** On a narrow screen the tree covers the view, so it is closed at first, and after each choice. */
function useTree(parts: string[]) {
  const [isOpen, setOpen] = useState(!narrow.matches);
  useEffect(() => {
    const follow = () => setOpen(!narrow.matches);
    if (narrow.matches) follow();
    narrow.addEventListener("change", follow);
    return () => narrow.removeEventListener("change", follow);
  }, [parts]);
  return [isOpen, () => setOpen(!isOpen)] as const;
}

export function Page() {
  useStore(modelChanges);
  const parts = useStore(route);
  const main = useRef<HTMLElement>(null);
  const [hasTree, toggleTree] = useTree(parts);
  const cluster = model.status?.cluster;
  const here = path(...parts);
  useEffect(() => {
    main.current?.scrollTo(0, 0);
  }, [here]);
  const section = (SECTIONS as Record<string, string>)[parts[0] ?? ""];
  const title = joined([["vms", "nodes", "volumes"].includes(parts[0]) && parts[1], section, cluster?.name], " – ");
  useEffect(() => {
    document.title = title;
  }, [title]);

  const windowed = parts[0] === "vms" && parts[2] === "window" && named(model.vms, parts[1]);
  if (windowed)
    return (
      <>
        <main className="windowed">
          <Screen vm={windowed} />
          <Notes />
        </main>
        <PopupMenu />
      </>
    );
  return (
    <>
      {cluster && (
        <header className="head">
          <div className="row">
            <Button className="skip" onClick={() => main.current?.focus()}>
              Skip to the view
            </Button>
            <Button
              variant="plain"
              aria-label="Tree"
              aria-expanded={hasTree}
              icon={<BarsIcon />}
              onClick={toggleTree}
            />
            <strong className="brand">{cluster.name}</strong>
            <Search />
            <span className="hint end who">
              {model.me.user} ({myRoles()}) on {status().node.name}, times in {zoneName()}
            </span>
            <Bell />
            {window.top === window && <Buttons isQuiet of={[{ text: "Log out", run: logOut }]} />}
            {window.top !== window && (
              <Button
                component="a"
                variant="plain"
                href={pageAlone(here)}
                target="_blank"
                icon={<WindowIcon />}
                aria-label="Open without Cockpit's menu"
                title="Open without Cockpit's menu"
              />
            )}
          </div>
          <Tabs name="Cluster" base={[]} titles={SECTIONS} value={parts[0] ?? ""} />
        </header>
      )}
      {cluster && hasTree && (
        <Safely>
          <Tree current={path(...parts.slice(0, 2))} />
        </Safely>
      )}
      <main ref={main} className="stack" tabIndex={0}>
        <Safely>
          <Health isOverview={!parts[0]} />
        </Safely>
        <div key={parts.slice(0, 2).join("/")} className={isCurrent() ? "stack view" : "stack view stale"}>
          <Safely>
            <Section parts={parts} />
          </Safely>
        </div>
      </main>
      <footer className="bottom">
        <Safely>
          <Notes />
          {cluster && <TaskBar />}
        </Safely>
      </footer>
      <Safely>
        <Dialogs />
        <PopupMenu />
      </Safely>
    </>
  );
}
