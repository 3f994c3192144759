/**
 * Writes the entries for loaders that cannot `require` an ES module, such as Jest at its defaults. Node itself can, so it
 * takes the condition `module-sync` of package.json, and a program that mixes both systems still has one copy of each class.
 *
 * The SDK and the folder `server/testing` become CommonJS. They run in Jest's sandbox, so the values that a test compares
 * have its own prototypes. The engine is not converted, since some of its libraries exist only as ES modules. Node's own
 * loader loads it, once for all the test files of a process.
 */
import { writeFileSync } from 'node:fs';
import { basename, relative, resolve, sep } from 'node:path';
import { build } from 'esbuild';

/** Jest replaces `require`, `process` and `node:module` in its sandbox, but this code is evaluated in Node's main context. */
const NODE_REQUIRE =
  "require('node:vm').runInThisContext('process').getBuiltinModule('node:module').createRequire(__filename)";

const ENGINE_ENTRY = `const engine = ${NODE_REQUIRE}('./index.js');

// A test's process.env is a copy, whose changes the engine would not see.
const loadSettings = (options) => engine.loadSettings({ ...options, env: options?.env ?? process.env });

module.exports = { ...engine, loadSettings };
`;

const options = {
  bundle: true,
  external: ['#ws'],
  define: { 'import.meta.url': '__filename', 'import.meta.dirname': '__dirname' },
  platform: 'node',
  target: 'node20',
  format: 'cjs',
  logLevel: 'warning',
};

/** This plugin leaves the engine's modules out of the bundle, and adds their paths below `dist/` to `modules`. */
const engineOutside = (modules, partsFile) => ({
  name: 'engine-outside',
  setup(bundler) {
    bundler.onResolve({ filter: /^\.\.\// }, ({ path, resolveDir }) => {
      const target = relative('dist', resolve(resolveDir, path)).replaceAll(sep, '/');
      if (/^(?:worker|server\/testing)\//.test(target)) return null;
      modules.add(target);
      return { path: target, namespace: 'engine' };
    });
    bundler.onLoad({ filter: /./, namespace: 'engine' }, ({ path }) => ({
      contents: `module.exports = ${NODE_REQUIRE}('./${basename(partsFile)}')['${path}'];`,
    }));
  },
});

/** Both systems share one set of declarations, because TypeScript takes two copies of a class for different types. */
function writeTypes(file) {
  const excuse = '// @ts-ignore Under `module: node16`, TypeScript objects that the target is an ES module.';
  writeFileSync(file, `${excuse}\nexport * from './index.js';\n`);
}

/** @param partsFile is written too. It exports what the test engine needs, and must be an entry of the engine's bundle. */
export async function bundleCommonJs(partsFile) {
  const modules = new Set();
  await build({ ...options, entryPoints: ['dist/worker/index.js'], outfile: 'dist/worker/index.cjs' });
  await build({
    ...options,
    entryPoints: ['dist/server/testing/index.js'],
    outfile: 'dist/bin/testing.cjs',
    plugins: [engineOutside(modules, partsFile)],
  });
  const paths = [...modules].toSorted((one, other) => one.localeCompare(other));
  writeFileSync(partsFile, paths.map((path) => `export * as '${path}' from './${path}';\n`).join(''));
  writeFileSync('dist/bin/index.cjs', ENGINE_ENTRY);
  writeTypes('dist/worker/index.d.cts');
  // These two are not beside their entries, because Turbopack reads all of `dist/bin` and fails on such a file.
  writeTypes('dist/server/testing/index.d.cts');
  writeTypes('dist/server/index.d.cts');
}
