/** Random histories of one task, on two replicas, against a model of the rules. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { replicas } from '../../channels/pull/streams/scene.ts';
import { Stage } from '../../features/contracts/stage.ts';
import { anyDatabase } from '../../support/database.ts';
import { shown } from './doors.ts';

const RETRIES = 2;
const TERMS = {
  plain: {},
  free: { effect: 'idempotent' },
  spends: { 'lost-lock': 'spends' },
  once: { effect: 'once' },
};
const REPORTS = {
  result: ['complete', { result: 1, completionId: 'c' }],
  otherResult: ['complete', { result: 2, completionId: 'c' }],
  failure: ['failure', { errorMessage: 'no' }],
  codedFailure: ['failure', { errorMessage: 'no', code: 'BUSY', outcome: 'failed' }],
};
const CALLS = { ...REPORTS, unlock: ['unlock', {}], heartbeat: ['progress', { progress: 1 }] };
const REASONS = { open: 'lost', locked: 'lost', terminal: 'exhausted', done: 'done', withdrawn: 'cancelled' };
const CODES = {
  ...{ open: 'LOCK_LOST', locked: 'LOCK_HELD', terminal: 'TERMINAL' },
  ...{ done: 'NOT_FOUND', withdrawn: 'WITHDRAWN' },
};

class Model {
  state = 'open';
  retries = RETRIES;
  /** Each has the report that ended it, if one did. */
  locks = [];
  hasLateSuccess = false;

  constructor(terms) {
    this.terms = terms;
  }

  get isGone() {
    return this.state === 'done' || this.state === 'withdrawn';
  }

  /** A guarded call that succeeds after its instance was abandoned raises an incident too. */
  get needsPerson() {
    return this.state === 'terminal' || (this.hasLateSuccess && 'effect' in TERMS[this.terms]);
  }

  call(lock, name) {
    if (this.state === 'withdrawn' && CALLS[name][0] === 'complete') this.hasLateSuccess = true;
    const repeated = name in REPORTS ? this.#repeated(lock, name) : null;
    if (repeated !== null) return repeated;
    if (this.state !== 'locked' || lock !== this.locks.at(-1)) return this.#refusal(CODES[this.state]);
    if (name in REPORTS) lock.receipt = name;
    if (name === 'unlock') this.state = 'open';
    else if (name.endsWith('ailure')) this.#spend(this.terms === 'once' && name === 'failure');
    else if (name !== 'heartbeat') this.state = 'done';
    return 'ok';
  }

  expire() {
    if (this.terms === 'spends' || this.terms === 'once') this.#spend(this.terms === 'once');
    else this.state = 'open';
  }

  cancel() {
    if (this.state === 'locked') this.locks.at(-1).isRevoked = true;
    if (!this.isGone) this.state = 'withdrawn';
  }

  #repeated(lock, name) {
    if (lock.isRevoked) lock.receipt ??= name;
    if (lock.receipt === undefined) return null;
    return lock.receipt === name ? 'ok' : this.#refusal('COMPLETION_CONFLICT');
  }

  #spend(isUnknown) {
    this.retries = isUnknown ? 0 : this.retries - 1;
    this.state = this.retries === 0 ? 'terminal' : 'open';
  }

  #refusal(code) {
    return `${code} ${REASONS[this.state]}`;
  }
}

const anyStep = fc.record({
  name: fc.constantFrom(
    ...Object.keys(CALLS),
    'failure',
    'take',
    'take',
    'take',
    'expire',
    'rearm',
    'cancel',
  ),
  /** How many locks before the latest. */
  age: fc.constantFrom(0, 0, 0, 1, 2),
  isOther: fc.boolean(),
});

async function take(stage, model, workerId) {
  const asked = {
    workerId,
    lockDuration: 'PT5M',
    asyncResponseTimeout: model.state === 'open' ? 'PT20S' : 'PT0S',
  };
  const [task] = await stage.engine.fetchTasks(stage.channel('a'), asked);
  assert.equal(task?.retries, model.state === 'open' ? model.retries : undefined);
  if (task === undefined) return;
  model.state = 'locked';
  assert.equal(task.attempts, model.locks.push({ task, workerId }));
}

async function play(stage, model, { name, age }, id) {
  const { task, workerId } = model.locks.at(-1);
  if (name in CALLS) {
    const lock = model.locks.at(-1 - age) ?? model.locks[0];
    const [verb, fields] = CALLS[name];
    const { body } = await stage.call(lock.task, verb, { ...fields, workerId: lock.workerId });
    assert.equal(shown(body), model.call(lock, name));
  } else if (name === 'expire' && model.state === 'locked') {
    await stage.lose(task, { workerId });
    model.expire();
  } else if (name === 'rearm') {
    const { status } = await stage.admin(task, 'retries', { retries: RETRIES });
    assert.equal(status === 200, model.state === 'terminal');
    if (status === 200) [model.state, model.retries] = ['open', RETRIES];
  } else if (name === 'cancel') {
    await stage.engine.post(`/sutra/instances/${id}/cancel`, { abandon: true });
    model.cancel();
  }
}

for (const target of anyDatabase()) {
  describe(`random histories of a task on ${target.name}`, { concurrency: 4 }, () => {
    const scene = replicas(target, { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.2S' });
    for (const [terms, keys] of Object.entries(TERMS)) {
      it(`follow the model, with terms that are ${terms}`, async () => {
        const here = await Stage.deploy(scene.a, {
          a: { retries: RETRIES, 'retry-timeout': 'PT0S', ...keys },
        });
        const stages = [here, new Stage(scene.b, here.module)];
        const property = fc.asyncProperty(
          fc.array(anyStep, { minLength: 6, maxLength: 14 }),
          async (steps) => {
            const [id, model] = [await here.start(), new Model(terms)];
            try {
              await take(here, model, 'one');
              for (const step of steps) {
                const stage = stages[Number(step.isOther)];
                if (step.name === 'take') await take(stage, model, step.age === 0 ? 'one' : 'two');
                else await play(stage, model, step, id);
              }
              assert.equal((await here.incidents(id)).length, model.needsPerson ? 1 : 0);
              assert.equal((await here.status(id)) === 'completed', model.state === 'done');
            } finally {
              await scene.a.post(`/sutra/instances/${id}/cancel`, { abandon: true });
            }
          },
        );
        await fc.assert(property, { numRuns: 25 });
      });
    }
  });
}
