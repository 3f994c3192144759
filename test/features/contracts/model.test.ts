/** Random sequences of everything that can happen to one task, with each answer predicted by a small model. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { testDatabases } from '../../support/database.ts';
import { created, digestOf } from '../../support/releases.ts';
import { OUTPUT_SCHEMA, stages } from './stage.ts';

const RETRIES = 2;
const CONTRACTS = [
  { effect: 'once' },
  { effect: 'once', 'on-terminal': 'suspend' },
  { effect: 'idempotent' },
  { effect: 'idempotent', 'lost-lock': 'spends', 'on-terminal': 'suspend' },
];

const REPORTS = {
  result: ['complete', { result: { id: 'one' } }],
  other: ['complete', { result: { id: 'two' } }],
  secret: ['complete', { result: { pan: '4' } }],
  failed: ['failure', { errorMessage: 'no', outcome: 'failed' }],
  unknown: ['failure', { errorMessage: 'no', outcome: 'unknown' }],
};

class Model {
  /** open, terminal, done, withdrawn or blocked. */
  task = 'open';
  isBlocked = false;
  /** A result for the guarded call has come after its instance was abandoned, which raises an incident. */
  hasLateResult = false;
  retries = RETRIES;
  locks = [];
  /** The live lock, which a withdrawal leaves here. */
  holder = null;
  attempts = [];

  constructor(contract) {
    this.contract = contract;
  }

  claim() {
    if (this.task !== 'open' || this.holder !== null) return 0;
    this.holder = { receipt: null };
    this.locks.push(this.holder);
    return 1;
  }

  /** Why a call that needs the lock is refused; null: it is not. */
  refusal(lock) {
    const byState = { done: 'NOT_FOUND', withdrawn: 'WITHDRAWN', blocked: 'BLOCKED', terminal: 'TERMINAL' };
    return (
      byState[this.task] ?? (this.holder === null ? 'LOCK_LOST' : this.holder === lock ? null : 'LOCK_HELD')
    );
  }

  unlock(lock) {
    const refusal = this.refusal(lock);
    if (refusal === null) this.holder = null;
    return refusal ?? 'ok';
  }

  report(lock, kind) {
    const late = [
      'ignored',
      'WITHDRAWN',
      'COMPLETION_CONFLICT',
      ...(lock.receipt === null ? ['rejected'] : []),
    ];
    const answer = this.#report(lock, kind);
    this.hasLateResult ||=
      this.task === 'withdrawn' && REPORTS[kind][0] === 'complete' && late.includes(answer);
    return answer;
  }

  #report(lock, kind) {
    const { receipt } = lock;
    if (receipt?.status === 'rejected') return 'rejected';
    if (this.isBlocked) return receipt === null ? 'BLOCKED' : `${receipt.status} unavailable`;
    if (receipt !== null) return receipt.kind === kind ? receipt.status : 'COMPLETION_CONFLICT';
    const isLate = this.task === 'withdrawn' && this.holder === lock;
    if (!isLate && this.refusal(lock) !== null) return this.refusal(lock);
    const isFailure = REPORTS[kind][0] === 'failure';
    const status = kind === 'secret' ? 'rejected' : isLate ? 'ignored' : isFailure ? 'failed' : 'completed';
    lock.receipt = { kind, status };
    this.#end(status);
    if (isLate) return status;
    if (status === 'completed') this.task = 'done';
    else this.#spend(status === 'rejected' || (kind === 'unknown' && this.contract.effect === 'once'));
    return status;
  }

  /** Whether there was a lock to lose. */
  lose() {
    if (this.task !== 'open' || this.holder === null) return false;
    this.#end('lost');
    if (this.contract.effect === 'once' || 'lost-lock' in this.contract)
      this.#spend(this.contract.effect === 'once');
    return true;
  }

  #end(status) {
    this.holder = null;
    this.attempts.push(status);
  }

  #spend(isFinal) {
    this.retries -= 1;
    if (isFinal || this.retries === 0) this.task = 'terminal';
  }

  repair(task) {
    if (this.task !== 'terminal') return this.task === 'open' ? 'NOT_TERMINAL' : this.refusal(null);
    this.task = task;
    this.retries = RETRIES;
    return 'ok';
  }

  cancel() {
    if (this.task === 'done' || this.task === 'withdrawn') return 'INSTANCE_ENDED';
    this.task = 'withdrawn';
    return 'ok';
  }

  block() {
    this.isBlocked = true;
    this.holder = null;
    if (this.task === 'open' || this.task === 'terminal') this.task = 'blocked';
  }

  get status() {
    if (this.task === 'terminal' && 'on-terminal' in this.contract) return 'CORE.SUSPENDED';
    return { done: 'completed', withdrawn: 'terminated', blocked: 'CORE.BLOCKED' }[this.task] ?? 'running';
  }
}

function said({ status, body: { code, receipt } }) {
  if (status !== 200) return code.split('.').at(-1);
  return receipt === undefined ? 'ok' : `${receipt.status}${receipt.unavailable ? ' unavailable' : ''}`;
}

/** Runs the steps on a package of their own. Answers what the engine said. */
async function run(deploy, contract, steps) {
  const stage = await deploy({ a: { ...contract, retries: RETRIES, 'retry-timeout': 'PT0S' } }, undefined, {
    out: OUTPUT_SCHEMA,
  });
  const { engine, module } = stage;
  const channels = [stage.channel('a')];
  const release = await created(
    engine.post('/admin/releases', {
      digest: digestOf(module),
      tenant: 'acme',
      module,
      capabilities: channels,
    }),
  );
  const id = await stage.start();
  const task = (await engine.instance(id)).openTasks[0];
  const model = new Model(contract);
  const answers = [];
  const check = (answer, expected) => {
    answers.push(said(answer));
    assert.equal(said(answer), expected);
  };
  const on = (lock, verb, body) => stage.call(lock.task, verb, { workerId: lock.workerId, ...body });
  const acts = {
    claim: async () => {
      const { id: workerId } = await created(
        engine.post('/sutra/workers', { release: release.id, channels, capacity: 1 }),
      );
      const tasks = await engine.fetchTasks(channels[0], {
        workerId,
        lockDuration: 'PT10M',
        asyncResponseTimeout: 'PT0S',
      });
      assert.equal(tasks.length, model.claim());
      if (tasks.length > 0) Object.assign(model.holder, { workerId, task: tasks[0] });
    },
    renew: async (lock) =>
      check(await on(lock, 'extend-lock', { lockDuration: 'PT10M' }), model.refusal(lock) ?? 'ok'),
    unlock: async (lock) => check(await on(lock, 'unlock'), model.unlock(lock)),
    report: async (lock, kind) =>
      check(
        await on(lock, REPORTS[kind][0], { completionId: 'c', ...REPORTS[kind][1] }),
        model.report(lock, kind),
      ),
    time: async () => {
      const { holder } = model;
      if (model.lose()) await stage.lose(holder.task, { workerId: holder.workerId });
    },
    revoke: async (lock) => {
      check(await engine.post(`/admin/workers/${lock.workerId}/revoke`, {}), 'ok');
      lock.isRevoked = true;
      if (model.holder === lock && model.lose()) await stage.lost(lock.task);
    },
    rearm: async () => check(await stage.admin(task, 'retries', { retries: RETRIES }), model.repair('open')),
    resolve: async () => check(await stage.admin(task, 'resolve', { result: {} }), model.repair('done')),
    cancel: async () =>
      check(await engine.post(`/sutra/instances/${id}/cancel`, { abandon: true }), model.cancel()),
    block: async () => {
      check(await engine.post(`/admin/instances/${id}/block`, { reason: 'test' }), 'ok');
      model.block();
    },
  };
  for (const [name, age, kind] of [['claim', 0], ...steps]) {
    const locks = model.locks.filter(({ isRevoked }) => !isRevoked);
    const lock = locks.at(-1 - age) ?? locks.at(-1);
    if (lock !== undefined || acts[name].length === 0) await acts[name](lock, kind);
  }
  const attempts = (await stage.attempts(id)).map(({ status }) => status);
  assert.deepEqual([await stage.status(id), attempts], [model.status, model.attempts]);
  assert.equal(
    (await stage.incidents(id)).length > 0,
    model.task === 'terminal' || model.task === 'blocked' || model.hasLateResult,
  );
  return [...answers, ...attempts];
}

const WEIGHTS = {
  claim: 14,
  report: 16,
  renew: 3,
  unlock: 3,
  time: 4,
  revoke: 2,
  rearm: 9,
  resolve: 1,
  cancel: 2,
  block: 3,
};
const step = fc.tuple(
  fc.constantFrom(...Object.entries(WEIGHTS).flatMap(([name, weight]) => Array(weight).fill(name))),
  fc.constantFrom(0, 0, 0, 1, 2),
  fc.constantFrom('result', 'other', 'secret', 'failed', 'failed', 'failed', 'unknown', 'unknown'),
);
const sequence = fc.tuple(fc.constantFrom(...CONTRACTS), fc.array(step, { minLength: 16, maxLength: 16 }));

for (const target of testDatabases()) {
  describe(`a task under a contract on ${target.name}`, () => {
    const deploy = stages(target);

    it('answers every call of a random sequence as the model does', async () => {
      // Side by side, because each lost lock waits for the engine's next look, and so that turns share commits.
      const sequences = fc.sample(fc.noBias(sequence), { seed: 29, numRuns: 32 });
      const runs = await Promise.allSettled(
        sequences.map(([contract, steps]) => run(deploy, contract, steps)),
      );
      const failed = runs.findIndex(({ status }) => status === 'rejected');
      if (failed >= 0) throw new Error(JSON.stringify(sequences[failed]), { cause: runs[failed].reason });
      const seen = new Set(runs.flatMap(({ value }) => value));
      const expected =
        'completed failed ignored rejected lost COMPLETION_CONFLICT LOCK_HELD LOCK_LOST TERMINAL WITHDRAWN BLOCKED';
      assert.deepEqual(
        [...expected.split(' '), 'failed unavailable'].filter((answer) => !seen.has(answer)),
        [],
      );
    });
  });
}
