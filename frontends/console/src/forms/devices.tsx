// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of a VM's spec that "New VM" and the editor of the hardware have in common.
import { type PropsWithChildren, type ReactNode, useState } from "react";
import type { CloudInit, DiskSpec, NicSpec, VmSpec } from "../api/vm";
import { useNetworks, useWholeNodes } from "../lib/lists";
import { split } from "../lib/words";
import { Amount, type Bound, Check, Choice, type Choices, Fields, Lines, Size, Text, binder } from "../ui/fields";
import { AddIcon, Button, DownIcon, RemoveIcon, UpIcon } from "../ui/patternfly";
import { type Network, choiceText, networksOf, volumeChoices } from "./choices";

export const SYSTEMS: Choices = [
  ["other", "Linux or other"],
  ["windows", "Windows"],
];

export const MACHINES: Choices = [
  ["q35", "q35"],
  ["pc", "pc (i440FX)"],
];

export const BUSES: Record<string, string> = { virtio: "virtio", scsi: "SCSI", sata: "SATA", ide: "IDE" };

function Device({
  name,
  more,
  onRemove,
  children,
}: PropsWithChildren<{ name: string; more: ReactNode; onRemove(): void }>) {
  const [isOpen, setOpen] = useState(false);
  return (
    <div className="device" role="group" aria-label={name}>
      <strong>{name}</strong>
      <Fields>
        {children}
        {isOpen && more}
      </Fields>
      <div>
        <Button
          variant="plain"
          aria-label={`More options of ${name}`}
          aria-expanded={isOpen}
          icon={isOpen ? <UpIcon /> : <DownIcon />}
          onClick={() => setOpen(!isOpen)}
        />
        <Button variant="plain" aria-label={`Remove ${name}`} icon={<RemoveIcon />} onClick={onRemove} />
      </div>
    </div>
  );
}

const AddButton = ({ text, onClick }: { text: string; onClick(): void }) => (
  <div>
    <Button variant="link" isInline icon={<AddIcon />} onClick={onClick}>
      {text}
    </Button>
  </div>
);

function elementOf<T>({ value, onChange, member }: Bound<T[]>, i: number) {
  const set = (one: T) => onChange(value.map((old, k) => (k === i ? one : old)));
  return {
    set,
    bind: binder({ value: value[i], onChange: set, member: `${member}[${i}]` }),
    remove: () => onChange(value.filter((_, k) => k !== i)),
  };
}

/** The disks in `existing` keep their volume and format. */
export function Disks({
  existing = [],
  make,
  ...bound
}: Bound<DiskSpec[]> & { existing?: DiskSpec[]; make(): DiskSpec }) {
  return (
    <>
      {bound.value.map((disk, i) => {
        const { bind, remove } = elementOf(bound, i);
        const isOld = existing.some(one => one.target === disk.target);
        const isFile = typeof disk.file === "string";
        const more = (
          <>
            <Choice
              label="Bus"
              choices={[...(isOld ? [] : [["", "Suited to the VM"] as [string, string]]), ...Object.entries(BUSES)]}
              {...bind("bus")}
              onChange={bus => bind("bus").onChange(bus || undefined)}
            />
            <Amount label="Rate limit" unit="KiB/s" example="none" {...bind("rate_kib_s")} />
            <Amount label="IOPS limit" example="none" {...bind("iops")} />
            <Choice
              label="Format"
              isDisabled={isOld}
              choices={[["", "The volume's default"], "qcow2", "raw"]}
              {...bind("format")}
              onChange={format => bind("format").onChange(format || undefined)}
            />
            <Check label="Read-only" isDisabled={isOld} {...bind("readonly")} />
          </>
        );
        return (
          <Device key={disk.target ?? i} name={`Disk ${disk.target ?? i + 1}`} more={more} onRemove={remove}>
            {isFile ? (
              <Text label="File" example="data1:old/vdb.qcow2" help="VOLUME:FILE, or a path" {...bind("file")} />
            ) : (
              <>
                <Size label="Size" example={isOld ? "not known" : ""} {...bind("size_mib")} />
                <Choice
                  label="Volume"
                  isDisabled={isOld}
                  choices={isOld && !disk.volume ? [["", "None"]] : volumeChoices()}
                  {...bind("volume")}
                />
                {!isOld && <Check label="Thin" help="Otherwise its whole size is reserved now." {...bind("thin")} />}
              </>
            )}
          </Device>
        );
      })}
      <AddButton text="Add disk" onClick={() => bound.onChange([...bound.value, make()])} />
      <AddButton
        text="Add existing disk"
        onClick={() => bound.onChange([...bound.value, { target: make().target, file: "" }])}
      />
    </>
  );
}

/** A network of the cluster stands for a bridge and a VLAN, which are therefore left out beside it. */
export const nicOn = ({ kind, name }: Network, nic: NicSpec = {}): NicSpec =>
  kind === "net"
    ? { ...nic, net: name, bridge: undefined, network: undefined, vlan: undefined }
    : { ...nic, ...(nic.net && { net: null, vlan: nic.vlan ?? null }), bridge: null, network: null, [kind]: name };

const MODELS = ["virtio", "e1000e", "e1000", "rtl8139", "vmxnet3"];

export function Nics({
  existing = [],
  makeMac,
  ...bound
}: Bound<NicSpec[]> & { existing?: NicSpec[]; makeMac?(): string }) {
  const nodes = useWholeNodes().data;
  const { data: defined, error } = useNetworks();
  const networks = nodes && (defined || error) ? networksOf(nodes, defined) : [];
  // A network may have the name of a bridge.
  const bridgeWord = (name: string) => (defined?.length ? `${name} (bridge)` : name);
  const wordOf = ({ net, bridge, network }: NicSpec) =>
    net ?? (bridge ? bridgeWord(bridge) : network ? `${network} (libvirt)` : "");
  const choices: Choices = networks.map(one => [wordOf(nicOn(one)), choiceText(one, wordOf(nicOn(one)))]);
  return (
    <>
      {bound.value.map((nic, i) => {
        const { set, bind, remove } = elementOf(bound, i);
        const oldMac = existing.find(one => one.mac === (nic.former_mac ?? nic.mac))?.mac;
        const setMac = (mac: string) =>
          set({ ...nic, mac: mac || undefined, former_mac: mac === oldMac ? undefined : oldMac });
        const more = (
          <>
            <Choice
              label="Model"
              {...bind("model")}
              choices={[...(oldMac ? [] : [["", "Suited to the system"] as [string, string]]), ...MODELS]}
              onChange={model => set({ ...nic, model: model || undefined })}
            />
            <Text label="MAC address" example={makeMac ? "" : "automatic"} {...bind("mac")} onChange={setMac} />
            <Amount label="Rate limit" unit="kbit/s" example="none" {...bind("rate_kbit")} />
            <Amount label="MTU" example="none" {...bind("mtu")} />
            <Amount
              label="Queues"
              example="automatic"
              {...bind("queues")}
              onChange={n => set({ ...nic, queues: n ?? undefined })}
            />
            <Check label="Connected" {...bind("link")} value={nic.link ?? true} />
          </>
        );
        return (
          <Device key={i} name={`Card ${i + 1}`} more={more} onRemove={remove}>
            <Choice
              label="Network"
              choices={choices}
              member={bind(nic.net ? "net" : nic.network ? "network" : "bridge").member}
              value={wordOf(nic)}
              onChange={word => set(networks.map(one => nicOn(one, nic)).find(one => wordOf(one) === word) ?? nic)}
            />
            {!nic.net && <Amount label="VLAN" example="none" {...bind("vlan")} />}
          </Device>
        );
      })}
      {networks.length ? (
        <AddButton
          text="Add network card"
          onClick={() => bound.onChange([...bound.value, { ...nicOn(networks[0]), mac: makeMac?.() }])}
        />
      ) : (
        nodes &&
        defined && (
          <p className="hint">
            No bridge was found for a network card: add a switch under Networks, or create a bridge on each node.
          </p>
        )
      )}
    </>
  );
}

const OWN_TEXT = "It is hidden once it is saved. To change cloud-init later, enter it again or empty it.";

export function CloudInitFields({ value, onChange, member }: Bound<CloudInit | null | undefined>) {
  const bind = binder<CloudInit>({ value: value ?? {}, onChange, member });
  const list = (key: "ssh_keys" | "dns", between: string) => ({
    ...bind(key),
    value: value?.[key]?.join(between),
    onChange: (text: string) => bind(key).onChange(text.split(between)),
  });
  return (
    <Fields>
      <Text label="User" example="the image's default" {...bind("user")} />
      <Text label="Host name" example="the VM's name" {...bind("hostname")} />
      <Lines
        label="SSH public keys"
        example="One key per line"
        help="A cloud image has no password. To set one, use your own user-data in place of the user and the keys."
        {...list("ssh_keys", "\n")}
      />
      <Text label="IP address" example="by DHCP" help="With its prefix, such as 192.0.2.10/24" {...bind("ip")} />
      <Text label="Gateway" {...bind("gateway")} />
      <Text label="DNS servers" help="Separated by commas" {...list("dns", ",")} />
      <Lines label="Own user-data" help={OWN_TEXT} {...bind("user_data")} />
      <Lines label="Own network-config" help={OWN_TEXT} {...bind("network_config")} />
    </Fields>
  );
}

/** The fields keep blanks and empty lines while the user types. */
export function tidyCloudInit(typed?: CloudInit | null): CloudInit | null {
  const members = Object.entries(typed ?? {}).map(([key, value]) => [
    key,
    Array.isArray(value) ? split(value.join("\n"), /\n/) : value || null,
  ]);
  return members.some(([, value]) => value?.length) ? Object.fromEntries(members) : null;
}

/** The sentence about an empty field that the cluster needs, or "". */
export function lackOf(spec: Partial<VmSpec>, existing: DiskSpec[] = []): string {
  if (spec.memory_mib === 0) return "Enter the size of the memory.";
  if (spec.vcpus === 0) return "Enter the number of virtual CPUs.";
  if (spec.disks?.some(disk => disk.file === "")) return "Enter the file of each existing disk.";
  const isBlank = (disk: DiskSpec) =>
    !disk.size_mib && !disk.image && !disk.file && !existing.some(one => one.target === disk.target);
  return spec.disks?.some(isBlank) ? "Enter the size of each new disk." : "";
}

export function SizeFields<V extends Partial<VmSpec>>(bound: Bound<V>) {
  const { value, onChange } = bound;
  const amount = (key: "memory_mib" | "vcpus") => ({
    member: binder(bound)(key).member,
    onChange: (n: number | null) => onChange({ ...value, [key]: n ?? 0 }),
  });
  return (
    <>
      <Size label="Memory" value={value.memory_mib} {...amount("memory_mib")} />
      <Amount label="Virtual CPUs" value={value.vcpus || null} {...amount("vcpus")} />
    </>
  );
}
