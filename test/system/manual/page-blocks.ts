/** Reads the code blocks of the manual's pages. `page-session.ts` explains their markers. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { codeBlocksOf } from '../../support/code-blocks.ts';
import { projectDir } from '../../support/command.ts';

export const read = (path: string): string => readFileSync(join(projectDir, path), 'utf8');

export const blocksOf = (page: string) => codeBlocksOf(read(page));

/** Returns the text of the page's first block that has these words. */
export function blockWith(page: string, words: string): string {
  const block = blocksOf(page).find(({ text }) => text.includes(words));
  assert.ok(block, `${page} has a block with ${words}`);
  return block.text;
}
