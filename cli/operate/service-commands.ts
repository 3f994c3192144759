/** The verbs of `sutra service`. */
import { InvalidArgumentError, type Command } from 'commander';
import { formatDuration } from '../../base/iso8601.ts';
import { PRESET_NAMES } from '../../definitions/model/backoff.ts';
import { completed } from '../../definitions/model/retry.ts';
import type { EngineClient } from '../client/engine-client.ts';
import { numberOf, rowOf, rowsOf, shown, stringField, type Row } from '../client/row.ts';
import {
  count,
  note,
  operateCommand,
  print,
  printJson,
  runAgainstEngine,
  runAndShow,
  terminalWidth,
  type OperateOptions,
} from './command.ts';
import { retryOption, retrySettingsOf } from './retry-option.ts';
import { formatSheet, formatTable, type Column } from './table.ts';

interface ServiceOptions extends OperateOptions {
  readonly tenant?: string;
  readonly module?: string;
  readonly reason?: string;
}

/** The word `none` removes a rule. */
const NONE = 'none';

interface PolicyOptions extends ServiceOptions {
  readonly maxConcurrent?: number | typeof NONE;
  readonly perMinute?: number | typeof NONE;
  readonly perSecond?: number | typeof NONE;
  readonly circuit?: Row | typeof NONE;
  readonly retry?: Row;
  readonly defaultTimeout?: string;
}

export function serviceCommands(): readonly Command[] {
  const pause = ofService(
    'service pause',
    'Hold back the tasks and HTTP requests of a service. Those under way may finish.',
  )
    .option('--reason <text>', 'the reason, which other operators see')
    .action((name: string, options: ServiceOptions) =>
      showAfter(options, (client) => client.post(pathOf(name, 'pause', options), { reason: options.reason })),
    );
  const resume = ofService('service resume', 'End the pause of a service, and close its circuit.').action(
    (name: string, options: ServiceOptions) =>
      showAfter(options, (client) => client.post(pathOf(name, 'resume', options))),
  );
  return [listCommand(), policyCommand(), pause, resume];
}

function withPlace(command: Command): Command {
  return command
    .option('--tenant <name>', 'only of this tenant')
    .option('--module <name>', 'only of this module');
}

function ofService(name: string, description: string): Command {
  return withPlace(
    operateCommand(name).description(description).argument('<service>', 'as sutra service list shows it'),
  );
}

function pathOf(name: string, below: string, { tenant, module }: ServiceOptions): string {
  const query = new URLSearchParams({
    ...(tenant === undefined ? {} : { tenant }),
    ...(module === undefined ? {} : { module }),
  });
  return `/admin/services/${encodeURIComponent(name)}/${below}${query.size === 0 ? '' : `?${query.toString()}`}`;
}

function usage(row: Row, used: string, limit: string): string {
  return numberOf(row, used) === null
    ? ''
    : `${shown(row, used)}/${shown(rowOf(row, 'policy') ?? {}, limit)}`;
}

const columns: readonly Column<Row>[] = [
  { title: 'SERVICE', value: (row) => shown(row, 'name'), isWhole: true },
  { title: 'MODULE', value: (row) => `${shown(row, 'tenant')}/${shown(row, 'module')}` },
  { title: 'STATUS', value: (row) => stringField(row, 'health') ?? shown(row, 'status'), isWhole: true },
  { title: 'LOCKED', value: (row) => usage(row, 'activeLocks', 'maxConcurrent'), isWhole: true },
  {
    title: 'PER MINUTE',
    value: (row) => usage(row, 'startedLastMinute', 'rateLimitPerMinute'),
    isWhole: true,
  },
  { title: 'UNTIL', value: (row) => shown(row, 'opensAt') },
  { title: 'WHY', value: (row) => stringField(row, 'pauseReason') ?? shown(row, 'reason') },
];

/** The column for `per-second` is there only if a service has that rule. */
function serviceTable(services: readonly Row[]): string {
  const perSecond = (row: Row): number | null => numberOf(rowOf(row, 'policy') ?? {}, 'rateLimitPerSecond');
  const column: Column<Row> = {
    title: 'PER SECOND',
    value: (row) => String(perSecond(row) ?? ''),
    isWhole: true,
  };
  const hasRule = services.some((row) => perSecond(row) !== null);
  return formatTable(services, hasRule ? columns.toSpliced(-2, 0, column) : columns, terminalWidth());
}

function showAfter(options: ServiceOptions, send: (client: EngineClient) => Promise<Row>): Promise<void> {
  return runAndShow(options, send, (service) => serviceTable([service]));
}

function listCommand(): Command {
  const command = operateCommand('service list').description(
    'List services, and why each does or does not hand out tasks.',
  );
  return withPlace(command).action((options: ServiceOptions) =>
    runAgainstEngine(options, async (client) => {
      const answer = await client.get('/sutra/services', { tenant: options.tenant, module: options.module });
      const services = rowsOf(answer, 'services');
      if (options.json === true) printJson(answer);
      else if (services.length === 0) note('no services');
      else print(serviceTable(services));
    }),
  );
}

function policyCommand(): Command {
  const limit = (text: string): number | typeof NONE => (text === NONE ? NONE : count(text));
  return ofService(
    'service policy',
    "Show a service's policy, or change some of its rules. The value none removes a rule.",
  )
    .option('--max-concurrent <number>', 'the most tasks that are locked at once', limit)
    .option('--per-minute <number>', 'the most tasks that are handed out in any minute', limit)
    .option('--per-second <number>', 'the most attempts that begin in any second, evenly spread', limit)
    .option(
      '--circuit <failures,open-for>',
      'stop after this many failures in a row, such as 5,PT1M',
      circuitOf,
    )
    .addOption(retryOption(retryOf))
    .option('--default-timeout <duration>', 'the longest that an attempt may take, such as PT30S')
    .action((name: string, options: PolicyOptions) =>
      runAndShow(options, (client) => changePolicy(client, name, options), policySheet),
    );
}

async function changePolicy(client: EngineClient, name: string, options: PolicyOptions): Promise<Row> {
  const path = pathOf(name, 'policy', options);
  const before = await client.get(path);
  const changes = changesOf(options);
  if (Object.keys(changes).length === 0) return before;
  return client.put(path, { ...requestOf(before, options), ...changes });
}

function circuitOf(text: string): Row | typeof NONE {
  if (text === NONE) return NONE;
  const [failures = '', openFor, ...more] = text.split(',');
  if (openFor !== undefined && more.length === 0) return { failures: count(failures), openFor };
  throw new InvalidArgumentError('It must be a number and a duration, such as 5,PT1M, or none.');
}

function retryOf(text: string): Row {
  if (text === NONE) return { preset: null };
  if (PRESET_NAMES.some((name) => name === text)) return { preset: text.toUpperCase() };
  const { initialMs, maxMs, ...numbers } = completed(retrySettingsOf(text));
  return {
    preset: 'CUSTOM',
    initialDelay: formatDuration(initialMs),
    maxDelay: formatDuration(maxMs),
    ...numbers,
  };
}

function changesOf({
  maxConcurrent,
  perMinute,
  perSecond,
  circuit,
  defaultTimeout,
  retry,
}: PolicyOptions): Row {
  const given = Object.entries({
    maxConcurrent,
    rateLimitPerMinute: perMinute,
    rateLimitPerSecond: perSecond,
    circuit,
    defaultTimeout,
  });
  const rules = given
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => [name, value === NONE ? null : value] as const);
  return { ...Object.fromEntries(rules), ...retry };
}

/** Builds a request that keeps the policy as it was read, apart from retry settings that the options replace. */
function requestOf(read: Row, { retry }: PolicyOptions): Row {
  const { policyVersion, policyPreset, defaultTimeout, maxConcurrent, rateLimitPerMinute, circuit } = read;
  const kept = retry === undefined ? { preset: policyPreset, ...rowOf(read, 'retryPolicy') } : {};
  return {
    expectedVersion: policyVersion,
    defaultTimeout,
    maxConcurrent,
    rateLimitPerMinute,
    rateLimitPerSecond: read['rateLimitPerSecond'],
    circuit,
    ...kept,
  };
}

function policySheet(policy: Row): string {
  const listed = (row: Row | null, names: readonly string[]): string =>
    row === null ? '' : names.map((name) => shown(row, name)).join(',');
  const custom = listed(rowOf(policy, 'retryPolicy'), [
    'maxAttempts',
    'initialDelay',
    'multiplier',
    'maxDelay',
    'jitterPercent',
  ]);
  const facts = {
    service: `${shown(policy, 'name')} of ${shown(policy, 'tenant')}/${shown(policy, 'module')}`,
    version: shown(policy, 'policyVersion'),
    'max-concurrent': shown(policy, 'maxConcurrent'),
    'per-minute': shown(policy, 'rateLimitPerMinute'),
    ...('rateLimitPerSecond' in policy && { 'per-second': shown(policy, 'rateLimitPerSecond') }),
    circuit: listed(rowOf(policy, 'circuit'), ['failures', 'openFor']),
    backoff: custom || shown(policy, 'policyPreset').toLowerCase(),
    'default-timeout': shown(policy, 'defaultTimeout'),
  };
  return formatSheet(
    Object.entries(facts).map(([name, value]) => [name, [value || NONE]]),
    terminalWidth(),
  );
}
