/** Converts q: elements to the options of steps. They were validated when the file was compiled. */
import type { Place } from '../../../../../base/engine-error.ts';
import { attributeOf, type XmlElement } from '../../../../data/xml/document.ts';
import type { Written } from '../../../../data/xml/source-text.ts';
import { Q_NAMESPACE } from '../../../bpmn/namespaces.ts';
import { qChild, qChildren } from '../../../bpmn/read/context.ts';
import type {
  Flow,
  FlowAlias,
  FlowMessage,
  FlowReply,
  FlowRetry,
  FlowSource,
  FlowTaskRetry,
  Pair,
} from '../../flow.ts';
import { attribute, type BpmnSource, required } from './source.ts';

/** For each q element, the attributes that a flow can express. */
export const SUPPORTED_ATTRIBUTES = {
  source: ['channel', 'name', 'merge', 'messageTypeValue', 'messageTypePattern', 'dedupKey', 'queue'],
  /** A wait has these attributes. Only a start can have a dedup key. */
  answer: ['channel', 'name', 'merge', 'messageTypeValue', 'messageTypePattern', 'queue'],
  alias: ['name', 'expression', 'message', 'unique', 'onConflict', 'multi'],
  send: ['channel', 'destination', 'contentType', 'body'],
  reply: ['contentType', 'body', 'continue', 'mode', 'schema'],
  header: ['name', 'value'],
  param: ['name', 'expression'],
  output: ['variable', 'expression', 'result'],
  signal: ['body'],
  throw: ['code', 'when'],
  timeout: ['duration'],
  retry: [
    'preset',
    'attempts',
    'delay',
    'multiplier',
    'jitter',
    'maxAttempts',
    'initialDelay',
    'backoffCoefficient',
    'maxDelay',
    'nonRetryableCodes',
  ],
  loop: ['collection', 'item', 'output', 'outputItem', 'atOnce', 'scope'],
  caught: ['code', 'message'],
  variables: [],
} as const;

export function readFlowSource(source: BpmnSource, element: XmlElement): FlowSource {
  const [validators, redactors, onValidation] = ['validators', 'redactors', 'onValidation'].map((name) =>
    element.children.find(({ namespace, localName }) => namespace === Q_NAMESPACE && localName === name),
  );
  const queue = attributeOf(element, 'queue');
  return {
    ...(queue !== null && { queue: queue === 'true' }),
    ...(validators && { validators: validators.children.map((each) => required(source, each, 'source')) }),
    ...(redactors && { redactors: redactors.children.map((each) => required(source, each, 'ref')) }),
    ...(onValidation && {
      onValidation: {
        mode: required(source, onValidation, 'mode'),
        errorCode: attribute(source, onValidation, 'errorCode'),
      },
    }),
    channel: required(source, element, 'channel'),
    variable: attribute(source, element, 'name'),
    isMerged: attributeOf(element, 'merge') === 'true',
    type: attribute(source, element, 'messageTypeValue'),
    typePattern: attribute(source, element, 'messageTypePattern'),
    dedupKey: attribute(source, element, 'dedupKey'),
  };
}

/** Reads the aliases in the element's own `extensionElements`. */
export function readFlowAliases(source: BpmnSource, element: XmlElement): readonly FlowAlias[] {
  return qChildren(element, 'alias').map((alias) => ({
    name: required(source, alias, 'name'),
    expression: required(source, alias, 'expression'),
    message: attribute(source, alias, 'message'),
    isUnique: attributeOf(alias, 'unique') === 'true',
    onConflict: attribute(source, alias, 'onConflict'),
    isMulti: attributeOf(alias, 'multi') === 'true',
  }));
}

export function readFlowMessage(source: BpmnSource, send: XmlElement): FlowMessage {
  return {
    channel: attribute(source, send, 'channel'),
    destination: attribute(source, send, 'destination'),
    contentType: attribute(source, send, 'contentType'),
    body: attribute(source, send, 'body'),
    headers: headersIn(source, send.children),
  };
}

export function readFlowReply(source: BpmnSource, reply: XmlElement): FlowReply {
  const schema = attribute(source, reply, 'schema');
  return {
    ...(schema !== null && { schema }),
    contentType: attribute(source, reply, 'contentType'),
    body: attribute(source, reply, 'body'),
    headers: headersIn(source, reply.children),
    isContinued: attributeOf(reply, 'continue') === null ? null : attributeOf(reply, 'continue') === 'true',
  };
}

export function readFlowRetry(source: BpmnSource, retry: XmlElement): FlowRetry | FlowTaskRetry {
  const place = (): Place => source.context.document.placeOf(retry);
  const read = (name: string): Written | null => attribute(source, retry, name);
  const maxAttempts = read('maxAttempts');
  if (maxAttempts === null) {
    const settings = {
      preset: read('preset'),
      attempts: read('attempts'),
      delay: read('delay'),
      multiplier: read('multiplier'),
      'max-delay': read('maxDelay'),
      jitter: read('jitter'),
    };
    return { place, settings };
  }
  return {
    place,
    maxAttempts,
    initialDelay: read('initialDelay'),
    backoffCoefficient: read('backoffCoefficient'),
    maxDelay: read('maxDelay'),
    nonRetryableCodes: read('nonRetryableCodes'),
  };
}

export function readHeaders(source: BpmnSource, element: XmlElement): readonly Pair[] {
  return headersIn(source, qChildren(element, 'header'));
}

export function readParams(source: BpmnSource, element: XmlElement): readonly Pair[] {
  return qChildren(element, 'param').map((param) => pair(source, param, 'name', 'expression'));
}

export function readFlowSignature(source: BpmnSource, process: XmlElement): Pick<Flow, 'inputs' | 'result'> {
  const entriesOf = (name: string): readonly XmlElement[] | undefined =>
    qChild(process, name)?.children.filter(({ namespace }) => namespace === Q_NAMESPACE);
  const inputs = entriesOf('inputs')?.map((input) => ({
    name: required(source, input, 'name'),
    type: required(source, input, 'type'),
    isOptional: attributeOf(input, 'optional') === 'true',
  }));
  const result = entriesOf('result')?.map((field) => pair(source, field, 'name', 'expression'));
  return { ...(inputs && { inputs }), ...(result && { result }) };
}

export function readThrows(
  source: BpmnSource,
  element: XmlElement,
): readonly { readonly code: Written; readonly when: Written }[] {
  return qChildren(element, 'throw').map((thrown) => ({
    code: required(source, thrown, 'code'),
    when: required(source, thrown, 'when'),
  }));
}

/** The variable of `q:output`. */
export function readOutput(source: BpmnSource, output: XmlElement | null): Written | null {
  return output === null ? null : attribute(source, output, 'variable');
}

function headersIn(source: BpmnSource, elements: readonly XmlElement[]): readonly Pair[] {
  return elements
    .filter(({ namespace, localName }) => namespace === Q_NAMESPACE && localName === 'header')
    .map((header) => pair(source, header, 'name', 'value'));
}

function pair(source: BpmnSource, element: XmlElement, name: string, value: string): Pair {
  return { name: required(source, element, name), value: required(source, element, value) };
}
