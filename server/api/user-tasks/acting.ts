/**
 * Decides in whose name a user task is completed.
 *
 * A1 A principal completes a task in its own name, whomever it names. So an operator gains no second vote.
 * A2 A principal with `actsForUsers` completes it in the name of the person, and is recorded beside them.
 */
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { UserTaskCommand, UserTaskStimulus } from '../../../engine/core/state/stimulus.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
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

/** The ids of the principals that were checked for each package, so that the log has one warning for each pair. */
const checkedIds = new WeakMap<PackageModel, Set<string>>();

/** Warns that a principal which has named another user is recorded in that user's place, if the package excludes users. */
export function warnOfNamedUser(log: Log, principal: Principal, model: PackageModel): void {
  const ids = checkedIds.get(model) ?? new Set();
  if (ids.has(principal.id)) return;
  checkedIds.set(model, ids.add(principal.id));
  const excludesUsers = [...model.processes.values()].some(({ nodes }) =>
    [...nodes.values()].some(
      (node) =>
        node.kind === 'userTask' &&
        node.details?.settings.some(([name]) => name === 'excludedUsers') === true,
    ),
  );
  if (!excludesUsers) return;
  log.warn('user-task.named-user-not-recorded', {
    principal: principal.name,
    tenant: model.identity.tenant,
    module: model.identity.module,
    notice:
      'The principal has named another user, but completed-by records the principal, so excluded-users does not stop that user from approving again. ' +
      'If the principal is a portal, give it actsForUsers (docs/reference/user-tasks.md#portals)',
  });
}
