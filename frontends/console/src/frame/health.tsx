// SPDX-License-Identifier: GPL-2.0-or-later
// The verdict at the top of each view: the worst problem, with the others below it. The bell lists them all.
import { isPatching } from "../actions/node";
import { Remedies } from "../actions/remedies";
import type { Problem } from "../api/cluster";
import { command } from "../dialogs/inputs";
import { openDialog } from "../dialogs/stack";
import { addFence } from "../forms/fence";
import { otherPages } from "../lib/elsewhere";
import { fenceWarning, hasDied, isCurrent, model, named, status } from "../lib/model";
import { path, vmSearchPath } from "../lib/route";
import { count, person, when } from "../lib/words";
import { Buttons } from "../ui/actions";
import { Folded, Hint, Mark, Notice, type Tone, toneOf } from "../ui/parts";
import { BellIcon, Button } from "../ui/patternfly";

const ON_OVERVIEW = 4;

const isQuorum = (problem: Problem) => problem.key === "quorum";
const isDeath = ({ key }: Problem) => model.nodes.some(node => key === `node ${node.name}` && hasDied(node));
const toneFor = (problem: Problem): Tone =>
  problem.expected ? "busy" : isDeath(problem) ? "bad" : toneOf(problem.severity);
const lacksFence = ({ key, subjects }: Problem) =>
  key === "vms-unprotected" && fenceWarning(named(model.vms, subjects[0])?.owner_name);

function placeOf(problem: Problem): string | false {
  const { key, subjects } = problem;
  const [kind, name] = key.split(" ");
  if (isDeath(problem)) return path("incidents");
  if (["file", "rule", "tuning", "rehearsal"].includes(kind)) return path("vms", name);
  if (name && ["node", "volume", "vm"].includes(kind)) return path(`${kind}s`, name);
  if (lacksFence(problem)) return path("nodes");
  if (kind.startsWith("vms") && subjects.length === 1) return path("vms", subjects[0]);
  if (kind.startsWith("vms")) return kind === "vms-unprotected" ? vmSearchPath("not protected") : path("vms");
  if (kind === "channel") return path("settings", "notifications");
  if (kind === "key") return path("settings", "access");
  if (kind.startsWith("volume-")) return path("volumes");
  if (kind === "uplink" || kind === "network") return path("networks");
  if (["fencing", "drained", "voters", "maintenance", "room"].includes(kind)) return path("nodes");
  if (/site|peer/.test(kind)) return path("backups", "sites");
  return kind.includes("backup") && path("backups");
}

const lacksClusterBackup = ({ key }: Problem) => key === "cluster-backup" && !status().cluster_backup.enabled;
const textOf = (problem: Problem) =>
  lacksClusterBackup(problem) ? "The cluster's own records and keys are not backed up." : person(problem.text);

function acknowledge({ id, severity, acknowledged }: Problem) {
  if (!id || severity !== "warning" || (status().cluster?.feature_level ?? 0) < 4) return false;
  const inputs = [{ id: "--reason", label: "Reason", help: "Other administrators see it." }];
  return acknowledged
    ? command("Reopen", "problem reopen", [id], { title: "Reopen the warning" })
    : command("Acknowledge", "problem acknowledge", [id], { title: "Acknowledge the warning", inputs });
}

function Ways({ problem }: { problem: Problem }) {
  const href = placeOf(problem);
  return (
    <>
      <Remedies of={problem.remedies} />
      <Buttons isQuiet of={[!problem.remedies && lacksFence(problem) && addFence(), acknowledge(problem)]} />
      {href && <a href={href}>{isDeath(problem) ? "Show the incident" : "Show"}</a>}
    </>
  );
}

const whoKnows = ({ acknowledged: known }: Problem) =>
  known && `Acknowledged by ${person(known.who)}, ${when(known.time_ms)}${known.reason && `: ${known.reason}`}`;

const openProblems = () => model.problems.filter(problem => !problem.acknowledged);

const Lines = ({ problems }: { problems: Problem[] }) =>
  problems.map((problem, i) => (
    <div key={i} className="row problem">
      <Mark tone={problem.acknowledged ? "idle" : toneFor(problem)} />
      <div className="text">
        {textOf(problem)}
        <Hint>{whoKnows(problem)}</Hint>
      </div>
      <Ways problem={problem} />
    </div>
  ));

function Acknowledged({ startsOpen }: { startsOpen?: boolean }) {
  const problems = model.problems.filter(problem => problem.acknowledged);
  return (
    problems.length > 0 && (
      <Folded title={count(problems.length, "acknowledged warning")} startsOpen={startsOpen}>
        <Lines problems={problems} />
      </Folded>
    )
  );
}

function Stale() {
  const asOf = model.status?.current ? model.look.time_ms : model.status?.as_of_ms;
  const others = otherPages()
    .slice(0, 3)
    .map(({ node, url }) => (
      <a key={node.id} href={url} target="_top">
        Open on {node.name}
      </a>
    ));
  return (
    <Notice tone="bad" actions={others}>
      {model.lost || model.problems.find(isQuorum)?.text || "This node has no quorum."}
      {Boolean(asOf) && <div>The page shows the state as of {when(asOf)}.</div>}
    </Notice>
  );
}

const Calm = () =>
  isPatching(status().maintenance) ? (
    <Notice tone="busy" actions={<a href={path("nodes")}>Show</a>}>
      {status().maintenance?.power_off ? "The shutdown of a node" : "Patching of the nodes"} has not finished. Nothing
      is wrong.
    </Notice>
  ) : (
    <Notice tone="good">
      {model.nodes.some(({ name }) => fenceWarning(name))
        ? "Nothing has failed, but VMs will fail over only from nodes that can be fenced."
        : "All is well."}
    </Notice>
  );

export function Health({ isOverview }: { isOverview: boolean }) {
  const problems = model.lost ? [] : openProblems().filter(problem => isCurrent() || !isQuorum(problem));
  const [worst] = problems;
  const folded = problems.slice(isOverview ? ON_OVERVIEW : 1);
  return (
    <div className={isOverview ? "health verdict" : "health"} role="status">
      {(model.lost || model.status?.cluster) && !isCurrent() && <Stale />}
      {isOverview && isCurrent() && !worst && !model.problems.length && <Calm />}
      {worst && (
        <Notice tone={toneFor(worst)} actions={<Ways problem={worst} />}>
          {textOf(worst)}
        </Notice>
      )}
      {isOverview && <Lines problems={problems.slice(1, ON_OVERVIEW)} />}
      {folded.length > 0 && (
        <Folded title={count(folded.length, "more problem")}>
          <Lines problems={folded} />
        </Folded>
      )}
      {isOverview && !model.lost && <Acknowledged />}
    </div>
  );
}

export function Bell() {
  const { length, 0: worst } = openProblems();
  const body = () => (
    <>
      {isCurrent() ? !model.problems.length && <Calm /> : <Stale />}
      <Lines problems={openProblems()} />
      <Acknowledged startsOpen />
    </>
  );
  return (
    <Button
      variant="plain"
      aria-label={count(length, "problem")}
      icon={<BellIcon className={worst && `mark ${toneFor(worst)}`} />}
      onClick={() => openDialog({ title: "Problems", body })}
    >
      {length || null}
    </Button>
  );
}
