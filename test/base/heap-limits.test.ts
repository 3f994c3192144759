/** The limits follow the old generation, whatever young generation a version of Node adds to it. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { usableHeapBytes } from '../../base/heap-limits.ts';

const MIB = 2 ** 20;

for (const [title, limit, options, usable] of [
  ['Node 20', 208, '--max-old-space-size=160', 208],
  ['Node 24', 352, '--max-old-space-size=160', 208],
  ['a small young generation', 172, '--max-old-space-size=160', 172],
  ['an option that is given twice', 704, '--max-old-space-size=160 --max_old_space_size=512', 560],
  ['a percentage', 592, '--max-old-space-size=160 --max-old-space-size-percentage=10', 448],
  ['only a young generation', 1_384, '--max-semi-space-size=128', 1_048],
  ['no option', 4_288, '', 4_288],
]) {
  it(`the usable heap with ${title}`, () => {
    assert.equal(usableHeapBytes(limit * MIB, options, 4_000 * MIB) / MIB, usable);
  });
}
