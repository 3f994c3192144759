/** Writes `docs/reference/q-elements.md` from the table by which BPMN files are read. */
import {
  qElements,
  type QAttributeKind,
  type QElementRow,
} from '../../definitions/notations/bpmn/q-elements.ts';
import { GENERATED, table } from './markdown.ts';

/** Describes the kinds of attribute value whose names do not explain themselves. */
const VALUES: Partial<Record<QAttributeKind, string>> = {
  expression: 'FEEL',
  setting: 'text',
  coefficient: 'a number from 1',
  'on-conflict': '`reject` or `correlate`',
  'on-validation': '`route`, `reject` or `error`',
  schema: '`urn:<folder>`',
  'reply-mode': '`native`',
  'on-no-match': '`error` or `skip`',
  binding: '[a binding](decisions.md#calling-a-decision)',
  'result-form': '[a shape](decisions.md#calling-a-decision)',
  'all-or-none': '`all` or `none`',
  'loop-scope': '`run`',
  'exit-scope': '`process`, `loop` or `run`',
  overlap: '`allow` or `skip`',
  'exit-status': '`completed` or `terminated`',
  ack: '`on-persist` or `on-complete`',
};

const codes = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');

export function qElementsPage(): string {
  const rows = Object.entries(qElements)
    .filter(([, { isExecuted }]) => isExecuted)
    .map(([name, row]) => [
      `\`q:${name}\``,
      row.owners === null
        ? 'any element'
        : codes([...row.owners, ...row.parents.map((parent) => `q:${parent}`)]),
      attributes(row),
    ]);
  return `${[
    '# The `q:` elements',
    GENERATED,
    `[Packages](packages.md#the-q-vocabulary) explains these extensions of BPMN and gives their defaults. An attribute in bold is required.
Any other element or attribute of the namespace is refused.`,
    table(['element', 'stands in', 'attributes'], rows),
  ].join('\n\n')}\n`;
}

function attributes(row: QElementRow): string {
  const all = Object.entries(row.attributes ?? {}).map(([name, { kind, isRequired, owners }]) => {
    const value = VALUES[kind] ?? kind.replace('-', ' ');
    return `${isRequired ? `**\`${name}\`**` : `\`${name}\``} (${value}${owners === null ? '' : `; only on ${codes(owners)}`})`;
  });
  const rules = row.exclusive.map(([one, other]) => `. \`${one}\` excludes \`${other}\``);
  return all.join(', ') + rules.join('');
}
