/** The commands of runs, schedules, published contracts and replays. Their lists are in `list-commands.ts`. */
import { readFileSync } from 'node:fs';
import { InvalidArgumentError, Option, type Command } from 'commander';
import { newId } from '../../base/new-id.ts';
import * as lists from '../../base/operate/list-filters.ts';
import { isObject } from '../../base/plain-data.ts';
import { processEnvironment } from '../../config/load.ts';
import { parseExactJsonFile } from '../../definitions/data/values/exact-json.ts';
import { Refusal, type EngineClient } from '../client/engine-client.ts';
import { rowOf, rowsOf, shown, stringField, type Row } from '../client/row.ts';
import { formatJson } from '../decision-output.ts';
import { changeCommand } from './change-commands.ts';
import { postKeepingDoubt } from './changes.ts';
import { executionColumns, runColumns, stepColumns, upgradeColumns } from './columns.ts';
import {
  count,
  EXIT_REFUSED,
  note,
  operateCommand,
  runAndShow,
  terminalWidth,
  uuid,
  type OperateOptions,
} from './command.ts';
import { filtersOf } from './filters.ts';
import { readRows, runList } from './pages.ts';
import { retryOption } from './retry-option.ts';
import type { ChangeCommand } from './run-change.ts';
import { formatSheet, formatTable, onOneLine, type Column, type Fact } from './table.ts';
import {
  atOption,
  pauseText,
  resumeText,
  riskOption,
  timeQuery,
  type Named,
  type TimeOptions,
} from './views/given-time.ts';

interface ModuleOptions extends OperateOptions {
  readonly tenant?: string;
  readonly module?: string;
  readonly input?: unknown;
}

interface EnqueueOptions extends ModuleOptions {
  readonly run?: string;
  readonly idempotencyKey?: string;
  readonly after?: string;
  readonly maxAttempts?: number;
  readonly retry?: Row;
  readonly timeout?: string;
  readonly delay?: string;
  readonly runAt?: string;
  readonly debounce?: string;
  readonly maxWait?: string;
}

interface ScheduleOptions extends ModuleOptions, Pick<EnqueueOptions, 'retry' | 'timeout'> {
  readonly cron: string;
  readonly timeZone?: string;
  readonly overlap?: string;
}

interface ReplayOptions extends OperateOptions {
  readonly acknowledgeDuplicateRisk?: true;
  readonly acknowledgeVersionChange?: true;
  readonly maxAttempts?: number;
  readonly to?: string;
}

export function runCommands(): readonly Command[] {
  const show = operateCommand('job show')
    .description('Show a run with its jobs, or one job with its attempts and its result.')
    .argument('<id>', 'the run', uuid)
    .argument('[step]', 'one of its jobs', uuid)
    .action((id: string, job: string | undefined, options: OperateOptions) =>
      job === undefined
        ? runAndShow(options, (client) => readRun(client, id), formatRun)
        : runAndShow(options, (client) => client.get(`/sutra/runs/${id}/steps/${job}`), formatJob),
    );
  const finish = operateCommand('job finish')
    .description('Say that a run gets no further job.')
    .argument('<id>', 'the run', uuid)
    .action((id: string, options: OperateOptions) =>
      runAndShow(
        options,
        (client) => client.post(`/sutra/runs/${id}/finish`),
        (run) => `finished ${id}: ${shown(run, 'status')}`,
      ),
    );
  const cancel = operateCommand('job cancel')
    .description('Cancel all open jobs of a run, or one. `sutra task replay` revives a cancelled job.')
    .argument('<id>', 'the run', uuid)
    .argument('[step]', 'one of its jobs', uuid)
    .action((id: string, job: string | undefined, options: OperateOptions) => {
      const path = `/sutra/runs/${id}${job === undefined ? '' : `/steps/${job}`}/cancel`;
      return runAndShow(
        options,
        (client) => client.post(path),
        () => `cancelled ${job ?? id}`,
      );
    });
  return [
    show,
    enqueueCommand(),
    finish,
    retryCommand(),
    cancel,
    changeCommand(discardJobs),
    ...scheduleCommands(),
    replayCommand(),
    ...contractCommands(),
  ];
}

function enqueueCommand(): Command {
  return withInput(operateCommand('job enqueue'))
    .description('Add a job. Without --run, it gets a run of its own.')
    .addOption(new Option('--run <id>', 'the run').argParser(uuid).conflicts(['tenant', 'module']))
    .option('--idempotency-key <text>', 'repeating the command with this key adds nothing')
    .option('--after <step>', 'wait until this job of the run has succeeded', uuid)
    .option('--delay <duration>', 'wait this long, such as PT1H')
    .addOption(
      new Option('--run-at <time>', 'wait until then, such as 2027-05-01T09:30:00Z').conflicts('delay'),
    )
    .option('--debounce <key>', 'with --delay: replace the job with this key that has not begun')
    .option('--max-wait <duration>', 'with --debounce: the longest wait (default: ten times the delay)')
    .addOption(retryOption().conflicts('maxAttempts'))
    .option('--max-attempts <number>', 'attempts, the first included', count)
    .option('--timeout <duration>', 'the longest that one attempt may take, such as PT5M')
    .action((channel: string, options: EnqueueOptions) =>
      runAndShow(options, (client) => enqueue(client, channel, options), formatAdded),
    );
}

async function enqueue(client: EngineClient, channel: string, options: EnqueueOptions): Promise<Row> {
  const {
    tenant,
    module,
    input = {},
    idempotencyKey,
    after,
    maxAttempts,
    retry,
    timeout,
    delay,
    runAt,
    debounce: key,
    maxWait,
  } = options;
  const debounce = (key ?? maxWait) === undefined ? undefined : { key, maxWait };
  const fields = {
    channel,
    input,
    idempotencyKey,
    after,
    maxAttempts,
    retry,
    timeout,
    delay,
    runAt,
    debounce,
  };
  const job = noteWarnings(
    options.run === undefined
      ? await client.post('/sutra/jobs', {
          tenant,
          module,
          ...fields,
          idempotencyKey: idempotencyKey ?? newId(),
        })
      : { runId: options.run, ...(await client.post(`/sutra/runs/${options.run}/steps`, fields)) },
  );
  return {
    runId: job['runId'],
    stepId: job['id'],
    duplicate: job['duplicate'],
    ...('warnings' in job && { warnings: job['warnings'] }),
  };
}

/** Prints the warnings of an answer on standard error, and returns the answer. */
function noteWarnings(answer: Row): Row {
  for (const warning of rowsOf(answer, 'warnings'))
    note(`warning ${shown(warning, 'code')}: ${onOneLine(shown(warning, 'message'))}`);
  return answer;
}

const discardJobs: ChangeCommand = {
  name: 'job discard',
  description:
    'Cancel the jobs of failed runs that are out of attempts. That closes their incidents, so the runs expire.',
  noun: 'run',
  idField: 'id',
  send: async (client, id) => {
    const jobs = rowsOf(await readRun(client, id), 'steps').filter((job) => job['status'] === 'EXHAUSTED');
    for (const job of jobs) await client.post(`/sutra/runs/${id}/steps/${shown(job, 'id')}/cancel`);
    return { id, status: jobs.length === 0 ? 'UNCHANGED' : 'CANCELLED' };
  },
  found: {
    route: runList,
    state: { status: 'FAILED' },
    filters: filtersOf(lists.runs, 'status', 'endedAfter'),
    columns: runColumns,
  },
};

function retryCommand(): Command {
  return operateCommand('job retry')
    .description('Give new attempts to the jobs of a run that are out of attempts, or to one job.')
    .argument('<id>', 'the run', uuid)
    .argument(
      '[step]',
      'one of its jobs; a job with effect: once that may have had its effect must be named',
      uuid,
    )
    .action((id: string, job: string | undefined, options: OperateOptions) =>
      runAndShow(
        options,
        (client) => retryJobs(client, id, job),
        (answer) => `retried ${rowsOf(answer, 'tasks').length} of the jobs of run ${id}`,
      ),
    );
}

async function retryJobs(client: EngineClient, runId: string, stepId: string | undefined): Promise<Row> {
  const jobs =
    stepId === undefined
      ? rowsOf(await readRun(client, runId), 'steps').filter((job) => job['status'] === 'EXHAUSTED')
      : [await client.get(`/sutra/runs/${runId}/steps/${stepId}`)];
  const tasks: Row[] = [];
  for (const job of jobs) {
    const id = shown(job, 'id');
    const path = `/admin/external-tasks/${id}/retries`;
    try {
      tasks.push(await (stepId === undefined ? postKeepingDoubt(client, path) : client.post(path)));
    } catch (error) {
      if (!(error instanceof Refusal && error.code === 'SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN')) throw error;
      note(`job ${id} may have had its effect; check that, then run: sutra job retry ${runId} ${id}`);
    }
  }
  if (tasks.length === 0 || tasks.length < jobs.length) process.exitCode = EXIT_REFUSED;
  return { tasks };
}

function scheduleCommands(): readonly Command[] {
  const pathOf = (name: string): string => `/sutra/schedules/${encodeURIComponent(name)}`;
  const set = withInput(operateCommand('schedule set').argument('<name>', 'the name of the schedule'))
    .description('Create or replace a schedule, which adds a job at each time of a cron expression.')
    .requiredOption('--cron <expression>', 'such as "0 2 * * *"')
    .option('--time-zone <name>', 'such as Europe/Berlin (default: UTC)')
    .option('--overlap <rule>', 'allow, or skip while the last job is open (default: allow)')
    .addOption(retryOption())
    .option('--timeout <duration>', 'the longest that one attempt may take, such as PT5M')
    .action((name: string, channel: string, options: ScheduleOptions) => {
      const { cron, timeZone, overlap, input = {}, retry, timeout, tenant, module } = options;
      const body = { cron, timeZone, overlap, channel, input, retry, timeout, tenant, module };
      const format = (row: Row): string =>
        stringField(row, 'pausedAt') === null
          ? `set ${name}; its next job is at ${shown(row, 'nextAt')}`
          : `set ${name}; it is ${pauseText(row)}`;
      return runAndShow(options, (client) => client.put(pathOf(name), body).then(noteWarnings), format);
    });
  const remove = withModule(operateCommand('schedule delete'))
    .description('Delete a schedule. The jobs that it has added go on.')
    .argument('<name>', 'the name of the schedule')
    .action((name: string, { tenant, module, ...options }: ModuleOptions) => {
      const query = new URLSearchParams({ ...(tenant && { tenant }), ...(module && { module }) });
      const format = (row: Row): string =>
        row['deleted'] === true ? `deleted ${name}` : `the module has no schedule ${name}`;
      return runAndShow(options, (client) => client.delete(`${pathOf(name)}?${query.toString()}`), format);
    });
  const pause = scheduleCommand(
    'pause',
    'Pause a schedule. Setting it again does not end the pause.',
    pauseText,
  );
  const resume = scheduleCommand(
    'resume',
    'Resume a schedule. The missed times are skipped, and listed.',
    (row, named) => resumeText(row, 'schedule', named),
  );
  const run = scheduleCommand(
    'run',
    'Add the job of a past time, unless that time has run.',
    (row) => `run ${shown(row, 'runId')}  ${row['duplicate'] === true ? 'was added before' : 'added'}`,
  );
  return [
    set,
    pause,
    resume,
    run.addOption(atOption().makeOptionMandatory()).addOption(riskOption()),
    remove,
  ];
}

function scheduleCommand(
  verb: string,
  description: string,
  show: (row: Row, named: Named) => string,
): Command {
  return withModule(operateCommand(`schedule ${verb}`))
    .description(description)
    .argument('<name>', 'the name of the schedule')
    .action((name: string, { tenant, module, ...options }: ModuleOptions & TimeOptions) => {
      const query = new URLSearchParams({
        ...(tenant !== undefined && { tenant }),
        ...(module !== undefined && { module }),
        ...timeQuery(options),
      });
      const path = `/sutra/schedules/${encodeURIComponent(name)}/${verb}?${query.toString()}`;
      return runAndShow(
        options,
        (client) => client.post(path),
        (row) => show(row, { name, tenant, module }),
      );
    });
}

function replayCommand(): Command {
  return operateCommand('task replay')
    .description(
      'Preview the retry of a task that is out of attempts or cancelled. With --acknowledge-duplicate-risk, retry it.',
    )
    .argument('<id>', 'the task or job', uuid)
    .option('--acknowledge-duplicate-risk', 'you have checked that doing the work again is safe')
    .option('--max-attempts <number>', 'further attempts (default: 1)', count)
    .option('--to <version>', 'upgrade it to this version of its channel')
    .option('--acknowledge-version-change', 'you have checked what that version does')
    .action((id: string, options: ReplayOptions) => {
      const path = `/admin/external-tasks/${id}/replay`;
      const { acknowledgeDuplicateRisk, acknowledgeVersionChange, maxAttempts, to } = options;
      if (
        [acknowledgeDuplicateRisk, acknowledgeVersionChange, maxAttempts, to].every(
          (given) => given === undefined,
        )
      )
        return runAndShow(options, (client) => client.get(path), formatPreview);
      const replay = async (client: EngineClient): Promise<Row> => {
        const expectedHandlerVersion = stringField(await client.get(path), 'handlerVersion') ?? undefined;
        const upgrade = { targetContractVersion: to, expectedHandlerVersion, acknowledgeVersionChange };
        return client.post(path, { acknowledgeDuplicateRisk, maxAttempts, ...upgrade });
      };
      return runAndShow(options, replay, (task) => `replayed ${id} on ${onOneLine(shown(task, 'channel'))}`);
    });
}

function contractCommands(): readonly Command[] {
  const publish = withModule(operateCommand('contract publish'))
    .description('Publish a contract without a package. A tenant or module in the file overrides the option.')
    .argument('<file>', 'JSON, as POST /admin/contracts takes it', contractFile)
    .action((contract: Row, { tenant, module, ...options }: ModuleOptions) =>
      runAndShow(
        options,
        (client) => client.postFromUser('/admin/contracts', { tenant, module, ...contract }),
        (row) => `published ${onOneLine(shown(row, 'channel'))}`,
      ),
    );
  const test = withInput(operateCommand('contract test'))
    .description('Try a contract with one attempt. A real worker does the work.')
    .action((channel: string, { tenant, module, input = {}, ...options }: ModuleOptions) => {
      const path = `/admin/contracts/${encodeURIComponent(channel)}/test`;
      return runAndShow(options, (client) => client.post(path, { tenant, module, input }), formatAdded);
    });
  return [publish, test];
}

function withInput(command: Command): Command {
  return withModule(
    command
      .argument('<channel>', 'the kind of work, such as mail@1')
      .option('--input <json>', 'the body of the task (default: {})', (text) => jsonOf(Buffer.from(text))),
  );
}

/** Adds `--tenant` and `--module`. A hook reads their environment variables, or else `--run` would conflict with those too. */
function withModule(command: Command): Command {
  for (const [label, variable] of Object.entries({ tenant: 'ENGINE_TENANT', module: 'ENGINE_MODULE' })) {
    command
      .option(`--${label} <name>`, `default: $${variable}, else the caller's only ${label}, else default`)
      .hook('preAction', () => {
        const value = processEnvironment()[variable] ?? '';
        if (value !== '' && command.getOptionValue(label) === undefined) command.setOptionValue(label, value);
      });
  }
  return command;
}

function jsonOf(bytes: Uint8Array): unknown {
  const parsed = parseExactJsonFile(bytes);
  if (parsed.ok) return parsed.value;
  throw new InvalidArgumentError(`It must be JSON: ${parsed.message}.`);
}

function contractFile(path: string): Row {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch {
    throw new InvalidArgumentError('The file cannot be read.');
  }
  const contract = jsonOf(bytes);
  if (isObject(contract)) return contract;
  throw new InvalidArgumentError('It must hold a JSON object.');
}

async function readRun(client: EngineClient, id: string): Promise<Row> {
  const path = `/sutra/runs/${id}`;
  const first = await client.get(path);
  const cursor = stringField(first, 'nextCursor');
  const later =
    cursor === null ? [] : (await readRows(client, { path, field: 'steps' }, { cursor }, null)).rows;
  return { ...first, steps: [...rowsOf(first, 'steps'), ...later], nextCursor: null };
}

function formatAdded(added: Row): string {
  if (added['duplicate'] === true) note('The run had this step already.');
  return `run   ${shown(added, 'runId')}\nstep  ${shown(added, 'stepId')}`;
}

function formatRun(run: Row, nowMs: number): string {
  const facts = factsOf(run, {
    run: 'id',
    name: 'name',
    tenant: 'tenant',
    module: 'module',
    status: 'status',
    finished: 'isFinished',
    created: 'createdAt',
  });
  return withTables(facts, [rowsOf(run, 'steps'), stepColumns(nowMs)]);
}

function formatJob(job: Row, nowMs: number): string {
  const names = {
    step: 'id',
    channel: 'channel',
    status: 'status',
    key: 'idempotencyKey',
    due: 'dueAt',
    attempts: 'attempts',
    'at most': 'maxAttempts',
  };
  const after = rowOf(job, 'after');
  const later = rowOf(job, 'replacedBy');
  const facts: Fact[] = [
    ...factsOf(job, names),
    ['after', after === null ? [] : [`${shown(after, 'stepId')} ${shown(after, 'status')}`]],
    ['replaced by', later === null ? [] : [`${shown(later, 'runId')} ${shown(later, 'id')}`]],
    ['result', (job['result'] ?? null) === null ? [] : formatJson(job['result']).split('\n')],
  ];
  return withTables(facts, [rowsOf(job, 'executions'), executionColumns(nowMs)]);
}

function formatPreview(preview: Row, nowMs: number): string {
  const names = {
    task: 'taskId',
    channel: 'channel',
    replayable: 'isReplayable',
    because: 'reason',
    effect: 'effect',
    attempts: 'attempts',
    'last error': 'lastError',
  };
  const executions = [rowsOf(preview, 'executions'), executionColumns(nowMs)] as const;
  return withTables(factsOf(preview, names), executions, [
    rowsOf(preview, 'upgrades'),
    upgradeColumns(nowMs),
  ]);
}

/** @param names maps the label of each fact to the row's field that has its value */
function factsOf(row: Row, names: Readonly<Record<string, string>>): Fact[] {
  return Object.entries(names).map(([name, field]) => [
    name,
    [shown(row, field)].filter((text) => text !== ''),
  ]);
}

function withTables(
  facts: readonly Fact[],
  ...tables: (readonly [readonly Row[], readonly Column<Row>[]])[]
): string {
  const width = terminalWidth();
  const filled = tables
    .filter(([rows]) => rows.length > 0)
    .map(([rows, columns]) => formatTable(rows, columns, width));
  return [formatSheet(facts, width), ...filled].join('\n\n');
}
