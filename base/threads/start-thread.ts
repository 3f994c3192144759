import { Worker, type WorkerOptions } from 'node:worker_threads';

/**
 * Starts a thread whose entry is beside the module that asks: `.js` in a build, and `.ts` in the source. The entry must also be
 * listed in `tools/bundle.js`.
 * @param moduleUrl the `import.meta.url` of that module
 */
export function startThread(moduleUrl: string, entry: string, own: WorkerOptions): Worker {
  const options = { ...withoutHostFlags(), ...own };
  if (!moduleUrl.endsWith('.ts')) return new Worker(new URL(`./${entry}.js`, moduleUrl), options);
  // Node 20 gives the TypeScript loader to the main thread only, so the thread first registers it for itself.
  const file = JSON.stringify(new URL(`./${entry}.ts`, moduleUrl).href);
  const loader = JSON.stringify(import.meta.resolve('tsx/esm/api'));
  const bootstrap = `import(${loader}).then(({ register }) => { register(); return import(${file}); })`;
  return new Worker(bootstrap, { ...options, eval: true });
}

/**
 * A thread inherits Node's flags, which are meant for the host program: `--input-type` forbids a file as the entry, and
 * `--import` would run the host's set-up a second time. Only Yarn's Plug'n'Play needs its flags, to find our files.
 */
function withoutHostFlags(): WorkerOptions {
  return 'pnp' in process.versions ? { execArgv: [] } : { execArgv: [], env: {} };
}
