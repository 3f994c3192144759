/** Replays what Camunda 7.24 did with small models. The records lie beside the corpus, and contributing/corpus.md describes them. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { external, file } from '../../../definitions/vendors/camunda7-file.ts';
import { corpus, hasCorpus } from '../../../support/corpus.ts';
import { recordEvidence } from '../../../support/evidence.ts';
import { replay, type Trace } from './replay.ts';

const RECORDS = join(corpus, '..', 'camunda-traces', 'given.jsonl.gz');

/** The records that differ, each with the warning that tells its author so. */
const WARNED: Record<string, RegExp> = {
  'end-listener-on-terminate': /"u" cannot set variables, and the process does not wait for it/,
  'business-key-all-in': /"x" reads the caller's business key/,
  'juel-48': /contains\(\) compares numbers by their value/,
  'juel-52': /indexOf\(\) compares numbers by their value/,
  'random-1219': /"undo12" and the other handler in any order/,
};

test('a replay notices a variable that differs from the record', () => {
  const kinds = [1, 2].map((amount) => {
    const observations = [
      { calls: [], userTasks: [], externalTasks: [], variables: { amount }, ended: false },
    ];
    return replay({
      name: '',
      tags: [],
      bpmn: file(external('n')),
      steps: [{ do: 'start', variables: { amount: 1 } }],
      observations,
    }).kind;
  });
  assert.deepEqual(kinds, ['same', 'differs']);
});

if (hasCorpus && existsSync(RECORDS)) {
  test('every recorded model runs as in Camunda 7, or has a warning at the element that differs', () => {
    const traces = gunzipSync(readFileSync(RECORDS))
      .toString()
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Trace);
    const others = traces
      .map((trace) => ({ name: trace.name, ...replay(trace) }))
      .filter(({ kind }) => kind !== 'same');
    assert.deepEqual(
      others.filter(({ name, warnings }) => WARNED[name]?.test(warnings.join('\n')) !== true),
      [],
    );
    assert.deepEqual([traces.length, others.map(({ name }) => name)], [408, Object.keys(WARNED)]);
    recordEvidence('traces');
  });
}
