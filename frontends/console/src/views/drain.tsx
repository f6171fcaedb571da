// SPDX-License-Identifier: GPL-2.0-or-later
// The four steps of a node's maintenance. The step follows from the node's record, so any browser can go on with it.
import { useState } from "react";
import { resumeNode, shutDown } from "../actions/node";
import type { BriefNode, Survival } from "../api/cluster";
import type { Ran } from "../api/commands";
import { runAtOnce } from "../dialogs/dialog";
import { command, primary } from "../dialogs/inputs";
import { Consequences, Moves, consequencesOf } from "../dialogs/outcome";
import { openDialog } from "../dialogs/stack";
import { commandTask } from "../dialogs/task";
import { times } from "../forms/choices";
import { useDetail } from "../lib/detail";
import { useOperations } from "../lib/lists";
import { hasRole, isCurrent, model, nodeStates, status, vmsOn } from "../lib/model";
import { path } from "../lib/route";
import { count, duration, joined } from "../lib/words";
import { Buttons } from "../ui/actions";
import { Check, Choice, Fields } from "../ui/fields";
import { Heading, Hint, Loaded, Meter, Notice, Panel, type Tone } from "../ui/parts";
import { NodeBadge } from "../ui/states";
import { Operations } from "./operations";
import { SurvivalTable } from "./survival";
import { VmTable } from "./vms";

const STEPS = ["Plan", "Move the VMs", "Do your work", "Bring it back"];

interface Props {
  node: BriefNode;
  isBack: boolean;
}

function Forecast({ ran, fate }: { ran: Ran; fate: string }) {
  const { moves, about_ms: ms = 0, partly, unplaced, left } = ran.result ?? {};
  if (!moves) return <Consequences of={consequencesOf(ran)} tone="bad" />;
  return (
    <>
      <Moves moves={moves} />
      {ms > 0 && (
        <Hint>
          {partly ? "More than" : "About"} {duration(ms)} in total.
        </Hint>
      )}
      {unplaced?.map(({ vm, why }) => (
        <Notice key={vm} tone="warn">
          {vm} cannot be moved and {fate}: {why}
        </Notice>
      ))}
      {left?.map(vm => (
        <Notice key={vm} tone="warn">
          {vm} {fate}: it has the setting drain=leave
        </Notice>
      ))}
      <Consequences of={consequencesOf(ran)} tone="warn" />
    </>
  );
}

function PlanStep({ node: { name, vms } }: Props) {
  const [off, setOff] = useState(false);
  const [deadline, setDeadline] = useState("");
  const shutdown = off ? ["--shutdown"] : [];
  // Planning is costly, so only a change of this node's VMs or of the nodes' states repeats it.
  const stamp = `${vms} ${nodeStates()}`;
  const mayPlan = hasRole(model.commands.get("node drain")?.plan_role ?? "operator");
  const plan = useDetail<Ran>(
    mayPlan ? { do: "run", args: ["node", "drain", "--plan", ...shutdown, "--", name] } : null,
    { stamp },
  );
  const survivals = useDetail<Survival[]>({ do: "survives", node: name, off }, { stamp });
  const risks = (survivals.data ?? []).filter(row => row.kind === "node" && row.level !== "ok");
  const text = `Drain ${name}`;
  const task = commandTask("node drain", [...shutdown, deadline && `--deadline=${deadline}`, "--no-wait"], [name]);
  // The plan above may be old, so a drain that can shut VMs down is planned again and confirmed.
  const run = () =>
    off && vms > 0
      ? openDialog({ title: text, verb: "Drain", begins: true, values: {}, task: () => task })
      : runAtOnce(text, task, "started");
  const unless = !plan.data?.result?.moves && "There is no plan yet.";
  return (
    <Panel title="What would happen">
      <Loaded answer={mayPlan ? plan : { error: "Your role is not allowed to view this plan." }}>
        {ran => <Forecast ran={ran} fate={off ? "is shut down" : "stays"} />}
      </Loaded>
      <Loaded answer={survivals}>
        {() =>
          risks.length > 0 && (
            <>
              <h3>
                Risks while {name} is {off ? "off" : "drained"}
              </h3>
              <SurvivalTable name="Risks" rows={risks} />
            </>
          )
        }
      </Loaded>
      <Fields>
        <Choice
          label="Deadline"
          help="Guests may be paused for longer to meet it."
          choices={[["", "None"], ...times("10m", "30m", "2h")]}
          value={deadline}
          onChange={setDeadline}
        />
        <Check
          label="I will power the node off"
          help="VMs that cannot move are shut down."
          value={off}
          onChange={setOff}
        />
      </Fields>
      <div>
        <Buttons of={[primary({ text, words: "node drain", unless, run })]} />
      </div>
    </Panel>
  );
}

const MovingStep = ({ node: { name, drain } }: Props) => (
  <Panel title={drain ? "In progress" : "Not empty"} actions={<Buttons of={[resumeNode("End the drain", name)]} />}>
    {drain ? (
      <Meter
        name="Moved"
        part={drain.vms - drain.left}
        whole={drain.vms}
        text={joined([
          `${drain.left} of ${count(drain.vms, "VM")} left`,
          drain.about_ms > 0 && `about ${duration(drain.about_ms)}`,
        ])}
      />
    ) : (
      <Notice tone="warn" actions={<Buttons of={[command("Try again", "node drain", [name], { leaves: true })]} />}>
        These VMs are still on {name}. Move them or shut them down before you power it off.
      </Notice>
    )}
    <VmTable vms={vmsOn(name)} />
  </Panel>
);

function adviceFor({ node: { name, state }, isBack }: Props): [Tone, string] {
  const { present, needed } = status().quorum;
  if (!isCurrent()) return ["warn", `The current state of ${name} is unknown.`];
  if (state !== "up") return ["busy", `${name} is not up. Resume it when it is up again.`];
  if (isBack) return ["good", `${name} is up again. Resume it so that it accepts VMs.`];
  if (present <= needed)
    return ["warn", `${name} is empty, but the cluster has no vote to spare: it may lose quorum without this node.`];
  return ["good", `${name} is empty: you can update it, reboot it or power it off.`];
}

function EmptyStep(props: Props) {
  const [tone, text] = adviceFor(props);
  const { name, state } = props.node;
  return (
    <Panel title="Maintenance" actions={<a href={path()}>Back to the overview</a>}>
      <Notice tone={tone}>{text}</Notice>
      <div className="row">
        <Buttons
          of={[
            primary(resumeNode("Resume", name)),
            state === "up" ? shutDown(props.node) : command("Power on", "node power-on", [name]),
          ]}
        />
      </div>
    </Panel>
  );
}

const LastWord = ({ node: { name, state } }: Props) => (
  <Panel title="Maintenance is complete" actions={<a href={path()}>Back to the overview</a>}>
    <Notice tone={state === "up" ? "good" : "warn"}>
      {name} accepts VMs again{state !== "up" && " once it is up"}.
    </Notice>
    <VmTable vms={vmsOn(name)} empty="It has no VMs yet." />
  </Panel>
);

export function DrainView({ node }: { node: BriefNode }) {
  // After the resume, the node's record looks as it did before the first step.
  const [wasDrained, setWasDrained] = useState(false);
  if (node.drained && !wasDrained) setWasDrained(true);
  const drain = useOperations().data?.find(one => node.drained && one.kind === "drain" && one.node === node.id);
  const isBack = drain !== undefined && drain.ended_ms > 0 && node.state === "up" && node.since_ms > drain.ended_ms;
  const step =
    !node.drained && wasDrained
      ? STEPS.length
      : [!node.drained, Boolean(node.drain) || vmsOn(node.name).length > 0, !isBack, true].indexOf(true);
  const Step = [PlanStep, MovingStep, EmptyStep, EmptyStep, LastWord][step];
  return (
    <>
      <Heading title={`Maintenance of ${node.name}`}>
        <NodeBadge node={node} />
      </Heading>
      <ol className="steps">
        {STEPS.map((title, i) => (
          <li key={title} aria-current={i === step && "step"} className={i < step ? "past" : ""}>
            {title}
          </li>
        ))}
      </ol>
      <Step node={node} isBack={isBack} />
      {drain && (
        <Panel title="Moves">
          <Operations matches={one => one.id > drain.id && one.vm > 0 && one.on_name === node.name} />
        </Panel>
      )}
    </>
  );
}
