/** Chooses the delivery pass for a kind of sink. */
import type { Sink } from '../ports/transport.ts';
import type { DeliveryPass, DeliveryPassOptions } from './delivery-pass.ts';
import { LoopbackPass } from './loopback-pass.ts';
import { defaultRequestLimits, NetworkPass } from './network-pass.ts';
import { Settlement } from './settlement.ts';
import { TransactionalPass } from './transactional-pass.ts';

export function passOf(
  sink: Sink,
  given: Omit<DeliveryPassOptions, 'settlement'>,
  limits = defaultRequestLimits,
): DeliveryPass {
  const options = { settlement: new Settlement(given), ...given };
  switch (sink.kind) {
    case 'transactional':
      return new TransactionalPass(sink, options);
    case 'loopback':
      return new LoopbackPass(options);
    case 'network':
      return new NetworkPass(sink, options, limits);
  }
}
