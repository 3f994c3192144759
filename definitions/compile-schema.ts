/** JSON Schema 2020-12 with formats (library: ajv). Loaded with the first schema: it is a twentieth of a start-up. */
import { createRequire } from 'node:module';
import type { Ajv2020, AnySchema, ValidateFunction } from 'ajv/dist/2020.js';

const load = createRequire(import.meta.url);

/** Each schema is a world of its own: the `$id` of one means nothing in another. @throws Error when it is none */
export function compileSchema(schema: unknown): ValidateFunction {
  const Ajv = load('ajv/dist/2020.js') as typeof Ajv2020;
  const addFormats = load('ajv-formats') as (ajv: Ajv2020) => Ajv2020;
  return addFormats(new Ajv({ strict: false, logger: false })).compile(schema as AnySchema);
}
