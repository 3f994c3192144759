/**
 * `.cache/compiled` is a copy of the project in which each `.ts` has its `.js` beside it, so that the many test processes do
 * not each translate the sources. A run copies and translates only the files that changed. Types are not checked.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { corpus } from './corpus.ts';
import { bundleEngine, engineModules } from './engine-bundle.ts';

const PROJECT = fileURLToPath(new URL('../../', import.meta.url));
const COPY = join(PROJECT, '.cache/compiled');
/** Exists while every `.js` in the copy matches its `.ts`. */
const UP_TO_DATE = join(COPY, '.cache/up-to-date');
const BUNDLED = join(COPY, '.cache/bundled-modules');
const BUILD_INFO = join(COPY, '.cache/tsbuildinfo');
const TRANSPILE = [join(PROJECT, 'node_modules/typescript/bin/tsc'), '-p', 'tsconfig.test.json'];
const LEFT_OUT: readonly string[] = ['.git', '.cache', '.sutra', 'dist', 'node_modules'];
/** Kept for the next run, or made by the build. */
const LINKED: readonly string[] = ['dist', 'node_modules', '.cache/test-database'];

/**
 * Runs the test command in the copy.
 * @param needsBuild whether `dist/` must be up to date, because the tests start the `sutra` command from it
 * @returns its exit code
 */
export async function runCompiled(args: readonly string[], needsBuild: boolean): Promise<number> {
  if (needsBuild) {
    const exitCode = await run(process.execPath, ['tools/build.js', '--if-stale'], { cwd: PROJECT });
    if (exitCode !== 0) return exitCode;
  }
  mirror(PROJECT, COPY);
  mkdirSync(join(PROJECT, '.cache/test-database'), { recursive: true });
  mkdirSync(join(COPY, '.cache'), { recursive: true });
  for (const path of LINKED) {
    if (lstatSync(join(COPY, path), { throwIfNoEntry: false }) === undefined) {
      symlinkSync(join('../..', path.includes('/') ? '..' : '', path), join(COPY, path));
    }
  }
  const exitCode = await compile();
  if (exitCode !== 0) return exitCode;
  return run(process.execPath, ['--enable-source-maps', join(COPY, 'test/run.js'), ...args], { cwd: COPY });
}

async function compile(): Promise<number> {
  // Coverage is counted for each file.
  const modules = process.env['NODE_V8_COVERAGE'] === undefined ? engineModules(COPY) : [];
  const bundled = readFileSync(BUNDLED, { encoding: 'utf8', flag: 'a+' }).match(/.+/g) ?? [];
  if (existsSync(UP_TO_DATE) && bundled.length === modules.length) return 0;
  console.log('compiling');
  rmSync(UP_TO_DATE, { force: true });
  // The compiler must write a module again that leaves the bundle.
  if (bundled.some((path) => !modules.includes(path))) rmSync(BUILD_INFO, { force: true });
  const exitCode = await run(process.execPath, TRANSPILE, { cwd: PROJECT });
  if (exitCode !== 0) return exitCode;
  writeFileSync(BUNDLED, modules.join('\n'));
  await bundleEngine(COPY, modules);
  writeFileSync(UP_TO_DATE, '');
  return 0;
}

/** Makes the folder `to` equal to `from`, but keeps the compiler's output for the sources that still exist. */
function mirror(from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  const entries = readdirSync(from, { withFileTypes: true }).filter(({ name }) => !LEFT_OUT.includes(name));
  const names = new Set([...LEFT_OUT, ...entries.map(({ name }) => name)]);
  for (const name of readdirSync(to)) {
    if (names.has(name) || names.has(name.replace(/\.js(\.map)?$/, '.ts'))) continue;
    rmSync(UP_TO_DATE, { force: true });
    rmSync(join(to, name), { recursive: true });
  }
  for (const entry of entries) {
    const [source, copy] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) {
      mirror(source, copy);
    } else if (entry.isFile() && !(existsSync(copy) && readFileSync(copy).equals(readFileSync(source)))) {
      rmSync(UP_TO_DATE, { force: true });
      copyFileSync(source, copy);
    }
  }
}

async function run(
  command: string,
  args: readonly string[],
  options: { readonly cwd: string },
): Promise<number> {
  const child = spawn(command, args, {
    ...options,
    stdio: 'inherit',
    env: { ...process.env, SUTRA_TEST_CORPUS: corpus },
  });
  const stop = (): boolean => child.kill('SIGTERM');
  process.once('SIGINT', stop).once('SIGTERM', stop);
  const [code] = (await once(child, 'exit')) as [number | null];
  process.off('SIGINT', stop).off('SIGTERM', stop);
  return code ?? 1;
}
