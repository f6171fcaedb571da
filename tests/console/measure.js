// SPDX-License-Identifier: GPL-2.0-or-later
// For tests/bench/pages: prints the times of the first view and of the searches, and keeps some overviews open until stdin ends.
import { once } from "node:events";
import { closeBrowser, open, serve } from "./browser.js";

const QUERIES = ["v", "vm3", "vm39", "vm1", "not protected", "vm2", "node:n1", "vm"];
const median = values => Math.round(values.sort((a, b) => a - b)[values.length >> 1]);

/** The time from each change of a field until the next frame has been painted. */
const searchMs = field => field.evaluate(async (input, queries) => {
  const times = [];
  input.focus();
  for (const query of queries) {
    const begun = performance.now();
    input.select();
    document.execCommand("insertText", false, query);
    await new Promise(resolve => window.requestAnimationFrame(() => setTimeout(resolve)));
    times.push(performance.now() - begun);
  }
  input.blur();
  return times;
}, QUERIES);

/** Notes when the overview has been painted, by the clocks of the page and of Cockpit's shell around it. */
function timeFirstView() {
  window.firstView = new Promise(resolve => {
    const frame = () => document.querySelector("iframe[name$='/clusterd']")?.contentWindow;
    const painted = () => resolve({ page: frame().performance.now(), shell: performance.now() });
    const look = () => frame()?.document.querySelector(".figures") ? setTimeout(painted) : window.requestAnimationFrame(look);
    if (window === window.top) look();
  });
}

const server = await serve("n1");
const firstViews = [];
const figures = {};
for (let i = 0; i < Number(process.argv[2]); i++) {
  // Each page has an empty cache, and comes to rest before the next one opens.
  const ui = await open(server, timeFirstView);
  await ui.sees("Nodes up");
  firstViews.push(await ui.page.evaluate(() => window.firstView));
  await ui.go("");
  if (i > 0) continue;
  await ui.go("vms");
  figures.table_search_ms = median(await searchMs(ui.body.getByLabel("Search VMs")));
  figures.search_ms = median(await searchMs(ui.body.getByLabel("Search the cluster")));
  await ui.go("");
}
figures.first_view_ms = median(firstViews.map(times => times.page));
figures.with_shell_ms = median(firstViews.map(times => times.shell));
console.log(JSON.stringify(figures));
await once(process.stdin.resume(), "end");
await closeBrowser();
