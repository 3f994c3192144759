import { basename, resolve } from 'node:path';
import type { PackageFile } from '../../definitions/data/package-file.ts';
import type { EngineClient } from './engine-client.ts';
import type { Row } from './row.ts';

/** A large package takes long to send and to compile. */
const TIMEOUT_MS = 300_000;

export interface UploadOptions {
  readonly dryRun?: true;
  readonly accept?: readonly string[] | undefined;
}

/** Deploys the files of a package folder, and returns the engine's answer. */
export function upload(
  client: EngineClient,
  folder: string,
  files: readonly PackageFile[],
  options: UploadOptions = {},
): Promise<Row> {
  const body = {
    folderName: basename(resolve(folder)),
    files: encoded(files),
  };
  // These are query parameters because an engine that does not know one refuses the request, instead of deploying the package.
  const flags = options.dryRun ? ['dryRun=true'] : [];
  if (options.accept !== undefined) flags.push(`accept=${options.accept.join(',')}`);
  const query = flags.length === 0 ? '' : `?${flags.join('&')}`;
  return client.post(`/admin/deployments${query}`, body, TIMEOUT_MS);
}

/** Replaces the files that a deployment runs. */
export function uploadRepair(
  client: EngineClient,
  id: string,
  files: readonly PackageFile[],
  { accept }: UploadOptions,
): Promise<Row> {
  const query = accept === undefined ? '' : `?accept=${accept.join(',')}`;
  return client.post(
    `/admin/deployments/${encodeURIComponent(id)}/repair${query}`,
    { files: encoded(files) },
    TIMEOUT_MS,
  );
}

function encoded(files: readonly PackageFile[]): readonly Row[] {
  return files.map((file) => ({ path: file.path, base64: Buffer.from(file.content).toString('base64') }));
}
