import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { ceilingKeys, formatCeiling } from '../../../config/ceilings.ts';
import { settingRows } from '../../../config/schema.ts';
import { TASK_KEYS } from '../../../definitions/notations/channels/task-policy.ts';
import { RetryableError } from '../../../worker/index.ts';
import { WEAVE } from '../../server/api/weave/project.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { startSecured } from '../../support/principals.ts';
import { CEILINGS, NOT_ASKED_FOR, UNBOUNDED_TASK_KEYS } from './table.ts';
import { Asker } from './ways.ts';

const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true', ...WEAVE };
// No task of an earlier row runs again, and writes to the log, during a later one.
env.SUTRA_EXTERNAL_TASK_RETRY_TIMEOUT = 'PT1H';
for (const [key, { ceiling }] of Object.entries(CEILINGS))
  env[key.toUpperCase().replaceAll(/[.-]/g, '_')] = formatCeiling(key, ceiling);
const registered = { fail: ({ options }) => Promise.reject(new RetryableError('no', options)) };

it('has a row for every ceiling, and for every key of a task', () => {
  const limits = Object.keys(settingRows).filter((key) => key.includes('.max-') || ceilingKeys.includes(key));
  const listed = [...Object.keys(CEILINGS), ...NOT_ASKED_FOR.map((name) => `sutra.${name}`)];
  assert.deepEqual(listed.toSorted(), limits.toSorted());
  const ways = Object.values(CEILINGS).flatMap(({ refused }) => Object.keys(refused));
  assert.deepEqual(
    TASK_KEYS.filter((key) => !ways.includes(`a channel's ${key}`)).toSorted(),
    UNBOUNDED_TASK_KEYS,
  );
});

async function assertOutcome(engine, key, ask, amount, expected) {
  const { mark = key } = CEILINGS[key];
  const [asker, loggedCount] = [new Asker(engine), engine.log.lines.length];
  const { status, body } = await ask(asker, amount);
  const answer = `${status} ${JSON.stringify(body)}`;
  assert.equal(status >= 400, expected === 'refused', answer);
  if (expected === 'refused') return assert.ok(status < 500 && answer.includes(mark), answer);
  const told = answer + engine.log.lines.slice(loggedCount).join('\n');
  assert.equal(told.includes(key), expected !== 'silent', told);
}

for (const target of postgresqlOnly()) {
  describe(`every ceiling against every way of asking, on ${target.name}`, () => {
    let engine;
    before(async () => {
      engine = await startSecured({ database: await target.open(), env, registered });
    });
    after(() => engine.stop());

    for (const [key, row] of Object.entries(CEILINGS)) {
      for (const outcome of ['refused', 'lowered']) {
        for (const [way, ask] of Object.entries(row[outcome] ?? {})) {
          it(`${way} may reach ${key}, and over it is ${outcome}`, async () => {
            await assertOutcome(engine, key, ask, row.ceiling, 'silent');
            await assertOutcome(engine, key, ask, row.ceiling * 2, outcome);
          });
        }
      }
    }
  });
}
