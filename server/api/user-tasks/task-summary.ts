/**
 * Says which case a user task belongs to, so that the rows of an inbox differ. It shows nothing that the caller could not read elsewhere.
 * A completed task keeps the summary that its clerk saw, with their answer. Both hold only what is unmarked.
 */
import { answersIn } from '../../../base/operate/form-fields.ts';
import { parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { isContext, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { variableLabelsAt } from '../../../definitions/package/user-tasks/variable-labels.ts';
import { causeAt } from '../../../engine/core/secrets/expression-marks.ts';
import type { InstanceMarks } from '../../../engine/core/secrets/instance-marks.ts';
import { REDACTED } from '../../../engine/core/secrets/mark.ts';
import { readKeptSummary } from '../../../engine/store/instances/user-tasks.ts';
import type { UserTaskRow } from '../../../engine/store/queries/user-tasks.ts';
import type { Services } from '../services.ts';
import { hasValue, type ValueQuery } from '../views/value-search.ts';
import { readMarkedInstance, readTask, type TaskReading } from './task-reading.ts';

const MAX_FACTS = 3;
const MAX_FACT_LENGTH = 60;
const MAX_ANSWERS = 6;
const MAX_ANSWER_LENGTH = 500;
/** A fact is a variable, or a property at most this far below one. */
const MAX_DEPTH = 2;

type Labelled = { readonly value: Value; readonly label?: string; readonly choice?: string };
type Fact = Labelled & { readonly name: string };
/** The path lets a reader hide a fact whose variable has become sensitive since. */
type PlacedFact = Labelled & { readonly path: readonly string[] };

export type TaskSummary<Each = Fact> = {
  readonly businessKey: string | null;
  readonly facts: readonly Each[];
  readonly answer?: readonly Each[];
};

type Reader = Pick<Services, 'database' | 'deployments'>;

/** @param readsInstance whether the caller may read the task's instance */
export async function readSummary(
  services: Reader,
  task: UserTaskRow,
  readsInstance: boolean,
  isCompleter: boolean,
): Promise<TaskSummary> {
  const reading = (task.outcome ?? 'open') === 'open' ? await readTask(services, task) : null;
  if (reading !== null) return summaryOf(reading, readsInstance);
  if (!readsInstance && !isCompleter) return { businessKey: null, facts: [] };
  const { businessKey, facts, answer } = await keptSummaryOf(services, task, readsInstance);
  return { businessKey, facts: facts.map(named), ...(answer && { answer: answer.map(named) }) };
}

/** Tells whether a completed task shows the value to its completer. */
export async function keptSummaryHas(
  services: Reader,
  task: UserTaskRow,
  query: ValueQuery,
): Promise<boolean> {
  const { businessKey, facts, answer = [] } = await keptSummaryOf(services, task, false);
  const values = [...facts, ...answer]
    .filter(({ path }) => query.variable === null || query.variable === path.join('.'))
    .map(({ value }) => value);
  const isKey = query.variable === null && query.value === businessKey;
  return isKey || hasValue({ values }, { ...query, variable: null });
}

async function keptSummaryOf(
  services: Reader,
  task: UserTaskRow,
  readsInstance: boolean,
): Promise<TaskSummary<PlacedFact>> {
  const { database } = services;
  const row = await readKeptSummary(database, task.instanceId, task.tokenId);
  const found = await readMarkedInstance(services, task);
  const process = (await services.deployments.model(task.deploymentId))?.processes.get(task.processId);
  if (found === null || process === undefined) return { businessKey: null, facts: [] };
  const { businessKey, marks } = found;
  const kept = unmarkedSummary(row?.summary ?? null, marks, process);
  // A key that has been hidden since is shown as the instance's readers get it.
  return { ...kept, businessKey: readsInstance || kept.businessKey !== null ? businessKey : null };
}

/** Returns the answer in a stored summary, as the readers of its instance get it. */
export function keptAnswerOf(
  stored: string | null,
  marks: InstanceMarks | null,
  process: ProcessDefinition,
): readonly Fact[] {
  return unmarkedSummary(stored, marks, process).answer?.map(named) ?? [];
}

function unmarkedSummary(
  stored: string | null,
  marks: InstanceMarks | null,
  process: ProcessDefinition,
): TaskSummary<PlacedFact> {
  const parsed = parseExactJsonText(stored ?? 'null');
  const kept = ('value' in parsed ? parsed.value : null) as TaskSummary<PlacedFact> | null;
  const isShown = ({ path }: PlacedFact): boolean => !marks || causeAt(marks, process, path, {}) === null;
  return {
    businessKey: kept?.businessKey ?? null,
    facts: (kept?.facts ?? []).filter(isShown),
    ...(kept?.answer && { answer: kept.answer.filter(isShown) }),
  };
}

export function summaryOf(reading: TaskReading, readsInstance: boolean): TaskSummary {
  const { businessKey, facts } = caseOf(reading);
  return { businessKey: readsInstance ? reading.businessKey : businessKey, facts: facts.map(named) };
}

/** The answer to a form that showed a secret may repeat it, so it is not kept. */
export function summaryToKeep(reading: TaskReading, submitted: Context): Context {
  const { form, marks, secret, place } = reading;
  const { node, process } = place;
  const declarations = [process, ...process.nodes.values()].flatMap((scope) =>
    'variables' in scope ? [...scope.variables.values()] : [],
  );
  const answer = answersIn(form?.schema ?? {}, secret === null ? submitted : {})
    .map(({ path, value, label, choice }): PlacedFact => ({
      path: [node.details?.output ?? [], path.split('.')].flat(),
      value: value as Value,
      ...(label !== undefined && { label }),
      ...(choice !== undefined && { choice }),
    }))
    .filter(({ value }) => typeof value === 'boolean' || isShort(value, MAX_ANSWER_LENGTH))
    .filter(({ path }) => !declarations.some(({ name, isTransient }) => isTransient && name === path[0]))
    .filter(({ path }) => marks === null || causeAt(marks, process, path, {}) === null);
  const { businessKey, facts } = caseOf(reading);
  return { businessKey, facts, answer: answer.slice(0, MAX_ANSWERS) };
}

/** A task in a called process may be there to hide its caller's data. So a clerk gets the key only if the task shows that value. */
function caseOf({ businessKey: key, ofReader, scopes, place }: TaskReading): TaskSummary<PlacedFact> {
  const { shown } = ofReader;
  const businessKey = key !== null && hasValue(shown, { variable: null, value: key }) ? key : null;
  // The innermost variables come first, because a loop's item tells its tasks apart.
  const names = new Set(scopes.flatMap(({ variables }) => Object.keys(variables)));
  const facts: PlacedFact[] = [];
  for (const name of names) {
    for (const fact of factsIn([], name, Object.hasOwn(shown, name) ? shown[name] : null)) {
      const label = variableLabelsAt(place).get(fact.path.join('.'));
      if (fact.value !== key && !facts.some(({ value }) => value === fact.value && typeof value === 'string'))
        facts.push(label === undefined ? fact : { ...fact, label });
      if (facts.length === MAX_FACTS) return { businessKey, facts };
    }
  }
  return { businessKey, facts };
}

function named({ path, ...fact }: PlacedFact): Fact {
  return { name: path.at(-1) ?? '', ...fact };
}

/** The placeholder of a hidden value says nothing about the case. */
function isShort(value: Value, maxLength: number): boolean {
  if (typeof value !== 'string') return isFeelNumber(value);
  return value !== '' && value.length <= maxLength && value !== REDACTED;
}

/** Yields the numbers and short strings of a value. */
function* factsIn(around: readonly string[], name: string, value: Value | undefined): Generator<PlacedFact> {
  if (value === undefined || name === 'withheld' || name.length > MAX_FACT_LENGTH) return;
  const path = [...around, name];
  if (isShort(value, MAX_FACT_LENGTH)) yield { path, value };
  else if (isContext(value) && around.length < MAX_DEPTH)
    for (const [key, part] of Object.entries(value)) yield* factsIn(path, key, part);
}
