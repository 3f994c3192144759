/** The test files, and the lists of them that people keep: test/essential.txt explains the format. */
import { readdirSync, readFileSync } from 'node:fs';
import { sep } from 'node:path';

const TEST_DIR = new URL('../', import.meta.url);

export const listNames = ['essential', 'both-platforms', 'full-only', 'all-inputs'] as const;
export type ListName = (typeof listNames)[number];

/** Returns every test file, by its path from the project's root. */
export function allTestFiles(): string[] {
  return readdirSync(TEST_DIR, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.test.ts'))
    .map((path) => `test/${path.replaceAll(sep, '/')}`)
    .sort();
}

export function readList(name: ListName): Set<string> {
  return parseList(readFileSync(new URL(`${name}.txt`, TEST_DIR), 'utf8'), allTestFiles());
}

/** @throws RangeError for a line that matches no file, so that a renamed test does not leave the list unnoticed */
export function parseList(text: string, files: readonly string[]): Set<string> {
  const listed = new Set<string>();
  for (const line of text.split('\n').map((each) => each.trim())) {
    if (line === '' || line.startsWith('#')) continue;
    const matches = files.filter((file) => file.startsWith(`test/${line.replace(/^!/, '')}`));
    if (matches.length === 0) throw new RangeError(`the line "${line}" of a list in test/ matches no file`);
    for (const file of matches) {
      if (line.startsWith('!')) listed.delete(file);
      else listed.add(file);
    }
  }
  return listed;
}
