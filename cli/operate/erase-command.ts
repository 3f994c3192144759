/** The commands that erase an instance, a person, a job, or a row that an erasure has kept. */
import { InvalidArgumentError, type Command } from 'commander';
import { KEPT_BECAUSE, type KeptReason } from '../../base/operate/kept-reasons.ts';
import { rowsOf, shown, stringField, type Row } from '../client/row.ts';
import { count, note, operateCommand, runAndShow, uuid, type OperateOptions } from './command.ts';
import { onOneLine } from './table.ts';

type Pair = readonly [name: string, value: string];

interface EraseOptions extends OperateOptions {
  readonly dryRun?: true;
  readonly subject?: Pair;
  readonly mention?: Pair;
  readonly tenant?: string;
  readonly deployment?: string;
  readonly includeShared?: true;
  readonly maxRows?: number;
}

const DRY_RUN = ['--dry-run', 'erase nothing; only say what would be erased'] as const;

export function eraseCommands(): readonly Command[] {
  const ofInstance = operateCommand('instance erase')
    .description('Delete an instance, or those of a person, with history, tasks, replies and messages.')
    .argument('[id]', 'the instance, running or not', uuid)
    .option(
      '--subject <name=value>',
      'all instances whose subject key has had this value',
      pairLike('customerId=c-4711'),
    )
    .option('--mention <kind=id>', 'one row that an earlier erasure has kept', pairLike('signal=17'))
    .option('--tenant <name>', 'the tenant of --subject or --mention')
    .option('--deployment <id>', 'with --subject: only instances of this deployment')
    .option(
      '--include-shared',
      'with --subject: also erase instances that concern other people too, or no longer have the value',
    )
    .option('--max-rows <number>', 'how many rows of each table to search before the answer', count)
    .option(...DRY_RUN)
    .action((id: string | undefined, options: EraseOptions, command: Command) => {
      const request =
        requestOf(id, options) ??
        command.error(
          'error: give an id, or --subject and --tenant; not both. --mention takes only --tenant',
        );
      return erase(options, ...request);
    });
  const ofRun = operateCommand('job erase')
    .description('Delete a run with its jobs, their inputs and their results.')
    .argument('<id>', 'the run, ended or not', uuid)
    .option(...DRY_RUN)
    .action((id: string, options: EraseOptions) => erase(options, `/admin/runs/${id}/erase`, {}));
  return [ofInstance, ofRun];
}

/** Returns null if the options do not go together. */
function requestOf(
  id: string | undefined,
  options: EraseOptions,
): readonly [path: string, body: object] | null {
  const { subject, mention, tenant, deployment: deploymentId, includeShared, maxRows } = options;
  if (id !== undefined)
    return (subject ?? mention ?? tenant ?? deploymentId ?? includeShared) === undefined
      ? [`/admin/instances/${id}/erase`, { maxRows }]
      : null;
  if (tenant === undefined) return null;
  if (mention !== undefined) {
    const isAlone = (subject ?? deploymentId ?? includeShared ?? maxRows) === undefined;
    return isAlone ? ['/admin/mentions/erase', { tenant, kind: mention[0], id: mention[1] }] : null;
  }
  if (subject === undefined) return null;
  return [
    '/admin/subjects/erase',
    { keyId: tenant, subjectName: subject[0], value: subject[1], deploymentId, includeShared, maxRows },
  ];
}

function pairLike(example: string): (text: string) => Pair {
  return (text) => {
    const [, name, value] = /^([^=]+)=(.+)$/s.exec(text) ?? [];
    if (name !== undefined && value !== undefined) return [name, value];
    throw new InvalidArgumentError(`It must be a name and a value, as in ${example}.`);
  };
}

function erase(options: EraseOptions, path: string, body: object): Promise<void> {
  return runAndShow(
    options,
    async (client) => {
      const answer = await client.post(path, { ...body, dryRun: options.dryRun });
      for (const line of warningLines(answer)) note(line);
      return answer;
    },
    formatErasure,
  );
}

export function warningLines(answer: Row): readonly string[] {
  return stringListField(answer, 'warnings').map((warning) => `warning: ${onOneLine(warning)}`);
}

function stringListField(row: Row, field: string): string[] {
  return [row[field] ?? []].flat().map(String);
}

function formatErasure(answer: Row): string {
  const instances =
    'instances' in answer
      ? rowsOf(answer, 'instances').map(previewOf)
      : [...stringListField(answer, 'instanceIds'), ...stringListField(answer, 'instanceId')];
  const verb = answer['erased'] === true ? 'erased' : 'would erase';
  const erased = [
    ...instances.map((instance) => `instance ${instance}`),
    ...stringListField(answer, 'runId').map((id) => `run ${id}`),
    ...('kind' in answer ? [answer] : rowsOf(answer, 'messages')).map(nameOf),
  ];
  const kept = rowsOf(answer, 'kept');
  const isCertain = kept.length + stringListField(answer, 'warnings').length === 0;
  const leftCount = Number(answer['matched'] ?? 0) - instances.length;
  const operationId = isCertain ? null : stringField(answer, 'operationId');
  return [
    ...(erased.length > 0
      ? erased.map((name) => `${verb} ${name}`)
      : [isCertain ? 'nothing matches' : `${verb} nothing`]),
    ...rowsOf(answer, 'keptInstances').map((instance) => `would keep instance ${previewOf(instance)}`),
    ...kept.flatMap(keptLines),
    ...(leftCount > 0 ? [`${leftCount} more instances match: run it again after this erasure`] : []),
    ...(operationId === null
      ? []
      : [`the whole list of what is kept: sutra operation show ${operationId} --wait`]),
  ].join('\n');
}

function previewOf(instance: Row): string {
  const facts = ['processId', 'businessKey', 'status'].flatMap((name) => stringField(instance, name) ?? []);
  return `${shown(instance, 'id')} (${onOneLine(facts.join(', ')) || 'deleted by retention'})`;
}

function nameOf(row: Row): string {
  return `${shown(row, 'kind')} ${onOneLine(shown(row, 'id'))}`;
}

export function keptLines(row: Row): readonly string[] {
  const columns = stringListField(row, 'columns');
  const command = stringField(row, 'command');
  return [
    `kept ${nameOf(row)}: it ${KEPT_BECAUSE[shown(row, 'reason') as KeptReason]}`,
    ...(columns.length > 0 ? [`  found in ${columns.join(', ')}`] : []),
    command === null
      ? '  no command removes it now; see "What stays" in docs/reference/erasure.md'
      : `  to remove it: ${command}`,
  ];
}
