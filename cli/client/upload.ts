import { basename, resolve } from 'node:path';
import type { PackageFile } from '../../definitions/data/package-file.ts';
import type { EngineClient } from './engine-client.ts';
import type { Row } from './row.ts';

/** A large package takes long to send and to compile. */
const TIMEOUT_MS = 300_000;

/** Deploys the files of a package folder, and returns the engine's answer. */
export function upload(client: EngineClient, folder: string, files: readonly PackageFile[]): Promise<Row> {
  const body = {
    folderName: basename(resolve(folder)),
    files: files.map((file) => ({ path: file.path, base64: Buffer.from(file.content).toString('base64') })),
  };
  return client.post('/admin/deployments', body, TIMEOUT_MS);
}
