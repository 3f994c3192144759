/** These commands retry, cancel or discard items that are named by their ids or selected by a filter. */
import { Argument, InvalidArgumentError, Option, type Command } from 'commander';
import * as lists from '../../base/operate/list-filters.ts';
import { postKeepingDoubt } from './changes.ts';
import {
  deadLetterColumns,
  deliveryColumns,
  instanceColumns,
  messageColumns,
  taskColumns,
} from './columns.ts';
import { count, operateCommand, uuids } from './command.ts';
import { addFilters, OPEN_STATUSES, openInstanceFilters, filtersOf } from './filters.ts';
import { deadLetterList, deliveryList, instanceList, messageList, taskList } from './pages.ts';
import {
  DEFAULT_CONCURRENCY,
  runChange,
  type ChangeCommand,
  type ChangeOptions,
  type Selection,
} from './run-change.ts';
import { formatPreviews } from './views/migrate-view.ts';
import { holdNotes } from './views/row-notes.ts';

const MAX_CONCURRENCY = 64;

/** Selects the instances that have not ended. A filter on the failure's code or element selects only failed ones. */
export const openInstances: Selection = {
  route: instanceList,
  state: ({ status, code, element }) => {
    if (typeof status === 'string') return [{ status }];
    return (code === undefined && element === undefined ? OPEN_STATUSES : ['failed']).map((each) => ({
      status: each,
    }));
  },
  filters: openInstanceFilters,
  columns: instanceColumns,
};

const retryTask: ChangeCommand = {
  name: 'task retry',
  description:
    'Give new attempts to tasks that are out of attempts, so that workers fetch them again. One with effect: once that may have had its effect is retried only by its id.',
  noun: 'task',
  idField: 'taskId',
  prepare: (_, ids, options) => Promise.resolve({ ...options, endsDoubt: ids.length > 0 }),
  send: (client, id, { retries, newInput, endsDoubt }) => {
    const path = `/admin/external-tasks/${id}/${newInput === true ? 'renew' : 'retries'}`;
    const body = retries === undefined ? undefined : { retries };
    return endsDoubt === true ? client.post(path, body) : postKeepingDoubt(client, path, body);
  },
  found: {
    route: taskList,
    state: { state: 'failed' },
    filters: filtersOf(lists.tasks, 'state', 'locked'),
    columns: taskColumns,
  },
};
const retryDelivery: ChangeCommand = {
  name: 'delivery retry',
  description:
    'Retry deliveries that are out of attempts. Given its id, or with --failing, one that waits for its next attempt is tried now; under effect: once, only with --failing. One that could do its work twice is retried only by its id.',
  noun: 'delivery',
  idField: 'deliveryId',
  // A delivery can fall into doubt between its listing and its retry.
  prepare: (_, ids, options) => Promise.resolve({ ...options, endsDoubt: ids.length > 0 }),
  send: (client, id, { newInput, endsDoubt }) => {
    const path = `/admin/deliveries/${id}/${newInput === true ? 'renew' : 'requeue'}`;
    return newInput === true || endsDoubt === true ? client.post(path) : postKeepingDoubt(client, path);
  },
  noteOf: (_, results) => holdNotes(results.map(({ answer }) => answer ?? {})).join('\n') || null,
  found: {
    route: deliveryList,
    state: ({ failing }) => [{ state: failing === true ? 'open' : 'poisoned' }],
    isMeant: ({ isKeyExpired }) => isKeyExpired !== true,
    filters: filtersOf(lists.deliveries, 'state'),
    columns: deliveryColumns,
  },
};
const foundDeadLetters: ChangeCommand['found'] = {
  route: deadLetterList,
  state: {},
  filters: filtersOf(lists.deadLetters),
  columns: deadLetterColumns,
};
const retryDeadLetter: ChangeCommand = {
  name: 'dead-letter retry',
  description: 'Retry dead letters as if they had just arrived. Remove the cause first.',
  noun: 'dead letter',
  idField: 'deadLetterId',
  send: (client, id) => client.post(`/admin/dead-letters/${id}/replay`),
  found: foundDeadLetters,
};
const discardDeadLetter: ChangeCommand = {
  name: 'dead-letter discard',
  description: 'Remove dead letters permanently.',
  noun: 'dead letter',
  idField: 'deadLetterId',
  send: (client, id) => client.delete(`/admin/dead-letters/${id}`),
  found: foundDeadLetters,
};
const discardMessage: ChangeCommand = {
  name: 'message discard',
  description: 'Remove buffered messages, so that no instance receives them.',
  noun: 'message',
  idField: 'messageId',
  send: (client, id) => client.delete(`/admin/buffered-messages/${id}`),
  found: {
    route: messageList,
    state: {},
    filters: filtersOf(lists.bufferedMessages),
    columns: messageColumns,
  },
};
const cancel: ChangeCommand = {
  name: 'instance cancel',
  description: 'Stop instances, run their undo steps, and end them when their calls are settled.',
  noun: 'instance',
  idField: 'instanceId',
  send: (client, id, { reason, abandon }) =>
    client.post(
      `/sutra/instances/${id}/cancel`,
      (reason ?? abandon) === undefined ? undefined : { reason, abandon },
    ),
  operation: ({ abandon }) => ({ action: 'cancel', abandon }),
  previewOfNamed: {
    send: (client, id, { reason, abandon }) =>
      client.post(`/sutra/instances/${id}/cancel`, { reason, abandon, dryRun: true }),
    format: (results, width) => formatPreviews('cancel', results, width),
    verb: 'cancelled',
  },
  noteOf: (_, results) =>
    results.some(({ answer }) => answer?.['status'] === 'running')
      ? 'An instance that is still running ends when its undo steps are done and its calls are settled.'
      : null,
  found: openInstances,
};
const discardTask: ChangeCommand = {
  name: 'task discard',
  description:
    'Remove tasks permanently; their instances keep waiting. The task of a guarded call is refused.',
  noun: 'task',
  idField: 'taskId',
  send: (client, id) => client.delete(`/admin/external-tasks/${id}`),
};
const discardDelivery: ChangeCommand = {
  name: 'delivery discard',
  description:
    'Permanently remove sends that are out of attempts. The request of a call is refused: retry or resolve it.',
  noun: 'delivery',
  idField: 'deliveryId',
  send: (client, id) => client.delete(`/admin/deliveries/${id}`),
};

export function changeCommands(): readonly Command[] {
  return [
    changeCommand(retryTask)
      .option('--retries <number>', 'the number of new attempts (default: as configured)', count)
      .addOption(
        new Option(
          '--new-input',
          'replace each task by one with an input from the current variables, and a new idempotency key',
        ).conflicts('retries'),
      ),
    changeCommand(retryDelivery).option(
      '--new-input',
      'replace the request of each call by one from the current variables and model, with a new idempotency key',
    ),
    changeCommand(retryDeadLetter),
    changeCommand(cancel)
      .option('--abandon', 'end at once, and name the undo steps and unsettled calls that this leaves')
      .addOption(new Option('--compensate').conflicts('abandon').hideHelp())
      .option('--reason <text>', 'the reason, which the history records'),
    changeCommand(discardTask),
    changeCommand(discardDelivery),
    changeCommand(discardDeadLetter),
    changeCommand(discardMessage),
  ];
}

export function changeCommand(change: ChangeCommand): Command {
  const { found, noun } = change;
  const command = operateCommand(change.name).description(change.description);
  const ids = new Argument(found === undefined ? '<id...>' : '[id...]', `${noun} ids`).argParser(uuids);
  command.addArgument(ids);
  return withSetOptions(command, change).action(
    (given: readonly string[] | undefined, options: ChangeOptions) =>
      runChange(change, given ?? [], options, (message) => command.error(`error: ${message}`)),
  );
}

/** Adds a command's filters, and the options for changing many items, such as `--all` and `--dry-run`. */
export function withSetOptions(command: Command, { found, preview, operation }: ChangeCommand): Command {
  if (found === undefined) return command;
  addFilters(command, found.filters)
    .option('--all', 'select everything; needed when there is no id or filter')
    .option('--limit <number>', 'change at most this many of the matches', count)
    .option(
      '--dry-run',
      preview === undefined
        ? 'change nothing; only say what would be done'
        : 'only say what would happen to each',
    );
  command.option('--concurrency <number>', 'change this many at once', concurrency, DEFAULT_CONCURRENCY);
  if (operation === undefined) return command;
  return command
    .option('--stop-when-failing', 'pause when nearly all of the selected instances fail')
    .option('--detach', "print the operation's id, and do not wait for it");
}

function concurrency(text: string): number {
  const number = count(text);
  if (number <= MAX_CONCURRENCY) return number;
  throw new InvalidArgumentError(`It must be at most ${String(MAX_CONCURRENCY)}.`);
}
