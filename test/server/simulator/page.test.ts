/** The scenario of `docs/reference/testing.md`, and one for each thing that the page describes, run on the example. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, describe, it } from 'node:test';
import { formatResult, formatSummary } from '../../../cli/scenario-output.ts';
import { readPackageFolder } from '../../../definitions/package/folder.ts';
import type { ScenarioResult } from '../../../server/simulator/run-scenarios.ts';
import { projectDir } from '../../support/command.ts';
import { assertPassed, closeDatabase, runAll } from './run.ts';

const page = readFileSync(`${projectDir}docs/reference/testing.md`, 'utf8');
const example = `${projectDir}examples/order-scoring`;

const scenarios = [
  /^```yaml\n(.*?)^```$/ms.exec(page)?.[1] ?? '',
  `name: an order with a low score is approved
send: { channel: orders, body: { orderId: A-1, amount: 1200, country: DE } }
workers: { score-request: { result: { score: 12 } } }
expect:
  status: completed
  path: [score, approved]
`,
  `name: a review of an order that nobody knows is refused
send:
  - { channel: orders, body: { orderId: B-2, amount: 7300, country: FR } }
  - channel: reviews
    body: { orderId: X-9, approve: true }
    refused: SUTRA.INBOUND.NOT_CORRELATED
workers:
  score-request: { result: { score: 20 } }
later:
  - send: { channel: reviews, body: { orderId: B-2, approve: true } }
expect:
  status: completed
  path: [await-review, approved]
`,
  `name: an order that nobody reviews expires
send: { channel: orders, body: { orderId: C-3, amount: 9900, country: FR } }
workers:
  score-request:
    - { failure: the score service is down }
    - { result: { score: 12 } }
later:
  - after: PT5S # the retry delay of the channel: now the second answer
  - after: PT3S # the timer at await-review
expect:
  status: completed
  path: [score, decide, await-review, review-late, expired]
  not-passed: [approved, rejected]
`,
  `name: large orders score low
send:
  - { channel: orders, body: { orderId: A-1, amount: 100, country: DE } }
  - { channel: orders, body: { orderId: A-2, amount: 5000, country: DE } }
workers:
  score-request:
    - { when: '=body.amount > 1000', result: { score: 10 }, times: always }
    - { result-expression: '={ score: 100 - body.amount / 10 }' }
expect:
  status: completed
  variables: { score: 90 }
  others:
    - { process: order-scoring, waiting-at: [await-review], variables: { score: 10 } }
`,
  `name: an order of a customer whom the score service does not know fails
send: { channel: orders, body: { orderId: A-1, amount: 1200, country: DE } }
workers:
  score-request: { bpmn-error: { code: CUSTOMER_UNKNOWN, message: no such customer } }
expect:
  failure: SUTRA.BPMN_ERROR.UNCAUGHT
  path: [score]
  not-passed: [decide]
`,
];

const OUTPUTS = [
  `passed  an order with a high score is approved (scenarios/approved.yaml, 212 ms)
passed  an order that nobody reviews expires (scenarios/nobody-reviews.yaml, 187 ms)
2 passed, 0 failed
`,
  `FAILED  an order with a low score is approved (scenarios/low-score.yaml, 180 ms)
    scenarios/low-score.yaml:5:11 SUTRA.SCENARIO.EXPECTATION_FAILED order-scoring has another status.
        expected: completed
        found:    running, waiting at await-review
    scenarios/low-score.yaml:6:17 SUTRA.SCENARIO.EXPECTATION_FAILED approved was not passed after score.
        expected: approved
        found:    order-received → score → decide
    order-scoring is running, waiting at await-review; its path: order-received → score → decide
0 passed, 1 failed
`,
];

async function run(
  texts: Readonly<Record<string, string>>,
  folder = example,
): Promise<readonly ScenarioResult[]> {
  const files = await readPackageFolder(folder);
  const decoded = files.map(({ path, content }) => [path, new TextDecoder().decode(content)] as const);
  const packageTexts = decoded.filter(([path]) => !path.startsWith('scenarios/'));
  return [...(await runAll(Object.fromEntries(packageTexts), texts, {}, { isNamed: true })).values()];
}

const withoutTimes = (text: string): string => text.replace(/\d+ ms/g, 'N ms').trimEnd();

function printed(results: readonly ScenarioResult[]): string {
  return withoutTimes([...results.map(formatResult), formatSummary(results, [])].join('\n'));
}

describe('docs/reference/testing.md', () => {
  after(closeDatabase);

  it('has scenarios that pass, and one that fails as it says', async () => {
    assert.ok(scenarios.length >= 5);
    const results = await run(
      Object.fromEntries(scenarios.map((text, index) => [`s${String(index)}`, text])),
    );
    assert.equal(results.length, scenarios.length);
    const failing = results.filter(({ isPassed }) => !isPassed);
    assert.deepEqual(
      failing.map(({ name }) => name),
      ['an order with a low score is approved'],
    );
    for (const result of results) if (!failing.includes(result)) assertPassed(result);
  });

  it('shows what the command prints', async () => {
    const outputs = OUTPUTS.map(withoutTimes);
    const own = (name: string): string => readFileSync(`${example}/scenarios/${name}.yaml`, 'utf8');
    const passing = await run({ approved: own('approved'), 'nobody-reviews': own('nobody-reviews') });
    const failing = scenarios.find((text) => text.includes('low score is approved')) ?? '';
    assert.deepEqual(outputs, [printed(passing), printed(await run({ 'low-score': failing }))]);
  });

  it('says what is true of the same process written as a flow in YAML', async () => {
    const flow = `${projectDir}examples/order-scoring-flow`;
    const results = await run(
      Object.fromEntries(scenarios.map((text, index) => [`s${String(index)}`, text])),
      flow,
    );
    assert.deepEqual(
      results.map(({ isPassed }) => isPassed),
      scenarios.map((text) => !text.includes('low score is approved')),
    );
  });

  it('begins with the scenario of the example', () => {
    assert.equal(scenarios[0], readFileSync(`${example}/scenarios/approved.yaml`, 'utf8'));
  });
});
