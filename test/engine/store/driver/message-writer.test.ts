import assert from 'node:assert/strict';
import { it } from 'node:test';
import fc from 'fast-check';
import { MessageWriter, SLAB_BYTES } from '../../../../engine/store/driver/message-writer.ts';

/** Short ones, and such as end around the end of a slab or beyond it. */
const anyText = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 40 }),
  fc
    .tuple(fc.constantFrom('a', 'ä', '€', '😀', '\ud800'), fc.constantFrom(1, 2, 3, 4), fc.nat(24))
    .map(([unit, part, less]) => unit.repeat(Math.floor(SLAB_BYTES / part) - less)),
);

function withLength(text: string): Buffer {
  const bytes = Buffer.from(`size${text}`);
  bytes.writeInt32BE(bytes.length - 4);
  return bytes;
}

it('messages are what was written and stay so, wherever a slab ends and whatever was given up (W1, W2)', () => {
  const anyMessage = fc.record({ givenUp: anyText, texts: fc.array(anyText, { maxLength: 4 }) });
  fc.assert(
    fc.property(fc.array(anyMessage, { maxLength: 4 }), (messages) => {
      const out = new MessageWriter();
      const taken = messages.map(({ givenUp, texts }) => {
        out.text(givenUp);
        out.rewind(0);
        for (const text of texts) {
          const at = out.position;
          out.int32(-1);
          out.text(text);
          out.setInt32(at, out.position - at - 4);
        }
        return out.take();
      });
      assert.ok(
        messages.every(({ texts }, index) => taken[index]?.equals(Buffer.concat(texts.map(withLength)))),
      );
    }),
  );
});

it('the room of a large message is not kept (W3)', () => {
  const out = new MessageWriter();
  out.bytes(new Uint8Array(3 * SLAB_BYTES));
  assert.equal(out.take().length, 3 * SLAB_BYTES);
  assert.equal(out.take().buffer.byteLength, SLAB_BYTES);
});
