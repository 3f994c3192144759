/**
 * Reads `channels.yaml` into validated channel definitions.
 *
 * H1 Every error in the file is reported, with its line and column. One does not hide the others.
 * H2 A channel with a valid name and transport is in the result even if other keys are wrong, so that models that name it are not
 *    reported too. A result with errors is never deployed.
 * H3 No message quotes a URL or a value under `auth`.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { ChannelExpression } from '../../model/expression-use.ts';
import type {
  ChannelDefinition,
  PackageFile,
  PackageIdentity,
  ServiceSeed,
  TaskPolicy,
} from '../../model/package-model.ts';
import { unsupportedIn } from '../original-words.ts';
import { fillForm, form, formSchema, optional, required } from '../yaml/forms.ts';
import { listOf, mapOf, named, supported, type Kind } from '../yaml/kinds.ts';
import { YamlFile, type YamlFormat } from '../yaml/reader.ts';
import { anything } from '../yaml/scalars.ts';
import { YamlMapping, type YamlValue } from '../yaml/value.ts';
import { listensAt } from './bind.ts';
import { channelFields, HTTP_HINTS, type ChannelEntry } from './channel-keys.ts';
import { INVALID, NOT_APPLICABLE, type ChannelContext, type TaskCeilings } from './kinds.ts';
import { readChannel } from './read-channel.ts';
import { refuseUnusedServices, service } from './read-services.ts';
import { TaskDefaults } from './task-defaults.ts';
import { task } from './task-policy.ts';
import { transportKindOf } from './transports.ts';
import { replaceVariables, type PackageRules } from './variables.ts';

export type { TaskCeilings };

export interface ChannelsReading {
  readonly channels: ReadonlyMap<string, ChannelDefinition>;
  readonly services?: readonly ServiceSeed[];
  readonly defaults?: TaskDefaults | undefined;
  readonly findings: readonly Finding[];
  /** False if a declared channel could not be read. Models then cannot be checked against the channels. */
  readonly isComplete: boolean;
  /** Lists the expressions of all channels with their places. */
  readonly expressions: readonly ChannelExpression[];
}

const format: YamlFormat = {
  fileKind: 'channels',
  yamlInvalid: 'SUTRA.CHANNELS.YAML_INVALID',
  keyUnknown: 'SUTRA.CHANNELS.KEY_UNKNOWN',
  keyMissing: 'SUTRA.CHANNELS.KEY_MISSING',
  valueInvalid: INVALID,
  keyMisplaced: NOT_APPLICABLE,
};

export const MAX_CHANNELS = 1_000;

interface FileContext extends ChannelContext {
  readonly identity: PackageIdentity;
  readonly rules: PackageRules;
  /** The channels that have been read so far, and their expressions. */
  readonly channels: Map<string, ChannelDefinition>;
  readonly allExpressions: ChannelExpression[];
  readonly services: YamlValue | null;
  /** This is set once valid defaults have been read. */
  defaults?: TaskDefaults;
}

const defaultTask: Kind<TaskPolicy, FileContext> = {
  ...task,
  read: (value, context) => {
    const { errorCount } = value.file;
    const policy = task.read(value, context);
    const options = value.file.errorCount === errorCount ? value.mapping() : null;
    if (options !== null) context.defaults = new TaskDefaults(options, context.services);
    return policy;
  },
};

const channel: Kind<ChannelDefinition, FileContext> = named('channel', {
  what: 'a mapping of keys',
  schema: formSchema({ fields: channelFields, rules: {} }),
  read: addChannel,
});

const channelList = listOf(channel, (number) => `channel ${number}`, {
  maxItems: MAX_CHANNELS,
  tooMany: (count) => `there are ${count} channels; the limit is ${MAX_CHANNELS}`,
});

const defaultsForm = form({
  defaults: optional(
    form({
      task: optional(defaultTask, 'The task options of every pull channel that does not set them itself.'),
    }),
    'The options that all channels of the package share.',
  ),
});

const mainForm = form({
  channels: required(channelList, 'The endpoints that send and receive messages.'),
  services: optional(
    mapOf(named('service', service)),
    'The limits and defaults that channels share, by service.',
  ),
});

export const channelsForm = form({ ...mainForm.fields, ...defaultsForm.fields });

/** Reads `channels.yaml`. Without `ceilings`, task policies are not checked against the operator's limits. */
export function readChannels(
  file: PackageFile,
  identity: PackageIdentity,
  ceilings: TaskCeilings | null = null,
  rules: PackageRules = {},
): ChannelsReading {
  const yaml = new YamlFile(file, format);
  const { findings } = yaml;
  const channels = new Map<string, ChannelDefinition>();
  const expressions: ChannelExpression[] = [];
  const root = YamlMapping.rootOf(yaml, 'channels.yaml');
  if (root === null) return { channels, findings, isComplete: false, expressions };
  const context: FileContext = {
    identity,
    rules,
    ceilings,
    channels,
    expressions: [],
    allExpressions: expressions,
    services: root.get('services'),
  };
  // The defaults are read first, because the channels need them.
  fillForm(
    root,
    defaultsForm,
    context,
    root.entries.map(({ key }) => key.text),
  );
  const { values } = fillForm(root, mainForm, context, ['defaults']);
  const declared = root.get('channels')?.items(() => 'a channel');
  const isComplete = values.channels !== null && values.channels.length === declared?.length;
  const services = [...(values.services?.values() ?? [])];
  if (isComplete) refuseUnusedServices(yaml, services, [...channels.values()]);
  return { channels, services, defaults: context.defaults, findings, isComplete, expressions };
}

const builtInTransport = supported(
  anything,
  unsupportedIn('transport'),
  'SUTRA.CHANNELS.TRANSPORT_NOT_BUILT_IN',
);

/** Reads one channel, and adds it to the context unless its name is taken. */
function addChannel(value: YamlValue, context: FileContext): ChannelDefinition | null {
  const { identity, rules, ceilings, channels, defaults } = context;
  const { findings } = value.file;
  const before = findings.length;
  const mapping = value.mapping();
  if (mapping === null) return value.mustBe(channel.what);
  const { names: variables, hasStandIn } = replaceVariables(mapping, rules);
  // The keys of a transport that only the original format has would all be taken for misspellings.
  const transport = mapping.get('transport');
  if (transport !== null && builtInTransport.read(transport, null) === null) return null;
  const isOriginalFormat = rules.isOriginalFormat === true;
  const unsupported = isOriginalFormat ? unsupportedIn('channel') : undefined;
  const name = mapping.get('name')?.written?.text ?? '';
  const own: ChannelContext = {
    ceilings,
    expressions: [],
    withDefaults: (options) => defaults?.addTo(options, name) ?? options,
  };
  const kind = transportKindOf({ transport: transport?.written?.text ?? '' });
  const hints = kind?.bindForm === 'address' ? HTTP_HINTS : {};
  const entry = fillForm(mapping, { fields: channelFields, rules: { unsupported, hints } }, own);
  const written = readChannel(entry, identity, isOriginalFormat);
  if (written === null) return null;
  const hasOnlyDefaults = defaults !== undefined && kind?.hasWorkers === true && written.task === null;
  const read = hasOnlyDefaults ? { ...written, task: defaults.policyOf(name, own) } : written;
  if (channels.has(read.name)) {
    const message = `the channel name ${quoteText(read.name)} is used twice`;
    entry.errorAt('name', 'SUTRA.CHANNELS.NAME_DUPLICATE', message);
    return read;
  }
  if (!hasStandIn) refuseSharedBind(entry, read, channels);
  const problem = findings.slice(before).find(({ severity }) => severity === 'error');
  const unresolved = problem && { unresolved: problem.message.replace(/\.$/, '') };
  channels.set(read.name, variables.length === 0 ? read : { ...read, variables, ...unresolved });
  context.allExpressions.push(...own.expressions.map((each) => ({ channel: read.name, ...each })));
  return read;
}

function refuseSharedBind(
  entry: ChannelEntry,
  added: ChannelDefinition,
  channels: FileContext['channels'],
): void {
  if (added.direction === 'outbound') return;
  for (const other of channels.values()) {
    if (other.direction === 'outbound' || listensAt(other) !== listensAt(added) || other.bind === '')
      continue;
    const message = `the channels ${quoteText(other.name)} and ${quoteText(added.name)} are both bound to ${quoteText(listensAt(other))}`;
    entry.errorAt('bind', 'SUTRA.CHANNELS.BIND_DUPLICATE', message);
  }
}
