/** Builds the steps that become a single BPMN event. */
import { InvariantError } from '../../../../base/invariant-error.ts';
import type { XmlElement } from '../../../data/xml/document.ts';
import type { Written } from '../../../data/xml/source-text.ts';
import type { PlaceSource } from '../../../data/xml/translated-document.ts';
import type { Exit } from '../../../model/model.ts';
import type { BreakStep, EndStep, FlowMessage, FlowReply, NextStep, Trigger } from '../flow.ts';
import { generated, type BuildContext } from './context.ts';
import type { Path } from './scope.ts';
import { nodeOf, through, type NodeExtras, type Outcome, type Site, type StepBuilder } from './site.ts';
import { triggerOf } from './triggers.ts';
import { replyOf, sendOf } from './vocabulary.ts';

const THROW = 'intermediateThrowEvent';

export const buildSend: StepBuilder<'send'> = (site, step, from) =>
  through(site, nodeOf(step, THROW, messageOf(site, step.message, step.place)), from);

export const buildReply: StepBuilder<'reply'> = (site, step, from) =>
  through(
    site,
    nodeOf(step, THROW, { extensions: [replyOf(site.context.make, step.reply, step.place)] }),
    from,
  );

export const buildSignal: StepBuilder<'signal'> = (site, step, from) => {
  const { make, roots } = site.context;
  const { signal, body } = step;
  const definition = make.bpmn('signalEventDefinition', signal, {
    signalRef: roots.reference('signal', signal),
  });
  const extensions = body === null ? [] : [make.q('signal', body, { body })];
  return through(site, nodeOf(step, THROW, { extensions, children: [definition] }), from);
};

export const buildEscalate: StepBuilder<'escalate'> = (site, step, from) => {
  const { make, roots } = site.context;
  const definition = make.bpmn('escalationEventDefinition', step.code, {
    escalationRef: roots.reference('escalation', step.code),
  });
  return through(site, nodeOf(step, THROW, { children: [definition] }), from);
};

export const buildCompensate: StepBuilder<'compensate'> = (site, step, from) => {
  const { make, compensation } = site.context;
  const { target, place } = step;
  const at = generated(place);
  const activityRef = target && { ...target, text: compensation.activityIds.get(target.text) ?? target.text };
  const tryIds = target === null ? (compensation.throws.get(step) ?? []) : [];
  const inside = tryIds.length === 0 ? null : generated(place, tryIds.join(' '));
  const namesCaller = target !== null && compensation.callerIds.has(target.text);
  const reachesFlow = namesCaller || compensation.hasHandlerBesideFlow;
  const extensions =
    reachesFlow || compensation.isNested || compensation.hasTimedCall
      ? [make.bpmn('extensionElements', at, {}, [make.q('compensate', at, { inside })])]
      : [];
  const definition = make.bpmn('compensateEventDefinition', at, { activityRef }, extensions);
  return through(site, nodeOf(step, THROW, { children: [definition] }), from);
};

export const buildWait: StepBuilder<'wait'> = (site, step, from) =>
  through(site, nodeOf(step, 'intermediateCatchEvent', catching(site, step.trigger)), from);

/** Returns the elements with which an event waits for the trigger. */
export function catching(site: Site, trigger: Trigger): NodeExtras {
  const { extensions, definition } = triggerOf(site.context, trigger);
  return { extensions, children: [definition] };
}

export const buildEnd: StepBuilder<'end'> = (site, step, from) => {
  const { message, reply, place } = step;
  const sent = message === null ? {} : messageOf(site, message, place);
  const replied = repliedBy(site, reply, place);
  const terminated = terminationOf(site.context, step);
  const node = nodeOf(step, 'endEvent', {
    extensions: [...(sent.extensions ?? []), ...replied],
    children: [...(sent.children ?? []), ...terminated],
  });
  site.scope.add(node, [from]);
  return ended(terminated.length === 0);
};

/** Returns the terminate definition of an `end`, or none if a plain end event does all that the step must do. */
function terminationOf(context: BuildContext, step: EndStep): readonly XmlElement[] {
  const { isTerminating, place } = step;
  const site = context.exitSites.get(step);
  if (site === undefined) throw new InvariantError(`${step.id.text} is no step of the flow`);
  if (!site.isInBlock && isTerminating) return [terminate(context, place)];
  if (!site.isInBlock && !site.isBeside && !site.hasLingeringHandler) return [];
  return [terminate(context, place, { scope: 'process', ...(isTerminating && { status: 'terminated' }) })];
}

export function terminate({ make }: BuildContext, place: PlaceSource, exit?: Partial<Exit>): XmlElement {
  const at = generated(place);
  if (exit === undefined) return make.bpmn('terminateEventDefinition', at);
  const attributes = Object.entries(exit).map(([name, value]) => [name, generated(place, value)] as const);
  const extensions = make.bpmn('extensionElements', at, {}, [
    make.q('terminate', at, Object.fromEntries(attributes)),
  ]);
  return make.bpmn('terminateEventDefinition', at, {}, [extensions]);
}

export function buildLoopExit(site: Site, step: BreakStep | NextStep, from: Path): Outcome {
  const children = [terminate(site.context, step.place, { scope: step.verb === 'break' ? 'loop' : 'run' })];
  site.scope.add(nodeOf(step, 'endEvent', { children }), [from]);
  return ended(false);
}

/** Builds `fail` as an error end event. The error also ends all parallel paths, so no join is left waiting. */
export const buildFail: StepBuilder<'fail'> = (site, step, from) => {
  const { make, roots } = site.context;
  const definition = make.bpmn('errorEventDefinition', step.code, {
    errorRef: roots.reference('error', step.code),
  });
  site.scope.add(nodeOf(step, 'endEvent', { children: [definition] }), [from]);
  return ended(false);
};

export const buildRethrow: StepBuilder<'rethrow'> = (site, step, from) => {
  const { make, rethrows } = site.context;
  const at = generated(step.place);
  const rethrow = make.q('rethrow', at, { from: generated(step.place, rethrows.get(step)?.id.text) });
  const definition = make.bpmn('errorEventDefinition', at, {}, [
    make.bpmn('extensionElements', at, {}, [rethrow]),
  ]);
  site.scope.add(nodeOf(step, 'endEvent', { children: [definition] }), [from]);
  return ended(false);
};

/** The outcome of a step that ends its path. `mayEnd` is true if only its token ends, and not the whole scope. */
function ended(mayEnd: boolean): Outcome {
  return { open: null, mayEnd };
}

function messageOf({ context }: Site, message: FlowMessage, place: PlaceSource): NodeExtras {
  const at: Written = message.channel ?? message.destination ?? generated(place);
  return {
    extensions: [sendOf(context.make, message, place)],
    children: [context.make.bpmn('messageEventDefinition', generated(at.place))],
  };
}

function repliedBy({ context }: Site, reply: FlowReply | null, place: PlaceSource): readonly XmlElement[] {
  return reply === null ? [] : [replyOf(context.make, reply, place)];
}
