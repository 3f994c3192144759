/**
 * Makes the embedded database flush its files. PGlite starts PostgreSQL with `fsync` off, and its file system ignores that call.
 */
import { fsyncSync } from 'node:fs';
import { open, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { PGlite, type Extension } from '@electric-sql/pglite';

/** `-F` turns `fsync` off. The default method for the WAL is `fdatasync`, which reaches no file system. */
export const FLUSHING_PARAMETERS = [
  ...PGlite.defaultStartParams.filter((parameter) => parameter !== '-F'),
  '-c',
  'wal_sync_method=fsync',
];

/** Windows cannot flush a directory, and needs no such call. */
const FLUSHES_DIRECTORIES = process.platform !== 'win32';

/** These are the parts of Emscripten's module that reach the machine's files. */
interface FileModule {
  readonly FS: { isDir(mode: number): boolean };
  readonly NODEFS: {
    readonly stream_ops: { fsync?: (stream: { nfd: number; node: { mode: number } }) => number };
    /** Turns an error of Node into an errno, so that PostgreSQL sees a failed flush. */
    tryFSOperation(operation: () => void): void;
  };
}

function addFsync({ FS, NODEFS }: FileModule): void {
  NODEFS.stream_ops.fsync = ({ nfd, node }) => {
    if (FLUSHES_DIRECTORIES || !FS.isDir(node.mode)) NODEFS.tryFSOperation(() => fsyncSync(nfd));
    return 0;
  };
}

/** An extension can act before PostgreSQL starts, so the recovery after a crash flushes too. */
export const flushing: Extension = {
  name: 'flushing',
  setup: (_database, options: { readonly preRun?: readonly unknown[] }) =>
    Promise.resolve({ emscriptenOpts: { ...options, preRun: [...(options.preRun ?? []), addFsync] } }),
};

/** Flushes a file, or the list of a directory's entries. */
export async function flushPath(path: string): Promise<void> {
  const isDirectory = (await stat(path)).isDirectory();
  if (isDirectory && !FLUSHES_DIRECTORIES) return;
  const file = await open(path, isDirectory ? 'r' : 'r+');
  await file.sync().finally(() => file.close());
}

/** A new database has a thousand files. Those that are flushed together share their waits for the disk. */
const FILES_AT_ONCE = 32;

/** Flushes a directory with all that it holds. */
export async function flushTree(directory: string): Promise<void> {
  const names = await readdir(directory, { recursive: true });
  while (names.length > 0)
    await Promise.all(names.splice(0, FILES_AT_ONCE).map((name) => flushPath(join(directory, name))));
  await flushPath(directory);
}
