/** An instance on the pure core, and the state of its requests, which the test sets. */
import { CallTargets } from '../../../engine/commit/apply/call-targets.ts';
import { DEPLOYMENT_ID, inbound, Instance, START_MS } from '../../engine/core/instance.ts';
import { modelOf } from '../../engine/core/package-migration.ts';

export const QUEUED = { busyUntilMs: null, isInDoubt: false };
export const RUNNING = { busyUntilMs: START_MS + 86_400_000 * 30, isInDoubt: false };
export const IN_DOUBT = { busyUntilMs: null, isInDoubt: true };
/** A service has accepted the request, so it has no row. */
export const ACCEPTED = null;

const CHANNELS = `channels:
  - { name: bank, transport: pull, task: { effect: idempotent } }
  - { name: other, transport: pull, task: { effect: idempotent } }
  - { name: plain, transport: pull }
  - { name: mail, transport: pull, task: { effect: harmless } }
  - { name: post, transport: http, bind: 'https://bank.example/pay' }
  - { name: get, transport: http, bind: 'https://bank.example/pay', request: { method: GET } }
  - { name: either, transport: http, bind: 'https://bank.example/pay', request: { method: =method } }`;

export const call = (id, channel, more = '') => `{ call: ${channel}, id: ${id}, input: none, ${more} }`;
export const inTime = (steps, handler, id = 'hurried') =>
  `{ id: ${id}, try: [${steps}], on-timeout: { after: P1D, steps: [${handler}] } }`;
export const tried = (steps, handler, code = '') =>
  `{ try: [${steps}], on-error: { ${code && `code: ${code},`} steps: [${handler}] } }`;

/** @param flows are further flows of the package, by name */
export function started(steps, flows = {}) {
  const model = modelOf({
    'package.yaml': `labels: { tenant: t, module: m, version: '1' }`,
    'channels.yaml': CHANNELS,
    'flows/p.yaml': `steps: [${steps}]`,
    ...Object.fromEntries(Object.entries(flows).map(([name, text]) => [`flows/${name}.yaml`, text])),
  });
  const calls = new CallTargets(new Map([[DEPLOYMENT_ID, model]]), [], 100);
  const states = new Map();
  const requestOf = (key) => {
    const last = instance.effects.findLast(
      ({ kind, idempotencyKey }) => idempotencyKey === key && kind !== 'callIncident',
    );
    if (last?.kind === 'callWithdrawn') return null;
    return states.has(key) ? states.get(key) : QUEUED;
  };
  const instance = new Instance(model.processes.get('p'), {
    calls,
    channels: calls.channelsOf(DEPLOYMENT_ID),
    requestOf,
  });
  const keyOf = (id, nth = 0) =>
    instance.sends.filter(({ elementId }) => elementId === id)[nth].idempotencyKey;
  const interrupted = (id, nth) =>
    instance.snapshot.interruptedCalls.find(({ idempotencyKey }) => idempotencyKey === keyOf(id, nth));
  const shop = Object.assign(instance.start(), {
    keyOf,
    sent: () => instance.sends.map(({ elementId }) => elementId).join(' '),
    /** Lists the steps whose calls have an open incident, or whose requests have been left to a person. */
    incidents() {
      const open = new Map();
      for (const effect of instance.effects) {
        const key = effect.call?.idempotencyKey ?? effect.idempotencyKey;
        const { elementId } = instance.sends.find(({ idempotencyKey }) => idempotencyKey === key) ?? {};
        if (effect.kind === 'callIncident') open.set(`call ${key}`, effect.isOpen && elementId);
        if (effect.kind === 'callStalled') open.set(`row ${key}`, `${elementId} stalled`);
        if (effect.kind === 'callWithdrawn') open.delete(`row ${key}`);
      }
      return [...open.values()].filter(Boolean).join(' ');
    },
    is(id, state, nth = 0) {
      states.set(keyOf(id, nth), state);
      return shop;
    },
    /** Fires the timer of an `on-timeout`. */
    hurry(nth = 0) {
      const waitId = instance.allWaits.filter(({ purpose }) => purpose === 'event')[nth].id;
      return instance.mustAdvance({ kind: 'timer', waitId });
    },
    succeeds(id, nth = 0, payload = {}) {
      const { channel } = instance.sends.find(({ elementId }) => elementId === id);
      return instance.mustAdvance({
        kind: 'message',
        channel,
        key: keyOf(id, nth),
        aliases: [],
        message: inbound(payload),
      });
    },
    /** Ends the attempt without a result, and fires the wait as the request's row does. */
    ends(id, state, nth = 0) {
      const wait = instance.allWaits.find(({ idempotencyKey }) => idempotencyKey === keyOf(id, nth));
      shop.is(id, { isTerminal: true, ...state }, nth);
      return instance.mustAdvance({ kind: 'timer', waitId: (wait ?? interrupted(id, nth)).id });
    },
    resolving(id, undo, nth = 0) {
      const wait = instance.allWaits.find(({ idempotencyKey }) => idempotencyKey === keyOf(id, nth));
      return { kind: 'resolveCall', interruptedCallId: (wait ?? interrupted(id, nth)).id, undo };
    },
    resolve: (...given) => instance.mustAdvance(shop.resolving(...given)),
    seen: () => [shop.sent(), shop.incidents(), instance.failureCode ?? instance.status],
  });
  return shop;
}
