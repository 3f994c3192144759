/** The types that an XSD gives to the values of a message, and the DOCTYPE that a schema may have. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runInSlices } from '../../../base/steps.ts';
import { XsdFiles } from '../../../definitions/data/xsd/xsd-files.ts';
import { ORDER, xsd } from './files.ts';

const PATH = 'schemas/a/a.xsd';
const NAMESPACES =
  'xmlns="urn:shop" xmlns:xs="http://www.w3.org/2001/XMLSchema" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"';

async function compile(text) {
  const files = new XsdFiles([{ path: PATH, content: Buffer.from(text) }]);
  const codec = await runInSlices(files.codecOf([PATH]));
  return {
    codec,
    findings: files.findings,
    read: (inside) => codec.readXml(`<R ${NAMESPACES}>${inside}</R>`, 20),
  };
}

const root = (members, globals = '') =>
  xsd(
    `<xs:element name="R"><xs:complexType><xs:sequence>${members}</xs:sequence></xs:complexType></xs:element>${globals}`,
  );
const element = (name, type, more = '') => `<xs:element name="${name}" type="${type}" ${more}/>`;
const simple = (name, inside) => `<xs:simpleType name="${name}">${inside}</xs:simpleType>`;
const MANY = 'maxOccurs="unbounded"';
const LIST = simple('List', '<xs:list itemType="xs:decimal"/>');

it('a pattern on which libxml2 gives up is a violation that says so', async () => {
  const words =
    '<xs:restriction base="xs:string"><xs:pattern value="([a-z]{1,9} ?){1,30}"/></xs:restriction>';
  const { read } = await compile(root(element('a', 'Words'), simple('Words', words)));
  const [violation, ...others] = read(`<a>${'a'.repeat(60)}!</a>`).violations;
  assert.deepEqual([violation.path, others], ['/a', []]);
  assert.match(violation.message, /libxml2 gave up on a pattern/);
  assert.deepEqual(read('<a>two words</a>').violations, []);
});

describe('the type of a value', () => {
  for (const [way, schema, inside, expected] of [
    [
      'xsi:type',
      root(
        `${element('a', 'Base')}<xs:element name="b"/>`,
        `<xs:complexType name="Base"/><xs:complexType name="Card"><xs:complexContent><xs:extension base="Base">
          <xs:sequence>${element('n', 'xs:decimal', MANY)}</xs:sequence></xs:extension></xs:complexContent></xs:complexType>`,
      ),
      '<a xsi:type="Card"><n>900.50</n></a><b xsi:type="xs:boolean">1</b>',
      { a: { n: [900.5] }, b: true },
    ],
    [
      'a substitution group',
      root(
        '<xs:element ref="a"/>',
        `${element('a', 'xs:int')}<xs:element name="b" substitutionGroup="a"/><xs:element name="c" substitutionGroup="b"/>`,
      ),
      '<c>1</c>',
      { c: 1 },
    ],
    [
      'defaults and fixed values',
      root(
        element('a', 'xs:int', 'default="5"') +
          element('absent', 'xs:int', 'default="5" minOccurs="0"') +
          element('b', 'B'),
        `<xs:attribute name="g" type="xs:int"/>
        <xs:complexType name="B"><xs:attribute name="f" type="xs:boolean" fixed="1"/><xs:attribute ref="g" default="2"/></xs:complexType>`,
      ),
      '<a/><b/>',
      { a: 5, b: { '@f': true, '@g': 2 } },
    ],
    [
      'white space',
      root(element('a', 'xs:token') + element('b', 'xs:normalizedString') + element('c', 'xs:string')),
      '<a> x\n y </a><b> x\ny</b><c> x\n</c>',
      { a: 'x y', b: ' x y', c: ' x\n' },
    ],
    ['a list', root(element('a', 'List', MANY), LIST), '<a> 1 2.5</a><a/>', { a: [[1, 2.5], []] }],
    [
      'the first member of a union that takes it',
      root(
        element('a', 'Union', MANY),
        simple('Zip', '<xs:restriction base="xs:string"><xs:pattern value="\\d{5}"/></xs:restriction>') +
          simple(
            'Union',
            '<xs:union memberTypes="xs:date Zip xs:positiveInteger xs:boolean xs:decimal xs:string"/>',
          ),
      ),
      '<a>01234</a><a>1</a><a>0</a><a>-1.5</a><a>1e3</a>',
      { a: ['01234', 1, false, -1.5, '1e3'] },
    ],
    [
      'a wildcard',
      root('<xs:any processContents="lax"/>', element('n', 'xs:int')),
      '<other><n>1</n></other>',
      { other: { n: 1 } },
    ],
    [
      'a name that stands twice',
      root(element('a', 'xs:int') + element('a', 'xs:int', 'minOccurs="0"')),
      '<a>1</a>',
      { a: [1] },
    ],
    [
      'nil',
      root(element('a', 'xs:int', `nillable="true" ${MANY}`)),
      '<a xsi:nil="1"/><a xsi:nil=" true "/>',
      { a: [null, null] },
    ],
  ] as const)
    it(`follows ${way}`, async () => {
      const { read, findings } = await compile(schema);
      const { payload, violations } = read(inside);
      assert.deepEqual([findings, violations, payload], [[], [], expected]);
    });

  it('takes a date with white space around it, if it is one', async () => {
    const { read } = await compile(root(element('a', 'xs:date')));
    const { payload, violations } = read('<a>\n  2026-01-31\n</a>');
    assert.deepEqual([violations, payload], [[], { a: '2026-01-31' }]);
    assert.equal(read('<a> 2026-01-32</a>').violations.length, 1);
  });

  it('takes a list and a null in JSON', async () => {
    const { codec } = await compile(
      root(element('a', 'List') + element('b', 'xs:int', 'nillable="true"'), LIST),
    );
    const { payload, violations } = codec.readValue({ R: { b: null, a: [1, 2.5] } }, 20);
    assert.deepEqual([violations, payload], [[], { a: [1, 2.5], b: null }]);
  });

  it('reads a number however it is padded, and refuses one that cannot be kept exactly', async () => {
    const { read } = await compile(root(element('a', 'xs:double')));
    assert.deepEqual(read(`<a>${' '.repeat(200)}${'0'.repeat(200)}9.5</a>`).payload, { a: 9.5 });
    for (const text of ['INF', '9'.repeat(35)])
      assert.throws(() => read(`<a>${text}</a>`), /"\/a" must be a finite number/);
  });
});

describe('the DOCTYPE of a schema', () => {
  const withDoctype = (subset) =>
    `<?xml version="1.0"?>\n<!DOCTYPE xs:schema ${subset}>\n${root(element('a', '&type;'))}`;

  it('may declare internal entities, and name the DTD of XSD', async () => {
    const schema = withDoctype(`PUBLIC "-//W3C//DTD XMLSchema 200102//EN" "XMLSchema.dtd" [
      <!ATTLIST xs:schema xmlns:p CDATA #FIXED "urn:p"> <!-- ]> --> <!ENTITY % p ''> <!ENTITY p 'xs'> <!ENTITY type "&p;:int"> ]`);
    assert.deepEqual((await compile(schema)).read('<a>1</a>').payload, { a: 1 });
  });

  for (const [what, subset, reason] of [
    ['an external DTD', 'SYSTEM "a.dtd"', /only internal/],
    ['an external entity', '[<!ENTITY type SYSTEM "a.txt">]', /only internal/],
    ['a parameter entity in use', `[<!ENTITY % p ''> %p;]`, /no parameter entity/],
    ['a default', '[<!ATTLIST xs:element minOccurs CDATA "0">]', /gives an attribute a default/],
    ['a circle', '[<!ENTITY type "&type;">]', /16 levels/],
    [
      'too much text',
      `[<!ENTITY a "${'x'.repeat(2_000)}"><!ENTITY type "${'&a;'.repeat(2_000)}">]`,
      /1000000 characters/,
    ],
  ])
    it(`may not have ${what}`, async () =>
      assert.match((await compile(withDoctype(subset))).findings[0].message, reason));
});
