/** Changes `channels.yaml` as text, so that its comments and its layout stay. */
import { isMap, isScalar, isSeq, stringify, type ParsedNode, type YAMLMap } from 'yaml';
import { EngineError } from '../../../base/engine-error.ts';
import { decodeFileText } from '../../../base/file-text.ts';
import type { NewChannel } from '../../../base/operate/editor.ts';
import { parseYaml } from '../../../base/parse-yaml.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { withLineFeeds } from '../../data/xml/decode-bytes.ts';
import { schemaNameOf } from '../../model/messaging.ts';
import type { ChannelDefinition, PackageFile } from '../../model/package-model.ts';
import { readChannels } from '../../notations/channels/read-channels.ts';
import { LIMITS } from '../../notations/yaml/reader.ts';
import { readIdentity } from '../identity.ts';
import { CHANNELS_FILE } from '../layout.ts';
import { standardPath, withStandardPaths } from '../standard-names.ts';
import { encodeLike } from './encode-like.ts';

/** Returns the changed file. @throws EngineError SUTRA.EDITOR.CHANNEL_REFUSED unless that file is valid */
export function addChannel(
  files: readonly PackageFile[],
  folderName: string,
  channel: NewChannel,
): PackageFile {
  return editChannels(files, folderName, (text, module) => withEntry(text, entryOf(channel, module))).file;
}

/** Returns the changed file. @param schema a folder under `schemas/`, or null for none @throws EngineError SUTRA.EDITOR.CHANNEL_REFUSED */
export function setChannelSchema(
  files: readonly PackageFile[],
  folderName: string,
  name: string,
  schema: string | null,
): PackageFile {
  if (schema !== null && schemaNameOf(`urn:${schema}`) === null)
    throw refusal(`${quoteText(schema)} is no valid name of a schema`);
  const before = editChannels(files, folderName, (text) => text).channels;
  const { file, channels } = editChannels(files, folderName, (text) =>
    withSchema(text, before.get(name), schema),
  );
  const isAsWanted = (each: ChannelDefinition): boolean =>
    each.schemaName === (each.name === name ? schema : before.get(each.name)?.schemaName);
  if ([...channels.values()].every(isAsWanted)) return file;
  throw refusal(
    `it shares its keys with others through a YAML anchor, so change ${file.path} in a text editor`,
  );
}

function editChannels(
  files: readonly PackageFile[],
  folderName: string,
  edit: (text: string, module: string) => string,
): { file: PackageFile; channels: ReadonlyMap<string, ChannelDefinition> } {
  const { path = CHANNELS_FILE, content = Buffer.alloc(0) } =
    files.find((file) => file.path === CHANNELS_FILE) ??
    files.find((file) => standardPath(file.path) === CHANNELS_FILE) ??
    {};
  const labels = readIdentity(withStandardPaths(files), folderName);
  const text = decodeFileText(content);
  if (labels.identity === null) throw refusal('package.yaml has an error');
  if (text === null) throw refusal(`${path} is neither UTF-8 nor UTF-16`);
  const file = { path, content: encodeLike(content, edit(withLineFeeds(text), labels.identity.module)) };
  const { findings, channels } = readChannels(file, labels.identity, undefined, labels);
  const error = findings.find(({ severity }) => severity === 'error');
  if (error !== undefined) throw refusal(error.message);
  return { file, channels };
}

function entryOf(channel: NewChannel, module: string): object {
  const { name } = channel;
  if (channel.kind === 'http-out') return { name, transport: 'http', bind: channel.url };
  if (channel.kind === 'pull') return { name, transport: 'pull' };
  return { name, transport: 'http', bind: `POST /channels/${module}/${name}`, 'ack-mode': 'on-persist' };
}

function withEntry(given: string, entry: object): string {
  const text = given === '' || given.endsWith('\n') ? given : `${given}\n`;
  const list = listIn(text);
  const lines = (indent: number): string =>
    stringify([entry], { lineWidth: 0 }).replace(/^(?=.)/gm, ' '.repeat(indent));
  const insert = (at: number, added: string): string => text.slice(0, at) + added + text.slice(at);
  if (!list) return `${text}channels:\n${lines(2)}`;
  const [start, end] = list.range;
  const nextLine = text.indexOf('\n', text.slice(0, end).trimEnd().length) + 1;
  if (!isSeq<ParsedNode>(list)) return insert(nextLine, lines(2));
  if (list.flow !== true) return insert(nextLine, `\n${lines(start - text.lastIndexOf('\n', start) - 1)}`);
  const last = list.items.at(-1);
  return last
    ? insert(last.range[1], `, ${JSON.stringify(entry)}`)
    : insert(start + 1, JSON.stringify(entry));
}

function withSchema(text: string, channel: ChannelDefinition | undefined, schema: string | null): string {
  const list = listIn(text);
  const entry = (isSeq<ParsedNode>(list) ? list.items : []).find(
    (each) => isMap(each) && each.get('name') === channel?.name,
  );
  if (channel === undefined || !isMap(entry)) throw refusal(`${CHANNELS_FILE} does not declare it`);
  // A codec that names a format stays, and the schema stands beside it.
  const key = channel.codec !== null || entry.has('schema') ? 'schema' : 'codec';
  const value = schema === null ? null : stringify(key === 'codec' ? `urn:${schema}` : schema).trim();
  return withKey(text, entry, key, value);
}

/** Sets a key of a channel, or removes it if `value` is null. A new key follows the name. */
function withKey(text: string, entry: YAMLMap.Parsed, key: string, value: string | null): string {
  const replace = (start: number, end: number, added = ''): string =>
    text.slice(0, start) + added + text.slice(end);
  const lineStart = (offset: number): number => text.lastIndexOf('\n', offset) + 1;
  const lineEnd = (offset: number): number => `${text}\n`.indexOf('\n', offset);
  const old = pairOf(entry, key);
  const pair = old ?? pairOf(entry, 'name');
  if (!pair?.value) return text;
  const [start] = pair.key.range;
  const [valueStart, end] = pair.value.range;
  if (old === undefined) {
    if (value === null) return text;
    if (entry.flow === true) return replace(end, end, `, ${key}: ${value}`);
    return replace(lineEnd(end), lineEnd(end), `\n${' '.repeat(start - lineStart(start))}${key}: ${value}`);
  }
  if (value !== null) return replace(valueStart, end, value);
  const index = entry.items.indexOf(old);
  if (index === 0) return replace(start, entry.items[1]?.key.range[0] ?? end);
  if (entry.flow === true) return replace(entry.items[index - 1]?.value?.range[1] ?? start, end);
  return replace(lineStart(start) - 1, lineEnd(end));
}

function listIn(text: string): ParsedNode | null | undefined {
  const { root, problems } = parseYaml(text, LIMITS);
  if (problems.length > 0) throw refusal(`${CHANNELS_FILE} has an error`);
  return isMap(root) ? pairOf(root, 'channels')?.value : null;
}

function pairOf(map: YAMLMap.Parsed, name: string): YAMLMap.Parsed['items'][number] | undefined {
  return map.items.find(({ key }) => isScalar(key) && key.value === name);
}

function refusal(reason: string): EngineError {
  return new EngineError('SUTRA.EDITOR.CHANNEL_REFUSED', `The channel was not saved: ${reason}`);
}
