/**
 * A sample of each release's own black-box tests runs against today's engine and SDK. The checks of the surface cannot see
 * that a call with the same signature now does something else.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { recordEvidence } from '../../support/evidence.ts';
import { runFiles } from '../../support/run-files.ts';
import { hasReleases, triedReleases } from '../release/release-build.ts';
import { ACCEPTED_DIFFERENCES, SAMPLES } from './behaviour-samples.ts';
import { linkWithToday } from './release-tests.ts';

if (hasReleases)
  for (const release of triedReleases)
    it(`today's build passes the tests of release ${release.version}`, async (t) => {
      assert.ok(SAMPLES[release.version], 'behaviour-samples.ts names tests of every release');
      const dir = mkdtempSync(join(tmpdir(), 'sutra-release-tests-'));
      t.after(() => rmSync(dir, { recursive: true }));
      const { passedCount, failures } = await runFiles(
        await linkWithToday(release, SAMPLES[release.version], dir),
        {
          env: process.env,
          testTimeoutMs: 180_000,
          idleTimeoutMs: 90_000,
          signal: t.signal,
          onFailure: () => {},
        },
      );
      recordEvidence('release');

      const accepted = ACCEPTED_DIFFERENCES.filter(({ version }) => version === release.version);
      const explains = ({ test, error }, failure) => failure.test === test && error.test(failure.reason);
      const breaks = failures
        .filter((failure) => !accepted.some((difference) => explains(difference, failure)))
        .map(({ file, test, reason }) => `${file.replaceAll(dir, 'test')}: ${test}\n${reason}`);
      assert.ok(breaks.length === 0, breaks.join('\n\n'));
      const outdated = accepted.filter((difference) => !failures.some((each) => explains(difference, each)));
      assert.deepEqual(outdated, [], 'an accepted difference that no longer occurs must leave the list');
      assert.ok(passedCount >= SAMPLES[release.version].length);
    });
