/** The report compares how a channel knows a repeat, which depends on the edition. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changeFindings } from '../../../../definitions/package/report/changes.ts';
import { invoicing, modelOf } from './versions.ts';

const SIGNATURE = { 'idempotency-key-header': 'X-Hub-Signature-256' };
const ID = { 'dedup-key': '=get value(header, "x-github-delivery")' };

const github = (edition, keys = {}) =>
  modelOf(invoicing({ edition, invoices: { auth: { kind: 'github', reference: 'env:A' }, ...keys } }));

for (const [change, before, after, expected] of [
  [
    'the edition in which the signature becomes the key is reported',
    github(5, SIGNATURE),
    github(6, SIGNATURE),
    /IDENTITY.*was the header "x-github-delivery", and is now the header "x-hub-signature-256"/,
  ],
  ['the way back is reported', github(6, SIGNATURE), github(5, SIGNATURE), /IDENTITY/],
  ['naming the signature in an edition that ignores it is safe', github(5), github(5, SIGNATURE), /^$/],
  ['keeping its id as a dedup-key is safe', github(5), github(6, ID), /^$/],
] as const)
  test(`for GitHub, ${change}`, () => {
    const lines = changeFindings(before, after).map(({ code, message }) => `${code} ${message}`);
    assert.match(lines.join('\n'), expected);
  });

test('a further query parameter is reported only where it makes a repeat impossible to compare', () => {
  const findingsOf = (edition, keys = {}) => {
    const [before, after] = [['a'], ['a', 'b']].map((query) =>
      modelOf(invoicing({ edition, invoices: { query, ...keys } })),
    );
    return changeFindings(before, after)
      .map(({ message }) => message)
      .join('\n');
  };
  assert.match(findingsOf(6), /its query now has "b", so the repeat of an earlier message/);
  const signed = { auth: { kind: 'stripe', reference: 'env:A' } };
  assert.deepEqual(
    [findingsOf(5), findingsOf(6, signed), findingsOf(6, { 'dedup-key': '=payload.id' })],
    ['', '', ''],
  );
});
