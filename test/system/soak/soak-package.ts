/** An order comes from NATS, is reserved behind a gate, is charged at most once, and is confirmed on NATS. */
import { LOGIN } from '../../support/own-brokers.ts';

export const RESERVE = 'reserve@1.0.0';
export const CHARGE = 'charge@1.0.0';
/** Fewer than the workers have slots, so that the gate has to hold tasks back. */
export const MAX_RESERVING = 200;
/** In every order. The database must never show it. */
export const CARD = 'card-4111111111111111';

export const orderOf = (n: number) => ({ n, price: 1 + (n % 997), card: CARD });

export function soakPackage(natsUrl: string): Record<string, string> {
  const nats = `transport: nats, bind: "${natsUrl}", auth: { kind: basic, name: ${LOGIN.user}, reference: "env:BROKER_PASSWORD" }`;
  return {
    'package.yaml': 'labels: { tenant: test, module: soak, version: 1.0.0 }',
    'channels.yaml': `
channels:
  - { name: orders, direction: inbound, subject: orders, stream: orders, prefetch: 256, ${nats} }
  - { name: confirmations, direction: outbound, subject: confirmations, ${nats} }
  - name: ${RESERVE}
    transport: pull
    task: { effect: idempotent, timeout: PT1M, retries: 100, retry-timeout: PT0.1S }
  - name: ${CHARGE}
    transport: pull
    task: { effect: once, timeout: PT1M, on-terminal: suspend }
services:
  reserve: { max-concurrent: ${MAX_RESERVING} }
`,
    'flows/order.yaml': `
name: Order
steps:
  - start: orders
    variable: order
  - call: ${RESERVE}
    input: { n: =order.n }
    output: reservation
  - call: ${CHARGE}
    input: { n: =order.n, card: =order.card }
    output: payment
  - send: confirmations
    body: '={n: order.n, price: order.price, reservation: reservation.mark, payment: payment.mark}'
`,
  };
}
