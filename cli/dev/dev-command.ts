import { spawn } from 'node:child_process';
import { resolve } from 'node:path';
import { Command } from 'commander';
import { EngineError } from '../../base/engine-error.ts';
import { nodeFetch } from '../../base/http/node-fetch.ts';
import { MEANING_CHANGED, RUNNING_SYSTEM_CODES } from '../../base/operate/acceptable.ts';
import { Poll } from '../../base/wake-loop.ts';
import { loadSettings, processEnvironment, type LoadedSettings } from '../../config/load.ts';
import type { Settings } from '../../config/settings.ts';
import { operatorLimitsOf } from '../../server/api/operator-limits.ts';
import type { EngineOptions } from '../../server/engine.ts';
import { Lifecycle, shutdownOnSignals } from '../../server/lifecycle.ts';
import { acceptOption } from '../client/accept-option.ts';
import { EngineClient } from '../client/engine-client.ts';
import type { CliCode } from '../codes.ts';
import { loadEngine } from '../load-engine.ts';
import { print } from '../operate/command.ts';
import { onOneLine } from '../operate/table.ts';
import { ProcessGroup } from '../work/process-group.ts';
import { IncidentWatch } from './incident-watch.ts';
import { PackageWatch, requirePackages } from './package-watch.ts';
import { WatchedFolders } from './watched-folders.ts';

interface DevOptions {
  readonly accept?: readonly string[];
  readonly types?: string;
  readonly exec?: string;
  readonly port?: string;
  readonly config?: string;
}

/** A saved file is deployed at the second poll that sees it. Polling works with every editor and file system. */
const POLL_MS = 100;
const INCIDENT_POLL_MS = 1_000;
const WORKER_GRACE_MS = 5_000;

/** This logger prints warnings and errors. It leaves out that the database is embedded, and the incidents, which have a watch. */
const log: NonNullable<EngineOptions['log']> = { info: () => {}, warn: logLine, error: logLine };

export function devCommand(): Command {
  return new Command('dev')
    .description('Start an engine for development, and deploy a package each time that it is saved.')
    .argument('[folder]', 'a package, or a folder with packages in it', '.')
    .option('--types <file>', "keep the package's TypeScript types in this file")
    .option(
      '--exec <command>',
      'run this shell command beside the engine, such as a worker; it gets ENGINE_URL',
    )
    .option('--port <number>', 'the port (default: $SUTRA_HTTP_PORT, else 8080)')
    .option(
      '-c, --config <file>',
      'configuration file (default: $SUTRA_CONFIG, else sutra.yaml if there is one)',
    )
    .addOption(acceptOption([MEANING_CHANGED]))
    .action(dev);
}

async function dev(folder: string, options: DevOptions): Promise<void> {
  await checkFolder(folder, options);
  const env = {
    ...processEnvironment(),
    ...(options.port !== undefined && { SUTRA_HTTP_PORT: options.port }),
  };
  const loaded = loadSettings({ env, ...(options.config !== undefined && { configFile: options.config }) });
  for (const warning of loaded.warnings) print(`warning: ${warning}`);
  const settings = forDevelopment(loaded);
  const editor = new WatchedFolders(folder);
  const engine = await (await loadEngine()).startEngine({ settings, secrets: loaded.secrets, log, editor });
  // The engine is local, so this client ignores the proxy that the environment names.
  const client = new EngineClient({
    url: new URL(engine.url),
    key: undefined,
    fetch: nodeFetch(() => undefined),
  });
  const lint = { operator: operatorLimitsOf(settings) };
  const packages = new PackageWatch({
    folder,
    client,
    onHandled: (...handled) => editor.record(...handled),
    lint,
    typesFile: options.types ?? null,
    // The work of this engine is only a trial, so a conflict with it is printed and stops no save.
    upload: { accept: [...RUNNING_SYSTEM_CODES, ...(options.accept ?? [])] },
  });
  const incidents = new IncidentWatch(client);
  const polls = [
    new Poll(POLL_MS, () => packages.poll()),
    new Poll(INCIDENT_POLL_MS, () => incidents.poll(packages.deployed)),
  ];
  let worker: ProcessGroup | null = null;
  const steps = [
    ...polls.map((poll) => ({ name: 'watch', run: () => poll.stop() })),
    { name: 'worker', run: () => worker?.end(WORKER_GRACE_MS) },
    { name: 'engine', run: () => engine.stop().then(() => {}) },
  ];
  const lifecycle = new Lifecycle({ steps, log });
  shutdownOnSignals(lifecycle, (code) => process.exit(code));
  // The worker has its own process group, so a closed terminal does not signal it. Exiting kills that group.
  process.once('SIGHUP', () => process.exit(1));
  await packages.poll(true);
  if (lifecycle.isStopping) return;
  for (const poll of polls) poll.resume();
  if (options.exec !== undefined) worker = startWorker(options.exec, engine.url, lifecycle);
  print(`sutra is ready at ${engine.url}`);
  if (!settings.console.isEnabled) return;
  print(`the console is at ${engine.url}/console`);
  print(`draw and try processes at ${engine.url}/console/editor`);
}

async function checkFolder(folder: string, { types }: DevOptions): Promise<void> {
  const found = await requirePackages(folder);
  const code: CliCode = 'SUTRA.CLI.PACKAGE_NOT_FOUND';
  if (found.length > 1 && types !== undefined)
    throw new EngineError(code, `--types needs one package; name one of ${found.join(', ')}`);
}

/** Every save is deployed without a key. So this engine must never be a replica of a real one, nor reachable from elsewhere. */
function forDevelopment({ settings, entries }: LoadedSettings): Settings {
  const given = entries.filter(({ source }) => source !== 'default').map(({ key }) => key);
  const ignored = given.filter((key) =>
    /^sutra\.(?:datasource\.|auth\.|admin\.api-key|http\.(?:host|tls)|deployments\.dir)/.test(key),
  );
  if (ignored.length > 0) print(`sutra dev does not use ${ignored.join(', ')}`);
  return {
    ...settings,
    dataDir: given.includes('sutra.data-dir') ? settings.dataDir : resolve('.sutra/dev'),
    datasource: { ...settings.datasource, url: null, password: null, schema: null },
    deployments: { ...settings.deployments, dir: null },
    http: { ...settings.http, host: '127.0.0.1', tls: null },
    admin: { apiKey: null, isOpen: true },
    auth: { mode: 'off', oidc: null },
  };
}

/** Starts the `--exec` command. The engine keeps running if it ends, because the instances and the console are still useful. */
function startWorker(command: string, url: string, lifecycle: Lifecycle): ProcessGroup | null {
  const child = spawn(command, {
    shell: true,
    // On Windows, a detached process would get a window of its own.
    detached: process.platform !== 'win32',
    stdio: ['ignore', 'inherit', 'inherit'],
    env: { ...processEnvironment(), ENGINE_URL: url },
  });
  const group = child.pid === undefined ? null : new ProcessGroup(child.pid);
  child.on('error', (error) => print(`--exec cannot be started: ${error.message}`));
  child.on('exit', (code, signal) => {
    if (process.platform === 'win32') group?.forget();
    if (!lifecycle.isStopping) print(`--exec has ended with ${String(code ?? signal)}; the engine goes on`);
  });
  return group;
}

function logLine(event: string, fields: Readonly<Record<string, unknown>> = {}): void {
  if (event === 'incident.raised') return;
  const text = JSON.stringify(fields, (_key, value: unknown) =>
    value instanceof Error ? value.message : value,
  );
  process.stderr.write(`engine: ${event} ${onOneLine(text)}\n`);
}
