/** The file of `sutra export --cursor`. One run at a time holds it, and replaces it whole. */
import { mkdir, open, readFile, rename } from 'node:fs/promises';
import { dirname, relative, resolve } from 'node:path';
import { EngineError } from '../../base/engine-error.ts';
import { lockDirectory, type DirectoryLock } from '../../base/locks/directory-lock.ts';
import { isObject } from '../../base/plain-data.ts';
import type { CliCode } from '../codes.ts';

/** The part of an output file that belongs to the cursor. */
export interface FinalOutput {
  readonly path: string;
  readonly length: number;
  readonly tailHash: string;
}

interface Saved {
  /** This is null until the first page has been written. */
  readonly cursor: string | null;
  readonly output?: FinalOutput;
}

export class CursorFile {
  readonly path: string;
  /** This is null if the file does not exist yet. */
  saved: Saved | null = null;
  #lock: DirectoryLock | null = null;

  private constructor(path: string) {
    this.path = path;
  }

  /** @throws EngineError SUTRA.CLI.EXPORT_RUNNING, SUTRA.CLI.EXPORT_FILES_INVALID */
  static async open(path: string): Promise<CursorFile> {
    const file = new CursorFile(path);
    await file.#takeLock();
    try {
      const text = await readFile(path, 'utf8').catch(ignoring('ENOENT'));
      file.saved = text === null ? null : parseSaved(text, path);
      return file;
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /** A run on another machine takes the lock from one that has been suspended. @throws EngineError SUTRA.CLI.EXPORT_RUNNING */
  requireLock(): void {
    if (this.#lock === null) throw running(`another export has taken over ${this.path}`);
  }

  async save(saved: Saved): Promise<void> {
    this.requireLock();
    const folder = dirname(this.path);
    // With a relative path, both files can be moved together.
    const output = saved.output && { ...saved.output, path: relative(folder, saved.output.path) };
    const draft = resolve(`${this.path}.lock`, 'cursor');
    await flushed(draft, `${JSON.stringify({ cursor: saved.cursor, output })}\n`);
    await rename(draft, this.path);
    this.saved = saved;
    // Windows cannot flush a folder.
    if (process.platform !== 'win32') await flushed(folder, null);
  }

  async close(): Promise<void> {
    await this.#lock?.release();
    this.#lock = null;
  }

  async #takeLock(): Promise<void> {
    const folder = `${this.path}.lock`;
    await mkdir(folder).catch(ignoring('EEXIST'));
    try {
      this.#lock = await lockDirectory(folder, { lost: () => (this.#lock = null) });
    } catch (cause) {
      if (!(cause instanceof EngineError)) throw cause;
      const { pid, hostname } = cause.attributes;
      throw running(`process ${String(pid)} on ${String(hostname)} is exporting with ${this.path}`, cause);
    }
  }
}

/** Flushes a file or folder to the disk, after writing the text if there is one. */
async function flushed(path: string, text: string | null): Promise<void> {
  const handle = await open(path, text === null ? 'r' : 'w');
  try {
    if (text !== null) await handle.writeFile(text);
    await handle.sync();
  } finally {
    await handle.close();
  }
}

function parseSaved(text: string, file: string): Saved {
  const { cursor, output } = objectIn(text);
  if (typeof cursor === 'string' || cursor === null) {
    if (output === undefined) return { cursor };
    const { path, length, tailHash } = isObject(output) ? output : {};
    const isLength = typeof length === 'number' && Number.isSafeInteger(length) && length >= 0;
    if (typeof path === 'string' && isLength && typeof tailHash === 'string')
      return { cursor, output: { path: resolve(dirname(file), path), length, tailHash } };
  }
  throw invalidFiles(
    `${file} is not the cursor of an export. For a new cursor, name a file that does not exist`,
  );
}

function objectIn(text: string): Readonly<Record<string, unknown>> {
  try {
    const parsed: unknown = JSON.parse(text);
    return isObject(parsed) ? parsed : {};
  } catch {
    return {};
  }
}

function ignoring(code: string): (error: unknown) => null {
  return (error) => {
    if (error instanceof Error && 'code' in error && error.code === code) return null;
    throw error;
  };
}

function running(message: string, cause?: unknown): EngineError {
  const code: CliCode = 'SUTRA.CLI.EXPORT_RUNNING';
  return new EngineError(code, message, { cause });
}

export function invalidFiles(message: string, cause?: unknown): EngineError {
  const code: CliCode = 'SUTRA.CLI.EXPORT_FILES_INVALID';
  return new EngineError(code, message, { cause });
}
