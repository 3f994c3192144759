/** Finds the schedules whose stored input a new version of a package would refuse. No conflict shows any part of an input. */
import { databaseNowMs } from '../../base/database-time.ts';
import { EngineError } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { Settings } from '../../config/settings.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import { TurnBudget } from '../../definitions/feel.ts';
import type { ChannelDefinition, PackageModel } from '../../definitions/model/package-model.ts';
import { transportKindOf } from '../../definitions/notations/channels/transports.ts';
import { differences, type Conflict } from '../../definitions/package/report/changes.ts';
import { inputViolation } from '../codec/contract-checks.ts';
import type { Database } from '../store/driver/database.ts';
import { readSchedulesAfter } from '../store/runs/schedules.ts';
import { jobOrder, type Budget } from './job-order.ts';
import { inputOfSchedule } from './schedules.ts';

/** Both numbers are guesses. They bound the memory and the time that large inputs take from a deployment. */
const PAGE_SIZE = 25;
const MAX_CHARACTERS = 64_000_000;

/** @param replaced a schedule that this version refuses too is not reported, because the change does not break it */
export async function scheduleConflicts(
  database: Database,
  limits: Settings['feel'],
  replaced: PackageModel | null,
  next: PackageModel,
): Promise<readonly Conflict[]> {
  const { tenant, module } = next.identity;
  const newBudget = (): Budget => new TurnBudget(databaseNowMs(), limits);
  const conflicts: Conflict[] = [];
  let [lastName, characters] = ['', 0];
  for (;;) {
    const page = await readSchedulesAfter(database, tenant, module, lastName, PAGE_SIZE);
    for (const schedule of page) {
      const { channel, name, terms } = schedule;
      const add = (mismatches: Conflict['mismatches']): void => {
        conflicts.push({
          kind: 'schedule',
          name: channel,
          processId: null,
          mismatches,
          place: next.channels.get(channel)?.place ?? {},
        });
      };
      lastName = name;
      characters += schedule.input.length;
      if (characters > MAX_CHARACTERS) {
        add(
          unchecked(
            `the schedules from ${quoteText(name)} on were not checked, because the inputs are too large`,
          ),
        );
        return conflicts;
      }
      let input: Value;
      try {
        input = inputOfSchedule({ id: schedule.id, input: database.cipher.open(schedule.input, tenant) });
      } catch {
        add(unchecked(`the stored input of the schedule ${quoteText(name)} cannot be read`));
        continue;
      }
      const refusalBy = (model: PackageModel | null): string | null => {
        const declared = model?.channels.get(channel);
        return model === null || declared === undefined
          ? null
          : refusalOf(model, declared, input, terms.priority, newBudget);
      };
      const isGone = replaced?.channels.has(channel) === true && !next.channels.has(channel);
      const refusal = isGone ? 'uses the channel, which is gone' : refusalBy(next);
      if (refusal !== null && refusalBy(replaced) === null)
        add(differences([`the schedule ${quoteText(name)} ${refusal}`]));
    }
    if (page.length < PAGE_SIZE) return conflicts;
  }
}

function unchecked(text: string): Conflict['mismatches'] {
  return [{ kind: 'unknown', path: [], text, isClause: true }];
}

/** The validator's own message is not passed on, because it may name the keys of the input. */
function refusalOf(
  model: PackageModel,
  channel: ChannelDefinition,
  input: Value,
  priority: number | null,
  newBudget: () => Budget,
): string | null {
  if (transportKindOf(channel)?.hasWorkers !== true) return 'needs the transport pull';
  if (inputViolation(model, channel.name, input) !== null)
    return 'has a stored input that the new schema refuses';
  try {
    jobOrder(channel, input, priority, newBudget);
    return null;
  } catch (error) {
    if (error instanceof EngineError) return `is refused, because ${error.message}`;
    throw error;
  }
}
