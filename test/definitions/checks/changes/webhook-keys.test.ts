/** The report compares how a channel knows a repeat. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changeFindings } from '../../../../definitions/package/report/changes.ts';
import { invoicing, modelOf } from './versions.ts';

const SIGNATURE = { 'idempotency-key-header': 'X-Hub-Signature-256' };
const ID = { 'dedup-key': '=get value(header, "x-github-delivery")' };

const github = (keys) =>
  modelOf(invoicing({ invoices: { auth: { kind: 'github', reference: 'env:A' }, ...keys } }));

test('for GitHub, the move from its id to its signature is reported, and so is the way back', () => {
  const linesOf = (before, after) =>
    changeFindings(github(before), github(after))
      .map(({ code, message }) => `${code} ${message}`)
      .join('\n');
  assert.match(
    linesOf(ID, SIGNATURE),
    /IDENTITY.*x-github-delivery.*and is now the header "x-hub-signature-256"/,
  );
  assert.match(linesOf(SIGNATURE, ID), /IDENTITY/);
  assert.equal(linesOf(ID, ID), '');
});

test('a further query parameter is reported only where it makes a repeat impossible to compare', () => {
  const findingsOf = (keys = {}) => {
    const [before, after] = [['a'], ['a', 'b']].map((query) =>
      modelOf(invoicing({ invoices: { query, ...keys } })),
    );
    return changeFindings(before, after)
      .map(({ message }) => message)
      .join('\n');
  };
  assert.match(findingsOf(), /its query now has "b", so the repeat of an earlier message/);
  const signed = { auth: { kind: 'stripe', reference: 'env:A' } };
  assert.deepEqual([findingsOf(signed), findingsOf({ 'dedup-key': '=payload.id' })], ['', '']);
});
