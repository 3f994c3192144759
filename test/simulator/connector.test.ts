/** The connector of `docs/reference/http-channel.md` runs in a scenario as the page says. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, it } from 'node:test';
import { projectDir } from '../e2e/command.ts';
import { assertPassed, closeDatabase, runAll } from './run.ts';

after(closeDatabase);

it("a scenario checks a connector's request, and scripts its response", async () => {
  const page = readFileSync(`${projectDir}docs/reference/http-channel.md`, 'utf8');
  const blocks = [...page.matchAll(/<!-- file: (\S+) -->\s+```yaml\n(.*?)^```$/gms)];
  const { 'scenarios/unknown.yaml': unknown, ...files } = Object.fromEntries(
    blocks.map(([, path, text]) => [path, text]),
  );
  const found = `name: found
start: { process: greet, variables: { customerId: 1 } }
workers:
  get-customer: { when: 'method = "GET"', result-expression: '{name: url}', headers: { ETag: v2 } }
expect:
  variables: { customer: { name: 'https://crm.example.com/v1/customers/1?expand=address&language=de', version: v2 } }`;
  const wrong = unknown.replace('name: an', 'name: no').replace('method: GET', 'method: PUT');
  const [first, second, third] = (
    await runAll(files, { a: unknown, b: found, c: wrong }, {}, { isNamed: true })
  ).values();
  assertPassed(first);
  assertPassed(second);
  assert.match(third.mismatches[0].found, /^get-customer GET https:/);
});
