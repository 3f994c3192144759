/** JSON Schema 2020-12 with formats (library: ajv). */
import type { Ajv2020, AnySchema, ValidateFunction } from 'ajv/dist/2020.js';
import { onFirstUse } from '../config/load-package.ts';

const ajv = onFirstUse<{ readonly Ajv2020: typeof Ajv2020 }>('ajv/dist/2020.js');
const ajvFormats = onFirstUse<(ajv: Ajv2020) => Ajv2020>('ajv-formats');

/** Each schema is a world of its own: the `$id` of one means nothing in another. @throws Error when it is none */
export function compileSchema(schema: unknown): ValidateFunction {
  const addFormats = ajvFormats();
  return addFormats(new (ajv().Ajv2020)({ strict: false, logger: false })).compile(schema as AnySchema);
}
