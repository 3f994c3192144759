import assert from 'node:assert/strict';
import { it } from 'node:test';
import fc from 'fast-check';
import { blockModel } from '../../engine/core/block-models.ts';
import { blocks } from '../../engine/core/random-blocks.ts';
import { playAtRandom, replay } from '../../engine/core/random-play.ts';
import { findImpurities } from '../source-check.ts';
import { readSources } from '../source-files.ts';

it('design rule 1: The core is a pure function', () => {
  assert.deepEqual(findImpurities(readSources()), []);
  // A play freezes the input of each turn, and makes the clock and the random source throw.
  fc.assert(
    fc.property(blocks, fc.infiniteStream(fc.nat(10_000)), (block, picks) => {
      const { stimuli, trace } = playAtRandom(blockModel(block), picks, 50);
      assert.deepEqual(replay(blockModel(block), stimuli, 'all'), trace);
    }),
    { numRuns: 20 },
  );
});
