/** The code and the manual describe today's product. Only the upgrade and its pages know the rules of earlier releases. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { GENERATED } from '../../tools/docs/markdown.ts';
import { readSources } from './source-files.ts';

const docs = new URL('../../docs/', import.meta.url);

const EDITION = /edition/i;
const EARLIER_RELEASE = /\b(?:releases?|before|than|of|since) 0\.\d+\.0\b/i;

/** The index describes the pages about upgrades, and contributors must know what old replicas do. */
const NAME_RELEASES = [
  'upgrading.md',
  'reference/older-releases.md',
  'README.md',
  'architecture.md',
  'internals.md',
];

/** Two tables answer the retired key and setting. Released migrations cannot be edited. */
const NAME_EDITIONS =
  /^(?:engine\/store\/(?:upgrades|migrations)\/|config\/retired\.ts$|definitions\/package\/package-keys\.ts$|test\/)/;

function linesWith(pattern: RegExp, exempt: readonly string[]): string[] {
  const pages = readdirSync(docs, { recursive: true, encoding: 'utf8' })
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => path.endsWith('.md') && !exempt.includes(path));
  assert.ok(pages.includes('flows.md') && pages.includes('reference/flows.md'));
  return pages.flatMap((path) => {
    const text = readFileSync(new URL(path, docs), 'utf8');
    if (text.includes(GENERATED)) return [];
    return text.split('\n').flatMap((line, index) => (pattern.test(line) ? [`${path}:${index + 1}`] : []));
  });
}

test('no other written page describes an earlier release, or names an edition', () => {
  assert.deepEqual(linesWith(EARLIER_RELEASE, NAME_RELEASES), []);
  assert.deepEqual(linesWith(EDITION, ['upgrading.md']), []);
});

test('no other source knows what an edition is', () => {
  const knowing = [...readSources()].filter(([, text]) => EDITION.test(text)).map(([path]) => path);
  assert.ok(knowing.includes('engine/store/upgrades/stored-package.ts'));
  assert.deepEqual(
    knowing.filter((path) => !NAME_EDITIONS.test(path)),
    [],
  );
});

test('only the migrator imports the rewrites', () => {
  const importers = [...readSources()]
    .filter(([path, text]) => !path.startsWith('test/') && /\/upgrades\/[\w/-]+\.ts'/.test(text))
    .map(([path]) => path);
  assert.deepEqual(importers.toSorted(), ['engine/store/migrate.ts', 'engine/store/upgrade-plan.ts']);
});
