/** Adapts a folder as a transport. A file that the engine writes appears whole, or not at all. */
import { constants } from 'node:fs';
import { access, link, mkdir, open, readFile, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { newId } from '../../base/new-id.ts';
import {
  codeOf,
  UnsendableError,
  type BrokerAdapter,
  type Connection,
  type OutgoingMessage,
} from './adapter.ts';
import { reasonOf } from './link.ts';
import { CONTENT_TYPES, headerFileOf, Spool } from './spool.ts';

const FILE_NAME = /^[^./\\:*?"<>|][^/\\:*?"<>|]*$/;
const MAX_NAME_BYTES = 240;

/** @param maxBytes a larger file is moved to `failed` without being read */
export function file(maxBytes: number): BrokerAdapter {
  return {
    name: 'file',
    client: null,

    async consume(connection, source, receive, isOrdered) {
      const folder = await folderOf(connection, source);
      const running = new Spool(folder, connection, receive, maxBytes, isOrdered)
        .run()
        .catch(connection.lost);
      connection.onClose(() => running);
    },

    async produce(connection, target) {
      const folder = await folderOf(connection, target);
      return async (message) => {
        try {
          await write(folder, message, connection.address.hasHeaderFiles);
        } catch (error) {
          if (codeOf(error) === undefined) throw error;
          // The system's message has the file's name, which may come from the instance's data.
          const failure = new Error(`the folder cannot be written: ${reasonOf(error).split(',')[0] ?? ''}`);
          connection.lost(failure);
          throw failure;
        }
      };
    },
  };
}

async function folderOf({ url, address }: Connection, subfolder: string): Promise<string> {
  const folder = join(fileURLToPath(url), subfolder);
  if (address.mayCreate) await mkdir(folder, { recursive: true });
  await access(folder, constants.W_OK);
  return folder;
}

async function write(folder: string, message: OutgoingMessage, hasHeaderFiles: boolean): Promise<void> {
  const { id, contentType, headers, body } = message;
  const { 'file-name': chosen } = headers;
  const name = chosen ?? `${id.replaceAll(/[^\w.-]/g, '_')}${extensionOf(contentType)}`;
  if (!FILE_NAME.test(name) || Buffer.byteLength(name) > MAX_NAME_BYTES)
    throw new UnsendableError(`header file-name is not a plain file name of at most ${MAX_NAME_BYTES} bytes`);
  const path = join(folder, name);
  const existing = await readFile(path).catch((error: unknown) => {
    if (codeOf(error) === 'ENOENT') return null;
    throw codeOf(error) === 'EISDIR' ? new UnsendableError('header file-name names a folder') : error;
  });
  if (existing?.equals(body) === true) return;
  const occupied = new Error('another file of this name is still in the folder');
  if (existing !== null) throw occupied;
  if (hasHeaderFiles) {
    const headerFile = headerFileOf(folder, name);
    await mkdir(dirname(headerFile), { recursive: true });
    await writeWhole(headerFile, JSON.stringify({ ...headers, 'content-type': contentType }), rename);
  }
  // Two messages may choose one name at the same moment. Unlike a rename, a link never replaces a file.
  await writeWhole(path, body, chosen === undefined ? rename : link).catch((error: unknown) => {
    throw codeOf(error) === 'EEXIST' ? occupied : error;
  });
}

async function writeWhole(path: string, content: string | Buffer, place: typeof rename): Promise<void> {
  const draft = join(dirname(path), `.${newId()}.tmp`);
  try {
    const handle = await open(draft, 'wx');
    await handle
      .writeFile(content)
      .then(() => handle.sync())
      .finally(() => handle.close());
    await place(draft, path);
  } finally {
    await rm(draft, { force: true });
  }
  // The outbox forgets the message next, so the name must survive a power cut too. Windows cannot sync a folder.
  if (process.platform === 'win32') return;
  const folder = await open(dirname(path), 'r');
  await folder.sync().finally(() => folder.close());
}

function extensionOf(contentType: string): string {
  const subtype = /(json|yaml|csv|xml|plain)\s*(?:;|$)/i.exec(contentType)?.[1]?.toLowerCase();
  return [...CONTENT_TYPES].find(([, type]) => type.endsWith(`/${subtype ?? ''}`))?.[0] ?? '.bin';
}
