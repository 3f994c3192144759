import { Command } from 'commander';
import { loadSettings, type LoadedSettings } from '../config/load.ts';
import { formatDifferences, formatSettings, formatSettingsJson } from '../config/print.ts';
import { differencesFromRecommended } from '../config/recommended.ts';

export function configCommand(): Command {
  return new Command('config')
    .description('Print every setting, its value and where it came from. Secrets are not shown.')
    .option(
      '-c, --config <file>',
      'configuration file (default: $SUTRA_CONFIG, else sutra.yaml if there is one)',
    )
    .option(
      '--check',
      'name each setting that differs from the recommended one, with its risk, and then exit with 1',
    )
    .option('--json', 'print JSON')
    .action((options: { config?: string; check?: boolean; json?: boolean }) => {
      const loaded = loadSettings(options.config === undefined ? {} : { configFile: options.config });
      for (const warning of loaded.warnings) process.stderr.write(`warning: ${warning}\n`);
      if (options.check === true) check(loaded, options.json === true);
      else process.stdout.write(options.json === true ? formatSettingsJson(loaded) : formatSettings(loaded));
    });
}

function check(loaded: LoadedSettings, isJson: boolean): void {
  const { file } = loaded;
  const differences = differencesFromRecommended(loaded);
  process.stdout.write(
    isJson ? `${JSON.stringify({ file, differences }, null, 2)}\n` : formatDifferences(file, differences),
  );
  if (differences.some(({ isNeeded }) => isNeeded)) process.exitCode = 1;
}
