/** Defines the verbs of `sutra user-task`, except `list`. */
import { InvalidArgumentError, type Command } from 'commander';
import { isObject } from '../../base/plain-data.ts';
import { parseExactJsonText } from '../../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import { rowOf, rowsOf, shown, stringField, type Row } from '../client/row.ts';
import {
  noteWarnings,
  operateCommand,
  print,
  printJson,
  runAgainstEngine,
  runAndShow,
  terminalWidth,
  uuid,
  type OperateOptions,
} from './command.ts';
import { formatSheet, onOneLine, type Fact } from './table.ts';
import { instantWithAge } from './time.ts';

interface ChangeOptions extends OperateOptions {
  readonly user?: string;
  readonly variables?: Row;
}

const USER = ['--user <name>', 'who does it; default: the principal of the key'] as const;

export function userTaskCommands(): readonly Command[] {
  const command = (name: string, description: string): Command =>
    operateCommand(name).description(description).argument('<id>', 'the user task', uuid);
  return [
    command('user-task show', 'Show one user task, with its variables and the fields of its form.').action(
      show,
    ),
    command('user-task claim', 'Take a user task, unless somebody else has it.')
      .option(...USER)
      .action((id: string, options: ChangeOptions) => change(id, 'claim', options)),
    command('user-task unclaim', 'Give a user task back to its candidates.')
      .option(...USER)
      .action((id: string, options: ChangeOptions) => change(id, 'unclaim', options)),
    command('user-task assign', 'Give a user task to a user, whoever has it now.')
      .argument('<assignee>', 'the user')
      .action((id: string, assignee: string, options: ChangeOptions) =>
        change(id, 'assign', options, { assignee }),
      ),
    command('user-task complete', 'Complete a user task.')
      .option(...USER)
      .option('--variables <json>', "a JSON object with the values of the form's fields", jsonObject)
      .action((id: string, options: ChangeOptions) =>
        change(id, 'complete', options, { variables: options.variables }),
      ),
  ];
}

function jsonObject(text: string): Row {
  const parsed = parseExactJsonText(text);
  if (parsed.ok && isObject(parsed.value)) return parsed.value;
  throw new InvalidArgumentError(`It must be a JSON object${parsed.ok ? '' : `: ${parsed.message}`}.`);
}

function change(id: string, action: string, options: ChangeOptions, body: Row = {}): Promise<void> {
  return runAndShow(
    options,
    (client) =>
      client.post(`/sutra/user-tasks/${id}/${action}`, { user: options.user, ...body }).then(noteWarnings),
    (answer) =>
      action === 'complete'
        ? `completed; the instance ${shown(answer, 'instanceId')} is ${shown(answer, 'status')}`
        : onOneLine(`assigned to ${stringField(answer, 'assignee') ?? 'nobody'}`),
  );
}

function show(id: string, options: OperateOptions): Promise<void> {
  return runAgainstEngine(options, async (client) => {
    const task = await client.get(`/sutra/user-tasks/${id}`);
    if (options.json === true) return printJson(task);
    const names = (name: string): string[] => [
      [task[name]]
        .flat()
        .filter((each) => typeof each === 'string')
        .join(', '),
    ];
    const time = (name: string): string[] =>
      stringField(task, name) === null ? [] : [instantWithAge(stringField(task, name), client.nowMs)];
    const facts: readonly Fact[] = [
      ['user task', [id]],
      ['name', [shown(task, 'name')]],
      ['description', shown(task, 'description').split('\n')],
      [
        'at',
        [`${shown(task, 'elementId')} of ${shown(task, 'processId')}, instance ${shown(task, 'instanceId')}`],
      ],
      ['assignee', [stringField(task, 'assignee') ?? 'nobody']],
      ['users', names('candidateUsers')],
      ['groups', names('candidateGroups')],
      ['priority', [shown(task, 'priority')]],
      ['created', time('createdAt')],
      ['due', time('dueAt')],
      [
        'variables',
        Object.entries(rowOf(task, 'variables') ?? {}).map(
          ([name, value]) => `${name} = ${toPlainJson(value)}`,
        ),
      ],
      ['form', fieldsOf(rowOf(rowOf(task, 'form') ?? {}, 'schema') ?? {}, '')],
    ];
    print(
      formatSheet(
        facts.filter(([, lines]) => lines.join('') !== ''),
        terminalWidth(),
      ),
    );
  });
}

/** Returns a line for each editable field of a form. */
function fieldsOf(container: Row, prefix: string): readonly string[] {
  return rowsOf(container, 'components').flatMap((component) => {
    const [key, path] = [stringField(component, 'key'), stringField(component, 'path') ?? ''];
    if (component['readonly'] === true || component['disabled'] === true) return [];
    if (key === null) return fieldsOf(component, path === '' ? prefix : `${prefix}${path}.`);
    const options = rowsOf(component, 'values').map((option) => toPlainJson(option['value'] ?? null));
    const kind = options.length > 0 ? options.join(' | ') : shown(component, 'type');
    return [
      `${prefix}${key}: ${kind}${rowOf(component, 'validate')?.['required'] === true ? ', required' : ''}`,
    ];
  });
}
