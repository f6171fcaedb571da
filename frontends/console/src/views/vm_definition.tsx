// SPDX-License-Identifier: GPL-2.0-or-later
// The libvirt definition of a VM, and its editor.
import { lazy } from "react";
import type { Result } from "../api/commands";
import { openDialog } from "../dialogs/stack";
import { ask } from "../lib/daemon";
import { useDetail } from "../lib/detail";
import { Buttons } from "../ui/actions";
import { Loaded, Panel } from "../ui/parts";

const XmlEditor = lazy(() => import("../ui/xml_editor"));

interface Dump {
  name: string;
  xml: string;
  digest: string;
}

/** The digest makes the cluster refuse the change if somebody else has changed the definition meanwhile. */
const openEditor = ({ name, xml: original, digest }: Dump) =>
  openDialog({
    title: `Definition of ${name}`,
    verb: "Save",
    isWide: true,
    values: original,
    form: ({ value, onChange }) => <XmlEditor original={original} text={value} onChange={onChange} />,
    task(xml) {
      const send = async (plan: boolean) => ({
        exit: 0,
        said: "",
        result: await ask<Result>({ do: "vm-edit", name, digest, xml, plan }),
      });
      return xml === original ? "No changes yet." : { plan: () => send(true), go: () => send(false) };
    },
  });

export const Definition = ({ name }: { name: string }) => (
  <Loaded answer={useDetail<Dump>({ do: "dumpxml", name })}>
    {dump => (
      <Panel
        title="Definition"
        actions={<Buttons of={[{ text: "Edit", words: "vm set", run: () => openEditor(dump) }]} />}
      >
        <XmlEditor original={dump.xml} />
      </Panel>
    )}
  </Loaded>
);
