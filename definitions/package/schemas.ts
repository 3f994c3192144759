/** Reads `schemas/<folder>/<name>.json` with exact numbers, and compiles each schema once to check it. */
import type { Finding } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { SchemaFiles } from '../../base/schema-references.ts';
import type { Steps } from '../../base/steps.ts';
import { allowAnyEscapes, schemaError, type CompiledDefinitions } from '../data/formats/compile-schema.ts';
import { withNearestDoubles } from '../data/formats/exact-keywords.ts';
import { SchemaBundles } from '../data/formats/schema-bundles.ts';
import { defaultJsonLimits, parseExactJsonFile } from '../data/values/exact-json.ts';
import type { PackageFile, PackageModel } from '../model/package-model.ts';
import type { PackageLayout } from './layout.ts';

export interface SchemasReading {
  readonly schemas: PackageModel['schemas'];
  readonly findings: readonly Finding[];
}

/**
 * @param isStored the schemas were compiled when they were deployed
 * @param others further files to which the schemas may refer
 */
export function* readSchemas(
  entries: PackageLayout['schemas'],
  isStored = false,
  others: readonly PackageFile[] = [],
): Steps<SchemasReading & Pick<SchemaFiles, 'referredPaths'>> {
  const contents = new Map(
    [...entries.map(({ file }) => file), ...others].map(({ path, content }) => [path, content]),
  );
  const unreadable = new Map<string, Finding>();
  const files = new SchemaFiles(contents.keys(), (path) => {
    const parsed = parseExactJsonFile(contents.get(path) ?? new Uint8Array(), defaultJsonLimits);
    if (parsed.ok) return parsed.value;
    unreadable.set(path, invalid(`cannot be read: ${parsed.message}`, path, parsed.line, parsed.column));
    return undefined;
  });
  const bundles = new SchemaBundles(files);
  const compiled: CompiledDefinitions = new Map();
  const schemas = new Map<string, Map<string, unknown>>();
  const findings: Finding[] = [];
  for (const { folder, name, file } of entries) {
    yield;
    // A folder with a broken schema still exists: its channels are not reported as well.
    const ofFolder = getOrAdd(schemas, folder, () => new Map<string, unknown>());
    const parsed = files.at(file.path);
    if (parsed === null) continue;
    const { isBundleNeeded, problem, ...bundle } = yield* bundles.of(parsed);
    const schema = withNearestDoubles(bundle.schema);
    // Without a bundle, ajv reads the schema as it is written, so it alone decides.
    let error = isBundleNeeded ? (problem ?? null) : null;
    if (!isStored) error ??= yield* schemaError(schema, allowAnyEscapes, compiled);
    if (error === null) ofFolder.set(name, schema);
    else
      findings.push(
        invalid(
          `cannot be used: ${error.startsWith("can't resolve") ? (problem ?? error) : error}`,
          file.path,
        ),
      );
  }
  // A broken file that is no schema of a folder matters only if a reference has failed.
  const hasFailed = findings.some(({ severity }) => severity === 'error');
  for (const [path, finding] of unreadable)
    if (hasFailed || entries.some(({ file }) => file.path === path)) findings.push(finding);
  return { schemas, findings, referredPaths: files.referredPaths };
}

function invalid(reason: string, file: string, line = 1, column = 1): Finding {
  const message = `The schema ${reason}.`;
  return { code: 'SUTRA.PACKAGE.SCHEMA_INVALID', severity: 'error', message, place: { file, line, column } };
}
