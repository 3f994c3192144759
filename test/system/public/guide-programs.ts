/**
 * Programs that follow the advice of a release's guide, and count their effects. An operator stands by, who answers each
 * incident by looking into the bank's books. So a program passes only if its effects are right, or a person was told.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Saga } from '../../features/contracts/saga.ts';
import { eventually } from '../../support/eventually.ts';

/** Every release reads this spelling of a step with undo steps. */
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
 * `guides` lists the releases that give the advice. `pay` is the rest of the handler, after it has charged the card. With
 * `needsNoOperator`, an incident is a failure too.
 */
export const GUIDE_PROGRAMS = [
  {
    advice: 'pass the idempotency key to whatever must not happen twice',
    guides: ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0'],
    steps: [CHARGE, MAIL],
    task: { 'retry-timeout': 'PT0S' },
    pay: ({ task }) => (task.attempts === 1 ? Promise.reject(new Error('the answer was lost')) : {}),
    effects: { charges: 1, refunds: 0, mails: 1 },
    needsNoOperator: true,
  },
  {
    advice: 'stop, and undo what you can',
    guides: ['0.1.0', '0.2.0', '0.3.0'],
    ...cancelledOrder,
    pay: undoesItself,
  },
  {
    advice: 'stop, and undo what you can, on a channel that declares its effect',
    guides: ['0.2.0', '0.3.0'],
    ...cancelledOrder,
    task: { effect: 'idempotent' },
    pay: undoesItself,
  },
  {
    advice: 'undo at the event lock-lost, also when the handler had returned already',
    guides: ['0.3.0'],
    ...lostRace,
    pay: finishesItsRequest,
    onLockLost: (books, { why }) => (books.refunds += why === 'cancelled' ? 1 : 0),
  },
  {
    advice: 'stop, undo what you can, and throw',
    guides: ['0.4.0', '0.5.0', '0.6.0', '0.7.0'],
    ...cancelledOrder,
    pay: (scene, context) => undoesItself(scene, context).then(() => Promise.reject(new Error('refunded'))),
    needsNoOperator: true,
  },
  {
    advice: 'finish the request, and let the saga undo it',
    guides: ['0.4.0', '0.5.0', '0.6.0', '0.7.0'],
    ...cancelledOrder,
    pay: finishesItsRequest,
  },
  {
    advice: 'finish the request after the stop, and let the saga of edition 4 undo it',
    guides: ['0.4.0', '0.5.0', '0.6.0', '0.7.0'],
    ...cancelledOrder,
    edition: 4,
    pay: async ({ interrupted }, context) => {
      await interrupted;
      await untilStopped(context);
      return { charged: true };
    },
    needsNoOperator: true,
  },
  {
    advice: 'finish the request, as the loser of a race',
    guides: ['0.4.0', '0.5.0', '0.6.0', '0.7.0'],
    ...lostRace,
    edition: 4,
    pay: finishesItsRequest,
  },
];

/** Runs one order, and gives its effects. `options` are more options of the worker. */
export async function effectsOf(program, { Worker }, engine, options = {}) {
  const run = await Saga.begin(engine, program.steps, {
    edition: program.edition ?? null,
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
  // The SDKs before 0.4.0 report nothing after a stop, so compensation waits for the end of their lock.
  const worker = new Worker({
    baseUrl: engine.url,
    channels,
    lockDuration: 'PT6S',
    log: () => {},
    ...options,
  });
  for (const event of ['completed', 'failed', 'lock-lost']) {
    worker.on(event, ({ task, reason }) => {
      if (task.channel !== run.channel('pay')) return;
      if (event === 'lock-lost') program.onLockLost?.(books, reason);
      isPayOver = true;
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
