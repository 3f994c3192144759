/**
 * Starts an instance for a person who has filled in a form. See "Requests" in docs/reference/user-tasks.md.
 *
 * Q1 At a start with a channel, the fields are a message of that channel, so its codec, keys and limits apply. The message
 *    reaches only that start, and is never buffered or kept as a dead letter.
 * Q2 Only the same person's same submission is a repeat. Any other use of a taken key is refused, without naming its instance.
 *    A possible repeat that cannot be compared in full is refused too, and names the person's own request.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { sha256 } from '../../../base/sha256.ts';
import { toPlainJsonBytes } from '../../../definitions/data/values/plain-json.ts';
import { stringifyWithValues } from '../../../definitions/data/values/value-codec.ts';
import { isContext, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition, SourceDefinition } from '../../../definitions/model/model.ts';
import { dedupKeyOf, withKey } from '../../codec/dedup.ts';
import { InstanceMarks, NO_MARKS } from '../../core/secrets/instance-marks.ts';
import type { Mark } from '../../core/secrets/mark-types.ts';
import { isClean, join } from '../../core/secrets/mark.ts';
import type { InputName } from '../../deployments/hidden-inputs.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { readStartRequest } from '../../store/instances/start-requests.ts';
import { isOtherContent, keyContentOf, mayBeRepeat, type KeyContent } from '../../turns/content-digest.ts';
import type { KeyContents } from '../../turns/key-contents.ts';
import { countedOn } from '../../turns/message-targets.ts';
import { busyError } from '../../turns/turn-answers.ts';
import { turnFor, type StartTarget, type SubmitTurn, type TurnKey } from '../../turns/turn.ts';
import { commandCause } from '../command-cause.ts';
import { startOf, startTarget, type Requester, type StartedProcess } from '../process-starts.ts';
import type { PublicationDeps } from '../publications.ts';
import { markOfComputed, markOfRedacted, requestContentOf } from './request-content.ts';
import type { RequestStart } from './request-starts.ts';

interface StartRequestOptions extends PublicationDeps {
  readonly database: StatementRunner;
  readonly submit: SubmitTurn;
  readonly contents: KeyContents;
}

export interface FilledForm {
  /** The fields have passed the check of the form. */
  readonly fields: Context;
  readonly startedBy: string;
  readonly owner: string;
  readonly idempotencyKey: string | null;
}

interface PlannedStart {
  readonly target: StartTarget;
  /** The key that the model computes. It replaces the person's idempotency key, as it does a sender's. */
  readonly modelKey: TurnKey | null;
}

export class StartRequests {
  readonly #options: StartRequestOptions;

  constructor(options: StartRequestOptions) {
    this.#options = options;
  }

  /** @throws EngineError SUTRA.PROCESS.REQUEST_CONFLICT, and the refusals of a start */
  async make(start: RequestStart, form: FilledForm, { actor, trace }: Requester): Promise<StartedProcess> {
    const { submit, budget } = this.#options;
    const { fields, startedBy, owner, idempotencyKey } = form;
    const { model, process, source } = start;
    const { tenant, module } = model.identity;
    const redacted = markOfRedacted(start, fields, budget());
    const computed = markOfComputed(start, fields, redacted);
    const byId = startTarget(
      { tenant, module, deploymentId: model.deploymentId, processId: process.id },
      { ...startOf(null, { variables: fields, ...(trace && { trace }) }), startedBy },
    );
    const ownKey = idempotencyKey && sha256(`${owner} ${idempotencyKey}`).toString('base64url');
    const { target, modelKey } =
      source === null
        ? { target: withComputed(byId, process, computed), modelKey: null }
        : await this.#asMessage(byId, start.node.id, source, ownKey, computed);
    const dedup =
      modelKey ?? (ownKey === null ? null : { tenant, module, channel: '/sutra/requests', dedupKey: ownKey });
    const content = requestContentOf(start, fields, join(redacted, computed));
    const answer = await submit({
      ...turnFor({
        ...target,
        request: { id: target.instanceId, owner, data: stringifyWithValues(content) },
      }),
      ...(dedup && { dedup, shardKey: dedup.dedupKey, content: this.#keyContentOf(start, form) }),
      cause: commandCause({ command: 'start', reason: null }, actor),
    });
    if (answer.kind === 'applied') return { instanceId: target.instanceId, isDuplicate: false };
    if (answer.kind === 'refused') throw await this.#refusalOf(answer.error, owner);
    if (answer.kind === 'buffered') throw conflict();
    if (answer.kind !== 'duplicate') throw busyError('');
    const requestId = await this.#ownRequestId(answer.instanceId, owner);
    if (requestId === null) throw conflict();
    return { instanceId: requestId, isDuplicate: true };
  }

  async #refusalOf(error: EngineError, owner: string): Promise<EngineError> {
    if (error.code === 'SUTRA.INBOUND.ALIAS_TAKEN' || isOtherContent(error)) return conflict();
    if (!mayBeRepeat(error)) return error;
    const requestId = await this.#ownRequestId(error.attributes['instanceId'], owner);
    return requestId === null ? conflict() : unconfirmedRepeat(requestId);
  }

  /** A key may outlive its request, or belong to another person's. */
  async #ownRequestId(instanceId: unknown, owner: string): Promise<string | null> {
    if (typeof instanceId !== 'string') return null;
    const first = await readStartRequest(this.#options.database, instanceId);
    return first?.owner === owner ? first.id : null;
  }

  #keyContentOf({ model, process, node, source }: RequestStart, { fields, owner }: FilledForm): KeyContent {
    const { tenant, module } = model.identity;
    const input: InputName = source === null ? `process ${process.id}` : `channel ${source.channel}`;
    const keyed = { key: owner, label: `${process.id} ${node.id}`, value: withoutEmpty(fields) };
    return keyContentOf(keyed, this.#options.contents.secretsOf(tenant, module, [input], fields));
  }

  /** Turns a start by id into one whose message has the same fields (Q1). */
  async #asMessage(
    byId: StartTarget,
    startEventId: string,
    source: SourceDefinition,
    ownKey: string | null,
    computed: Mark,
  ): Promise<PlannedStart> {
    const { deployments, decode, budget } = this.#options;
    const { channel, messageType } = source;
    const address = { tenant: byId.tenant, module: byId.module, channel };
    const headers = {
      ...(ownKey !== null && { 'idempotency-key': ownKey }),
      ...(messageType.kind === 'exact' && { 'message-type': messageType.value }),
    };
    const body = toPlainJsonBytes(withoutEmpty(byId.stimulus.variables));
    const delivery = { ...address, headers, contentType: 'application/json', body };
    const route = deployments.route(byId.tenant, byId.module, channel);
    if (route === undefined) throw new InvariantError('the channel of an active start has no route');
    const decoded = await decode(route, delivery);
    const expression = source.dedupKey ?? route.channel.dedupKey;
    const dedupKey = expression && dedupKeyOf(route.channel, source, decoded, budget());
    const message = withKey(decoded, dedupKey, expression);
    const stimulus = {
      ...byId.stimulus,
      startEventId,
      trigger: 0,
      message: isClean(computed) ? message : { ...message, secrets: { names: [], body: computed } },
      variables: {},
      replyTo: { channel, dedupKey },
    };
    return {
      target: countedOn(route.channel, { ...byId, stimulus }),
      modelKey: dedupKey === null ? null : { ...address, dedupKey, isShared: true },
    };
  }
}

function withComputed(target: StartTarget, process: ProcessDefinition, computed: Mark): StartTarget {
  if (isClean(computed)) return target;
  const marks = new InstanceMarks({ ...NO_MARKS, names: process.secrets?.names ?? [] });
  marks.addAll(process, target.stimulus.variables, computed);
  return { ...target, stimulus: { ...target.stimulus, marks: marks.stored() } };
}

/** A form gives null for an empty field, where a channel's schema expects an optional property to be absent. */
function withoutEmpty(value: Value): Value {
  if (Array.isArray(value)) return (value as readonly Value[]).map(withoutEmpty);
  if (!isContext(value)) return value;
  const filled = Object.entries(value).filter(([, inner]) => inner !== null);
  return Object.fromEntries(filled.map(([name, inner]) => [name, withoutEmpty(inner)]));
}

function conflict(): EngineError {
  const message = 'A request with the same number or key was made before, so this one has started nothing.';
  return new EngineError('SUTRA.PROCESS.REQUEST_CONFLICT', message);
}

function unconfirmedRepeat(requestId: string): EngineError {
  const message =
    'Your earlier request with this number or key has arrived, so this one has started nothing. Some of its entries are not kept, so they could not be compared.';
  return new EngineError('SUTRA.PROCESS.REQUEST_CONFLICT', message, { attributes: { requestId } });
}
