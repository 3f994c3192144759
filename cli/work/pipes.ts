/**
 * Creates a command's input and outputs. Node's pipes are really sockets, which cannot be opened by a path, so a script's `echo …
 * > /dev/stderr` or `jq . /dev/stdin` would fail. The outputs are therefore real pipes. Node cannot create anonymous ones, so
 * they are named pipes in a private folder, which is removed before the command runs.
 *
 * The input is a file in that folder, because a pipe that was written and closed cannot be opened by its path again.
 */
import { execFile } from 'node:child_process';
import { close, constants, openSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const runFile = promisify(execFile);

export interface CommandPipes {
  /** These three sockets read the command's standard output, standard error and descriptor 3. */
  readonly output: Socket;
  readonly errors: Socket;
  readonly reports: Socket;
  /** The command gets these file descriptors as its descriptors 0 to 3. */
  readonly childEnds: readonly [number, number, number, number];
  /** Closes this process's copies after the spawn, or else the outputs would never end. Further calls do nothing. */
  closeChildEnds(): void;
}

/** @throws Error if the operating system cannot create the pipes or the file */
export async function openPipes(input: Uint8Array): Promise<CommandPipes> {
  const folder = await mkdtemp(join(tmpdir(), 'sutra-work-'));
  try {
    const [file, ...outputs] = ['input', 'output', 'errors', 'reports'].map((name) => join(folder, name));
    const [output = '', errors = '', reports = ''] = outputs;
    await writeFile(file ?? '', input, { mode: 0o600 });
    await runFile('mkfifo', ['-m', '600', ...outputs]);
    return open(file ?? '', [output, errors, reports]);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function open(input: string, outputs: readonly [string, string, string]): CommandPipes {
  const opened: number[] = [];
  const openOne = (path: string, flags: number): number => {
    const fd = openSync(path, flags);
    opened.push(fd);
    return fd;
  };
  try {
    const inputFd = openOne(input, constants.O_RDONLY);
    // The reading ends open first, without blocking. The writing ends then find a reader, and do not block either.
    const ours = outputs.map((path) => openOne(path, constants.O_RDONLY | constants.O_NONBLOCK));
    const theirs = outputs.map((path) => openOne(path, constants.O_WRONLY));
    return new OpenPipes(ours as Three, [inputFd, ...(theirs as Three)]);
  } catch (error) {
    opened.forEach(closeQuietly);
    throw error;
  }
}

type Three = [number, number, number];

class OpenPipes implements CommandPipes {
  readonly output: Socket;
  readonly errors: Socket;
  readonly reports: Socket;
  readonly childEnds: readonly [number, number, number, number];
  #areClosed = false;

  constructor([output, errors, reports]: Three, childEnds: CommandPipes['childEnds']) {
    this.output = readable(output);
    this.errors = readable(errors);
    this.reports = readable(reports);
    this.childEnds = childEnds;
  }

  closeChildEnds(): void {
    // Closing twice is unsafe, because the descriptors' numbers may have been reused.
    if (!this.#areClosed) this.childEnds.forEach(closeQuietly);
    this.#areClosed = true;
  }
}

function readable(fd: number): Socket {
  return new Socket({ fd, readable: true, writable: false });
}

function closeQuietly(fd: number): void {
  close(fd, () => undefined);
}
