/** Finds the fields that the schemas of a channel mark `"x-sensitive": false`. A mark in any alternative counts. */
import type { Finding } from '../../../base/engine-error.ts';
import { isObject } from '../../../base/plain-data.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { partsOf, referredBy } from '../../../base/schema-references.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { declaredSecretsOf } from '../../model/variables/declarations.ts';

/** References can multiply the paths of a small schema. Further fields stay hidden. The number is a guess. */
export const MAX_SHOWN_FIELDS = 200;

/** These keywords describe the same value, or its items, which a path passes through. */
const SAME_PATH = ['allOf', 'anyOf', 'oneOf', 'then', 'else', 'items', 'prefixItems'];

type Path = readonly string[];

/** Returns dotted paths, such as `id` or `charge.status`. */
export function shownFieldsOf(folder: ReadonlyMap<string, unknown> | undefined): readonly string[] {
  const paths = [...(folder?.values() ?? [])].flatMap((root) => markedPaths(root, root, new Map()));
  const fields = paths.filter((path) => path.length > 0).map((path) => path.join('.'));
  return [...new Set(fields)].slice(0, MAX_SHOWN_FIELDS);
}

function markedPaths(root: unknown, schema: unknown, known: Map<unknown, readonly Path[]>): readonly Path[] {
  if (!isObject(schema)) return [];
  const found = known.get(schema);
  if (found !== undefined) return found;
  // A schema that refers to itself shows the fields of its first level.
  known.set(schema, []);
  const parts = [referredBy(root, schema), ...SAME_PATH.flatMap((keyword) => schema[keyword])];
  const properties = Object.entries(isObject(schema['properties']) ? schema['properties'] : {});
  const paths = [
    ...(schema['x-sensitive'] === false ? [[]] : []),
    ...parts.flatMap((part) => markedPaths(root, part, known)),
    ...properties
      .filter(([name]) => !name.includes('.'))
      .flatMap(([name, inner]) => markedPaths(root, inner, known).map((path) => [name, ...path])),
  ].slice(0, MAX_SHOWN_FIELDS);
  known.set(schema, paths);
  return paths;
}

/** Refuses an `x-sensitive` that does nothing, because its author may believe that it hides a field. */
export function checkSchemaMarks({ schemas, processes }: PackageModel): readonly Finding[] {
  const declared = [...processes.values()].flatMap(declaredSecretsOf);
  return [...schemas].flatMap(([folder, files]) =>
    [...files].flatMap(([name, root]): Finding[] => {
      const problem = markProblemIn(root, declared);
      if (problem === null) return [];
      const place = { file: `schemas/${folder.replaceAll(':', '/')}/${name}.json` };
      return [
        { code: 'SUTRA.PACKAGE.SCHEMA_INVALID', severity: 'error', message: `The schema ${problem}.`, place },
      ];
    }),
  );
}

function markProblemIn(root: unknown, declared: readonly string[]): string | null {
  if (isObject(root) && 'x-sensitive' in root) return 'has x-sensitive at its top; write it on each property';
  const properties = partsOf(root).flatMap(({ properties: own }) => Object.entries(isObject(own) ? own : {}));
  for (const [name, schema] of properties) {
    const mark = isObject(schema) ? (schema['x-sensitive'] ?? false) : false;
    if (mark === false || (mark === true && declared.includes(name))) continue;
    return `can only show a field, with "x-sensitive": false; to hide this one, declare ${quoteText(name)} sensitive under variables`;
  }
  return null;
}
