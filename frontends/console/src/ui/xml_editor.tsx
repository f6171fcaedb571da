// SPDX-License-Identifier: GPL-2.0-or-later
// CodeMirror for a VM's definition. It marks each difference from the original. The browser loads this file on demand.
import { xml } from "@codemirror/lang-xml";
import { syntaxHighlighting } from "@codemirror/language";
import { unifiedMergeView } from "@codemirror/merge";
import { EditorState } from "@codemirror/state";
import { EditorView } from "@codemirror/view";
import { classHighlighter } from "@lezer/highlight";
import { basicSetup } from "codemirror";
import { useEffect, useRef } from "react";

/** Without onChange, the text is only shown. */
export default function XmlEditor({
  original,
  text = original,
  onChange,
}: {
  original: string;
  text?: string;
  onChange?(text: string): void;
}) {
  const box = useRef<HTMLDivElement>(null);
  const latest = useRef({ text, onChange });
  useEffect(() => {
    latest.current = { text, onChange };
  });
  useEffect(() => {
    const view = new EditorView({
      parent: box.current ?? undefined,
      doc: latest.current.text,
      extensions: [
        basicSetup,
        xml(),
        syntaxHighlighting(classHighlighter),
        EditorView.lineWrapping,
        EditorView.contentAttributes.of({ "aria-label": "libvirt XML", tabindex: "0" }),
        EditorView.updateListener.of(
          update => update.docChanged && latest.current.onChange?.(update.state.doc.toString()),
        ),
        latest.current.onChange ? unifiedMergeView({ original, mergeControls: false }) : EditorState.readOnly.of(true),
      ],
    });
    return () => view.destroy();
  }, [original]);
  return <div ref={box} className="editor" />;
}
