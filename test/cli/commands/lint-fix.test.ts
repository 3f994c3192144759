/** `sutra lint --fix` adds each missing `=`, and changes nothing else. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { sutra } from '../../support/command.ts';

/** Each `▮` is a missing `=`. The name `rate` is one of the flow's only once the formula before it is an expression. */
const FLOW = `# größer 😀
inputs: { net: number, tax: number }
steps:
  - set: { mark: 😀, a: ▮net, b: "▮net * rate", c: '▮"EUR"', d: "▮\\"EUR\\"", e: ▮rate }
  - set:
      day: "2027-10-15" # stays text
      state: paid
      total: |
        ▮if net > 1
        then net + tax else 0
`;

const SAVED = {
  'plain.yaml': (text) => Buffer.from(text),
  'windows.yaml': (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`),
  'unicode.yaml': (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
};

test('a package is fixed in the encodings and with the line ends of its files', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'sutra-fix-'));
  t.after(() => rm(folder, { recursive: true, force: true }));
  await mkdir(join(folder, 'flows'));
  await writeFile(join(folder, 'package.yaml'), "labels: { tenant: acme, module: m, version: '1' }\n");
  for (const [name, save] of Object.entries(SAVED))
    await writeFile(join(folder, 'flows', name), save(FLOW.replaceAll('▮', '')));

  const refused = await sutra(['lint', folder]);
  assert.equal(refused.code, 1);
  assert.match(refused.stdout, /EQUALS_MISSING/);

  const fixed = await sutra(['lint', '--fix', folder, join(folder, 'flows/plain.yaml')]);
  assert.doesNotMatch(fixed.stdout, /EQUALS_MISSING/);
  assert.equal(fixed.stderr.match(/added = in .*=/g).length, 18);
  for (const [name, save] of Object.entries(SAVED))
    assert.deepEqual(await readFile(join(folder, 'flows', name)), save(FLOW.replaceAll('▮', '=')), name);
});
