/**
 * Decides which data the history may show: the payloads of audited elements (`q:audit`), without sensitive values.
 *
 * - A property with a sensitive name (definitions/package/sensitive-names.ts) is withheld at any depth. A whole payload is
 *   withheld if it goes to a sensitive variable or comes from an expression that mentions one. In a called process, the
 *   sensitive names of its callers count too.
 * - A value that has a sensitive name, in the payload or in a variable that the element sees, is not shown under another name.
 * - In case of doubt the whole payload is withheld, and the history names the variable that caused this.
 * - An element that is not audited costs nothing. Auditing an element is charged to the turn's budget.
 */
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { isContext, Temporal, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import { withOffsets, ZONED_DATE_TIME, zonesIn } from '../../../definitions/feel/temporal/offsets.ts';
import { REDACTED_VALUES } from '../../../definitions/model/messaging.ts';
import type {
  FlowNode,
  ParamDefinition,
  ServiceTask,
  SourceDefinition,
} from '../../../definitions/model/model.ts';
import { ANYTHING, DISSOLVED, mentionsOf } from '../../../definitions/package/sensitive-names.ts';
import { hidingProcessOf } from '../hiding/former-names.ts';
import { WITHHELD_TEXT } from '../hiding/hidden-spans.ts';
import { Redactions } from '../messages/redactions.ts';
import type { HistoryEffect } from '../state/effect.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import type { DedupKey, InboundMessage } from '../state/stimulus.ts';
import { sourceOf } from './correlation.ts';
import { lookUp } from './scope-variables.ts';
import { sizeOf } from './value-size.ts';

/** Shorter sensitive values are not searched for, because they occur in many strings by chance. The number is a guess. */
const MIN_SECRET_CHARACTERS = 4;
/** Above these limits a payload is withheld without a search for sensitive values. Both are guesses, far above normal use. */
const MAX_SECRETS = 100;
const MAX_SEARCHED_SIZE = 1024 * 1024;
/** Searching this much data (value-size.ts) costs one unit of the turn's budget, as sending it does. */
const SIZE_PER_UNIT = 4;

/** Returns a received message or response as the history may show it, or undefined if the node is not audited. */
export function auditMessage(
  step: Step,
  scope: LiveScope,
  node: FlowNode,
  { payload }: InboundMessage,
  trigger: number | undefined,
): Value | undefined {
  if (node.isAudited !== true) return undefined;
  return shown(step, scope, payload, (names) => receiverIn(names, node, sourceOf(node, trigger), payload));
}

/** Returns a sent body as the history may show it. `body` is its expression, or null if all visible variables were sent. */
export function auditSend(
  step: Step,
  scope: LiveScope,
  node: FlowNode,
  value: Value,
  body: CompiledExpression | null,
): Value | undefined {
  if (node.isAudited !== true) return undefined;
  return shown(step, scope, value, (names) => (body === null ? null : mentionedIn(names, body)));
}

/** Returns a call's request as the history may show it. A parameter whose expression mentions a sensitive name is withheld. */
export function auditRequest(
  step: Step,
  scope: LiveScope,
  node: FlowNode,
  value: Context,
  params: readonly ParamDefinition[],
): Value | undefined {
  if (node.isAudited !== true) return undefined;
  const names = sensitiveIn(scope);
  const judged = params.flatMap(({ name, expression }) => {
    const mentioned = mentionedIn(names, expression);
    return mentioned === null ? [] : [[name, withheld(mentioned)] as const];
  });
  return shown(step, scope, { ...value, ...Object.fromEntries(judged) }, () => null);
}

/** Returns variables that a client or worker has set, as the history may show them, or undefined if the element is not audited. */
export function auditVariables(
  step: Step,
  scope: LiveScope,
  { isAudited }: { readonly isAudited?: true },
  variables: Context,
): Value | undefined {
  return isAudited === true ? shown(step, scope, variables, () => null) : undefined;
}

/** Returns variables as the history may show them. The caller bounds how often it asks. */
export function auditWithoutBudget(scope: LiveScope, variables: Context): Value {
  return shown(null, scope, variables, () => null);
}

/**
 * Returns a string from outside, such as an error message, as the history may show it, or null if it must be withheld.
 * @param variable the variable that receives the string, or null
 */
export function auditText(
  step: Step,
  scope: LiveScope,
  text: string,
  variable: string | null,
): string | null {
  const value = shown(step, scope, text, (names) =>
    variable !== null && names.has(variable) ? variable : null,
  );
  return typeof value === 'string' ? value : null;
}

/** Returns a computed code as the history may show it. It is withheld if its expression mentions a sensitive name, or it holds a sensitive value. */
export function auditComputed(
  step: Step,
  scope: LiveScope,
  text: string,
  expression: CompiledExpression,
): string {
  // Flattening alone does not count, or no operator would see the code `"HTTP_" + string(status)`.
  const mentioned = [...mentionsOf(expression)].filter((name) => name !== DISSOLVED);
  const value = shown(step, scope, text, (names) => mentioned.find((name) => names.has(name)) ?? null);
  return typeof value === 'string' ? value : WITHHELD_TEXT;
}

/** Returns a received message's channel name for the history. A computed name is withheld if it holds a sensitive value. */
export function auditChannel(
  step: Step,
  scope: LiveScope,
  node: FlowNode,
  channel: string,
  trigger: number | undefined,
): string {
  if (sourceOf(node, trigger)?.computedName === undefined) return channel;
  return auditText(step, scope, channel, null) ?? WITHHELD_TEXT;
}

/** Finds the sensitive values among a decision's inputs and outputs. It searches the visible variables once, outside the budget. */
export class DecisionAudit {
  readonly names: ReadonlySet<string>;
  /** The sensitive values to search for. It is null if any value may be sensitive, or if there is too much data to search. */
  readonly #secrets: Secrets | null;
  readonly #params: readonly ParamDefinition[];

  /** Returns null if the scope has no sensitive data. */
  static at(scope: LiveScope, params: readonly ParamDefinition[]): DecisionAudit | null {
    const names = sensitiveIn(scope);
    return names.size === 0 ? null : new DecisionAudit(scope, names, params);
  }

  private constructor(scope: LiveScope, names: ReadonlySet<string>, params: readonly ParamDefinition[]) {
    this.names = names;
    this.#params = params;
    this.#secrets = names.has(ANYTHING) ? null : secretsIn(null, scope, names, null);
  }

  /** Returns the sensitive variable that causes the whole value to be withheld, or null if at most some properties must be. */
  wholly(name: string | null, value: Value): string | null {
    if (name !== null && this.names.has(name)) return name;
    const param = this.#params.find((each) => each.name === name);
    const mentioned = param === undefined ? null : mentionedIn(this.names, param.expression);
    if (mentioned !== null) return mentioned;
    const [first = ''] = this.names;
    if (this.#secrets === null || sizeOf(value) > MAX_SEARCHED_SIZE) return first;
    return this.#secrets.find(withoutNames(value, this.names));
  }

  /** Returns the sensitive variable that causes the value or any part of it to be withheld, or null. */
  foundIn(name: string | null, value: Value): string | null {
    return this.wholly(name, value) ?? nameIn(value, this.names);
  }

  shown(name: string, value: Value): Value {
    const reason = this.wholly(name, value);
    return reason === null ? withoutNames(value, this.names) : withheld(reason);
  }
}

/** Returns the first of `names` that occurs as a property of the value, at any depth, or null. */
function nameIn(value: Value, names: ReadonlySet<string>): string | null {
  if (!Array.isArray(value) && !isContext(value)) return null;
  for (const [key, inner] of Object.entries(value as Context)) {
    const found = names.has(key) ? key : nameIn(inner, names);
    if (found !== null) return found;
  }
  return null;
}

/** Returns a message's dedup key and CloudEvent id for the history. They are not payload, so they are recorded without `q:audit`. */
export function messageFacts(
  scope: LiveScope,
  node: FlowNode,
  { dedupKey, event, payload }: InboundMessage,
  trigger: number | undefined,
): HistoryEffect['detail'] {
  const { id } = event;
  const facts = dedupKey === undefined ? {} : keyFacts(scope, dedupKey, payload, sourceOf(node, trigger));
  return typeof id === 'string' ? { eventId: id, ...facts } : facts;
}

function keyFacts(
  scope: LiveScope,
  key: DedupKey | null,
  payload: Value,
  source: SourceDefinition | null,
): HistoryEffect['detail'] {
  if (key === null || !keyWithheld(scope, key, payload, source)) return { dedupKey: key?.text ?? null };
  return { dedupKey: null, isDedupKeyWithheld: true };
}

/** Whether a dedup key must be hidden because it comes from a sensitive variable or contains a sensitive value, however short. */
function keyWithheld(
  scope: LiveScope,
  { text, expression }: DedupKey,
  payload: Value,
  source: SourceDefinition | null,
): boolean {
  if (expression === null) return false;
  const names = sensitiveIn(scope);
  if (mentionedIn(names, expression) !== null || names.has(source?.variable ?? '')) return true;
  const secrets = new Secrets(1);
  secrets.collectNamed(payload, names);
  return secrets.isTooMany || secrets.find(text) !== null;
}

/** Returns the variable that receives the whole payload if that variable is sensitive, and null otherwise. */
function receiverIn(
  names: ReadonlySet<string>,
  node: FlowNode,
  source: SourceDefinition | null,
  payload: Value,
): string | null {
  const isCall = node.kind === 'serviceTask' || node.kind === 'businessRuleTask';
  const variable = isCall
    ? answerVariable(node, payload)
    : source?.mergesPayload === false
      ? source.variable
      : null;
  return variable !== null && names.has(variable) ? variable : null;
}

/** Names the variable that `takeAnswer` writes. Returns null if each property of the answer becomes a variable. */
function answerVariable({ outputVariable, responseSource }: ServiceTask, payload: Value): string | null {
  if (outputVariable !== null || isContext(payload)) return outputVariable;
  return responseSource?.variable ?? 'payload';
}

function mentionedIn(names: ReadonlySet<string>, expression: CompiledExpression): string | null {
  if (names.size === 0) return null;
  const [first = ''] = names;
  // A sensitive name with a colon is not a variable, so the first sensitive name is reported instead.
  for (const name of mentionsOf(expression)) if (names.has(name)) return name.includes(':') ? first : name;
  return null;
}

/** Collects the sensitive names of the scope's process and of all its callers. */
function sensitiveIn(from: LiveScope): ReadonlySet<string> {
  let all: ReadonlySet<string> = NOTHING;
  for (let scope: LiveScope | null = from; scope !== null; scope = scope.parent) {
    const own = hidingProcessOf(scope).sensitiveNames;
    if (own !== undefined && own !== all) all = all.size === 0 ? own : new Set([...all, ...own]);
  }
  return all;
}

const NOTHING: ReadonlySet<string> = new Set();

function withheld(variable: string): Context {
  return { withheld: variable };
}

/** Returns the value with its sensitive parts withheld. If `reasonIn` names a variable, the whole value is withheld. */
function shown(
  step: Step | null,
  scope: LiveScope,
  value: Value,
  reasonIn: (names: ReadonlySet<string>) => string | null,
): Value {
  const names = sensitiveIn(scope);
  if (names.size === 0) return value;
  const [first = ''] = names;
  const reason = names.has(ANYTHING) ? first : reasonIn(names);
  if (reason !== null) return withheld(reason);
  const secrets = secretsIn(step, scope, names, value);
  if (secrets === null) return withheld(first);
  const redactions = new Redactions();
  if (names.has(REDACTED_VALUES)) redactions.add(lookUp(scope, REDACTED_VALUES) ?? null);
  const rest = withoutNames(redactions.applied(value), names);
  const found = secrets.find(rest);
  return found === null ? rest : withheld(found);
}

/** Collects the sensitive values in the payload and scopes, or returns null if there is too much data. A given step pays for it. */
function secretsIn(
  step: Step | null,
  from: LiveScope,
  names: ReadonlySet<string>,
  payload: Value,
): Secrets | null {
  const secrets = new Secrets(MIN_SECRET_CHARACTERS);
  secrets.collectNamed(payload, names);
  let size = sizeOf(payload);
  for (let scope: LiveScope | null = from; scope !== null; scope = scope.parent) {
    size += sizeOf(scope.variables);
    if (size > MAX_SEARCHED_SIZE) break;
    secrets.collectNamed(scope.variables, names);
  }
  step?.budget.spend(Math.ceil(Math.min(size, MAX_SEARCHED_SIZE) / SIZE_PER_UNIT));
  return size > MAX_SEARCHED_SIZE || secrets.isTooMany ? null : secrets;
}

function withoutNames(value: Value, names: ReadonlySet<string>): Value {
  if (Array.isArray(value)) return (value as readonly Value[]).map((item) => withoutNames(item, names));
  if (!isContext(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [
      key,
      names.has(key) ? withheld(key) : withoutNames(inner, names),
    ]),
  );
}

/** A collection of sensitive values as lower-case strings, each with the name of the variable or property that held it. */
class Secrets {
  readonly #texts = new Map<string, string>();
  readonly #minCharacters: number;

  constructor(minCharacters: number) {
    this.#minCharacters = minCharacters;
  }

  /** Whether there are more sensitive values than the limit, so that some may not have been collected. */
  get isTooMany(): boolean {
    return this.#texts.size > MAX_SECRETS;
  }

  /** Collects all scalar values inside properties that have one of the names, at any depth. */
  collectNamed(value: Value, names: ReadonlySet<string>, under: string | null = null): void {
    if (names.size === 0 || this.isTooMany) return;
    if (Array.isArray(value)) {
      for (const item of value as readonly Value[]) this.collectNamed(item, names, under);
    } else if (isContext(value)) {
      for (const [key, inner] of Object.entries(value))
        this.collectNamed(inner, names, under ?? (names.has(key) ? key : null));
    } else if (under !== null) {
      if (zonesIn(value) === ZONED_DATE_TIME) this.collectNamed(withOffsets(value), names, under);
      const text = searchableText(value);
      if (text !== null && text.length >= this.#minCharacters) this.#texts.set(text, under);
    }
  }

  /** Returns the name of a sensitive value that occurs anywhere in `value`, even in a key or as a substring, or null. */
  find(value: Value): string | null {
    if (this.#texts.size === 0) return null;
    if (Array.isArray(value)) return this.#findFirst(value as readonly Value[]);
    if (isContext(value)) return this.#findFirst([...Object.keys(value), ...Object.values(value)]);
    const text = searchableText(value);
    if (text === null) return null;
    for (const [secret, name] of this.#texts) if (text.includes(secret)) return name;
    return null;
  }

  #findFirst(values: readonly Value[]): string | null {
    for (const value of values) {
      const found = this.find(value);
      if (found !== null) return found;
    }
    return null;
  }
}

/** Returns a scalar's text for a comparison that ignores case, or null if the value is not distinctive. */
function searchableText(value: Value): string | null {
  if (typeof value === 'string') return value.toLowerCase();
  if (value instanceof Temporal) return value.text.toLowerCase();
  return isFeelNumber(value) ? String(value) : null;
}
