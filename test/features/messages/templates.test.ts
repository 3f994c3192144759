/** The language of templates, as a package compiles it. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { parse } from 'yaml';
import { readXmlRoot } from '../../../definitions/data/formats/xml-value.ts';
import { parseExactJson, defaultJsonLimits } from '../../../definitions/data/values/exact-json.ts';
import { TurnBudget } from '../../../definitions/feel.ts';
import { TemplateDirectory } from '../../../definitions/notations/templates/template-directory.ts';

function compiled(text, { name = 'a.hbs', type = null, isOriginal = false } = {}) {
  const directory = new TemplateDirectory(
    [{ path: `templates/${name}`, content: Buffer.from(text) }],
    isOriginal,
  );
  return { ...directory.find(`templates/${name}`, type), findings: directory.finish() };
}

function render(text, variables = {}, options = {}) {
  const { expression, findings } = compiled(text, options);
  assert.deepEqual(
    findings.filter(({ severity }) => severity === 'error'),
    [],
  );
  const lookup = (name) => (Object.hasOwn(variables, name) ? variables[name] : undefined);
  return expression.evaluate(lookup, new TurnBudget(0));
}

describe('Handlebars', () => {
  const data = {
    n: 5,
    zero: 0,
    none: null,
    s: 'a😀c',
    items: [{ k: 'x' }, { k: 'y' }],
    empty: [],
    o: { a: 1, b: 2 },
  };
  for (const [text, expected] of [
    [
      '{{! no }}{{!-- {{no}} --}}{{n}} {{o.a}} {{items.[1].k}} {{items.length}} {{now}}',
      '5 1 y 2 1970-01-01T00:00:00.000Z',
    ],
    ['{{#if zero}}a{{else if none}}b{{else}}c{{/if}}{{#unless empty}}d{{/unless}}', 'cd'],
    [
      '{{#each items as |item i|}}{{i}}{{item.k}}{{k}}{{../n}}{{#unless @last}},{{/unless}}{{/each}}',
      '0xx5,1yy5',
    ],
    ['{{#each o}}{{@key}}={{this}}{{@root.n}};{{/each}}{{#each none}}a{{else}}b{{/each}}', 'a=15;b=25;b'],
    ['{{#with o as |p|}}{{a}}{{p.b}}{{/with}}{{#let none as |v|}}{{coalesce v n}}{{/let}}', '125'],
    [
      '{{eq n 5.0}} {{neq n "5"}} {{gt n 4}} {{lt "a" "b"}} {{gte n "4"}} {{lte none 1}}',
      'true true true true false false',
    ],
    ['{{and n s}} {{or zero "" empty none}} {{not zero}}', 'true false true'],
    [
      '{{substring s 1 2}} {{substring s 2}} {{replace "a.b.c" "." "$&"}} {{fixed n 2}} {{json o}}',
      '😀 c a$&b$&c 5.00 {"a":1,"b":2}',
    ],
    ['x\n  {{#if n}}\n  y\n  {{/if}}\n{{~n~}}  z', 'x\n  y\n5z'],
  ])
    it(`renders ${text}`, () => assert.equal(render(text, data), expected));

  it('keeps every digit of a number', () => {
    const variables = parseExactJson(Buffer.from('{"n":12345678901234567890.12}'), defaultJsonLimits).value;
    assert.equal(render('{{n}} {{gt n 12345678901234567000}}', variables), '12345678901234567890.12 true');
  });

  for (const text of [
    '{{none}}',
    '{{o.c}}',
    '{{o}}',
    '{{substring s 2 9}}',
    '{{o.constructor}}',
    '{{o.__proto__}}',
    '{{lookup s "length"}}',
    '{{items.map}}',
  ])
    it(`fails for ${text}, and names the line`, () =>
      assert.throws(() => render(`\n${text}`, data), /line 2 cannot write/));

  it('refuses an empty file', () => assert.match(compiled('\n').findings[0].message, /it is empty/));

  it('ends when it does too much', () => {
    const many = Array.from({ length: 1000 }, (_, index) => index);
    const loops = '{{#each @root.many}}'.repeat(4) + '{{/each}}'.repeat(4);
    assert.throws(() => render(loops, { many }), /more than/);
    const growing = `{{${'replace ('.repeat(5)}replace s "a" s${') "a" s'.repeat(5)}}}`;
    assert.throws(() => render(growing, { s: 'a'.repeat(1000) }), /more work than/);
  });

  for (const [text, reason] of [
    ['a\n{{#if x}}', /malformed or not closed/],
    ['a\n{{#if x}}{{/each}}', /doesn't match/],
    ['a\n{{> other}}', /partials/],
    ['a\n{{coalesc a b}}', /the nearest is coalesce/],
    ['a\n{{#for x}}{{/for}}', /no block "for"/],
    ['a\n{{eq a}}', /takes 2 values/],
    [`a\n${'{{#if x}}'.repeat(70)}${'{{/if}}'.repeat(70)}`, /nested deeper/],
  ])
    it(`refuses ${text.slice(2, 30)} with its line`, () => {
      const [{ code, message, place }] = compiled(text).findings;
      assert.deepEqual([code, place.line], ['SUTRA.TEMPLATE.INVALID', 2]);
      assert.match(message, reason);
    });
});

describe('escaping', () => {
  const v = `=<"a",'b'>&`;
  for (const [text, options, expected] of [
    ['<a b="{{v}}">{{{v}}}</a>', {}, `<a b="=&lt;&quot;a&quot;,&#39;b&#39;&gt;&amp;">${v}</a>`],
    ['<a>{{escapeXml "&"}}{{json "<"}}</a>', {}, '<a>&amp;&quot;&lt;&quot;</a>'],
    [
      '{"a": "{{v}}", "b": {"c": {{v}}}}',
      {},
      `{"a": ${JSON.stringify(v)}, "b": {"c": ${JSON.stringify(v)}}}`,
    ],
    ['{{v}},"{{v}}"', { name: 'a.csv.hbs' }, `"'=<""a"",'b'>&","'=<""a"",'b'>&"`],
    ['a={{v}}', { type: 'application/x-www-form-urlencoded' }, `a=${encodeURIComponent(v)}`],
    ['<{{v}}', { type: 'text/plain' }, `<${v}`],
    ['<a>{{v}}{{escapeXml "<"}}</a>', { isOriginal: true }, `<a>${v}&lt;</a>`],
  ])
    it(`writes ${JSON.stringify([text, options])}`, () =>
      assert.equal(render(text, { v }, options), expected));

  it('refuses a character that XML cannot carry', () =>
    assert.throws(() => render('<a>{{v}}</a>', { v: '\u0001' }), /cannot carry/));

  it('warns of each value that the original format leaves as it is', () => {
    const { findings } = compiled('<a b="{{x}}">{{escapeXml y}}\n{{z}}{{uuid}}</a>', { isOriginal: true });
    const code = 'SUTRA.TEMPLATE.VALUE_UNESCAPED';
    assert.deepEqual(
      findings.map((each) => [each.code, each.place.line]),
      [
        [code, 1],
        [code, 2],
      ],
    );
  });
});

describe('the place of a value', () => {
  const signs = [
    ']',
    ']]>',
    '>',
    '<',
    '&',
    '"',
    "'",
    ',',
    ': ',
    ' #',
    '\\',
    '\n',
    '\r',
    '\t',
    ' ',
    '-',
    '{',
    'a',
    '1',
    'true',
    '\u0085',
  ];
  const texts = fc.array(fc.constantFrom(...signs), { maxLength: 6 }).map((parts) => parts.join(''));
  const cells = (row) =>
    [...`${row},`.matchAll(/(?:"((?:[^"]|"")*)"|([^,\r\n]*)),/gy)].map(
      ([, quoted, plain]) => plain ?? quoted.replaceAll('""', '"'),
    );
  const lines = (text) => text.split('\n').map((line) => JSON.parse(line));
  const codes = (...args) => [...new Set(compiled(...args).findings.map(({ code }) => code))];

  for (const [text, options, read, expected] of [
    [
      'For {{v}},"a, {{v}}",x{{v}}{{v}}',
      { type: 'text/csv' },
      cells,
      (v) => [`For ${v}`, `a, ${v}`, `x${v}${v}`],
    ],
    ['<a><![CDATA[]{{v}}{{v}}>]]>{{v}}</a>', {}, (xml) => readXmlRoot(xml).text, (v) => `]${v}${v}>${v}`],
    ['["{{v}}"]\n[{{v}}]', { type: 'application/x-ndjson' }, lines, (v) => [[v], [v]]],
    ['["{{v}}"]', { type: 'application/x-amz-json-1.1' }, JSON.parse, (v) => [v]],
    ['["{{v}}"]', { name: 'a.json.hbs', type: 'application/vnd.shop' }, JSON.parse, (v) => [v]],
    [
      `a: {{v}} # {{v}}\nb: it's {{v}}\nc: ['x''{{v}}', "{{v}}", {{v}}]\nd:\n  - e: |\n      {{v}}\n      z\n    f: >-\n      y\n      {{v}}\nn: -{{n}}`,
      { name: 'a.yaml.hbs' },
      parse,
      (v) => ({ a: v, b: `it's ${v}`, c: [`x'${v}`, v, v], d: [{ e: `${v}\nz\n`, f: `y ${v}` }], n: -5 }),
    ],
  ] as const)
    it(`gives the reader any text back from ${JSON.stringify([text, options])}`, () => {
      fc.assert(
        fc.property(texts, (v) => assert.deepEqual(read(render(text, { v, n: 5 }, options)), expected(v))),
        { seed: 1, numRuns: 50 },
      );
      assert.deepEqual(codes(text, options), []);
    });

  it('guards against a formula only at the beginning of a cell', () =>
    assert.equal(render('{{v}} x;x {{v}}', { v: '=1' }, { type: 'text/csv' }), "'=1 x;x =1"));

  for (const [text, options] of [
    ['NAD+{{v}}', { type: 'application/edifact' }],
    ["SELECT '{{v}}'", { name: 'a.sql.hbs' }],
    ['<a b={{v}}/>', {}],
    ['<a><![CDATA[{"b": "{{v}}"}]]></a>', {}],
    ['<a><!-- {{v}} --></a>', {}],
    ['<a><![CDATA[<b>{{v}}</b>]]></a>', {}],
    ['<script>f("{{v}}")</script>', { type: 'text/html' }],
    ['{"a": "{{json v}}"}', {}],
    ['a; {{v}},b', { type: 'text/csv' }],
  ] as const)
    it(`warns of ${text}, unless it has three braces`, () => {
      assert.deepEqual(codes(text, options), ['SUTRA.TEMPLATE.ESCAPING_UNKNOWN']);
      assert.deepEqual(codes(text.replace(/\{\{.*?\}\}/, '{$&}'), options), []);
    });

  it('fails on a character that XML cannot carry, even in a CDATA section', () => {
    assert.throws(() => render('<a><![CDATA[{{v}}]]></a>', { v: '\u0001' }), /XML cannot carry/);
  });
});

describe('XSLT', () => {
  const sheet = (body) =>
    `<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform" xmlns:p="urn:p"><xsl:output omit-xml-declaration="yes"/><xsl:param name="o"/><xsl:template match="/">${body}</xsl:template></xsl:stylesheet>`;
  const name = 'a.xsl';

  it('writes literal elements, parameters and elements of the received XML', () => {
    const body = `<p:a id="{$o/id}-{{x}}"> <b xmlns="urn:b">Dear <xsl:value-of select="//*[local-name()='N']"/>, hello</b><c n="{$o/none}"/></p:a>`;
    assert.equal(
      render(
        sheet(body),
        { o: { id: '"1' }, sourceXml: '<r xmlns:x="urn:x"><s><x:N>A&amp;B</x:N></s><N>2</N></r>' },
        { name },
      ),
      '<p:a xmlns:p="urn:p" id="&quot;1-{x}"><b xmlns="urn:b">Dear A&amp;B, hello</b><c n=""/></p:a>',
    );
  });

  for (const body of [
    '<xsl:for-each select="a"/>',
    `<a b="{document('x')}"/>`,
    '<a b="{$other}"/>',
    '<xsl:value-of select="$o" disable-output-escaping="yes"/>',
  ])
    it(`refuses ${body}`, () =>
      assert.equal(compiled(sheet(body), { name }).findings[0].code, 'SUTRA.TEMPLATE.INVALID'));
});
