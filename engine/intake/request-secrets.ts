/**
 * Hides sensitive values in what a worker or a remote service says about a request, before that is stored: errors, progress notes
 * and published values. It looks for the values of the instance, and for those in the request itself, which may outlive its
 * variables. If the values cannot be read, the whole text is withheld.
 */
import { parseExactJsonText } from '../../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { ANYTHING } from '../../definitions/package/sensitive-names.ts';
import type { RowCache } from '../commit/read/row-cache.ts';
import { WITHHELD_TEXT } from '../core/hiding/hidden-spans.ts';
import { OrdinaryData } from '../core/hiding/ordinary-data.ts';
import { SensitiveValues } from '../core/hiding/sensitive-values.ts';
import { formerRequestNames } from '../core/hiding/snapshot-values.ts';
import type { Snapshot } from '../core/state/snapshot.ts';
import { hasSecrets, isPlainBeside, plainDeploymentIds } from '../deployments/plain-deployments.ts';
import { summaryOf } from '../deployments/version-summary.ts';
import type { FindSensitive, NoteHiding } from '../ports/task-completion.ts';
import type { Delivery } from '../ports/transport.ts';
import { isDamage } from '../store/encryption/open-rows.ts';
import { readExternalTask } from '../store/queries/tasks.ts';
import { readSentRequest } from '../store/tasks/reported-texts.ts';
import type { KnownTask } from '../tasks/refusals.ts';
import { partOfKey } from '../turns/implicit-key.ts';
import { hasUnknownDeployments, readInstanceSecrets, type SensitiveDeps } from './instance-secrets.ts';
import { isNamedCode } from './named-codes.ts';
import { addValuesOfRequest, type SentRequest } from './request-values.ts';

interface RequestSecretsDeps extends SensitiveDeps {
  readonly remembered: RowCache;
}

export interface Secrets {
  readonly values: SensitiveValues;
  readonly names: ReadonlySet<string>;
  readonly models: readonly (PackageModel | null)[];
}

/** With more plain deployments, it is cheaper to read a task's deployment than to send all their ids. The number is a guess. */
const MAX_OFFERED_IDS = 16;

export class RequestSecrets implements NoteHiding {
  readonly #deps: RequestSecretsDeps;

  constructor(deps: RequestSecretsDeps) {
    this.#deps = deps;
  }

  /** Whether this replica has handed the task out, and knows that its texts need no hiding. */
  isKnownPlain(taskId: string): boolean {
    const { deployments, remembered } = this.#deps;
    if (remembered.hasSecrets(taskId)) return false;
    return plainDeploymentIds(deployments.live()).has(remembered.deploymentOf(taskId) ?? '');
  }

  /** Whether the texts of any task may need hiding. */
  get isInUse(): boolean {
    return this.#deps.deployments.live().some(hasSecrets);
  }

  plainDeploymentIdsFor(taskId: string): readonly string[] {
    const plain = plainDeploymentIds(this.#deps.deployments.live());
    const known = this.#deps.remembered.deploymentOf(taskId);
    if (known === undefined) return plain.size > MAX_OFFERED_IDS ? [] : [...plain];
    return plain.has(known) ? [known] : [];
  }

  async needsHiding(deploymentId: string): Promise<boolean> {
    const { deployments } = this.#deps;
    const live = deployments.live();
    if (plainDeploymentIds(live).has(deploymentId)) return false;
    // The deployment may have retired, or this replica may not have heard of it yet.
    const model = await deployments.model(deploymentId);
    return model === null || !isPlainBeside(live, model);
  }

  /** A task that has gone no longer tells whether it had secrets, so the replica must know all deployments to rule that out. */
  async needsFinder({ task, receipts: [receipt] }: KnownTask): Promise<boolean> {
    if (task !== undefined) return task.policy.hasSecrets ?? this.needsHiding(task.deploymentId);
    const deploymentId = receipt?.deploymentId ?? null;
    return (
      deploymentId !== null && ((await this.needsHiding(deploymentId)) || hasUnknownDeployments(this.#deps))
    );
  }

  async finderFor(taskId: string): Promise<FindSensitive> {
    return finderOf(await this.#ofTask(taskId).catch(nullIfDamaged));
  }

  /** A person who resolves a delivery may quote its request, as its service would have. */
  async finderForDelivery(deliveryId: string): Promise<FindSensitive> {
    return finderOf(await this.#ofDelivery(deliveryId).catch(nullIfDamaged));
  }

  async hiddenNote(taskId: string, json: string, form: 'value' | 'list'): Promise<string> {
    return withHiddenNote(json, form, await this.#ofTask(taskId).catch(nullIfDamaged));
  }

  async hiddenError(delivery: Delivery, error: string): Promise<string> {
    if (!delivery.hasSecrets && !(await this.needsHiding(delivery.deploymentId))) return error;
    const secrets = await this.of(delivery).catch(nullIfDamaged);
    return secrets?.values.hide(error) ?? WITHHELD_TEXT;
  }

  async #ofTask(taskId: string): Promise<Secrets | null> {
    const task = await readExternalTask(this.#deps.database, taskId);
    // A job has no variables.
    if (task?.terms.isStep === true) return noSecrets();
    return task && this.of(task);
  }

  async #ofDelivery(deliveryId: string): Promise<Secrets | null> {
    const delivery = await readSentRequest(this.#deps.database, deliveryId);
    if (delivery === null) return null;
    return delivery.hasSecrets || (await this.needsHiding(delivery.deploymentId))
      ? this.of(delivery)
      : noSecrets();
  }

  async of(request: SentRequest): Promise<Secrets> {
    const { instanceId, deploymentId, idempotencyKey } = request;
    const own = await this.#deps.deployments.model(deploymentId);
    const found = await readInstanceSecrets(this.#deps, instanceId, partOfKey(idempotencyKey));
    const { models = [], ordinary = new OrdinaryData([], []) } = found ?? {};
    const values = found?.values ?? new SensitiveValues({ findsShort: true });
    const names = new Set(
      [own, ...models].flatMap((model) => (model === null ? [ANYTHING] : summaryOf(model).sensitiveNames)),
    );
    const formerNames = found === null ? [] : formerRequestNames(found.snapshot, [own, ...models]);
    for (const name of formerNames) names.add(name);
    const isAwaited = found !== null && awaits(found.snapshot, idempotencyKey);
    const hasForeignSecrets = models.some(
      (model) => model?.deploymentId !== deploymentId && (model === null || hasSecrets({ model })),
    );
    const readable = [...new Set([own, ...models])].filter((model) => model !== null);
    const sender = { values, ordinary, models: readable, names, formerNames, hasForeignSecrets, isAwaited };
    addValuesOfRequest(request, own, sender);
    return { values, names, models: [own, ...models] };
  }
}

function noSecrets(): Secrets {
  return { values: new SensitiveValues(), names: new Set(), models: [] };
}

function finderOf(secrets: Secrets | null): FindSensitive {
  return (text, kind) => {
    const spans = secrets?.values.spansIn(text) ?? [[0, text.length]];
    return kind === 'code' && spans.length > 0 && isNamedCode(text, secrets?.models ?? []) ? [] : spans;
  };
}

export function withHiddenNote(json: string, form: 'value' | 'list', secrets: Secrets | null): string {
  const hidden = (value: Value): Value => {
    if (secrets === null) return WITHHELD_TEXT;
    return typeof value === 'string'
      ? secrets.values.hide(value)
      : secrets.values.hideIn(value, secrets.names);
  };
  const parsed = parseExactJsonText(json);
  // No view shows a note that it cannot parse.
  if (!parsed.ok) return json;
  return toPlainJson(
    form === 'list' ? (parsed.value as readonly Value[]).map(hidden) : hidden(parsed.value as Value),
  );
}

function awaits(snapshot: Snapshot, key: string): boolean {
  return [snapshot, ...(snapshot.parts ?? [])].some(({ waits }) =>
    waits.some((wait) => wait.kind === 'call' && wait.idempotencyKey === key),
  );
}

function nullIfDamaged(error: unknown): null {
  if (isDamage(error)) return null;
  throw error;
}
