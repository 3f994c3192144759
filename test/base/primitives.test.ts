/** What stands in for functions of the runtime gives what they give. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { instantText } from '../../base/instant-text.ts';
import { drawRandom } from '../../base/random-bytes.ts';
import { sha256 } from '../../base/sha256.ts';

describe('primitives', () => {
  it('write any instant as the runtime does, also those of one second and those before 1970', () => {
    const near = fc.integer({ min: -3_000, max: 3_000 }).map((ms) => new Date(ms));
    const instants = fc.oneof(near, fc.date({ noInvalidDate: true }));
    fc.assert(
      fc.property(instants, (instant) => instantText(instant) === instant.toISOString()),
      { numRuns: 1_000 },
    );
    assert.throws(() => instantText(new Date(NaN)), RangeError);
  });

  it('hash any text and any bytes as the runtime does', () => {
    const data = fc.oneof(fc.string({ unit: 'binary' }), fc.uint8Array());
    fc.assert(fc.property(data, (one) => sha256(one).equals(createHash('sha256').update(one).digest())));
  });

  it('draw as many bytes as asked, and none twice, over many refills', () => {
    const blocks = new Set<string>();
    for (let draw = 0; draw < 1_000; draw += 1) {
      const bytes = drawRandom(48);
      assert.equal(bytes.length, 48);
      for (const start of [0, 16, 32]) blocks.add(bytes.toString('hex', start, start + 16));
    }
    assert.equal(blocks.size, 3_000);
  });
});
