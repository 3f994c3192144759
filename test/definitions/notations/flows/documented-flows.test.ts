/** `docs/reference/flows.md`: its flows compile as they stand. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { flowsCodes } from '../../../../definitions/notations/flows/codes.ts';
import { derivedId } from '../../../../definitions/notations/flows/step-ids.ts';
import { compileFlow } from '../../../../definitions/package/compile/compile-flow.ts';
import { testDecisions } from '../bpmn/test-decisions.ts';
import { read, withSteps } from './flow-texts.ts';

const page = readFileSync(new URL('../../../../docs/reference/flows.md', import.meta.url), 'utf8');

const encode = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Blocks that are flows, each with the heading above it. */
const flows = page
  .split('\n## ')
  .slice(1)
  .flatMap((section) => {
    const heading = section.slice(0, section.indexOf('\n'));
    const blocks = [...section.matchAll(/```yaml\n(.*?)```/gs)].map(([, text = '']) => text);
    return blocks.filter((text) => /^steps:/m.test(text)).map((text) => [heading, text] as const);
  });

describe('the flows in docs/reference/flows.md', () => {
  test('are of every subject that has its own section', () => {
    assert.deepEqual(
      [...new Set(flows.map(([heading]) => heading))],
      [
        'Expressions',
        'Starting and waiting',
        'Choosing, repeating, doing several things',
        'Variables',
        'When it goes wrong',
        'Messages at any time',
        'Undoing steps',
      ],
    );
  });

  for (const [index, [heading, text]] of flows.entries()) {
    test(`compile: ${heading}, number ${index + 1}`, () => {
      const { processes, findings } = compileFlow(
        { path: 'flows/test.yaml', content: encode(text) },
        { decisions: testDecisions },
      );
      assert.deepEqual(findings, []);
      assert.equal(processes.length, 1);
    });
  }
});

test('the expressions of the page are what it says of them', () => {
  const [, text = ''] = flows.find(([heading]) => heading === 'Expressions') ?? [];
  const [step] = read(text).flow?.steps ?? [];
  assert.ok(step?.verb === 'set');
  assert.deepEqual(
    step.assignments.map(({ name, value }) => [name.text, value.text]),
    [
      ['total', '=sum(order.lines.price)'],
      ['state', '="paid"'],
      ['postcode', '="01067"'],
      ['limit', '1500'],
      ['terms', '={days: 30, limit: limit}'],
      ['documents', '=[]'],
      ['price', '=if order.gold\n then total * 0.9\n else total'],
    ],
  );
});

describe('the ids of the page are those that are made', () => {
  const section = page.slice(page.indexOf('\n## Ids'), page.indexOf('\n## In an editor'));
  for (const [step, id] of [
    ['- call: score-request', 'call-score-request'],
    ['- wait: payments', 'wait-payments'],
    ['- wait: { timer: PT5M }', 'wait-pt5m'],
    ['- wait: { signal: news }', 'wait-signal-news'],
    ['- choose: [ { when: =score > 700 } ]', 'choose-score-700'],
    ['- set: { total: 1 }', 'set-total'],
    ['- for-each: line\n  in: =a\n  steps: [ end ]', 'for-each-line'],
    ['- end: approved', 'end-approved'],
  ] as const) {
    test(id, () => {
      assert.ok(section.includes(`\`${id}\``), section);
      const [read1] = read(withSteps(step)).flow?.steps ?? [];
      assert.equal(read1 === undefined ? null : derivedId(read1), id);
    });
  }
});

test('the codes and files that the page names exist', () => {
  const codes = [...page.matchAll(/SUTRA\.FLOWS\.[A-Z_]+/g)].map(([code]) => code);
  assert.ok(codes.length >= 2);
  assert.deepEqual(
    codes.filter((code) => !(code in flowsCodes)),
    [],
  );
  for (const [, target = ''] of page.matchAll(/\]\(([\w./-]+)(?:#[\w-]+)?\)/g)) {
    readFileSync(new URL(`../../../../docs/reference/${target}`, import.meta.url));
  }
});

test('the settings for editors are JSON that names the schema', () => {
  const [, text = ''] = /```json\n(.*?)```/s.exec(page) ?? [];
  const settings: unknown = JSON.parse(text);
  assert.match(JSON.stringify(settings), /docs\/flow\.schema\.json/);
});
