/** Reads the code blocks of the manual's pages. `page-session.ts` explains their markers. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectDir } from './command.ts';

export const read = (path: string): string => readFileSync(join(projectDir, path), 'utf8');

export function blocksOf(page: string) {
  const matches = [...read(page).matchAll(/(?:<!-- (\w+): (\S+) -->\n+)?```(\w*)\n(.*?)```\n*/gs)];
  return matches.map((match, index) => {
    const [, marker, value, language, text = ''] = match;
    const previous = matches[index - 1];
    const isAfterCommand = marker === undefined && previous?.[3] === 'sh';
    // YAML that follows a sentence is an example of its own.
    const isAdjacent = isAfterCommand && previous.index + previous[0].length === match.index;
    const isOutput = (language === 'text' && isAfterCommand) || (language === 'yaml' && isAdjacent);
    return { marker, value, language, text, isOutput };
  });
}

/** Returns the text of the page's first block that has these words. */
export function blockWith(page: string, words: string): string {
  const block = blocksOf(page).find(({ text }) => text.includes(words));
  assert.ok(block, `${page} has a block with ${words}`);
  return block.text;
}
