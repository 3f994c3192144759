/**
 * Bundles the compiled engine into `dist/bin/`: the `sutra` command and the library, as a few files that they share.
 *
 * - Node takes about a millisecond to load each module, so a bundle starts sooner.
 * - A library in `dependencies` stays a package of its own, which `npm audit` sees. One in `devDependencies` is bundled.
 *   contributing/libraries.md says which belongs where.
 * - The SDK in `dist/worker/` is left as it is, because it must also run where there is no Node.
 *
 * The build writes no source maps: the package does not contain the sources that they would point at.
 */
import { appendFileSync, copyFileSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { posix, relative, resolve, sep } from 'node:path';
import { build } from 'esbuild';
import { bundleCommonJs } from './bundle-commonjs.js';
import { packagesIn, writeLicences } from './licences.js';

const outdir = 'dist/bin';
const PGLITE = 'node_modules/@electric-sql/pglite';
const { dependencies, peerDependencies } = JSON.parse(readFileSync('package.json', 'utf8'));

// Old chunks must be removed, because a chunk's name changes with its content.
for (const folder of [outdir, 'dist/sutra-worker']) rmSync(folder, { recursive: true, force: true });

// The compiler leaves output whose source is gone, and it would be shipped.
const COMPILED = /\.(?:js|d\.ts)$/;
for (const path of readdirSync('dist', { recursive: true })) {
  const hasNoSource = COMPILED.test(path) && !existsSync(path.replace(COMPILED, '.ts'));
  if (hasNoSource || path.endsWith('.map')) rmSync(`dist/${path}`);
}

const sdkBeside = {
  name: 'sdk-beside',
  setup(bundler) {
    bundler.onResolve({ filter: /^\.\.\/.*\bworker\// }, ({ path, resolveDir }) => {
      const target = relative('dist', resolve(resolveDir, path)).replaceAll(sep, '/');
      return target.startsWith('worker/') ? { path: posix.join('..', target), external: true } : null;
    });
  },
};

const TESTING_PARTS = 'dist/testing-parts.js';
await bundleCommonJs(TESTING_PARTS);

const options = {
  bundle: true,
  splitting: true,
  external: Object.keys({ ...dependencies, ...peerDependencies }),
  plugins: [sdkBeside],
  // Bundled CommonJS code requires Node's own modules.
  banner: {
    js: "import { createRequire as requireFrom } from 'node:module';\nconst require = requireFrom(import.meta.url);",
  },
  platform: 'node',
  target: 'node20',
  format: 'esm',
  outdir,
  chunkNames: 'chunk-[hash]',
  metafile: true,
  logLevel: 'warning',
};
const engine = await build({
  ...options,
  entryPoints: {
    sutra: 'dist/cli/sutra.js',
    index: 'dist/server/index.js',
    testing: 'dist/server/testing/index.js',
    'testing-parts': TESTING_PARTS,
  },
  inject: ['tools/real-timers.js'],
});
// A thread has globals of its own. It is started by its file name, beside the engine.
const thread = await build({
  ...options,
  entryPoints: {
    'embedded-worker': 'dist/engine/store/embedded/embedded-worker.js',
    'decoder-worker': 'dist/engine/codec/thread/decoder-worker.js',
  },
});
export const packages = packagesIn({ inputs: { ...engine.metafile.inputs, ...thread.metafile.inputs } });
writeLicences(outdir, packages);
// PGlite contains PostgreSQL, but its package does not have that licence.
appendFileSync(
  `${outdir}/licences.txt`,
  `\n${'-'.repeat(80)}\n${readFileSync('tools/postgresql-licence.txt', 'utf8')}`,
);

// `sutra create --typescript` packs the libraries that the lock file names. npm would not pack that file under its own name.
copyFileSync('package-lock.json', `${outdir}/lock.json`);

// PGlite looks for these beside its code.
for (const name of ['pglite.wasm', 'pglite.data', 'initdb.wasm'])
  copyFileSync(`${PGLITE}/dist/${name}`, `${outdir}/${name}`);
