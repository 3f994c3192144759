/** Reads SQL from the manual, so that a test runs exactly what an operator would copy. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

export const pageOf = (path: string): string =>
  readFileSync(new URL(`../../../docs/${path}`, import.meta.url), 'utf8');

/** Gives the statements of the first block or inline code of the page that contains `words`. */
export function statementsOf(path: string, words: string): string[] {
  const pieces = pageOf(path).matchAll(/```sh\npsql.*\n([^`]*)SQL\n```|```\w*\n([^]*?)```|`([^`\n]+)`/g);
  const found = [...pieces].map((match) => match.slice(1).join('')).find((text) => text.includes(words));
  assert.ok(found, `${path} has SQL with ${words}`);
  return found.trim().split(';\n');
}
