/**
 * Programs that follow the advice of the guide, and count their effects. An operator stands by, who answers each
 * incident by looking into the bank's books. So a program passes only if its effects are right, or a person was told.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { RetryableError, Worker } from '../../../worker/index.ts';
import { eventually } from '../../support/eventually.ts';
import { Saga } from './saga.ts';

const CHARGE = { id: 'charge', try: [{ call: '$pay' }], compensate: [{ call: '$undo' }] };
const MAIL = { call: '$beside' };
const UNDO_ALL = { steps: [{ compensate: 'all' }] };

/** A check beside the charge fails, so the customer must get the money back, and one mail. */
const cancelledOrder = {
  steps: [{ try: [{ parallel: [[CHARGE], [{ call: '$other' }]] }], 'on-error': UNDO_ALL }, MAIL],
  interrupt: (run) => run.interrupt(),
  effects: { charges: 1, refunds: 1, mails: 1 },
};

/** Another way to pay wins the race, and the order ends well, so no `compensate` step runs. */
const lostRace = {
  steps: [{ try: [{ parallel: { any: [[CHARGE], [{ call: '$other' }]] } }, MAIL], 'on-error': UNDO_ALL }],
  interrupt: async (run) => run.complete(await run.take('other')),
  effects: { charges: 1, refunds: 1, mails: 1 },
};

/** A worker that polls hears of the stop when one of its calls is refused. */
async function untilStopped(context) {
  const stopped = once(context.signal, 'abort');
  await context.progress('waiting for the bank').catch(() => {});
  if (!context.signal.aborted) await stopped;
}

const undoesItself = async ({ books, interrupted }, context) => {
  await interrupted;
  await untilStopped(context);
  if (context.signal.reason.name === 'WithdrawnError') books.refunds += 1;
  return { charged: false };
};

const finishesItsRequest = async ({ interrupted }) => {
  await interrupted;
  return { charged: true };
};

/**
 * `pay` is the rest of the handler, after it has charged the card. With `needsNoOperator`, an incident is a failure too.
 */
export const GUIDE_PROGRAMS = [
  {
    advice: 'pass the idempotency key to whatever must not happen twice',
    steps: [CHARGE, MAIL],
    task: { 'retry-timeout': 'PT0S' },
    pay: ({ task }) => (task.attempts === 1 ? Promise.reject(new Error('the answer was lost')) : {}),
    effects: { charges: 1, refunds: 0, mails: 1 },
    needsNoOperator: true,
  },
  {
    advice: 'stop, undo what you can, and throw',
    ...cancelledOrder,
    pay: (scene, context) =>
      undoesItself(scene, context).then(() =>
        Promise.reject(new RetryableError('refunded', { outcome: 'failed' })),
      ),
    needsNoOperator: true,
  },
  {
    advice: 'finish the request, and let the saga undo it',
    ...cancelledOrder,
    pay: finishesItsRequest,
  },
  {
    advice: 'finish the request after the stop, and let the saga undo it',
    ...cancelledOrder,
    pay: async ({ interrupted }, context) => {
      await interrupted;
      await untilStopped(context);
      return { charged: true };
    },
    needsNoOperator: true,
  },
  {
    advice: 'finish the request, as the loser of a race',
    ...lostRace,
    pay: finishesItsRequest,
  },
];

/** Runs one order, and gives its effects. `options` are more options of the worker. */
export async function effectsOf(program, engine, options) {
  const run = await Saga.begin(engine, program.steps, {
    task: program.task,
  });
  const books = { charges: 0, refunds: 0, mails: 0 };
  const chargedKeys = new Set();
  let release, isPayOver;
  const interrupted = new Promise((resolve) => (release = resolve));
  const channels = {
    [run.channel('pay')]: (task, context) => {
      books.charges = chargedKeys.add(context.idempotencyKey).size;
      return program.pay({ books, task, interrupted }, context);
    },
    [run.channel('undo')]: () => void (books.refunds += 1),
    [run.channel('beside')]: async () => {
      await eventually(() => isPayOver);
      books.mails += 1;
    },
  };
  const worker = new Worker({
    baseUrl: engine.url,
    channels,
    lockDuration: 'PT6S',
    log: () => {},
    ...options,
  });
  for (const event of ['completed', 'failed', 'lock-lost']) {
    worker.on(event, ({ task }) => {
      if (task.channel === run.channel('pay')) isPayOver = true;
    });
  }
  await worker.start();
  try {
    await eventually(() => books.charges > 0);
    await program.interrupt?.(run);
    release();
    await eventually(async () => {
      const hasEnded = (await run.status(run.id)) === 'completed';
      await answerIncidents(program, run, books);
      return hasEnded;
    });
  } finally {
    await worker.stop();
  }
  return books;
}

async function answerIncidents({ advice, needsNoOperator }, { engine, id }, books) {
  for (const { message } of (await engine.get(`/sutra/incidents?instanceId=${id}`)).body.incidents) {
    assert.ok(!needsNoOperator, `${advice}: ${message}`);
    const path = `/admin/instances/${id}/interrupted-calls/${/^call (\d+)/.exec(message)[1]}/resolve`;
    if (books.charges > books.refunds) {
      if ((await engine.post(path, { action: 'undo', result: {} })).status === 200) continue;
      books.refunds += 1;
    }
    assert.equal((await engine.post(path, { action: 'let-go' })).status, 200);
  }
}
