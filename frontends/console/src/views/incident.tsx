// SPDX-License-Identifier: GPL-2.0-or-later
// One incident as a page that can be handed on: its cause and proof, each VM's outage, and the node's last words.
import type { Incident, IncidentVm } from "../api/activity";
import { saveText } from "../lib/event_export";
import { useIncidents } from "../lib/lists";
import { model } from "../lib/model";
import { duration, zoneName } from "../lib/words";
import { Buttons } from "../ui/actions";
import { Facts, Heading, Hint, Loaded, Panel } from "../ui/parts";
import { IncidentPanel, forecastOf, timelineText } from "./incidents";

/** A part of the page. It is shown and saved from the same data, and left out if it is empty. */
interface Part {
  title: string;
  note?: string;
  facts?: Record<string, string>;
  sentences?: string[];
  quoted?: string[];
}

/** The outage of a VM without `ready=` is measured only until its QEMU has started. */
function outageOf(vm: IncidentVm, { notice_ms: notice }: Incident): string {
  const until = vm.ready_ms > vm.up_ms ? "it was ready" : "it began to boot";
  const measured = vm.outage_ms ? `${notice ? "" : "at least "}${duration(vm.outage_ms)} until ${until}` : "none";
  return `measured: ${measured}; forecast: ${forecastOf(vm)}`;
}

const causeOf = ({ cause, proven }: Incident): Part => ({
  title: "Cause and proof",
  facts: { Cause: cause, Proof: proven },
});

function findingsOf(incident: Incident): Part[] {
  const { last_words: words, bmc_log: log } = incident;
  const excerpt = (title: string, of?: { lines: string[]; why: string } | null): Part => ({
    title,
    note: of && !of.lines.length ? of.why || (words?.dropped ? "no longer kept" : "none") : "",
    quoted: of?.lines,
  });
  return [
    {
      title: "Outage of each VM",
      facts: Object.fromEntries(incident.vms.map(vm => [vm.name, outageOf(vm, incident)])),
    },
    {
      title: "VMs that gave way",
      sentences: [
        ...(incident.yielders ?? []).map(yielder => yielder.text),
        ...(incident.yielders_more ? [`… and ${incident.yielders_more} more`] : []),
      ],
    },
    { title: "What would have made it shorter", sentences: incident.shorter },
    { title: "BMC", note: log?.text, quoted: log?.entries?.lines },
    excerpt("The kernel's last words", words?.pstore),
    excerpt("The end of the journal", words?.journal),
  ];
}

const linesOf = ({ note, facts = {}, sentences = [], quoted = [] }: Part): string[] => [
  ...(note ? [note] : []),
  ...Object.entries(facts).flatMap(([name, value]) => (value ? [`${name}: ${value}`] : [])),
  ...sentences,
  ...quoted,
];

function textOf(part: Part): string {
  const lines = linesOf(part).map(line => `  ${line}\n`);
  return lines.length ? `\n${part.title}\n${lines.join("")}` : "";
}

const reportOf = (incident: Incident) =>
  `Incident ${incident.id} of cluster ${model.status?.cluster?.name}\n${timelineText(incident)}\n` +
  `The times are those of ${zoneName()}.\n` +
  [causeOf(incident), ...findingsOf(incident)].map(textOf).join("");

const PartPanel = ({ part }: { part: Part }) =>
  linesOf(part).length > 0 && (
    <Panel title={part.title}>
      <Hint>{part.note}</Hint>
      {part.facts && <Facts of={part.facts} />}
      {part.sentences?.map(sentence => (
        <p key={sentence}>{sentence}</p>
      ))}
      {Boolean(part.quoted?.length) && <pre>{part.quoted?.join("\n")}</pre>}
    </Panel>
  );

function IncidentPage({ incident }: { incident: Incident }) {
  const save = () => saveText(`incident-${incident.id}.txt`, "text/plain", reportOf(incident));
  const actions = [
    { text: "Save as text", run: save },
    { text: "Print", run: () => window.print() },
  ];
  return (
    <>
      <Heading title={`Incident ${incident.id} of ${model.status?.cluster?.name}`} actions={<Buttons of={actions} />} />
      <PartPanel part={causeOf(incident)} />
      <IncidentPanel incident={incident} isAlone />
      {findingsOf(incident).map(part => (
        <PartPanel key={part.title} part={part} />
      ))}
    </>
  );
}

export const IncidentView = ({ id }: { id: string }) => (
  <Loaded answer={useIncidents()}>
    {all => {
      const incident = all.find(one => String(one.id) === id);
      return incident ? <IncidentPage incident={incident} /> : <h1>There is no incident {id}</h1>;
    }}
  </Loaded>
);
