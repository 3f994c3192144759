/**
 * Writes an export's lines, and keeps its cursor in step with them.
 *
 * D1 A cursor is saved only after its lines have been written, so a kill loses none.
 * D2 While a run writes to a file, the cursor's file says how much of it is final. The next run cuts off the rest, so a kill
 *    repeats none.
 * D3 A run that has ended leaves no such note, so its output may be moved or deleted.
 */
import { open, type FileHandle } from 'node:fs/promises';
import { resolve } from 'node:path';
import { EngineError } from '../../base/engine-error.ts';
import { sha256 } from '../../base/sha256.ts';
import type { CliCode } from '../codes.ts';
import { CursorFile, invalidFiles, type FinalOutput } from './cursor-file.ts';

/** An output file is recognised by this many of its last final bytes. */
const TAIL_BYTES = 4_096;

export interface Destination {
  /** The cursor that the last run has saved. */
  readonly cursor: string | null;
  append(lines: readonly Uint8Array[], cursor: string): Promise<void>;
  close(): Promise<void>;
}

/** @throws EngineError SUTRA.CLI.EXPORT_RUNNING, SUTRA.CLI.EXPORT_FILES_INVALID, SUTRA.CLI.EXPORT_UNWRITABLE */
export async function openDestination(
  cursorPath: string | null,
  outputPath: string | null,
): Promise<Destination> {
  const destination = await coded(async () => {
    if (cursorPath === null) return toStandardOutput(null);
    if (outputPath !== null && resolve(outputPath) === resolve(cursorPath))
      throw invalidFiles('--cursor and --output name the same file');
    const file = await CursorFile.open(cursorPath);
    try {
      await cutUnfinished(file);
      return outputPath === null ? toStandardOutput(file) : await toFile(file, outputPath);
    } catch (error) {
      await file.close();
      throw error;
    }
  });
  return {
    cursor: destination.cursor,
    append: (lines, cursor) => coded(() => destination.append(lines, cursor)),
    close: () => coded(() => destination.close()),
  };
}

function toStandardOutput(file: CursorFile | null): Destination {
  // A failed write also reports its error to the callback.
  process.stdout.on('error', () => {});
  const write = (bytes: Uint8Array): Promise<void> =>
    new Promise((done, fail) => process.stdout.write(bytes, (error) => (error ? fail(error) : done())));
  return {
    cursor: file?.saved?.cursor ?? null,
    append: async (lines, cursor) => {
      file?.requireLock();
      for (const bytes of lines) await write(bytes);
      await file?.save({ cursor });
    },
    close: async () => file?.close(),
  };
}

async function toFile(file: CursorFile, path: string): Promise<Destination> {
  const output = await open(path, 'a+');
  try {
    const stats = await output.stat();
    if (!stats.isFile()) throw invalidFiles(`${path} is not a regular file: leave out --output`);
    if (file.saved === null && stats.size > 0)
      throw invalidFiles(`${path} is not empty, and a new cursor would repeat its lines: name another file`);
    await file.save({
      cursor: file.saved?.cursor ?? null,
      output: await finalOutput(output, path, stats.size),
    });
  } catch (error) {
    await output.close();
    throw error;
  }
  return {
    cursor: file.saved?.cursor ?? null,
    append: async (lines, cursor) => {
      file.requireLock();
      for (const bytes of lines) await output.appendFile(bytes);
      await output.datasync();
      await file.save({ cursor, output: await finalOutput(output, path, (await output.stat()).size) });
    },
    close: async () => {
      await output.close();
      await cutUnfinished(file).finally(() => file.close());
    },
  };
}

async function finalOutput(output: FileHandle, path: string, length: number): Promise<FinalOutput> {
  const tail = Buffer.alloc(Math.min(length, TAIL_BYTES));
  const { bytesRead } = await output.read(tail, 0, tail.length, length - tail.length);
  return { path, length, tailHash: sha256(tail.subarray(0, bytesRead)).toString('base64url') };
}

/** Removes the lines that were written after the saved cursor, from whichever file that run had. */
async function cutUnfinished(file: CursorFile): Promise<void> {
  if (file.saved?.output === undefined) return;
  const { cursor, output: final } = file.saved;
  const { path, length } = final;
  const changed = (cause?: unknown): EngineError =>
    invalidFiles(
      `a run was killed while it wrote ${path}, and that file has been moved or changed since. Put it back. ` +
        `Or keep only its first ${length} bytes, and remove "output" from ${file.path}`,
      cause,
    );
  file.requireLock();
  const output = await open(path, 'r+').catch((cause: unknown) => Promise.reject(changed(cause)));
  try {
    if ((await finalOutput(output, path, length)).tailHash !== final.tailHash) throw changed();
    await output.truncate(length);
    await output.datasync();
  } finally {
    await output.close();
  }
  await file.save({ cursor });
}

/** Gives an error of the operating system a code. */
async function coded<Result>(work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (cause) {
    if (!(cause instanceof Error && 'syscall' in cause)) throw cause;
    const code: CliCode = 'SUTRA.CLI.EXPORT_UNWRITABLE';
    throw new EngineError(code, `the export cannot be written: ${cause.message}`, { cause });
  }
}
