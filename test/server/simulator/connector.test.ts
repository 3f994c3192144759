import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { assertPassed, closeDatabase, runAll } from './run.ts';

after(closeDatabase);

const PACKAGE = {
  'package.yaml': `labels: { tenant: acme, module: crm, version: '1.0.0' }
environment: [TOKEN_URL]
`,
  'channels.yaml': `channels:
  - name: get-customer
    transport: http
    bind: https://crm.example.com/v1
    auth: { kind: oauth2, token-url: '\${TOKEN_URL}', client-id: a, reference: 'env:CRM' }
    tls: { ca: 'env:CA' }
    request:
      method: GET
      path: /customers/{id}
      query: { expand: address, language: =language }
    response:
      result: '={name: body.name, version: header.etag}'
      statuses:
        404: { error: NO_CUSTOMER, variables: '={reason: body.message}' }
`,
  'flows/greet.yaml': `steps:
  - try:
      - call: get-customer
        input: { id: =customerId, language: ="de" }
        output: customer
    on-error:
      code: NO_CUSTOMER
      steps:
        - end: unknown customer
  - end: found
`,
  'scenarios/unknown.yaml': `name: an unknown customer is a BPMN error
start: { process: greet, variables: { customerId: 'A/17' } }
workers:
  get-customer: { status: 404, result: { message: no such customer } }
expect:
  variables: { reason: no such customer }
  sent:
    - channel: get-customer
      method: GET
      url: https://crm.example.com/v1/customers/A%2F17?expand=address&language=de
`,
};

it("a scenario checks a connector's request, and scripts its response", async () => {
  const { 'scenarios/unknown.yaml': unknown, ...files } = PACKAGE;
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
