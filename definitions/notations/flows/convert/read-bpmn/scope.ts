/** Converts a BPMN process or sub-process to steps. It first converts each node, and then works out their order. */
import { attributeOf, type XmlElement } from '../../../../data/xml/document.ts';
import { shown } from '../../../../data/xml/shown.ts';
import { FLOW_NODES } from '../../../bpmn/elements.ts';
import type { NodeDraft } from '../../../bpmn/graph.ts';
import { bpmnChildren, label, qChild } from '../../../bpmn/read/context.ts';
import { childrenOf, startEventsOf } from '../../../bpmn/scope-start.ts';
import type { Flow, Handler, ParallelStep, Step, Steps, TryStep } from '../../flow.ts';
import { isOpen } from '../../read/reach.ts';
import { isPlainEnd, withoutPathEnd } from './branches.ts';
import { readInnerHandler } from './event-handlers.ts';
import {
  checkPlainStart,
  type HandlerHead,
  isCompensation,
  readEnd,
  readHandler,
  readStart,
  readThrow,
  readWait,
} from './events.ts';
import { readForEach, readRepeat } from './loops.ts';
import { PathReader } from './paths.ts';
import { type BpmnSource, checkSupported, headOf, refuse } from './source.ts';
import {
  readBusinessRuleTask,
  readCallActivity,
  readServiceTask,
  readUserTask,
  refuseKind,
} from './tasks.ts';

const LEAVES: Readonly<Record<string, (source: BpmnSource, draft: NodeDraft) => Step | null>> = {
  serviceTask: readServiceTask,
  businessRuleTask: readBusinessRuleTask,
  userTask: readUserTask,
  callActivity: readCallActivity,
  intermediateCatchEvent: readWait,
  intermediateThrowEvent: readThrow,
  endEvent: readEnd,
};

/** A scope may hold flow nodes, which are checked one by one, and elements that are only drawn. */
const SCOPE_CHILDREN = [
  ...FLOW_NODES,
  'laneSet',
  'sequenceFlow',
  'association',
  'group',
  'textAnnotation',
  'dataObject',
  'dataObjectReference',
  'dataStoreReference',
];
const LOOPS = ['standardLoopCharacteristics', 'multiInstanceLoopCharacteristics'];

/** Converts the start events and steps of a process. Returns null after reporting that a flow cannot express them. */
export function readProcessSteps(
  source: BpmnSource,
  process: XmlElement,
): Pick<Flow, 'starts' | 'steps' | 'handlers'> | null {
  const { children } = source.graph;
  const isSupported = checkSupported(source, process, {
    children: SCOPE_CHILDREN,
    q: { variables: [], inputs: [], result: [] },
  });
  const drafts = childrenOf(source.graph, children).filter(({ kind }) => kind === 'startEvent');
  const starts = drafts.flatMap((draft) => readStart(source, draft) ?? []);
  if (drafts.length === 0) {
    refuse(source, process, `${label(process)} has no start event, and a flow begins with one; add it`);
  }
  const bare = starts.find(({ trigger }) => trigger === null);
  if (bare !== undefined && drafts.length > 1) {
    const message = `startEvent ${shown(bare.id.text)} waits for nothing and stands beside others, but in a flow it is the only one; remove it, or the others`;
    refuse(source, drafts.find(({ id }) => id === bare.id.text)?.element ?? process, message);
  }
  const steps = readSteps(source, drafts, withoutEventSubProcesses(source, children), 'end');
  const handlers = readEventSubProcesses(source, children);
  if (!isSupported || steps === null || handlers === null) return null;
  if (starts.length < drafts.length || drafts.length === 0) return null;
  return { starts, steps, ...(handlers.length > 0 && { handlers }) };
}

function withoutEventSubProcesses({ graph }: BpmnSource, children: readonly string[]): readonly string[] {
  return children.filter((id) => graph.nodes.get(id)?.isEventSubProcess !== true);
}

/** Converts the event sub-processes of a process, or of a sub-process that becomes a `try`. */
function readEventSubProcesses(source: BpmnSource, children: readonly string[]): readonly Handler[] | null {
  const drafts = childrenOf(source.graph, children).filter(({ isEventSubProcess }) => isEventSubProcess);
  const handlers = drafts.flatMap((draft) => {
    const [start] = startEventsOf(source.graph, draft.children);
    const head = start === undefined ? null : readInnerHandler(source, draft, start);
    if (start === undefined || head === null) return [];
    const isSupported = checkSupported(source, draft.element, {
      children: SCOPE_CHILDREN,
      q: { exclusive: [] },
    });
    const steps = readSteps(source, [start], draft.children, `${start.id}-end`);
    return isSupported && steps !== null ? [{ ...head, steps: withoutPathEnd(steps) }] : [];
  });
  return handlers.length < drafts.length ? null : handlers;
}

/** Converts a scope's nodes to steps. Unreachable nodes are read too, so that all problems are reported together. */
function readSteps(
  source: BpmnSource,
  starts: readonly NodeDraft[],
  children: readonly string[],
  lastEndId: string,
): Steps | null {
  const leaves = new Map<string, Step | null>();
  const handlers = new Map<string, HandlerHead | null>();
  const compensations = new Map<string, NonNullable<TryStep['compensation']> | null>();
  const parts = new Map<string, Step | null>();
  let isSupported = true;
  for (const draft of childrenOf(source.graph, children)) {
    const { id, kind, element } = draft;
    const read = LEAVES[kind];
    if (read !== undefined) {
      leaves.set(id, read(source, draft));
    } else if (kind === 'subProcess') {
      if (!draft.isForCompensation) parts.set(id, readPart(source, draft));
    } else if (kind === 'boundaryEvent') {
      if (isCompensation(source, draft)) compensations.set(id, readCompensation(source, draft));
      else handlers.set(id, readHandler(source, draft));
    } else if (!isSilent(draft)) {
      refuseKind(source, draft);
      isSupported = false;
    } else if (kind !== 'startEvent') {
      isSupported = checkSupported(source, element, {}) && isSupported;
    }
    isSupported = checkBorder(source, draft) && isSupported;
  }
  const read = [...leaves.values(), ...handlers.values(), ...compensations.values(), ...parts.values()];
  const isWhole = isSupported && !read.includes(null);
  const paths = new PathReader(source, { leaves, handlers, compensations, parts }, lastEndId);
  const steps = paths.read(starts, children, isWhole);
  return isWhole ? steps : null;
}

/** Tells whether the node has no step of its own. */
function isSilent({ kind, outgoing }: NodeDraft): boolean {
  if (kind === 'inclusiveGateway') return outgoing.length < 2;
  return ['startEvent', 'exclusiveGateway', 'parallelGateway', 'eventBasedGateway'].includes(kind);
}

/** Checks a node's boundary events. A flow can express them only on a sub-process without a loop. */
function checkBorder(
  source: BpmnSource,
  { element, kind, boundaryEventIds, isForCompensation }: NodeDraft,
): boolean {
  const isLooped = LOOPS.some((loop) => bpmnChildren(element, loop).length > 0);
  if (kind === 'subProcess' && !isLooped) return true;
  if (isForCompensation) {
    refuse(
      source,
      element,
      `${label(element)} undoes by itself; put it into a sub-process with isForCompensation`,
    );
  }
  for (const event of childrenOf(source.graph, boundaryEventIds)) {
    const message = `${label(event.element)} is attached to ${label(element)}; put that into a sub-process, and attach the event to it`;
    refuse(source, event.element, message);
  }
  return boundaryEventIds.length === 0 && !isForCompensation;
}

/** Converts a sub-process to a step. Its boundary events are added later, when the paths are walked. */
function readPart(source: BpmnSource, draft: NodeDraft): Step | null {
  const { element, id } = draft;
  if (draft.isEventSubProcess) {
    const message = `${label(element)} is begun by an event; make it a boundary event of a sub-process around what it watches`;
    return refuse(source, element, message);
  }
  const head = headOf(source, draft);
  const [loop] = LOOPS.flatMap((name) => bpmnChildren(element, name));
  if (loop !== undefined) {
    const steps = readInside(source, draft, LOOPS);
    const rest =
      loop.localName === 'standardLoopCharacteristics'
        ? readRepeat(source, loop)
        : readForEach(source, element, loop);
    return steps === null || rest === null ? null : { ...head, ...rest, steps };
  }
  const children = withoutEventSubProcesses(source, draft.children);
  const steps = readInside(source, { ...draft, children }, []);
  const handlers = readEventSubProcesses(source, draft.children);
  if (steps === null || handlers === null) return null;
  const branches = draft.boundaryEventIds.length + handlers.length === 0 ? branchesOfAny(id, steps) : null;
  return branches === null
    ? { ...head, verb: 'try', steps, handlers, compensation: null }
    : { ...head, verb: 'parallel', until: 'any', branches };
}

function readInside(source: BpmnSource, draft: NodeDraft, loops: readonly string[]): Steps | null {
  const { element, children, id } = draft;
  const isSupported = checkSupported(source, element, { children: [...SCOPE_CHILDREN, ...loops] });
  const starts = childrenOf(source.graph, children).filter(({ kind }) => kind === 'startEvent');
  const [start, second] = starts;
  const isStartSupported = start === undefined ? false : checkPlainStart(source, start);
  if (start === undefined || second !== undefined) {
    refuse(source, element, `${label(element)} has not exactly one start event; give it one`);
  }
  const steps = readSteps(source, starts, children, `${id}-end`);
  return isSupported && isStartSupported && second === undefined && steps !== null
    ? withoutPathEnd(steps)
    : null;
}

/** Recognises the sub-process of a `parallel` with `any` by its generated ids, and returns its branches, or else null. */
function branchesOfAny(id: string, steps: Steps): ParallelStep['branches'] | null {
  const [step, second] = steps;
  if (second !== undefined || step?.verb !== 'parallel' || step.id.text !== `${id}-split`) return null;
  // In a flow a branch that finishes cancels the others, so one that finishes alone makes it an ordinary block.
  if (step.branches.some((branch) => isOpen(branch.steps))) return null;
  return step.branches.map((branch, index) => ({
    ...branch,
    steps: withoutWin(branch.steps, `${id}-won-${index + 1}`),
  }));
}

function withoutWin(steps: Steps, id: string): Steps {
  const last = steps.at(-1);
  return last?.id.text === id && isPlainEnd(last, { isTerminating: true }) ? steps.slice(0, -1) : steps;
}

/** The sub-process that an association joins with a compensation boundary event. */
function readCompensation(source: BpmnSource, draft: NodeDraft): TryStep['compensation'] {
  const { element, id } = draft;
  const { document } = source.context;
  const isSupported = checkSupported(source, element, {
    children: ['compensateEventDefinition', 'eventDefinitionRef'],
  });
  const [handler] = childrenOf(source.graph, [...(source.graph.associated.get(id) ?? [])]);
  if (handler?.kind !== 'subProcess') {
    return refuse(
      source,
      element,
      `${label(element)} is undone by something that is no sub-process; put that into one`,
    );
  }
  if (!takesSnapshot(element)) {
    const message = `in the flow, ${label(handler.element)} sees the variables as they were when its step finished; in BPMN it sees the latest`;
    source.findings.warning('SUTRA.FLOWS.CONVERSION_NOTE', element, message);
  }
  const steps = readInside(source, handler, []);
  return steps === null || !isSupported ? null : { place: () => document.placeOf(element), steps };
}

function takesSnapshot(event: XmlElement): boolean {
  const [definition] = bpmnChildren(event, 'compensateEventDefinition');
  const options = definition === undefined ? null : qChild(definition, 'compensate');
  return options !== null && attributeOf(options, 'snapshot') !== null;
}
