/** Writes `llms.txt`, the index from which a coding assistant finds the manual's pages. */
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { ROOT_DIR } from './code-tables.ts';
import { contentsOf } from './contents.ts';

const ADVICE = `The links start in this file's folder. Read Concepts first. After each change to a package, run \`sutra lint --strict\` and
\`sutra simulate\` on it. Every error has a code, which the page Errors lists with its remedy.`;

export function llmsText(): string {
  const read = (path: string): string => readFileSync(join(ROOT_DIR, path), 'utf8');
  const [heading, summary = ''] = read('README.md').split('\n\n');
  const sections = contentsOf(read('docs/README.md')).flatMap(({ title, pages }) => [
    `## ${title}`,
    pages.map((page) => `- [${page.title}](${posix.join('docs', page.path)}): ${page.topic}`).join('\n'),
  ]);
  return `${[heading, `> ${summary.replaceAll('\n', ' ')}`, ADVICE, ...sections].join('\n\n')}\n`;
}
