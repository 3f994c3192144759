/**
 * Random versions of a package with schemas, and random changes to them.
 *
 * A version is `{ flow, contract }`. Its flow is a generated one with groups of steps added, also among undo steps and in called flows:
 * `sureSourceN` gets data, `sureAskN` calls the channel `typed` and keeps its answer in `gotN`, and later `sureReadN` passes one
 * field of that answer on as `read`. The contract lists the fields of that channel's `input` and `answer`.
 */
import { compilePackage } from '../../../../../definitions/package/package.ts';
import { filesOf } from './engine-run.ts';
import { allIn, listsOf } from './steps.ts';

/** Each type has values at its edges, and may name a type that allows more. */
const TYPES = {
  small: { schema: { type: 'integer', minimum: 1, maximum: 9 }, values: [1, 9], wider: 'integer' },
  integer: { schema: { type: 'integer' }, values: [-3, 500], wider: 'number' },
  number: { schema: { type: 'number' }, values: [0.5, 2] },
  two: { schema: { enum: ['a', 'b'] }, values: ['a', 'b'], wider: 'three' },
  three: { schema: { enum: ['a', 'b', 'c'] }, values: ['a', 'c'], wider: 'short' },
  short: { schema: { type: 'string', maxLength: 3 }, values: ['', 'xyz'], wider: 'string' },
  string: { schema: { type: 'string' }, values: ['a', 'a long one'] },
  flag: { schema: { type: 'boolean' }, values: [true, false] },
  numbers: { schema: { type: 'array', items: { type: 'number' } }, values: [[], [1.5]] },
};
const typeNames = Object.keys(TYPES);

/** A field with `isNested` is inside the object `part`. Its `key` outlasts a change of its name. */
const SOURCE = { fields: typeNames.map((type) => ({ name: type, type, isRequired: true })) };

export const pathOf = ({ name, isNested }) => (isNested ? `part.${name}` : name);

export function schemaOf({ fields, isClosed, hasReference }) {
  const objectOf = (own, more = {}) => ({
    type: 'object',
    properties: { ...Object.fromEntries(own.map(({ name, type }) => [name, TYPES[type].schema])), ...more },
    required: [...own.flatMap(({ name, isRequired }) => (isRequired ? name : [])), ...Object.keys(more)],
    ...(isClosed && { additionalProperties: false }),
  });
  const part = objectOf(fields.filter(({ isNested }) => isNested));
  const outer = fields.filter(({ isNested }) => !isNested);
  return hasReference
    ? { ...objectOf(outer, { part: { $ref: '#/$defs/part' } }), $defs: { part } }
    : objectOf(outer, { part });
}

/** Returns a value that has the fields of `contract.input` or `contract.answer`. */
export function valueOf({ fields }, random, hasOptional = true) {
  const value = { part: {} };
  for (const { name, type, isNested, isRequired } of fields)
    if (isRequired || hasOptional) (isNested ? value.part : value)[name] = random.pick(TYPES[type].values);
  return value;
}

function newField(random, name, isRequired = random.chance(0.6)) {
  return {
    key: name,
    name,
    type: random.pick(typeNames),
    isRequired,
    isNested: random.chance(0.3),
    isConstant: random.chance(0.4),
  };
}

export function typedVersion(generated, random) {
  const sideOf = (prefix) => ({
    fields: Array.from({ length: random.between(2, 4) }, (_, index) => newField(random, `${prefix}${index}`)),
    isClosed: random.chance(0.3),
  });
  const contract = { input: sideOf('in'), answer: sideOf('out'), reads: [] };
  const flow = structuredClone(generated);
  const lists = allIn(flow.steps)
    .flatMap(listsOf)
    .filter(({ length }) => length > 0);
  const chosen = lists.filter(() => random.chance(0.2)).slice(0, 3);
  if (chosen.length === 0 || random.chance(0.7)) chosen.push(flow.steps);
  for (const [index, list] of chosen.entries()) {
    const first = list === flow.steps ? 2 : 0;
    const isCopied = random.chance(0.3);
    contract.reads.push({
      key: random.pick(contract.answer.fields).key,
      variable: `${isCopied ? 'copy' : 'got'}${index}`,
    });
    // The last step of a list may leave it, so nothing is added after it.
    list.splice(random.between(first, Math.max(first, list.length - 1)), 0, {
      call: 'work',
      id: `sureRead${index}`,
    });
    list.splice(
      first,
      0,
      { call: 'source', id: `sureSource${index}`, input: { at: '=[]' }, output: `source${index}` },
      { call: 'typed', id: `sureAsk${index}`, output: `got${index}` },
      ...(isCopied ? [{ set: { [`copy${index}`]: `=got${index}` }, id: `copy${index}` }] : []),
    );
  }
  return withInputs({ flow, contract });
}

/** Returns the field of the answer that the step with this id reads, if it reads one. */
export function fieldReadBy({ contract: { reads, answer } }, id) {
  return answer.fields.find(({ key }) => key === reads[/^sureRead(\d+)$/.exec(id)?.[1]]?.key);
}

/** Makes the added steps follow the contract, as an author does after a change. */
function withInputs(version) {
  const { input, reads } = version.contract;
  for (const step of allIn(version.flow.steps)) {
    const [, role, index] = /^sure(Ask|Read)(\d+)$/.exec(step.id) ?? [];
    const read = fieldReadBy(version, step.id);
    if (role === 'Read')
      step.input = { read: read === undefined ? 0 : `=${reads[index].variable}.${pathOf(read)}` };
    if (role !== 'Ask') continue;
    // Every second call leaves out the optional fields.
    const sent = input.fields.filter(({ isRequired }) => isRequired || index % 2 === 0);
    const textOf = ({ type, isConstant }) =>
      isConstant ? JSON.stringify(TYPES[type].values[1]) : `source${index}.${type}`;
    const nested = sent.filter(({ isNested }) => isNested).map((field) => `${field.name}: ${textOf(field)}`);
    step.input = { part: `={${nested.join(', ')}}` };
    for (const field of sent) if (!field.isNested) step.input[field.name] = `=${textOf(field)}`;
  }
  return version;
}

/** Each edit changes one side of a contract. `isSafe` says, before the edit, whether it can harm no instance of the old version. */
const EDITS = {
  'rename a field': { edit: ({ field }) => (field.name += 'New') },
  'move a field': { edit: ({ field }) => (field.isNested = !field.isNested) },
  'change a type': { edit: ({ field, random }) => (field.type = random.pick(typeNames)) },
  'remove a field': {
    edit: ({ side, field }) => side.fields.splice(side.fields.indexOf(field), 1),
    isSafe: ({ isInput, side, field, isRead }) => (isInput ? !side.isClosed : !field.isRequired && !isRead),
  },
  'add an optional field': {
    edit: ({ side, random }) => side.fields.push(newField(random, 'added', false)),
    isSafe: ({ isInput, side }) => isInput || !side.isClosed,
  },
  'add a required field': {
    edit: ({ side, random }) => side.fields.push(newField(random, 'added', true)),
    isSafe: ({ isInput, side }) => !isInput && !side.isClosed,
  },
  'require a field': { edit: ({ field }) => (field.isRequired = true), isSafe: ({ isInput }) => !isInput },
  'make a field optional': {
    edit: ({ field }) => (field.isRequired = false),
    isSafe: ({ isInput }) => isInput,
  },
  'widen a type': {
    edit: ({ field }) => (field.type = TYPES[field.type].wider ?? field.type),
    isSafe: ({ isInput }) => isInput,
  },
  'narrow a type': {
    edit: ({ field }) =>
      (field.type = typeNames.find((name) => TYPES[name].wider === field.type) ?? field.type),
    isSafe: ({ isInput }) => !isInput,
  },
  'forbid other fields': { edit: ({ side }) => (side.isClosed = true), isSafe: () => true },
  'use a reference': { edit: ({ side }) => (side.hasReference = true), isSafe: () => true },
};

/** Returns the next version. `isSafe` is about a deployment, and says nothing of a migration. */
export function changeOf(version, random) {
  const next = structuredClone(version);
  const [name, { edit, isSafe }] = random.pick(Object.entries(EDITS));
  const sideName = random.pick(['input', 'answer']);
  const side = next.contract[sideName];
  const field = random.pick(side.fields);
  const isRead = next.contract.reads.some(({ key }) => key === field.key);
  const at = { side, field, random, isRead, isInput: sideName === 'input' };
  const change = { name, sideName, key: field.key, isSafe: isSafe?.(at) ?? false };
  edit(at);
  return { ...change, next: withInputs(next) };
}

export function compileVersion({ flow, contract }) {
  const channels = `{ name: source, transport: pull, codec: 'urn:source' },
    { name: typed, transport: pull, codec: 'urn:answer', task: { input: 'urn:input' } }, `;
  const files = filesOf(flow).map(({ path, content }) => ({
    path,
    content:
      path === 'channels.yaml'
        ? Buffer.from(Buffer.from(content).toString().replace('[', `[${channels}`))
        : content,
  }));
  const schemas = Object.entries({ source: SOURCE, input: contract.input, answer: contract.answer }).map(
    ([name, side]) => ({
      path: `schemas/${name}/default.json`,
      content: Buffer.from(JSON.stringify(schemaOf(side))),
    }),
  );
  return compilePackage([...files, ...schemas]);
}

/** Splits the label of a call into its step's id and its request, which has no field that is null. Other labels give neither. */
export function callOf(label) {
  const [, id, request] = /call (\w+) (.*)/.exec(label ?? '') ?? [];
  return id === undefined ? {} : { id, request: JSON.parse(request) };
}

/** Returns what a worker of the version answers to an added call, or undefined for another label. */
export function typedAnswer({ contract }, label, random, hasOptional = true) {
  const { id = '' } = callOf(label);
  if (id.startsWith('sureSource')) return { result: valueOf(SOURCE, random) };
  return id.startsWith('sureAsk') ? { result: valueOf(contract.answer, random, hasOptional) } : undefined;
}
