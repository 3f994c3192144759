/** Builds the web console into `dist/console/`, with the licences of the libraries that it contains. */
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { build } from 'esbuild';
import { packagesIn, writeLicences } from './licences.js';

const outdir = 'dist/console';

/** form-js brings its own major version of Preact. The fields that we add to it must use that one, or their hooks fail. */
const preactOfForms = {
  name: 'preact-of-forms',
  setup(bundler) {
    const resolveDir = resolve('node_modules/@bpmn-io/form-js-viewer');
    bundler.onResolve({ filter: /^preact\b/ }, ({ path, importer, kind }) =>
      /console[\\/]forms[\\/]/.test(importer) ? bundler.resolve(path, { kind, resolveDir }) : null,
    );
  },
};

/** The properties panel has its own copy of Preact too. Of the formats of the icon fonts, only WOFF2 is shipped. */
const editorLibraries = {
  name: 'editor-libraries',
  setup(bundler) {
    bundler.onResolve({ filter: /^preact\b/ }, ({ path, importer, kind, resolveDir }) =>
      /console[\\/]editor[\\/]panel[\\/]/.test(importer)
        ? bundler.resolve(`@bpmn-io/properties-panel/${path}`, { kind, resolveDir })
        : null,
    );
    // The menus of diagram-js are written with htm, which would take our Preact, whose nodes theirs does not render.
    const ofMenus = resolve('node_modules/@bpmn-io/diagram-js-ui');
    bundler.onResolve({ filter: /^preact$/ }, ({ path, importer, kind }) =>
      /node_modules[\\/]htm[\\/]/.test(importer)
        ? bundler.resolve(path, { kind, resolveDir: ofMenus })
        : null,
    );
    bundler.onResolve({ filter: /\/(?:bpmn|dmn)\.(?:eot|woff|ttf|svg)\?/ }, () => ({ external: true }));
  },
};

rmSync(outdir, { recursive: true, force: true });
const { metafile } = await build({
  entryPoints: ['console/app.tsx', 'console/editor/editor.css'],
  bundle: true,
  splitting: true,
  minify: true,
  format: 'esm',
  target: ['chrome123', 'firefox135', 'safari18.4'],
  loader: { '.svg': 'file', '.woff2': 'file' },
  plugins: [preactOfForms, editorLibraries],
  outdir,
  entryNames: '[name]-[hash]',
  chunkNames: '[name]-[hash]',
  legalComments: 'none',
  metafile: true,
  logLevel: 'warning',
});

// The entry's style sheet has the styles of all chunks, so nothing loads theirs.
for (const path of Object.keys(metafile.outputs))
  if (/\/(?!app-|editor-)[^/]*\.css$/.test(path)) rmSync(path);

function asset(pattern) {
  return `/console/assets/${Object.keys(metafile.outputs)
    .map((path) => basename(path))
    .find((name) => pattern.test(name))}`;
}

// The browser would find these few small chunks only after it has loaded the scripts that import them.
const shared = Object.values(metafile.outputs)
  .find(({ entryPoint }) => entryPoint === 'console/app.tsx')
  .imports.filter(({ kind }) => kind === 'import-statement')
  .map(({ path }) => `<link rel="modulepreload" href="/console/assets/${basename(path)}">`);

writeFileSync(
  `${outdir}/index.html`,
  `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="editor-style" content="${basename(asset(/^editor-.*\.css$/))}">
<title>Sutra</title>
<link rel="icon" href="${asset(/^icon-.*\.svg$/)}">
<link rel="stylesheet" href="${asset(/^app-.*\.css$/)}">
<script type="module" src="${asset(/^app-.*\.js$/)}"></script>
${shared.join('\n')}
<body><noscript>The console needs JavaScript.</noscript></body>
</html>
`,
);

// bpmn-js contains its font, but not the font's licence. The package bpmn-font is installed only for that text.
const { devDependencies } = JSON.parse(readFileSync('node_modules/bpmn-js/package.json', 'utf8'));
const bpmnFont = {
  folder: 'node_modules/bpmn-font',
  name: 'bpmn-font',
  version: devDependencies['bpmn-font'].replace(/^\D/, ''),
  license: 'SIL',
};

export const packages = [...packagesIn(metafile), bpmnFont];
writeLicences(outdir, packages);
// dmn-font has icons of Font Awesome, whose copyright notice is in a second file.
appendFileSync(
  `${outdir}/licences.txt`,
  `\n${'-'.repeat(80)}\nIcons in dmn-font\n\n${readFileSync('node_modules/dmn-font/dist/LICENSE.txt', 'utf8')}`,
);
