/**
 * Runs `sutra lint` for each list of arguments, as if some codes were new, and prints the results as JSON.
 * So the rule for new findings is tested whichever findings the release has added.
 */
import { lintCommand } from '../../cli/lint-command.ts';
import { findingCodes } from '../../definitions/package/report/finding-codes.ts';

const { codes, runs } = JSON.parse(process.argv[2]);
for (const code of codes) findingCodes[code].countsFrom = 6;

const write = process.stdout.write.bind(process.stdout);
const results = {};
for (const [name, words] of Object.entries(runs)) {
  let stdout = '';
  process.stdout.write = (text) => Boolean((stdout += text));
  await lintCommand().parseAsync(words, { from: 'user' });
  results[name] = { code: process.exitCode ?? 0, stdout };
  process.exitCode = 0;
}
write(JSON.stringify(results));
