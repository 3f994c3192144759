/**
 * User tasks as one caller may see and change them. The native API and both Camunda APIs go through this class.
 *
 * U1 With `read` a caller sees every task in that scope. With `user-tasks:work` alone, only those that name the caller or one
 *    of the caller's groups. Any other task is not found.
 * U2 With `instances:write` a caller may assign any task and act on tasks of others. Without it, a caller acts under their
 *    own name, on tasks that nobody else holds. The core checks the holder under the instance's lock.
 * U3 While authentication is off every caller has all grants, and may say who they are.
 * U4 Only a caller who could complete a task now sees its secrets (task-secrets.ts), and the audit log records that first.
 */
import { EngineError } from '../../../base/engine-error.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import { exclusionOf } from '../../../definitions/model/user-task.ts';
import type { RowOrigins } from '../../../engine/codec/form-rows.ts';
import type {
  UserTaskCommand,
  UserTaskStimulus,
  UserTaskUpdate,
} from '../../../engine/core/state/stimulus.ts';
import { isInScope } from '../../../engine/ports/scope.ts';
import { deleteUserTasks } from '../../../engine/store/instances/user-tasks.ts';
import { MAX_SCANNED_ROWS, type Page } from '../../../engine/store/queries/list.ts';
import {
  countUserTasks,
  cursorAfterTask,
  listUserTasks,
  readUserTask,
  type UserTaskAccess,
  type UserTaskFilter,
  type UserTaskPageRequest,
  type UserTaskRow,
} from '../../../engine/store/queries/user-tasks.ts';
import type { InstanceAfterTurn } from '../../../engine/turns/turn.ts';
import type { Caller } from '../http/access.ts';
import type { Grant } from '../http/grants.ts';
import type { Call } from '../http/route.ts';
import type { Services } from '../services.ts';
import {
  deploymentsWithin,
  hasValue,
  searchList,
  type SearchedList,
  type SearchPage,
  type ValueQuery,
} from '../views/value-search.ts';
import { completerOf, refuseUnrecordedUser, withPeople } from './acting.ts';
import { readPersonalPage } from './personal-page.ts';
import { answerTo, isOfOtherEngine, readUncheckedTask } from './submission.ts';
import { readTask, type TaskReading } from './task-reading.ts';
import type { TaskSight } from './task-secrets.ts';
import { keptSummaryHas, readSummary, summaryOf, summaryToKeep, type TaskSummary } from './task-summary.ts';
import { readTitledPage, shownWith, withSafeName, type TitledList } from './titles.ts';

export type UserTaskServices = Pick<Services, 'database' | 'deployments' | 'instances' | 'identity'>;

export interface Completion {
  readonly variables: Context;
  /** The positions that the rows of the form's lists had before the person removed, added or moved some. */
  readonly rows?: RowOrigins;
  /** The notes of the variables' Camunda 7 types. They are stored with the variables, but are not fields of the form. */
  readonly notes?: Context;
  /** The user from whom the request claims to come. */
  readonly user?: string | null;
  /** Set by the Camunda APIs. The form of another engine's model is then checked only for callers who cannot set variables anyway. */
  readonly isFormOptional?: boolean;
}

/** A list is counted up to this many tasks, which cost the database a few milliseconds. */
export const MAX_COUNTED = 1_000;

const NOT_OFFERED = 'the task is neither assigned nor offered to you';
const GONE = ['SUTRA.CORE.WAIT_GONE', 'SUTRA.INSTANCE.NOT_FOUND'];

export class UserTasks {
  readonly #services: UserTaskServices;
  readonly #call: Call;
  readonly #caller: Caller;

  constructor(services: UserTaskServices, call: Call) {
    this.#services = services;
    this.#call = call;
    this.#caller = call.caller;
  }

  list(filter: UserTaskFilter, page: UserTaskPageRequest): Promise<Page<UserTaskRow>> {
    const list: TitledList = {
      read: (batch) => this.#page(filter, { ...page, ...batch }),
      cursorAfter: (task) => cursorAfterTask(page, task),
    };
    return readTitledPage(this.#services, list, filter.title ?? null, page);
  }

  /** The tasks whose instance holds the value. A caller who may not read the instance finds only what the task shows. */
  search(
    filter: UserTaskFilter,
    query: ValueQuery,
    page: UserTaskPageRequest,
  ): Promise<SearchPage<UserTaskRow>> {
    const services = this.#services;
    const access = this.#access();
    const scope = access.all && access.own && [...access.all, ...access.own];
    const { tenant = null } = filter;
    const list: SearchedList<UserTaskRow, UserTaskRow> = {
      concerns: deploymentsWithin(scope, { tenant, module: filter.module ?? null, deploymentId: null }),
      indexed: (lookup, batch) => this.#page({ ...filter, lookup }, { ...page, ...batch }),
      scanned: (_, batch) =>
        this.#page(filter, {
          ...page,
          ...batch,
          maxScannedRows: MAX_SCANNED_ROWS,
        }),
      cursorAfter: (task) => cursorAfterTask(page, task),
      resultOf: async (task) => {
        const isShown = this.#holds('read', task) || (await this.#showsValue(task, query));
        return isShown ? shownWith(services, task, filter.title ?? null) : null;
      },
    };
    return searchList(services, list, query, page);
  }

  count(filter: UserTaskFilter, limit: number | null): Promise<number> {
    return countUserTasks(this.#services.database, this.#access(), filter, limit);
  }

  /** Counts by reading a partial page, so that it is as cheap as the list, however few tasks match. */
  async countListed(
    filter: UserTaskFilter,
    query: ValueQuery | null,
    order: UserTaskPageRequest,
  ): Promise<{ count: number; isCountCut: boolean }> {
    const page = { ...order, cursor: null, limit: MAX_COUNTED, maxScannedRows: MAX_SCANNED_ROWS };
    const { rows, nextCursor } = await (query !== null
      ? this.search(filter, query, page)
      : (filter.title ?? null) === null
        ? this.#page(filter, page)
        : this.list(filter, page));
    return { count: rows.length, isCountCut: nextCursor !== null };
  }

  async summary(task: UserTaskRow, reading?: TaskReading): Promise<TaskSummary> {
    const readsInstance = this.#holds('read', task);
    return reading === undefined
      ? readSummary(this.#services, task, readsInstance, this.#isCompleter(task))
      : summaryOf(reading, readsInstance);
  }

  /** @throws EngineError SUTRA.USER_TASK.NOT_FOUND, as do all methods below */
  async find(id: string): Promise<UserTaskRow> {
    const task = await readUserTask(this.#services.database, id);
    if (task !== null && (this.#holds('read', task) || this.#isOwn(task)))
      return withSafeName(this.#services, task);
    throw taskNotFound(id);
  }

  async read(task: UserTaskRow): Promise<TaskReading> {
    return (await readTask(this.#services, task)) ?? this.#gone(task);
  }

  /** Returns what the caller sees of the task (U4). */
  async open(task: UserTaskRow, known?: TaskReading): Promise<TaskSight> {
    const reading = known ?? (await this.read(task));
    const { secret, ofReader, ofCompleter } = reading;
    if (secret === null || (await this.#obstacleTo(task, reading)) !== null) return ofReader;
    await this.#services.identity.audit.recordTaskSecret(this.#call, task, secret);
    return ofCompleter;
  }

  /** @throws EngineError SUTRA.USER_TASK.ALREADY_ASSIGNED */
  async claim(id: string, assignee: string): Promise<UserTaskRow> {
    const task = await this.#findToChange(id, assignee);
    this.#noteNamed(assignee);
    return this.#assign(task, assignee, {
      user: this.#caller.principal?.name ?? assignee,
      unlessOtherThan: assignee,
    });
  }

  async unclaim(id: string, user: string | null = null): Promise<UserTaskRow> {
    const task = await this.#findToChange(id, user);
    return this.#assign(task, null, this.#actor(task, user));
  }

  /** Replaces any assignee. A caller who may not do that can still claim the task this way. */
  async assign(id: string, assignee: string): Promise<UserTaskRow> {
    const task = await this.#findToChange(id, assignee);
    return this.#assign(task, assignee, this.#actor(task, null));
  }

  /** Assigns the task, or unclaims it if `to` is null, but only while `from` has it. */
  async reassign(id: string, from: string, to: string | null): Promise<UserTaskRow> {
    const task = await this.#findToChange(id, to);
    if (!this.#holds('instances:write', task)) throw forbidden('only an operator can reassign this task');
    return this.#assign(task, to, { ...this.#actor(task, null), unlessOtherThan: from, needsAssignee: true });
  }

  async update(task: UserTaskRow, update: UserTaskUpdate): Promise<void> {
    if (!this.#holds('instances:write', task))
      throw forbidden("only an operator can change a task's settings");
    await this.#send(task, {
      kind: 'updateUserTask',
      ...addressOf(task),
      ...update,
      ...this.#actor(task, null),
    });
  }

  /** @throws EngineError SUTRA.USER_TASK.FORM_INVALID, SUTRA.USER_TASK.ALREADY_ASSIGNED */
  async complete(
    id: string,
    { variables, rows = {}, notes, user = null, isFormOptional = false }: Completion,
  ): Promise<InstanceAfterTurn> {
    const task = await this.#findToChange(id, user);
    const { principal } = this.#caller;
    const isPortal = principal?.actsForUsers === true && this.#holds('instances:write', task);
    // The Camunda APIs name a person only when they assign the task.
    const person = user ?? (isPortal ? task.assignee || null : null);
    this.#noteNamed(person);
    const isUnchecked =
      isFormOptional && this.#holds('instances:write', task) && (await isOfOtherEngine(this.#services, task));
    const reading = await (isUnchecked ? readUncheckedTask(this.#services, task) : this.read(task));
    if (reading !== null && !isUnchecked) {
      if (principal !== null) refuseUnrecordedUser(principal, person, reading.place);
      // The errors of a form may tell its secrets, so this refusal cannot wait for the core.
      const obstacle = reading.secret === null ? null : await this.#obstacleTo(task, reading);
      if (obstacle !== null) throw obstacle;
    }
    const answer = answerTo(reading, variables, isUnchecked ? null : rows);
    const summary = reading === null || isUnchecked ? null : summaryToKeep(reading, variables);
    return this.#send(task, {
      kind: 'completeUserTask',
      ...addressOf(task),
      ...answer,
      ...(notes && { notes }),
      ...(summary && { summary }),
      ...this.#actor(task, person),
      ...(principal && completerOf(principal, isPortal ? person : principal.name)),
    });
  }

  /** Returns the reason why the caller could not complete the task now, or null. */
  async #obstacleTo(task: UserTaskRow, { excludedUsers }: TaskReading): Promise<EngineError | null> {
    const { principal } = this.#caller;
    if (!this.#holds('instances:write', task)) {
      if (!this.#isOwn(task)) return forbidden(NOT_OFFERED);
      if (task.assignee !== null && task.assignee !== principal?.name) {
        const message = `the task is assigned to ${JSON.stringify(task.assignee)}`;
        return new EngineError('SUTRA.USER_TASK.ALREADY_ASSIGNED', message);
      }
    }
    if (principal === null || excludedUsers.length === 0) return null;
    const person = await this.#services.identity.people.namesOf(this.#caller, task.tenant, principal.name);
    if (exclusionOf(excludedUsers, person) === null) return null;
    const message = `${JSON.stringify(principal.name)} is excluded from the task ${task.elementId}, so somebody else must do it`;
    return new EngineError('SUTRA.USER_TASK.USER_EXCLUDED', message);
  }

  /** Adds the user whom a portal names to the audit log. */
  #noteNamed(named: string | null): void {
    const { principal } = this.#caller;
    if (principal?.actsForUsers === true && named !== null && named !== principal.name)
      this.#services.identity.audit.noteUser(this.#call, named);
  }

  /** A completed task shows only its summary, and that only to its completer. */
  async #showsValue(task: UserTaskRow, query: ValueQuery): Promise<boolean> {
    if ((task.outcome ?? 'open') === 'open')
      return hasValue((await readTask(this.#services, task))?.ofReader.shown ?? null, query);
    return this.#isCompleter(task) && keptSummaryHas(this.#services, task, query);
  }

  #isCompleter({ completedBy }: UserTaskRow): boolean {
    return completedBy === (this.#caller.principal?.name ?? '');
  }

  #page(filter: UserTaskFilter, page: UserTaskPageRequest): Promise<Page<UserTaskRow>> {
    const { database, identity } = this.#services;
    return readPersonalPage(identity.people, this.#caller, page, (batch) =>
      listUserTasks(database, this.#access(), filter, batch),
    );
  }

  #access(): UserTaskAccess {
    const caller = this.#caller;
    return { all: caller.scope('read'), own: caller.scope('user-tasks:work'), person: caller.principal };
  }

  #holds(grant: Grant, task: UserTaskRow): boolean {
    return isInScope(this.#caller.scope(grant), task);
  }

  #isOwn(task: UserTaskRow): boolean {
    const { principal } = this.#caller;
    if (principal === null || !this.#holds('user-tasks:work', task)) return false;
    const { name, groups } = principal;
    return (
      task.assignee === name ||
      task.candidateUsers.includes(name) ||
      task.candidateGroups.some((group) => groups.includes(group))
    );
  }

  /** Finds a task, and checks that the caller may change it (U2). @param named the user whom the request names */
  async #findToChange(id: string, named: string | null): Promise<UserTaskRow> {
    const task = await this.find(id);
    if (this.#holds('instances:write', task)) return task;
    if (!this.#isOwn(task)) throw forbidden(NOT_OFFERED);
    if (named !== null && named !== this.#caller.principal?.name)
      throw forbidden('only an operator can act for another user');
    return task;
  }

  #actor(task: UserTaskRow, named: string | null): Pick<UserTaskCommand, 'user' | 'unlessOtherThan'> {
    const user = this.#caller.principal?.name ?? named;
    const holder = named ?? (this.#holds('instances:write', task) ? null : user);
    return holder === null ? { user } : { user, unlessOtherThan: holder };
  }

  async #assign(
    task: UserTaskRow,
    assignee: string | null,
    actor: Pick<UserTaskCommand, 'user' | 'unlessOtherThan' | 'needsAssignee'>,
  ): Promise<UserTaskRow> {
    await this.#send(task, { kind: 'assignUserTask', ...addressOf(task), assignee, ...actor });
    return { ...task, assignee };
  }

  async #send(task: UserTaskRow, stimulus: UserTaskStimulus): Promise<InstanceAfterTurn> {
    const command = await withPeople(this.#services.identity.people, this.#caller, task.tenant, stimulus);
    try {
      return await this.#services.instances.onUserTask(task.instanceId, command);
    } catch (error) {
      if (error instanceof EngineError && GONE.includes(error.code)) return this.#gone(task);
      throw error;
    }
  }

  /** Deletes a stale row that a 0.1.0 replica left, and throws "not found". It needs no lock, as a token never returns. */
  async #gone(task: UserTaskRow): Promise<never> {
    await deleteUserTasks(this.#services.database, [task]);
    throw taskNotFound(task.id);
  }
}

function addressOf({ tokenId, partId, assignee }: UserTaskRow): UserTaskCommand {
  return { tokenId, partId, listedAssignee: assignee };
}

export function taskNotFound(id: string): EngineError {
  return new EngineError('SUTRA.USER_TASK.NOT_FOUND', `There is no open user task ${id.slice(0, 100)}.`);
}

function forbidden(message: string): EngineError {
  return new EngineError('SUTRA.AUTH.FORBIDDEN', message);
}
