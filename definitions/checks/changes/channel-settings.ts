/** Describes the changed settings of a channel. It names settings and not their values, because an address may contain a secret. */
import {
  referencesOf,
  TIMESTAMP_TOLERANCE_SECONDS,
  type ChannelAuth,
} from '../../../base/http/channel-auth.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { defaultKeyLifetimeMs } from '../../model/connector.ts';
import type { ChannelDefinition } from '../../model/package-model.ts';
import { normalForm } from '../../model/variables/normal-form.ts';
import { effectOf } from '../../notations/channels/channel-effect.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';
import type { Mismatch } from './compare-schemas.ts';
import { differences } from './conflict.ts';
import { changedSettings } from './normal-forms.ts';

type Settings<Value = unknown> = Readonly<Record<string, (channel: ChannelDefinition) => Value>>;

const SERVER: Settings = {
  transport: ({ transport }) => transport,
  // Lint has one stand-in for all environment variables without a default.
  bind: ({ bind, variables }) => (bind.includes('unset.invalid') ? [bind, variables] : bind),
  exchange: ({ broker }) => broker?.exchange,
};

const SOURCE: Settings = {
  ...SERVER,
  'queue, subject or topic': ({ broker }) => broker?.source,
  'routing-key': ({ broker }) => broker?.routingKey,
};

const REQUEST: Settings = {
  ...SERVER,
  'queue, routing-key, subject or topic': ({ broker }) => broker?.target,
  'request.method': ({ connector }) => connector?.method ?? 'POST',
  'request.path': ({ connector }) => connector?.path ?? [],
  'request.url': ({ connector }) => connector?.url,
  'request.query': ({ connector }) => connector?.query ?? [],
  'request.headers': ({ connector }) => connector?.headers ?? [],
  'request.body': ({ connector }) => connector?.body,
  'request.content-type': ({ connector }) => connector?.contentType,
  auth: ({ auth }) => auth,
  tls: ({ tls, broker }) => tls ?? broker?.tls ?? {},
  charset: ({ charset }) => charset,
  cloudevents: ({ cloudEvent }) => cloudEvent,
  'idempotency-key-header': ({ keyHeader }) => keyHeader,
};

const DECODING: Settings = {
  // Without a codec the content type decides, so even `json` reads some messages in another way.
  codec: ({ codec, schemaName }) => codec ?? schemaName !== null,
  csv: ({ csv, broker }) => [csv, broker?.rows],
  charset: ({ charset }) => charset,
  'cloudevents-mode': ({ eventMode }) => eventMode,
  'header-files': ({ broker }) => broker?.hasHeaderFiles ?? false,
};

/** A lower value refuses or drops messages that the channel took. */
const LIMITS: Settings<number> = {
  'payload-cap-bytes': ({ payloadCapBytes }) => payloadCapBytes ?? Infinity,
  'max-concurrent-instances': ({ maxConcurrentInstances, broker }) =>
    (broker === undefined ? maxConcurrentInstances : null) ?? Infinity,
  buffer: ({ bufferMs }) => bufferMs ?? 0,
  'auth.tolerance': ({ auth }) => auth?.toleranceMs ?? TIMESTAMP_TOLERANCE_SECONDS * 1000,
};

function changed(settings: Settings, old: ChannelDefinition, next: ChannelDefinition): readonly string[] {
  return changedSettings(settings, old, next).map((name) => `its ${name} has changed`);
}

export function requestChanges(old: ChannelDefinition, next: ChannelDefinition): readonly Mismatch[] {
  return differences(changed(REQUEST, old, next));
}

export function repeatChanges(
  old: ChannelDefinition,
  next: ChannelDefinition,
  isCall: boolean,
): readonly Mismatch[] {
  const lifetimeMs = old.keyLifetimeMs ?? defaultKeyLifetimeMs(isCall) ?? Infinity;
  return differences([
    old.effect !== 'once' && next.effect === 'once' && '"effect: once" applies only to the new version',
    old.effect !== 'once' &&
      effectOf(old) === 'guarded' &&
      (next.keyLifetimeMs ?? Infinity) < lifetimeMs &&
      'the shorter key-lifetime applies only to the new version',
  ]);
}

export function addressChanges(old: ChannelDefinition, next: ChannelDefinition): readonly Mismatch[] {
  if (transportKindOf(old)?.isRemote === false) return [];
  const arePlainPaths = [old, next].every(
    ({ bind, variables }) => bind.startsWith('POST ') && variables === undefined,
  );
  if (!arePlainPaths) return differences(changed(SOURCE, old, next));
  return differences([
    old.bind !== next.bind &&
      `its path was ${JSON.stringify(old.bind)}, and is now ${JSON.stringify(next.bind)}`,
  ]);
}

export function intakeChanges(old: ChannelDefinition, next: ChannelDefinition): readonly Mismatch[] {
  const formats = next.folder?.formats ?? [next.codec ?? 'json'];
  return differences([
    // On a broker, `auth` is the engine's own login.
    next.broker === undefined && authChange(old.auth, next.auth),
    old.handshake !== undefined &&
      normalHandshake(old) !== normalHandshake(next) &&
      `its handshake ${next.handshake === undefined ? 'is gone' : 'has changed'}`,
    ...(old.query ?? []).map(
      (name) => next.query?.includes(name) !== true && `its query no longer has ${quoteText(name)}`,
    ),
    ...changed(DECODING, old, next),
    ...(old.folder?.formats ?? []).map(
      (format) => !formats.includes(format) && `it no longer takes ${format}`,
    ),
    ...Object.entries(LIMITS).map(
      ([name, read]) => read(next) < read(old) && `its ${name} is ${read(next) === 0 ? 'gone' : 'lower'}`,
    ),
  ]);
}

function normalHandshake({ handshake }: ChannelDefinition): string {
  return JSON.stringify(handshake ?? null);
}

function authChange(old: ChannelAuth | null, next: ChannelAuth | null): string | false {
  if (old === null) return next !== null && 'it now has an auth';
  if (next === null) {
    if (old.kind === 'body-secret') return 'its auth is gone, which kept the secret out of each message';
    if (old.kind === 'hmac') return 'its auth is gone, which answered each webhook with 200 and in time';
    return (
      !['bearer', 'basic', 'api-key'].includes(old.kind) &&
      'its auth is gone, which gave each webhook its type and its dedup key'
    );
  }
  if (old.kind !== next.kind) return `its auth was ${old.kind}, and is now ${next.kind}`;
  const [name, newName] = [old, next].map((auth) =>
    auth.kind === 'basic' ? auth.name : auth.name?.toLowerCase(),
  );
  if (name !== newName) return 'its auth has another name';
  if (old.signature?.prefix !== next.signature?.prefix) return 'its auth has another prefix';
  if (old.signature?.encoding !== next.signature?.encoding) return 'its auth has another encoding';
  if (old.field !== next.field) return 'its auth has another field';
  const isKept =
    old.fallback === next.fallback && referencesOf(old).every((each) => referencesOf(next).includes(each));
  return !isKept && 'its auth refers to another secret';
}

export function concurrencyChanges(old: ChannelDefinition, next: ChannelDefinition): readonly Mismatch[] {
  const [key, newKey] = [old, next].map(({ task }) => task?.keyLimit && task.fairnessKey);
  if (key === undefined) return [];
  return differences([
    normalForm(key) !== normalForm(newKey) &&
      `its concurrency-key was ${quoteText(key.text)}, and is now ${newKey === undefined ? 'gone' : quoteText(newKey.text)}`,
    old.task?.service !== next.task?.service &&
      'its service has changed, to which the values of its concurrency-key belong',
  ]);
}
