// SPDX-License-Identifier: GPL-2.0-or-later
// The bar below the view: the results of this browser's commands, and the operations of all users. It covers nothing.
import { useState } from "react";
import { isPatching } from "../actions/node";
import type { Maintenance } from "../api/cluster";
import { useOperations } from "../lib/lists";
import { status } from "../lib/model";
import { path } from "../lib/route";
import { useStore } from "../lib/store";
import { percent, person } from "../lib/words";
import { Buttons } from "../ui/actions";
import { dismiss, notes } from "../ui/notes";
import { ALERTS, Badge, Mark, toneOf } from "../ui/parts";
import { Alert, AlertActionCloseButton, Button, DownIcon, UpIcon } from "../ui/patternfly";
import { OperationProgress, ProgressBar } from "../ui/states";
import { OperationsTable, operationActions, operationTitle } from "../views/operations";

const MOST_RUNNING = 3;
const MOST_RECENT = 20;

export const Notes = () => (
  <div className="notes" role="log" aria-label="Results">
    {notes.value.length > 1 && (
      <div className="row end">
        <Buttons isQuiet of={[{ text: "Dismiss all", run: () => notes.set([]) }]} />
      </div>
    )}
    {useStore(notes).map(({ id, tone, title, body }) => (
      <Alert
        key={id}
        isInline
        component="div"
        className={`notice ${tone}`}
        variant={ALERTS[tone]}
        title={title}
        actionClose={<AlertActionCloseButton aria-label="Dismiss" onClose={() => dismiss(id)} />}
      >
        {body}
      </Alert>
    ))}
  </div>
);

function Patching({ run: { turns, state, power_off: isShutdown } }: { run: Maintenance }) {
  const done = turns.filter(turn => ["done", "skipped"].includes(turn.step)).length;
  return (
    <div className="row task">
      <Badge
        tone={state === "stopped" ? "bad" : "busy"}
        text={isShutdown ? `Shutdown of ${turns[0].node_name}` : "Patching"}
      />
      <ProgressBar
        name="patching"
        value={percent(done, turns.length)}
        text={`${state}, ${done} of ${turns.length} nodes finished`}
      />
      <a className="end" href={path("nodes")}>
        {isShutdown ? "Show the nodes" : "Show patching"}
      </a>
    </div>
  );
}

export function TaskBar() {
  const [isOpen, setOpen] = useState(false);
  const operations = useOperations().data ?? [];
  const running = operations.filter(one => !one.ended_ms);
  const ended = operations.filter(one => one.ended_ms).slice(0, MOST_RECENT);
  const [last] = ended;
  const { maintenance } = status();
  return (
    <section className="tasks" aria-label="Tasks">
      <div className="row">
        <Button
          variant="plain"
          size="sm"
          aria-expanded={isOpen}
          icon={isOpen ? <DownIcon /> : <UpIcon />}
          onClick={() => setOpen(!isOpen)}
        >
          Tasks
        </Button>
        {running.length > 0 && <span>{running.length} running</span>}
        {last && !running.length && (
          <span className="hint last">
            <Mark tone={toneOf(last.outcome)} /> Last: {operationTitle(last)}, {last.outcome}
          </span>
        )}
        <a className="end" href={path("events", "operations")}>
          All tasks
        </a>
      </div>
      {maintenance && isPatching(maintenance) && <Patching run={maintenance} />}
      {isOpen ? (
        <div className="recent">
          <OperationsTable name="Recent tasks" rows={[...running, ...ended]} />
        </div>
      ) : (
        running.slice(0, MOST_RUNNING).map(one => (
          <div key={one.id} className="row task">
            <Badge tone="busy" text={operationTitle(one)} />
            <OperationProgress operation={one} />
            <span className="hint end">{person(one.reason)}</span>
            <Buttons isQuiet of={operationActions(one)} />
          </div>
        ))
      )}
    </section>
  );
}
