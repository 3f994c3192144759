/** What the tests of the export share. */
import assert from 'node:assert/strict';
import { Client, exportInstances, type ExportOptions } from '../../../worker/index.ts';
import type { TestEngine } from '../../support/engine.ts';

const FORM = {
  type: 'object',
  properties: { approved: { type: 'boolean' }, note: { type: 'string' } },
};

/** `sale` and `brief` end at once, `booking` waits for a person, and `survey` for several. */
export function shop(module: string, { tenant = 'acme', more = '' } = {}): Record<string, string> {
  return {
    'package.yaml': `labels: { tenant: ${tenant}, module: ${module}, version: "1" }\n${more}`,
    'forms/approval.json': JSON.stringify(FORM),
    'flows/sale.yaml': 'steps: [{ id: price, set: { fee: =0.1 + 12345678901234567890 } }]',
    'flows/brief.yaml': 'steps: [{ set: { isBrief: true } }]',
    'flows/booking.yaml': `
variables: { card: { sensitive: true }, pin: { sensitive: true } }
steps:
  - { id: digits, set: { last: '=substring(card, 13)' } }
  - { id: approve, user-task: Approve, form: approval, output: review }
  - { id: code, user-task: Choose a code, form: approval, output: pin }`,
    'flows/survey.yaml': `
steps:
  - { for-each: person, in: =people, steps: [{ id: ask, user-task: Ask, form: approval, output: review }] }`,
  };
}

export async function start(
  engine: TestEngine,
  module: string,
  processId = 'sale',
  variables: object = {},
  tenant = 'acme',
): Promise<string> {
  const path = `/sutra/processes/${processId}/start?tenant=${tenant}&module=${module}`;
  const { status, body } = await engine.post(path, { variables });
  assert.ok(status < 300, JSON.stringify(body));
  return body.instanceId;
}

/** Runs one export to its end, through the SDK. */
export async function exported(from: { url: string; key?: string }, options: ExportOptions = {}) {
  const client = new Client({ baseUrl: from.url, ...(from.key && { auth: from.key }) });
  const batches = [];
  for await (const batch of exportInstances(client, options)) batches.push(batch);
  const instances = batches.flatMap((batch) => batch.instances);
  return {
    instances,
    ids: instances.map(({ id }) => id),
    lost: [...new Set(batches.flatMap(({ lost }) => lost.map(({ processId }) => processId)))],
    cursor: batches.at(-1).cursor,
    batchCount: batches.length,
  };
}

export const idsIn = (lines: string): string[] =>
  lines
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line).id);
