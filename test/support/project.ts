/** Stands in for `npm install` in a project that depends on Sutra: tests reach no registry. */
import { execFile } from 'node:child_process';
import { chmod, mkdir, readdir, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { projectDir } from './command.ts';

/** @param packed a packed Sutra to unpack. Default: a link to this checkout. */
export async function install(folder: string, packed?: string): Promise<void> {
  const [ours, modules] = [projectDir, folder].map((each) => join(each, 'node_modules'));
  const engine = join(modules, 'sutra-engine');
  await mkdir(join(modules, '.bin'), { recursive: true });
  for (const name of await readdir(ours)) {
    if (!name.startsWith('.')) await symlink(join(ours, name), join(modules, name));
  }
  if (packed === undefined) await symlink(projectDir, engine);
  else {
    await mkdir(engine);
    await promisify(execFile)('tar', ['-xzf', packed, '-C', engine, '--strip-components=1']);
  }
  await chmod(join(engine, 'dist/bin/sutra.js'), 0o755);
  const commands = {
    sutra: 'sutra-engine/dist/bin/sutra.js',
    tsc: 'typescript/bin/tsc',
    tsx: 'tsx/dist/cli.mjs',
  };
  for (const [name, path] of Object.entries(commands))
    await symlink(join('..', path), join(modules, '.bin', name));
}

/** What a shell command prints in the folder. */
export function runIn(folder: string, command: string): Promise<{ isPassed: boolean; output: string }> {
  return new Promise((resolve) => {
    const env = {
      PATH: `${join(folder, 'node_modules/.bin')}:${process.env['PATH']}`,
      npm_config_update_notifier: 'false',
    };
    execFile('sh', ['-c', command], { cwd: folder, env }, (error, stdout, stderr) =>
      resolve({ isPassed: error === null, output: stdout + stderr }),
    );
  });
}
