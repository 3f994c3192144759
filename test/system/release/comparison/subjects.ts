/** A subject is a package with the actions to take on it: a story of the simulation, or a generated flow with random answers. */
import { filesOf, textOf } from '../../../definitions/notations/flows/oracle/engine-run.ts';
import { generateFlow } from '../../../definitions/notations/flows/oracle/generate.ts';
import { allIn } from '../../../definitions/notations/flows/oracle/steps.ts';
import { Random } from '../../fuzz/random.ts';
import { coreStage } from '../../fuzz/simulation/core-world.ts';
import { planLines, randomPlan, widePlan, withEdition6, type Plan } from '../../fuzz/simulation/plan.ts';
import { hasSecrets, quoteInError, SECRETS, withCards } from '../../fuzz/simulation/secrets.ts';
import { Story } from '../../fuzz/simulation/story.ts';
import { elementsFor } from '../../fuzz/simulation/versions.ts';
import { ERROR_CODE } from '../../fuzz/simulation/write-bpmn.ts';
import { MODULE, packageOf, TENANT } from '../../fuzz/simulation/write-package.ts';
import type { BuildRun } from './build-run.ts';

export interface Subject {
  readonly text: string;
  readonly labels: { readonly tenant: string; readonly module: string };
  /** A global pattern for the sensitive values that the subject's workers get. */
  readonly secrets?: RegExp;
  filesOf(version: string): Record<string, string>;
  /** Maps the ids of the other version's elements to those of this one, for a migration. */
  elementsFor?(version: string): Record<string, string>;
  /** Each action is the name of a method of `BuildRun` with its arguments. It may depend on how the run has gone so far. */
  actionsFor(run: BuildRun): Iterable<readonly unknown[]>;
}

const DAY_MS = 86_400_000;
const MAX_FLOW_TURNS = 30;

/** Each generator keeps to the editions and keys that the older build knows. It returns null if today's compiler refuses the package. */
export const generators = {
  story(seed: string, { edition: newestEdition, format }): Promise<Subject | null> {
    const drawn = (format >= 6 ? widePlan : randomPlan)(new Random(seed, 'plan'));
    const plan = newestEdition >= 6 ? withEdition6(drawn, new Random(seed, 'edition')) : drawn;
    const edition = plan.edition && Math.min(plan.edition, newestEdition);
    return storySubject({ ...(format >= 7 ? withCards(plan) : plan), edition }, new Random(seed, 'events'));
  },

  async flow(seed: string, { edition: newestEdition, format }): Promise<Subject> {
    const random = new Random(seed, 'flow');
    const edition = Math.min(random.pick([3, 4, 5, 6]), newestEdition);
    const hasFunctions = edition >= 5 && format >= 6 && random.chance(0.5);
    const flow = generateFlow(random, { isForEdition4: edition < 5, hasFunctions, endsUndone: true });
    // Over HTTP, a message finds its instance only by a correlation key.
    for (const step of allIn(flow.steps).filter(({ wait }) => typeof wait === 'string'))
      step.alias = { [step.id]: { expression: '=order.key', message: '=payload.key' } };
    const files = filesOf(flow, edition).map(({ path, content }) => [path, Buffer.from(content).toString()]);
    return {
      text: `edition ${edition}:\n${textOf(flow)}`,
      labels: { tenant: 't', module: 'm' },
      filesOf: () => Object.fromEntries(files),
      actionsFor: (run) => answersTo(run, new Random(seed, 'answers')),
    };
  },
};

/** Plays the story on today's pure core, and records all that it does to its world. */
export async function storySubject(plan: Plan, script: readonly string[] | Random): Promise<Subject | null> {
  const world = coreStage.worldsFor(plan)?.();
  if (world === undefined) return null;
  const actions = [];
  let view;
  const channelOf = (taskId: string) => view.tasks.find(({ id }) => id === taskId).channel;
  const translations = {
    send: ({ channel, body }) => ['send', channel, body],
    enqueue: ({ id, attempts }) => ['enqueue', id, attempts],
    fetch: (channel, lockMs) => ['fetch', [channel], lockMs],
    report: (attempt, report) => [
      'report',
      attempt.channel,
      0,
      { code: ERROR_CODE, quote: quoteInError(attempt), ...report },
    ],
    signal: (name, payload) => ['signal', name, payload],
    completeUserTask: (_, variables) => ['finish', Object.keys(variables)[0], variables],
    pass: (durationMs) => ['pass', durationMs],
    repair: (_, variables) => ['repair', variables],
    retryTask: (id) => ['retry', channelOf(id)],
    renewTask: (id) => ['repairTask', channelOf(id), 'renew', {}],
    resolveTask: (id, result) => ['repairTask', channelOf(id), 'resolve', { result }],
    move: ({ from }) => ['redo', from],
    fireTimer: () => ['fire'],
    resolveCall: (number, isUndone, result) => [
      'resolve',
      view.interruptedCalls.find((call) => call.number === number).channel,
      isUndone,
      result,
    ],
    migrate: () => ['migrate'],
    cancel: () => ['cancel'],
  };
  for (const [name, translate] of Object.entries(translations)) {
    const act = world[name].bind(world);
    world[name] = async (...given) => {
      if (actions.length > 0) view = await world.view();
      actions.push(translate(...given));
      return act(...given);
    };
  }
  await new Story(plan, world).play(script);
  return {
    text: planLines(plan).join('\n'),
    labels: { tenant: TENANT, module: MODULE },
    ...(hasSecrets(plan) && { secrets: SECRETS }),
    filesOf: (version) => packageOf(plan, MODULE, version),
    elementsFor: (version) => elementsFor(plan, version),
    actionsFor: () => actions,
  };
}

function* answersTo(run: BuildRun, random: Random) {
  const valueOf = (a: number) => ({ key: 'k', ok: random.chance(0.5), a });
  yield ['send', 'orders', valueOf(0)];
  for (let turn = 1; turn <= MAX_FLOW_TURNS && run.instance !== null; turn += 1) {
    yield ['fetch', ['work', 'out'], 3 * DAY_MS];
    if (run.instance.status !== 'running') return;
    const calls = run.attempts.filter(({ channel }) => channel === 'work');
    const reports = calls.map(({ held }, index) => {
      const declines = !held.task.elementId.startsWith('sure') && random.chance(0.25);
      const result = random.chance(0.1) ? undefined : valueOf(turn);
      return [
        'report',
        'work',
        index,
        declines ? { kind: 'bpmn-error', code: 'E' } : { kind: 'complete', result },
      ];
    });
    const events = run.instance.waits.flatMap(({ kind, channel, elementId }) => {
      if (kind === 'message') return [['send', channel, valueOf(turn)]];
      if (kind === 'timer') return [['pass', random.pick([120_000, 2 * DAY_MS])]];
      return kind === 'user-task' ? [['finish', elementId, { [`${elementId}Note`]: turn }]] : [];
    });
    if (reports.length + events.length === 0) return;
    // Most calls are answered before their time is up.
    yield random.pick([...reports, ...reports, ...events]);
  }
}
