/** Runs in the decoding thread. It reads one message at a time, with the code that reads small ones in the main thread. */
import { parentPort } from 'node:worker_threads';
import { EngineError } from '../../../base/engine-error.ts';
import { heapLimits } from '../../../base/heap-limits.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { parseExactJson } from '../../../definitions/data/values/exact-json.ts';
import { checkedMessage, type CheckedChannel } from '../checked-message.ts';
import { channelOf, type FromThread, type ToThread } from './protocol.ts';
import { piecesOf, type Piece } from './value-pieces.ts';

const channels = new Map<number, CheckedChannel>();
let pieces: Iterator<Piece, void> | null = null;

function decode({ channelId, delivery, isValidated }: Extract<ToThread, { kind: 'decode' }>): FromThread {
  const channel = channels.get(channelId);
  if (channel === undefined) throw new InvariantError('a message came to the thread before its channel');
  const schemas = new Map(channel.schemas && [[channel.schemaName ?? '', channel.schemas]]);
  try {
    pieces = piecesOf(checkedMessage(isValidated ? { schemas } : undefined, channel, delivery));
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    return { kind: 'refused', code: error.code, message: error.message, attributes: error.attributes };
  }
  return nextPiece();
}

function nextPiece(): FromThread {
  const next = pieces?.next();
  if (next?.done === false) return { kind: 'piece', piece: next.value };
  pieces = null;
  return { kind: 'done' };
}

async function answer(request: ToThread): Promise<FromThread> {
  if (request.kind === 'next') return nextPiece();
  if (request.kind === 'decode') return decode(request);
  // The value must fit into the main thread's heap, so its limits apply here.
  Object.assign(heapLimits, request.limits);
  if (request.kind === 'json') {
    pieces = piecesOf(parseExactJson(request.body));
    return nextPiece();
  }
  channels.set(request.channelId, await channelOf(request.channel));
  return { kind: 'done' };
}

// A rejection is a bug. It ends the thread, and the main thread gets it as the failure of its request.
parentPort?.on(
  'message',
  (request: ToThread) => void answer(request).then((reply) => parentPort?.postMessage(reply)),
);
