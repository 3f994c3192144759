/**
 * Lists for tracers what the engine loads by a computed name. Next.js, Vercel and Nitro ship only the files that they find by
 * reading the code, so the entries refer to a file that names these literally. It is never run.
 */
import { appendFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { posix } from 'node:path';

const LIST = 'traced.cjs';

/** This matches the calls of `base/load-package.ts`, whose names the bundler may have numbered. */
const LOADED_PACKAGE = /\b(?:commonJs|onFirstUse)\d*\(\s*"([^"]+)"/g;

/** Node 20.19 loads a package's export `module-sync`, but tracers follow that condition only from Node 22 on. */
function syncModules() {
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'));
  return Object.entries(packages).flatMap(([folder, { dev, optional }]) => {
    if (folder === '' || dev || optional) return [];
    const { name, exports = {} } = JSON.parse(readFileSync(`${folder}/package.json`, 'utf8'));
    const [, path] = /"module-sync":"([^"]+)"/.exec(JSON.stringify(exports)) ?? [];
    // A library is inside this package, or beside it after an install by Yarn 2 or later.
    return path === undefined
      ? []
      : ['../../..', '../../node_modules'].map((place) => posix.join(place, name, path));
  });
}

/** Call this when `dist/` is complete. */
export function writeTraceList() {
  const bundled = readdirSync('dist/bin').filter((name) => name.endsWith('.js'));
  const packages = new Set(
    bundled.flatMap((name) =>
      [...readFileSync(`dist/bin/${name}`, 'utf8').matchAll(LOADED_PACKAGE)].map(([, found]) => found),
    ),
  );
  const threads = bundled.filter((name) => name.endsWith('-worker.js'));
  const files = [
    '../../package.json',
    'licences.txt',
    ...syncModules(),
    ...readdirSync('dist/bin').filter((name) => /\.(?:wasm|data)$/.test(name)),
    ...readdirSync('dist').flatMap((name) => (name.startsWith('embedded-database-') ? `../${name}` : [])),
    ...readdirSync('dist/console').map((name) => `../console/${name}`),
  ];
  const lines = [
    '// This file is never run. It names for tracers what the engine loads by a computed name.',
    "const { readFileSync } = require('node:fs');",
    "const { join } = require('node:path');",
    ...[...packages].map((name) => `require('${name}');`),
    ...['index.js', ...threads].map((name) => `import('./${name}');`),
    ...files.map((path) => `readFileSync(join(__dirname, '${path}'));`),
  ];
  writeFileSync(`dist/bin/${LIST}`, `${lines.join('\n')}\n`);
  for (const entry of ['index.js', 'index.cjs'])
    appendFileSync(`dist/bin/${entry}`, `\nif (process.traceSutraFiles) import('./${LIST}');\n`);
}
