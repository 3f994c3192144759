import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { estimateSeconds, parseCosts } from './costs.ts';
import { groupsOf } from './groups.ts';
import { DEFAULT_BUDGET, selectFiles } from './selection.ts';

const costs = {
  'test/a/cheap': 1,
  'test/a/middle': 3,
  'test/a/costly': 9,
  'test/b/on-server': 4,
  'test/b/anywhere': 20,
  'test/fault/kill': 30,
  'test/soak/long': 90,
};
const candidates = Object.entries(costs).map(([file, seconds]) => ({
  file,
  seconds,
  hasNeeds: file.endsWith('server'),
}));
const within = (seconds) => [...selectFiles(candidates, { seconds, essential: ['test/fault/kill'] })];

test('the essential files, and one of each folder that runs anywhere, are chosen whatever they cost', () => {
  assert.deepEqual(within(0), ['test/fault/kill', 'test/a/cheap', 'test/b/anywhere']);
});

test('the rest of the budget goes to the cheapest files', () => {
  assert.deepEqual(within(57).slice(3), ['test/a/middle']);
  assert.deepEqual(within(58).slice(3), ['test/a/middle', 'test/b/on-server']);
});

test('a file that guards money, data or access comes before cheaper ones', () => {
  const budget = { seconds: 60, essential: ['test/fault/kill'], risky: ['costly'] };
  assert.deepEqual([...selectFiles(candidates, budget)].slice(3), ['test/a/costly']);
});

test('every essential file exists', () => {
  const isMissing = (file) => !existsSync(new URL(`../../${file}`, import.meta.url));
  assert.deepEqual(DEFAULT_BUDGET.essential.filter(isMissing), []);
});

test('a measurement replaces only that of its own setup, and the costlier setup counts', () => {
  const record = parseCosts('# header\na\t5.0\t9.0\na\t\t2.0\nb\t\t2.0\n');
  assert.deepEqual(record.get('a'), { embedded: 5, server: 2 });
  assert.equal(Math.round(estimateSeconds(record, 'a', 'db')), 5);
  assert.ok(estimateSeconds(record, 'b', 'db') > estimateSeconds(record, 'b', 'fast'));
  assert.ok(estimateSeconds(record, 'new', 'slow') > estimateSeconds(record, 'new', 'fast'));
});

test('each file is in exactly one group, and the demanding and the costly groups begin first', () => {
  const files = Object.keys(costs);
  const groups = groupsOf(
    files,
    () => 'db',
    () => true,
    (file) => costs[file],
  );
  assert.deepEqual(
    groups.map((group) => group.files),
    [['test/fault/kill'], ['test/soak/long'], files.slice(0, 5)],
  );
});
