/** The error codes of streams and queries. See docs/reference/external-tasks.md. */
import { EngineError, type CodeTable } from '../../../base/engine-error.ts';

export const streamCodes = {
  'SUTRA.STREAM.UPGRADE_REQUIRED': {
    httpStatus: 426,
    retry: 'after-change',
    meaning: 'The request to open a stream was not a WebSocket handshake.',
    remedy: 'Use a WebSocket client. A proxy must pass on the headers `Upgrade` and `Connection`.',
  },
  'SUTRA.STREAM.VERSION_UNSUPPORTED': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'The worker speaks another version of the stream protocol than the engine.',
    remedy: 'Nothing was registered. Upgrade the engine first and then the workers, or let the worker poll.',
  },
  'SUTRA.STREAM.FRAME_INVALID': {
    httpStatus: 400,
    retry: 'after-change',
    meaning:
      'A frame is malformed, too large, out of order, or asks for more than its stream has registered.',
    remedy: 'The frame had no effect. The detail names the field.',
  },
  'SUTRA.STREAM.TOO_MANY_SLOTS': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The worker has more slots than one stream may register.',
    remedy: "Lower the worker's concurrency, or raise `sutra.matching.max-slots-per-stream`.",
  },
  'SUTRA.STREAM.CAPACITY': {
    httpStatus: 503,
    retry: 'safe',
    meaning: 'The replica has no room for more slots, or the stream has too many unanswered calls.',
    remedy:
      'Nothing was changed, and the worker tries again. Add replicas, or raise `sutra.matching.max-slots`.',
  },
  'SUTRA.STREAM.MOVED': {
    httpStatus: 503,
    retry: 'safe',
    meaning: 'The stream takes no more calls, because its credential has ended or its replica is stopping.',
    remedy: 'Nothing was changed, and the locks stand. Open a new stream and repeat the call.',
  },
  'SUTRA.QUERY.UNKNOWN': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'Workers that may serve the instance are connected, but none has registered this query.',
    remedy: "Check the name, and that the worker's grant covers the instance's whole module.",
  },
  'SUTRA.QUERY.UNAVAILABLE': {
    httpStatus: 503,
    retry: 'safe',
    meaning: 'No worker took the query within the dispatch wait, or its stream broke before it answered.',
    remedy: 'Nothing was changed. Ask again, start a worker, or reserve more slots for queries.',
  },
  'SUTRA.QUERY.FAILED': {
    httpStatus: 502,
    retry: 'after-change',
    meaning: "The worker's handler of the query failed.",
    remedy: "Nothing was changed. The detail has the handler's message.",
  },
  'SUTRA.QUERY.TIMEOUT': {
    httpStatus: 504,
    retry: 'safe',
    meaning: 'A worker took the query and did not answer within `sutra.matching.query-timeout`.',
    remedy: 'Nothing was changed. Make the handler faster, or raise the timeout.',
  },
  'SUTRA.QUERY.CAPACITY': {
    httpStatus: 429,
    retry: 'safe',
    meaning: 'Too many queries are waiting for a slot on this replica.',
    remedy: 'Nothing was changed. Ask again later, or add workers.',
  },
} as const satisfies CodeTable;

export function streamError(
  code: keyof typeof streamCodes,
  message: string,
  attributes: Readonly<Record<string, unknown>> = {},
): EngineError {
  return new EngineError(code, message, { attributes });
}
