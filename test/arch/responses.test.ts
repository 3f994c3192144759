/** The form of a response stands in its schema, and the console's types follow from that. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { answerSchemas } from '../../server/api/rest/schemas/operator.ts';
import { restRoutes } from '../../server/api/route-table.ts';
import { ROOT_DIR } from '../../tools/docs/code-tables.ts';
import { testDeps } from '../server/fixture.ts';

function interfacesIn(path) {
  const text = readFileSync(join(ROOT_DIR, 'console', path), 'utf8');
  return Array.from(text.matchAll(/^(?:export )?interface (\w+)/gm), ([, name]) => name);
}

it('the console describes no response by hand', () => {
  const views = readdirSync(join(ROOT_DIR, 'console/views'), { recursive: true }).filter((path) =>
    /\.tsx?$/.test(path),
  );
  const declared = views.flatMap((path) => interfacesIn(`views/${path}`));
  assert.ok(declared.length > 0);
  assert.deepEqual(
    [...interfacesIn('api/responses.ts'), ...declared.filter((name) => name in answerSchemas)],
    [],
  );
});

it('no route lists the codes that follow from its ids and its cursor', () => {
  const listing = restRoutes(testDeps()).filter(({ codes = [] }) =>
    codes.some((code) => /^SUTRA\.OPERATE\.(ID|CURSOR)_INVALID$/.test(code)),
  );
  assert.deepEqual(
    listing.map(({ operationId }) => operationId),
    [],
  );
});
