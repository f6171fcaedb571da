// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that browses the files of a restore point, and downloads a file or a folder.
import { type FormEvent, useEffect, useRef, useState } from "react";
import type { GuestFile, RestorePoint } from "../api/storage";
import { messageOf } from "../lib/daemon";
import type { Answer } from "../lib/detail";
import { type Folder, type Visit, closeVisit, download, listFolder, openVisit } from "../lib/guest_files";
import { bytes, compare } from "../lib/words";
import { Buttons } from "../ui/actions";
import { Fields, Text } from "../ui/fields";
import { Hint, Loaded, Notice, Time } from "../ui/parts";
import { Button, Form } from "../ui/patternfly";
import { DataTable } from "../ui/table";

const folderFirst = (a: GuestFile, b: GuestFile) =>
  Number(b.kind === "folder") - Number(a.kind === "folder") || compare(a.name, b.name);

function useFolder(visit: Visit, path: string): Answer<Folder> {
  const [answer, setAnswer] = useState<Answer<Folder> & { path?: string }>({});
  useEffect(() => {
    let isLatest = true;
    listFolder(visit, path).then(
      data => isLatest && setAnswer({ path, data }),
      error => isLatest && setAnswer({ path, error: messageOf(error) }),
    );
    return () => {
      isLatest = false;
    };
  }, [visit, path]);
  return answer.path === path ? answer : {};
}

function useDownload(visit: Visit) {
  const [progress, setProgress] = useState("");
  const [failure, setFailure] = useState("");
  const isWanted = useRef(false);
  const cancel = () => {
    isWanted.current = false;
  };
  useEffect(() => cancel, []);

  async function begin(file: GuestFile): Promise<void> {
    isWanted.current = true;
    setFailure("");
    await download(visit, file, done => {
      setProgress(`Reading ${file.name}: ${bytes(done)}${file.bytes ? ` of ${bytes(file.bytes)}` : ""}`);
      return isWanted.current;
    }).catch(error => setFailure(messageOf(error)));
    setProgress("");
  }
  return { progress, failure, begin, cancel };
}

function Name({ file, onOpen }: { file: GuestFile; onOpen(): void }) {
  // The isolation keeps a name in a script that runs right to left from turning its surroundings around.
  const name = <bdi>{file.name}</bdi>;
  if (file.kind === "folder")
    return (
      <Button variant="link" isInline onClick={onOpen}>
        {name}/
      </Button>
    );
  return (
    <>
      {name}
      {file.kind === "link" && (
        <Hint>
          a link to <bdi>{file.target}</bdi>
        </Hint>
      )}
    </>
  );
}

function Browser({ visit }: { visit: Visit }) {
  const [trail, setTrail] = useState<GuestFile[]>([]);
  const answer = useFolder(visit, trail.at(-1)?.path ?? "");
  const { progress, failure, begin, cancel } = useDownload(visit);
  return (
    <>
      <Notice tone="warn">
        {visit.damaged && "This restore point is damaged, or depends on a damaged one, so files may be corrupt."}
      </Notice>
      <nav className="row" aria-label="Folders">
        {["Top", ...trail.map(folder => folder.name)].map((name, depth) => (
          <Button key={depth} variant="link" isInline onClick={() => setTrail(trail.slice(0, depth))}>
            <bdi>{name}</bdi>/
          </Button>
        ))}
      </nav>
      <Notice tone="bad">{failure}</Notice>
      <Notice tone="busy" actions={<Buttons of={[{ text: "Cancel", run: cancel }]} />}>
        {progress}
      </Notice>
      <Loaded answer={answer}>
        {({ complete, files }) => (
          <>
            <Notice tone="warn">
              {!complete && `Only ${files.length} entries are listed. A download of the folder has all of them.`}
            </Notice>
            <DataTable
              name="guest's files"
              prefix={`${trail.at(-1)?.path ?? ""}/`}
              rows={files.toSorted(folderFirst)}
              keyOf={file => file.path}
              search="a name"
              shown={1}
              empty="The folder is empty."
              actions={file => [
                (file.kind === "file" || file.kind === "folder") && {
                  text: "Download",
                  unless: progress && "Another download is under way.",
                  run: () => begin(file),
                },
              ]}
              columns={[
                {
                  title: "Name",
                  value: file => file.name,
                  cell: file => <Name file={file} onOpen={() => setTrail([...trail, file])} />,
                },
                { title: "Size", value: file => file.bytes, cell: file => file.kind === "file" && bytes(file.bytes) },
                {
                  title: "Modified",
                  value: file => file.modified_ms,
                  cell: file => file.modified_ms > 0 && <Time ms={file.modified_ms} />,
                },
              ]}
            />
          </>
        )}
      </Loaded>
    </>
  );
}

export function GuestFiles({ vm, point }: { vm: string; point: RestorePoint }) {
  const [typed, setTyped] = useState({ filesystem: "", passphrase: "" });
  const [asked, setAsked] = useState<typeof typed>();
  const [opened, setOpened] = useState<Answer<Visit>>();
  useEffect(() => {
    if (!asked) return undefined;
    let isOpen = true;
    const opening = openVisit(vm, point.point, asked.filesystem.trim(), asked.passphrase);
    opening.then(
      data => isOpen && setOpened({ data }),
      error => isOpen && setOpened({ error: messageOf(error) }),
    );
    return () => {
      isOpen = false;
      opening.then(closeVisit, () => null);
    };
  }, [vm, point.point, asked]);

  function submit(event: FormEvent): void {
    event.preventDefault();
    setOpened(undefined);
    setAsked({ ...typed });
  }

  if (opened?.data) return <Browser visit={opened.data} />;
  if (asked && !opened)
    return (
      <Notice tone="busy">A small VM is starting, which reads the disks. The first time, this can take minutes.</Notice>
    );
  return (
    <Form onSubmit={submit}>
      <Hint>While this dialog is open, no restore point of {point.vm} can be removed.</Hint>
      <Fields>
        <Text
          label="File system"
          example="that of the guest's system"
          help="A device like /dev/sdb1 opens another one, such as the drive D: of Windows."
          value={typed.filesystem}
          onChange={filesystem => setTyped({ ...typed, filesystem })}
        />
        {point.encrypted && (
          <Text
            label="Passphrase"
            type="password"
            help="It is needed if this cluster does not have the key."
            value={typed.passphrase}
            onChange={passphrase => setTyped({ ...typed, passphrase })}
          />
        )}
      </Fields>
      <Notice tone="bad">{opened?.error}</Notice>
      <div className="row">
        <Button type="submit">Open</Button>
      </div>
    </Form>
  );
}
