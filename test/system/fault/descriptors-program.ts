/**
 * Reads an archive and compiles a schema while it has no file descriptor left, and again when it has. Prints what came of
 * the four as JSON.
 */
import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { runAtOnce } from '../../../base/steps.ts';
import { readPackageArchive } from '../../../definitions/package/archive.ts';
import { readSchemas } from '../../../definitions/package/schemas.ts';

const archive = Buffer.from(process.argv[2] ?? '', 'base64');
const file = { path: 'schemas/order/default.json', content: Buffer.from('{"format":"email"}') };

function orCode(work: () => unknown): unknown {
  try {
    return work();
  } catch (error) {
    return (error as NodeJS.ErrnoException).code;
  }
}

const attempt = () => ({
  paths: orCode(() => readPackageArchive(archive).files.map(({ path }) => path)),
  findings: orCode(() => runAtOnce(readSchemas([{ folder: 'order', name: 'default', file }])).findings),
});

const taken: number[] = [];
orCode(() => {
  for (;;) taken.push(openSync(devNull, 'r'));
});
const without = attempt();
taken.forEach((descriptor) => closeSync(descriptor));
process.stdout.write(JSON.stringify({ without, afterwards: attempt() }));
