/** Boxed conditionals, filters and iterations. Source: DMN 1.4, 7.3.10 to 7.3.14. */
import type { Place } from '../../../base/engine-error.ts';
import { unitsPerElement } from '../../feel/compile/cost.ts';
import { elementsOf } from '../../feel/compile/domains.ts';
import type { Code, Frame } from '../../feel/compile/evaluation.ts';
import { filtering } from '../../feel/compile/filter.ts';
import { forEach, PARTIAL, quantify, type Level } from '../../feel/compile/iteration.ts';
import { ElementScope, NameScope } from '../../feel/compile/scope.ts';
import { describe, warn } from '../../feel/compile/warnings.ts';
import type { FeelValue } from '../../feel/runtime.ts';
import { fail, textAt } from '../decision-run.ts';
import type { BoxedConditional, BoxedFilter, BoxedIteration, Variable } from '../model.ts';
import { commonItem, namesOnly } from '../types/inferred-type.ts';
import { anyItem, listItem, type ItemType } from '../types/item-types.ts';
import type { BoxedScope, Compiled } from './scope.ts';
import { inText } from './text.ts';

/** Each element costs this much, in addition to the cost of the expression. */
const ELEMENT_UNITS = unitsPerElement([]);
/** Each construct of this file adds this much to the stack height of its content. */
const OWN_HEIGHT = 6;
const OWN_UNITS = 5;
/** This empty span serves a construct that has a place in the file but no text. */
const start = { from: 0, to: 0 };

export function compileConditional(node: BoxedConditional, scope: BoxedScope): Compiled {
  const condition = scope.compile(node.condition);
  const consequent = scope.compile(node.consequent);
  const alternative = scope.compile(node.alternative);
  const code: Code = (frame) => {
    const value = condition.code(frame);
    if (value === true) return consequent.code(frame);
    if (value === null)
      warn(frame, start, 'CONDITION', "the condition of 'if' is null, which counts as false");
    else if (value !== false) return noBoolean(value, node.condition.place, frame);
    return alternative.code(frame);
  };
  return {
    code: inText(textAt(node.condition.place), OWN_UNITS, code),
    type: commonItem([consequent.type, alternative.type]),
    height: OWN_HEIGHT + Math.max(condition.height, consequent.height, alternative.height),
  };
}

/** Fails for a condition that is not a boolean, as false would give a plausible wrong result. Source: conformance tests 1150, 1151. */
function noBoolean(condition: FeelValue, place: Place, frame: Frame): null {
  return fail(frame, 'SUTRA.DMN.TYPE_MISMATCH', place, `the condition: ${describe(condition)} is no boolean`);
}

export function compileFilter(node: BoxedFilter, scope: BoxedScope): Compiled {
  const source = scope.compile(node.source);
  const elementScope = new ElementScope(scope.scope);
  const element = elementOf(source.type);
  const properties = element.shape.kind === 'context' ? element.shape.entries : [];
  const inner = scope.filtering(elementScope, new Map([...properties, ['item', element]]));
  const condition = inner.compile(node.condition);
  const code = filtering({
    place: start,
    source: source.code,
    sourcePlace: start,
    test: condition.code,
    testPlace: start,
    slot: elementScope.slot,
    units: ELEMENT_UNITS,
    isTruth: condition.type.feelType.kind === 'boolean',
    refuse: (value, frame) => noBoolean(value, node.condition.place, frame),
  });
  return {
    code: inText(textAt(node.place), OWN_UNITS, code),
    // The result is not known to be a list: a numeric condition selects a single element.
    type: namesOnly(source.type),
    height: OWN_HEIGHT + Math.max(source.height, condition.height),
  };
}

function elementOf(type: ItemType): ItemType {
  return type.shape.kind === 'list' ? type.shape.element : namesOnly(type);
}

export function compileFor(node: BoxedIteration, scope: BoxedScope): Compiled {
  const { domain, level, inner } = compileDomain(node, scope);
  const isHidden = node.variable.name === PARTIAL;
  const partial = isHidden ? null : new NameScope(inner.scope, PARTIAL, { isGrowing: true });
  const bodyScope =
    partial === null ? inner : inner.declaring(partial, new Map([[PARTIAL, listItem(anyItem)]]));
  const body = bodyScope.compile(node.body);
  const code = forEach([level], body.code, partial?.slot ?? null);
  return {
    code: inText(textAt(node.place), OWN_UNITS, code),
    type: listItem(body.type),
    height: OWN_HEIGHT + Math.max(domain.height, body.height),
  };
}

/** Compiles `some` or `every`. A condition that is not a boolean makes the result null. Source: conformance tests 1153, 1154. */
export function compileQuantified(
  node: BoxedIteration,
  quantifier: 'some' | 'every',
  scope: BoxedScope,
): Compiled {
  const { domain, level, inner } = compileDomain(node, scope);
  const body = inner.compile(node.body);
  const code = quantify([level], { quantifier, test: body.code, condition: start, isStrict: true });
  return {
    code: inText(textAt(node.place), OWN_UNITS, code),
    type: { ...anyItem, name: 'boolean', feelType: { kind: 'boolean' } },
    height: OWN_HEIGHT + Math.max(domain.height, body.height),
  };
}

interface Domain {
  readonly domain: Compiled;
  readonly level: Level;
  /** The iteration's variable is visible in this scope. */
  readonly inner: BoxedScope;
}

function compileDomain(node: BoxedIteration, scope: BoxedScope): Domain {
  const domain = scope.compile(node.domain);
  const variableScope = new NameScope(scope.scope, node.variable.name);
  const level: Level = {
    domain: (frame) => elementsOf(domain.code(frame), start, ELEMENT_UNITS, frame),
    scope: variableScope,
  };
  const element = typeOfVariable(node.variable, domain.type, scope);
  return { domain, level, inner: scope.declaring(variableScope, new Map([[node.variable.name, element]])) };
}

function typeOfVariable({ type }: Variable, domain: ItemType, scope: BoxedScope): ItemType {
  if (type === null) return elementOf(domain);
  // The elements are not checked against this type. It only tells the parser the names of their properties.
  return namesOnly(scope.typeOf(type));
}
