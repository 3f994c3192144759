import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { it } from 'node:test';

const read = (path) => readFileSync(new URL(path, import.meta.url), 'utf8');

it('each design rule of docs/architecture.md has a test in this folder that bears its name', () => {
  const [section] = /^## Design rules$.*?^## /ms.exec(read('../../../docs/architecture.md'));
  const rules = [...section.matchAll(/^(\d+)\. \*\*(.+?)\.\*\*/gm)].map(
    ([, number, name]) => `${number}: ${name}`,
  );
  const files = readdirSync(import.meta.dirname).filter((name) => name.endsWith('.test.ts'));
  const tested = files.flatMap((file) => read(file).match(/(?<=\('design rule )\d+: [^']+/g) ?? []);
  assert.equal(rules.length, 8);
  assert.deepEqual(tested.sort(), rules);
});
