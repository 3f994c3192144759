/** `sutra instance fire-timer` and `sutra timer-start run` fire a timer before it is due, and `set-timer` moves one. `sutra timer-start skip` leaves out an overdue one, and `pause` all until `resume`. */
import type { Command } from 'commander';
import { EngineError } from '../../base/engine-error.ts';
import { positionsIn, type InstanceTree, type Position } from '../../base/operate/positions.ts';
import { namesPosition, parseStepName } from '../../base/operate/step-names.ts';
import type { EngineClient } from '../client/engine-client.ts';
import { numberOf, rowOf, rowsOf, shown, type Row } from '../client/row.ts';
import { operateCommand, runAndShow, uuid, type OperateOptions } from './command.ts';
import {
  atOption,
  nextText,
  pauseText,
  resumeText,
  riskOption,
  timeQuery,
  type TimeOptions,
} from './views/given-time.ts';

interface FireOptions extends OperateOptions {
  readonly reason?: string;
}

interface StartOptions extends OperateOptions, TimeOptions {
  readonly tenant?: string;
  readonly module?: string;
}

type Timer = Row & { readonly position: Position };

/** A refusal names this many timers at most. */
const MAX_NAMED = 20;

export function fireTimerCommand(): Command {
  return operateCommand('instance fire-timer')
    .description('Fire a timer of an instance now, whenever it is due.')
    .argument('<id>', 'the instance', uuid)
    .argument('[timer]', "its element, or the number of its wait; default: the instance's only timer")
    .option('--reason <text>', 'the reason, which the history records')
    .action((id: string, wanted: string | undefined, options: FireOptions) => {
      const path = `/sutra/instances/${id}`;
      const fire = async (client: EngineClient): Promise<Row> => {
        const waitId = chooseTimer(await readTimers(client, path), wanted);
        return client.post(`${path}/timers/${waitId}/fire`, { reason: options.reason });
      };
      return runAndShow(options, fire, (answer) => `${id}  timer fired; now ${shown(answer, 'status')}`);
    });
}

export function setTimerCommand(): Command {
  return operateCommand('instance set-timer')
    .description('Move a timer of an instance. A computed date holds until a variable that it reads changes.')
    .argument('<id>', 'the instance', uuid)
    .argument('[timer]', "its element, or the number of its wait; default: the instance's only timer")
    .requiredOption('--at <time>', 'the new due time, such as 2030-03-01T09:00:00+01:00')
    .option('--reason <text>', 'the reason, which the history records')
    .action((id: string, wanted: string | undefined, options: FireOptions & { readonly at: string }) => {
      const path = `/sutra/instances/${id}`;
      const { at, reason } = options;
      const move = async (client: EngineClient): Promise<Row> => {
        const waitId = chooseTimer(await readTimers(client, path), wanted);
        return client.post(`${path}/timers/${waitId}/set`, { at, reason });
      };
      return runAndShow(options, move, () => `${id}  timer moved to ${at}`);
    });
}

export function runTimerStartCommand(): Command {
  return timerStartCommand(
    'run',
    'Start an instance at a timer start now. The timer keeps its times.',
    (answer) =>
      `${shown(answer, 'instanceId')}  ${answer['duplicate'] === true ? 'was started before' : 'started'}`,
  )
    .addOption(atOption())
    .addOption(riskOption());
}

export function skipTimerStartCommand(): Command {
  return timerStartCommand(
    'skip',
    'Leave out the overdue times of a timer start, which a held engine has not fired.',
    (answer) => `skipped the times since ${shown(answer, 'skippedAt')}; ${nextText(answer)}`,
  );
}

export function pauseTimerStartCommands(): readonly Command[] {
  const pause = processCommand('pause', 'Pause all timer starts of a process, also in its later versions.');
  const resume = processCommand(
    'resume',
    'Resume the timer starts of a process. The missed times are skipped, and listed.',
  );
  return [
    pause.action((processId: string, options: StartOptions) =>
      runAndShow(options, (client) => client.post(pathOf('pause', processId, options)), pauseText),
    ),
    resume.action((processId: string, options: StartOptions) =>
      runAndShow(
        options,
        (client) => client.post(pathOf('resume', processId, options)),
        (answer) => resumeText(answer, 'timer-start', { ...options, name: processId }),
      ),
    ),
  ];
}

function timerStartCommand(verb: string, description: string, show: (answer: Row) => string): Command {
  return processCommand(verb, description)
    .argument('[element]', "the start event; default: the process's only timer start")
    .action((processId: string, elementId: string | undefined, options: StartOptions) =>
      runAndShow(options, (client) => client.post(pathOf(verb, processId, options, elementId)), show),
    );
}

function processCommand(verb: string, description: string): Command {
  return operateCommand(`timer-start ${verb}`)
    .description(description)
    .argument('<process>', 'the id of the process')
    .option('--tenant <name>', 'the tenant, if several have the process')
    .option('--module <name>', 'the module, if several have the process');
}

function pathOf(verb: string, processId: string, options: StartOptions, elementId?: string): string {
  const query = new URLSearchParams(timeQuery(options));
  for (const [name, value] of Object.entries({ tenant: options.tenant, module: options.module, elementId }))
    if (value !== undefined) query.set(name, value);
  return `/admin/timer-starts/${encodeURIComponent(processId)}/${verb}?${query.toString()}`;
}

/** Reads all timers of an instance. That can take several requests, because a wide parallel loop is paged. */
async function readTimers(client: EngineClient, path: string): Promise<readonly Timer[]> {
  const timers = new Map<unknown, Timer>();
  for (let after: number | null = 0; after !== null;) {
    const instance: Row = await client.get(path, { partsAfter: String(after) });
    const positionOf = positionsIn(instance as Row & InstanceTree);
    const tokens = new Map(rowsOf(instance, 'tokens').map((token) => [token['id'], token]));
    for (const wait of rowsOf(instance, 'waits').filter(({ kind }) => kind === 'timer')) {
      const scopeId = numberOf(tokens.get(wait['tokenId']) ?? wait, 'scopeId') ?? 0;
      timers.set(wait['id'], {
        ...wait,
        position: positionOf({ scopeId, elementId: shown(wait, 'elementId') }),
      });
    }
    after = numberOf(rowOf(instance, 'parts') ?? {}, 'next');
  }
  return [...timers.values()];
}

/** Returns the id of the wait. @throws EngineError SUTRA.CLI.TIMER_UNCLEAR unless exactly one timer fits */
function chooseTimer(timers: readonly Timer[], wanted: string | undefined): string {
  const [first, ...others] = timers.filter(
    (timer) =>
      wanted === undefined ||
      wanted === shown(timer, 'id') ||
      namesPosition(parseStepName(wanted), timer.position),
  );
  if (first !== undefined && others.length === 0) return shown(first, 'id');
  const named = timers
    .slice(0, MAX_NAMED)
    .map((timer) => `${shown(timer, 'id')} at ${shown(timer, 'elementId')}, due ${shown(timer, 'dueAt')}`);
  throw new EngineError(
    'SUTRA.CLI.TIMER_UNCLEAR',
    timers.length === 0
      ? 'the instance waits for no timer'
      : `name one of the instance's timers: ${named.join('; ')}`,
  );
}
