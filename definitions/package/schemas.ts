/** Reads `schemas/<folder>/<name>.json` with exact numbers, and compiles each schema once to check it. */
import type { Finding } from '../../base/engine-error.ts';
import type { Steps } from '../../base/steps.ts';
import { schemaError } from '../data/formats/compile-schema.ts';
import { withNearestDoubles } from '../data/formats/exact-keywords.ts';
import { defaultJsonLimits, parseExactJsonFile } from '../data/values/exact-json.ts';
import { hasBehaviour, type Edition } from '../edition.ts';
import type { PackageModel } from '../model/package-model.ts';
import type { PackageLayout } from './layout.ts';

export interface SchemasReading {
  readonly schemas: PackageModel['schemas'];
  readonly findings: readonly Finding[];
}

/** @param isStored the schemas were compiled when they were deployed */
export function* readSchemas(
  files: PackageLayout['schemas'],
  edition?: Edition,
  isStored = false,
): Steps<SchemasReading> {
  const numbers = hasBehaviour({ edition }, 'long-schema-numbers') ? 'all' : 'doubles';
  const schemas = new Map<string, Map<string, unknown>>();
  const findings: Finding[] = [];
  for (const { folder, name, file } of files) {
    yield;
    // A folder with a broken schema still exists: its channels are not reported as well.
    const ofFolder = schemas.get(folder) ?? new Map<string, unknown>();
    schemas.set(folder, ofFolder);
    const note = (message: string, line: number, column: number): void => {
      const place = { file: file.path, line, column };
      findings.push({
        code: 'SUTRA.PACKAGE.SCHEMA_INVALID',
        severity: 'error',
        message: `${message}.`,
        place,
      });
    };
    const parsed = parseExactJsonFile(file.content, { ...defaultJsonLimits, numbers });
    if (!parsed.ok) {
      note(`The schema cannot be read: ${parsed.message}`, parsed.line, parsed.column);
      continue;
    }
    const schema = withNearestDoubles(parsed.value);
    const problem = isStored ? null : schemaError(schema);
    if (problem === null) ofFolder.set(name, schema);
    else note(`The schema cannot be used: ${problem}`, 1, 1);
  }
  return { schemas, findings };
}
