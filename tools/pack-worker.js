/** Makes the package `sutra-worker` in `dist/sutra-worker/`: the files of `sutra-engine/worker`, without the engine. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';

const outdir = 'dist/sutra-worker';
const { version, license, engines, imports, dependencies } = JSON.parse(readFileSync('package.json', 'utf8'));

cpSync('dist/worker', outdir, { recursive: true });
cpSync('LICENSE', `${outdir}/LICENSE`);
cpSync('worker/README.md', `${outdir}/README.md`);

const manifest = {
  name: 'sutra-worker',
  version,
  description: 'The worker and the client for Sutra, a BPMN workflow engine.',
  license,
  type: 'module',
  engines,
  main: './index.cjs',
  types: './index.d.ts',
  imports,
  exports: {
    '.': {
      'module-sync': './index.js',
      require: './index.cjs',
      types: './index.d.ts',
      default: './index.js',
    },
    './package.json': './package.json',
  },
  // Streams use `ws` on Node. They need only its public API, so a service may share and update it.
  dependencies: { ws: `^${dependencies.ws}` },
};
writeFileSync(`${outdir}/package.json`, `${JSON.stringify(manifest, null, 2)}\n`);
