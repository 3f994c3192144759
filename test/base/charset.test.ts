import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encodeText, toUtf8 } from '../../base/http/charset.ts';

describe('a body with a declared charset', () => {
  for (const [charset, hex, text] of [
    ['UTF-8', '4bc3a4', 'Kä'],
    ['us-ascii', '4bc3a4', 'Kä'],
    ['"ISO-8859-1"', '4be4', 'Kä'],
    ['iso-8859-1', 'c3a4', 'Ã¤'],
    ['iso-8859-1', 'efbbbfc3a4', '\ufeffä'],
    ['iso-8859-15', 'a4', '€'],
    ['windows-1252', '809394', '€“”'],
    ['shift_jis', '93fa967b', '日本'],
    ['utf-16', 'fffe4b00e400', 'Kä'],
    ['utf-16', 'feff004b00e4', 'Kä'],
    ['utf-16', '004b00e4', 'Kä'],
    ['utf-16le', '4b00e400', 'Kä'],
    ['cp437', '4b84', 'Kä'],
    ['utf-8', 'fffe4b00e400', 'Kä'],
    ['binary', '4bc3a4', 'Kä'],
    ['utf8mb4', '4bc3a4', 'Kä'],
  ] as const) {
    it(`${charset} ${hex} is read`, () => {
      const read = toUtf8(Buffer.from(hex, 'hex'), `text/csv; header=present; charset=${charset}`);
      assert.equal(read.ok && Buffer.from(read.bytes).toString(), text);
    });
  }

  for (const [charset, encoding] of [
    ['ISO-8859-1', 'utf8'],
    ['ISO-8859-1', 'latin1'],
    ['utf-16', 'utf8'],
    ['utf-16', 'utf16le'],
  ] as const) {
    it(`JSON in ${encoding} that declares ${charset} is read`, () => {
      const read = toUtf8(Buffer.from('"Käse!"', encoding), `application/json; charset=${charset}`);
      assert.equal(read.ok && Buffer.from(read.bytes).toString(), '"Käse!"');
    });
  }

  for (const [charset, hex, isUnknown] of [
    ['klingon', '84', true],
    ['utf-7', '2b414f51', true],
    ['utf-16le', '4b', false],
    ['shift_jis', '93', false],
  ] as const) {
    it(`${charset} ${hex} is refused, and the reason names the charset`, () => {
      const read = toUtf8(Buffer.from(hex, 'hex'), `text/plain;charset=${charset}`);
      assert.ok(!read.ok);
      assert.deepEqual([read.isUnknown, read.reason.includes(charset)], [isUnknown, true]);
    });
  }
});

describe('a body that we write is in the charset that its content type names', () => {
  for (const [asked, text, declared, hex] of [
    ['text/csv', 'ä', 'text/csv', 'c3a4'],
    ['text/csv; charset=ISO-8859-1', 'ä', 'text/csv; charset=ISO-8859-1', 'e4'],
    ['text/csv; charset=ISO-8859-1; header=absent', '€', 'text/csv; charset=utf-8; header=absent', 'e282ac'],
    ['text/csv; charset=windows-1252', '€', 'text/csv; charset=windows-1252', '80'],
    ['text/csv; charset=ISO-8859-2', 'ł', 'text/csv; charset=ISO-8859-2', 'b3'],
    ['text/csv; charset=shift_jis', '日本', 'text/csv; charset=shift_jis', '93fa967b'],
    ['text/csv; charset=utf-16', 'ä', 'text/csv; charset=utf-16', 'fffee400'],
    ['text/csv; charset=us-ascii', 'ä', 'text/csv; charset=utf-8', 'c3a4'],
    ['text/csv; charset="shift_jis"', 'ä', 'text/csv; charset=utf-8', 'c3a4'],
  ] as const) {
    it(`${text} as ${asked}`, () => {
      assert.deepEqual(encodeText(text, asked), { contentType: declared, body: Buffer.from(hex, 'hex') });
    });
  }
});
