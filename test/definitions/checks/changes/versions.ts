/** Small packages whose versions differ in one thing. JSON is YAML, so every file but a string is written as JSON. */
import assert from 'node:assert/strict';
import { compilePackage } from '../../../../definitions/package/package.ts';

export const [number, string] = [{ type: 'number' }, { type: 'string' }];

/** A name that ends in `?` is optional. */
export function object(fields, more = {}) {
  const properties = Object.fromEntries(
    Object.entries(fields).map(([name, schema]) => [name.replace('?', ''), schema]),
  );
  return {
    type: 'object',
    properties,
    required: Object.keys(fields).filter((name) => !name.endsWith('?')),
    ...more,
  };
}

export const pause = { wait: { timer: 'P1D' } };

/** Returns the files by path. `input` and `answer` are the schemas of the pull channel `book`, and `message` that of `paid`. */
export function filesOf({
  tenant = 't',
  module = 'm',
  version = '1',
  input,
  answer,
  message,
  task,
  steps,
  ...more
}) {
  const book = {
    name: 'book',
    transport: 'pull',
    codec: answer && 'urn:answer',
    task: { input: input && 'urn:input', ...task },
  };
  const paid = { name: 'paid', transport: 'http', codec: 'urn:message' };
  const files = {
    'package.yaml': { labels: { tenant, module, version }, environment: more.environment },
    'channels.yaml': { channels: more.channels ?? [book, ...(message ? [paid] : [])] },
    [`flows/${module}.yaml`]: { steps: steps ?? [pause], ...more.flow },
    'schemas/input/default.json': input,
    'schemas/answer/default.json': answer,
    'schemas/message/default.json': message,
    ...more.files,
  };
  return Object.fromEntries(
    Object.entries(files).flatMap(([path, data]) =>
      data === undefined ? [] : [[path, typeof data === 'string' ? data : JSON.stringify(data, null, 1)]],
    ),
  );
}

export function modelOf(version) {
  const files = Object.entries(filesOf(version)).map(([path, text]) => ({
    path,
    content: Buffer.from(text),
  }));
  const { model, findings } = compilePackage(files);
  assert.ok(model, JSON.stringify(findings));
  return model;
}

/** A version that books the field of this name. */
export function booking(field, more = {}) {
  return {
    input: object({ [field]: number }),
    steps: [pause, { call: 'book', input: { [field]: 100 } }],
    ...more,
  };
}

/** An invoice waits for its payment. The options change its two channels, its two steps and its key. */
export function invoicing({
  module = 'm',
  key = 'id',
  variable = 'invoice',
  alias,
  invoices,
  payments,
  start,
  wait,
  before = [],
  ...more
} = {}) {
  const channel = (name) => ({
    name,
    transport: 'http',
    bind: `POST /channels/${module}/${name}`,
    'ack-mode': 'on-persist',
  });
  return {
    module,
    channels: [
      { ...channel('invoices'), ...invoices },
      { ...channel('payments'), ...payments },
    ],
    steps: [
      {
        start: 'invoices',
        variable,
        alias: { [key]: { expression: `=${variable}.id`, unique: true, ...alias } },
        ...start,
      },
      ...before,
      wait === null
        ? pause
        : { wait: 'payments', variable: 'payment', alias: { [key]: '=payment.reference' }, ...wait },
    ],
    ...more,
  };
}
