import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { defaultCsvOptions } from '../../../definitions/data/formats/read-csv.ts';
import { writeCsv } from '../../../definitions/data/formats/write-csv.ts';
import { writeXmlValue } from '../../../definitions/data/formats/xml-value.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { decodeBody } from '../../../engine/codec/codec.ts';
import { modelOf } from '../../definitions/package/scenarios/scenario-package.ts';
import { flowPackage } from '../../features/perimeter/packages.ts';

function channelOf(keys, schema) {
  const files = flowPackage([`name: in, transport: http, ${keys}${schema ? ', schema: s' : ''}`], {
    flow: 'steps: [{ start: in }]',
  });
  return modelOf({
    ...files,
    ...(schema && { 'schemas/s/default.json': JSON.stringify(schema) }),
  }).channels.get('in');
}
const read = (channel, body, type = null) => decodeBody(channel, type, Buffer.from(body));

describe('CSV', () => {
  const plain = channelOf('codec: csv');
  const typed = channelOf('codec: csv, csv: { columns: { name: string, amount: number } }');
  const CLEAN = 'name,amount\n"Kö, ""x""\ny",5\n007,\n';

  for (const [form, body, type] of [
    ['a clean file', CLEAN],
    ['a byte order mark and CRLF', `\ufeff${CLEAN.replaceAll('\n', '\r\n')}`],
    ['CR alone, and no last line end', CLEAN.replaceAll('\n', '\r').trimEnd()],
    ['UTF-16 with tabs', Buffer.from('\ufeffname\tamount\n"Kö, ""x""\ny"\t5\n007\t\n', 'utf16le')],
    ['a declared charset', Buffer.from(CLEAN, 'latin1'), 'text/csv; charset=windows-1252'],
    [
      'semicolons, a title, empty rows and an empty column',
      'Payments, May;;\n;;\nname;amount;\n"Kö, ""x""\ny";5;\n\n;;\n007;;\n',
    ],
    ["Excel's hint, and spaces", 'sep=|\n name | amount\n "Kö, ""x""\ny" | 5\n007|\n'],
    ['a repeated header', CLEAN.replace('007', 'name,amount\n007')],
  ]) {
    it(`reads ${form}`, () => {
      const name = 'Kö, "x"\ny';
      assert.deepEqual(read(plain, body, type), [
        { name, amount: '5' },
        { name: '007', amount: null },
      ]);
      assert.deepEqual(read(typed, body, type), [{ name, amount: 5 }, { name: '007' }]);
    });
  }

  it('reads a number if it has one reading, or the channel names its decimal sign', () => {
    const amounts = (channel, text) => toPlainJson(read(channel, text).map(({ amount }) => amount));
    assert.equal(
      amounts(
        typed,
        'Name;AMOUNT\na;1,5\nb;1.200,50\nc;\u22121\u00a0200\nd;0,125\ne;12345678901234567890,12',
      ),
      '[1.5,1200.5,-1200,0.125,12345678901234567890.12]',
    );
    assert.equal(amounts(typed, 'name,amount\na,1.200\nb,"1,200.5"\nc,1E+3'), '[1.2,1200.5,1000]');
    const schema = {
      type: 'array',
      items: { $ref: '#/$defs/row' },
      $defs: { row: { properties: { amount: { type: 'number' } } } },
    };
    assert.equal(
      amounts(channelOf("codec: csv, csv: { decimal: ',' }", schema), 'n;amount\na;1,200\nb;1.200'),
      '[1.2,1200]',
    );
    assert.deepEqual(
      read(channelOf("codec: csv, csv: { header: false, columns: { b: boolean, '1': string } }"), 'YES,2'),
      [{ b: true, 1: '2' }],
    );
  });

  it('reads one column, no rows and any name', () => {
    assert.deepEqual(read(plain, 'note\na; b\nc'), [{ note: 'a; b' }, { note: 'c' }]);
    assert.deepEqual(read(plain, 'a,b\n'), []);
    assert.equal(read(typed, 'name,amount\nShell,1\nTotal,2').length, 2);
    assert.equal(read(typed, 'name,amount\nShell,1\nTotal SE,1\nTotal,\n,7').length, 4);
    assert.equal(toPlainJson(read(plain, '__proto__\nx')), '[{"__proto__":"x"}]');
  });

  for (const [channel, body, message] of [
    [typed, 'name;amount\na;1.200', /"amount" in line 2 may have a decimal sign or a thousands separator/],
    [typed, 'name,amount\n"a\nb",1\nc,$5', /"amount" in line 4 must be a plain number/],
    [typed, 'a,1\nb,2', /none of its first rows is a header/],
    [plain, 'a,b\n1,2\n3', /line 3 has only 1 of 2 cells/],
    [plain, 'a,b\n1,2,5', /line 2 has a value in column 3/],
    [plain, 'amount\n1,5\n2,5\n3,5', /not clear whether line 2 is the header/],
    [plain, '\n', /it is empty/],
    [plain, '"a,b\n1,2', /opens in line 1/],
    [typed, 'name,sum\na,1', /has no column "amount"/],
    [typed, 'name,amount\na,1\nb,2.5\nTotal,3.5', /line 4 is a row of totals/],
    [typed, 'name,amount\na,1\nb,2\nSubtotal,3\nc,4', /line 4 is a row of totals/],
    [typed, 'name,amount\na,1\nb,2\nTotal May,3\nPrinted on Monday,', /line 4 is a row of totals/],
    [typed, 'name,amount\na,1\nb,2\n,3', /line 4 is a row of totals/],
    [plain, 'a,b,c\nx,y,1\nSum,,9', /line 3 is a row of totals/],
    [plain, 'a,a\n1,2', /repeats an earlier name/],
    [plain, 'a,b\n"1,2\n3,4', /opens in line 2 is never closed/],
    [plain, Buffer.from('a\nö', 'latin1'), /not UTF-8 text/],
    [plain, 'PK\u0003\u0004', /Excel workbook/],
    [plain, `a\n${','.repeat(2_000)}x`, /more than 1000 columns/],
  ]) {
    it(`refuses with ${message.source}`, () => assert.throws(() => read(channel, body), { message }));
  }

  it('writes cells that a spreadsheet does not run', () => {
    const rows = [{ a: '=1+1', b: -1.5 }, { a: ' @x', c: true }, { a: '-2;"' }];
    assert.equal(writeCsv(rows, defaultCsvOptions), `a,b,c\r\n'=1+1,-1.5,\r\n' @x,,true\r\n"'-2;""",,\r\n`);
    assert.equal(writeCsv({ '+a': 1.5, b: 2 }, { ...defaultCsvOptions, decimal: ',' }), "'+a;b\r\n1,5;2\r\n");
  });

  it('writes amounts as they are, and guards what only begins like one', () => {
    const cell = (a) =>
      writeCsv({ a }, { ...defaultCsvOptions, hasHeader: false })
        .trimEnd()
        .replaceAll('"', '');
    for (const amount of ['-12.50', '-1.200,50', '-1 200', '-.5', '-1E+3', '+12,50'])
      assert.equal(cell(amount), amount);
    for (const text of ['-1+2', '-A1', '-1-1', '+4930123456', '-2,3+cmd|x', '-1\n=2'])
      assert.equal(cell(text), `'${text}`);
  });

  it('loses no row of a body without a header', () => {
    const absent = 'text/csv; header=absent';
    assert.deepEqual(read(typed, 'a,1\nb,2', absent), [
      { name: 'a', amount: 1 },
      { name: 'b', amount: 2 },
    ]);
    assert.throws(() => read(plain, 'a,1\nb,2', absent), /names no columns/);
    const bare = (columns) =>
      channelOf(`codec: csv, csv: { header: false, decimal: ',', columns: ${columns} }`);
    const two = bare('{ net: number, tax: number }');
    for (const body of ['10,5;2,1', '"10,5","2,1"', '10,5\t2,1', 'Net;Tax\n10,5;2,1'])
      assert.deepEqual(read(two, body), [{ net: 10.5, tax: 2.1 }]);
    assert.deepEqual(read(two, 'tax;net\n1;2', 'text/csv; header=present'), [{ tax: 1, net: 2 }]);
    assert.deepEqual(read(bare('{ net: number }'), '10,5\n2,5'), [{ net: 10.5 }, { net: 2.5 }]);
    const one = channelOf("codec: csv, csv: { decimal: ',', columns: { net: number } }");
    assert.deepEqual(read(one, 'net\n10,5\n2,5'), [{ net: 10.5 }, { net: 2.5 }]);
  });

  it("takes the charset of the content type before the channel's", () => {
    const latin = channelOf('codec: csv, csv: { charset: windows-1252 }');
    assert.deepEqual(read(latin, 'a\nö', 'text/csv; charset=utf-8'), [{ a: 'ö' }]);
    const dos = channelOf('charset: cp850');
    assert.equal(read(dos, Buffer.from([0x94]), 'text/plain'), 'ö');
    assert.equal(read(dos, '"ö"', 'application/json'), 'ö');
  });

  it('reads back what it writes', () => {
    const text = fc.string({ unit: fc.constantFrom('x', ',', ';', '"', '\n', ' ', '|', 'ä'), minLength: 1 });
    const rows = fc.array(
      fc.record({ name: text, amount: fc.integer().map((n) => n / 8) }, { noNullPrototype: true }),
      { minLength: 1 },
    );
    fc.assert(
      fc.property(rows, (given) => assert.deepEqual(read(typed, writeCsv(given, defaultCsvOptions)), given)),
    );
  });
});

describe('a form', () => {
  const TYPE = 'application/x-www-form-urlencoded';
  const plain = channelOf('codec: form');

  it('is a context of strings, unless a schema says more', () => {
    assert.equal(
      toPlainJson(read(plain, 'a=1+%2B%C3%A4&b&c=1&c=2&d[e]=5%&__proto__=x\n')),
      '{"a":"1 +ä","b":"","c":["1","2"],"d[e]":"5%","__proto__":"x"}',
    );
    assert.deepEqual(read(plain, 'a=%80', `${TYPE}; charset=windows-1252`), { a: '€' });
    const properties = {
      n: { type: 'number' },
      m: { type: 'number' },
      ok: { type: 'boolean' },
      tags: { type: 'array' },
    };
    const typed = channelOf('ack-mode: on-persist', { properties });
    assert.deepEqual(read(typed, 'n=1.5&m=&ok=on&tags=x', TYPE), { n: 1.5, ok: true, tags: ['x'] });
    assert.deepEqual(read(typed, '{"n":"a=b"}', TYPE), { n: 'a=b' });
  });

  for (const [body, message, type] of [
    ['a=%E4', /field 1 is not UTF-8/],
    ['a=%00', /NUL/],
    ['a=1\nb=2', /several lines/],
    ['a=1&'.repeat(10_001), /more than 10000 fields/],
    ['--x\r\n', /closing boundary is missing/, 'multipart/form-data; boundary=x'],
  ])
    it(`is refused with ${message.source}`, () => assert.throws(() => read(plain, body, type), { message }));
});

describe('XML', () => {
  const plain = channelOf('codec: xml');

  it('reads elements, attributes and text, whatever the prefixes', () => {
    const body = `<s:order id="7" xmlns:s="urn:s" xmlns:i="http://www.w3.org/2001/XMLSchema-instance"><!-- c -->
      <item>a &amp; b</item><item><![CDATA[<c>]]></item><total s:unit="EUR">1.50</total><note i:nil="true"/><empty/></s:order>`;
    assert.deepEqual(read(plain, body), {
      order: {
        '@id': '7',
        item: ['a & b', '<c>'],
        total: { '@unit': 'EUR', '#text': '1.50' },
        note: null,
        empty: '',
      },
    });
  });

  it('takes numbers and lists from the schema', () => {
    const order = {
      properties: {
        '@id': { type: 'integer' },
        item: { type: 'array', items: { type: 'number' } },
        paid: { type: ['boolean', 'null'] },
      },
    };
    const typed = channelOf('codec: xml', { properties: { order } });
    assert.deepEqual(read(typed, '<order id="7"><item> 1.5 </item><paid/></order>'), {
      order: { '@id': 7, item: [1.5], paid: null },
    });
    for (const text of ['x', '1,500'])
      assert.throws(
        () => read(typed, `<order><item>${text}</item></order>`),
        /"\/order\/item" must be a plain number/,
      );
  });

  it('reads the charset of the content type, else of the declaration', () => {
    const declared = (name) => `<?xml version="1.0" encoding="${name}"?><a>ö</a>`;
    assert.deepEqual(read(plain, Buffer.from(declared('windows-1252'), 'latin1')), { a: 'ö' });
    assert.deepEqual(read(plain, declared('ISO-8859-1'), 'text/xml; charset=utf-8'), { a: 'ö' });
    assert.deepEqual(read(plain, Buffer.from(`\ufeff${declared('UTF-16')}`, 'utf16le')), { a: 'ö' });
  });

  it('refuses a DTD, a malformed body and deep nesting', () => {
    assert.throws(() => read(plain, '<!DOCTYPE a [<!ENTITY e "x">]><a>&e;</a>'), /document type declaration/);
    assert.throws(() => read(plain, '<a>\n<b></a>'), /not well-formed.*line 2/);
    assert.throws(() => read(plain, `${'<a>'.repeat(91)}${'</a>'.repeat(91)}`), /nested deeper than 90/);
  });

  it('writes text that stays text, and refuses what XML cannot hold', () => {
    const text = fc.string({ unit: fc.constantFrom('x', '<', '&', '"', ']]>', '\r', '\n', '\t', '😀') });
    const value = fc.tuple(text, text, text).map(([a, b, c]) => ({ r: { '@a': a, b: [b, c] } }));
    fc.assert(fc.property(value, (given) => assert.deepEqual(read(plain, writeXmlValue(given)), given)));
    for (const wrong of [{ a: 1, b: 2 }, [1], { 'a><b': 1 }, { a: { '@b c': 1 } }, { a: '\u0001' }])
      assert.throws(() => writeXmlValue(wrong), { name: 'FormatError' });
  });
});
