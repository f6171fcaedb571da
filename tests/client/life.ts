// SPDX-License-Identifier: GPL-2.0-or-later
// life.js URL KEY-FILE FOLDER: takes a VM through its life, by nothing but the generated client. It prints each answer.
// The lab's case generated_client makes api.ts of a gate's OpenAPI document, and compiles both.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

import * as api from "./api.js";

const [url, keyFile, folder] = process.argv.slice(2);
const VM = "life";
const WAIT = { wait: 100 };

async function fetchAndPrint(input: RequestInfo | URL, init?: RequestInit): Promise<Response> {
  const response = await fetch(input, init);
  const content = await response.clone().text();
  const path = new URL(response.url).pathname;
  console.log(JSON.stringify([init?.method ?? "GET", path, response.status, response.headers.get("content-type"), content]));
  return response;
}

async function create(cd: string): Promise<void> {
  const spec: api.VmSpec = {
    memory_mib: 64, vcpus: 1, firmware: "bios", disks: [{ volume: "data", size_mib: 16 }], nics: [],
    cd, boot: ["disk", "cdrom"], tags: ["generated"], stop_timeout_s: 1,
  };
  const made = await api.putVmSpec(VM, { spec }, { ifNoneMatch: "*" });
  assert.equal(made.vm?.status.state, "running");
  assert.deepEqual((await api.listVms({ tag: "generated" })).map(vm => vm.name), [VM]);
}

async function change(): Promise<void> {
  const vm = await api.getVmSpec(VM);
  assert.equal((await api.putVmSpec(VM, vm, { ifMatch: vm.etag })).changed, false);
  const disks = [{ ...vm.spec.disks?.[0], size_mib: 32 }, { volume: "data", size_mib: 8 }];
  await api.putVmSpec(VM, { spec: { disks, memory_mib: 96, cd: null } }, { ifMatch: vm.etag, restart: true });
  await assert.rejects(api.putVmSpec(VM, vm, { ifMatch: vm.etag }), { status: 412 });
  // @ts-expect-error The generated types must be strict enough to refuse this, as the gate does.
  await assert.rejects(api.putVmSpec(VM, { spec: { vcpus: "two" } }), { status: 422 });
  const { spec, status } = await api.getVmSpec(VM);
  assert.deepEqual([spec.memory_mib, spec.disks?.map(disk => disk.size_mib), status.pending], [96, [32, 8], []]);
  await api.moveVm(VM, {}, WAIT);
  assert.notEqual((await api.getVm(VM)).owner_name, status.node);
}

async function loseAndRestore(): Promise<void> {
  await api.createSnapshot(VM, { name: "before" });
  await api.revertSnapshot(VM, "before", { stop: true });
  await api.deleteSnapshot(VM, "before");
  await api.createRestorePoint(VM);
  await remove();
  const [{ point }] = await api.listRestorePoints({ vm: VM });
  await api.restoreVm(VM, point);
  await api.startVm(VM, WAIT);
  assert.equal((await api.getVmSpec(VM)).spec.disks?.length, 2);
  await api.deleteRestorePoint(VM, point);
}

async function remove(): Promise<void> {
  await api.stopVm(VM, { force: true }, WAIT);
  await api.deleteVm(VM, { disks: true });
  await assert.rejects(api.getVm(VM), { status: 404 });
}

api.defaults.baseUrl = url;
api.defaults.headers = { Authorization: `Bearer ${readFileSync(keyFile, "utf8").trim()}` };
api.defaults.fetch = fetchAndPrint;

await api.createVolume({ name: "data", where: `dir:${folder}/data`, declared_shared: true });
await api.createVolume({ name: "store", where: `dir:${folder}/store`, declared_shared: true, for: "backups" });
const iso = await api.uploadImage("data", "empty.iso", new Blob([new Uint8Array(1 << 20)]));
await create(iso.id);
await change();
await loseAndRestore();
await remove();
await api.deleteImage(iso.id);
assert.deepEqual((await api.getVolumeContent("data")).files, []);
await api.deleteVolume("data");
await api.deleteVolume("store");
