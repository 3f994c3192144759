/** The text of the file that `sutra types` writes. Its `Types` has the shape of `PackageTypes` in the SDK. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { PayloadTypes } from '../../definitions/checks/expressions/payload-types.ts';
import { variablesOf } from '../../definitions/checks/expressions/process-variables.ts';
import {
  isActivity,
  messageTriggersOf,
  type FlowNode,
  type ProcessDefinition,
} from '../../definitions/model/model.ts';
import type { ChannelDefinition, PackageModel } from '../../definitions/model/package-model.ts';
import { ANY_JOB_TYPE } from '../../definitions/model/vendor-model.ts';
import { transportKindOf } from '../../definitions/notations/channels/transports.ts';
import { declareSchemas, type SchemaDeclarations } from './schema-declarations.ts';

export const TYPES_HEADER = '// Written by `sutra types` from the schemas of a package. Do not edit it.\n';

const PATH_BIND = /^\s*POST +(?=\/)/;
const UNKNOWN = 'unknown';

/** A variable, and the channel whose schema its value has passed. Null: it may get any value. */
type Write = readonly [variable: string, channel: string | null];

export function packageTypes(model: PackageModel): string {
  const { text, names } = declareSchemas(model.schemas);
  const channels = [...model.channels.values()];
  const tasks = channels
    .filter((channel) => transportKindOf(channel)?.hasWorkers === true)
    .map((channel) => {
      const key = channel.name === ANY_JOB_TYPE ? '[channel: string]' : quoted(channel.name);
      const input = typeOfFolder(names, channel.task?.contract?.inputSchemaName ?? null);
      return `${key}: { input: ${input}; result: ${typeAsJson(names, channel)} };`;
    });
  const messages = channels
    .filter(({ bind }) => PATH_BIND.test(bind))
    .map((channel) => `${quoted(channel.bind.replace(PATH_BIND, ''))}: ${typeAsJson(names, channel)};`);
  const inbound = channels
    .filter((channel) => channel.direction !== 'outbound' && transportKindOf(channel)?.hasWorkers === false)
    .map((channel) => `${quoted(channel.name)}: ${typeAsJson(names, channel)};`);
  const processes = [...model.processes.values()];
  const variables = processes.flatMap((each) => block(quoted(each.id), variableLines(each, model, names)));
  const starts = processes
    .filter(({ start }) => start.length > 0)
    .map(({ id }) => `${quoted(id)}: Types["variables"][${quoted(id)}];`);
  const members = Object.entries({ tasks, messages, inbound, variables, starts }).flatMap(([key, lines]) =>
    block(key, lines),
  );
  return [TYPES_HEADER, text, 'export interface Types {', ...indented(members), '}', ''].join('\n');
}

/** Every variable is optional, because an instance may not have come to the step that writes it. */
function variableLines(
  process: ProcessDefinition,
  model: PackageModel,
  names: SchemaDeclarations['names'],
): string[] {
  const { types, isComplete } = variablesOf(process, new PayloadTypes(model.channels, model.schemas));
  const written = new Map<string, Set<string>>();
  for (const [variable, channel] of [...process.nodes.values()].flatMap(writesOf)) {
    const schemaName = channel === null ? null : (model.channels.get(channel)?.schemaName ?? null);
    getOrAdd(written, variable, () => new Set<string>()).add(typeOfFolder(names, schemaName));
  }
  const lines = [...types.keys()].map((variable) => {
    const members = written.get(variable) ?? new Set([UNKNOWN]);
    return `${quoted(variable)}?: ${members.has(UNKNOWN) ? UNKNOWN : [...members].join(' | ')};`;
  });
  return isComplete ? lines : [...lines, '[name: string]: unknown;'];
}

function writesOf(node: FlowNode): readonly Write[] {
  const mappings = [
    ...(isActivity(node) ? [...node.data.inputs, ...node.data.outputs] : []),
    ...(('outputs' in node ? node.outputs : undefined) ?? []),
  ];
  const loop = isActivity(node) && node.loop?.kind === 'multiInstance' ? node.loop : null;
  const computed = [
    ...mappings.map(({ to }) => (to.kind === 'variable' ? to.path[0] : null)),
    ...(node.kind === 'callActivity' ? (node.results ?? []).map(({ variable }) => variable) : []),
    ...('triggers' in node
      ? node.triggers.map((each) => (each.kind === 'signal' ? each.variable : null))
      : []),
    loop?.outputCollection,
  ];
  const writes: Write[] = [
    ...computed.flatMap((variable): Write[] => (typeof variable === 'string' ? [[variable, null]] : [])),
    ...messageTriggersOf(node).map(({ source }): Write => [source.variable, source.channel]),
  ];
  if (!('outputVariable' in node) || node.outputVariable === null) return writes;
  const isCall = node.kind !== 'scriptTask' && node.implementation.kind === 'channel';
  const answeredOn = isCall ? (node.responseSource ?? node.implementation).channel : null;
  return [...writes, [node.outputVariable, answeredOn]];
}

/** The SDK sends JSON. The schema of a channel with another codec describes what that codec makes of its text. */
function typeAsJson(names: SchemaDeclarations['names'], { codec, schemaName }: ChannelDefinition): string {
  return codec === null || codec === 'json' || codec === 'yaml' ? typeOfFolder(names, schemaName) : UNKNOWN;
}

/** A folder has a schema for each message type. */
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
