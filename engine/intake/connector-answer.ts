/** Turns the response to a request over HTTP into the answer of its call, or into a BPMN error. */
import { EngineError } from '../../base/engine-error.ts';
import { formatOf } from '../../definitions/data/formats/media-format.ts';
import { isContext, ownProperty, type Context, type Value } from '../../definitions/data/values/value.ts';
import type { CompiledExpression, TurnBudget } from '../../definitions/feel.ts';
import { explainFailure, Failures } from '../../definitions/feel/failures.ts';
import { statusRuleOf, type Connector } from '../../definitions/model/connector.ts';
import type { DecodedChannel } from '../codec/codec.ts';
import { withKey } from '../codec/dedup.ts';
import { publicKeyOf } from '../core/keys/public-key.ts';
import type { InboundMessage } from '../core/state/inbound-message.ts';
import type { Delivery, RemoteResponse } from '../ports/transport.ts';
import type { InstanceTarget } from '../turns/turn.ts';

const ANY_ERROR: DecodedChannel = { name: 'error', codec: null, schemaName: null, eventMode: 'none' };
const XML_ERROR: DecodedChannel = { ...ANY_ERROR, codec: 'xml' };

/**
 * @param decode reads the body by the channel's codec and schema, or else by the settings that it is given
 * @throws EngineError when the body of a success is refused, or an expression fails
 */
export async function connectorStimulus(
  connector: Connector,
  { channel, idempotencyKey: key }: Pick<Delivery, 'channel' | 'idempotencyKey'>,
  answer: RemoteResponse,
  decode: (settings?: DecodedChannel) => Promise<InboundMessage>,
  budget: TurnBudget,
): Promise<Extract<InstanceTarget['stimulus'], { kind: 'message' | 'callError' }>> {
  const { status, headers } = answer;
  const rule = statusRuleOf(connector, status);
  const isSuccess = (status < 300 || connector.isOfModel === true) && rule.kind === 'accept';
  const body =
    answer.body.length === 0 ? null : isSuccess ? (await decode()).payload : await errorBody(answer, decode);
  const names: Context = { status, header: headers, body };
  const evaluate = (expression: CompiledExpression, what: string): Value => {
    // The connector of another engine's model goes on with null.
    const failures = new Failures(connector.isOfModel !== true);
    let value: Value;
    try {
      value = expression.evaluate((name) => ownProperty(names, name), budget, undefined, failures);
    } catch (cause) {
      throw failed(
        `The ${what} of channel ${channel} failed: ${cause instanceof Error ? cause.message : 'unknown'}`,
      );
    }
    if (failures.first === null || !failures.areFatal) return value;
    const cause = explainFailure(failures.first, expression.text);
    throw failed(`The ${what} of channel ${channel} failed on ${described(answer)}: ${cause}`);
  };
  if (rule.kind === 'error') {
    const variables =
      rule.variables === null ? {} : evaluate(rule.variables, `variables of status ${status}`);
    if (!isContext(variables))
      throw failed(`The variables of status ${status} of channel ${channel} are no context.`);
    const message = `the service answered ${status}`;
    return { kind: 'callError', key, code: rule.code, message, variables };
  }
  // An empty context writes no variable, where null would overwrite `payload`.
  const payload = connector.result === null ? (body ?? {}) : evaluate(connector.result, 'result');
  const message = withKey({ payload, headers, event: {}, messageType: null }, publicKeyOf(key));
  return { kind: 'message', channel, key, aliases: [], message };
}

/** Reads the response on a channel without a connector. An empty body is the result `{}`, unless a schema must judge it. */
export async function plainAnswerOf(
  { schemaName }: DecodedChannel,
  { body, headers }: RemoteResponse,
  decode: () => Promise<InboundMessage>,
): Promise<InboundMessage> {
  return body.length === 0 && schemaName === null
    ? { payload: {}, headers, event: {}, messageType: null }
    : decode();
}

/** An error often comes from a proxy, in any format. Its status counts even if its body cannot be read. */
async function errorBody(
  { contentType }: RemoteResponse,
  decode: (settings: DecodedChannel) => Promise<InboundMessage>,
): Promise<Value> {
  try {
    return (await decode(formatOf(contentType) === 'xml' ? XML_ERROR : ANY_ERROR)).payload;
  } catch (error) {
    if (error instanceof EngineError && error.code !== 'SUTRA.INTAKE.STOPPING') return null;
    throw error;
  }
}

function described({ status, body, contentType }: RemoteResponse): string {
  const format = /json/i.test(contentType ?? '') ? '' : ' that is not labelled as JSON';
  return body.length === 0 ? `a ${status} without a body` : `a ${status}${format}`;
}

function failed(message: string): EngineError {
  return new EngineError('SUTRA.INBOUND.EXPRESSION_FAILED', message, { attributes: { retryable: false } });
}
