/** Builds the steps that become a single BPMN activity. */
import type { XmlElement } from '../../../data/xml/document.ts';
import { joined, type Written } from '../../../data/xml/source-text.ts';
import type { CallStep, DecideStep, FlowStep } from '../flow.ts';
import { flag, generated } from './context.ts';
import { nodeOf, through, type Site, type StepBuilder } from './site.ts';
import {
  aliasesOf,
  headersOf,
  outputOf,
  paramsOf,
  replyOf,
  retryOf,
  sendOf,
  sourceOf,
} from './vocabulary.ts';

const FUNCTION_PREFIX = 'registered:';

export const buildCall: StepBuilder<'call'> = (site, step, from) => {
  const { make } = site.context;
  const { target, timeout, response } = step;
  const output = step.output ?? (step.isMerged ? null : (response?.variable ?? null));
  const extensions = [
    ...paramsOf(make, step.input),
    ...(step.hasNoInput ? [make.q('noInput', generated(step.place), {})] : []),
    ...outputOf(make, output),
    ...noOutputOf(site, step, output !== null || response?.isMerged === true),
    ...headersOf(make, step.headers),
    ...(timeout === null ? [] : [make.q('timeout', timeout, { duration: timeout })]),
    ...retryOf(make, step.retry),
    ...(response === null ? [] : [sourceOf(make, response)]),
    ...aliasesOf(make, step.aliases),
    ...step.throws.map(({ code, when }) => make.q('throw', code, { code, when })),
  ];
  const implementation = target.text.startsWith(FUNCTION_PREFIX) ? target : prefixed('channel:', target);
  return through(site, nodeOf(step, 'serviceTask', { attributes: { implementation }, extensions }), from);
};

export const buildDecide: StepBuilder<'decide'> = (site, step, from) => {
  const { make } = site.context;
  const implementation = prefixed('decision:', step.decision);
  const extensions = [
    ...paramsOf(make, step.input),
    ...outputOf(make, step.output),
    ...noOutputOf(site, step, step.output !== null),
  ];
  return through(
    site,
    nodeOf(step, 'businessRuleTask', { attributes: { implementation }, extensions }),
    from,
  );
};

export const buildRender: StepBuilder<'render'> = (site, step, from) => {
  const { make } = site.context;
  const extensions = [
    ...paramsOf(make, step.input),
    ...outputOf(make, step.output),
    ...(step.reply === null ? [] : [replyOf(make, step.reply, step.place)]),
    ...(step.message === null ? [] : [sendOf(make, step.message, step.place)]),
  ];
  const attributes = { implementation: step.template };
  return through(site, nodeOf(step, 'serviceTask', { attributes, extensions }), from);
};

export const buildUserTask: StepBuilder<'user-task'> = (site, step, from) => {
  const isPlain = Object.values(step.settings).every((setting) => setting === null);
  const { make } = site.context;
  const settings = isPlain ? [] : [make.q('userTask', generated(step.place), step.settings)];
  const extensions = [...settings, ...outputOf(make, step.output)];
  return through(site, nodeOf(step, 'userTask', { extensions }), from);
};

/** A task that calls nothing: only its data associations run. */
export const buildSet: StepBuilder<'set'> = (site, step, from) => {
  const { make } = site.context;
  const children = step.assignments.map(({ name, value }): XmlElement => {
    const parts = [make.bpmnText('from', value), make.bpmnText('to', name)];
    return make.bpmn('dataOutputAssociation', generated(name.place), {}, [
      make.bpmn('assignment', generated(name.place), {}, parts),
    ]);
  });
  return through(site, nodeOf(step, 'serviceTask', { children }), from);
};

export const buildFlow: StepBuilder<'flow'> = (site, step, from) => {
  const { make } = site.context;
  const { resultVariable: variable } = step;
  const extensions = [
    ...paramsOf(make, step.input),
    ...step.output.map(({ name, value }) => make.q('output', name, { variable: name, expression: value })),
    ...(variable === undefined
      ? []
      : [make.q('output', variable, { variable, result: flag(true, variable.place) })]),
    ...noOutputOf(site, step, step.output.length > 0 || variable !== undefined),
  ];
  const attributes = { calledElement: step.process };
  return through(site, nodeOf(step, 'callActivity', { attributes, extensions }), from);
};

/** BPMN merges a result that has no output, so a step that writes nothing says so. */
function noOutputOf(
  { context }: Site,
  step: CallStep | DecideStep | FlowStep,
  hasOutput: boolean,
): readonly XmlElement[] {
  return hasOutput || step.isMerged ? [] : [context.make.q('noOutput', generated(step.place), {})];
}

function prefixed(prefix: string, written: Written): Written {
  return joined(written, [prefix, written]);
}
