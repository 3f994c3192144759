/** `sutra instance erase`: of one instance, or of all instances of a person. */
import { InvalidArgumentError, type Command } from 'commander';
import { rowsOf, shown, type Row } from '../client/row.ts';
import { operateCommand, runAndShow, uuid, type OperateOptions } from './command.ts';

interface EraseOptions extends OperateOptions {
  readonly dryRun?: true;
  readonly subject?: { readonly subjectName: string; readonly value: string };
  readonly tenant?: string;
  readonly deployment?: string;
}

export function eraseCommand(): Command {
  const command = operateCommand('instance erase')
    .description('Delete an instance, or those of a person, with history, tasks, replies and messages.')
    .argument('[id]', 'the instance, running or not', uuid)
    .option('--subject <name=value>', 'all instances whose subject key has had this value', subjectOf)
    .option('--tenant <name>', 'the tenant of --subject')
    .option('--deployment <id>', 'with --subject: only instances of this deployment')
    .option('--dry-run', 'erase nothing; only say what would be erased');
  return command.action((id: string | undefined, options: EraseOptions) => {
    const { subject, tenant: keyId, deployment: deploymentId, dryRun } = options;
    const isValid =
      id === undefined
        ? subject !== undefined && keyId !== undefined
        : (subject ?? keyId ?? deploymentId) === undefined;
    if (!isValid) command.error('error: give an id, or --subject and --tenant; not both');
    const path = id === undefined ? '/admin/subjects/erase' : `/admin/instances/${id}/erase`;
    return runAndShow(
      options,
      (client) => client.post(path, { keyId, deploymentId, dryRun, ...subject }),
      formatErasure,
    );
  });
}

function subjectOf(text: string): EraseOptions['subject'] {
  const [, subjectName, value] = /^([^=]+)=(.+)$/s.exec(text) ?? [];
  if (subjectName !== undefined && value !== undefined) return { subjectName, value };
  throw new InvalidArgumentError('It must be a variable and its value, as in customerId=c-4711.');
}

function formatErasure(answer: Row): string {
  const instanceIds = [answer['instanceIds'] ?? answer['instanceId']].flat().map(String);
  const verb = answer['erased'] === true ? 'erased' : 'would erase';
  const named = (field: string): string[] =>
    rowsOf(answer, field).map((row) => `${shown(row, 'kind')} ${shown(row, 'id')}`);
  const erased = [...instanceIds.map((id) => `instance ${id}`), ...named('messages')];
  const leftCount = Number(answer['matched'] ?? 0) - instanceIds.length;
  return [
    ...(erased.length === 0 ? ['nothing matches'] : erased.map((name) => `${verb} ${name}`)),
    ...named('mentions').map((name) => `kept ${name}: it has the same text, but may be somebody else's`),
    ...(leftCount > 0 ? [`${leftCount} more instances match: run it again after this erasure`] : []),
  ].join('\n');
}
