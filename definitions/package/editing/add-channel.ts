/** Adds a channel to `channels.yaml` by inserting text, so that its comments and its layout stay. */
import { isMap, isScalar, isSeq, stringify, type ParsedNode } from 'yaml';
import { EngineError } from '../../../base/engine-error.ts';
import { decodeFileText } from '../../../base/file-text.ts';
import type { NewChannel } from '../../../base/operate/editor.ts';
import { parseYaml } from '../../../base/parse-yaml.ts';
import { withLineFeeds } from '../../data/xml/decode-bytes.ts';
import { CURRENT_EDITION } from '../../edition.ts';
import type { PackageFile } from '../../model/package-model.ts';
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
  const { path = CHANNELS_FILE, content = Buffer.alloc(0) } =
    files.find((file) => file.path === CHANNELS_FILE) ??
    files.find((file) => standardPath(file.path) === CHANNELS_FILE) ??
    {};
  const labels = readIdentity(withStandardPaths(files), folderName);
  const text = decodeFileText(content);
  if (labels.identity === null) throw refusal('package.yaml has an error');
  if (text === null) throw refusal(`${path} is neither UTF-8 nor UTF-16`);
  const entry = entryOf(channel, labels.identity.module);
  const file = { path, content: encodeLike(content, withEntry(withLineFeeds(text), entry)) };
  const { findings } = readChannels(
    file,
    labels.identity,
    undefined,
    labels.namedEdition ?? CURRENT_EDITION,
    labels,
  );
  const error = findings.find(({ severity }) => severity === 'error');
  if (error !== undefined) throw refusal(error.message);
  return file;
}

function entryOf(channel: NewChannel, module: string): object {
  const { name } = channel;
  if (channel.kind === 'http-out') return { name, transport: 'http', bind: channel.url };
  if (channel.kind === 'pull') return { name, transport: 'pull' };
  return { name, transport: 'http', bind: `POST /channels/${module}/${name}`, 'ack-mode': 'on-persist' };
}

function withEntry(given: string, entry: object): string {
  const text = given === '' || given.endsWith('\n') ? given : `${given}\n`;
  const { root, problems } = parseYaml(text, LIMITS);
  if (problems.length > 0) throw refusal(`${CHANNELS_FILE} has an error`);
  const list = isMap(root)
    ? root.items.find(({ key }) => isScalar(key) && key.value === 'channels')?.value
    : null;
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

function refusal(reason: string): EngineError {
  return new EngineError('SUTRA.EDITOR.CHANNEL_REFUSED', `The channel was not added: ${reason}`);
}
