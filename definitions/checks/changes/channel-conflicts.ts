/**
 * Compares the channels of two versions of a package. An instance keeps its version, but workers and senders serve all versions:
 *
 * - A task has the input of its own version, and goes to a worker that expects the new one.
 * - That worker's answer is validated by the task's version, and read by it.
 * - A message is validated by the new version, and read by the version that waits for it.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isObject } from '../../../base/plain-data.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Steps } from '../../../base/steps.ts';
import { comparableText } from '../../data/formats/exact-keywords.ts';
import { schemaFileOf, type ChannelDefinition, type PackageModel } from '../../model/package-model.ts';
import type { Origin } from '../../model/variables/reads-and-writes.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';
import { concurrencyChanges, repeatChanges, requestChanges } from './channel-settings.ts';
import { ChannelSteps, type Request, type Wait } from './channel-steps.ts';
import { isAccepted, mismatch, SchemaComparison, type Mismatch } from './compare-schemas.ts';
import type { Conflict, ConflictKind } from './conflict.ts';
import { formOfXml } from './normal-forms.ts';
import { ReceivedValue } from './received-values.ts';
import { documentOf, type Part } from './schema-shapes.ts';

/** A channel as one version has it. */
interface Side {
  readonly model: PackageModel;
  readonly channel: ChannelDefinition;
  readonly steps: ChannelSteps;
}

/** A job may have any input that its schema allows. */
const JOB: Request = { processId: null, isAnswered: true, fieldNames: null, schema: () => ({}) };

export function* conflictsOfChannels(before: PackageModel, after: PackageModel): Steps<readonly Conflict[]> {
  const [steps, newSteps] = [new ChannelSteps(before), new ChannelSteps(after)];
  const conflicts: Conflict[] = [];
  for (const [name, channel] of before.channels) {
    yield;
    const isRemote = transportKindOf(channel)?.isRemote === true;
    const sent = isRemote ? [] : steps.requestsOn(name);
    const requests = hasWorkers(channel) ? [...sent, JOB] : sent;
    const waits = steps.waitsOn(name);
    const next = after.channels.get(name);
    // A function keeps its worker without the channel that held its defaults.
    if (next === undefined && name.startsWith('registered:') && channel.task?.hasOnlyDefaults === true)
      continue;
    const add = (
      kind: ConflictKind,
      { processId, nodeId }: Request | Wait,
      mismatches: readonly Mismatch[],
    ): void => {
      if (mismatches.length > 0 || kind === 'channel-gone')
        conflicts.push({ kind, name, mismatches, processId, nodeId, place: next?.place ?? {} });
    };
    // A version delivers to other systems by its own settings, which a deployment does not change.
    if (isRemote && next !== undefined && channel.direction !== 'inbound')
      for (const request of steps.requestsOn(name)) {
        add('connector', request, requestChanges(channel, next));
        add('repeat', request, repeatChanges(channel, next, request.isAnswered));
      }
    const stopsReceiving =
      waits.length > 0 && channel.direction !== 'outbound' && next?.direction === 'outbound';
    if (next === undefined || stopsReceiving || hasWorkers(next) !== hasWorkers(channel)) {
      for (const step of [...requests, ...waits]) add('channel-gone', step, []);
      continue;
    }
    const change = new ChannelChange(
      { model: before, channel, steps },
      { model: after, channel: next, steps: newSteps },
    );
    const ofAnswers = hasWorkers(channel) ? change.ofAnswers() : [];
    for (const request of requests) {
      yield;
      add('request', request, change.ofRequest(request));
      add('effect', request, change.ofEffect());
      add('concurrency', request, concurrencyChanges(channel, next));
      if (request.isAnswered)
        add('answer', request, request === JOB ? ofAnswers.filter((each) => !isAccepted(each)) : ofAnswers);
    }
    for (const wait of waits) {
      yield;
      const misread = change.ofNewMessages(wait);
      add('message', wait, misread);
      // A moved field is lost in new messages, which does not say that the old ones are refused.
      if (misread.every(({ kind }) => kind === 'moved'))
        add('refused-message', wait, change.ofOldMessages(wait));
    }
  }
  return conflicts;
}

class ChannelChange {
  readonly #before: Side;
  readonly #after: Side;
  readonly #comparison = new SchemaComparison();
  #received: ReceivedValue | undefined;

  constructor(before: Side, after: Side) {
    this.#before = before;
    this.#after = after;
  }

  ofRequest(request: Request): readonly Mismatch[] {
    const [old, wanted] = [inputOf(this.#before), inputOf(this.#after)];
    if (wanted === null) return this.#renamedWithoutSchema(request);
    if (isSame(old, wanted)) return [];
    const declared = old === null ? [] : [old];
    // A step may send fields that no schema names. Only a field that the old schema had can have been renamed.
    const renamed = this.#comparison.compare(declared, wanted).filter(hasOtherName);
    const isRenamed = (found: Mismatch): boolean =>
      old === null
        ? found.kind === 'renamed'
        : hasOtherName(found) && renamed.some(({ path }) => path.join() === found.path.join());
    return this.#comparison
      .compare([...declared, documentOf(request.schema())], wanted)
      .filter((each) => !isAccepted(each) || isRenamed(each));
  }

  /** Without a schema, only the new version's own steps show what the new worker expects. */
  #renamedWithoutSchema({ fieldNames }: Request): readonly Mismatch[] {
    const sent = this.#after.steps.requestsOn(this.#after.channel.name).map((each) => each.fieldNames);
    const lost = fieldNames?.find((name) => sent.every((names) => names?.includes(name) === false));
    const gained = sent[0]?.find(
      (name) => !fieldNames?.includes(name) && sent.every((names) => names?.includes(name)),
    );
    if (lost === undefined || gained === undefined) return [];
    return [
      mismatch(
        'unknown',
        `has no schema, and has ${quoteText(lost)} where the new steps send ${quoteText(gained)}`,
      ),
    ];
  }

  ofEffect(): readonly Mismatch[] {
    const [old, next] = [this.#before, this.#after].map(
      ({ channel }) => channel.task?.contract?.terms.effect,
    );
    if (next !== 'once' || old === 'once') return [];
    return old === 'idempotent'
      ? [mismatch('invalid', 'was "idempotent", and is now "once"')]
      : [mismatch('invalid', 'is now "once"')];
  }

  ofAnswers(): readonly Mismatch[] {
    const known = this.#before.channel.task?.errors;
    const newErrors = (this.#after.channel.task?.errors ?? []).filter(
      (code) => known?.includes(code) === false,
    );
    return [
      ...this.#ofReceived(null).filter((each) =>
        each.kind === 'moved'
          ? this.#value().isUsed(each.path)
          : !isAccepted(each) || this.#value().isRead(each.path),
      ),
      ...newErrors.map((code) => mismatch('invalid', `may be the new error ${quoteText(code)}`)),
    ];
  }

  /** The old schema does not see such a message, so a difference matters only where a step uses the field. */
  ofNewMessages({ messageType }: Wait): readonly Mismatch[] {
    return this.#ofReceived(messageType).filter((each) => {
      if (each.kind === 'extra') return false;
      return isAccepted(each) ? this.#value().isRead(each.path) : this.#value().isUsed(each.path);
    });
  }

  ofOldMessages({ messageType }: Wait): readonly Mismatch[] {
    return this.#changedSchemas(messageType).flatMap(([old, next]) =>
      refusalsOf(this.#comparison, old, next),
    );
  }

  #ofReceived(messageType: string | null): readonly Mismatch[] {
    if (xsdTextOf(this.#before.channel) !== xsdTextOf(this.#after.channel))
      return [mismatch('unknown', 'has an XSD that has changed')];
    return this.#changedSchemas(messageType).flatMap(([old, next]) => {
      if (next === null) return [mismatch('unknown', 'no longer has a schema')];
      const expected = old === null || old.schema === false ? documentOf(this.#value().schemaOfReads()) : old;
      return this.#comparison.compare([next], expected);
    });
  }

  /** Pairs the old and the new schema of a message type, or of each type if it is null. */
  #changedSchemas(messageType: string | null): readonly (readonly [Part | null, Part | null])[] {
    const files = [this.#before, this.#after].flatMap(({ model, channel }) => [
      ...(model.schemas.get(channel.schemaName ?? '')?.keys() ?? []),
    ]);
    const ofType = ({ model, channel }: Side, type: string): Part | null =>
      schemaIn(model, channel.schemaName, type);
    return [...new Set(messageType === null ? files : [messageType])]
      .map((type) => [ofType(this.#before, type), ofType(this.#after, type)] as const)
      .filter(([old, next]) => !isSame(old, next));
  }

  #value(): ReceivedValue {
    const { model, channel } = this.#before;
    return (this.#received ??= new ReceivedValue(model, (origin) => channelOf(origin) === channel.name));
  }
}

/** Lists the ways in which the new schema may refuse a value that the old one took. Null stands for no schema. */
export function refusalsOf(
  comparison: SchemaComparison,
  old: Part | null,
  next: Part | null,
  { withRenamed = false } = {},
): readonly Mismatch[] {
  if (next === null || isSame(old, next)) return [];
  if (next.schema === false) return [mismatch('invalid', 'has a type without a schema')];
  return comparison
    .compare(old === null ? [] : [old], next)
    .filter((each) => !isAccepted(each) || (withRenamed && each.kind === 'renamed'));
}

/** Tells whether a value of the schema may lack the field at a path. */
export function mayLack(comparison: SchemaComparison, schema: Part | null, path: readonly string[]): boolean {
  const having = path.reduceRight<object>(
    (inner, name) => ({ required: [name], properties: { [name]: inner } }),
    {},
  );
  return refusalsOf(comparison, schema, documentOf(having)).length > 0;
}

function hasOtherName({ kind }: Mismatch): boolean {
  return kind === 'renamed' || kind === 'replaced';
}

export function hasWorkers(channel: ChannelDefinition): boolean {
  return transportKindOf(channel)?.hasWorkers === true;
}

function channelOf(origin: Origin): string | null {
  if (origin.kind === 'message') return origin.source.channel;
  if (origin.kind !== 'answer') return null;
  const { responseSource, implementation } = origin.task;
  return responseSource?.channel ?? (implementation.kind === 'channel' ? implementation.channel : null);
}

/** The schema of a local channel describes the request. */
export function inputOf({ model, channel }: Omit<Side, 'steps'>): Part | null {
  const name = hasWorkers(channel) ? (channel.task?.contract?.inputSchemaName ?? null) : channel.schemaName;
  return schemaIn(model, name, null);
}

/** Returns null without a JSON Schema. A folder that has no file for the type refuses every message. */
export function schemaIn(
  { schemas }: Pick<PackageModel, 'schemas'>,
  folderName: string | null,
  messageType: string | null,
): Part | null {
  const folder = schemas.get(folderName ?? '');
  if (folder === undefined || folder.size === 0) return null;
  return documentOf(folder.get(schemaFileOf(folder, messageType) ?? '') ?? false);
}

/** Each pair of schemas is compared once, because every step on the channel asks. */
const sameSchemas = new WeakMap<object, WeakMap<object, boolean>>();

/** This has no bound on its work, so that a schema of any size gives no finding while it stays as it is. */
export function isSame(one: Part | null, other: Part | null): boolean {
  const [left, right] = [one?.schema, other?.schema];
  if (left === right || !isObject(left) || !isObject(right)) return left === right;
  const known = getOrAdd(sameSchemas, left, () => new WeakMap<object, boolean>());
  return getOrAdd(known, right, () => comparableText(left) === comparableText(right));
}

export function xsdTextOf(channel: ChannelDefinition): string {
  const files = channel.folder?.xsd?.source.files ?? [];
  return files
    .map(({ content }) => formOfXml(new TextDecoder().decode(content)))
    .toSorted()
    .join();
}
