/** Judges a soak run. Each function returns the problems that it finds, one sentence each. */
import type { Confirmation, Ledger } from './ledger.ts';
import { CHARGE, orderOf, RESERVE } from './soak-package.ts';

export interface Memory {
  /** The heap and its buffers after a full collection. */
  readonly liveMib: number;
  readonly residentMib: number;
}

/** From the second quarter of a run to its last. At 200,000 orders, a leak of 100 bytes an order exceeds the first. */
export const MAX_GROWTH: Memory = { liveMib: 8, residentMib: 64 };

/** One for each quarter. */
export const LEAST_SAMPLES = 4;

export function checkOrders(ledger: Ledger, orderCount: number): string[] {
  const unknown = [...ledger.confirmations.keys()].filter((n) => !(n >= 0 && n < orderCount));
  return [
    ...unknown.map((n) => `wrong: order ${n} was confirmed and never sent`),
    ...Array.from({ length: orderCount }, (_, n) => checkOrder(ledger, n)).flat(),
  ];
}

function checkOrder(ledger: Ledger, n: number): string[] {
  const [message, ...others] = ledger.confirmations.get(n) ?? [];
  if (message === undefined) return [`lost: order ${n} was never confirmed`];
  const confirmed: Confirmation = JSON.parse(message.slice(message.indexOf(' ')));
  const problems = [];
  if (others.length > 0)
    problems.push(`doubled: order ${n} has ${others.length + 1} different confirmations`);
  if (confirmed.price !== orderOf(n).price)
    problems.push(`wrong: order ${n} has the price ${confirmed.price}`);
  for (const [channel, mark] of [
    [RESERVE, confirmed.reservation],
    [CHARGE, confirmed.payment],
  ]) {
    const { effects, accepted } = ledger.step(channel, n);
    // The warehouse deduplicates by the idempotency key. The bank charges whenever it is asked.
    const count = channel === CHARGE ? effects.length : new Set(effects.map(({ key }) => key)).size;
    if (count > 1) problems.push(`doubled: ${channel} of order ${n} took effect ${count} times`);
    if (!effects.some((effect) => effect.mark === mark))
      problems.push(`wrong: ${channel} of order ${n} has a result that no worker gave`);
    if (accepted.some((other) => other !== mark))
      problems.push(`lost: an acknowledged result of ${channel} is not in order ${n}`);
  }
  return problems;
}

/** The least of each quarter counts, because a sample also holds the work that is under way. */
export function growthOf(samples: readonly Memory[]): Memory {
  const least = (quarter: number, key: keyof Memory) =>
    Math.min(
      ...samples
        .filter((_, at) => Math.floor((4 * at) / samples.length) === quarter)
        .map((each) => each[key]),
    );
  return {
    liveMib: least(3, 'liveMib') - least(1, 'liveMib'),
    residentMib: least(3, 'residentMib') - least(1, 'residentMib'),
  };
}

export function checkMemory(samples: readonly Memory[]): string[] {
  if (samples.length < LEAST_SAMPLES) return ['memory: there are too few samples'];
  return Object.entries(growthOf(samples))
    .filter(([key, growth]) => growth > MAX_GROWTH[key])
    .map(([key, growth]) => `memory: ${key} grew by ${growth}, more than ${MAX_GROWTH[key]}`);
}
