import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lintFiles } from '../../../definitions/package/report/lint.ts';
import { filesOf } from '../../definitions/package/scenarios/scenario-package.ts';
import { flowPackage } from '../perimeter/packages.ts';

const call = (more = '') => `steps: [{ call: pay, input: none, ${more} }]`;

function findingsOf(keys, order, channel = `transport: http, bind: 'https://bank.invalid'`) {
  const files = flowPackage([`name: pay, ${channel}, ${keys}`], { order });
  const findings = lintFiles(filesOf(files));
  return findings
    .filter(({ message }) => !/later response/.test(message))
    .map(({ message }) => message)
    .join('\n');
}

test('effect: once is refused where it cannot hold', () => {
  assert.match(findingsOf('effect: once, key-lifetime: P1D', call()), /effect: once forbids/);
  assert.match(findingsOf('effect: once', call('retry: { max-attempts: 2 }')), /new idempotency key/);
  assert.match(findingsOf('effect: once', call(), 'transport: pull'), /write it under task/);
  assert.match(findingsOf('key-lifetime: PT0S', call()), /longer than PT0S/);
});
