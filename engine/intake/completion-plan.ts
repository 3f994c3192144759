/**
 * Decides under the task's lock where a worker's result goes. A call's result goes to the waiting call, and a send's result is
 * routed like a message on its channel. See docs/reference/external-tasks.md.
 */
import { EngineError } from '../../base/engine-error.ts';
import { InvariantError } from '../../base/invariant-error.ts';
import { isNoticeId } from '../../base/new-id.ts';
import { TurnBudget, type CostLimits } from '../../definitions/feel.ts';
import { channelOfTask, type PackageModel } from '../../definitions/model/package-model.ts';
import { checkedMessage } from '../codec/checked-message.ts';
import { decodeVariables, type DecodedChannel } from '../codec/codec.ts';
import { decodeMessage } from '../codec/decode.ts';
import { withKey } from '../codec/dedup.ts';
import { secretHeldBy } from '../codec/sender-marks.ts';
import { channelOfResult, decodedAhead, deliveryOfResult } from '../codec/task-result.ts';
import { publicKeyOf } from '../core/keys/public-key.ts';
import { CLEAN, hidden, showingFields } from '../core/secrets/mark.ts';
import type { InboundMessage } from '../core/state/stimulus.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { Outcome, TaskResult } from '../ports/task-completion.ts';
import type { TaskRecord } from '../store/tasks/settle.ts';
import { NO_TARGETS, type CompletionPlan, type PlanCompletion } from '../tasks/end-attempt.ts';
import { storedText } from '../tasks/failure-text.ts';
import { secretsOfRow } from '../tasks/row-secrets.ts';
import { planMessage, startsOf } from '../turns/message-targets.ts';
import type { InstanceTarget } from '../turns/turn.ts';
import { getsCurrentInput } from './current-input.ts';
import { asNoticeStarts } from './notices/notice-starts.ts';

const NO_VARIABLES: TaskResult = { contentType: 'application/json', body: Buffer.from('{}'), isNamed: true };

export function planCompletion(
  deployments: Pick<DeploymentRegistry, 'route' | 'loadedModel'>,
  costLimits: CostLimits,
): PlanCompletion {
  return (task, outcome, nowMs) => {
    const model = deployments.loadedModel(task.deploymentId);
    const channel = channelOfResult(model, task.channel);
    if (model === undefined || channel === null) {
      throw new EngineError(
        'SUTRA.INBOUND.CHANNEL_UNKNOWN',
        `Deployment ${task.deploymentId} declares no channel ${task.channel}.`,
        {
          attributes: { channel: task.channel, retryable: true },
        },
      );
    }
    if (outcome.kind === 'callFailed')
      return toCall(task, {
        key: task.idempotencyKey,
        ...outcome,
        message: storedText(outcome.message),
      });
    if (outcome.kind === 'bpmnError') {
      mustBeCall(task);
      return toCall(task, callErrorOf(task.idempotencyKey, outcome));
    }
    if (task.terms.isStep === true && outcome.result === null) return NO_TARGETS;
    // The worker may have got other variables than the stored ones, which then must not come back and undo a correction.
    const hasOutdatedBody = task.expectsAnswer && getsCurrentInput(model, task);
    const result = outcome.result ?? (hasOutdatedBody ? NO_VARIABLES : null);
    const message = withKey(messageOf(model, channel, task, result), publicKeyOf(task.idempotencyKey));
    if (task.expectsAnswer) {
      const { channel: name, idempotencyKey: key } = task;
      const answer = result === null ? echoOf(message, task, model) : withScopes(message, result);
      const stimulus = { kind: 'message', channel: name, key, aliases: [], message: answer } as const;
      return toCall(task, stimulus);
    }
    if (task.terms.isStep === true) return NO_TARGETS;
    const route = deployments.route(task.tenant, task.module, task.channel);
    const starts = route === undefined ? [] : startsOf(route, message);
    if (route === undefined || (starts.length === 0 && !route.hasMessageWaits)) return NO_TARGETS;
    const replyTo = { channel: task.channel, dedupKey: publicKeyOf(task.idempotencyKey) };
    const { targets, isBroadcast } = planMessage(
      route,
      starts,
      result === null ? echoOf(message, task, model) : withMarksOfSend(message, task, model),
      new TurnBudget(nowMs, costLimits),
      replyTo,
    );
    return {
      targets: isNoticeId(task.instanceId) ? asNoticeStarts(targets) : targets,
      isBroadcast,
      settlesOnly: false,
    };
  };
}

/** A request that comes back in place of a result has its own marks. */
function echoOf(message: InboundMessage, { policy }: TaskRecord, model: PackageModel): InboundMessage {
  const sent = secretsOfRow(policy, model);
  if (sent === null) return message;
  return { ...message, isEcho: true, secrets: { names: sent.names, body: sent.body ?? CLEAN } };
}

/** The result of a send's task is hidden like a call's answer. It may reach any instance, so it carries its marks. */
function withMarksOfSend(
  message: InboundMessage,
  { policy, channel }: TaskRecord,
  model: PackageModel,
): InboundMessage {
  const sent = secretsOfRow(policy, model);
  if (sent === null) return message;
  const whole = hidden(sent.texts ?? secretHeldBy(sent));
  return {
    ...message,
    secrets: { names: [], body: showingFields(whole, channelOfTask(model, channel)?.shows) },
  };
}

function withScopes(given: InboundMessage, result: TaskResult): InboundMessage {
  const message = result.isNamed === true ? { isNamed: result.isNamed, ...given } : given;
  if (result.scoped === undefined) return message;
  const { variables, local } = result.scoped;
  return { scoped: { variables: decodeVariables(variables), local: decodeVariables(local) }, ...message };
}

function mustBeCall(task: TaskRecord): void {
  if (task.expectsAnswer) return;
  const why =
    task.terms.isStep === true
      ? 'it is a job, and has no process to catch the error'
      : `it comes from a message that ${task.elementId} sent, and no call waits for what becomes of it`;
  throw new EngineError(
    'SUTRA.EXTERNAL_TASK.NOT_A_CALL',
    `Nothing can throw a BPMN error for external task ${task.id}: ${why}. Complete it, or report a failure.`,
    { attributes: { elementId: task.elementId, retryable: false } },
  );
}

export function callErrorOf(
  key: string,
  { code, message, variables }: Extract<Outcome, { kind: 'bpmnError' }>,
): Extract<InstanceTarget['stimulus'], { kind: 'callError' }> {
  return {
    kind: 'callError',
    key,
    code,
    message: message === null ? null : storedText(message),
    variables: variables === null ? {} : decodeVariables(variables),
  };
}

function toCall({ instanceId }: TaskRecord, stimulus: InstanceTarget['stimulus']): CompletionPlan {
  const targets = [{ kind: 'instance', instanceId, scope: null, stimulus }] as const;
  return { targets, isBroadcast: false, settlesOnly: false };
}

/** Without a result the request itself comes back. It is not validated, because the schema describes the answer. */
function messageOf(
  model: PackageModel,
  channel: DecodedChannel,
  task: TaskRecord,
  result: TaskResult | null,
): InboundMessage {
  if (result === null) {
    const { contentType, body } = task;
    if (body === null) throw new InvariantError(`the body of task ${task.id} was not read`);
    return decodeMessage(channel, deliveryOfResult(task, { contentType, body }));
  }
  const decoded = decodedAhead(model, task.channel, result);
  if (decoded instanceof EngineError) throw decoded;
  return decoded ?? checkedMessage(model, channel, deliveryOfResult(task, result));
}
