/** A CSV file as one message for each row. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { defaultCsvOptions } from '../../../definitions/data/formats/read-csv.ts';
import { MAX_ROW_BYTES, splitCsv } from '../../../definitions/data/formats/split-csv.ts';
import { decodeBody } from '../../../engine/codec/codec.ts';

describe('splitting a CSV file', () => {
  const channel = {
    name: 'in',
    codec: 'csv',
    schemaName: null,
    csv: { ...defaultCsvOptions, isPerRow: true },
  };
  async function split(file, chunkBytes, more = {}) {
    const bytes = Buffer.from(file);
    async function* chunks() {
      for (let at = 0; at < bytes.length; at += chunkBytes)
        yield await Promise.resolve(bytes.subarray(at, at + chunkBytes));
    }
    const rows = [];
    for await (const { line, contentType, body } of splitCsv(
      chunks(),
      { ...defaultCsvOptions, names: [], ...more },
      null,
    )) {
      try {
        rows.push([line, decodeBody(channel, contentType, body)]);
      } catch (error) {
        rows.push([line, error.message.replace(/.*CSV: /, '')]);
      }
    }
    return rows;
  }

  it('gives the same rows wherever its chunks end, in any encoding', async () => {
    const text = 'May;\r\n\r\nnäme;n\r\n"a\r\nb";1\r\n\r\nnäme;n\r\n€;2';
    const latin = Buffer.from(text.replace('€', '\x80'), 'latin1');
    const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le');
    for (const [file, charset] of [
      [text],
      [`\ufeff${text}`, 'cp850'],
      [latin, 'windows-1252'],
      [utf16],
      [Buffer.from(utf16).swap16()],
    ])
      for (const size of [4, 5, 7, 1_000])
        assert.deepEqual(await split(file, size, { charset }), [
          [4, { näme: 'a\nb', n: '1' }],
          [8, { näme: '€', n: '2' }],
        ]);
  });

  it('refuses a row of totals, whatever the number of decimals', async () => {
    for (const [file, decimal] of [
      ['a,n\nx,1.125\ny,5.25\nTotal,6.375'],
      ['a,n\nx,0.0001\ny,-12\nTotal,-11.9999'],
      ['a;n\nx;1,125\ny;1.000\nTotal;1.001,125', ','],
      ['a;n\nx;1.200\ny;5,5\nTotal;1.205,5'],
    ])
      assert.match(
        JSON.stringify((await split(file, 99, { decimal: decimal ?? null }))[2]),
        /line 4 is a row of totals/,
      );
  });

  it('refuses a bad row alone', async () => {
    const lines = [
      'a,n',
      'x,1',
      '"open,2',
      'y,3',
      '\xff,4',
      'short',
      `${'z'.repeat(3 * MAX_ROW_BYTES)},5`,
      '"q",6',
      'Total,14',
    ];
    const rows = await split(Buffer.from(lines.join('\n'), 'latin1'), 2 ** 18);
    const expected = [
      /"x"/,
      /never closed/,
      /"y"/,
      /not UTF-8/,
      /the row has only 1 of 2/,
      /more than 1048576 bytes/,
      /"q"/,
      /line 9 is a row of totals/,
    ];
    assert.deepEqual(
      rows.map(([line]) => line),
      [2, 3, 4, 5, 6, 7, 8, 9],
    );
    for (const [index, pattern] of expected.entries()) assert.match(JSON.stringify(rows[index][1]), pattern);
  });
});
