/** The page `docs/reference/rules.md`, from the table of rules. */
import { dialectRules, type DialectRule, type RuleDialect } from '../../definitions/model/rules.ts';
import { GENERATED, line } from './markdown.ts';

const COLUMNS: readonly (readonly [RuleDialect, string])[] = [
  ['camunda7', 'Camunda 7, Operaton'],
  ['flowable', 'Flowable, Activiti'],
  ['camunda8', 'Camunda 8'],
];

const INTRODUCTION = `A file that was made for another engine follows these rules instead of [Sutra's own](execution.md).
The sources are classes and pages of Camunda. [Timers](execution.md#timers-in-camunda-files) differ too.`;

export function rulesPage(): string {
  const rows = Object.entries<DialectRule>(dialectRules).map(([name, row]) => {
    const marks = COLUMNS.map(([dialect]) => (row.in.includes(dialect) ? 'yes' : ''));
    const source = row.source === undefined ? '' : ` Source: ${row.source}.`;
    return line(`\`${name}\``, row.does + source, ...marks);
  });
  const titles = ['rule', 'what it does', ...COLUMNS.map(([, title]) => title)];
  const table = [line(...titles), line(...titles.map(() => '---')), ...rows].join('\n');
  return ["# The rules of other engines' files", GENERATED, INTRODUCTION, table].join('\n\n') + '\n';
}
