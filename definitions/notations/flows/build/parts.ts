/** Builds the steps that become a BPMN sub-process, which completes when no token is left in it. */
import type { XmlElement } from '../../../data/xml/document.ts';
import { isFeel } from '../../../feel.ts';
import { AT_MOST, type ParallelStep, type RepeatStep } from '../flow.ts';
import { notTrue } from '../not-true.ts';
import { flag, generated } from './context.ts';
import { terminate } from './events.ts';
import type { Path } from './scope.ts';
import {
  addedNode,
  insideOf,
  nodeOf,
  through,
  type Outcome,
  type Site,
  type StepBuilder,
  type Owner,
} from './site.ts';

/** Builds `parallel` with `any`, in which the first branch to finish cancels the others. */
export function buildAny(site: Site, step: ParallelStep, from: Path): Outcome {
  const inner = site.inner();
  const start = inner.scope.add(addedNode(inner, step, 'startEvent', ['-start', 'the start']), []);
  const split = addedNode(inner, step, 'parallelGateway', ['-split', 'the gateway']);
  const way = inner.scope.add(split, [start]);
  for (const [index, { name, place, steps }] of step.branches.entries()) {
    const owner = { ...step, place };
    const { open } = inner.steps(steps, inner.scope.branch(way, { name, place }));
    addWin(inner, owner, `-won-${index + 1}`, open);
  }
  return through(site, nodeOf(step, 'subProcess', { children: inner.scope.elements() }), from);
}

function addWin(site: Site, race: Owner, suffix: string, open: Path | null): void {
  if (open === null) return;
  const children = [terminate(site.context, race.place)];
  site.scope.add(addedNode(site, race, 'endEvent', [suffix, 'the end of a branch'], { children }), [open]);
}

export const buildForEach: StepBuilder<'for-each'> = (site, step, from) => {
  const { make } = site.context;
  const { item, collection, collect, until, isParallel, atOnce = null } = step;
  const [first, ...others] = collect.map(({ list, value }) => ({ output: list, outputItem: value }));
  const scope = generated(item.place, 'run');
  const more = others.map((each) => make.q('collect', each.output, each));
  const list = make.q('loop', item, { collection, item, ...first, atOnce, scope }, more);
  const loop = make.bpmn(
    'multiInstanceLoopCharacteristics',
    generated(item.place),
    { isSequential: flag(!isParallel, step.place) },
    [
      make.bpmn('extensionElements', generated(item.place), {}, [list]),
      ...(until === null ? [] : [make.bpmnText('completionCondition', until)]),
    ],
  );
  const children = [loop, ...insideOf(site, step, step.steps)];
  return through(site, nodeOf(step, 'subProcess', { children }), from);
};

export const buildRepeat: StepBuilder<'repeat'> = (site, step, from) => {
  const children = [standardLoop(site, step), ...insideOf(site, step, step.steps)];
  return through(site, nodeOf(step, 'subProcess', { children }), from);
};

function standardLoop({ context }: Site, { condition, atMost, place }: RepeatStep): XmlElement {
  const { make } = context;
  const at = generated((condition?.expression ?? atMost)?.place ?? place);
  const attributes = { testBefore: flag(condition?.kind === 'while', at.place), loopMaximum: atMost };
  if (condition === null) return make.bpmn('standardLoopCharacteristics', at, attributes);
  const { kind, expression } = condition;
  // Invalid FEEL is passed on unchanged, so that its error is reported at the right place.
  const text = kind === 'while' || !isFeel(expression.text) ? expression : notTrue(expression);
  const error = make.q('onMaximum', at, { errorCode: generated(at.place, AT_MOST) });
  return make.bpmn('standardLoopCharacteristics', at, attributes, [
    ...(atMost !== null ? [make.bpmn('extensionElements', at, {}, [error])] : []),
    make.bpmnText('loopCondition', text),
  ]);
}
