/**
 * Formats an instance for an operator: where it stands, what it waits for, why it failed, and which commands can help.
 *
 * V1 The message of a failure is never cut, because the reader needs it most.
 * V2 Variables that the engine withholds are listed as hidden, with the reason, so that nobody thinks that they are missing.
 */
import {
  canDeclarationShow,
  hiddenVariablesOf,
  hidesAnything,
  HOW_TO_DECLARE,
  ownUnlistedWords,
  type HidingScope,
} from '../../../base/operate/hidden-words.ts';
import { holdWords } from '../../../base/operate/hold-words.ts';
import { shellWord } from '../../../base/quote-text.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { rowOf, rowsOf, shown, stringField, type Row } from '../../client/row.ts';
import { effectOf, endsText, instanceState, taskState } from '../columns.ts';
import { formatSheet, onOneLine, type Fact } from '../table.ts';
import { ageOf, instantWithAge } from '../time.ts';
import { isFailing } from './row-notes.ts';

export function formatInstance(instance: Row, nowMs: number, width: number | null): string {
  const facts = [...headFacts(instance, nowMs), ...stateFacts(instance, nowMs)];
  return withFailure(formatSheet(facts, width), rowOf(instance, 'failure'));
}

/** Formats the answer to a reveal. No line is cut, because each further look needs another entry in the audit log. */
export function formatRevealed(revealed: Row): string {
  const next = shown(rowOf(revealed, 'parts') ?? {}, 'next');
  const facts: readonly Fact[] = [
    ['instance', [shown(revealed, 'instanceId')]],
    ['variables', variableLines(revealed)],
    ['scopes', rowsOf(revealed, 'scopes').flatMap((scope) => scopeLines(scope, hidingOf(revealed)))],
    ['parts', next === '' ? [] : [`more are open: --parts-after ${next}`]],
    ['last errors', rowsOf(revealed, 'lastErrors').flatMap(revealedErrorLines)],
  ];
  return withFailure(formatSheet(facts, null), rowOf(revealed, 'failure'));
}

function revealedErrorLines(error: Row): readonly string[] {
  const texts = ['message', 'details'].flatMap((field) => stringField(error, field)?.split('\n') ?? []);
  return [
    `${shown(error, 'kind')} ${shown(error, 'id')} on channel ${shown(error, 'channel')}`,
    ...texts.map((line) => `  ${line}`),
  ];
}

function withFailure(sheet: string, failure: Row | null): string {
  if (failure === null) return sheet;
  const element = stringField(failure, 'elementId');
  const place = element === null ? '' : ` at ${element}`;
  const message = stringField(failure, 'hiddenMessage') ?? stringField(failure, 'message') ?? '';
  return `${sheet}\n\nFAILED${place}: ${shown(failure, 'code')}\n  ${onOneLine(message)}`.trimEnd();
}

function headFacts(instance: Row, nowMs: number): readonly Fact[] {
  const instant = (name: string): readonly string[] => {
    const text = instantWithAge(stringField(instance, name), nowMs);
    return text === '' ? [] : [text];
  };
  const cancelling =
    instance['isCancelling'] === true
      ? ['cancelled, and ends when its undo steps are done and its calls are settled']
      : [];
  return [
    ['instance', [shown(instance, 'id')]],
    ['status', [instanceState(instance), ...cancelling]],
    ['paused', [...instant('pausedAt'), ...pauseLines(rowOf(instance, 'pause'))]],
    [
      'process',
      [`${shown(instance, 'processId')} of ${shown(instance, 'tenant')}/${shown(instance, 'module')}`],
    ],
    ['version', instance['version'] ? [shown(instance, 'version')] : []],
    ['deployment', [shown(instance, 'deploymentId')]],
    ['started', instant('createdAt')],
    ['changed', instant('updatedAt')],
    ['ended', instant('endedAt')],
    ...rerunLinks(instance),
    ['ends', endsText(instance) === '' ? [] : [endsText(instance)]],
    [
      'aliases',
      rowsOf(instance, 'aliases').map((alias) => `${shown(alias, 'name')}=${shown(alias, 'value')}`),
    ],
  ];
}

function pauseLines(pause: Row | null): readonly string[] {
  if (pause === null) return [];
  const reason = stringField(pause, 'reason');
  const by = `by ${stringField(pause, 'actor') ?? 'an operator'}`;
  return [reason === null ? by : `${by}: ${onOneLine(reason)}`];
}

function stateFacts(instance: Row, nowMs: number): readonly Fact[] {
  const hiding = hidingOf(instance);
  return [
    ['variables', variableLines(instance)],
    ['hidden', hiddenLines(hiding, hiding)],
    ['scopes', rowsOf(instance, 'scopes').flatMap((scope) => scopeLines(scope, hiding))],
    ['tokens', rowsOf(instance, 'tokens').map(tokenLine)],
    ['parts', partsLines(rowOf(instance, 'parts'))],
    ['waits for', rowsOf(instance, 'waits').map((wait) => waitLine(wait, nowMs))],
    ...interruptedFacts(rowsOf(instance, 'interruptedCalls')),
    ['tasks', rowsOf(instance, 'openTasks').flatMap(taskLines)],
    ['deliveries', rowsOf(instance, 'deliveries').flatMap(deliveryLines)],
  ];
}

function interruptedFacts(calls: readonly Row[]): readonly Fact[] {
  const lines = calls.flatMap((call) => [
    `call ${shown(call, 'number')} at ${shown(call, 'elementId')}: ${shown(call, 'state')}${undoWords(call)}`,
    `  key ${shown(call, 'idempotencyKey')}`,
  ]);
  return lines.length === 0 ? [] : [['interrupted', lines]];
}

function undoWords({ hasSucceeded, isPastUndoing }: Row): string {
  return `${hasSucceeded === true ? ', has succeeded' : ''}${isPastUndoing === true ? ', no undo steps can run' : ''}`;
}

function variableLines(holder: Row): readonly string[] {
  const variables = rowOf(holder, 'variables') ?? {};
  return Object.entries(variables).map(([name, value]) => `${name} = ${toPlainJson(value)}`);
}

function hidingOf(holder: Row): HidingScope {
  const causes = rowOf(holder, 'hiddenBy');
  return {
    variables: holder['variables'] === null ? null : (rowOf(holder, 'variables') ?? {}),
    hiddenBy:
      causes === null
        ? undefined
        : Object.fromEntries(Object.keys(causes).map((name) => [name, shown(causes, name)])),
    unlistedBy: stringField(holder, 'unlistedBy') ?? undefined,
  };
}

function hiddenLines(scope: HidingScope, instance: HidingScope): readonly string[] {
  const named = hiddenVariablesOf(scope).map(
    ({ name, isPartial, reason }) => `${isPartial ? 'part of ' : ''}${name}: ${reason}`,
  );
  const unlisted = ownUnlistedWords(scope, instance);
  return unlisted === null ? named : [...named, unlisted];
}

/** Returns the ways to see the hidden variables, if there are any. */
export function hiddenAdvice(instance: Row): readonly string[] {
  const scopes = [instance, ...rowsOf(instance, 'scopes')].map(hidingOf);
  if (!scopes.some(hidesAnything)) return [];
  return [
    `\nTo see what is hidden, with the role revealer:\n  sutra instance reveal ${shown(instance, 'id')} --reason <text>`,
    ...(scopes.some(canDeclarationShow) ? [HOW_TO_DECLARE] : []),
  ];
}

/** Formats an inner scope of the process, with its variables. */
function scopeLines(scope: Row, instance: HidingScope): readonly string[] {
  const index = shown(scope, 'index');
  const called = rowOf(scope, 'called');
  const name =
    `${shown(scope, 'id')} ${shown(scope, 'elementId')}${index === '' ? '' : `, run ${String(Number(index) + 1)}`}` +
    (called === null ? '' : `, process ${shown(called, 'processId')} of ${shown(called, 'deploymentId')}`);
  const hidden = hiddenLines(hidingOf(scope), instance).map((line) => `hidden: ${line}`);
  return [name, ...[...variableLines(scope), ...hidden].map((line) => `  ${line}`)];
}

function tokenLine(token: Row): string {
  const loop = rowOf(token, 'loop');
  const progress =
    loop === null
      ? ''
      : `, ${shown(loop, 'completed')} of ${shown(loop, 'total') || '?'} runs completed, ${shown(loop, 'active')} active`;
  return `${shown(token, 'id')} ${shown(token, 'state')} at ${shown(token, 'elementId')}${progress}`;
}

function partsLines(parts: Row | null): readonly string[] {
  if (parts === null || parts['next'] === null || parts['next'] === undefined) return [];
  return [`${shown(parts, 'open')} are open; only ${shown(parts, 'listed')} of them are shown here`];
}

function waitLine(wait: Row, nowMs: number): string {
  const doubt =
    wait['incident'] === 'unanswered'
      ? `; the outcome of call ${shown(wait, 'id')} is unknown, key ${shown(wait, 'idempotencyKey')}`
      : '';
  return `${waitWords(wait, nowMs)}${doubt}, at ${shown(wait, 'elementId')}`;
}

function waitWords(wait: Row, nowMs: number): string {
  const kind = shown(wait, 'kind');
  switch (kind) {
    case 'timer': {
      const purposes: Readonly<Record<string, string>> = {
        event: 'timer',
        'call-timeout': 'timeout of the call',
        'call-retry': 'next attempt of the call',
        loop: 'next runs of the loop',
      };
      const age = ageOf(stringField(wait, 'dueAt'), nowMs);
      const when = age.startsWith('in ') ? age : `due for ${age}`;
      return `${purposes[shown(wait, 'purpose')] ?? 'timer'} ${shown(wait, 'dueAt')} (${when})`;
    }
    case 'message':
      return `message on channel ${shown(wait, 'channel')}${aliasWords(wait)}`;
    case 'call':
      if (wait['hasKeptOutcome'] === true)
        return `the repair or resume, with the answer of channel ${shown(wait, 'channel')} kept`;
      if (wait['isOverdue'] === true)
        return `the end of the attempt on channel ${shown(wait, 'requestChannel')}, which has timed out`;
      if (wait['acceptedWith'] !== undefined) return laterResponseWords(wait);
      return `answer on channel ${shown(wait, 'channel')}, attempt ${shown(wait, 'attempt')}${aliasWords(wait)}`;
    case 'signal':
      return `signal ${shown(wait, 'name')}`;
    case 'hold':
      return holdWords(wait['callNumbers'], wait['before']);
    default:
      return `${kind}, token ${shown(wait, 'tokenId')}`;
  }
}

function laterResponseWords(wait: Row): string {
  const where =
    wait['channel'] === wait['requestChannel']
      ? ', which no channel can bring'
      : ` on channel ${shown(wait, 'channel')}${aliasWords(wait)}`;
  return `a later response${where}; ${shown(wait, 'requestChannel')} answered ${shown(wait, 'acceptedWith')}`;
}

function aliasWords(wait: Row): string {
  const aliases = rowsOf(wait, 'aliases').map((alias) => `${shown(alias, 'name')}=${shown(alias, 'value')}`);
  return aliases.length === 0 ? '' : `, by ${aliases.join(' and ')}`;
}

function taskLines(task: Row): readonly string[] {
  const state = taskState(task);
  const owner = stringField(task, 'lockOwner');
  const by = owner === null ? '' : ` by ${owner} until ${shown(task, 'lockExpiresAt')}`;
  const until = state === 'waiting' ? ` until ${shown(task, 'visibleAt')}` : '';
  return [
    `${shown(task, 'id')} ${state}${by}${until}`,
    `  on channel ${shown(task, 'channel')}, attempts ${shown(task, 'attempts')}, retries left ${shown(task, 'retries')}`,
    ...lastError(task),
  ];
}

function deliveryLines(delivery: Row): readonly string[] {
  const hold = rowOf(delivery, 'heldBy');
  return [
    `${shown(delivery, 'id')} ${shown(delivery, 'state')}`,
    `  on channel ${shown(delivery, 'channel')}, attempts ${shown(delivery, 'attempts')}`,
    ...(hold === null
      ? []
      : [`  waits for the service ${shown(hold, 'service')}. ${shown(hold, 'explanation')}`]),
    ...lastError(delivery),
    ...(isFailing(delivery)
      ? [
          `  failing since ${shown(delivery, 'failingSince')}, next attempt by ${shown(delivery, 'visibleAt')}`,
        ]
      : []),
  ];
}

function lastError(row: Row): readonly string[] {
  const error = stringField(row, 'lastError');
  return error === null ? [] : [`  last error: ${error}`];
}

/** Returns the commands that an operator can use on the instance in its present state. */
export function instanceAdvice(instance: Row): readonly string[] {
  const tasks = rowsOf(instance, 'openTasks').filter((task) => stringField(task, 'state') === 'failed');
  const deliveries = rowsOf(instance, 'deliveries').filter(
    (each) => stringField(each, 'state') === 'poisoned',
  );
  const failing = rowsOf(instance, 'deliveries').filter(isFailing);
  const code = stringField(rowOf(instance, 'failure') ?? {}, 'code');
  if (code === 'SUTRA.CORE.BLOCKED') return [];
  const isRetriable = stringField(instance, 'status') === 'failed' && code !== 'SUTRA.CORE.SUSPENDED';
  return [
    ...(isRetriable ? [...setAdvice(instance), `sutra instance retry ${shown(instance, 'id')}`] : []),
    ...('pause' in instance
      ? [`sutra instance resume ${shown(instance, 'id')}   # --dry-run lists what is due`]
      : []),
    ...resolveAdvice(instance),
    ...tasks.slice(0, 3).flatMap(taskAdvice),
    ...deliveries.slice(0, 3).flatMap(deliveryAdvice),
    ...failing
      .slice(0, 3)
      .map((delivery) =>
        delivery['effect'] === 'once'
          ? `--failing --instance ${shown(instance, 'id')}`
          : shown(delivery, 'id'),
      )
      .map((which) => `sutra delivery retry ${which}   # to try it now`),
  ];
}

function resolveAdvice(instance: Row): readonly string[] {
  const resolve = (number: string, how: string): string =>
    `sutra instance resolve ${shown(instance, 'id')} ${number} ${how}`;
  const waiting = rowsOf(instance, 'waits')
    .filter((wait) => wait['incident'] === 'unanswered')
    .map((wait) => [
      resolve(shown(wait, 'id'), '--result <json>   # if its work was done'),
      resolve(shown(wait, 'id'), '--not-done   # if it was not'),
    ]);
  const interrupted = rowsOf(instance, 'interruptedCalls')
    .filter((call) => call['state'] === 'incident')
    .map((call) =>
      call['isPastUndoing'] === true
        ? [resolve(shown(call, 'number'), '--let-go   # when you have dealt with its effect, if it had one')]
        : [
            resolve(shown(call, 'number'), '--undo <json>   # if its work was done'),
            resolve(shown(call, 'number'), '--let-go   # if it was not'),
          ],
    );
  return [...waiting, ...interrupted].slice(0, 3).flat();
}

/** A step in a called flow or a loop has variables of its own, which a plain `instance set` does not reach. */
function setAdvice(instance: Row): readonly string[] {
  const { elementId } = rowOf(instance, 'failure') ?? {};
  const token = rowsOf(instance, 'tokens').find(
    (each) => each['state'] === 'failed' && each['elementId'] === elementId,
  );
  if (token === undefined || (token['scopeId'] ?? 0) === 0) return [];
  const element = shellWord(shown(token, 'elementId'));
  const set = (which: string): string => `sutra instance set ${which} --seen-from ${element} <name>=<json>`;
  const alike = `--deployment ${shown(instance, 'deploymentId')} --process ${shellWord(shown(instance, 'processId'))} --element ${element}`;
  return [
    `${set(shown(instance, 'id'))}   # first, if a variable is wrong`,
    `${set(alike)}   # or for all that have failed there`,
  ];
}

export function taskAdvice(task: Row): readonly string[] {
  return repairAdvice('task', task, effectOf(task) === 'once');
}

function deliveryAdvice(delivery: Row): readonly string[] {
  return repairAdvice('delivery', delivery, stringField(delivery, 'doubtSince') !== null);
}

function repairAdvice(noun: string, row: Row, isInDoubt: boolean): readonly string[] {
  const id = shown(row, 'id');
  if (!isInDoubt) return [`sutra ${noun} retry ${id}`];
  return [
    `sutra ${noun} resolve ${id} --result <json>   # if its effect has happened`,
    `sutra ${noun} retry ${id}   # only if it has not`,
  ];
}

function rerunLinks(instance: Row): (readonly [string, readonly string[]])[] {
  return Object.entries({ 'rerun of': 'rerunOf', 'rerun as': 'rerunAs' })
    .filter(([, field]) => field in instance)
    .map(([label, field]) => [label, [shown(instance, field)]]);
}
