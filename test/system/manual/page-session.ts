/**
 * Follows a page of the manual as a reader would, in an empty folder. The page says what to do with each code block:
 *
 * - An `sh` block is run by `sh`, and must succeed. So must its requests with curl, unless the page shows their output.
 *   A block that begins with `export` holds for every later one.
 * - The bold caption "In a terminal of its own" leaves the block running. "In place of the running engine" runs it in place of the
 *   first such block. `<!-- tested: path,path -->` leaves it out, and names the files that run its commands.
 * - A `text` or `yaml` block after an `sh` block is its output. The lines must appear in that order; `…` matches anything, and
 *   the width of white space does not count.
 * - A page that links to the admin key in `concepts.md` begins with the block that exports it.
 * - A block whose bold caption is a path in backticks is saved under that path.
 *
 * Only two things differ from a reader's run: the ports are free ones, not 8080 and 8081, and `npx sutra` is this checkout's command.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { projectDir } from '../../support/command.ts';
import { freePort, sutraCommand } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { isFullRun } from '../../support/full-run.ts';
import { hasNginx, startPlainNginx } from '../../support/own-servers.ts';
import { blocksOf, blockWith, read } from './page-blocks.ts';

export type PageStep =
  | { readonly kind: 'file'; readonly path: string; readonly text: string }
  | { readonly kind: 'run' | 'background' | 'restart'; readonly script: string; readonly output?: string };

/** Behind nginx, a session also restarts the programs that the page leaves running. */
export const SETUPS = [
  { name: 'as written', isBehindNginx: false },
  ...(isFullRun && hasNginx ? [{ name: 'behind nginx and through restarts', isBehindNginx: true }] : []),
];

export function stepsOf(page: string): PageStep[] {
  if (!read(page).includes('(concepts.md#the-admin-key)')) return ownStepsOf(page);
  return [
    { kind: 'run', script: blockWith('docs/concepts.md', 'export ADMIN_API_KEY') },
    ...ownStepsOf(page),
  ];
}

function ownStepsOf(page: string): PageStep[] {
  const blocks = blocksOf(page);
  return blocks.flatMap(({ marker, value, language, text }, index): PageStep[] => {
    if (marker === 'file') return [{ kind: 'file', path: value, text }];
    if (language !== 'sh' || marker === 'tested') return [];
    const next = blocks[index + 1];
    return [{ kind: value ?? 'run', script: text, output: next?.isOutput ? next.text : '' }];
  });
}

/** Removes and returns the steps before the command that has these words. */
export function takeBefore(steps: PageStep[], words: string): PageStep[] {
  const index = steps.findIndex((step) => step.script?.includes(words));
  assert.notEqual(index, -1, `no command has ${words}`);
  return steps.splice(0, index);
}

/** Commands that only look. A reader repeats them until the engine has caught up. */
const LOOKS_ONLY =
  /^(?:npx sutra (?:instance|task|user-task|incident|run|job|deployment)(?:s| list| show)\b.*\n)+$/;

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
  #root: string;
  #folder: string;
  #env: Readonly<Record<string, string>>;
  #isBehindNginx: boolean;
  /** For 8080 and 8081, a server listens on `port` and its clients call `host`. */
  readonly #addresses: { port: number; host: string }[] = [];
  readonly #placeholders = new Map<string, string>();
  readonly #terminals = [];
  readonly #stops: (() => Promise<void>)[] = [];

  /** @param env what the page has its reader export in each terminal */
  static async open({ isBehindNginx }, env: Readonly<Record<string, string>> = {}): Promise<PageSession> {
    const session = new PageSession();
    session.#root = session.#folder = await mkdtemp(join(tmpdir(), 'sutra-page-'));
    session.#env = env;
    session.#isBehindNginx = isBehindNginx;
    await writeFile(join(session.#root, '.exports'), '');
    for (const port of [await freePort(), await freePort()]) {
      const origin = `http://127.0.0.1:${port}`;
      const nginx = isBehindNginx ? await startPlainNginx(origin) : null;
      if (nginx !== null) session.#stops.push(nginx.stop);
      session.#addresses.push({ port, host: new URL(nginx?.url ?? origin).host });
    }
    return session;
  }

  get url(): string {
    return `http://${this.#addresses[0].host}`;
  }

  get folder(): string {
    return this.#folder;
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

  /** Later blocks get the value where the page has the placeholder. */
  fillIn(placeholder: string, value: string): void {
    this.#placeholders.set(placeholder, value);
  }

  /** Returns what the last step has printed. */
  async followAll(steps: readonly PageStep[]): Promise<string> {
    for (const step of steps.slice(0, -1)) await this.follow(step);
    if (this.#isBehindNginx) for (const terminal of this.#terminals) await this.#restart(terminal);
    const output = await this.follow(steps.at(-1));
    for (const { run } of this.#terminals) assert.ok(!run.isOver, run.output);
    return output;
  }

  /** Returns what the step has printed. */
  async follow(step: PageStep): Promise<string> {
    if (step.kind === 'run') return this.run(step.script, step.output);
    if (step.kind === 'file') await this.save(step.path, step.text);
    else if (step.kind === 'restart') await this.#restart(Object.assign(this.#terminals[0], { step }));
    else {
      this.#terminals.push({ step, run: await this.#leaveRunning(step) });
      // The first terminal usually has the engine, which each later program must outlive.
      if (this.#isBehindNginx && this.#terminals.length > 1) await this.#restart(this.#terminals[0]);
    }
    return '';
  }

  async save(path: string, text: string): Promise<void> {
    await mkdir(dirname(join(this.#folder, path)), { recursive: true });
    await writeFile(join(this.#folder, path), this.#filledIn(text));
  }

  async run(script: string, expected = ''): Promise<string> {
    const before = expected === '' ? 'curl() { command curl --fail --show-error "$@"; }' : '';
    const after = script.startsWith('export ') ? `export -p > ${quoted(this.#root)}/.exports` : '';
    let run;
    const said = (): string => `${script}printed\n${run.output}\nThe page says\n${expected}`;
    await eventually(async () => {
      run = this.#start([before, script, after].join('\n'));
      assert.equal(await run.exitCode, 0, said());
      const isAsWritten = this.#hasPrinted(run, expected);
      assert.ok(isAsWritten || LOOKS_ONLY.test(script), said());
      return isAsWritten;
    }, said);
    return run.output;
  }

  /** Ctrl+C in the terminal that was opened last. */
  async interrupt(): Promise<void> {
    await this.#terminals.pop().run.stop();
  }

  /** Ctrl+C in each terminal, the latest first. */
  async close(): Promise<void> {
    while (this.#terminals.length > 0) await this.interrupt();
    for (const stop of this.#stops.toReversed()) await stop();
    await rm(this.#root, { recursive: true, force: true });
  }

  async #restart(terminal): Promise<void> {
    assert.ok(!terminal.run.isOver, terminal.run.output);
    await terminal.run.stop();
    terminal.run = await this.#leaveRunning(terminal.step);
  }

  async #leaveRunning({ script, output = '' }) {
    const run = this.#start(script);
    const said = (): string => `${script}printed\n${run.output}\nThe page says\n${output}`;
    await eventually(() => {
      assert.ok(!run.isOver, said());
      return run.output.includes(' is ready') && this.#hasPrinted(run, output);
    }, said);
    return run;
  }

  #hasPrinted({ output }, expected: string): boolean {
    const [{ port, host }] = this.#addresses;
    return hasLines(output.replaceAll(`127.0.0.1:${port}`, host), this.#filledIn(expected));
  }

  #filledIn(text: string): string {
    const [first, second] = this.#addresses;
    const withPorts = text
      .replaceAll(/(?:localhost|127\.0\.0\.1):8080/g, first.host)
      .replaceAll('127.0.0.1:8081', second.host)
      .replaceAll(/\b8081\b/g, String(second.port));
    return [...this.#placeholders].reduce((result, [from, to]) => result.replaceAll(from, to), withPorts);
  }

  #start(written: string) {
    const script = this.#filledIn(written);
    assert.doesNotMatch(script, /\.example\.com/, 'the test must fill in a server of its own');
    // The working directory is outside the project, where Node would not find the loader by its name.
    const args = sutraCommand.map((arg) => (arg === 'tsx' ? import.meta.resolve('tsx') : arg));
    const sutra = [process.execPath, ...args].map(quoted).join(' ');
    const npx = `npx() { [ "$1" = sutra ] || { node_modules/.bin/"$@"; return; }; shift; ${sutra} "$@"; }`;
    const child = spawn('sh', ['-ec', `. ${quoted(this.#root)}/.exports\n${npx}\n${script}`], {
      cwd: this.#folder,
      env: {
        PATH: process.env['PATH'],
        HOME: process.env['HOME'],
        ...this.#env,
        SUTRA_HTTP_PORT: String(this.#addresses[0].port),
        ENGINE_URL: this.url,
      },
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    });
    const run = {
      output: '',
      isOver: false,
      exitCode: once(child, 'close').then(([code]) => code as unknown),
      stop: async () => {
        if (!run.isOver && child.pid !== undefined) process.kill(-child.pid, 'SIGINT');
        await run.exitCode;
      },
    };
    child.once('exit', () => (run.isOver = true));
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (chunk: string) => (run.output += chunk));
    }
    this.#stops.push(run.stop);
    return run;
  }
}

export async function newestHistory(session: PageSession, query = ''): Promise<string> {
  const listed = await fetch(`${session.url}/sutra/instances${query}`);
  const { instances } = (await listed.json()) as { instances: { id: string }[] };
  return await (await fetch(`${session.url}/sutra/instances/${instances[0]?.id}/history`)).text();
}
