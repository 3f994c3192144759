/** Parts of the model that only files of other engines produce (bpmn/vendor-semantics.ts). */
import type { Place } from '../../base/engine-error.ts';
import type { CompiledExpression } from '../feel.ts';

/**
 * The pull channel of calls whose job type is computed. A package that has it accepts tasks under any name, and the
 * `task:` policy of this channel applies to the names that have no channel of their own.
 */
export const ANY_JOB_TYPE = '*';

/**
 * The channel of waits whose message name is computed. A module that has it takes messages of any name from the Camunda
 * APIs, and each wait is on the channel of the name that it has computed.
 */
export const ANY_MESSAGE = '*message';

/** The channel of a message is its name, with `-` for spaces. */
export function channelOfMessage(name: string): string {
  return name.trim().replace(/\s+/g, '-');
}

/** A task creates its job with these settings. */
export interface JobDefinition {
  /** This expression gives the channel when the task begins. If it is null, the implementation names the channel. */
  readonly type: CompiledExpression | null;
  /** This expression gives the number of attempts. If it is null, the channel's number or the operator's default applies. */
  readonly retries: CompiledExpression | null;
  /** Headers that HTTP could not carry, such as values of several lines. Workers get them unchanged. */
  readonly headers: Readonly<Record<string, string>>;
  readonly code?: CodeWork;
}

/** The header in which a worker gets the `facts` of `CodeWork` and the values of its operands, as JSON. */
export const CODE_HEADER = 'sutra-work';

/** Code of another engine that a task stands for. */
export interface CodeWork {
  readonly facts: CodeFacts;
  readonly operands: readonly CodeOperand[];
}

/** These facts describe the code to a worker, which reads them by the names of these fields. */
export interface CodeFacts {
  readonly kind: 'class' | 'bean' | 'expression' | 'script' | 'connector' | 'other';
  readonly class?: string;
  readonly bean?: string;
  readonly method?: string;
  readonly arguments?: readonly [];
  readonly expression?: string;
  readonly language?: string;
  readonly script?: string;
  readonly resource?: string;
  readonly connector?: string;
  readonly outputs?: Readonly<Record<string, string>>;
  readonly resultVariable?: string;
  /** A listener has its event, as the model names it, and the id of its element. */
  readonly event?: string;
  readonly element?: string;
  /** A task listener has an id that is unique within its user task, and that task as it will be. */
  readonly listener?: string;
  readonly task?: Readonly<Record<string, unknown>>;
}

/** An argument of a method, an injected field or an input of a connector. */
export interface CodeOperand {
  readonly group: 'arguments' | 'fields' | 'inputs';
  readonly name: string;
  /** This is the text that the author wrote. */
  readonly text: string;
  /** If the operand is only a variable, this is its name. */
  readonly variable: string | null;
  /** This is null if the text has no translation. */
  readonly expression: CompiledExpression | null;
}

export interface SignalOptions {
  /** Gives the name when the event is reached; `name` is then the text that the author wrote. */
  readonly computedName?: CompiledExpression;
}

export interface SignalThrowOptions extends SignalOptions {
  /** Only the process that throws the signal receives it. */
  readonly isInInstance?: true;
  /** The payload has all visible variables except the business key. The entries of `body` override them. */
  readonly hasAllVariables?: true;
}

/** These options belong to an event that throws an error or an escalation. */
export interface CodeOptions {
  /** Gives the code when the event is reached; the model's code is then the text that the author wrote. */
  readonly computedCode?: CompiledExpression;
  readonly message?: CompiledExpression;
}

/** A channel that a file uses without an author having declared it. */
export interface ChannelRequest {
  readonly name: string;
  /** With `work`, workers take tasks from the channel. With `catch` messages come in on it, and with `throw` they go out. */
  readonly use: 'work' | 'catch' | 'throw';
  readonly place: Place;
  /** The name of the message, if it is not that of the channel. */
  readonly messageName?: string;
  /** The channel's tasks take their priority from the header `priority`. */
  readonly hasPriority?: boolean;
  /** The work is that of a registered function. */
  readonly isFunction?: true;
  /** A Camunda 8 model catches the message. */
  readonly isPublished?: true;
  /** The messages are posted to this address. */
  readonly url?: string;
  /** The work is a request that the engine sends. A null origin is computed. */
  readonly http?: { readonly origin: string | null; readonly contentType: string };
}

/** A message of another engine's model brings its correlation key in a header, or else in a field of its payload. */
const FIELD_OF_HEADER = { 'correlation-key': 'correlationKey', 'business-key': 'businessKey' } as const;

type KeyHeader = keyof typeof FIELD_OF_HEADER;

/** Returns the FEEL that reads the key from a message. */
export function keyExpression(header: KeyHeader): string {
  const inHeader = `get value(header, "${header}")`;
  return `if ${inHeader} != null then ${inHeader} else payload.${FIELD_OF_HEADER[header]}`;
}

/** Tells a sender where the FEEL of an alias looks for the key. The result is null for FEEL that is more than a path. */
export function describeKey(feel: string): string | null {
  const header = (Object.keys(FIELD_OF_HEADER) as KeyHeader[]).find((each) => keyExpression(each) === feel);
  if (header !== undefined) return `the header ${header} or the field ${FIELD_OF_HEADER[header]}`;
  const [, root, path] = /^\s*=?\s*(\w+)\.([\w.]{1,200})\s*$/.exec(feel) ?? [];
  if (path === undefined) return null;
  if (root === 'header') return `the header ${path}`;
  // Any other name is the model's own for the payload, which a sender must not repeat.
  return root === 'event' ? `the CloudEvent's ${path}` : `the field ${path}`;
}
