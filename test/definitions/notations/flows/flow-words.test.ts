/** Findings about a flow, and their remedies, name the keys of flows and nothing of BPMN. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { findingCodes } from '../../../../definitions/package/report/finding-codes.ts';
import { remedyOf } from '../../../../definitions/package/report/format.ts';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import { flowTexts } from '../../../support/random-flow.ts';

const FOREIGN =
  /\bq:\w|\w="|\b(?:sequence flow|gateway|(?:boundary|end|start|throw) event|attribute|activity|\w+ task|sub-process|XML)\b|\b[a-z]+[A-Z]\w+/;

const channels = `channels:
  - { name: a, transport: pull, task: { lock-duration: PT30S, retry-timeout: PT30S } }
  - { name: in, transport: http, bind: 'POST /channels/in' }
  - { name: queue, transport: file, direction: outbound, bind: 'file:///out' }
  - { name: out, transport: http, direction: outbound, bind: 'https://example.com/out' }
  - { name: near, transport: local }
`;

/** Each finding with its remedy. */
function said(flow: string) {
  const texts = {
    'package.yaml': 'labels: { tenant: t, module: m, version: "1" }',
    'channels.yaml': channels,
    'flows/p.yaml': flow,
  };
  const files = Object.entries(texts).map(([path, text]) => ({
    path,
    content: new TextEncoder().encode(text),
  }));
  return lintFiles(files).map(
    (finding) =>
      `${finding.code} ${finding.message} ${remedyOf(finding.code, findingCodes, finding.place) ?? ''}`,
  );
}

function assertFlowWords(findings: readonly string[]) {
  for (const text of findings) assert.doesNotMatch(text.replaceAll(/(?<!=)"[^"]*"/g, ''), FOREIGN);
}

const rows: readonly (readonly [steps: string, expected: RegExp])[] = [
  ['{ call: a, retry: { max-attempts: 3 } }', /The retry of "call: a" is never used.*it has no timeout/],
  [
    '{ call: a, timeout: PT9M, retry: { max-attempts: 3, non-retryable-codes: [SUTRA.CALL.TIMEOUT] } }',
    /among its non-retryable-codes/,
  ],
  ['{ call: a, retry: { max-attempts: 3, initial-delay: PT9M, max-delay: PT1M } }', /max-delay/],
  ['{ call: a, retry: { max-attempts: 1 } }', /retry of step "call: a" allows one attempt/],
  [
    '{ call: a, timeout: PT9M, retry: { max-attempts: 3 } }',
    /does not retry a worker's failure.*write attempts/,
  ],
  ['{ call: a, timeout: PT1M, retry: standard }', /for all attempts together.*only 2 of 5/],
  ['{ call: out, timeout: PT1M, retry: standard }', /for all attempts together.*only 2 of 5/],
  ['{ call: queue, retry: 3 }', /channel "queue" has no workers.*write max-attempts/],
  ['{ call: a, retry: 0 }', /1 means no retry/],
  [
    '{ call: a, retry: { delay: PT9M, max-delay: PT1M } }',
    /max-delay of retry .* at least delay, which is PT9M/,
  ],
  ['{ call: a, retry: { attempts: 3, initial-delay: PT1S } }', /write delay/],
  ['{ call: a, retry: { max-attempts: 3, delay: PT1S } }', /write attempts in place of max-attempts/],
  ['{ call: a, retry: {} }', /needs at least one of the keys/],
  ['{ call: a, timeout: PT1S }', /make timeout longer/],
  ['{ call: a, headers: { b: =1, B: =2 } }', /another header/],
  ['{ call: "registered:f", headers: { b: =1 }, alias: { k: =1 }, response: in }', /has no meaning/],
  ['{ fail: =code }', /NOT_LITERAL/],
  ['{ escalate: "${code}" }, { signal: =name }', /NOT_LITERAL/],
  ['{ wait: in }', /No message finds step "wait: in".*give it an alias/],
  [
    '{ start: in, variable: order }, { wait: in, alias: { k: =answer.id }, variable: answer }',
    /give the start an alias/,
  ],
  ['{ wait: in, alias: { k: =1 } }', /multi: true/],
  ['{ wait: in, alias: { k: { expression: =1, unique: true, multi: true } } }', /EXCLUSIVE/],
  [
    '{ start: in, alias: { k: { expression: =1, unique: true } } }, { wait: near }',
    /NOTHING_ARRIVES step "wait: near"/,
  ],
  ['{ wait: out }, { send: in }, { call: nowhere }', /The flow/],
  ['{ start: [{ channel: in }, { channel: in, id: again }] }', /same messages/],
  ['{ wait: { timer: { after: PT5X } } }, { wait: { timer: { every: " " } } }', /TIMER_INVALID/],
  ['{ wait: { timer: { at: \'="soon"\' } } }', /The timer of step/],
  ['{ decide: Nothing }', /step "decide: Nothing" names/],
  ['{ flow: "a b" }', /flow is "a b"/],
  ['{ flow: other }', /no process "other"/],
  [
    '{ try: [{ call: a }], on-error: [{ code: X, id: b }, { code: X, id: c }] }',
    /handler "c".*another handler/,
  ],
  ['{ try: [{ set: { x: 1 } }], on-timeout: { after: PT1M }, on-escalation: {} }', /move it to another try/],
  [
    '{ try: [{ call: a }], on-error: { steps: [{ compensate: all }] } }',
    /step "compensate: all" undoes nothing/,
  ],
  ['{ call: a, compensate: [{ send: out }] }', /add the step compensate: all/],
];

for (const [steps, expected] of rows) {
  test(`the findings of ${steps} speak of the flow`, () => {
    const findings = said(`steps: [${steps}]`);
    assert.match(findings.join('\n'), expected);
    assertFlowWords(findings);
  });
}

test('a name of the author that looks like BPMN stays as it is', () => {
  assert.match(said('steps: [{ wait: in, id: serviceTask }]').join('\n'), /finds step "serviceTask"/);
});

test('the findings of random flows speak of the flow', () => {
  fc.assert(
    fc.property(flowTexts(), (text) => assertFlowWords(said(text))),
    { numRuns: 100, seed: 27 },
  );
});
