/** Describes the content of each request whose sender has chosen its key, and logs those that differ from the first. */
import { databaseNowMs } from '../../base/database-time.ts';
import { NO_KEY } from '../../base/encryption-keys.ts';
import { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { isSigned } from '../../base/http/channel-auth.ts';
import { QUERY_HEADER } from '../../base/http/channel-query.ts';
import type { Settings } from '../../config/settings.ts';
import { parseWithValues } from '../../definitions/data/values/value-codec.ts';
import { isContext, keysIn, type Value } from '../../definitions/data/values/value.ts';
import { TurnBudget } from '../../definitions/feel.ts';
import { ANY_MESSAGE } from '../../definitions/model/vendor-model.ts';
import { http, local, transportKindOf } from '../../definitions/notations/channels/transports.ts';
import { STRUCTURED_TYPE } from '../codec/cloud-events.ts';
import { codecOf, mediaType } from '../codec/codec.ts';
import { decodeMessage } from '../codec/decode.ts';
import { dedupKeyOf, headerKeyOf, withKey } from '../codec/dedup.ts';
import type { InboundMessage } from '../core/state/inbound-message.ts';
import {
  hiddenInputOf,
  joinFields,
  joinHidden,
  type HiddenFields,
  type HiddenInput,
  type InputName,
} from '../deployments/hidden-inputs.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { ChannelRoute, LiveDeployment } from '../deployments/routing.ts';
import { moduleSecretsOf } from '../deployments/secret-sources.ts';
import type { ProcessAddress } from '../deployments/start-points.ts';
import { summaryOf } from '../deployments/version-summary.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { InboundDelivery } from '../ports/transport.ts';
import { findInboxRows, type InboxKey } from '../store/instances/inbox.ts';
import type { Log } from '../telemetry/observe.ts';
import {
  bytesHashOf,
  compareContent,
  isOtherContent,
  keyContentOf,
  mayBeRepeat,
  NO_SECRETS,
  refusalOfContent,
  type DigestSecrets,
  type KeyContent,
  type KeyedValue,
} from './content-digest.ts';
import { submissionIdOf } from './delivery-checks.ts';
import { hasOwnKeys, inboxKeyOf, startsOf } from './message-targets.ts';
import { requestNoteOf } from './request-note.ts';
import type { SubmitTurn, TurnKey, TurnRequest } from './turn.ts';

export interface KeyContentsOptions {
  readonly database: StatementRunner;
  readonly deployments: Pick<DeploymentRegistry, 'live' | 'route'>;
  readonly settings: Pick<Settings, 'feel' | 'inbox' | 'instance'>;
  readonly log: Log;
}

export class KeyContents {
  readonly #options: KeyContentsOptions;
  readonly #hidden = new WeakMap<readonly LiveDeployment[], Map<string, HiddenInput>>();

  constructor(options: KeyContentsOptions) {
    this.#options = options;
  }

  /** Returns undefined unless the message's key is the one in its sender's header. */
  ofMessage(route: ChannelRoute, delivery: InboundDelivery, message: InboundMessage): KeyContent | undefined {
    if (message.dedupKey?.expression !== null) return undefined;
    const { tenant, module, channel, deploymentId } = route;
    if (!(delivery.hasSendersKey ?? takesSendersKeys(channel))) return undefined;
    const key = headerKeyOf(channel, message.headers);
    if (key === null) return undefined;
    const label = message.headers['message-type'] ?? null;
    const { payload, event } = message;
    const query = channel.query && isContext(event['query']) ? event['query'] : undefined;
    const { contentType, headers, body, furtherContent } = delivery;
    const sent = eventContentOf((name) => headers[`ce-${name}`]);
    const beside = [
      ...(furtherContent === undefined ? [] : [parseWithValues(furtherContent) as Value]),
      ...(isStructured(channel, contentType) ? eventContentOf((name) => event[name]) : sent),
      // The root of an XSD's message is its type, and no part of the payload.
      ...(channel.folder?.xsd ? [message.qualifiedTypes?.[0] ?? message.messageType] : []),
    ];
    const value = beside.length === 0 ? payload : [payload, ...beside];
    const context = [key, label, contentType, headers[QUERY_HEADER], furtherContent, ...sent];
    const reading = isPlainJson(route, delivery, message)
      ? undefined
      : { deploymentId, bytesHash: bytesHashOf(context, body) };
    const inputs = [`channel ${channel.name}`, `channel ${ANY_MESSAGE}`] as const;
    const keyed = { key, value, label, query, reading, submissionId: submissionIdOf(headers) };
    const secrets = this.secretsOf(tenant, module, inputs, payload, [...beside, query ?? null]);
    return keyContentOf(keyed, secrets);
  }

  /** Keys a message for one instance as if it had started one, because its repeat may find the instance that it has started. */
  ofAddressed(
    route: ChannelRoute,
    delivery: InboundDelivery,
    budget: TurnBudget,
  ): Pick<TurnRequest, 'dedup' | 'content'> {
    const message = decodeMessage(route.channel, delivery);
    const source = startsOf(route, message)[0]?.source ?? null;
    const key = dedupKeyOf(route.channel, source, message, budget);
    const keyed = withKey(message, key, source?.dedupKey ?? route.channel.dedupKey);
    return { dedup: inboxKeyOf(route, key), content: this.ofMessage(route, delivery, keyed) };
  }

  /**
   * Finds the instance that has taken this message under its sender's key. Other content is no match,
   * because it may be meant for another module.
   * @param checkSender throws if the sender may not learn of that instance
   * @throws EngineError SUTRA.INBOUND.CONTENT_NOT_COMPARED
   */
  async receiverOf(delivery: InboundDelivery, checkSender: () => void): Promise<string | null> {
    const { database, deployments } = this.#options;
    const route = deployments.route(delivery.tenant, delivery.module, delivery.channel);
    if (route === undefined || hasOwnKeys(route)) return null;
    const key = inboxKeyOf(route, headerKeyOf(route.channel, delivery.headers));
    const [first] = key === null ? [] : (await findInboxRows(database, [key], [])).rows;
    if (first === undefined) return null;
    checkSender();
    const { instanceId, dedupKey, contentDigest } = first;
    const content = this.ofMessage(
      route,
      delivery,
      withKey(decodeMessage(route.channel, delivery), dedupKey),
    );
    if (content === undefined) return null;
    const mismatch = compareContent(content, contentDigest);
    if (mismatch === null) return instanceId;
    if (isOtherContent(mismatch)) return null;
    throw refusalOfContent(mismatch, { instanceId });
  }

  /** Finds the instance that has taken the `dedup-key` which it would give this message, unless a person has entered it. */
  async holderOfOwnKey(delivery: InboundDelivery): Promise<string | null> {
    const { database, deployments, settings } = this.#options;
    const route = deployments.route(delivery.tenant, delivery.module, delivery.channel);
    if (route === undefined || !hasOwnKeys(route)) return null;
    let dedup: TurnKey | null;
    try {
      ({ dedup } = this.ofAddressed(route, delivery, new TurnBudget(databaseNowMs(), settings.feel)));
    } catch (error) {
      // The channel would refuse this message, so it has not taken it.
      if (error instanceof EngineError) return null;
      throw error;
    }
    const note = requestNoteOf(dedup);
    const keys = [dedup, note].filter((key) => key !== null);
    const { rows } = await findInboxRows(database, keys, []);
    return rows.some(({ channel }) => channel === note?.channel) ? null : (rows[0]?.instanceId ?? null);
  }

  ofStart(processes: readonly ProcessAddress[], keyed: KeyedValue): KeyContent {
    const all = processes.map(({ tenant, module, processId }) =>
      this.secretsOf(tenant, module, [`process ${processId}`], keyed.value),
    );
    const omitted = joinFields(all.map((each) => each.omitted));
    const covered = joinFields(all.map((each) => each.covered));
    return keyContentOf(keyed, { omitted, covered, holders: all.flatMap(({ holders }) => holders) });
  }

  ofSignal(tenant: string, keyed: KeyedValue): KeyContent {
    return keyContentOf(keyed, this.secretsOf(tenant, null, ['signal'], keyed.value));
  }

  /** Wraps `submit`, because queued and buffered messages have no sender who would get the answer. */
  logging(submit: SubmitTurn): SubmitTurn {
    return (request) => {
      const { content, dedup } = request;
      if (content === undefined || dedup === null) return submit(request);
      return submit(request).then((answer) => {
        if (answer.kind === 'refused') this.log(dedup, answer.error);
        return answer;
      });
    };
  }

  /** The key is not logged, because it may name a person. */
  log({ tenant, module, channel }: Omit<InboxKey, 'dedupKey'>, refusal: EngineError): void {
    const { log } = this.#options;
    if (isOtherContent(refusal)) log.warn('key.content-differs', { tenant, module, channel });
    else if (mayBeRepeat(refusal)) log.warn('key.content-not-compared', { tenant, module, channel });
  }

  /**
   * An unencrypted digest leaves out the secrets that the model or the retention drops before the key expires.
   * @param beside what else the digest covers
   */
  secretsOf(
    tenant: string,
    module: string | null,
    inputs: readonly InputName[],
    value: Value,
    beside: readonly Value[] = [],
  ): DigestSecrets {
    const { sensitive, transient, holders, copies, overwritten } = this.#hiddenIn(tenant, module, inputs);
    if (sensitive.length + transient.length === 0) return NO_SECRETS;
    const [writer = NO_KEY.label] = this.#options.database.cipher.keyLabels?.split(',') ?? [];
    // An encrypted digest names its secrets too, so that it is cleared if the database is decrypted.
    if (writer !== NO_KEY.label) return { ...NO_SECRETS, covered: joinFields([sensitive, transient]) };
    if (overwritten === 'all' || hasSecretUnder(overwritten, value, sensitive))
      return { ...NO_SECRETS, omitted: joinFields([sensitive, transient]) };
    // After a migration, no live version may know a field as a source, while its copy is still sensitive.
    const sent = new Set(copies.length === 0 ? [] : [...holders, ...keysIn([value, beside])]);
    const copied = copies.flatMap(([source, secret]) => (sent.has(source) ? secret : []));
    return { omitted: transient, covered: sensitive, holders: [...new Set([...holders, ...copied])] };
  }

  #hiddenIn(tenant: string, module: string | null, inputs: readonly InputName[]): HiddenInput {
    const { deployments, settings } = this.#options;
    const live = deployments.live();
    const hiddenInVersion = ({ model }: LiveDeployment): readonly HiddenInput[] => {
      const { identity, retention } = model;
      if (identity.tenant !== tenant || identity.module !== (module ?? identity.module)) return [];
      const { inputUses, secretCopies } = summaryOf(model);
      const found = inputs
        .flatMap((input) => inputUses[input] ?? [])
        .map((use) => hiddenInputOf(use, moduleSecretsOf(live, model).names(use.hasCallers), secretCopies))
        .filter(({ sensitive, transient }) => sensitive.length + transient.length > 0);
      const keptMs = Math.min(settings.instance.retentionMs ?? Infinity, ...(retention?.values() ?? []));
      return keptMs < settings.inbox.retentionMs
        ? found.map((each) => ({ ...each, overwritten: 'all' }))
        : found;
    };
    const known = getOrAdd(this.#hidden, live, () => new Map<string, HiddenInput>());
    return getOrAdd(known, [tenant, module, ...inputs].join('\0'), () =>
      joinHidden(live.flatMap(hiddenInVersion)),
    );
  }
}

function hasSecretUnder(names: readonly string[], value: Value, sensitive: HiddenFields): boolean {
  const fields = Object.entries(isContext(value) ? value : {}).filter(([name]) => names.includes(name));
  if (sensitive === 'all') return fields.length > 0;
  const keys = keysIn(Object.fromEntries(fields));
  return sensitive.some((name) => keys.has(name));
}

/** A dead letter is compared on any channel, because it may have come by SQL. A corrected body is not the sender's, so its digest is not stored. */
export function asReplay({ channel }: ChannelRoute, request: TurnRequest, isCorrected: boolean): TurnRequest {
  const { content } = request;
  if (content === undefined) return request;
  const transport = transportKindOf(channel);
  const isEventId =
    transport === http ? isSigned(channel.auth?.kind) : transport !== local && transport?.hasWorkers !== true;
  return {
    ...request,
    content: { ...content, ...(isCorrected && { isOnlyCompared: true }), ...(isEventId && { isEventId }) },
  };
}

/** Whether the sender or the model gives a message of this route a key. */
export function hasKey(route: ChannelRoute, headers: InboundDelivery['headers']): boolean {
  return hasOwnKeys(route) || 'idempotency-key' in headers;
}

/** The id of a signed webhook or of a broker's message names an event, which may come again with other details. */
function takesSendersKeys(channel: ChannelRoute['channel']): boolean {
  return transportKindOf(channel) === http && !isSigned(channel.auth?.kind);
}

/** Any other body gets its shape or its types from the channel's settings and schemas. */
function isPlainJson(
  { channel }: ChannelRoute,
  { contentType, body }: InboundDelivery,
  { check }: InboundMessage,
): boolean {
  if (check?.isUnreadable === true || channel.folder !== undefined) return false;
  return !isStructured(channel, contentType) && codecOf(channel, contentType, body) === 'json';
}

function isStructured({ eventMode }: ChannelRoute['channel'], contentType: string | null): boolean {
  return eventMode === 'structured' || mediaType(contentType) === STRUCTURED_TYPE;
}

/**
 * Lists what a CloudEvent says beside its data, under the names by which a model reads and hides it. The other attributes, such
 * as `id` and `time`, may be new with each try.
 */
function eventContentOf(attribute: (name: string) => Value | undefined): readonly Value[] {
  return ['type', 'source', 'subject'].flatMap((name) => {
    const value = attribute(name) ?? null;
    return value === null ? [] : { event: { [name]: value } };
  });
}
