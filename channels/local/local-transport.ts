/**
 * The loopback transport: a message that is sent on a `local` channel arrives on the same channel of the same engine. The relay
 * does the work; each delivery becomes a turn that deletes its outbox row in its own commit.
 */
import { connectionless, type Transport } from '../../engine/ports/transport.ts';

export function createLocalTransport(): Transport {
  return {
    ...connectionless,
    name: 'local',
    source: null,
    sink: { kind: 'loopback' },
    // Local channels need no listener: the inbound path finds them by name.
    bind: () => {},
  };
}
