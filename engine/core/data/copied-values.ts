/**
 * Expressions whose result becomes a variable. Expressions see only the content of a Java `Object`, so these
 * functions give the result its Java class back.
 */
import {
  asObject,
  elementClassOf,
  isJavaObject,
  type JavaObject,
} from '../../../definitions/data/values/java-object.ts';
import { isContext, ownProperty, type Value } from '../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import { argumentValues, type Expression } from '../../../definitions/feel/ast.ts';
import { withJsonTypes } from '../../../definitions/feel/json-result.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { evaluate, resolve, type Site } from './evaluate.ts';
import { sizeOf } from './value-size.ts';

/** Returns the result of an expression as a variable of this scope holds it. */
export function asStored({ graph }: LiveScope, result: Value): Value {
  return graph.rules.storesJson ? withJsonTypes(result) : result;
}

/**
 * Evaluates an expression whose result is stored. A copied Java `Object`, or a list or map from inside one, stays an
 * `Object`.
 * @throws ElementFailure
 */
export function evaluateCopy(step: Step, site: Site, expression: CompiledExpression): Value {
  const source = sourceOf(site, expression.tree);
  if (source?.isWhole === true) return source.object;
  const value = evaluate(step, site, expression);
  return source === null ? asStored(site.scope, value) : serialised(step, value);
}

/** Evaluates a context whose entries become variables. An entry that copies a Java `Object` keeps its Java class. */
export function evaluateVariables(step: Step, site: Site, expression: CompiledExpression): Value {
  const { tree } = expression;
  const value = asStored(site.scope, evaluate(step, site, expression));
  if (tree.kind !== 'context' || !isContext(value)) return value;
  let variables = value;
  for (const [index, { key, value: entry }] of tree.entries.entries()) {
    const source = sourceOf(site, entry);
    // If an earlier entry of the context has the variable's name, this entry reads that entry and not the variable.
    if (source?.isWhole !== true || tree.entries.slice(0, index).some((one) => one.key.name === source.name))
      continue;
    variables = { ...variables, [key.name]: source.object };
  }
  return variables;
}

/** Gives a loop's items their Java class, if the collection comes from a Java `Object`. */
export function copiedItems(
  step: Step,
  site: Site,
  collection: CompiledExpression,
  items: readonly Value[],
): readonly Value[] {
  const source = sourceOf(site, collection.tree);
  if (source === null) return items;
  const className = source.isWhole ? elementClassOf(source.object) : undefined;
  return items.map((item) => serialised(step, item, className));
}

function serialised(step: Step, value: Value, className?: string): Value {
  step.budget.spend(sizeOf(value));
  return asObject(value, className);
}

interface Source {
  readonly object: JavaObject;
  /** The variable that the expression begins with. */
  readonly name: string;
  /** This is false if the expression selects only a part of the object. */
  readonly isWhole: boolean;
}

/** Finds the Java `Object` that a name or path expression reads, wholly or in part. Returns null if there is none. */
function sourceOf(site: Site, tree: Expression): Source | null {
  const steps: (string | null)[] = [];
  let root = tree;
  for (let part = partOf(root); part !== null; part = partOf(root)) {
    steps.push(part.name);
    root = part.source;
  }
  if (root.kind !== 'name') return null;
  let value = resolve(site, root.name);
  while (!isJavaObject(value)) {
    const property = steps.pop() ?? null;
    if (property === null || !isContext(value)) return null;
    value = ownProperty(value, property);
  }
  return { object: value, name: root.name, isWhole: steps.length === 0 };
}

/** Finds the expression from which this one selects a part, and the part's name if it is a property. */
function partOf(node: Expression): { readonly source: Expression; readonly name: string | null } | null {
  if (node.kind === 'path') return { source: node.source, name: node.property.name };
  if (node.kind === 'filter') return { source: node.source, name: null };
  if (node.kind !== 'invocation' || node.callee.kind !== 'name') return null;
  const [source, key] = /^(?:juelProperty|juelElement|juelIndex)$/.test(node.callee.name)
    ? argumentValues(node.arguments)
    : [];
  return source === undefined ? null : { source, name: key?.kind === 'string' ? key.value : null };
}
