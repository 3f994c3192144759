import assert from 'node:assert/strict';
import { it } from 'node:test';
import { traceOf } from '../../base/http/trace-context.ts';

const [traceId, spanId] = ['4bf92f3577b34da6a3ce929d0e0e4736', '00f067aa0ba902b7'];
const traceparent = `00-${traceId}-${spanId}-01`;

it('a traceparent of a later version is read as one of version 00', () => {
  assert.deepEqual(traceOf({ traceparent: `cc-${traceId}-${spanId}-01-more` }), { traceparent });
});

it('a malformed traceparent is ignored, with its tracestate', () => {
  for (const malformed of [
    7,
    '',
    `${traceparent}-more`,
    `${traceparent}, ${traceparent}`,
    `${traceparent}\n`,
    traceparent.toUpperCase(),
    traceparent.slice(0, -1),
    `ff-${traceId}-${spanId}-01`,
    `cc-${traceId}-${spanId}-01more`,
    `00-${'0'.repeat(32)}-${spanId}-01`,
    `00-${traceId}-${'0'.repeat(16)}-01`,
  ])
    assert.equal(traceOf({ traceparent: malformed, tracestate: 'a=b' }), null, String(malformed));
});

it('a tracestate is kept unless it is too long or no header could carry it', () => {
  const longest = `a=${'b'.repeat(510)}`;
  assert.deepEqual(traceOf({ traceparent, tracestate: longest }), { traceparent, tracestate: longest });
  for (const tracestate of [`${longest}b`, 'a=b\r\nc: d', ''])
    assert.deepEqual(traceOf({ traceparent, tracestate }), { traceparent });
});
