/**
 * Follows a page of the manual as a reader would, in an empty folder. The page says what to do with each code block:
 *
 * - An `sh` block is run by `sh`, and must succeed. `<!-- test: skip -->` before it leaves it out. `<!-- test: background -->`
 *   leaves it running, as in another terminal.
 * - A `text` or `yaml` block after an `sh` block is its output. The lines must appear in that order; `…` matches anything, and
 *   the width of white space does not count.
 * - A block after `<!-- file: path -->` is saved under that path.
 *
 * Only two things differ from a reader's run: the ports are free ones, not 8080 and 8081, and `npx sutra` is this checkout's command.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { freePort, sutraCommand } from '../support/engine-process.ts';
import { eventually } from '../support/eventually.ts';
import { projectDir } from './command.ts';

export type PageStep =
  | { readonly kind: 'file'; readonly path: string; readonly text: string }
  | { readonly kind: 'run' | 'background'; readonly script: string; readonly output: string };

export function stepsOf(page: string): PageStep[] {
  const blocks = [...page.matchAll(/(?:<!-- (file|test): (\S+) -->\n+)?```(\w*)\n(.*?)```/gs)].map(
    ([, marker, value = '', language = '', text = '']) => ({ marker, value, language, text }),
  );
  return blocks.flatMap(({ marker, value, language, text }, index): PageStep[] => {
    if (marker === 'file') return [{ kind: 'file', path: value, text }];
    if (language !== 'sh' || value === 'skip') return [];
    const next = blocks[index + 1];
    const isOutput = next?.marker === undefined && ['text', 'yaml'].includes(next?.language ?? '');
    const output = isOutput ? (next?.text ?? '') : '';
    return [{ kind: value === 'background' ? 'background' : 'run', script: text, output }];
  });
}

/** Commands that only look. A reader repeats them until the engine has caught up. */
const LOOKS_ONLY = /^(?:npx sutra (?:instance|task|user-task|incident|run|job)(?:s| list| show)\b.*\n)+$/;

const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;
const squeezed = (line: string): string => line.trim().replaceAll(/\s+/g, ' ');

function hasLines(output: string, expected: string): boolean {
  const patterns = expected
    .split('\n')
    .map(squeezed)
    .filter((line) => line !== '')
    .map((line) => new RegExp(`^${line.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&').replaceAll('…', '.*')}$`));
  let matchedCount = 0;
  for (const line of output.split('\n')) if (patterns[matchedCount]?.test(squeezed(line))) matchedCount += 1;
  return matchedCount === patterns.length;
}

export class PageSession {
  readonly #root: string;
  #folder: string;
  readonly #port: number;
  readonly #secondPort: number;
  readonly #env: Readonly<Record<string, string>>;
  readonly #stops: (() => Promise<void>)[] = [];

  private constructor(
    folder: string,
    port: number,
    secondPort: number,
    env: Readonly<Record<string, string>>,
  ) {
    this.#root = folder;
    this.#folder = folder;
    this.#port = port;
    this.#secondPort = secondPort;
    this.#env = env;
  }

  /** @param env what the page has its reader export in each terminal */
  static async open(env: Readonly<Record<string, string>> = {}): Promise<PageSession> {
    return new PageSession(
      await mkdtemp(join(tmpdir(), 'sutra-page-')),
      await freePort(),
      await freePort(),
      env,
    );
  }

  get url(): string {
    return `http://127.0.0.1:${this.#port}`;
  }

  /** As `npm install` of this checkout's build and of these packages. */
  async install(...packages: readonly string[]): Promise<void> {
    const checkout = dirname(await realpath(join(projectDir, 'dist')));
    const modules = join(this.#folder, 'node_modules');
    await mkdir(modules);
    await symlink(checkout, join(modules, 'sutra-engine'));
    for (const name of packages) await symlink(join(checkout, 'node_modules', name), join(modules, name));
  }

  /** `cd`, in every terminal. @returns the whole path */
  enter(folder: string): string {
    return (this.#folder = join(this.#folder, folder));
  }

  async follow(step: PageStep): Promise<void> {
    if (step.kind === 'file') {
      const path = join(this.#folder, step.path);
      await mkdir(dirname(path), { recursive: true });
      return writeFile(path, this.#withPort(step.text));
    }
    const expected = this.#withPort(step.output);
    let run = this.#start(step.script);
    const said = (): string => `${step.script}printed\n${run.output}\nThe page says\n${expected}`;
    if (step.kind === 'background') {
      await eventually(() => {
        assert.ok(!run.isOver, said());
        return run.output.includes(' is ready') && hasLines(run.output, expected);
      }, said);
      return;
    }
    let isRepeat = false;
    await eventually(async () => {
      if (isRepeat) run = this.#start(step.script);
      isRepeat = true;
      assert.equal(await run.exitCode, 0, said());
      const isAsWritten = hasLines(run.output, expected);
      assert.ok(isAsWritten || LOOKS_ONLY.test(step.script), said());
      return isAsWritten;
    }, said);
  }

  /** Ctrl+C in each terminal, the latest first. */
  async close(): Promise<void> {
    for (const stop of this.#stops.toReversed()) await stop();
    await rm(this.#root, { recursive: true, force: true });
  }

  #withPort(text: string): string {
    return text
      .replaceAll(/(?:localhost|127\.0\.0\.1):8080/g, `127.0.0.1:${this.#port}`)
      .replaceAll(/\b8081\b/g, String(this.#secondPort));
  }

  #start(script: string) {
    // The working directory is outside the project, where Node would not find the loader by its name.
    const args = sutraCommand.map((arg) => (arg === 'tsx' ? import.meta.resolve('tsx') : arg));
    const sutra = [process.execPath, ...args].map(quoted).join(' ');
    const npx = `npx() { [ "$1" = sutra ] || { node_modules/.bin/"$@"; return; }; shift; [ "$1" != deploy ] || set -- "$@" --url ${this.url}; ${sutra} "$@"; }`;
    const child = spawn('sh', ['-ec', `${npx}\n${this.#withPort(script)}`], {
      cwd: this.#folder,
      env: {
        ...this.#env,
        PATH: process.env['PATH'],
        HOME: process.env['HOME'],
        SUTRA_HTTP_PORT: String(this.#port),
        ENGINE_URL: this.url,
      },
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    });
    const run = {
      output: '',
      isOver: false,
      exitCode: once(child, 'close').then(([code]) => code as unknown),
    };
    child.once('exit', () => (run.isOver = true));
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (chunk: string) => (run.output += chunk));
    }
    this.#stops.push(async () => {
      if (!run.isOver && child.pid !== undefined) process.kill(-child.pid, 'SIGINT');
      await run.exitCode;
    });
    return run;
  }
}

export async function newestHistory(session: PageSession, query = ''): Promise<string> {
  const listed = await fetch(`${session.url}/sutra/instances${query}`);
  const { instances } = (await listed.json()) as { instances: { id: string }[] };
  return await (await fetch(`${session.url}/sutra/instances/${instances[0]?.id}/history`)).text();
}
