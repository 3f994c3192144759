/**
 * Compares two OpenAPI documents. A request that the old one allows must still be allowed, and an answer must still
 * have all that the old one promised. Answers may gain fields, and their enumerations may gain values.
 */
const UPPER_BOUNDS = ['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems', 'maxProperties'];
const LOWER_BOUNDS = ['minimum', 'exclusiveMinimum', 'minLength', 'minItems', 'minProperties'];
const RULES = ['pattern', 'format', 'multipleOf', 'uniqueItems', 'contentEncoding', 'not'];

type Side = 'request' | 'answer';
const show = (value): string => JSON.stringify(value);
const fewest = (lists: string[][]) => lists.toSorted((one, other) => one.length - other.length)[0];
const valuesOf = (schema) => ('const' in schema ? [schema.const] : schema.enum);

/** One line for each break. A named schema is reported once, under its name. */
export function openApiBreaks(old, now): string[] {
  const comparison = new Comparison(old, now);
  const operations = operationsOf(now);
  const breaks = [...operationsOf(old)].flatMap(([key, before]) => {
    const after = operations.get(key);
    return after === undefined ? [`${before.name} is gone`] : comparison.ofOperation(before, after);
  });
  return [...new Set(breaks)].sort();
}

/** Clients do not see the names of a path's parameters, so those count by position. */
function operationsOf({ paths }) {
  return new Map(
    Object.entries(paths).flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, operation]) => [
        `${method} ${path.replaceAll(/\{.*?\}/g, '{}')}`,
        { ...operation, path, name: `${method.toUpperCase()} ${path}` },
      ]),
    ),
  );
}

function parametersOf({ path, parameters = [] }) {
  const nameOf = (each) =>
    each.in === 'path' ? `parameter ${path.match(/\{.*?\}/g).indexOf(`{${each.name}}`) + 1}` : each.name;
  return {
    properties: Object.fromEntries(parameters.map((each) => [nameOf(each), each.schema])),
    required: parameters.filter(({ required }) => required).map(nameOf),
    additionalProperties: false,
  };
}

const responseOf = (response, { components }) =>
  response?.$ref === undefined ? response : components.responses[response.$ref.split('/').at(-1)];

const fieldOf = ({ properties, patternProperties = {} }, name: string) =>
  properties?.[name] ??
  Object.entries(patternProperties).find(([pattern]) => new RegExp(pattern).test(name))?.[1];

/** The forms that a schema allows, each with at most one type. */
function alternativesOf(schema, document, place: string) {
  if (schema.$ref !== undefined) {
    const name = schema.$ref.split('/').at(-1);
    return alternativesOf(document.components.schemas[name], document, name);
  }
  const { anyOf, oneOf, allOf, ...own } = schema === true ? {} : schema;
  const merge = (bases, others) =>
    bases.flatMap((base) =>
      others.map((other) => ({
        ...base,
        ...other,
        properties: { ...base.properties, ...other.properties },
        required: [...(base.required ?? []), ...(other.required ?? [])],
      })),
    );
  const expand = (part) => alternativesOf(part, document, place);
  // In `type: ['string', 'null']`, bounds, formats and fields say nothing about null.
  let forms = [own.type]
    .flat()
    .map((type) => ({ ...(type === 'null' ? { enum: valuesOf(own) } : own), type, place }));
  if (anyOf ?? oneOf) forms = merge(forms, (anyOf ?? oneOf).flatMap(expand));
  for (const part of allOf ?? []) forms = merge(forms, expand(part));
  return forms;
}

class Comparison {
  readonly #old;
  readonly #now;
  /** Of named schemas. A pair that is being compared counts as equal, which ends recursion. */
  readonly #results = new Map<string, string[]>();

  constructor(old, now) {
    this.#old = old;
    this.#now = now;
  }

  ofOperation(old, now): string[] {
    const { name } = old;
    const breaks = this.#of(parametersOf(old), parametersOf(now), 'request', `${name} `);
    if (old.operationId !== now.operationId) breaks.push(`${name} is no longer named ${old.operationId}`);
    if (now.requestBody?.required && !old.requestBody?.required) breaks.push(`${name} now needs a body`);
    const isOpen = ({ security = [] }) =>
      security.length === 0 || security.some((each) => show(each) === '{}');
    if (isOpen(old) && !isOpen(now)) breaks.push(`${name} now needs a credential`);
    breaks.push(...this.#ofContent(old.requestBody, now.requestBody, 'request', `${name} body`));
    // The record holds each error code to its status. A route may stop giving one, but the form of errors stays.
    for (const [status, answer] of Object.entries(old.responses)) {
      if (Number(status) >= 400 && !(status in now.responses)) continue;
      breaks.push(
        ...this.#ofContent(
          responseOf(answer, this.#old),
          responseOf(now.responses[status], this.#now),
          'answer',
          `${name} ${status}`,
        ),
      );
    }
    return breaks;
  }

  #ofContent(old, now, side: Side, place: string): string[] {
    if (old !== undefined && now === undefined) return [`${place} is gone`];
    return Object.entries(old?.content ?? {}).flatMap(([type, { schema = {} }]) =>
      now.content?.[type] === undefined
        ? [`${place} as ${type} is gone`]
        : this.#of(schema, now.content[type].schema ?? {}, side, place),
    );
  }

  #of(old, now, side: Side, place: string): string[] {
    if (old.$ref === undefined) return this.#ofAlternatives(old, now, side, place);
    const key = `${side} ${old.$ref} ${show(now)}`;
    if (!this.#results.has(key)) {
      this.#results.set(key, []);
      this.#results.set(key, this.#ofAlternatives(old, now, side, place));
    }
    return this.#results.get(key);
  }

  #ofAlternatives(old, now, side: Side, place: string): string[] {
    const olds = alternativesOf(old, this.#old, place);
    const nows = alternativesOf(now, this.#now, place);
    const [from, to] = side === 'request' ? [olds, nows] : [nows, olds];
    const breaks = from.flatMap((one) => {
      const fitting = to.filter(
        ({ type }) =>
          type === undefined || type === one.type || (type === 'number' && one.type === 'integer'),
      );
      const results = fitting.map((other) =>
        side === 'request' ? this.#ofRequest(one, other) : this.#ofAnswer(other, one),
      );
      const verb = side === 'request' ? 'no longer takes' : 'may now be';
      return fewest(results) ?? [`${place} ${verb} ${one.type ?? 'any value'}`];
    });
    if (side === 'request' && 'default' in Object(old) && show(old.default) !== show(now.default))
      breaks.push(`${place} no longer defaults to ${show(old.default)}`);
    return breaks;
  }

  #ofRequest(old, now): string[] {
    const { place } = old;
    const tighter = [
      ...UPPER_BOUNDS.filter((key) => now[key] < (old[key] ?? Infinity)),
      ...LOWER_BOUNDS.filter((key) => now[key] > (old[key] ?? (key.endsWith('imum') ? -Infinity : 0))),
      ...RULES.filter((key) => key in now && show(now[key]) !== show(old[key])),
    ];
    const breaks = tighter.map((key) => `${place} now has ${key} ${show(now[key])}`);
    const [before, after] = [valuesOf(old), valuesOf(now)];
    for (const value of after === undefined ? [] : (before ?? [undefined]))
      if (!after.includes(value)) breaks.push(`${place} no longer takes ${show(value) ?? 'any value'}`);
    for (const name of now.required ?? [])
      if (!old.required?.includes(name)) breaks.push(`${at(place, name)} is newly required`);
    if (now.additionalProperties === false && old.additionalProperties !== false)
      breaks.push(`${place} no longer takes other fields`);
    return [...breaks, ...this.#ofParts(old, now, 'request')];
  }

  #ofAnswer(old, now): string[] {
    const { place } = old;
    const absent = (old.required ?? []).filter(
      (name) => now.properties?.[name] && !now.required?.includes(name),
    );
    const changed = ['const', 'format', 'contentEncoding'].filter(
      (key) =>
        key in old && old[key] !== now[key] && !(now.enum ?? now['x-extensible-enum'])?.includes(old[key]),
    );
    return [
      ...absent.map((name) => `${at(place, name)} may now be absent`),
      ...changed.map((key) => `${place} no longer has ${key} ${show(old[key])}`),
      ...this.#ofParts(old, now, 'answer'),
    ];
  }

  #ofParts(old, now, side: Side): string[] {
    const { place } = old;
    const fields = Object.entries(old.properties ?? {}).flatMap(([name, before]) => {
      const after = fieldOf(now, name);
      return after === undefined
        ? [`${at(place, name)} is gone`]
        : this.#of(before, after, side, at(place, name));
    });
    const items = ['items', 'additionalProperties', 'propertyNames']
      .filter((key) => old[key] !== false && now[key] !== false && (key in old || key in now))
      .flatMap((key) => {
        const any = key === 'propertyNames' ? { type: 'string' } : {};
        return this.#of(old[key] ?? any, now[key] ?? any, side, `${place}[]`);
      });
    return [...fields, ...items];
  }
}

const at = (place: string, name: string): string => (place.endsWith(' ') ? place + name : `${place}.${name}`);
