/**
 * Parses the body of a deployment: a zip archive, or the files as JSON. The archive reader and the compiler check paths,
 * sizes and contents, as for any package.
 */
import { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import type { PackageFile } from '../../../definitions/model/package-model.ts';
import { readPackageArchive } from '../../../definitions/package/archive.ts';
import { packageLimits } from '../../../definitions/package/layout.ts';
import { mediaTypeOf } from '../http/json-body.ts';
import * as q from './query-parameters.ts';
import { base64, list, object, orNull, refuse, text } from './request-fields.ts';
import { jsonBody, type RestBody } from './rest-route.ts';

export interface UploadedPackage {
  readonly files: readonly PackageFile[];
  readonly folderName: string | null;
}

export function acceptQuery(codes: readonly string[]): z.ZodType<readonly string[] | null> {
  return q.choices(codes, 'Findings with these codes, separated by commas, do not refuse the package.');
}

const ZIP_TYPES: ReadonlySet<string | null> = new Set(['application/zip', 'application/x-zip-compressed']);
/** The longest package folder name. It is a guess that fits three labels of 64 characters and their separators. */
const MAX_NAME_CHARACTERS = 300;

const file = object({
  path: text(packageLimits.maxPathLength),
  text: z.string().optional(),
  base64: base64.optional(),
})
  .describe('With either `text` or `base64`.')
  .transform((given, context): PackageFile => {
    if ((given.text === undefined) === (given.base64 === undefined)) {
      return refuse(context, { reason: 'needs either text or base64 beside it' }, 'path');
    }
    const content =
      given.text === undefined ? Buffer.from(given.base64 ?? '', 'base64') : Buffer.from(given.text);
    return { path: given.path, content };
  });

const json = jsonBody(
  'DeployRequest',
  object({ folderName: orNull(text(MAX_NAME_CHARACTERS)), files: list(file, packageLimits.maxFiles) }),
);

export const packageBody: RestBody<UploadedPackage | Buffer> = {
  ...json,
  binaryType: 'application/zip',
  read: (exchange, maxBytes) =>
    ZIP_TYPES.has(mediaTypeOf(exchange.request.headers['content-type']))
      ? exchange.readBody(maxBytes)
      : json.read(exchange, maxBytes),
  parse: (decoded) => (Buffer.isBuffer(decoded) ? decoded : json.parse(decoded)),
};

/** @param folderName from the query; if null, the archive's top folder is used. @throws EngineError SUTRA.PACKAGE.* */
export function packageOf(body: UploadedPackage | Buffer, folderName: string | null): UploadedPackage {
  if (Buffer.isBuffer(body)) {
    const archive = readPackageArchive(body);
    return { files: archive.files, folderName: folderName ?? archive.folderName };
  }
  if (folderName === null) return body;
  throw new EngineError(
    'SUTRA.HTTP.QUERY_INVALID',
    'folderName is a field of the body when the body is JSON',
    {
      attributes: { parameter: 'folderName' },
    },
  );
}
