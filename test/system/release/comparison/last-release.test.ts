/** The last release is the oracle of promise 1: generated stories and flows run on today's build as they do on that release. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { recordEvidence } from '../../../support/evidence.ts';
import { isFullRun } from '../../../support/full-run.ts';
import { QUOTING_STORY } from '../../fuzz/simulation/secrets.ts';
import { TOURS } from '../../fuzz/simulation/tours.ts';
import { hasRelease, hasReleases, releases } from '../release-build.ts';
import { TODAY } from './build-run.ts';
import { Comparison } from './compare.ts';
import { CARD, checkout, SAGAS } from './sagas.ts';
import { storySubject } from './subjects.ts';

const seed = process.env['SUTRA_TEST_SEED'] ?? '1';
const COUNTS = isFullRun ? { story: 40, flow: 20 } : { story: 3, flow: 2 };

const release = (wanted) => releases.find(({ version }) => version === wanted);
const step = (id, ...blocks) => ({ id, kind: id.replace(/\d+$/, ''), blocks });

if (hasReleases) {
  describe('the comparison of two builds', { timeout: 1_800_000 }, () => {
    for (const [kind, count] of Object.entries(COUNTS)) {
      it(`finds that each ${kind} runs and looks as it does on the last release`, async (test) => {
        const comparison = new Comparison(releases.at(-1), TODAY);
        // The whole sample can take longer than the runner allows one test.
        for (let from = 0; from < count; from += 1) {
          await test.test(`${kind} ${from}`, async () => {
            for await (const report of comparison.search(kind, { seed, from, count: 1 })) assert.fail(report);
          });
        }
        const { counts } = comparison;
        assert.ok(counts.same >= count / 2 && counts.calls > 0, JSON.stringify(counts));
        recordEvidence('release');
      });
    }

    for (const [name, subject] of Object.entries(SAGAS)) {
      it(`finds no difference when ${name}`, async () => {
        const comparison = new Comparison(releases.at(-1), TODAY);
        assert.ifError(await comparison.judge(subject));
        // Each saga replies in its last step.
        assert.deepEqual([comparison.counts.same, comparison.counts.replies], [1, 1]);
      });
    }

    for (const [name, { plan, events }] of Object.entries(TOURS).slice(0, isFullRun ? undefined : 2)) {
      it(`finds only accepted differences when ${name}`, async () => {
        const comparison = new Comparison(releases.at(-1), TODAY);
        const edition = Math.min(plan.edition, releases.at(-1).edition);
        assert.ifError(await comparison.judge(await storySubject({ ...plan, edition }, events)));
        assert.ok(comparison.counts.calls > 0);
      });
    }

    if (!hasRelease('0.6.0')) return;

    it('finds the short secret that 0.7.0 showed, although an accepted difference comes first', async () => {
      const comparison = new Comparison(release('0.6.0'), release('0.7.0'));
      assert.match(
        await comparison.judge(checkout(2027, ` for G-${CARD.pin}`)),
        /0\.7\.0 shows more of a secret than 0\.6\.0:\n[^]*lastError \(qzxw\) of 0\.7\.0: .*G-qzxw/,
      );
    });

    it('finds such a secret in a story too, and none on today’s build', async () => {
      const subject = await storySubject(QUOTING_STORY.plan, QUOTING_STORY.events);
      const leakOf = async (build) =>
        (await new Comparison(release('0.6.0'), build).firstDifference(subject))?.isLeak;
      assert.deepEqual([await leakOf(release('0.7.0')), await leakOf(TODAY)], [true, undefined]);
    });

    if (!hasRelease('0.4.0')) return;

    it('finds the order that 0.6.0 hid because a card had the same year', async () => {
      const comparison = new Comparison(release('0.5.0'), release('0.6.0'), ['ends', 'userTasks']);
      assert.match(
        await comparison.judge(checkout(2027)),
        /order\.id of 0\.5\.0: "ORD-2027-0042"\n.*order\.id of 0\.6\.0: \{"withheld":"card"\}/,
      );
    });

    it('finds and accepts that today’s build shows this order again', async () => {
      const comparison = new Comparison(release('0.6.0'), TODAY);
      assert.match(
        comparison.reasonFor(await comparison.firstDifference(checkout(2027))),
        /year of a sensitive card/,
      );
    });

    it('finds and accepts the undo step of a call that fails after its answer', async () => {
      const call = { ...step('call1'), undoes: true, check: 'throws' };
      const steps = [{ ...step('guard2', [call], []), event: 'timer', undoes: true }];
      const plan = { notation: 'flow', edition: 5, isStrict: true, steps, jobs: [] };
      const subject = await storySubject(plan, ['fetch call1', 'omit call1', 'pass 330']);
      const comparison = new Comparison(release('0.6.0'), TODAY);
      assert.match(comparison.reasonFor(await comparison.firstDifference(subject)), /keeps its answer/);
    });

    it('finds the reply that 0.5.0 lost, and that today’s build gives as 0.4.0 did', async () => {
      const race = step('race1', [step('ask2', [step('call3')])], [step('signal4'), step('tell5')]);
      const plan = { notation: 'flow', edition: 4, steps: [race], jobs: [] };
      const subject = await storySubject(plan, ['send ask2', 'signal signal4']);

      const broken = new Comparison(release('0.4.0'), release('0.5.0'), ['replies']);
      const lost = await broken.firstDifference(subject);
      assert.deepEqual(
        [lost.older.replies[1], lost.newer.replies[1], broken.reasonFor(lost)],
        [{ channel: 'ask2', reply: { from: 'tell5' } }, { channel: 'ask2', status: 'completed' }, undefined],
      );

      const mended = new Comparison(release('0.4.0'), TODAY, ['replies']);
      assert.equal(await mended.firstDifference(subject), null);
      assert.equal(mended.counts.replies, 1);
    });
  });
}
