/**
 * Decides what people see of the secrets of a user task.
 *
 * P1 A form is a person's input. Whoever may complete the task sees what its form, title and description name.
 * P2 If they name anything hidden, the answer is marked, as that of a worker would be.
 * P3 Nobody knows what an instance of an earlier release has computed from a secret. Its tasks show the completer what their
 *    form names, apart from the names that the models call secret.
 */
import { isContext, ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import type { ProcessDefinition, UserTask } from '../../../definitions/model/model.ts';
import type { Form, UserTaskFacts } from '../../../definitions/model/user-task.ts';
import { pathsReadBy, type Path } from '../../../definitions/model/variables/form-reads.ts';
import { mentionsOf } from '../../../definitions/model/variables/mentions.ts';
import { causeAt, markOfText } from '../../../engine/core/secrets/expression-marks.ts';
import type { InstanceMarks } from '../../../engine/core/secrets/instance-marks.ts';
import { CLEAN, hiddenBy, UNKNOWN, type Names } from '../../../engine/core/secrets/mark.ts';
import { masked, WITHHELD_TEXT } from '../../../engine/core/secrets/masking.ts';
import type { ProcessOf } from '../../../engine/core/secrets/snapshot-marks.ts';
import type { Snapshot } from '../../../engine/core/state/snapshot.ts';

/** What one person sees of a task. */
export interface TaskSight {
  /** This is absent if the title tells no secret. */
  readonly title?: string;
  readonly description: string | null;
  readonly excludedUsers: readonly string[] | undefined;
  readonly shown: Context;
  /** The names of the variables that the task has and does not show. */
  readonly hiddenVariables: readonly string[];
}

export interface TaskSights {
  readonly ofReader: TaskSight;
  readonly ofCompleter: TaskSight;
  /** The completer sees this secret, or a value that came from it. If it is null, both see the same. */
  readonly secret: string | null;
}

export interface RealTask {
  readonly process: ProcessDefinition;
  readonly node: UserTask;
  readonly facts: UserTaskFacts;
  readonly form: Form | null;
  readonly variables: Context;
}

type TextSetting = 'title' | 'description' | 'excludedUsers';

export function sightsOf(
  task: RealTask,
  marks: InstanceMarks | null,
  snapshot: Snapshot,
  processOf: ProcessOf,
): TaskSights {
  const { process, node, facts, form, variables } = task;
  const real = {
    description: facts.description ?? node.details?.description ?? null,
    excludedUsers: facts.excludedUsers,
    shown: variables,
    hiddenVariables: [],
  };
  if (marks === null) return { ofReader: real, ofCompleter: real, secret: null };
  const paths = pathsReadBy(form?.schema ?? {});
  if (marks.isAll) return sightsWithoutMarks(task, real, paths, formerSecretNames(snapshot, processOf));
  const [titleCause, descriptionCause] = (['title', 'description'] as const).map((setting) =>
    facts[setting] === undefined ? null : (facts[`${setting}HiddenBy`] ?? causeOfText(marks, task, setting)),
  );
  const causes = paths.map((path) => causeAt(marks, process, path, variables));
  const { variables: unmarked, hiddenBy: causeByName } = marks.show(process, variables);
  const seeing = (shown: Context): TaskSight => ({
    ...real,
    shown,
    hiddenVariables: Object.keys(causeByName).filter((name) => !Object.hasOwn(shown, name)),
  });
  const hiddenPaths = paths.filter((_, index) => causes[index] !== null);
  return {
    ofReader: {
      ...seeing(unmarked),
      ...(titleCause && { title: WITHHELD_TEXT }),
      ...(descriptionCause && { description: WITHHELD_TEXT }),
    },
    ofCompleter: {
      ...seeing(withParts(unmarked, variables, hiddenPaths)),
      ...(titleCause && facts.title !== undefined && { title: facts.title }),
    },
    secret: [...causes, titleCause, descriptionCause].find((cause) => cause !== null) ?? null,
  };
}

/** Applies P3. @param names is null if a model cannot be read, so that any name may be secret */
function sightsWithoutMarks(
  { node, facts, variables }: RealTask,
  real: TaskSight,
  paths: readonly Path[],
  names: Names | null,
): TaskSights {
  const isComputed = (setting: TextSetting): boolean =>
    facts[setting] !== undefined && expressionOf(node, setting) !== null;
  const tellsSecret = (setting: TextSetting): boolean => {
    const expression = expressionOf(node, setting);
    if (expression === null || facts[setting] === undefined) return false;
    return [...mentionsOf(expression)].some((name) => names?.has(name) !== false);
  };
  const named = [...new Set(paths.flatMap(([name = '']) => (Object.hasOwn(variables, name) ? name : [])))];
  const allowedPaths = paths.filter(([name = '']) => names?.has(name) === false);
  const shown = masked(withParts({}, variables, allowedPaths), CLEAN, names ?? new Set()) as Context;
  const seeing = (some: Context, isDescriptionHidden: boolean): TaskSight => ({
    description: isDescriptionHidden ? WITHHELD_TEXT : real.description,
    excludedUsers: tellsSecret('excludedUsers') ? [WITHHELD_TEXT] : real.excludedUsers,
    shown: some,
    hiddenVariables: named.filter((name) => !Object.hasOwn(some, name)),
  });
  const title = isComputed('title') && !tellsSecret('title') ? facts.title : undefined;
  const seesMore = Object.keys(shown).length > 0 || title !== undefined || isComputed('description');
  return {
    ofReader: {
      ...seeing({}, isComputed('description')),
      ...(isComputed('title') && { title: WITHHELD_TEXT }),
    },
    ofCompleter: { ...seeing(shown, tellsSecret('description')), ...(title !== undefined && { title }) },
    secret: seesMore ? UNKNOWN : null,
  };
}

function formerSecretNames(snapshot: Snapshot, processOf: ProcessOf): Names | null {
  const scopes = [snapshot, ...(snapshot.parts ?? [])].flatMap((each) => each.scopes);
  const former = snapshot.formerNames as { readonly variables?: readonly { name: string }[] } | undefined;
  const names = new Set(former?.variables?.map(({ name }) => name));
  for (const { deploymentId, processId } of [snapshot, ...scopes.flatMap(({ called }) => called ?? [])]) {
    const process = processOf(deploymentId, processId);
    if (process === null) return null;
    const { secrets } = process;
    for (const name of [...(secrets?.names ?? []), ...(secrets?.derived.keys() ?? [])]) names.add(name);
  }
  return names;
}

export function expressionOf({ details }: UserTask, setting: TextSetting): CompiledExpression | null {
  const [, source = ''] = details?.settings.find(([name]) => name === setting) ?? [];
  return typeof source === 'string' ? null : source;
}

/** The core notes a hidden text when it computes it. This also finds one whose variable a migration has made sensitive since. */
function causeOfText(
  marks: InstanceMarks,
  { process, node, variables }: RealTask,
  setting: TextSetting,
): string | null {
  const expression = expressionOf(node, setting);
  if (expression === null) return null;
  const read = (name: string) => ({ mark: marks.of(process, name), value: ownProperty(variables, name) });
  return hiddenBy(markOfText(expression, { names: marks.names, read }));
}

/** Returns the shown variables with the real values at these paths. */
function withParts(shown: Context, real: Context, paths: readonly Path[]): Context {
  return paths.reduce((all, path) => withPart(all, real, path) as Context, shown);
}

function withPart(shown: Value | undefined, real: Value, path: Path): Value {
  const [key, ...rest] = path;
  if (key === undefined) return real;
  if (Array.isArray(real)) {
    const items = Array.isArray(shown) ? (shown as readonly Value[]) : [];
    return (real as readonly Value[]).map((item, index) => withPart(items[index], item, path));
  }
  // A path can also read a plain value, as `born.year` does.
  if (!isContext(real)) return real;
  const others = isContext(shown) ? shown : {};
  const part = ownProperty(real, key);
  return part === undefined ? others : { ...others, [key]: withPart(ownProperty(others, key), part, rest) };
}
