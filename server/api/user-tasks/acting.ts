/**
 * Decides in whose name a user task is completed.
 *
 * A1 A principal completes a task in its own name, whomever it names. So an operator gains no second vote.
 * A2 A principal with `actsForUsers` completes it in the name of the person, and is recorded beside them.
 * A3 No other principal may name a person at a task with `completed-by`, if the package excludes users. That person would keep a vote.
 */
import { EngineError } from '../../../base/engine-error.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { TaskPlace } from '../../../definitions/package/user-tasks/earlier-entries.ts';
import type { UserTaskCommand, UserTaskStimulus } from '../../../engine/core/state/stimulus.ts';
import type { Caller, Principal } from '../http/access.ts';
import type { Services } from '../services.ts';

/** @param person the user for whom the request is made, if it has one */
export function completerOf(
  principal: Principal,
  person: string | null,
): Pick<UserTaskCommand, 'user' | 'via'> {
  const isForOther = principal.actsForUsers === true && person !== principal.name;
  return isForOther ? { user: person, via: principal.name } : { user: principal.name };
}

/** Tells the core who is behind the names in a command, and records the person who claims or completes the task. */
export async function withPeople(
  people: Services['identity']['people'],
  caller: Caller,
  tenant: string,
  command: UserTaskStimulus,
): Promise<UserTaskStimulus> {
  const { kind, user } = command;
  const names = new Set(checkedNames(command).filter((name) => typeof name === 'string'));
  const found = await Promise.all([...names].map((name) => people.namesOf(caller, tenant, name)));
  if (kind !== 'updateUserTask' && typeof user === 'string' && names.has(user))
    await people.record(caller, tenant, user);
  return { ...command, people: found };
}

function checkedNames(command: UserTaskStimulus): readonly (string | null | undefined)[] {
  if (command.kind === 'completeUserTask') return [command.user, command.via, command.unlessOtherThan];
  return [command.kind === 'assignUserTask' ? command.assignee : command.settings.assignee];
}

/** @param named the user whom the completion names @throws EngineError SUTRA.AUTH.FORBIDDEN (A3) */
export function refuseUnrecordedUser(
  principal: Principal,
  named: string | null,
  { model, node }: TaskPlace,
): void {
  if (named === null || named === principal.name || principal.actsForUsers === true) return;
  if (node.details?.completedBy === undefined || !excludesUsers(model)) return;
  const message =
    `the task ${node.id} would record ${principal.name} and not the named user, who could then approve again; ` +
    'leave out user, or give a portal actsForUsers';
  throw new EngineError('SUTRA.AUTH.FORBIDDEN', message);
}

function excludesUsers({ processes }: PackageModel): boolean {
  return [...processes.values()].some(({ nodes }) =>
    [...nodes.values()].some(
      (node) =>
        node.kind === 'userTask' &&
        node.details?.settings.some(([name]) => name === 'excludedUsers') === true,
    ),
  );
}
