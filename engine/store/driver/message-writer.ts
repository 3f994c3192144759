/**
 * Writes messages to PostgreSQL directly into the buffer from which they are sent. The driver's own writer allocates a buffer for
 * each value and copies it twice, and allocating costs more than filling.
 *
 * W1 The bytes that `take` has returned are never overwritten.
 * W2 Positions count from the start of the message, and stay valid when it moves to a larger buffer.
 * W3 At most `SLAB_BYTES` are kept between two messages.
 */

/** The size is a guess at the largest statement of a usual batch. */
export const SLAB_BYTES = 128 * 1024;
/** Up to this many characters, a JavaScript loop copies a string faster than `Buffer.write`. The number is a guess. */
const SHORT_TEXT = 32;

export class MessageWriter {
  #slab = Buffer.allocUnsafe(SLAB_BYTES);
  #start = 0;
  #end = 0;

  get position(): number {
    return this.#end - this.#start;
  }

  /** Forgets what was written from `position` on. */
  rewind(position: number): void {
    this.#end = this.#start + position;
  }

  /** Returns the finished message, and starts the next one. */
  take(): Buffer {
    const message = this.#slab.subarray(this.#start, this.#end);
    this.#start = this.#end;
    if (this.#slab.length > SLAB_BYTES) this.#move(SLAB_BYTES);
    return message;
  }

  byte(value: number): void {
    this.#makeRoom(1);
    this.#slab[this.#end] = value;
    this.#end += 1;
  }

  setByte(position: number, value: number): void {
    this.#slab[this.#start + position] = value;
  }

  int16(value: number): void {
    this.byte(value >> 8);
    this.byte(value);
  }

  int32(value: number): void {
    this.#makeRoom(4);
    this.setInt32(this.position, value);
    this.#end += 4;
  }

  setInt32(position: number, value: number): void {
    const slab = this.#slab;
    const at = this.#start + position;
    slab[at] = value >> 24;
    slab[at + 1] = value >> 16;
    slab[at + 2] = value >> 8;
    slab[at + 3] = value;
  }

  double(value: number): void {
    this.#makeRoom(8);
    this.#end = this.#slab.writeDoubleBE(value, this.#end);
  }

  bytes(value: Uint8Array): void {
    this.#makeRoom(value.length);
    this.#slab.set(value, this.#end);
    this.#end += value.length;
  }

  /** Writes UTF-8, in which one unit of UTF-16 takes at most three bytes. */
  text(value: string): void {
    if (this.#end + 3 * value.length > this.#slab.length) this.#makeRoom(Buffer.byteLength(value));
    if (value.length > SHORT_TEXT || !this.#ascii(value)) this.#end += this.#slab.write(value, this.#end);
  }

  /** Writes a UUID as 16 bytes. For any other string it writes nothing and returns false. */
  uuid(text: string): boolean {
    if (text.length !== 36) return false;
    this.#makeRoom(16);
    const slab = this.#slab;
    let at = this.#end;
    for (let index = 0; index < 36; index += 2) {
      if (index === 8 || index === 13 || index === 18 || index === 23) {
        if (text[index] !== '-') return false;
        index += 1;
      }
      const byte = (digitOf(text, index) << 4) | digitOf(text, index + 1);
      if (byte < 0) return false;
      slab[at] = byte;
      at += 1;
    }
    this.#end = at;
    return true;
  }

  #ascii(text: string): boolean {
    const slab = this.#slab;
    const at = this.#end;
    for (let index = 0; index < text.length; index += 1) {
      const code = text.charCodeAt(index);
      if (code > 0x7f) return false;
      slab[at + index] = code;
    }
    this.#end += text.length;
    return true;
  }

  #makeRoom(count: number): void {
    if (this.#end + count > this.#slab.length)
      this.#move(Math.max(SLAB_BYTES, Math.ceil(1.5 * (this.position + count))));
  }

  #move(size: number): void {
    const slab = Buffer.allocUnsafe(size);
    this.#end = this.#slab.copy(slab, 0, this.#start, this.#end);
    this.#start = 0;
    this.#slab = slab;
  }
}

/** This maps character codes to digits. It is a table, because a processor cannot predict whether a random digit is a letter. */
const DIGITS = Int8Array.from({ length: 128 }, (_, code) =>
  '0123456789abcdef'.indexOf(String.fromCharCode(code).toLowerCase()),
);

/** Returns the value of a hexadecimal digit, or -1 for any other character. */
function digitOf(text: string, index: number): number {
  return DIGITS[text.charCodeAt(index)] ?? -1;
}
