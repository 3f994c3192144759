/** The small models that `docs/reference/packages.md` shows compile as they stand. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { compileText, processWith } from './marked-file.ts';

const page = readFileSync(new URL('../../../../docs/reference/packages.md', import.meta.url), 'utf8');

/** Blocks of XML that are not whole files, each with the heading above it. */
const snippets = page
  .split('\n## ')
  .slice(1)
  .flatMap((section) => {
    const heading = section.slice(0, section.indexOf('\n'));
    const blocks = [...section.matchAll(/```xml\n([\s\S]*?)```/g)].map(([, text = '']) => text);
    return blocks.filter((text) => !text.startsWith('<?xml')).map((text) => [heading, text] as const);
  });

/** A whole file around a block. */
function fileWith(text: string): string {
  const roots = /<dataStore [^>]*\/>/.exec(text)?.[0] ?? '';
  return processWith(`<task id="n"/>${text.replace(roots, '')}`, roots);
}

describe('the models in docs/reference/packages.md', () => {
  test('are of every subject that has its own section', () => {
    assert.deepEqual([...new Set(snippets.map(([heading]) => heading))], ['Data', 'Calling processes']);
  });

  for (const [index, [heading, text]] of snippets.entries()) {
    test(`compile: ${heading}, number ${index + 1}`, () => {
      const { processes, findings } = compileText(fileWith(text));
      const faults = findings.filter(({ code }) => code !== 'SUTRA.BPMN.NODE_UNREACHABLE');
      assert.deepEqual(faults, []);
      assert.equal(processes.length, 1);
    });
  }
});
