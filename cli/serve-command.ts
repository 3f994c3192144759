import { Command, Option } from 'commander';
import { LiveSettings } from '../config/ceilings.ts';
import { loadSettings, processSecrets, type LoadedSettings } from '../config/load.ts';
import type { RunningEngine } from '../server/engine.ts';
import { shutdownOnSignals } from '../server/lifecycle.ts';
import type { EngineHost } from '../server/processes/engine-host.ts';
import { loadEngine } from './load-engine.ts';
import { processCount } from './process-count.ts';
import { compileSooner, tuneV8 } from './tune-v8.ts';

interface ServeOptions {
  readonly config?: string;
  readonly processes?: number;
  readonly hold?: boolean;
  readonly supervised?: boolean;
}

export function serveCommand(): Command {
  return new Command('serve')
    .description('Start the engine and serve HTTP until SIGTERM or SIGINT. A second signal exits at once.')
    .option(
      '-c, --config <file>',
      'configuration file (default: $SUTRA_CONFIG, else sutra.yaml if there is one)',
    )
    .option(
      '--processes <count>',
      'run this many replicas behind the port; auto: one for each core',
      processCount,
    )
    .option('--hold', 'after a restore: serve only operators, and fire, send and delete nothing')
    .addOption(new Option('--supervised', 'this is one of the processes of --processes').hideHelp())
    .addHelpText(
      'after',
      `
Every setting is a key of the file or an environment variable; the environment wins.

  SUTRA_HTTP_PORT         port (8080; 0 takes any free one)
  SUTRA_DATASOURCE_URL    postgres://… ; unset: an embedded database in SUTRA_DATA_DIR (.sutra/data)
  SUTRA_DEPLOYMENTS_DIR   a folder of packages, watched

A second process with the same SUTRA_DATASOURCE_URL and another port is a second replica.
SIGHUP reads the ceilings of the file again.
'sutra config' prints every setting, its value and where it came from; docs/reference/config.md explains them.`,
    )
    .action(serve);
}

async function serve({ config, processes, hold: isHeld = false, supervised }: ServeOptions): Promise<void> {
  // These imports are lazy, so that the other commands and the help do not wait for them.
  if (supervised === true)
    return (await import('../server/processes/supervised.ts')).joinSupervisor((host) =>
      start({ ...host, isHeld }),
    );
  const load = (): LoadedSettings => loadSettings(config === undefined ? {} : { configFile: config });
  const loaded = load();
  for (const warning of loaded.warnings) process.stderr.write(`warning: ${warning}\n`);
  const live = new LiveSettings(loaded);
  (await import('../server/processes/reload-on-hangup.ts')).reloadOnHangup(live, load);
  const url =
    processes === undefined
      ? await serveAlone({ live, isHeld })
      : await supervise({ live, isHeld }, processes);
  process.stdout.write(`sutra is ready at ${url}\n`);
  // Standard output has only the line above, which scripts read.
  if (process.stderr.isTTY && loaded.settings.console.isEnabled)
    process.stderr.write(`the console is at ${url}/console\n`);
}

async function start(host: EngineHost): Promise<RunningEngine> {
  tuneV8();
  const { startEngine } = await loadEngine();
  const engine = await startEngine({ settings: host.live.settings, secrets: processSecrets(), host });
  compileSooner();
  return engine;
}

async function serveAlone(host: EngineHost): Promise<string> {
  const engine = await start(host);
  shutdownOnSignals(engine.lifecycle, (code) => process.exit(code));
  return engine.url;
}

async function supervise({ live, isHeld }: EngineHost, count: number): Promise<string> {
  const { Supervisor } = await import('../server/processes/supervisor.ts');
  const args = ['serve', '--supervised', ...(isHeld === true ? ['--hold'] : [])];
  const supervisor = new Supervisor({ count, args, live });
  shutdownOnSignals(supervisor.lifecycle, (code) => process.exit(code));
  return supervisor.start();
}
