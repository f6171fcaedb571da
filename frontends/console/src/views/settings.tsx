// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster's settings, its notifications, its people and keys, and the list of all commands.
import { useEffect, useState } from "react";
import { addKey } from "../actions/cluster";
import type { Channel, Setting } from "../api/cluster";
import { anyCommand } from "../dialogs/any_command";
import { command, primary } from "../dialogs/inputs";
import { editChannel } from "../forms/channel";
import { changeSetting, settingTitle } from "../forms/setting";
import { byLines, spawn } from "../lib/cockpit";
import { useDetail } from "../lib/detail";
import { hasRole, model, status } from "../lib/model";
import { useParameter } from "../lib/route";
import { byName, capital, contains, grouped, person, split } from "../lib/words";
import { Buttons } from "../ui/actions";
import { Badge, Empty, Heading, Hint, Loaded, Panel, Tabs, Tag, Time, Toggles } from "../ui/parts";
import { TextInput } from "../ui/patternfly";
import { DataTable } from "../ui/table";
import { Grants } from "./grants";

const GROUPS = {
  Failover: ["fence", "restart", "node", "daemon", "cluster", "voters", "network"],
  Migration: ["migration"],
  Placement: ["placement", "balance"],
  VMs: ["vm", "volume"],
  Backups: ["backup", "cluster_backup", "replica", "peer"],
};
const ROLES = [
  { role: "Administrator", group: "clusterd", may: "Everything. Root is one, too." },
  {
    role: "Operator",
    group: "clusterd-operators",
    may: "Start, stop and migrate VMs, use their consoles, drain nodes.",
  },
  {
    role: "Reader",
    group: "clusterd-readers",
    may: "View only. So may everybody else, unless read_access says otherwise.",
  },
];

const isChanged = (setting: Setting) => setting.value !== setting.default;
const groupOf = ({ name }: Setting) =>
  Object.entries(GROUPS).find(([, starts]) => starts.includes(name.split(".")[0]))?.[0] ?? "Others";

function ClusterSettings({ all }: { all: Setting[] }) {
  const [query, setQuery] = useParameter("q");
  const [only, setOnly] = useParameter("group");
  const titles = ["Changed", ...Object.keys(GROUPS), "Others"];
  const found = all.filter(one => contains(query, one.name, one.help)).sort(byName);
  const groups = grouped(found, one => [only === "Changed" && isChanged(one) ? only : groupOf(one)]);
  const shown = titles.filter(title => groups.has(title) && (!only || only === title));
  return (
    <>
      <div className="row">
        <TextInput
          type="search"
          className="search"
          aria-label="Search settings"
          placeholder="Search settings"
          value={query}
          onChange={(_, text) => setQuery(text)}
        />
        <Toggles
          name="Group"
          titles={{ "": "All", ...Object.fromEntries(titles.map(title => [title, title])) }}
          value={only}
          onChange={setOnly}
        />
      </div>
      {!shown.length && <Empty>No setting matches.</Empty>}
      {shown.map(title => (
        <Panel key={title} title={title}>
          <DataTable
            name={title}
            rows={groups.get(title) ?? []}
            keyOf={one => one.name}
            actions={one => [changeSetting(one.name)]}
            shown={1}
            columns={[
              {
                title: "Setting",
                cell: one => (
                  <>
                    <strong>{settingTitle(one.name)}</strong> <code>{one.name}</code>
                    <Hint>{capital(one.help)}</Hint>
                  </>
                ),
              },
              {
                title: "Value",
                cell: one => (
                  <>
                    {one.value} {one.unit}
                    {isChanged(one) && <Hint>default: {one.default || "empty"}</Hint>}
                  </>
                ),
              },
            ]}
          />
        </Panel>
      ))}
    </>
  );
}

const Cluster = () => (
  <Loaded answer={useDetail<Setting[]>({ do: "settings" })}>{all => <ClusterSettings all={all} />}</Loaded>
);

const Notifications = () => (
  <Panel title="Channels" actions={<Buttons of={[primary(editChannel())]} />}>
    <Loaded answer={useDetail<Channel[]>({ do: "channels" })}>
      {all => (
        <DataTable
          name="Channels"
          rows={all}
          keyOf={one => one.name}
          shown={3}
          actions={one => [
            command("Test", "notify test", [one.name]),
            editChannel(one),
            command("Remove", "notify remove", [one.name]),
          ]}
          empty="None. With a channel, the cluster notifies you of problems by mail, by webhook or through your own program."
          columns={[
            {
              title: "Name",
              cell: one => (
                <>
                  {one.name}
                  <Tag>{one.kind}</Tag>
                </>
              ),
            },
            {
              title: "Target",
              cell: one =>
                Object.entries(one.params)
                  .map(pair => pair.join(": "))
                  .join(", ") ||
                (one.has_secret && "kept secret"),
            },
            {
              title: "State",
              cell: one =>
                one.problem ? (
                  <>
                    <Badge text="failed" />
                    <Hint>{one.problem}</Hint>
                  </>
                ) : (
                  `${one.waiting || "nothing"} waiting`
                ),
            },
            {
              title: "Tested",
              cell: one => (
                <div className="row">
                  <Time ms={one.test_ms} />
                  {one.tests.map(({ node_name: node, problem }) => (
                    <Badge key={node} tone={problem ? "bad" : "good"} text={problem ? `${node} failed` : node} />
                  ))}
                </div>
              ),
            },
          ]}
        />
      )}
    </Loaded>
  </Panel>
);

function People() {
  const [members, setMembers] = useState<Record<string, string>>({});
  useEffect(
    () =>
      spawn(
        ["getent", "group", ...ROLES.map(one => one.group)],
        byLines(line => {
          const [group, , , users = ""] = line.split(":");
          setMembers(known => ({ ...known, [group]: split(users).join(", ") }));
        }),
        () => undefined,
      ).close,
    [],
  );
  return (
    <Panel title="Users">
      <Hint>Users log in with their accounts on the nodes. These groups on a node give a role without a grant.</Hint>
      <DataTable
        name="Roles"
        rows={ROLES}
        keyOf={one => one.role}
        columns={[
          { title: "Role", cell: one => one.role },
          { title: "Group", cell: one => one.group },
          { title: `Members on ${status().node.name}`, cell: one => members[one.group] || "–" },
          { title: "Permissions", cell: one => one.may },
        ]}
      />
    </Panel>
  );
}

const Keys = () => (
  <Loaded
    answer={useDetail<{ name: string; role: string; until_ms: number; networks: string[]; who: string }[]>({
      do: "keys",
    })}
  >
    {keys => (
      <DataTable
        name="Keys"
        rows={keys}
        keyOf={key => key.name}
        actions={key => [command("Remove", "key remove", [key.name])]}
        shown={1}
        columns={[
          { title: "Name", value: key => key.name },
          { title: "Role", value: key => key.role },
          { title: "From", cell: key => key.networks.join(", ") || "anywhere" },
          { title: "Expires", value: key => key.until_ms, cell: key => <Time ms={key.until_ms} /> },
          { title: "Added by", value: key => person(key.who) },
        ]}
      />
    )}
  </Loaded>
);

const Access = () => (
  <>
    <Grants />
    <People />
    <Panel title="API keys" actions={<Buttons of={[primary(addKey())]} />}>
      {hasRole("administrator") ? <Keys /> : <Hint>Only administrators see the keys.</Hint>}
    </Panel>
  </>
);

const Commands = () => (
  <Panel>
    <DataTable
      name="commands"
      prefix=""
      rows={[...model.commands.values()]}
      keyOf={one => one.words}
      search="volume remove"
      columns={[
        { title: "Command", value: one => one.words, cell: one => <Buttons isQuiet of={[anyCommand(one)]} /> },
        { title: "Purpose", value: one => capital(one.brief) },
        { title: "Role", value: one => one.role },
      ]}
    />
  </Panel>
);

export function SettingsView({ tab }: { tab: string }) {
  const Tab =
    new Map([
      ["notifications", Notifications],
      ["access", Access],
      ["commands", Commands],
    ]).get(tab) ?? Cluster;
  const titles = { "": "Cluster", notifications: "Notifications", access: "Access", commands: "All commands" };
  return (
    <>
      <Heading title="Settings" />
      <Tabs name="Settings" base={["settings"]} titles={titles} value={tab} />
      <Tab />
    </>
  );
}
