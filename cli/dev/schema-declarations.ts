/**
 * Generates TypeScript declarations for the JSON Schemas of a package, with @fumari/json-schema-ts.
 *
 * All schemas go through the library as one document, so that no two declarations get the same name.
 * The library never sees prose. It finds unions by counting quotes and brackets, and a description would confuse that count.
 */
import { generate } from '@fumari/json-schema-ts';
import { isObject } from '../../base/plain-data.ts';
import { capitalized } from '../../base/quote-text.ts';
import { partsOf } from '../../base/schema-references.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { Row } from '../client/row.ts';
import { onOneLine } from '../operate/table.ts';

export interface SchemaDeclarations {
  readonly text: string;
  /** This has the name of each schema's type, by folder and then by file. */
  readonly names: ReadonlyMap<string, ReadonlyMap<string, string>>;
}

/** The generated file uses these names itself. They are declared first, so that nothing else gets them, and then cut off. */
const RESERVED = ['Record', 'Types'] as const;
/** Under these JSON Schema keywords, the keys are names that the author chose, and not further keywords. */
const MAPS = new Set(['properties', 'patternProperties', '$defs', 'definitions', 'dependentSchemas']);
const PROSE = new Set(['title', 'description', 'default', 'examples']);
const OPTIONS = { name: RESERVED[0], readOnly: true, writeOnly: true };

export function declareSchemas({ schemas }: PackageModel): SchemaDeclarations {
  const comments: string[] = [];
  const ids = new Set<unknown>([undefined]);
  const $defs: Record<string, unknown> = { [RESERVED[1]]: true };
  const declare = (words: string, schema: unknown): string => {
    const name = freeName(words, (taken) => taken === RESERVED[0] || Object.hasOwn($defs, taken));
    const plain = withoutProse(withNewAnchors(schema), comments);
    // Each file gets its own `$id`, so that its references resolve within that file.
    const $id = isObject(plain) && !ids.has(plain['$id']) ? plain['$id'] : `${name}.json`;
    ids.add($id);
    $defs[name] = isObject(plain) ? ifReadable({ ...plain, $id }) : plain;
    return name;
  };
  const names = new Map(
    [...schemas].map(([folder, files]) => {
      const named = [...files].map(
        ([file, schema]) =>
          [file, declare(file === 'default' ? folder : `${folder} ${file}`, schema)] as const,
      );
      return [folder, new Map(named)];
    }),
  );
  const lines = generate({ $defs }, OPTIONS)
    .split('\n')
    .slice(2 * RESERVED.length);
  const withComment = (line: string): string =>
    line.replace(
      /^( *\/\*\* )(\d+) \*\/$/,
      (_, start: string, at: string) => `${start}${comments[Number(at)] ?? ''} */`,
    );
  return { text: lines.map(withComment).join('\n'), names };
}

function freeName(words: string, isTaken: (name: string) => boolean): string {
  const joined = (words.match(/[A-Za-z0-9]+/g) ?? []).map(capitalized).join('');
  const base = /^[A-Z]/.test(joined) ? joined : `Schema${joined}`;
  let name = base;
  for (let count = 2; isTaken(name); count += 1) name = `${base}${String(count)}`;
  return name;
}

/** The library does not know the anchors of draft-07, which are written as an `$id`. */
function withNewAnchors(schema: unknown): unknown {
  const copy: unknown = JSON.parse(JSON.stringify(schema));
  for (const part of partsOf(copy)) {
    const { $id } = part;
    if (typeof $id !== 'string' || !/^#[A-Za-z]/.test($id)) continue;
    Reflect.deleteProperty(part, '$id');
    Reflect.set(part, '$anchor', $id.slice(1));
  }
  return copy;
}

/** A schema with a reference that the library cannot follow, such as one to a meta-schema, allows anything. */
function ifReadable(schema: Row): Row {
  try {
    generate(schema, OPTIONS);
    return schema;
  } catch {
    return {};
  }
}

/** Removes the prose from a schema. Each description is moved to `comments`, and replaced by its index there. */
function withoutProse(schema: unknown, comments: string[]): unknown {
  if (Array.isArray(schema)) return schema.map((item) => withoutProse(item, comments));
  if (!isObject(schema)) return schema;
  const entries = Object.entries(schema).flatMap(([keyword, value]): [string, unknown][] => {
    if (PROSE.has(keyword)) return [];
    if (keyword === 'const' || keyword === 'enum') return [[keyword, value]];
    // `nullable` comes from OpenAPI, and the engine's validator obeys it.
    if (keyword === 'type' && schema['nullable'] === true) return [[keyword, [value, 'null'].flat()]];
    if (!MAPS.has(keyword) || !isObject(value)) return [[keyword, withoutProse(value, comments)]];
    const members = Object.entries(value).map(
      ([name, member]) => [name, withoutProse(member, comments)] as const,
    );
    return [[keyword, Object.fromEntries(members)]];
  });
  const prose = schema['description'] ?? schema['title'];
  if (typeof prose === 'string') {
    entries.push(['description', String(comments.length)]);
    // The description must not end the generated comment, nor become a directive to the compiler.
    comments.push(onOneLine(prose).replaceAll('*/', '*\\/').replaceAll('@', '\\@'));
  }
  return Object.fromEntries(entries);
}
