/** Lists of steps, and the table from verb to builder: a verb without a row does not compile. */
import { shown } from '../../../data/xml/shown.ts';
import type { Step, Steps, Verb } from '../flow.ts';
import { buildCall, buildDecide, buildFlow, buildRender, buildSet, buildUserTask } from './activities.ts';
import { buildChoose, buildParallel, buildWaitFirst } from './branches.ts';
import type { BuildContext } from './context.ts';
import {
  buildCompensate,
  buildEnd,
  buildEscalate,
  buildFail,
  buildLoopExit,
  buildReply,
  buildRethrow,
  buildSend,
  buildSignal,
  buildWait,
} from './events.ts';
import { buildForEach, buildRepeat } from './parts.ts';
import { ScopeDraft, type Path } from './scope.ts';
import type { Outcome, Site, StepBuilder } from './site.ts';
import { buildTry } from './try.ts';

export type Builders = { readonly [V in Verb]: StepBuilder<V> };

export const builders: Builders = {
  call: buildCall,
  send: buildSend,
  reply: buildReply,
  signal: buildSignal,
  escalate: buildEscalate,
  compensate: buildCompensate,
  wait: buildWait,
  'wait-first': buildWaitFirst,
  choose: buildChoose,
  parallel: buildParallel,
  'for-each': buildForEach,
  repeat: buildRepeat,
  decide: buildDecide,
  render: buildRender,
  'user-task': buildUserTask,
  set: buildSet,
  try: buildTry,
  flow: buildFlow,
  end: buildEnd,
  break: buildLoopExit,
  next: buildLoopExit,
  fail: buildFail,
  rethrow: buildRethrow,
};

/** Creates an empty scope into which steps can be built. */
export function openSite(context: BuildContext, byVerb: Builders): Site {
  const site: Site = {
    context,
    scope: new ScopeDraft(context),
    steps: (steps, from) => buildSteps(site, byVerb, steps, from),
    inner: () => openSite(context, byVerb),
  };
  return site;
}

function buildSteps(site: Site, byVerb: Builders, steps: Steps, from: Path): Outcome {
  let open: Path | null = from;
  let mayEnd = false;
  let last: Step | null = null;
  for (const step of steps) {
    if (open === null) {
      reportUnreachable(site, step, last);
      break;
    }
    const outcome: Outcome = builderOf(byVerb, step.verb)(site, step, open);
    open = outcome.open;
    mayEnd ||= outcome.mayEnd;
    last = step;
  }
  return { open, mayEnd };
}

function builderOf<V extends Verb>(byVerb: Builders, verb: V): StepBuilder<V> {
  return byVerb[verb];
}

/** Only the first unreachable step is reported, because the later ones have the same cause. */
function reportUnreachable({ context }: Site, { id, place }: Step, last: Step | null): void {
  const ended = last === null ? 'the flow' : `every way through ${shown(last.id.text)}`;
  context.findings.push({
    code: 'SUTRA.FLOWS.UNREACHABLE',
    severity: 'error',
    message: `${ended} has ended before ${shown(id.text)}, so nothing leads there; remove it, or what ends the flow.`,
    place: { ...place(), elementId: id.text },
  });
}
