/** A real `sutra dev` on a temporary folder, in which each test makes a package of its own. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createPackage } from '../../../cli/create-package.ts';
import { projectDir } from '../../support/command.ts';
import { sutraCommand } from '../../support/engine-process.ts';

export async function startDev(env = {}) {
  const outside = await mkdtemp(join(tmpdir(), 'sutra-editor-'));
  const root = join(outside, 'watched');
  await mkdir(root);
  const create = async (name, notation = 'bpmn') => {
    await createPackage(join(outside, name), { tenant: 'main', notation });
    await rename(join(outside, name), join(root, name));
  };
  await create('first');
  const child = spawn(process.execPath, [...sutraCommand, 'dev', root, '--port', '0'], {
    cwd: projectDir,
    env: { PATH: process.env['PATH'], SUTRA_DATA_DIR: 'memory:', ...env },
  });
  const closed = once(child, 'close');
  let output = '';
  const url = await new Promise((resolve, reject) => {
    child.on('close', () => reject(new Error(output)));
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk) => {
        output += chunk;
        const match = /^draw and try processes at (\S+)\/console\/editor$/m.exec(output);
        if (match !== null) resolve(match[1]);
      });
  });
  return {
    url,
    root,
    outside,
    create,
    read: (path, encoding = 'utf8') => readFile(join(root, path), encoding),
    /** Writes by a rename, so that nobody reads half a file. */
    write: async (path, content) => {
      await mkdir(dirname(join(root, path)), { recursive: true });
      await writeFile(join(outside, 'next'), content);
      await rename(join(outside, 'next'), join(root, path));
    },
    stop: async () => {
      child.kill('SIGINT');
      await closed;
      await rm(outside, { recursive: true });
    },
  };
}
