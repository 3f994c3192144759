/**
 * Writes `docs/<kind>.schema.json` for each kind of YAML file, for completion and checks in editors.
 *
 * The schemas use draft-07, which editors know best, and are built from the declarations by which the files are read. They cannot
 * express the readers' other checks, such as for keys that contradict each other, duplicate ids and the syntax of FEEL.
 */
import { isDeepStrictEqual } from 'node:util';
import { channelsForm } from '../../../definitions/notations/channels/read-channels.ts';
import { STEPS_SCHEMA, TOP_STEPS_SCHEMA } from '../../../definitions/notations/flows/read/kinds.ts';
import { flowForm, verbRows } from '../../../definitions/notations/flows/read/vocabulary.ts';
import { startSchema } from '../../../definitions/notations/flows/read/wait-verbs.ts';
import { EXIT_VERBS } from '../../../definitions/notations/flows/step-ids.ts';
import { formSchema } from '../../../definitions/notations/yaml/forms.ts';
import { NamedSchema, type Schema } from '../../../definitions/notations/yaml/schema.ts';
import { manifestForm } from '../../../definitions/package/codec-folders.ts';
import { storesForm } from '../../../definitions/package/data-stores.ts';
import { originalPackageForm } from '../../../definitions/package/identity.ts';
import { scenarioForm } from '../../../definitions/package/scenarios/read-scenario.ts';
import { settingsSchema } from './settings-schema.ts';

/** This maps each kind of file to the function that makes its schema. */
export const editorSchemas = {
  flow: flowSchema,
  package: () =>
    fileSchema('package.yaml', 'The labels and settings of a package.', formSchema(originalPackageForm)),
  channels: () =>
    fileSchema('channels.yaml', 'The channels and services of a package.', formSchema(channelsForm)),
  scenario: () =>
    fileSchema('Scenario', 'A test of a package: a file of scenarios/.', formSchema(scenarioForm)),
  datastores: () =>
    fileSchema('datastores.yaml', 'The data stores in tables of a package.', formSchema(storesForm)),
  'codec-manifest': () =>
    fileSchema('codec-manifest.yaml', 'How a folder of schemas is read.', formSchema(manifestForm)),
  sutra: () => fileSchema('sutra.yaml', 'The settings of the engine.', settingsSchema()),
};

export function schemaFiles(): readonly (readonly [path: string, text: string])[] {
  return Object.entries(editorSchemas).map(([kind, make]) => [
    `docs/${kind}.schema.json`,
    `${JSON.stringify(make(), null, 2)}\n`,
  ]);
}

const reference = (name: string): Schema => ({ $ref: `#/definitions/${name}` });

function flowSchema(): Schema {
  const definitions = new Definitions();
  definitions.add(STEPS_SCHEMA, { type: 'array', items: reference('step') });
  definitions.add(TOP_STEPS_SCHEMA, {
    type: 'array',
    items: { anyOf: [{ const: 'start' }, reference('start'), reference('step')] },
    minItems: 1,
  });
  const verbs = [...verbRows].map(([verb, { schema }]) => [`step-${verb}`, schema] as const);
  definitions.add('step', { anyOf: [{ enum: EXIT_VERBS }, ...verbs.map(([name]) => reference(name))] });
  definitions.add('start', startSchema);
  for (const [name, schema] of verbs) definitions.add(name, schema);
  const description =
    'A process as a list of steps: a file of flows/ in a package (docs/reference/flows.md).';
  return fileSchema('Flow', description, formSchema(flowForm), definitions);
}

function fileSchema(
  title: string,
  description: string,
  schema: Schema,
  definitions = new Definitions(),
): Schema {
  const root = definitions.hoistedObject(schema);
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title,
    description,
    ...root,
    definitions: definitions.all,
  };
}

/** Collects the named schemas, so that each is written once and referred to elsewhere. */
class Definitions {
  readonly #schemas = new Map<string, unknown>();

  get all(): Schema {
    return Object.fromEntries(this.#schemas);
  }

  add(name: string, schema: Schema | NamedSchema): void {
    // The placeholder puts this schema before the schemas that it refers to.
    if (!this.#schemas.has(name)) this.#schemas.set(name, null);
    const hoisted = this.#hoisted(schema);
    const known = this.#schemas.get(name);
    if (known !== null && !isDeepStrictEqual(known, hoisted))
      throw new Error(`two schemas are named ${name}`);
    this.#schemas.set(name, hoisted);
  }

  /** Returns the schema with its named parts replaced by references. */
  hoistedObject(schema: Schema): Schema {
    return Object.fromEntries(
      Object.entries(schema).map(([keyword, value]) => [keyword, this.#hoisted(value)]),
    );
  }

  #hoisted(schema: unknown): unknown {
    if (schema instanceof NamedSchema) {
      this.add(schema.name, schema.content);
      return reference(schema.name);
    }
    if (Array.isArray(schema)) return schema.map((item) => this.#hoisted(item));
    return isObject(schema) ? this.hoistedObject(schema) : schema;
  }
}

function isObject(value: unknown): value is Schema {
  return typeof value === 'object' && value !== null;
}
