import { Command } from 'commander';
import { loadSettings } from '../config/load.ts';
import { shutdownOnSignals } from '../server/lifecycle.ts';
import { loadEngine } from './load-engine.ts';
import { compileSooner, tuneV8 } from './tune-v8.ts';

export function serveCommand(): Command {
  return new Command('serve')
    .description('Start the engine and serve HTTP until SIGTERM or SIGINT. A second signal exits at once.')
    .option(
      '-c, --config <file>',
      'configuration file (default: $SUTRA_CONFIG, else sutra.yaml if there is one)',
    )
    .addHelpText(
      'after',
      `
Every setting is a key of the file or an environment variable; the environment wins.

  SUTRA_HTTP_PORT         port (8080; 0 takes any free one)
  SUTRA_DATASOURCE_URL    postgres://… ; unset: an embedded database in SUTRA_DATA_DIR (.sutra/data)
  SUTRA_DEPLOYMENTS_DIR   a folder of packages, watched

A second process with the same SUTRA_DATASOURCE_URL and another port is a second replica.
'sutra config' prints every setting, its value and where it came from; docs/reference/config.md explains them.`,
    )
    .action(async (options: { config?: string }) => {
      const loaded = loadSettings(options.config === undefined ? {} : { configFile: options.config });
      for (const warning of loaded.warnings ?? []) process.stderr.write(`warning: ${warning}\n`);
      tuneV8();
      // Only here: the other commands, and the help, need not wait for a whole engine to load.
      const { startEngine } = await loadEngine();
      const engine = await startEngine({ settings: loaded.settings, secrets: loaded.secrets });
      compileSooner();
      shutdownOnSignals(engine.lifecycle, (code) => process.exit(code));
      process.stdout.write(`sutra is ready at ${engine.url}\n`);
      // Standard output has only the line above, which scripts read.
      if (process.stderr.isTTY && loaded.settings.console?.isEnabled !== false)
        process.stderr.write(`the console is at ${engine.url}/console\n`);
    });
}
