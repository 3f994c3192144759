/** The last release is the oracle of promise 1: generated stories and flows run on today's build as they do on that release. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { recordEvidence } from '../../support/evidence.ts';
import { isFullRun } from '../../support/full-run.ts';
import { hasReleases, releases } from '../release-build.ts';
import { TODAY } from './build-run.ts';
import { Comparison } from './compare.ts';
import { storySubject } from './subjects.ts';

const seed = process.env['SUTRA_TEST_SEED'] ?? '1';
const COUNTS = isFullRun ? { story: 40, flow: 20 } : { story: 3, flow: 2 };

const release = (wanted) => releases.find(({ version }) => version === wanted);
const step = (id, ...blocks) => ({ id, kind: id.replace(/\d+$/, ''), blocks });

if (hasReleases) {
  describe('the comparison of two builds', { timeout: 1_800_000 }, () => {
    for (const [kind, count] of Object.entries(COUNTS)) {
      it(`finds that each ${kind} has the calls, replies, incidents and end that it has on the last release`, async () => {
        const comparison = new Comparison(releases.at(-1), TODAY);
        for await (const report of comparison.search(kind, { seed, count })) assert.fail(report);
        const { counts } = comparison;
        assert.ok(counts.same >= count / 2 && counts.calls > 0, JSON.stringify(counts));
        recordEvidence('release');
      });
    }

    it('finds the reply that 0.5.0 lost, and that today’s build gives as 0.4.0 did', async () => {
      const race = step('race1', [step('ask2', [step('call3')])], [step('signal4'), step('tell5')]);
      const plan = { notation: 'flow', edition: 4, steps: [race], jobs: [] };
      const subject = await storySubject(plan, ['send ask2', 'signal signal4']);

      const broken = new Comparison(release('0.4.0'), release('0.5.0'));
      const lost = await broken.firstDifference(subject);
      assert.deepEqual(
        [lost.older.replies[1], lost.newer.replies[1], broken.reasonFor(lost)],
        [{ channel: 'ask2', reply: { from: 'tell5' } }, { channel: 'ask2', status: 'completed' }, undefined],
      );

      const mended = new Comparison(release('0.5.0'), TODAY);
      const found = await mended.firstDifference(subject);
      assert.deepEqual(found.newer.replies, lost.older.replies);
      assert.match(mended.reasonFor(found), /loses a race/);
    });

    it('finds and accepts the incident that a stuck undo step keeps after a deadline', async () => {
      const body = [{ ...step('call1'), undoes: true }, step('throw2')];
      const saga = { ...step('guard3', body, []), event: 'error', undoes: true };
      const plan = {
        notation: 'flow',
        edition: 4,
        steps: [{ ...step('guard4', [saga], []), event: 'timer' }],
        jobs: [],
      };
      const failure = ['fetch undo-call1', 'fail undo-call1', 'pass 11'];
      const events = ['fetch call1', 'complete call1', ...failure, ...failure, ...failure, 'pass 330'];
      const comparison = new Comparison(release('0.5.0'), TODAY);
      const difference = await comparison.firstDifference(await storySubject(plan, events));
      assert.match(comparison.reasonFor(difference), /undo step that is interrupted/);
    });
  });
}
