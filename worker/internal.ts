/** Tests reach the worker's parts through this file, which is not public. */
export { Backoff, retryAfterMs } from './backoff.ts';
export { decodeBase64, encodeBase64 } from './http/body.ts';
export { formatDuration, parseDuration } from './duration.ts';
export { PollLoop, type Poll, type PollOutcome } from './polling/poll-loop.ts';
export { Slots } from './slots.ts';
export { Watchdog } from './polling/watchdog.ts';
