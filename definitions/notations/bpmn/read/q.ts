/** Reads q: elements whose form was checked (`check/q.ts`) into the model. */
import { parseDuration } from '../../../../base/iso8601.ts';
import { attributeOf, findAttribute, type XmlElement } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import { schemaNameOf } from '../../../model/messaging.ts';
import type {
  AliasDefinition,
  ErrorCondition,
  HeaderDefinition,
  ParamDefinition,
  ReplyDefinition,
  SendDefinition,
  SourceDefinition,
} from '../../../model/model.ts';
import { REPORTED } from '../expressions.ts';
import { Q_NAMESPACE } from '../namespaces.ts';
import { semanticExpression } from '../vendor-semantics.ts';
import { label, placeOf, qChild, qChildren, type ReadContext } from './context.ts';
import { readMessageRules, readTypePattern } from './message-rules.ts';
import { readBody, readTarget } from './original-sends.ts';

export function readSource(context: ReadContext, element: XmlElement): SourceDefinition | null {
  const source = qChild(element, 'source');
  if (source === null) {
    return null;
  }
  const value = attributeOf(source, 'messageTypeValue');
  const pattern = attributeOf(source, 'messageTypePattern');
  const ack = attributeOf(source, 'ack');
  const queue = attributeOf(source, 'queue');
  const computedName = semanticExpression(context, element, 'computedName');
  return {
    ...(computedName === null ? {} : { computedName }),
    channel: attributeOf(source, 'channel') ?? '',
    variable: attributeOf(source, 'name') ?? 'payload',
    mergesPayload: attributeOf(source, 'merge') === 'true',
    messageType:
      value !== null
        ? { kind: 'exact', value }
        : pattern !== null
          ? readTypePattern(context, source, pattern)
          : { kind: 'any' },
    dedupKey: context.expressions.attribute(source, 'dedupKey'),
    ack: ack === 'on-persist' || ack === 'on-complete' ? ack : null,
    dataClass: attributeOf(source, 'dataClass'),
    ...(queue !== null && { queue: queue === 'true' }),
    ...readMessageRules(context, element, source),
    place: placeOf(context, source),
  };
}

/** `q:source` of an element that cannot wait without one; its absence is reported. */
export function requireSource(context: ReadContext, element: XmlElement): SourceDefinition | null {
  const source = readSource(context, element);
  if (source === null) {
    const message = `${label(element)} waits for a message, but no q:source names its channel; add one`;
    context.report.error('SUTRA.BPMN.SOURCE_MISSING', element, message);
  }
  return source;
}

export function readAliases(context: ReadContext, element: XmlElement): readonly AliasDefinition[] {
  const aliases = qChildren(element, 'alias');
  checkUnique(context, aliases, (name) => name);
  return aliases.map((alias) => {
    const isUnique = attributeOf(alias, 'unique') === 'true';
    const isMulti = attributeOf(alias, 'multi') === 'true';
    if (isUnique && isMulti) {
      const message = 'q:alias is both unique and multi: a unique value is never held by several instances';
      context.report.error('SUTRA.Q.ATTRIBUTES_EXCLUSIVE', alias, message);
    }
    return {
      name: attributeOf(alias, 'name') ?? '',
      expression: context.expressions.attribute(alias, 'expression') ?? REPORTED,
      messageExpression: context.expressions.attribute(alias, 'message'),
      isUnique,
      onConflict: attributeOf(alias, 'onConflict') === 'correlate' ? 'correlate' : 'reject',
      isMulti,
      place: placeOf(context, alias),
    };
  });
}

/** `q:send` of an element that throws a message; its absence is reported. */
export function requireSend(context: ReadContext, element: XmlElement): SendDefinition | null {
  const send = qChild(element, 'send');
  if (send === null) {
    const message = `${label(element)} sends a message, but no q:send names its channel; add one`;
    context.report.error('SUTRA.BPMN.SEND_MISSING', element, message);
    return null;
  }
  const channel = attributeOf(send, 'channel');
  if (channel === null && findAttribute(send, 'destination') === null) {
    const message = 'q:send needs the attribute channel or destination';
    context.report.error('SUTRA.Q.ATTRIBUTE_MISSING', send, message);
  }
  return {
    ...readTarget(context, send),
    contentType: attributeOf(send, 'contentType'),
    ...readBody(context, element, send),
    headers: readHeaders(context, nestedHeaders(send)),
    place: placeOf(context, send),
  };
}

export function readReply(context: ReadContext, element: XmlElement): ReplyDefinition | null {
  const reply = qChild(element, 'reply');
  const schemaName = reply && schemaNameOf(attributeOf(reply, 'schema') ?? '');
  return reply === null
    ? null
    : {
        contentType: attributeOf(reply, 'contentType'),
        ...readBody(context, element, reply),
        headers: readHeaders(context, nestedHeaders(reply)),
        ...(schemaName !== null && { schemaName }),
        ...(findAttribute(reply, 'continue') !== null && { hasContinue: true as const }),
        place: placeOf(context, reply),
      };
}

export function readHeaders(
  context: ReadContext,
  headers: readonly XmlElement[],
): readonly HeaderDefinition[] {
  // Header names are compared without case on every transport.
  checkUnique(context, headers, (name) => name.toLowerCase());
  return headers.map((header) => {
    const name = attributeOf(header, 'name') ?? '';
    if (name.toLowerCase().startsWith('sutra-park-')) {
      const message = `the header ${shown(name)} is reserved and has no effect; choose another name`;
      context.report.warning('SUTRA.Q.HEADER_RESERVED', header, message);
    }
    return { name, value: context.expressions.attribute(header, 'value') ?? REPORTED };
  });
}

export function readParams(context: ReadContext, element: XmlElement): readonly ParamDefinition[] {
  const params = qChildren(element, 'param');
  checkUnique(context, params, (name) => name);
  return params.map((param) => ({
    name: attributeOf(param, 'name') ?? '',
    expression: context.expressions.attribute(param, 'expression') ?? REPORTED,
  }));
}

export function readThrows(context: ReadContext, element: XmlElement): readonly ErrorCondition[] {
  return qChildren(element, 'throw').map((thrown) => ({
    errorCode: attributeOf(thrown, 'code') ?? '',
    when: context.expressions.attribute(thrown, 'when') ?? REPORTED,
  }));
}

/** Returns whether the element's `q:audit` records payloads, or null if it has no `q:audit`. */
export function readAudit(element: XmlElement): boolean | null {
  const audit = qChild(element, 'audit');
  return audit === null ? null : attributeOf(audit, 'payload') === 'true';
}

export function readIntended(element: XmlElement): { readonly intended?: readonly string[] } {
  const intended = qChildren(element, 'intended').map((mark) => attributeOf(mark, 'finding') ?? '');
  return intended.length === 0 ? {} : { intended };
}

export function readOutputVariable(element: XmlElement): string | null {
  const output = qChild(element, 'output');
  return output === null ? null : attributeOf(output, 'variable');
}

export function readTimeoutMs(element: XmlElement): number | null {
  const timeout = qChild(element, 'timeout');
  const duration = timeout === null ? null : parseDuration(attributeOf(timeout, 'duration') ?? '');
  return duration?.ok === true ? duration.ms : null;
}

/** Reports q elements that have no meaning at this node, although they may stand on elements of its kind. */
export function rejectQ(
  context: ReadContext,
  element: XmlElement,
  localNames: readonly string[],
  reason: string,
): void {
  for (const localName of localNames) {
    for (const misplaced of qChildren(element, localName)) {
      const message = `q:${localName} has no meaning on ${label(element)}: ${reason}`;
      context.report.error('SUTRA.Q.ELEMENT_MISPLACED', misplaced, message);
    }
  }
}

function nestedHeaders(element: XmlElement): readonly XmlElement[] {
  return element.children.filter((child) => child.namespace === Q_NAMESPACE && child.localName === 'header');
}

export function checkUnique(
  context: ReadContext,
  elements: readonly XmlElement[],
  keyOf: (name: string) => string,
): void {
  const seen = new Set<string>();
  for (const element of elements) {
    const attribute = findAttribute(element, 'name');
    if (attribute === null) {
      continue;
    }
    const key = keyOf(attribute.value);
    if (seen.has(key)) {
      const message = `the name ${shown(attribute.value)} is used by another q:${element.localName} here; choose another`;
      context.report.attributeError('SUTRA.Q.NAME_DUPLICATE', element, attribute, message);
    }
    seen.add(key);
  }
}

/** `q:noInput`: the request of a call carries no variable. */
export function hasNoInput(context: ReadContext, element: XmlElement): boolean {
  if (qChild(element, 'noInput') === null) return false;
  rejectQ(context, element, ['param'], 'it has q:noInput');
  if (context.isOriginalFormat)
    rejectQ(context, element, ['noInput'], 'the original format has its own rules for a request');
  return true;
}

/** `q:noOutput`: the result of a call, a decision or a called process sets no variable. */
export function hasNoOutput(context: ReadContext, element: XmlElement): boolean {
  if (qChild(element, 'noOutput') === null) return false;
  rejectQ(context, element, ['output'], 'it has q:noOutput');
  return true;
}
