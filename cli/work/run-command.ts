/**
 * Runs one command for one task, until none of its processes is left.
 *
 * The run ends when the command itself has exited. The remaining processes of its group are then ended.
 * Memory is bounded whatever the command writes. Too much standard output stops the command, and standard error and reports are
 * cut to a fixed length.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { CappedBytes, Lines, TextTail } from './output.ts';
import { openPipes, type CommandPipes } from './pipes.ts';
import { ProcessGroup } from './process-group.ts';
import { readReport, type Report } from './report.ts';

export interface RunOptions {
  /** A shell interprets this command line. */
  readonly command: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly input: Uint8Array;
  /** Null means that there is no time limit. */
  readonly timeoutMs: number | null;
  /** This is the time between SIGTERM and SIGKILL. */
  readonly killGraceMs: number;
  /** This limits standard output. */
  readonly maxOutputBytes: number;
  /** Aborting this signal stops the command, because its result is no longer needed. */
  readonly signal: AbortSignal;
  readonly onReport: (report: Report) => void;
  readonly onErrorLine: (line: string) => void;
}

export type StopReason = 'aborted' | 'timeout' | 'output';

export interface RunEnd {
  /** The code is null if a signal ended the command. */
  readonly exitCode: number | null;
  readonly exitSignal: NodeJS.Signals | null;
  /** The reason is null unless this program stopped the command. */
  readonly stopReason: StopReason | null;
  readonly output: Uint8Array;
  /** This is the last part of the command's standard error. */
  readonly errorText: string;
  /** This describes the first invalid line on descriptor 3, or is null if all were valid. */
  readonly invalidReport: string | null;
}

export const SHELL = '/bin/sh';
const ERROR_TAIL_LENGTH = 65_536;
const MAX_ERROR_LINE_BYTES = 16_384;
const MAX_REPORT_BYTES = 1_048_576;
/** Output is read for this long after the command's exit, so that `… | tee log` can finish. The value is a guess. */
const LINGER_MS = 1_000;

/** @throws Error if the operating system cannot start the command */
export async function runCommand(options: RunOptions): Promise<RunEnd> {
  const pipes = await openPipes(options.input);
  try {
    const child = spawn(SHELL, ['-c', options.command], {
      detached: true,
      env: options.environment,
      stdio: [...pipes.childEnds],
    });
    const group = new ProcessGroup(await idOf(child));
    pipes.closeChildEnds();
    return await new CommandRun(child, group, pipes, options).ended();
  } catch (error) {
    pipes.closeChildEnds();
    throw error;
  } finally {
    // A process that has left the group may hold the other ends open for ever.
    for (const socket of [pipes.output, pipes.errors, pipes.reports]) socket.destroy();
  }
}

/** Resolves with the process id. A child without one has failed to start, and rejects with its error. */
function idOf(child: ChildProcess): Promise<number> {
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    if (child.pid !== undefined) resolve(child.pid);
  });
}

class CommandRun {
  readonly #options: RunOptions;
  readonly #group: ProcessGroup;
  readonly #output: CappedBytes;
  readonly #errorTail = new TextTail(ERROR_TAIL_LENGTH);
  readonly #exited: Promise<{ exitCode: number | null; exitSignal: NodeJS.Signals | null }>;
  readonly #outputEnded: Promise<unknown>;
  #reportCount = 0;
  #invalidReport: string | null = null;
  #stopReason: StopReason | null = null;
  #killTimer: NodeJS.Timeout | undefined;

  constructor(child: ChildProcess, group: ProcessGroup, pipes: CommandPipes, options: RunOptions) {
    this.#options = options;
    this.#group = group;
    this.#output = new CappedBytes(options.maxOutputBytes);
    this.#exited = new Promise((resolve) => {
      child.once('exit', (exitCode, exitSignal) => resolve({ exitCode, exitSignal }));
    });
    this.#outputEnded = Promise.all([
      this.#read(pipes.output, (chunk) => {
        if (!this.#output.add(chunk)) this.#stop('output');
      }),
      this.#readLines(pipes.errors, MAX_ERROR_LINE_BYTES, (line, isCut) => this.#takeErrorLine(line, isCut)),
      this.#readLines(pipes.reports, MAX_REPORT_BYTES, (line, isCut) => this.#takeReport(line, isCut)),
    ]);
  }

  async ended(): Promise<RunEnd> {
    const { signal, timeoutMs, killGraceMs } = this.#options;
    const onAbort = (): void => this.#stop('aborted');
    signal.addEventListener('abort', onAbort, { once: true });
    if (signal.aborted) onAbort();
    const timer = timeoutMs === null ? undefined : setTimeout(() => this.#stop('timeout'), timeoutMs);
    const { exitCode, exitSignal } = await this.#exited;
    clearTimeout(timer);
    signal.removeEventListener('abort', onAbort);
    const stopReason = this.#stopReason;
    if (stopReason === null) await within(LINGER_MS, this.#outputEnded);
    await this.#group.end(killGraceMs);
    clearTimeout(this.#killTimer);
    await within(LINGER_MS, this.#outputEnded);
    return {
      exitCode,
      exitSignal,
      // Too much output is a failure even if it is noticed only after the command's exit.
      stopReason: stopReason ?? this.#stopReason,
      output: this.#output.bytes,
      errorText: this.#errorTail.text,
      invalidReport: this.#invalidReport,
    };
  }

  /** Sends SIGTERM to the group, and SIGKILL after the grace period. Only the first reason counts. */
  #stop(reason: StopReason): void {
    if (this.#stopReason !== null) return;
    this.#stopReason = reason;
    this.#group.send('SIGTERM');
    this.#killTimer = setTimeout(() => this.#group.send('SIGKILL'), this.#options.killGraceMs);
  }

  #read(socket: Socket, onChunk: (chunk: Buffer) => void): Promise<void> {
    socket.on('data', onChunk);
    socket.on('error', () => socket.destroy());
    return new Promise((resolve) => socket.once('close', () => resolve()));
  }

  async #readLines(
    socket: Socket,
    maxBytes: number,
    onLine: (line: string, isCut: boolean) => void,
  ): Promise<void> {
    const lines = new Lines(maxBytes, onLine);
    await this.#read(socket, (chunk) => lines.add(chunk));
    lines.end();
  }

  #takeErrorLine(line: string, isCut: boolean): void {
    const shown = isCut ? `${line}…` : line;
    this.#errorTail.add(`${shown}\n`);
    this.#options.onErrorLine(shown);
  }

  #takeReport(line: string, isCut: boolean): void {
    this.#reportCount += 1;
    if (line.trim() === '') return;
    const read = isCut
      ? { ok: false as const, message: `it is longer than ${String(MAX_REPORT_BYTES)} bytes` }
      : readReport(line);
    if (read.ok) this.#options.onReport(read.report);
    else
      this.#invalidReport ??= `line ${String(this.#reportCount)} of descriptor 3 is no report: ${read.message}`;
  }
}

/** Waits for the promise, but at most `ms` milliseconds. */
async function within(ms: number, promise: Promise<unknown>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const over = new Promise((resolve) => {
    timer = setTimeout(resolve, ms);
  });
  await Promise.race([promise, over]);
  clearTimeout(timer);
}
