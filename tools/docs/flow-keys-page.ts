/** Writes `docs/reference/flow-keys.md` from the JSON Schema of flows, so that the page says what an editor shows. */
import { flowSchema } from './flow-schema.ts';
import { GENERATED, table } from './markdown.ts';

/** The JSON Schema keywords that the page reads. */
interface Node {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly enum?: readonly string[];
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
}

const COMMON = new Set(['id', 'name', 'audit']);
const TYPES: Readonly<Record<string, string>> = { string: 'text', array: 'list', object: 'mapping' };

export function flowKeysPage(): string {
  const root: Node = flowSchema();
  const named = Object.entries(root.definitions ?? {}).filter(([, node]) => keysOf(node).length > 0);
  const steps = named.filter(([name]) => /^(start|step-)/.test(name));
  const values = named.filter((entry) => !steps.includes(entry));
  const linked = new Set(values.map(([name]) => name));
  const section = (title: string, keys: readonly Key[]): string =>
    `${title}\n\n${table(
      ['key', 'value', 'meaning'],
      keys.map(({ path, node }) => [
        `\`${path.join('.')}\``,
        [...new Set(valuesOf(node, linked))].join(', '),
        (node.description ?? '').replaceAll('<', '\\<'),
      ]),
    )}`;
  const ownKeys = (node: Node): Key[] => keysOf(node).filter(({ path }) => !COMMON.has(path.at(-1) ?? ''));
  return `${[
    '# The keys of flows',
    GENERATED,
    `[Flows](flows.md) has examples and the rules. Below, \`a.b\` is the key \`b\` in the mapping under \`a\`, or in each entry of its list.
Every step may also have an [\`id\`](flows.md#ids) and a \`name\`, and all but \`choose\` and \`parallel\` may have [\`audit\`](packages.md#auditing).`,
    section('## The file', keysOf(root)),
    '## Steps',
    ...steps.map(([name, node]) => section(`### \`${name.replace('step-', '')}\``, ownKeys(node))),
    '## Values with keys of their own',
    ...values.map(([name, node]) => section(`### Value: ${name}`, ownKeys(node))),
  ].join('\n\n')}\n`;
}

/** A key that may stand both beside a verb and under it is listed once. */
function keysOf(root: Node): Key[] {
  const all = nestedKeys(root, []);
  const find = (path: readonly string[], { description }: Node): Key | undefined =>
    all.find((key) => key.path.join() === path.join() && key.node.description === description);
  return all.filter((key) => (find(key.path.slice(1), key.node) ?? find(key.path, key.node)) === key);
}

function nestedKeys(node: Node, path: readonly string[]): Key[] {
  const own = Object.entries(node.properties ?? {}).flatMap(([key, value]) => [
    { path: [...path, key], node: value },
    ...nestedKeys(value, [...path, key]),
  ]);
  const inner = [...(node.anyOf ?? []), ...(node.items ? [node.items] : [])];
  const entries = node.additionalProperties ? nestedKeys(node.additionalProperties, [...path, '<name>']) : [];
  return [...own, ...inner.flatMap((part) => nestedKeys(part, path)), ...entries];
}

function valuesOf(node: Node, linked: ReadonlySet<string>): string[] {
  const name = node.$ref?.replace('#/definitions/', '');
  if (name !== undefined) return [linked.has(name) ? `[${name}](#value-${name})` : name.replace('flow-', '')];
  if (node.enum !== undefined) return node.enum.map((value) => `\`${value}\``);
  const parts = [...(node.anyOf ?? []), ...(node.allOf ?? [])].flatMap((part) => valuesOf(part, linked));
  const types = [node.type ?? []].flat().filter((type) => type !== 'null');
  return parts.length > 0 ? parts : types.map((type) => TYPES[type] ?? type);
}
