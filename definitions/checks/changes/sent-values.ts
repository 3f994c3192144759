/** Describes the values that a step sends as JSON Schemas, from lint's types. Such a schema allows at least what is sent. */
import { isFeelNumber } from '../../data/values/number.ts';
import type { CompiledExpression } from '../../feel.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import { anyType, choicesOf, type StaticType } from '../../feel/check/static-type.ts';
import { constantOf } from '../../feel/compile/constants.ts';
import type { ParamDefinition } from '../../model/model.ts';
import { readsIn } from '../../model/variables/accesses.ts';
import { mayBeNull } from '../../model/variables/signature.ts';
import type { Site } from '../../model/variables/write-graph.ts';
import type { SchemaObject } from '../expressions/schema-types.ts';
import type { VariableTypes } from '../types/variable-types.ts';
import { PASSED_ON } from './schema-shapes.ts';

/** Types may contain themselves and share parts, so only this many of their parts are described. */
const MAX_PARTS = 2_000;
/** A value that passes through more variables than this may be null. */
const MAX_ASSIGNMENTS = 3;

export function schemaOfParams(
  params: readonly ParamDefinition[],
  types: VariableTypes,
  site: Site,
): SchemaObject {
  return exactObject(
    params.map(({ name, expression }) => [name, schemaOfExpression(expression, types, site)]),
  );
}

export function schemaOfExpression(
  expression: CompiledExpression,
  types: VariableTypes,
  site: Site,
): SchemaObject {
  const describe = (tree: Expression, type: StaticType): SchemaObject => {
    const value = constantOf(tree);
    if (value === null || isFeelNumber(value) || typeof value === 'string' || typeof value === 'boolean')
      return { const: value };
    if (tree.kind === 'context' && type.kind === 'context')
      return exactObject(
        tree.entries.map(({ key: { name }, value: entry }) => [
          name,
          describe(entry, type.entries.get(name) ?? anyType),
        ]),
      );
    if (tree.kind === 'list' && type.kind === 'list') {
      const items = { anyOf: tree.items.map((item) => describe(item, type.element)) };
      return { type: 'array', items, minItems: tree.items.length, maxItems: tree.items.length };
    }
    const schema = schemaOfType(type);
    const names = expression.names.filter((name) =>
      hasNode(tree, (node) => node.kind === 'name' && node.name === name),
    );
    if (isNeverNull({ ...expression, tree, names }, types, site, 0)) return schema;
    return { ...orNull(schema), ...(isOptional(tree, types, site, 0) && { [PASSED_ON]: true }) };
  };
  return describe(expression.tree, types.evaluate(expression, site).type);
}

function exactObject(fields: readonly (readonly [string, SchemaObject])[]): SchemaObject {
  const required = fields.map(([name]) => name);
  return { type: 'object', properties: Object.fromEntries(fields), required, additionalProperties: false };
}

function orNull(schema: SchemaObject): SchemaObject {
  return Object.keys(schema).length === 0 ? schema : { anyOf: [schema, { type: 'null' }] };
}

export function schemaOfType(
  type: StaticType,
  budget = { parts: MAX_PARTS },
  outer: readonly StaticType[] = [],
): SchemaObject {
  budget.parts -= 1;
  if (budget.parts < 0 || outer.includes(type)) return {};
  const inner = (each: StaticType): SchemaObject => schemaOfType(each, budget, [...outer, type]);
  switch (type.kind) {
    case 'any':
    case 'null':
      return {};
    case 'union':
      return { anyOf: type.members.map(inner) };
    case 'list':
      return { type: 'array', items: inner(type.element), minItems: type.hasItems ? 1 : 0 };
    case 'context': {
      const fields = [...type.entries].map(
        ([name, entry]) =>
          [name, type.nullable?.includes(name) === false ? inner(entry) : orNull(inner(entry))] as const,
      );
      const isClosed = type.others === 'impossible';
      return {
        type: 'object',
        ...((fields.length > 0 || isClosed) && { properties: Object.fromEntries(fields) }),
        required: type.required ?? [...type.entries.keys()],
        additionalProperties: !isClosed,
      };
    }
    default: {
      const choices = choicesOf(type);
      if (choices !== null) return { enum: choices };
      // JSON carries a date, a time or a duration as a string.
      return { type: type.kind === 'number' || type.kind === 'boolean' ? type.kind : 'string' };
    }
  }
}

function hasNode(tree: Expression, test: (node: Expression) => boolean): boolean {
  return test(tree) || childExpressions(tree).some((child) => hasNode(child, test));
}

/** An expression counts as never null if it has no null and no index, and reads only required fields of variables that are set. */
function isNeverNull(
  expression: CompiledExpression,
  types: VariableTypes,
  site: Site,
  depth: number,
): boolean {
  if (depth > MAX_ASSIGNMENTS || hasNode(expression.tree, ({ kind }) => kind === 'null' || kind === 'filter'))
    return false;
  return readsIn(expression).every(({ path: [name = '', ...fields] }) => {
    const variable = types.lookUp(name, site);
    return (
      typeof variable !== 'string' && isRequiredIn(variable.type, fields) && isSet(name, types, site, depth)
    );
  });
}

/** Tells whether the expression only copies a field or an input that is declared as optional. */
function isOptional(tree: Expression, types: VariableTypes, site: Site, depth: number): boolean {
  const fields: string[] = [];
  let root = tree;
  for (; root.kind === 'path'; root = root.source) fields.unshift(root.property.name);
  if (root.kind !== 'name' || depth > MAX_ASSIGNMENTS) return false;
  const variable = types.lookUp(root.name, site);
  if (typeof variable !== 'string' && isOptionalIn(variable.type, fields)) return true;
  const { mappings, isInitial } = sourcesOf(root.name, types, site);
  return (
    (isInitial && types.graph.process.inputs?.get(root.name)?.isOptional === true) ||
    mappings.some(([expression, at]) => isOptional(expression.tree, types, at, depth + 1))
  );
}

function isOptionalIn(type: StaticType, [name, ...rest]: readonly string[]): boolean {
  if (name === undefined || type.kind !== 'context') return false;
  return type.optional?.includes(name) === true || isOptionalIn(type.entries.get(name) ?? anyType, rest);
}

function isRequiredIn(type: StaticType, [name, ...rest]: readonly string[]): boolean {
  if (name === undefined || type.kind === 'list') return type.kind !== 'any';
  if (
    type.kind !== 'context' ||
    type.required?.includes(name) !== true ||
    type.optional?.includes(name) !== false
  )
    return false;
  return isRequiredIn(type.entries.get(name) ?? anyType, rest);
}

/** Tells whether the variable has been given a value on every path to the site. */
function isSet(name: string, types: VariableTypes, site: Site, depth: number): boolean {
  const { mappings, isInitial } = sourcesOf(name, types, site);
  const input = types.graph.process.inputs?.get(name);
  return (
    mappings.every(([expression, at]) => isNeverNull(expression, types, at, depth + 1)) &&
    (!isInitial || (input !== undefined && !mayBeNull(input)))
  );
}

/** Lists the mappings whose value the variable may have at the site, and tells whether it may still be as the process began. */
function sourcesOf(
  name: string,
  { graph, facts }: VariableTypes,
  site: Site,
): { mappings: readonly (readonly [CompiledExpression, Site])[]; isInitial: boolean } {
  const mappings: (readonly [CompiledExpression, Site])[] = [];
  const points = new Set(site.points);
  for (const { write, previous } of points) {
    facts.spend(1);
    if (write?.path.length !== 1 || write.path[0] !== name) for (const point of previous) points.add(point);
    else if (write.origin.kind === 'mapping') mappings.push([write.origin.expression, write.site]);
  }
  return { mappings, isInitial: points.has(graph.at(graph.process.id).begun) };
}
