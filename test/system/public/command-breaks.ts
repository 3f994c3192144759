/** Finds the command lines of an older build that today's would refuse or read otherwise. Whether the help lists them does not matter. */
import type { Command } from 'commander';
import { readCommandLine } from '../../../cli/command-loaders.ts';

/** Finds the command that `sutra <words> <next>` runs. The next word decides between a noun's verbs and its older spelling. */
export async function todaysCommand(
  words: readonly string[],
  next = 'argument',
): Promise<Command | undefined> {
  const line = await readCommandLine([...words, next]);
  let command = { commands: line.commands };
  for (const word of line.words.slice(0, -1))
    command = command?.commands.find((each) => [each.name(), ...each.aliases()].includes(word));
  return command;
}

export async function commandBreaks(commands: readonly Command[], find = todaysCommand, parents = []) {
  const breaks: string[] = [];
  for (const old of commands) {
    for (const name of [old.name(), ...old.aliases()]) {
      const words = [...parents, name];
      const isGroup = old.commands.length > 0 && old.registeredArguments.length === 0;
      const now = await find(words, isGroup ? '--help' : 'argument');
      const found =
        now === undefined ? ['is gone'] : [...argumentBreaks(old, now), ...optionBreaks(old, now)];
      breaks.push(...found.map((line) => `sutra ${words.join(' ')}: ${line}`));
      breaks.push(...(await commandBreaks(old.commands, find, words)));
    }
  }
  return breaks;
}

/** What holds for the value of an argument and of an option alike. */
function valueBreaks(label: string, old, now): string[] {
  const lost =
    (now.argChoices && (old.argChoices ?? ['any value']).filter((each) => !now.argChoices.includes(each))) ??
    [];
  const [before, after] = [old, now].map(({ defaultValue }) => JSON.stringify(defaultValue));
  return [
    ...lost.map((choice) => `${label} no longer takes ${choice}`),
    ...(old.variadic && !now.variadic ? [`${label} no longer takes several values`] : []),
    ...(before === undefined || before === after ? [] : [`${label} no longer defaults to ${before}`]),
    ...(old.envVar === undefined || old.envVar === now.envVar
      ? []
      : [`${label} no longer reads ${old.envVar}`]),
  ];
}

function argumentBreaks({ registeredArguments: olds }: Command, { registeredArguments: nows }: Command) {
  return Array.from({ length: Math.max(olds.length, nows.length) }, (_, index) => {
    const [old, now, label] = [olds[index], nows[index], `argument ${index + 1}`];
    if (now === undefined) return nows.at(-1)?.variadic ? [] : [`${label} is gone`];
    if (now.required && !old?.required) return [`${label} is newly required`];
    return old === undefined ? [] : valueBreaks(label, old, now);
  }).flat();
}

function optionBreaks(old: Command, now: Command): string[] {
  const optionOf = ({ options }: Command, flag) =>
    options.find(({ short, long }) => [short, long].includes(flag));
  const changed = old.options.flatMap((before) =>
    [before.short, before.long].filter(Boolean).flatMap((flag) => {
      const after = optionOf(now, flag);
      if (after === undefined) return [`${flag} is gone`];
      if (before.isBoolean() !== after.isBoolean() || (after.required && !before.required))
        return [`${flag} ${after.isBoolean() ? 'no longer takes' : 'now takes'} a value`];
      return valueBreaks(flag, before, after);
    }),
  );
  const required = now.options.filter(
    ({ mandatory, defaultValue, long }) =>
      mandatory && defaultValue === undefined && !optionOf(old, long)?.mandatory,
  );
  return [...changed, ...required.map(({ long }) => `${long} is newly required`)];
}
