/** Runs the commands of the manual for a split. The test and the benchmark both follow them. */
import { execFile } from 'node:child_process';
import { delimiter } from 'node:path';
import { promisify } from 'node:util';
import { serverFolder } from '../../support/own-servers.ts';
import { blockWith } from '../manual/page-blocks.ts';

export const PAGE = 'docs/reference/splitting.md';

/** Some words of each block of commands, in the order of the page. */
const BLOCKS = {
  promote: 'pg_promote',
  removeFromNew: 'case " $MOVING "',
  removeFromOld: 'STOP:',
  showOverlap: 'uniq -d',
};

export type Step = keyof typeof BLOCKS;

/**
 * Runs a block of the page, and returns what it has printed.
 * @param sutra Node's arguments for the command, which stands in for `npx sutra`
 */
export async function follow(
  step: Step,
  sutra: readonly string[],
  variables: Readonly<Record<string, string>>,
): Promise<string> {
  const command = [process.execPath, ...sutra].map((word) => `'${word}'`).join(' ');
  const script = `npx() { shift; ${command} "$@"; }\n${blockWith(PAGE, BLOCKS[step])}`;
  const env = { PATH: `${serverFolder}${delimiter}${process.env['PATH']}`, ...variables };
  return (await promisify(execFile)('sh', ['-ec', script], { env, timeout: 300_000 })).stdout;
}
