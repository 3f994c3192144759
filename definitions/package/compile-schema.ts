/** JSON Schema 2020-12 with formats (library: ajv). */
import type { Ajv2020, AnySchema, ValidateFunction } from 'ajv/dist/2020.js';
import { onFirstUse } from '../../base/load-package.ts';

const ajv = onFirstUse<{ readonly Ajv2020: typeof Ajv2020 }>('ajv/dist/2020.js');
const ajvFormats = onFirstUse<(ajv: Ajv2020) => Ajv2020>('ajv-formats');

/**
 * A compiler for one schema, for each is a world of its own: the `$id` of one means nothing in another.
 * @throws Error when ajv cannot be loaded; what the compiler throws is about the schema.
 */
export function schemaCompiler(): (schema: unknown) => ValidateFunction {
  const addFormats = ajvFormats();
  const compiler = addFormats(new (ajv().Ajv2020)({ strict: false, logger: false }));
  return (schema) => compiler.compile(schema as AnySchema);
}
