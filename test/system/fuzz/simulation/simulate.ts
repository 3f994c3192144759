/** Plays seeded stories, and shrinks one that breaks a rule. */
import { shorten } from '../../../../server/testing/shorten.ts';
import { failureOf, type Failure } from '../fuzz-failure.ts';
import { Random } from '../random.ts';
import { planLines, smallerPlans, type Plan } from './plan.ts';
import { withChoices } from './random-plans.ts';
import { withRequest } from './requests.ts';
import { Story } from './story.ts';
import type { World } from './world.ts';

export interface Stage {
  /** Returns a function that makes a fresh world for the plan, or null if the plan's package is refused. */
  worldsFor(plan: Plan): Promise<(() => World) | null> | (() => World) | null;
  readonly planOf: (random: Random, index: number) => Plan;
  readonly storiesPerPlan: number;
  readonly maxShrinkingRuns: number;
}

/** A script is all that is needed to play a story again. */
export interface Script {
  readonly plan: Plan;
  readonly events: readonly string[];
}

export interface Finding extends Script {
  readonly failure: Failure;
}

export class Simulation {
  readonly counts = { plans: 0, refusedPlans: 0, stories: 0, events: 0, inputs: 0, replies: 0, undos: 0 };
  /** This counts the events by their verbs, and the stories by their notations and situations. */
  readonly sights = new Map<string, number>();
  readonly #stage: Stage;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  /** Plays the stories of the plan that seed and index decide, up to the first one that breaks a rule. */
  async run(seed: number, index: number): Promise<Finding | null> {
    const drawn = this.#stage.planOf(new Random(seed, index, 'plan'), index);
    const chosen = withChoices(drawn, new Random(seed, index, 'choices'));
    const plan = withRequest(chosen, new Random(seed, index, 'request'));
    const makeWorld = await this.#stage.worldsFor(plan);
    this.counts[makeWorld === null ? 'refusedPlans' : 'plans'] += 1;
    for (let number = 0; makeWorld !== null && number < this.#stage.storiesPerPlan; number += 1) {
      const story = new Story(plan, makeWorld());
      const finding = await findingOf(plan, story, new Random(seed, index, number));
      this.#count(plan, story);
      if (finding !== null) return finding;
    }
    return null;
  }

  replay({ plan, events }: Script): Promise<Finding | null> {
    return this.replayAll(plan, [events]);
  }

  /** Plays stories of one plan, up to the first one that breaks a rule. @throws RangeError if the plan's package is refused */
  async replayAll(plan: Plan, stories: readonly Script['events'][]): Promise<Finding | null> {
    const makeWorld = await this.#stage.worldsFor(plan);
    if (makeWorld === null) throw new RangeError('the package of the plan is refused');
    for (const events of stories) {
      const finding = await findingOf(plan, new Story(plan, makeWorld()), events);
      if (finding !== null) return finding;
    }
    return null;
  }

  shrink(first: Finding): Promise<Finding> {
    return shorten<Script, Finding>(first, {
      variantsOf: ({ plan, events }) => [
        ...(events.length > 1 ? [{ plan, events: events.slice(0, events.length >> 1) }] : []),
        ...smallerPlans(plan).map((smaller) => ({ plan: smaller, events })),
        ...events.map((_, index) => ({ plan, events: events.toSpliced(index, 1) })).reverse(),
      ],
      textOf: JSON.stringify,
      attempt: async (script) => {
        const found = await this.replay(script).catch(() => null);
        return found?.failure.signature === first.failure.signature ? found : null;
      },
      maxRuns: this.#stage.maxShrinkingRuns,
    });
  }

  #count({ notation, request }: Plan, { events, ledger }: Story): void {
    const { counts, sights } = this;
    counts.stories += 1;
    counts.events += ledger.eventCount;
    counts.inputs += ledger.inputs.length;
    counts.replies += ledger.messages.filter(({ answers }) => answers.some(({ reply }) => reply)).length;
    counts.undos += [...ledger.effects.values()].filter(({ channel }) => channel.startsWith('undo-')).length;
    for (const sight of [
      notation,
      ...ledger.situations,
      ...(request ? ['request'] : []),
      ...events.map((event) => event.split(' ')[0]),
    ])
      sights.set(sight, (sights.get(sight) ?? 0) + 1);
  }
}

async function findingOf(
  plan: Plan,
  story: Story,
  script: readonly string[] | Random,
): Promise<Finding | null> {
  try {
    await story.play(script);
    await story.makeTwin()?.play(story.events);
    return null;
  } catch (error) {
    return { plan, events: story.events, failure: failureOf(error) };
  }
}

export function storyText({ plan, events, failure }: Finding): string {
  return [
    `${failure.signature}: ${failure.message}`,
    ...failure.stack.map((line) => `  ${line}`),
    ...planLines(plan),
    `events: ${[...events, 'then all work is done'].join('; ')}`,
    `to replay it, save this line as a file for --file: ${JSON.stringify({ plan, events })}`,
  ].join('\n');
}
