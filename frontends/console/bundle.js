// SPDX-License-Identifier: GPL-2.0-or-later
// Bundles the page with esbuild, and collects the licences of the libraries in it. The script "bundle" runs this.
import { copyFileSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";

// Unlike import, require() searches NODE_PATH.
const esbuild = createRequire(import.meta.url)("esbuild");
const outdir = process.argv[2];
// debian/copyright names these.
const LICENCES = ["MIT", "0BSD"];

// Cockpit serves the fonts, as it does for its own pages.
const withoutFonts = {
  name: "without-fonts",
  setup(build) {
    build.onLoad({ filter: /styles\/base\.css$/ }, ({ path }) =>
      ({ contents: readFileSync(path, "utf8").replace(/@font-face\s*{[^}]*}/g, ""), loader: "css" }));
  },
};

/** @param {string} folder */
function licenceOf(folder) {
  const { name, version, license } = JSON.parse(readFileSync(`${folder}/package.json`, "utf8"));
  const files = readdirSync(folder).filter(file => /^licen[cs]e/i.test(file));
  if (!LICENCES.includes(license) || !files.length)
    throw new Error(`${name} cannot be bundled: its licence, ${license}, is new or has no text. See debian/copyright.`);
  return [`==== ${name} ${version} (${license})`, ...files.map(file => readFileSync(`${folder}/${file}`, "utf8"))].join("\n\n");
}

const { metafile } = await esbuild.build({
  entryPoints: ["src/main.tsx"],
  outdir,
  bundle: true,
  splitting: true,
  minify: true,
  metafile: true,
  format: "esm",
  target: "es2022",
  nodePaths: [process.env.NODE_PATH],
  external: ["../../static/fonts/*"],
  // These are the backgrounds of PatternFly's other themes.
  loader: { ".svg": "empty" },
  plugins: [withoutFonts],
  logLevel: "warning",
});

// main.css also has the styles of the parts that load on demand, so their own copies are never used.
for (const path of Object.keys(metafile.outputs).filter(one => /-\w+\.css$/.test(one))) rmSync(path);

const inputs = Object.values(metafile.outputs).flatMap(output => Object.keys(output.inputs));
const libraries = new Set(inputs.flatMap(path => path.match(/^.*node_modules\/(?:@[^/]+\/)?[^/]+/) ?? []));
writeFileSync(`${outdir}/third-party.txt`, [...libraries].map(licenceOf).sort().join("\n\n"));
for (const file of ["index.html", "manifest.json"]) copyFileSync(file, `${outdir}/${file}`);
