/** Says which case a user task belongs to, so that the rows of an inbox differ. It shows nothing that the caller cannot read elsewhere. */
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import { readInstance } from '../../../engine/store/queries/instances.ts';
import type { UserTaskRow } from '../../../engine/store/queries/user-tasks.ts';
import type { Services } from '../services.ts';
import { readSensitiveData } from '../views/sensitive-data.ts';
import { hasValue } from '../views/value-search.ts';
import { readTask, type TaskReading } from './task-reading.ts';

const MAX_FACTS = 3;
const MAX_FACT_LENGTH = 60;
/** A fact is a variable, or a property at most this far below one. */
const MAX_DEPTH = 2;

interface Fact {
  readonly name: string;
  readonly value: Value;
}

export interface TaskSummary {
  readonly businessKey: string | null;
  readonly facts: readonly Fact[];
}

type Reader = Pick<Services, 'database' | 'deployments'>;

/** @param readsInstance whether the caller may read the task's instance */
export async function readSummary(
  services: Reader,
  task: UserTaskRow,
  readsInstance: boolean,
): Promise<TaskSummary> {
  const reading = (task.outcome ?? 'open') === 'open' ? await readTask(services, task) : null;
  if (reading !== null) return summaryOf(services, task, reading, readsInstance);
  const instance = readsInstance ? await readInstance(services.database, task.instanceId) : null;
  return { businessKey: await masked(services, task, instance?.businessKey ?? null), facts: [] };
}

/** A task in a called process may be there to hide its caller's data. So a clerk gets the key only if the task shows that value. */
export async function summaryOf(
  services: Reader,
  task: UserTaskRow,
  { businessKey: key, shown, scopes }: TaskReading,
  readsInstance: boolean,
): Promise<TaskSummary> {
  const isShown = key !== null && hasValue(shown, { variable: null, value: key });
  const businessKey = isShown ? key : readsInstance ? await masked(services, task, key) : null;
  // The innermost variables come first, because a loop's item tells its tasks apart.
  const names = new Set(scopes.flatMap(({ variables }) => Object.keys(variables)));
  const facts: Fact[] = [];
  for (const name of names) {
    for (const fact of factsIn(name, Object.hasOwn(shown, name) ? shown[name] : null, MAX_DEPTH)) {
      if (fact.value !== key && !facts.some(({ value }) => value === fact.value && typeof value === 'string'))
        facts.push(fact);
      if (facts.length === MAX_FACTS) return { businessKey, facts };
    }
  }
  return { businessKey, facts };
}

async function masked(services: Reader, task: UserTaskRow, key: string | null): Promise<string | null> {
  if (key === null) return null;
  return (await readSensitiveData(services, task.instanceId, task.deploymentId, task.partId)).text(key);
}

/** Yields the numbers and short strings of a value. The placeholder of a hidden value says nothing about the case. */
function* factsIn(name: string, value: Value | undefined, depth: number): Generator<Fact> {
  if (value === undefined || name === 'withheld' || name.length > MAX_FACT_LENGTH) return;
  if (isContext(value)) {
    if (depth > 0) for (const [key, part] of Object.entries(value)) yield* factsIn(key, part, depth - 1);
  } else if (typeof value === 'string') {
    if (value !== '' && value.length <= MAX_FACT_LENGTH && !value.includes('[withheld]'))
      yield { name, value };
  } else if (isFeelNumber(value)) yield { name, value };
}
