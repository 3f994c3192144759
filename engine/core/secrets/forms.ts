/** A user task's form is a request to a person, so the secrets that it names are given away while the task is open. */
import type { UserTask } from '../../../definitions/model/model.ts';
import { findForm, type UserTaskFacts } from '../../../definitions/model/user-task.ts';
import { pathsReadBy, type Path } from '../../../definitions/model/variables/form-reads.ts';
import { visibleContext } from '../data/scope-variables.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { causeAt } from './expression-marks.ts';

/** Call it at the end of each turn, because a form shows the variables as they are when a person opens it. */
export function markOpenForms(step: Step): void {
  const { marks } = step.root.writes;
  if (marks === null || marks.givenAway !== null) return;
  for (const wait of step.waits.values()) {
    if (wait.kind !== 'user-task') continue;
    const scope = step.scopeOf(wait);
    const node = scope.graph.node(wait.elementId);
    const named = node.kind === 'userTask' ? pathsOfForm(step, scope, node, wait.task ?? {}) : [];
    if (named?.length === 0) continue;
    const variables = visibleContext(scope);
    const paths = named ?? Object.keys(variables).map((name) => [name]);
    const causes = paths.map((path) => causeAt(marks, scope.graph.process, path, variables));
    const secret = causes.find((cause) => cause !== null);
    if (secret !== undefined) marks.giveAway(secret);
  }
}

/** Returns null if the form may come from outside the package, so that it can name any variable. */
function pathsOfForm(
  { context }: Step,
  { deploymentId }: LiveScope,
  { details }: UserTask,
  { formKey }: UserTaskFacts,
): readonly Path[] | null {
  if (details?.inlineForm) return pathsReadBy(details.inlineForm);
  if (formKey === undefined) return [];
  if (details?.takesLatestForm) return null;
  const forms = context.calls?.packageOf?.(deploymentId)?.forms;
  const form = forms && findForm(forms, formKey);
  return form ? pathsReadBy(form.schema) : [];
}
