/** Rules 8 and 9: a story is played in two worlds, which must look the same after each event. */
import { isDeepStrictEqual } from 'node:util';
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { FuzzFailure } from '../fuzz-failure.ts';
import type { Ledger } from './ledger.ts';
import { allSteps, type Plan } from './plan.ts';
import type { View, World } from './world.ts';

const RULES = {
  tenant: 'rule 8: another tenant',
  transport: 'rule 9: another transport',
  pause: 'pause 3: another end',
};
const WORLDS = {
  tenant: ['beside a neighbour', 'alone'],
  transport: ['by a worker', 'by HTTP'],
  pause: ['without pauses', 'with them'],
};

const TIME = /\d{4}-\d\d-\d\dT[\d:.]+Z/g;
const TIME_IN_MS = /(?<=Ms":)\d{12,13}/g;
const ID = /[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}|[\da-f]{16,}/g;
/** In a loop over a list, this part of a key depends on the instance's id. */
const PLACE = /(?<=:[cs])[\da-z]{16}/g;
/** The second tenant's name is left as it is, so it shows. */
const OWN_NAME = /(first|story)\d+x/g;

const TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';
const OUTCOME_UNKNOWN = 'SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN';
/** The codes of a task and of a delivery that say the same. */
const SAME_CODES = {
  'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED': TERMINAL,
  'SUTRA.OUTBOX.REFUSED': TERMINAL,
  'SUTRA.OUTBOX.OUTCOME_UNKNOWN': OUTCOME_UNKNOWN,
};

/** The sights of one story. Ids become numbers, in the order of their appearance, and times count from the story's start. */
export class Sights {
  readonly all: object[] = [];
  readonly #kind: keyof typeof RULES;
  readonly #world: World;
  readonly #expected: readonly object[] | undefined;
  readonly #startMs: number;
  readonly #ids: RegExp;
  readonly #numbers = new Map<string, number>();

  /** @param first the sights of the same story in the first world, if this is its twin */
  constructor({ twin = 'pause', steps }: Plan, world: World, first?: Sights) {
    this.#kind = twin;
    this.#world = world;
    this.#expected = first?.all;
    this.#startMs = world.nowMs;
    const hasLoop = allSteps(steps).some(({ step }) => step.kind === 'each');
    this.#ids = hasLoop ? new RegExp(`${PLACE.source}|${ID.source}`, 'g') : ID;
  }

  /** @throws FuzzFailure if the first world looked different */
  async note(event: string, ledger: Ledger, view: View): Promise<void> {
    const sight = this.#plain({ event, ...outcomeOf(ledger, view), ...(await this.#ofTenant(event, view)) });
    const found = this.#expected && firstDifference(this.#expected[this.all.length], sight, '');
    this.all.push(sight);
    if (!found) return;
    const [one, other] = found.values.map(
      (value, at) => `${JSON.stringify(value)} ${WORLDS[this.#kind][at]}`,
    );
    throw new FuzzFailure(RULES[this.#kind], `after ${event}, ${found.path} is ${one}, and ${other}`);
  }

  /** Lists are costly, so they are read only by the event `list`, and at the end. */
  async #ofTenant(event: string, view: View): Promise<object> {
    if (this.#kind !== 'tenant') return {};
    return { view, lists: ['list', 'end'].includes(event) ? await this.#world.readLists() : null };
  }

  #plain(sight: object): object {
    const text = JSON.stringify(sight)
      .replaceAll(OWN_NAME, '$1')
      .replaceAll(TIME, (time) => `${Date.parse(time) - this.#startMs} ms`)
      .replaceAll(TIME_IN_MS, (time) => String(time - this.#startMs))
      .replaceAll(this.#ids, (id) => `id ${getOrAdd(this.#numbers, id, () => this.#numbers.size)}`);
    return JSON.parse(text);
  }
}

function outcomeOf(
  { held, effects, inputs, accounts }: Ledger,
  { status, variables, tokens, incidents }: View,
): object {
  // Without a handler, only the relay names the doubt that is left after a refusal. Both leave the call to a person.
  const codeOf = ({ code, subjectId }): string => {
    const shared = SAME_CODES[code] ?? code;
    return shared === TERMINAL && accounts.isInDoubt(subjectId) ? OUTCOME_UNKNOWN : shared;
  };
  return {
    held: held.map(({ channel, idempotencyKey, body }) => ({ channel, idempotencyKey, body })),
    effects: [...effects],
    inputs,
    incidents: incidents
      .map((incident) => `${incident.elementId} ${incident.kind} ${codeOf(incident)}`)
      .sort(),
    status,
    variables,
    tokens: tokens.map(({ elementId, state }) => `${elementId} ${state}`),
  };
}

function firstDifference(one, other, path: string): { path: string; values: unknown[] } | undefined {
  if (isDeepStrictEqual(one, other)) return undefined;
  const isComparable = [one, other].every((value) => typeof value === 'object' && value !== null);
  if (!isComparable || one.length !== other.length) return { path, values: [one, other] };
  const key = Object.keys({ ...one, ...other }).find((each) => !isDeepStrictEqual(one[each], other[each]));
  return firstDifference(one[key], other[key], `${path}.${key}`);
}
