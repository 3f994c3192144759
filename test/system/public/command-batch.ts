/**
 * Runs many command lines of one build in one process, because starting the command costs more than running it. The arguments are the
 * build's folder, the engine's URL and the lines. A NUL follows the output of each line, which includes its standard error.
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const [dir, url, ...lines] = process.argv.slice(2);
const { readCommandLine, commandsFor } = await import(
  pathToFileURL(join(dir, 'dist/cli/command-loaders.js')).href
);
process.stderr.write = process.stdout.write.bind(process.stdout);

for (const line of lines) {
  const given = [...line.split(' '), '--url', url];
  const { commands, words } = (await readCommandLine?.(given)) ?? {
    commands: await commandsFor(given[0]),
    words: given,
  };
  await commands.find((command) => command.name() === words[0]).parseAsync(words.slice(1), { from: 'user' });
  process.stdout.write('\0');
}
process.exitCode = 0;
