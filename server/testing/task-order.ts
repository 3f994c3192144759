/** Plays one order of an exploration: it holds every task, and ends one whenever the engine has nothing else to do. */
import type { LockedTask } from '../../channels/pull/dispatch/claim-plan.ts';
import { wholeBody } from '../../engine/store/tasks/bodies.ts';
import { RetryableError } from '../../worker/errors.ts';
import type { VirtualClock } from '../simulator/virtual-clock.ts';
import type { AttemptEnds } from './held-tasks.ts';

/** The keys are the letters by which a printed order names the ends of attempts. */
export const ENDINGS = {
  r: 'runs',
  f: 'fails before its work',
  l: 'loses its lock before its work',
  w: 'does its work and loses its lock',
  u: 'does its work, and fails because no answer comes',
  t: 'is still under way when the next timer fires',
} as const;

export interface Choice {
  /** This counts the held tasks from the oldest, which is 0. */
  readonly position: number;
  readonly ending: keyof typeof ENDINGS;
}

/** Makes the next choice, given how many tasks are held and what was chosen so far. */
export type Choose = (heldCount: number, earlier: readonly Choice[]) => Choice;

const MAX_BODY_CHARACTERS = 100;

export class TaskOrder {
  readonly choices: Choice[] = [];
  /** This has one line for each choice. */
  readonly lines: string[] = [];
  readonly #held: LockedTask[] = [];
  readonly #choose: Choose;

  constructor(choose: Choose) {
    this.#choose = choose;
  }

  add(task: LockedTask): void {
    this.#held.push(task);
  }

  /** Returns false if no task is held. */
  async endNext(ends: AttemptEnds, clock: VirtualClock): Promise<boolean> {
    if (this.#held.length === 0) return false;
    const wanted = this.#choose(this.#held.length, this.choices);
    // A shortened order may hold fewer tasks here than the order that it was made from.
    const position = wanted.position % this.#held.length;
    const [task] = this.#held.splice(position, 1);
    if (task === undefined) return false;
    const isPossible = wanted.ending === 't' ? await clock.skipToTimer() : !spendsLastAttempt(task, wanted);
    const ending = isPossible ? wanted.ending : 'r';
    this.choices.push({ position, ending });
    this.lines.push(`${task.channel} ${shownBody(task)} ${ENDINGS[ending]}`);
    if (ending === 't') this.#held.splice(position, 0, task);
    else if (ending === 'r') await ends.run(task);
    else if (ending === 'f') await ends.run(task, failBeforeWork);
    else if (ending === 'u') await timeOutAfterWork(ends, task);
    else await ends.loseLock(task, ending === 'w');
    return true;
  }
}

/** Any process gets stuck if a task runs out of attempts, so that would be no finding. */
function spendsLastAttempt({ retries, terms }: LockedTask, { ending }: Choice): boolean {
  return retries <= 1 && (ending === 'f' || ending === 'u' || terms.lostLock !== 'free');
}

function failBeforeWork(): never {
  throw new RetryableError('explore has made this attempt fail', {
    outcome: 'not_started',
    retryAfter: 'PT0S',
  });
}

/** The failure is reported first, so that the engine refuses the handler's own report as if it had never come. */
async function timeOutAfterWork(ends: AttemptEnds, task: LockedTask): Promise<void> {
  await ends.run(task, () => {
    throw new DOMException('explore has made this attempt time out', 'TimeoutError');
  });
  await ends.run(task);
}

function shownBody({ body }: LockedTask): string {
  const text = Buffer.from(wholeBody(body)).toString().replaceAll(/\s+/g, ' ');
  return text.length > MAX_BODY_CHARACTERS ? `${text.slice(0, MAX_BODY_CHARACTERS)}…` : text;
}
