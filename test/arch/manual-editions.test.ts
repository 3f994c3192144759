/** The manual describes today's edition and release. Earlier ones stand only on the pages about editions and upgrades. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { editions, VENDOR_EDITION } from '../../definitions/edition.ts';
import { GENERATED } from '../../tools/docs/markdown.ts';

const docs = new URL('../../docs/', import.meta.url);
const LATEST = Math.max(...Object.keys(editions).map(Number));

const ABOUT_UPGRADES = ['upgrading.md', 'reference/editions.md', 'reference/older-releases.md'];
/** The index describes those pages, and contributors must know what old replicas do. */
const EXEMPT = new Set([...ABOUT_UPGRADES, 'README.md', 'architecture.md', 'internals.md']);

const EARLIER = [
  new RegExp(`\\beditions?:? (?!${LATEST}\\b)\\d`, 'i'),
  /\b(?:before|below|from|under|without|earlier|older) editions?\b/i,
  /\b(?:releases?|before|than|of|since) 0\.\d+\.0\b/i,
];

/** The setting for uploads has the edition that we recommend for other engines' files. */
const FOR_UPLOADS = new RegExp(
  `compat\\.edition: ${VENDOR_EDITION}\\b|edition: ${VENDOR_EDITION} # run uploads`,
  'g',
);

function mentionsEarlier(line: string): boolean {
  const prose = line.replaceAll(/\]\([^)]*\)|[[`]/g, '').replaceAll(FOR_UPLOADS, '');
  return EARLIER.some((pattern) => pattern.test(prose));
}

test('no other written page describes an earlier edition or release', () => {
  const pages = readdirSync(docs, { recursive: true, encoding: 'utf8' })
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => path.endsWith('.md') && !EXEMPT.has(path));
  assert.ok(pages.includes('flows.md') && pages.includes('reference/flows.md'));
  const found = pages.flatMap((path) => {
    const text = readFileSync(new URL(path, docs), 'utf8');
    if (text.includes(GENERATED)) return [];
    return text.split('\n').flatMap((line, index) => (mentionsEarlier(line) ? [`${path}:${index + 1}`] : []));
  });
  assert.deepEqual(found, []);
});

test('canary: each way to mention one is reported, but not the key that a user writes today', () => {
  const earlier = [
    'It needs `edition: 4`.',
    'Write `edition: 5`.',
    'Set `sutra.compat.edition: 4`.',
    'Below [edition](editions.md) 5, it waits.',
    'A package without `edition` skips it.',
    'Releases before 0.5.0 wrote none.',
  ];
  assert.deepEqual([...earlier, `Write \`edition: ${LATEST}\`.`].filter(mentionsEarlier), earlier);
});
