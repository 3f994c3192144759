/** An error that seems to decide how a task ends, but does not, gets one warning. The task ends as it always has. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { BpmnError, NonRetryableError, RetryableError, Worker } from '../../worker/index.ts';
import { Stage } from '../features/contracts/stage.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { eventually } from '../support/eventually.ts';

const plain = new Error('PRIVATE');
const group = (inner) => new AggregateError([plain, inner]);
const final = new NonRetryableError('PRIVATE');

const declined = () => new BpmnError('DECLINED');

// A process writes each warning once, so the cases without one come first.
const CASES = [
  ['an error that classify passes on', plain, (error) => error, null],
  ['an error that classify does not know', plain, () => false, null],
  ['a group that classify knows', group(final), () => new RetryableError('again'), null],
  ['the cause of a RetryableError', new RetryableError('again', { cause: final }), undefined, null],
  ['a RetryableError without options in a group', group(new RetryableError('again')), undefined, null],
  ["a classifier's plain object", plain, () => ({ retryable: false }), /return a new NonRetryableError/],
  ['an async classifier', plain, () => Promise.resolve(final), /must not be async/],
  ['a NonRetryableError in a group', group(final), undefined, /throw the NonRetryableError itself/],
  [
    'a delay in a cause',
    new Error('outer', { cause: new RetryableError('later', { retryAfter: 60 }) }),
    undefined,
    /throw the RetryableError itself/,
  ],
  [
    'an error with retryable: false',
    Object.assign(new Error('own'), { retryable: false }),
    undefined,
    /calls itself not retryable/,
  ],
];

for (const target of anyDatabase()) {
  describe(`errors that decide nothing, on ${target.name}`, () => {
    let engine;
    before(async () => {
      const registered = { grouped: () => Promise.reject(group(new BpmnError('DECLINED'))), declined };
      const env = { SUTRA_EXTERNAL_TASK_RETRY_TIMEOUT: 'PT0S' };
      engine = await TestEngine.start({ database: await target.open(), env, registered });
    });
    after(() => engine.stop());

    async function linesUntilEnd(t, handler, classify?) {
      const stage = await Stage.deploy(engine, { a: null });
      const lines = [];
      const channels = { [stage.channel('a')]: handler };
      const worker = new Worker({
        logFailures: false,
        baseUrl: engine.url,
        channels,
        classify,
        log: (line) => lines.push(line),
      });
      t.after(() => worker.stop());
      await worker.start();
      await engine.ended(await stage.start());
      assert.doesNotMatch(lines.join(), /PRIVATE/);
      return lines;
    }

    for (const [name, error, classify, warning] of CASES) {
      it(`retries ${warning ? 'with one warning' : 'without a warning'} after ${name}`, async (t) => {
        const lines = await linesUntilEnd(
          t,
          ({ attempts }) => (attempts < 3 ? Promise.reject(error as Error) : {}),
          classify,
        );
        assert.equal(lines.length, warning ? 1 : 0, lines.join());
        if (warning) assert.match(lines[0], warning);
      });
    }

    it('takes an error that is returned for one that is thrown', async (t) => {
      const seen = [];
      const handler = ({ attempts }) => (seen.push(attempts) < 2 ? plain : {});
      assert.deepEqual([await linesUntilEnd(t, handler), seen], [[], [1, 2]]);
      const steps = [
        {
          try: [{ call: 'registered:declined' }],
          'on-error': { code: 'DECLINED', steps: [{ set: { isCaught: true } }] },
        },
      ];
      const id = await (await Stage.deploy(engine, {}, steps)).start();
      assert.equal((await engine.ended(id)).variables.isCaught, true);
    });

    it("warns in the engine's log for a registered function", async () => {
      await (await Stage.deploy(engine, {}, [{ call: 'registered:grouped' }])).start();
      const line = await eventually(() =>
        engine.log.lines.find((each) => each.includes('registered-error-ignored')),
      );
      assert.match(line, /throw the BpmnError itself/);
    });
  });
}
