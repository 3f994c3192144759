/** Runs the commands of the manual for a split. The test and the benchmark both follow them. */
import { execFile } from 'node:child_process';
import { delimiter } from 'node:path';
import { promisify } from 'node:util';
import { serverFolder } from '../../support/own-servers.ts';
import { blockWith } from '../manual/page-blocks.ts';

export const PAGE = 'docs/reference/splitting.md';

/** Some words of each block of commands, in the order of the page. */
const BLOCKS = { begin: 'split begin', promote: 'pg_promote', finish: 'split finish', abort: 'split abort' };

export type Step = keyof typeof BLOCKS;

export interface Followed {
  readonly sutra: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
  /** The tenants that move, and further options. */
  readonly words?: string;
}

/**
 * Starts a block of the page. The promise has what it prints, and its `child`, and rejects if the command fails.
 * `sutra` is Node's arguments for the command, which stands in for `npx sutra`.
 */
export function follow(step: Step, { sutra, variables, words = '' }: Followed) {
  const command = [process.execPath, ...sutra].map((word) => `'${word}'`).join(' ');
  const block = blockWith(PAGE, BLOCKS[step]).replace('globex initech', '').trim();
  const script = `npx() { shift; exec ${command} "$@"; }\n${block} ${words}`;
  const env = { PATH: `${serverFolder}${delimiter}${process.env['PATH']}`, ...variables };
  return promisify(execFile)('sh', ['-ec', script], { env, timeout: 300_000 });
}
