/** Both Camunda APIs refuse a value outside the task service's limits under their own field name, before the service is asked. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startTestServer, testSettings, type TestServer } from '../../fixture.ts';

const TASK = '/engine-rest/external-task/018f0000-0000-7000-8000-000000000001';
const ACTIVATION = '/v2/jobs/activation';
const activation = { type: 'score', timeout: 1_000, maxJobsToActivate: 1 };
const JOB = '/v2/jobs/1234567890123456789012345678901234567';

describe('a Camunda request outside the limits of tasks', () => {
  let server: TestServer;
  before(async () => {
    server = await startTestServer({
      settings: { ...testSettings, compat: { camunda7: true, camunda8: true } },
    });
  });
  after(() => server.stop());

  for (const [method, path, body, message] of [
    ['POST', `${TASK}/lock`, { workerId: 'w' }, /^lockDuration is required/],
    ['POST', `${TASK}/lock`, { lockDuration: 1 }, /^workerId is required/],
    ['POST', `${TASK}/lock`, { workerId: 'w', lockToken: 'x' }, /lockToken.* is not supported/],
    [
      'POST',
      `${TASK}/lock`,
      { workerId: 'w', lockDuration: 3_600_001 },
      /^lockDuration .*3600000.*max-lock-duration/,
    ],
    [
      'POST',
      `${TASK}/extendLock`,
      { workerId: 'w', newDuration: 3_600_001 },
      /^newDuration .*max-lock-duration/,
    ],
    ['PUT', `${TASK}/retries`, { retries: 1_001 }, /^retries .*1000.*max-retries/],
    ['PUT', `${TASK}/retries`, { retries: -1 }, /^retries is -1; the least is 0/],
    ['PUT', `${TASK}/retries`, { retries: 'one' }, /^retries must be a whole number/],
    ['PUT', `${TASK}/priority`, { priority: 1.5 }, /^priority must be a whole number/],
    ['PUT', `${TASK}/priority`, { priority: 2 ** 31 }, /^priority .*2147483647/],
    ['POST', ACTIVATION, { ...activation, worker: 'w'.repeat(256) }, /^worker has 256 characters/],
    ['POST', ACTIVATION, { ...activation, type: 't'.repeat(256) }, /^type has 256 characters/],
    ['POST', ACTIVATION, { ...activation, maxJobsToActivate: 101 }, /^maxJobsToActivate 101 .*max-tasks/],
    ['POST', ACTIVATION, { ...activation, requestTimeout: 30_001 }, /^requestTimeout .*PT30S/],
    ['PATCH', JOB, { changeset: {} }, /^changeset must have at least one/],
    ['PATCH', JOB, { changeset: { timeout: 7_200_000 } }, /^timeout PT2H .*PT1H/],
    ['PATCH', JOB, { changeset: { priority: 2 ** 31 } }, /^priority 2147483648 exceeds 2147483647/],
    ['POST', `${JOB}/completion`, { jobLeaseToken: ' ' }, /^jobLeaseToken must not be blank/],
  ] as const) {
    it(`is refused with ${message.source}`, async () => {
      const headers = { 'content-type': 'application/json' };
      const answer = await fetch(`${server.url}${path}`, { method, headers, body: JSON.stringify(body) });
      const problem = (await answer.json()) as { message?: string; detail?: string };
      assert.equal(answer.status, 400);
      assert.match(problem.message ?? problem.detail ?? '', message);
    });
  }
});
