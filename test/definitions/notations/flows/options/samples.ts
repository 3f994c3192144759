/** Makes a small flow for each option of each step, from the JSON Schema of flows. A new option gets its sample without an edit here. */
import { readFileSync } from 'node:fs';
import { decisionModel, inputData, literal } from '../../../../support/decisions.ts';
import { PACKAGE } from '../flow-package.ts';
import { file } from '../program-steps.ts';

const { definitions } = JSON.parse(
  readFileSync(new URL('../../../../../docs/flow.schema.json', import.meta.url), 'utf8'),
);

/** This stands for a key that the author chooses. */
const OWN_KEY = 'own';
const BY_KIND = {
  channel: 'incoming',
  expression: '=known.any',
  constant: '=known.any',
  duration: 'PT7M',
  finding: 'TRANSIENT_LOST',
  id: 'given-id',
  'media-type': 'text/html',
  schema: 'urn:answer',
  variable: 'taken',
  steps: [{ call: 'inner' }],
};

/** The schema does not tell what these values must be. */
const BY_NAME = [
  [/^call$|send(\.channel)?$/, 'outgoing'],
  [/(timer|after|due|follow-up)$/, 'PT7M'],
  [/\.at$/, '2040-01-31T09:00:00Z'],
  [/every$/, 'R3/PT7M'],
  [/validators$/, 'word.dmn'],
  [/^flow\.output\.own$/, '=word'],
  [/^try$/, [{ call: 'beside' }]],
  [/^render$/, 'page.hbs'],
  [/^flow$/, 'other'],
  [/^(break|next|rethrow)$/, true],
  [/^compensate$/, 'all'],
  [/^for-each$/, 'item'],
  [/collect\.own$/, 'item'],
];

/** An option that has no meaning alone gets these beside it. */
const NEEDS = [
  [/^call\.retry$/, { timeout: 'PT1H' }],
  [/calendar$/, { after: 'P7D' }],
  [/on-conflict$/, { unique: true }],
  [/overlap$/, { channel: undefined, timer: 'R/PT1H' }],
  [/on-timeout\.every$/, { continue: true }],
];

const lookUp = (table, name) => table.find(([pattern]) => pattern.test(name))?.[1];

/** Lists the values of a schema, one for each place in it. `write` puts a leaf into that place of the smallest valid value. */
function placesIn(schema, name) {
  const kind = schema.$ref?.split('/').at(-1);
  const leaf = (value) => [{ name, value: lookUp(BY_NAME, name) ?? value, kind, write: (given) => given }];
  if (kind !== undefined) return kind in BY_KIND ? leaf(BY_KIND[kind]) : placesIn(definitions[kind], name);
  if (schema.type === 'object') return placesInMapping(schema, name);
  if (schema.anyOf ?? schema.allOf)
    return (schema.anyOf ?? schema.allOf).flatMap((each) => placesIn(each, name));
  if (schema.type === 'array') return placesInList(schema, name);
  if (schema.enum) return schema.enum.filter(Boolean).map((word) => ({ ...leaf(word)[0], word }));
  const value = { string: 'word', integer: 3, number: 3, boolean: true }[[schema.type].flat()[0]];
  return value === undefined ? [] : leaf(value);
}

function placesInList({ items }, name) {
  const first = {
    choose: [{ when: '=known.other' }],
    wait: [{ timer: 'PT1H' }],
    parallel: [[{ call: 'beside' }]],
  };
  const before = first[name.replace(/\.(all|any)$/, '')] ?? [];
  const itemName = ['wait', 'start'].includes(name) ? `${name}[]` : name;
  return placesIn(items, itemName).map((place) => ({
    ...place,
    write: (leaf) => [...before, place.write(leaf)],
  }));
}

function placesInMapping(schema, name) {
  const { properties = { [OWN_KEY]: schema.additionalProperties }, required = [] } = schema;
  const choices = (schema.oneOf ?? schema.allOf?.[0].anyOf ?? []).map((choice) => choice.required[0]);
  const verb = name === '' ? required[0] : null;
  const placesOf = (key) => placesIn(properties[key], key === verb ? verb : `${verb ?? name}.${key}`);
  return Object.keys(properties).flatMap((key) => {
    const others = [...required, ...(choices.includes(key) ? [] : choices.slice(0, 1))];
    const smallest = Object.fromEntries(
      others.map((other) => [other, placesOf(other).map(({ write, value }) => write(value))[0]]),
    );
    const needed = lookUp(NEEDS, `${verb ?? name}.${key}`);
    return placesOf(key).map((place) => ({
      ...place,
      isRequired: place.isRequired ?? [...required, ...choices, OWN_KEY].includes(key),
      write: (leaf) => ({
        ...smallest,
        ...needed,
        [key]: leaf === undefined && !('isRequired' in place) ? undefined : place.write(leaf),
      }),
    }));
  });
}

/** Some steps can stand only inside another. */
function withSurroundings(step) {
  const [verb] = Object.keys(step);
  if (['break', 'next'].includes(verb))
    return [
      {
        repeat: { 'at-most': 2 },
        steps: [{ choose: [{ when: '=known.other', steps: [step] }] }, { call: 'beside' }],
      },
    ];
  // A flow implies its last end, so a conversion leaves that one out.
  if (verb === 'end') return [{ choose: [{ when: '=known.other', steps: [step] }] }, { call: 'beside' }];
  if (verb === 'rethrow') return [{ try: [{ call: 'beside' }], 'on-error': { steps: [step] } }];
  if (verb === 'compensate') return [{ call: 'beside', compensate: [{ call: 'inner' }] }, step];
  return [step];
}

/** The variables `known` and `probe` have the schema `FIELDS`. At a start, only `payload` does. */
function flowWith(step) {
  if ('start' in step)
    return JSON.stringify({ steps: [step, { call: 'beside' }] }).replaceAll(/=(known|probe)\./g, '=payload.');
  const begin = [
    { start: 'first', variable: 'known', alias: { [OWN_KEY]: '=payload.any' } },
    { set: { probe: '=known' } },
  ];
  return JSON.stringify({ steps: [...begin, ...withSurroundings(step)] });
}

const all = [definitions.start, ...definitions.step.anyOf.filter((each) => '$ref' in each)]
  .flatMap((schema) => placesIn(schema, ''))
  .map((place) => ({
    ...place,
    title: place.word === undefined ? place.name : `${place.name}: ${place.word}`,
    flow: (leaf) => flowWith(place.write(leaf)),
  }));

/** An option that may stand under its verb or beside it is listed once. `flow(undefined)` leaves the option out. */
export const allOptions = all.filter(
  (option, index) => all.findIndex(({ title }) => title === option.title) === index,
);

const FIELDS = { any: {}, other: {}, nested: { type: 'object' } };
const SCHEMA = JSON.stringify({ type: 'object', properties: FIELDS, additionalProperties: false });

/** A schema is slow to compile, so only a flow that reads a field for its type gets one. */
function channelFiles(text) {
  const isTyped = /\.nest/.test(text);
  const incoming = (name) => ({
    name,
    transport: 'http',
    bind: `POST /${name}`,
    ...(isTyped && { codec: 'urn:data' }),
  });
  const pulled = (name) => ({ name, transport: 'pull' });
  const channels = [...['first', 'incoming'].map(incoming), ...['outgoing', 'inner', 'beside'].map(pulled)];
  return {
    'channels.yaml': JSON.stringify({
      channels: channels.filter(({ name }) => name === 'inner' || text.includes(name)),
    }),
    ...(isTyped && { 'schemas/data/word.json': SCHEMA }),
  };
}

/** These are compiled only for the options that name them. */
const NAMED_FILES = [
  [/^flow\.output\.own/, { 'flows/other.yaml': 'steps: [{ call: inner }]' }],
  [/^flow\.output/, { 'flows/other.yaml': 'inputs: {}\nresult: { a: 1 }\nsteps: [{ call: inner }]' }],
  [/^flow/, { 'flows/other.yaml': 'steps: [{ call: inner }]' }],
  [/^render/, { 'templates/page.hbs': '{{own}}' }],
  [
    /^decide\.input/,
    { 'rules/word.dmn': decisionModel(inputData(OWN_KEY) + literal('word', OWN_KEY, { inputs: [OWN_KEY] })) },
  ],
  [/^decide|validators/, { 'rules/word.dmn': decisionModel(literal('word', '{ a: 1 }'), 'word') }],
  [/calendar$/, { 'package.yaml': `${PACKAGE}\ncalendars: { word: { zone: Europe/Berlin } }` }],
  [/redactors/, { 'redactors/word.hbs': '/other' }],
  [/form$/, { 'forms/word.json': '{ "type": "object", "properties": { "a": { "type": "string" } } }' }],
];

/** Returns the files of a package whose process `p` is the text, a flow or a BPMN file. */
export function packageWith({ name }, text) {
  const path = text.startsWith('<') ? 'bpmn/p.bpmn' : 'flows/p.yaml';
  return Object.entries({
    'package.yaml': PACKAGE,
    ...channelFiles(text),
    ...lookUp(NAMED_FILES, name),
    ...(text.includes('urn:answer') && { 'schemas/answer/default.json': '{}' }),
    [path]: text,
  }).map(([at, content]) => file(content, at));
}
