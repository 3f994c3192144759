/** Writes `flow-keys.md` and `package-keys.md` of the reference from the JSON Schemas, so that the pages say what an editor shows. */
import { editorSchemas } from './editors/editor-schemas.ts';
import { GENERATED, prose, table } from './markdown.ts';

/** The JSON Schema keywords that the page reads. */
interface Node {
  readonly $ref?: string;
  readonly title?: string;
  readonly required?: readonly string[];
  readonly type?: string | readonly string[];
  readonly enum?: readonly (string | number | boolean | null)[];
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Node>>;
  readonly definitions?: Readonly<Record<string, Node>>;
  readonly additionalProperties?: Node | false;
  readonly items?: Node;
  readonly anyOf?: readonly Node[];
  readonly allOf?: readonly Node[];
}

interface Key {
  readonly path: readonly string[];
  readonly node: Node;
  readonly isRequired: boolean;
}

const COMMON = new Set(['id', 'name', 'audit', 'intended']);
const TYPES: Readonly<Record<string, string>> = { string: 'text', array: 'list', object: 'mapping' };

export function flowKeysPage(): string {
  const root: Node = editorSchemas.flow();
  const named = Object.entries(root.definitions ?? {}).filter(([, node]) => keysOf(node).length > 0);
  const steps = named.filter(([name]) => /^(start|step-)/.test(name));
  const values = named.filter((entry) => !steps.includes(entry));
  const linked = new Set(values.map(([name]) => name));
  const section = (title: string, keys: readonly Key[]): string => `${title}\n\n${keyTable(keys, linked)}`;
  const ownKeys = (node: Node): Key[] => keysOf(node).filter(({ path }) => !COMMON.has(path.at(-1) ?? ''));
  return `${[
    '# The keys of flows',
    GENERATED,
    `[Flows](flows.md) has examples and the rules. Below, \`a.b\` is the key \`b\` in the mapping under \`a\`, or in each entry of its list.
Every step may also have an [\`id\`](flows.md#ids), a \`name\` and [\`intended\`](lint.md#proven-mistakes), and all but \`choose\` and \`parallel\` may have [\`audit\`](packages.md#auditing).`,
    section('## The file', keysOf(root)),
    '## Steps',
    ...steps.map(([name, node]) => section(`### \`${name.replace('step-', '')}\``, ownKeys(node))),
    '## Values with keys of their own',
    ...values.map(([name, node]) => section(`### Value: ${name}`, ownKeys(node))),
  ].join('\n\n')}\n`;
}

const PACKAGE_FILES = [
  ['package', '## package.yaml', '[Packages](packages.md#packageyaml) links to the rules of each key.'],
  [
    'channels',
    '## channels.yaml',
    '[Packages](packages.md#channelsyaml), [HTTP channels](http-channel.md), [Brokers and folders](transports.md), [Formats](formats.md) and [Task options](task-options.md) have the rules.',
  ],
  ['scenario', '## A scenario', '[Testing](testing.md) has an example and the rules.'],
  [
    'datastores',
    '## datastores.yaml',
    '[Packages](packages.md#stores-in-your-own-table) has an example and the rules.',
  ],
  [
    'codec-manifest',
    '## codec-manifest.yaml',
    'The file lies in a folder under `schemas/`. [Validation](validation.md) has the rules.',
  ],
] as const;

export function packageKeysPage(): string {
  const sections = PACKAGE_FILES.flatMap(([kind, title, links]) => {
    const root: Node = editorSchemas[kind]();
    const values = Object.entries(root.definitions ?? {});
    // A value with several forms has no key that is always required.
    const tableOf = (node: Node): string =>
      keyTable(
        node.anyOf ? keysOf(node) : keysOf(node).map(markRequired),
        new Set(values.map(([name]) => name)),
      );
    return [
      title,
      links,
      tableOf(root),
      ...values.flatMap(([name, node]) => [`### Value: ${name}`, tableOf(node)]),
    ];
  });
  const introduction = `Below, \`a.b\` is the key \`b\` in the mapping under \`a\`, or in each entry of its list. [Editors](packages.md#in-an-editor) show the same sentences.
[The keys of flows](flow-keys.md) have a page of their own.`;
  return `${['# The keys of packages', GENERATED, introduction, ...sections].join('\n\n')}\n`;
}

function markRequired(key: Key): Key {
  const description = `${key.node.description ?? ''} Required.`;
  return key.isRequired ? { ...key, node: { ...key.node, description } } : key;
}

/** @param linked the names of the values that have a section of their own */
function keyTable(keys: readonly Key[], linked: ReadonlySet<string>): string {
  const rows = keys.map(({ path, node }) => [
    `\`${path.join('.')}\``,
    [...new Set(valuesOf(node, linked))].join(', ') || 'any',
    prose(node.description ?? ''),
  ]);
  return table(['key', 'value', 'meaning'], rows);
}

/** A key that may stand both beside a verb and under it is listed once. */
function keysOf(root: Node): Key[] {
  const all = nestedKeys(root, []);
  const find = (path: readonly string[], { description }: Node): Key | undefined =>
    all.find((key) => key.path.join() === path.join() && key.node.description === description);
  const firsts = all.filter((key) => (find(key.path.slice(1), key.node) ?? find(key.path, key.node)) === key);
  // If several forms of a value have the same key, its row lists the values of them all.
  return firsts.map((key) => {
    const same = all.filter(({ path, node }) => find(path, node) === key).map(({ node }) => node);
    return { ...key, node: { description: key.node.description ?? '', anyOf: same } };
  });
}

function nestedKeys(node: Node, path: readonly string[]): Key[] {
  const own = Object.entries(node.properties ?? {}).flatMap(([key, value]) => [
    { path: [...path, key], node: value, isRequired: node.required?.includes(key) === true },
    ...nestedKeys(value, [...path, key]),
  ]);
  const inner = [...(node.anyOf ?? []), ...(node.items ? [node.items] : [])];
  const entries = node.additionalProperties ? nestedKeys(node.additionalProperties, [...path, '<name>']) : [];
  return [...own, ...inner.flatMap((part) => nestedKeys(part, path)), ...entries];
}

function valuesOf(node: Node, linked: ReadonlySet<string>): string[] {
  const name = node.$ref?.replace('#/definitions/', '');
  if (name !== undefined) return [linked.has(name) ? `[${name}](#value-${name})` : name.replace('flow-', '')];
  if (node.title !== undefined) return [node.title];
  if (node.enum !== undefined) return node.enum.map((value) => `\`${String(value).replace('\t', '\\t')}\``);
  const parts = [...(node.anyOf ?? []), ...(node.allOf ?? [])].flatMap((part) => valuesOf(part, linked));
  const entry = node.items ?? node.additionalProperties;
  if (entry && linked.has(entry.$ref?.replace('#/definitions/', '') ?? ''))
    return [`${node.items ? 'list' : 'mapping'} of ${valuesOf(entry, linked).join()}`];
  const types = [node.type ?? []].flat().filter((type) => type !== 'null');
  return parts.length > 0 ? parts : types.map((type) => TYPES[type] ?? type);
}
