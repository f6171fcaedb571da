// SPDX-License-Identifier: GPL-2.0-or-later
// An action is something that a user can do. Buttons, the menus of rows, the right click and the search all offer the same ones.
import { Fragment, type MouseEvent, useEffect, useLayoutEffect, useRef } from "react";
import type { BriefVm } from "../api/vm";
import { messageOf } from "../lib/daemon";
import { hasRole, isCurrent, isGranted, model } from "../lib/model";
import { route } from "../lib/route";
import { Store, useStore } from "../lib/store";
import { type Maybe, present } from "../lib/words";
import { note } from "./notes";
import { Button, Divider, DownIcon, Menu, MenuContent, MenuItem, MenuList, MoreIcon } from "./patternfly";

export interface Action {
  text: string;
  /** The user needs the right to this command. */
  words?: string;
  /** The VMs that the command is about, for which a grant may allow it. */
  vms?: string[];
  /** The reason why the action is impossible now. */
  unless?: Maybe<string>;
  isPrimary?: boolean;
  /** A menu sorts its actions by this, and draws a line between the groups. */
  group?: number;
  /** A menu shows such an action as a checkbox, and stays open. */
  isChecked?: boolean;
  run(): unknown;
}

export type Actions = Maybe<Action>[];

type Refusing = Partial<Pick<BriefVm, "refused">>;

/** These commands make a request of the cluster's table of overlaps, under the name that doc/overlaps.md gives it. */
export const CLUSTER_REQUESTS: Record<string, string> = {
  "maintain start": "patch",
  "node fence": "fence",
  "node power-on": "power-on",
  "cluster rekey": "rekey",
};

function inTheWay(subject: Maybe<Refusing>, ...requests: string[]): string {
  const group = subject && subject.refused?.find(one => requests.some(request => one.requests.includes(request)));
  return group ? `This is refused for now, because ${group.reason} (work: ${group.work}).` : "";
}

/** The action is disabled while the daemon says that other work on the VM stands against its request. */
export const asking = (vm: Maybe<Refusing>, request: string | string[], action: Action): Action => ({
  ...action,
  unless: action.unless || inTheWay(vm, ...[request].flat()),
});

export const inGroup = (group: number, ...actions: Actions): Actions => actions.map(one => one && { ...one, group });

export function whyNot({ words, unless, vms }: Pick<Action, "words" | "unless" | "vms">): string {
  if (!words) return unless || "";
  const command = model.commands.get(words);
  if (!command) return "This needs a newer version of clusterctl on this node.";
  if (!hasRole(command.role) && !isGranted(command.right, vms))
    return isGranted("use")
      ? `No grant of ${model.me.user} allows this${isGranted(command.right) && vms?.[0] ? ` for ${vms.join(", ")}` : ""}.`
      : `This requires the ${command.role} role; ${model.me.user} has the ${model.me.role} role.`;
  if (model.lost) return "clusterd is not responding on this node.";
  if (command.changes && !isCurrent()) return "Nothing can be changed without quorum.";
  return unless || inTheWay(model.status, CLUSTER_REQUESTS[words]);
}

/** A disabled action can still be reached and pressed, and then tells why. */
export async function perform(action: Action): Promise<void> {
  const why = whyNot(action);
  try {
    if (why) note("idle", action.text, why);
    else await action.run();
  } catch (error) {
    note("bad", `${action.text}: failed`, messageOf(error));
  }
}

function ActionButton({ action, isQuiet }: { action: Action; isQuiet?: boolean }) {
  const why = whyNot(action);
  return (
    <Button
      size="sm"
      variant={isQuiet ? "link" : action.isPrimary ? "primary" : "secondary"}
      isInline={isQuiet}
      isAriaDisabled={Boolean(why)}
      inoperableEvents={[]}
      title={why || undefined}
      data-command={action.words}
      onClick={() => perform(action)}
    >
      {action.text}
    </Button>
  );
}

/** The first actions are buttons, and the others are in a menu. */
export function Buttons({ of, shown = Infinity, isQuiet }: { of: Actions; shown?: number; isQuiet?: boolean }) {
  const actions = present(of);
  return (
    <>
      {actions.slice(0, shown).map(action => (
        <ActionButton key={action.text} action={action} isQuiet={isQuiet} />
      ))}
      {actions.length > shown && <MenuButton text="More" actions={() => actions.slice(shown)} />}
    </>
  );
}

interface OpenMenu {
  actions(): Actions;
  opener: Element | null;
  x: number;
  y: number;
}

/** The page has one menu, so a thousand rows cost nothing, and it outlasts any change of the table below it. */
const openMenu = new Store<OpenMenu | null>(null);
route.subscribe(() => openMenu.set(null));

export function showContextMenu(event: MouseEvent, actions: () => Actions): void {
  if (event.shiftKey || event.defaultPrevented || !present(actions()).length) return;
  event.preventDefault();
  openMenu.set({ actions, opener: document.activeElement, x: event.clientX, y: event.clientY });
}

export function MenuButton({ text, isIcon, actions }: { text: string; isIcon?: boolean; actions(): Actions }) {
  const latest = useRef(actions);
  useEffect(() => {
    latest.current = actions;
  });
  const onClick = ({ currentTarget: opener }: MouseEvent) => {
    const { left: x, bottom: y } = opener.getBoundingClientRect();
    openMenu.set(openMenu.value?.opener === opener ? null : { actions: () => latest.current(), opener, x, y });
  };
  return isIcon ? (
    <button type="button" className="kebab" aria-haspopup="menu" aria-label={text} onClick={onClick}>
      <MoreIcon />
    </button>
  ) : (
    <Button size="sm" variant="secondary" aria-haspopup="menu" icon={<DownIcon />} iconPosition="end" onClick={onClick}>
      {text}
    </Button>
  );
}

function closeMenu(): void {
  const opener = openMenu.value?.opener;
  openMenu.set(null);
  if (opener instanceof HTMLElement) opener.focus();
}

async function choose(action: Action): Promise<void> {
  if (action.isChecked === undefined) closeMenu();
  await perform(action);
  // The ticks of a menu that stays open follow the new state of its owner.
  setTimeout(() => openMenu.set(openMenu.value && { ...openMenu.value }));
}

function Popup({ actions, opener, x, y }: OpenMenu) {
  const box = useRef<HTMLDivElement>(null);
  const items = present(actions()).sort((a, b) => (a.group ?? 0) - (b.group ?? 0));
  useLayoutEffect(() => {
    const element = box.current;
    if (!element) return undefined;
    element.style.left = `${Math.max(0, Math.min(x, innerWidth - element.offsetWidth - 8))}px`;
    element.style.top = `${Math.max(0, Math.min(y, innerHeight - element.offsetHeight - 8))}px`;
    element.querySelector<HTMLElement>("button, input")?.focus();
    const leave = (event: Event) => {
      const isToggle = opener?.hasAttribute("aria-haspopup") && event.composedPath().includes(opener);
      if (!isToggle && !event.composedPath().includes(element)) openMenu.set(null);
    };
    window.addEventListener("pointerdown", leave);
    return () => window.removeEventListener("pointerdown", leave);
  }, [opener, x, y]);
  return (
    <div
      ref={box}
      className="popup"
      role="region"
      aria-label="Menu"
      onKeyDown={({ key }) => ["Escape", "Tab"].includes(key) && closeMenu()}
    >
      <Menu>
        <MenuContent>
          <MenuList>
            {items.map((action, i) => (
              <Fragment key={action.text}>
                {i > 0 && action.group !== items[i - 1].group && <Divider component="li" />}
                <MenuItem
                  hasCheckbox={action.isChecked !== undefined}
                  isSelected={action.isChecked}
                  className={whyNot(action) && "unavailable"}
                  title={whyNot(action) || undefined}
                  data-command={action.words}
                  aria-label={whyNot(action) ? `${action.text} (unavailable)` : undefined}
                  onClick={() => choose(action)}
                >
                  {action.text}
                </MenuItem>
              </Fragment>
            ))}
          </MenuList>
        </MenuContent>
      </Menu>
    </div>
  );
}

export function PopupMenu() {
  const menu = useStore(openMenu);
  return menu && <Popup {...menu} />;
}
