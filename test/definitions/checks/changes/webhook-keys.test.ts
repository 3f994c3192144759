/** The report compares the key that a webhook's channel really takes, which depends on the edition. */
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
