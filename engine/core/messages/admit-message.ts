/** Decides whether an element takes a message that may be invalid, and works out the variables that describe it. */
import {
  isContext,
  ownProperty,
  Temporal,
  type Context,
  type Value,
} from '../../../definitions/data/values/value.ts';
import type { TurnBudget } from '../../../definitions/feel.ts';
import type { MessageRules, MessageVariable } from '../../../definitions/model/messaging.ts';
import type { SourceDefinition } from '../../../definitions/model/model.ts';
import { decisionResult } from '../data/decide.ts';
import { headerText } from '../data/evaluate.ts';
import type { CoreCode } from '../state/codes.ts';
import type { AdvanceResult } from '../state/effect.ts';
import { ElementFailure } from '../state/element-failure.ts';
import { MAX_ISSUES, type InboundMessage, type Issue } from '../state/inbound-message.ts';
import type { LiveScope } from '../state/live-state.ts';

const RULESET_FAILED: CoreCode = 'SUTRA.VALIDATE.DMN.RULESET_FAILED';

export type Admission =
  | { readonly kind: 'admitted'; readonly variables: Context }
  | Extract<AdvanceResult, { kind: 'refused' }>;

const PLAIN: Admission = { kind: 'admitted', variables: {} };

/** Validates a message, and returns a refusal or the variables that describe the message. The caller must assign them. */
export function admitMessage(
  budget: TurnBudget,
  scope: LiveScope,
  source: SourceDefinition | null,
  message: InboundMessage,
): Admission {
  const { rules } = source ?? {};
  const { issues: structural = [], isUnreadable = false, text = null } = message.check ?? {};
  const names = source === null ? [] : (scope.graph.process.messageVariables ?? []);
  if (rules === undefined && structural.length === 0 && names.length === 0) return PLAIN;
  const issues = [...structural, ...(isUnreadable ? [] : contentIssues(budget, rules, message.payload))];
  const errors = issues.filter(({ severity }) => severity === 'ERROR');
  const [first] = errors;
  if (first !== undefined && rules?.mode !== 'route')
    return refused(rules, first, errors.length, structural.length > 0);
  const validation = {
    outcome: first !== undefined ? 'FATAL' : issues.length > 0 ? 'SOFT_ERRORS' : 'OK',
    tier: structural.length > 0 ? 'structural' : issues.length > 0 ? 'content' : 'n/a',
    issues: issues.slice(0, MAX_ISSUES).map(({ code, severity, path, message: issueMessage, value }) => ({
      code,
      severity,
      path,
      message: issueMessage,
      value,
    })),
    firstIssue: first?.message ?? '',
    firstReasonCode: first?.value ?? '',
  };
  const all: Record<MessageVariable, Value> = { validation, event: message.event, sourceXml: text };
  const variables: Record<string, Value> = Object.fromEntries(names.map((name) => [name, all[name]]));
  if (rules !== undefined && (rules.mode !== null || rules.validators.length > 0))
    variables['validation'] = validation;
  return { kind: 'admitted', variables };
}

/** Rules that cannot be evaluated count as an error, so that nothing passes unchecked. */
function contentIssues(
  budget: TurnBudget,
  rules: MessageRules | undefined,
  payload: Value,
): readonly Issue[] {
  const lookup = (name: string): Value | undefined => {
    const field = isContext(payload) ? ownProperty(payload, name) : undefined;
    if (field !== undefined) return field;
    if (name === 'now') return new Temporal('date-time', new Date(budget.nowMs).toISOString());
    return name === 'payload' ? payload : undefined;
  };
  return (rules?.validators ?? []).flatMap((validator): readonly Issue[] => {
    try {
      return (decisionResult(budget, validator, null, lookup, []) as readonly Context[]).map(
        ({ value = null, code, severity }) => ({
          code: typeof code === 'string' ? code : RULESET_FAILED,
          severity: severity === 'warning' ? 'WARNING' : 'ERROR',
          path: '',
          message: headerText(value) ?? '',
          value,
        }),
      );
    } catch (error) {
      if (!(error instanceof ElementFailure)) throw error;
      return [{ code: RULESET_FAILED, severity: 'ERROR', path: '', message: error.message, value: null }];
    }
  });
}

/** Builds the refusal of an invalid message. It names only a rule's code: its output may quote the payload, and refusals are logged. */
function refused(
  rules: MessageRules | undefined,
  first: Issue,
  issueCount: number,
  isStructural: boolean,
): Admission {
  const { mode = null, errorCode = null } = rules ?? {};
  const code: CoreCode =
    mode === null
      ? 'SUTRA.INBOUND.VALIDATION_FAILED'
      : mode === 'error'
        ? 'SUTRA.INBOUND.VALIDATION_ERROR'
        : 'SUTRA.INBOUND.VALIDATION_REJECT';
  const reason = isStructural
    ? `${first.path === '' ? '' : `at ${first.path}: `}${first.message}`
    : `it breaks the rule ${first.code}`;
  const attributes = {
    issueCount,
    issueCode: first.code,
    path: first.path,
    ...(mode === 'error' && { errorCode }),
  };
  return {
    kind: 'refused',
    code,
    message: `the message is not valid: ${reason}`,
    isRetryable: false,
    attributes,
  };
}
