/** Generates the file that `sutra types` writes. Its `Types` has the shape of `PackageTypes` in the SDK. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { repliesOf } from '../../definitions/model/channel-uses.ts';
import type { FlowNode, ReplyDefinition } from '../../definitions/model/model.ts';
import {
  schemaFileOf,
  type ChannelDefinition,
  type PackageModel,
} from '../../definitions/model/package-model.ts';
import { ANY_JOB_TYPE } from '../../definitions/model/vendor-model.ts';
import { transportKindOf } from '../../definitions/notations/channels/transports.ts';
import { repliesOnChannel } from './replies/channel-replies.ts';
import { declareSchemas, type SchemaDeclarations } from './schema-declarations.ts';
import { VariableDeclarations } from './variable-declarations.ts';

export const TYPES_HEADER = '// Written by `sutra types` from the schemas of a package. Do not edit it.\n';

const PATH_BIND = /^\s*POST +(?=\/)/;
const JSON_TYPE = /^application\/(?:[^;]+\+)?json\s*(?:;|$)/i;
const UNKNOWN = 'unknown';

export function packageTypes(model: PackageModel): string {
  const { text, names } = declareSchemas(model);
  const channels = [...model.channels.values()];
  const tasks = channels
    .filter((channel) => transportKindOf(channel)?.hasWorkers === true)
    .map((channel) => {
      const key = channel.name === ANY_JOB_TYPE ? '[channel: string]' : quoted(channel.name);
      const input = typeOfFolder(names, channel.task?.contract?.inputSchemaName ?? null);
      const codes = channel.task?.errors;
      const errors = codes === undefined ? '' : `; errors: ${codes.map(quoted).join(' | ') || 'never'}`;
      return `${key}: { input: ${input}; result: ${typeAsJson(names, channel)}${errors} };`;
    });
  const messages = channels
    .filter(({ bind }) => PATH_BIND.test(bind))
    .map((channel) => `${quoted(channel.bind.replace(PATH_BIND, ''))}: ${typeAsJson(names, channel)};`);
  const inbound = channels
    .filter((channel) => channel.direction !== 'outbound' && transportKindOf(channel)?.hasWorkers === false)
    .map((channel) => `${quoted(channel.name)}: ${typeAsJson(names, channel)};`);
  const replies = replyLines(model, names);
  const processes = [...model.processes.values()];
  const declarations = new VariableDeclarations(model, (folder) => typeOfFolder(names, folder));
  const variables = processes.flatMap((each) => block(quoted(each.id), declarations.linesOf(each)));
  const starts = processes
    .filter(({ start }) => start.length > 0)
    .map((each) => `${quoted(each.id)}: ${declarations.startOf(each)};`);
  const requiredInputs = processes
    .filter(({ inputs }) => [...(inputs?.values() ?? [])].some(({ isOptional }) => !isOptional))
    .map(({ id }) => `${quoted(id)}: true;`);
  const nodes = processes.flatMap((each) => [...each.nodes.values()]);
  const members = Object.entries({
    tasks,
    messages,
    inbound,
    ...(replies.length > 0 && { replies }),
    variables,
    starts,
    ...(requiredInputs.length > 0 && { requiredInputs }),
    userTasks: userTaskLines(nodes, declarations),
    signals: signalLines(nodes),
    modules: [moduleLine(model)],
  }).flatMap(([key, lines]) => block(key, lines));
  return [TYPES_HEADER, text, 'export interface Types {', ...indented(members), '}', ''].join('\n');
}

/** Declares the reply of each path on which every reply is JSON and has a schema. */
function replyLines(model: PackageModel, names: SchemaDeclarations['names']): string[] {
  const typeOf = ({ schemaName, contentType, isVerbatim }: ReplyDefinition): string => {
    const isJson = isVerbatim !== true && JSON_TYPE.test(contentType ?? 'application/json');
    const folder = isJson ? names.get(schemaName ?? '') : undefined;
    return folder?.get(schemaFileOf(folder, null) ?? '') ?? UNKNOWN;
  };
  if (![...model.processes.values()].flatMap(repliesOf).some((reply) => typeOf(reply) !== UNKNOWN)) return [];
  return [...model.channels.values()]
    .filter(({ bind }) => PATH_BIND.test(bind))
    .flatMap(({ name, bind }) => {
      const types = new Set(repliesOnChannel(model, name)?.map(typeOf));
      if (types.size === 0 || types.has(UNKNOWN)) return [];
      return [`${quoted(bind.replace(PATH_BIND, ''))}: ${[...types].join(' | ')};`];
    });
}

/** Declares the completion type of each user task. Tasks of different processes may share an id, and then get a union. */
function userTaskLines(nodes: readonly FlowNode[], declarations: VariableDeclarations): string[] {
  const completions = new Map<string, Set<string>>();
  for (const node of nodes) {
    if (node.kind === 'userTask')
      getOrAdd(completions, node.id, () => new Set<string>()).add(declarations.completionOf(node));
  }
  return [...completions].map(([id, types]) => `${quoted(id)}: ${[...types].join(' | ')};`);
}

function signalLines(nodes: readonly FlowNode[]): string[] {
  const keys = nodes
    .flatMap((node) => ('triggers' in node ? node.triggers : []))
    .filter((trigger) => trigger.kind === 'signal')
    .map(({ name, computedName }) => (computedName === undefined ? quoted(name) : '[name: string]'));
  return [...new Set(keys)].map((key) => `${key}: ${UNKNOWN};`);
}

/** The labels stand under a key of their own, so that the types of several packages can be intersected. */
function moduleLine({ identity: { tenant, module } }: PackageModel): string {
  return `${quoted(`${tenant}/${module}`)}: { tenant: ${quoted(tenant)}; module: ${quoted(module)} };`;
}

/** The SDK sends JSON. The schema of a channel with another codec describes what that codec makes of its text. */
function typeAsJson(names: SchemaDeclarations['names'], { codec, schemaName }: ChannelDefinition): string {
  return codec === null || codec === 'json' || codec === 'yaml' ? typeOfFolder(names, schemaName) : UNKNOWN;
}

/** Returns the union of the types in a schema folder, which has one schema for each message type. */
function typeOfFolder(names: SchemaDeclarations['names'], folder: string | null): string {
  const members = folder === null ? [] : [...(names.get(folder)?.values() ?? [])];
  return members.length === 0 ? UNKNOWN : members.join(' | ');
}

function block(key: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [`${key}: Record<never, never>;`] : [`${key}: {`, ...indented(lines), '};'];
}

function indented(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`);
}

function quoted(text: string): string {
  return JSON.stringify(text);
}
