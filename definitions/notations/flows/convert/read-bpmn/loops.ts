/** Converts the loop characteristics of sub-processes to `for-each` and `repeat`. */
import { attributeOf, type XmlElement } from '../../../../data/xml/document.ts';
import { part, trimmed, type Written } from '../../../../data/xml/source-text.ts';
import { isFeel } from '../../../../feel.ts';
import { bpmnChildren, label, qChild } from '../../../bpmn/read/context.ts';
import { AT_MOST, type ForEachStep, type RepeatStep } from '../../flow.ts';
import { negated, notTrue } from '../../not-true.ts';
import { SUPPORTED_ATTRIBUTES } from './q.ts';
import { attribute, type BpmnSource, checkSupported, childText, isTrue, refuse } from './source.ts';

export type RepeatRest = Pick<RepeatStep, 'verb' | 'condition' | 'atMost'>;
export type ForEachRest = Pick<
  ForEachStep,
  'verb' | 'item' | 'collection' | 'isParallel' | 'atOnce' | 'until' | 'collect'
>;

export function readRepeat(source: BpmnSource, loop: XmlElement): RepeatRest | null {
  if (!checkSupported(source, loop, { children: ['loopCondition'], q: { onMaximum: ['errorCode'] } }))
    return null;
  const atMost = attribute(source, loop, 'loopMaximum');
  const condition = childText(source, loop, 'loopCondition');
  if (condition === null) return { verb: 'repeat', condition: null, atMost };
  const onMaximum = qChild(loop, 'onMaximum');
  if (atMost !== null && (onMaximum && attributeOf(onMaximum, 'errorCode')) !== AT_MOST) {
    const message = `a repeat throws ${AT_MOST} at its limit, and this loop does not; test loopCounter in the loopCondition, and remove loopMaximum`;
    return refuse(source, loop, message);
  }
  return {
    verb: 'repeat',
    condition: isTrue(loop, 'testBefore')
      ? { kind: 'while', expression: condition }
      : { kind: 'until', expression: untilOf(source, condition) },
    atMost,
  };
}

const NOT_TRUE = /^\s*=?\s*\((.*)\)\s*!=\s*true\s*$/s;

/** Negates a BPMN loop condition for `until`. If a flow had already negated it, the original is restored. */
function untilOf({ isStrict }: BpmnSource, condition: Written): Written {
  const match = NOT_TRUE.exec(condition.text);
  const inner = match?.[1];
  if (inner !== undefined && isFeel(inner)) {
    return trimmed(
      part(condition, condition.text.indexOf('(') + 1, condition.text.indexOf('(') + 1 + inner.length),
    );
  }
  return isStrict ? negated(condition) : notTrue(condition);
}

export function readForEach(source: BpmnSource, element: XmlElement, loop: XmlElement): ForEachRest | null {
  const children = ['completionCondition', 'loopCardinality'];
  if (!checkSupported(source, loop, { children, q: { loop: SUPPORTED_ATTRIBUTES.loop } })) return null;
  const shorthand = qChild(loop, 'loop');
  const [collection, item, atOnce] = ['collection', 'item', 'atOnce'].map((name) =>
    shorthand === null ? null : attribute(source, shorthand, name),
  );
  const [cardinality] = bpmnChildren(loop, 'loopCardinality');
  if (!collection || !item || cardinality !== undefined) {
    const message = `${label(element)} has a loop that does not name what it runs over; give it q:loop with collection and item, as for number in 1..count`;
    return refuse(source, cardinality ?? loop, message);
  }
  if (shorthand !== null && attributeOf(shorthand, 'scope') === null) {
    const message = `in the flow, each run of ${label(element)} has its own variables; declare those that the runs share under variables`;
    source.findings.warning('SUTRA.FLOWS.CONVERSION_NOTE', element, message);
  }
  return {
    verb: 'for-each',
    item,
    collection,
    isParallel: !isTrue(loop, 'isSequential'),
    ...(atOnce && { atOnce }),
    until: childText(source, loop, 'completionCondition'),
    collect: (shorthand === null ? [] : [shorthand, ...shorthand.children]).flatMap((each) => {
      const [list, value] = [attribute(source, each, 'output'), attribute(source, each, 'outputItem')];
      return list && value ? [{ list, value }] : [];
    }),
  };
}
