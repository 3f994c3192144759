/**
 * Erases instances, and all that is stored about a person. See docs/reference/erasure.md.
 *
 * E1 One transaction deletes everything, so a crash leaves nothing half erased, and the request can be repeated.
 * E2 It is no turn: like retention it only deletes, and nothing of the model runs that could send the data on.
 * E3 A message that no instance has taken is deleted only if it is certain whose it is. One that may be another's is reported.
 */
import { EngineError } from '../../base/engine-error.ts';
import type { TurnBudget } from '../../definitions/feel.ts';
import { decodeMessage } from '../codec/decode.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import { isInScope, type Scope } from '../ports/scope.ts';
import type { Connection, Database } from '../store/driver/database.ts';
import {
  countInstanceRows,
  eraseInstanceRows,
  readInstanceKeys,
  type InstanceKey,
} from '../store/erasure/instance-rows.ts';
import { ERASE_MESSAGES, readMessages, type StoredMessage } from '../store/erasure/message-rows.ts';
import { findSubjectInstances } from '../store/erasure/subjects.ts';
import { requireFormat } from '../store/format/format.ts';
import { lookupOf } from '../store/queries/search.ts';
import type { Log } from '../telemetry/observe.ts';
import { COUNTED_ALIAS, keyedTargets } from '../turns/message-targets.ts';
import { mentionOfAny, mentionOfPerson, type Mention } from './mentions.ts';

/** Of one request, which is one transaction. A guess at more than a person has. */
export const MAX_ERASED_INSTANCES = 1_000;

export interface ErasureOptions {
  readonly database: Database;
  readonly deployments: Pick<DeploymentRegistry, 'route'>;
  /** For the aliases of one message. */
  readonly budget: () => TurnBudget;
  readonly log: Log;
}

export interface Subject {
  readonly tenant: string;
  readonly name: string;
  readonly value: string;
  /** Null: of all deployments. */
  readonly deployment: { readonly id: string; readonly module: string } | null;
}

export interface MessageName {
  readonly kind: string;
  readonly id: string;
}

/** In a dry run: what would be erased. */
export interface Erased {
  readonly instanceIds: readonly string[];
  /** Of the instances, by table. */
  readonly rowCounts: Readonly<Record<string, number>>;
  readonly messages: readonly MessageName[];
  /** Messages that were kept, though they contain the value or a key of an instance. */
  readonly mentions: readonly MessageName[];
}

interface Search {
  readonly scope: Scope;
  readonly subject: Subject | null;
}

export class Erasure {
  readonly #options: ErasureOptions;

  constructor(options: ErasureOptions) {
    this.#options = options;
  }

  /** Also what is left of one whose retention has passed. @throws EngineError SUTRA.INSTANCE.NOT_FOUND */
  async ofInstance(instanceId: string, scope: Scope, isDryRun: boolean): Promise<Erased> {
    const found = await this.#find([instanceId], { scope, subject: null });
    if (Object.keys(found.rowCounts).length === 0) {
      const message = `nothing of an instance ${instanceId} is stored`;
      throw new EngineError('SUTRA.INSTANCE.NOT_FOUND', message, { attributes: { instanceId } });
    }
    return isDryRun ? found : this.#erase(found);
  }

  /**
   * `matched` counts the instances; the first `MAX_ERASED_INSTANCES` are erased.
   * @throws EngineError SUTRA.ERASURE.KEY_REQUIRED
   */
  async ofSubject(subject: Subject, isDryRun: boolean): Promise<Erased & { readonly matched: number }> {
    const { database } = this.#options;
    if (database.cipher.keyLabels === null) {
      const message = 'erasing a person needs an encryption key, and sutra.encryption.keys has none';
      throw new EngineError('SUTRA.ERASURE.KEY_REQUIRED', message);
    }
    const { tenant, name: path, value: text, deployment } = subject;
    const { termIds } = await lookupOf(database, [{ tenant, path, text }], null);
    const ids = await findSubjectInstances(database, termIds, deployment?.id ?? null);
    const scope = [{ tenant, module: deployment?.module ?? null, channels: null }];
    const found = await this.#find(ids.slice(0, MAX_ERASED_INSTANCES), { scope, subject });
    return { matched: ids.length, ...(isDryRun ? found : await this.#erase(found)) };
  }

  /** It takes no lock: the search may be long. */
  async #find(instanceIds: readonly string[], { scope, subject }: Search): Promise<Erased> {
    const { database } = this.#options;
    const [rowCounts, allKeys] = await this.#patiently((transaction) =>
      Promise.all([countInstanceRows(transaction, instanceIds), readInstanceKeys(transaction, instanceIds)]),
    );
    const keys = allKeys.filter(({ name }) => name !== COUNTED_ALIAS);
    const tenant = subject?.tenant ?? keys[0]?.tenant;
    const found = { instanceIds, rowCounts, messages: [] as MessageName[], mentions: [] as MessageName[] };
    if (tenant === undefined) return found;
    const hasKey = mentionOfAny(keys.flatMap(({ value }) => (instanceIds.includes(value) ? [] : value)));
    const ofPerson = subject === null ? (): Mention => null : mentionOfPerson(subject.name, subject.value);
    for await (const message of readMessages(database, tenant, instanceIds)) {
      const { kind, id, module, headers, body, note } = message;
      if (module !== null && !isInScope(scope, { tenant, module })) continue;
      const text = [Buffer.from(body).toString(), JSON.stringify(headers), note, ...message.keys].join('\n');
      const mention = ofPerson(text);
      const isTheirs = mention === 'names' || this.#correlates(tenant, message, keys);
      if (isTheirs && message.isErasable) found.messages.push({ kind, id });
      else if (mention !== null || hasKey(text)) found.mentions.push({ kind, id });
    }
    return found;
  }

  /** Whether the message is addressed to one of the keys, by the rules of its channel. */
  #correlates(tenant: string, message: StoredMessage, keys: readonly InstanceKey[]): boolean {
    const { module, channel } = message;
    if (module === '') return keys.some(({ value }) => message.keys.includes(value));
    const own = keys.filter((key) => key.module === module);
    if (module === null || channel === null || own.length === 0) return false;
    const route = this.#options.deployments.route(tenant, module, channel);
    if (route === undefined) return false;
    try {
      const decoded = decodeMessage(route.channel, { ...message, tenant, module, channel });
      return keyedTargets(route, decoded, this.#options.budget())
        .flatMap((target) => (target.kind === 'alias' ? target.keys : { name: '', value: target.instanceId }))
        .some(({ name, value }) => own.some((key) => key.value === value && (key.name ?? name) === name));
    } catch (error) {
      // Many a dead letter cannot be read.
      if (error instanceof EngineError) return false;
      throw error;
    }
  }

  async #erase(found: Erased): Promise<Erased> {
    const { instanceIds, messages } = found;
    await this.#patiently(async (transaction) => {
      // An older replica would take the repetition of an erased message for a new one.
      await requireFormat(transaction, 3, 'erasure');
      if (instanceIds.length > 0) await eraseInstanceRows(transaction, instanceIds);
      if (messages.length > 0) await transaction.run(ERASE_MESSAGES, [messages.map(({ id }) => id)]);
    });
    this.#options.log.info('erased', { instanceIds, messageCount: messages.length });
    return found;
  }

  /** Dedup keys and receipts have no index by instance, so finding them may take longer than a statement usually may. */
  #patiently<Result>(work: (transaction: Connection) => Promise<Result>): Promise<Result> {
    return this.#options.database.transaction(async (transaction) => {
      await transaction.run({ name: '', text: `SET LOCAL statement_timeout = '5min'` }, []);
      return work(transaction);
    });
  }
}
