/**
 * Tells `sutra instance show ID` from the former `sutra instance ID`, where one word is both a noun and a former name.
 * A command line that was valid under the former name keeps its meaning.
 */
import type { Command } from 'commander';
import { nearestName } from '../../base/nearest-name.ts';
import { formerCommands, groupedCommands } from './commands.ts';

export interface Spelling {
  readonly command: Command;
  /** The words after the command's name. */
  readonly words: readonly string[];
}

/** Returns null if no command for a running engine has this name. */
export function findSpelling(name: string, words: readonly string[]): Spelling | null {
  const [group, former] = [groupedCommands(), formerCommands()].map((commands) =>
    commands.find((command) => command.name() === name),
  );
  if (group === undefined) return former === undefined ? null : { command: former, words };
  if (former === undefined) return { command: group, words };

  const { operands, hasOtherFlag } = scan(former, words);
  const [first] = operands;
  if (first === undefined) return { command: words.length === 0 || hasOtherFlag ? group : former, words };
  const verbs = group.commands.map((verb) => verb.name());
  // An id is never a verb, but the name of a principal can be.
  const mayBeName =
    former.registeredArguments[0]?.parseArg === undefined && operands.length === 1 && !hasOtherFlag;
  if (verbs.includes(first.word) && !mayBeName)
    return { command: group, words: [first.word, ...words.filter((_, index) => index !== first.index)] };
  const meant = nearestName(first.word, verbs);
  const hint = meant === null ? `(see sutra ${name} --help)` : `(did you mean sutra ${name} ${meant}?)`;
  return { command: former.showHelpAfterError(hint), words };
}

/** Finds the arguments that are neither flags nor their values. `hasOtherFlag` reports an unknown flag, or `--help`. */
function scan(command: Command, words: readonly string[]) {
  const operands: { word: string; index: number }[] = [];
  let hasOtherFlag = false;
  let isValue = false;
  let isLiteral = false;
  for (const [index, word] of words.entries()) {
    if (isValue) isValue = false;
    else if (isLiteral || !word.startsWith('-') || word === '-') operands.push({ word, index });
    else if (word === '--') isLiteral = true;
    else {
      const option = command.options.find(({ long }) => long === word.split('=')[0]);
      hasOtherFlag ||= option === undefined;
      isValue = option?.required === true && !word.includes('=');
    }
  }
  return { operands, hasOtherFlag };
}
