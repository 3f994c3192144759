import { codeRegistry } from '../../server/api/errors/code-registry.ts';
import { codesOf, openApiDocument } from '../../server/api/rest/openapi.ts';
import { answerSchemas } from '../../server/api/rest/schemas/operator.ts';
import { schemaRef } from '../../server/api/rest/schemas/parts.ts';

/** Returns the OpenAPI document in a form that allows an answer no field, value or error code that its route does not declare. */
export function closedDocument(routes) {
  const document = openApiDocument(routes);
  Object.assign(document.components.schemas, answerSchemas);
  for (const route of routes) {
    const { responses } = document.paths[route.path][route.method.toLowerCase()];
    const declared = codesOf(route);
    for (const status of Object.keys(responses)) {
      const codes = declared.filter((code) => codeRegistry.get(code)?.httpStatus === Number(status));
      const schema = { allOf: [schemaRef('Problem'), { properties: { code: { enum: codes } } }] };
      if (codes.length > 0) responses[status] = { content: { 'application/problem+json': { schema } } };
    }
  }
  return document;
}
