/** Marks what leaves an instance: requests, messages and signals. */
import type { Value } from '../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import type { ReplyDefinition } from '../../../definitions/model/messaging.ts';
import type { ServiceTask } from '../../../definitions/model/model.ts';
import type { ChannelDefinition } from '../../../definitions/model/package-model.ts';
import { expressionsIn } from '../../../definitions/model/variables/reads-and-writes.ts';
import type { Site } from '../data/evaluate.ts';
import { visibleContext } from '../data/scope-variables.ts';
import type { LiveScope } from '../state/live-state.ts';
import { markOfText } from './expression-marks.ts';
import type { Mark, RequestSecrets, Secrets } from './mark-types.ts';
import { CLEAN, flattened, hidden, hiddenBy, isClean, join, joinAll, namesIn, UNKNOWN } from './mark.ts';
import { markOfVariables } from './scope-marks.ts';
import { markOf, markOfParams, readerAt } from './site-marks.ts';

/** Returns the mark of a call's input. */
export function markOfRequest(
  site: Site,
  { params, hasNoInput }: Pick<ServiceTask, 'params' | 'hasNoInput'>,
): Mark {
  return params.length === 0 && !hasNoInput ? markOfBody(site, null) : markOfParams(site, params);
}

/** Returns the mark of a message's body. Without an expression, that is all visible variables. */
export function markOfBody(site: Site, body: CompiledExpression | null): Mark {
  const { scope } = site;
  if (scope.writes.marks === null) return CLEAN;
  return body === null ? markOfVariables(scope, visibleContext(scope)) : markOf(site, body);
}

export interface Request {
  /** The body as the step has built it, with its mark. */
  readonly input: Value;
  readonly mark: Mark;
  /** The body in the form in which it leaves. */
  readonly body: Value;
  /** The parts of the model that hold the expressions of the headers. */
  readonly headers: unknown;
  readonly channel: ChannelDefinition | undefined;
}

export interface MarkedRequest {
  readonly secrets: RequestSecrets;
  /** The request holds this secret, or a value that came from it. */
  readonly secret: string | null;
}

/** Returns the marks that go with a request, and notes any secret as given away. It is null in an instance without marks. */
export function markRequest(
  site: Site,
  { input, mark, body, headers, channel }: Request,
): MarkedRequest | null {
  const { marks } = site.scope.writes;
  if (marks === null) return null;
  const whole = marks.isAll ? hidden(UNKNOWN) : flattened(mark, input, marks.names);
  const reader = readerAt(site);
  const ofHeaders = joinAll(expressionsIn(headers).map((each) => markOfText(each, reader)));
  const isRebuilt = channel?.connector !== undefined;
  const isRead = isRebuilt || channel?.cloudEvent !== undefined || channel?.computedTarget !== undefined;
  const headersCause = hiddenBy(isRead || marks.isAll ? join(whole, ofHeaders) : ofHeaders);
  const bodyMark = marks.isAll || isRebuilt || typeof body !== typeof input ? whole : mark;
  const { cause: secret } = join(whole, ofHeaders);
  if (secret !== null) marks.giveAway(secret);
  const secrets = {
    ...secretsOf(site.scope, body, bodyMark),
    ...(headersCause !== null && { headers: headersCause }),
    ...(secret !== null && channel?.isOpen !== true && { texts: secret }),
  };
  return { secrets, secret };
}

/** Notes a secret in a reply as given away. Readers never get a reply, so it needs no marks of its own. */
export function markReply(site: Site, { body, headers }: ReplyDefinition): void {
  const { marks } = site.scope.writes;
  if (marks === null) return;
  const { cause } = joinAll(expressionsIn([body, headers]).map((each) => markOfText(each, readerAt(site))));
  if (cause !== null) marks.giveAway(cause);
}

/** Returns the marks that go with a body, which its receiver takes over. */
export function secretsOf({ writes: { marks } }: LiveScope, body: Value, mark: Mark): Secrets {
  return { names: marks === null ? [] : namesIn(body, marks.names), ...(!isClean(mark) && { body: mark }) };
}
