/** Writes the chains of `nodes.ts` as a Camunda 8 file. */
import { job, node } from './nodes.ts';
import { escaped, MADE_FOR_CAMUNDA8, tag } from './xml.ts';

const KINDS = [
  [/^start/, 'startEvent'],
  [/^end/, 'endEvent'],
  [/^xor/, 'exclusiveGateway'],
  [/^or/, 'inclusiveGateway'],
  [/^and/, 'parallelGateway'],
  [/^race/, 'eventBasedGateway'],
  [/^U/, 'userTask'],
];

/** The process `p`. */
export const main = (...chains) => bpmn('p', chains);
/** The process `child`. */
export const child = (...chains) => bpmn('child', chains);

/** Returns the file's name, its text and its fixed job types. @param options those of a node, for the process */
export function bpmn(id, chains, options = {}) {
  const file = { roots: new Map(), types: new Set() };
  const process = tag(
    'process',
    { id, isExecutable: true },
    extensionsOf(file, options),
    options.inside,
    scopeOf(file, id, chains),
  );
  const attributes = {
    xmlns: 'http://www.omg.org/spec/BPMN/20100524/MODEL',
    'xmlns:xsi': 'http://www.w3.org/2001/XMLSchema-instance',
    'xmlns:zeebe': 'http://camunda.org/schema/zeebe/1.0',
    id: `${id}_definitions`,
    targetNamespace: 'http://bpmn.io/schema/bpmn',
    ...MADE_FOR_CAMUNDA8,
  };
  const roots = [...file.roots.values()].map(({ xml }) => xml);
  return { name: `${id}.bpmn`, text: tag('definitions', attributes, process, roots), types: [...file.types] };
}

const formal = (name, text) => tag(name, { 'xsi:type': 'tFormalExpression' }, escaped(text));
const pairs = (given) => (Array.isArray(given) ? given : Object.entries(given ?? {}));

/** Returns the id of a message, a signal, an error or an escalation, which the file has once. */
function rootId({ roots }, kind, attributes, inside) {
  const key = JSON.stringify([kind, attributes, inside]);
  const id = `${kind}_${roots.size}`;
  if (!roots.has(key)) roots.set(key, { id, xml: tag(kind, { id, name: id, ...attributes }, inside) });
  return roots.get(key).id;
}

function messageId(file, { name, key }) {
  const subscription =
    key && tag('extensionElements', {}, tag('zeebe:subscription', { correlationKey: key }));
  return rootId(file, 'message', { name }, subscription);
}

function definitionOf(file, event) {
  const { kind, name, code, activityRef, value, form } = event;
  const attributes = {
    activityRef,
    ...(kind === 'message' && name && { messageRef: messageId(file, event) }),
    ...(kind === 'signal' && { signalRef: rootId(file, kind, { name }) }),
    ...(code && { [`${kind}Ref`]: rootId(file, kind, { [`${kind}Code`]: code }) }),
  };
  return tag(`${kind}EventDefinition`, attributes, value && formal(form ?? 'condition', value));
}

function listenersOf(file, name, listeners) {
  const children = listeners?.map((listener) => {
    const [eventType, type] = listener.split(' ');
    file.types.add(type);
    return tag(`zeebe:${name}`, { eventType, type });
  });
  return children && tag(`zeebe:${name}s`, {}, children);
}

function extensionsOf(file, given) {
  const { kind, type, retries, headers, assign, active } = given;
  if (type && !type.startsWith('=')) file.types.add(type);
  const mappings = [
    ...pairs(given.in).map(([target, source]) => tag('zeebe:input', { source, target })),
    ...pairs(given.out).map(([target, source]) => tag('zeebe:output', { source, target })),
  ];
  const headerTags = pairs(headers).map(([key, value]) => tag('zeebe:header', { key, value }));
  const children = [
    type && tag('zeebe:taskDefinition', { type, retries }),
    kind === 'userTask' && !given.asJob && tag('zeebe:userTask'),
    given.ext,
    mappings.length > 0 && tag('zeebe:ioMapping', {}, mappings),
    headers && tag('zeebe:taskHeaders', {}, headerTags),
    assign && tag('zeebe:assignmentDefinition', assign),
    active && tag('zeebe:adHoc', active),
    listenersOf(file, 'executionListener', given.listen),
    listenersOf(file, 'taskListener', given.taskListen),
  ].filter(Boolean);
  return children.length > 0 && tag('extensionElements', {}, children);
}

function loopOf({ each, inTurn, collect, until }) {
  const settings = tag('zeebe:loopCharacteristics', {
    inputCollection: each,
    inputElement: 'item',
    outputCollection: collect && 'results',
    outputElement: collect,
  });
  return tag(
    'multiInstanceLoopCharacteristics',
    { isSequential: inTurn },
    tag('extensionElements', {}, settings),
    until && formal('completionCondition', until),
  );
}

function elementOf(file, given, flows) {
  const { kind, id, event, chains } = given;
  const outgoing = flows.filter(({ from }) => from === id);
  const attributes = {
    id,
    default: outgoing.find(({ condition }) => condition === 'else')?.id,
    messageRef: given.message && messageId(file, given.message),
    ...given.attributes,
  };
  return tag(
    kind,
    attributes,
    extensionsOf(file, given),
    flows.filter(({ to }) => to === id).map((flow) => tag('incoming', {}, flow.id)),
    outgoing.map((flow) => tag('outgoing', {}, flow.id)),
    given.raw,
    given.each && loopOf(given),
    event && definitionOf(file, event),
    chains && scopeOf(file, id, chains),
    given.inside,
    given.done && formal('completionCondition', given.done),
  );
}

function scopeOf(file, scopeId, chains) {
  // Each scope has its own start and end events.
  const idOf = (name) => (/^(?:start|end)\d*$/.test(name) ? `${scopeId}_${name}` : name);
  const described = chains.flat().filter((each) => typeof each === 'object');
  const nodes = new Map(
    described
      .flatMap((each) => (each.handler ? [each, each.handler] : [each]))
      .map((each) => [idOf(each.id), { ...each, id: idOf(each.id) }]),
  );
  const flows = [];
  for (const chain of chains) {
    let from, condition;
    for (const item of chain) {
      if (typeof item === 'string' && /^(?:=|else$)/.test(item)) {
        condition = item;
        continue;
      }
      const to = idOf(item.id ?? item);
      if (!nodes.has(to)) {
        const kind = KINDS.find(([beginning]) => beginning.test(item))?.[1];
        nodes.set(to, kind ? node(kind)(to) : job(to));
      }
      if (from) flows.push({ id: `${scopeId}_f${flows.length}`, from, to, condition });
      [from, condition] = [to, undefined];
    }
  }
  const flowTags = flows.map(({ id, from, to, condition }) =>
    tag(
      'sequenceFlow',
      { id, sourceRef: from, targetRef: to },
      condition?.startsWith('=') && formal('conditionExpression', condition),
    ),
  );
  const associations = described
    .filter(({ handler }) => handler)
    .map(({ id, handler }) =>
      tag('association', {
        id: `to_${handler.id}`,
        associationDirection: 'One',
        sourceRef: id,
        targetRef: handler.id,
      }),
    );
  return [[...nodes.values()].map((each) => elementOf(file, each, flows)), flowTags, associations];
}
