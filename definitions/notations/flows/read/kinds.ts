/** The kinds of value in a flow. Each has both its reader and its JSON Schema (docs/flow.schema.json), so the two cannot differ. */
import { isXmlName } from '../../../data/xml/schema-values.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { Written } from '../../../data/xml/source-text.ts';
import { FeelSyntaxError } from '../../../feel.ts';
import { MARKS } from '../../../model/intended.ts';
import type { QAttributeKind } from '../../bpmn/q-elements.ts';
import { isFieldPath, isVariableName, valueProblem } from '../../bpmn/q-values.ts';
import { sharedExpression } from '../../bpmn/shared-parts.ts';
import { either, listOf, mapped, named, type Kind as YamlKind } from '../../yaml/kinds.ts';
import { flag, indexOf } from '../../yaml/scalars.ts';
import { NamedSchema, type Schema } from '../../yaml/schema.ts';
import type { YamlValue } from '../../yaml/value.ts';
import type { Intended, Start, Steps } from '../flow.ts';

/** The steps of a file. */
export interface TopSteps {
  /** This is empty if the flow is started by its id. */
  readonly starts: readonly Start[];
  readonly steps: Steps;
}

/** Kinds reach the reader of steps through this interface. */
export interface StepsReader {
  /** Reads the top-level list of steps, which may begin with `start`. */
  readonly topSteps: (value: YamlValue) => TopSteps | null;
  /** Reads a list of steps that is nested in a step. */
  readonly steps: (value: YamlValue) => Steps | null;
}

export type Kind<Value> = YamlKind<Value, StepsReader>;

const VARIABLE_PATTERN = '^[\\p{L}_][\\p{L}\\p{N}_]*$';

/** Creates the reader of a string that is validated like a q attribute of the given kind. */
function checkedText(what: string, kind: QAttributeKind, schema: Schema): Kind<Written> {
  return {
    what,
    schema: new NamedSchema(kind, schema),
    read: (value) => {
      const text = readString(value, what, NEVER_NUMBERS.includes(kind));
      const problem = text === null ? null : valueProblem(kind, text.text);
      return problem === null ? text : value.invalid(`${value.what}: ${problem}`);
    },
  };
}

/** Reads a YAML string. For another scalar, the error suggests quotes, unless `isNeverNumber` says that they would not help. */
export function readString(value: YamlValue, what: string, isNeverNumber = false): Written | null {
  if (value.scalarKind === 'text') return value.written;
  const isQuotable = value.scalarKind !== null && !isNeverNumber;
  return value.mustBe(isQuotable ? `${what}: put it in quotes` : what);
}

/** No valid value of these kinds looks like a number to YAML. */
const NEVER_NUMBERS: readonly QAttributeKind[] = ['variable', 'media-type', 'duration'];

const SHORT_TEXT = { type: 'string', minLength: 1, maxLength: 255 };

export const name = checkedText('text', 'text', SHORT_TEXT);
export const schemaUrn = checkedText('a schema, as urn:<folder>', 'schema', {
  type: 'string',
  pattern: '^urn:',
});
export const code = checkedText('a code', 'text', SHORT_TEXT);
export const channel = checkedText('the name of a channel', 'channel', {
  ...SHORT_TEXT,
  pattern: '^\\S+$',
});
export const variable = checkedText('the name of a variable', 'variable', {
  ...SHORT_TEXT,
  pattern: VARIABLE_PATTERN,
});
export const headerName = checkedText('the name of a header', 'header-name', SHORT_TEXT);
export const mediaType = checkedText('a media type, as application/json', 'media-type', SHORT_TEXT);
export const duration = checkedText('an ISO-8601 duration, as PT5M', 'duration', {
  type: 'string',
  pattern: '^P',
});

/** Creates the reader of a number whose source text is validated like a q attribute of the given kind. */
function checkedNumber(what: string, kind: QAttributeKind, schema: Schema): Kind<Written> {
  return {
    what,
    schema,
    read: (value) => {
      if (value.scalarKind !== 'number') return value.mustBe(what);
      const { written } = value;
      const problem = written === null ? null : valueProblem(kind, written.text);
      return problem === null ? written : value.invalid(`${value.what}: ${problem}`);
    },
  };
}

export const positiveInteger = checkedNumber('a whole number', 'positive-integer', {
  type: 'integer',
  minimum: 1,
  maximum: 999_999_999,
});
export const coefficient = checkedNumber('a number of at least 1', 'coefficient', {
  type: 'number',
  minimum: 1,
  maximum: 9_999,
});

/** `true` or `false`, as text with its place. */
export const writtenFlag: Kind<Written> = {
  what: flag.what,
  schema: flag.schema,
  read: (value) => (value.scalarKind === 'boolean' ? value.written : value.mustBe(flag.what)),
};

/** Creates a reader that accepts only the given words. */
export function choice(...allowed: readonly string[]): Kind<Written> {
  const what = allowed.join(' or ');
  return {
    what,
    schema: { enum: allowed },
    read: (value) => {
      const text = readString(value, what, true);
      if (text === null || allowed.includes(text.text)) return text;
      return value.invalid(`${value.what} is ${shown(text.text)}; it must be ${what}`);
    },
  };
}

const mark = named('finding', choice(...MARKS));

/** Reads the name of one finding, or a list of them. */
export const intended: Kind<Intended> = either(
  (value) => !value.isList,
  mapped(mark, (one) => [one]),
  listOf(mark, (_, list) => list.what),
);

export const id: Kind<Written> = {
  what: 'an id',
  schema: new NamedSchema('id', { ...SHORT_TEXT, pattern: '^[\\p{L}_][\\p{L}\\p{M}\\p{N}._-]*$' }),
  read: (value) => {
    const text = readString(value, 'an id', true);
    if (text === null || isXmlName(text.text)) return text;
    return value.invalid(
      `${value.what} is ${shown(text.text)}; an id has letters, digits, "-", "_" and ".", begins with a letter or "_", and is at most 255 characters long`,
    );
  },
};

/** A variable, or a dotted path into one. */
export const path: Kind<Written> = {
  what: 'a variable or a dotted path, as order.total',
  schema: SHORT_TEXT,
  read: (value) => {
    const text = readString(value, path.what, true);
    if (text === null || text.text.split('.').every(isVariableName)) return text;
    return value.invalid(`${value.what} is ${shown(text.text)}; write ${path.what}`);
  },
};

export const field: Kind<Written> = {
  what: 'a field or a dotted path, as charge.status',
  schema: SHORT_TEXT,
  read: (value) => {
    const text = readString(value, field.what);
    if (text === null || isFieldPath(text.text)) return text;
    return value.invalid(`${value.what} is ${shown(text.text)}; write ${field.what}`);
  },
};

/** Matches the numbers that FEEL accepts. YAML also has hexadecimal numbers, infinities and a leading plus. */
const FEEL_NUMBER = /^-?(?:\d+(?:\.\d+)?|\.\d+)(?:[eE][+-]?\d+)?$/;

const EXPRESSION_SCHEMA = new NamedSchema('expression', {
  description: 'FEEL, with or without a leading "=".',
  type: ['string', 'number', 'boolean'],
});

/** The kind of a key that takes nothing but an expression, so that its `=` may be left out. */
export const expression: Kind<Written> = {
  what: 'a FEEL expression',
  schema: EXPRESSION_SCHEMA,
  read: (value) => {
    if (value.isNothing) {
      return value.invalid(`${value.what} is empty; write a FEEL expression, for null: =null`);
    }
    const { written } = value;
    if (written === null) {
      const start = value.isList ? '[' : '{';
      return value.mustBe(`a FEEL expression; write this one in quotes, as '=${start}…'`);
    }
    if (value.scalarKind === 'number' && !FEEL_NUMBER.test(written.text)) {
      return value.invalid(
        `${value.what} is ${shown(written.text)}, which is no number of FEEL; write it in decimal digits, or a text in quotes`,
      );
    }
    return checkExpression(value, written) ? written : null;
  },
};

/** Other engines' expressions, `${…}` and `#{…}`, are never valid FEEL. */
export function isOfOtherEngine(text: string): boolean {
  return /^\s*[$#]\{/.test(text);
}

/** Returns whether the text is a valid FEEL expression, and reports an error if not. */
export function checkExpression(value: YamlValue, written: Written): boolean {
  const { text } = written;
  if (text.trim() === '') {
    value.invalid(`${value.what} is blank; write a FEEL expression`);
    return false;
  }
  if (isOfOtherEngine(text)) {
    const message = `${value.what} is ${shown(text.trim())}, the syntax of another engine; write FEEL, as =amount > 100`;
    value.invalid(message);
    return false;
  }
  try {
    sharedExpression(text);
    return true;
  } catch (error) {
    if (error instanceof FeelSyntaxError) {
      const message = `${value.what}: ${shown(text.trim())} is no FEEL expression: ${error.message}`;
      value.file.error(error.code, message, written.inside(indexOf(text, error)));
    } else if (error instanceof RangeError) {
      // The parser is recursive, so deep nesting overflows its stack.
      value.file.error('SUTRA.FEEL.SYNTAX_INVALID', `${value.what} is nested too deep`, written.place());
    } else throw error;
    return false;
  }
}

/** The names under which the JSON Schema's `definitions` hold the lists of steps. */
export const STEPS_SCHEMA = 'steps';
export const TOP_STEPS_SCHEMA = 'flow-steps';

/** Reads a list of at least one step. */
export const steps: Kind<Steps> = {
  what: 'a list of steps',
  schema: { type: 'array', minItems: 1, allOf: [{ $ref: `#/definitions/${STEPS_SCHEMA}` }] },
  read: (value, reader) => unlessEmpty(value, reader.steps(value)),
};

/** Reads a list of steps that may be empty. The flow then continues after the enclosing step. */
export const stepsOrNone: Kind<Steps> = {
  what: 'a list of steps',
  schema: { $ref: `#/definitions/${STEPS_SCHEMA}` },
  read: (value, reader) => reader.steps(value),
};

export const topSteps: Kind<TopSteps> = {
  what: 'a list of steps',
  schema: { $ref: `#/definitions/${TOP_STEPS_SCHEMA}` },
  read: (value, reader) => unlessEmpty(value, reader.topSteps(value)),
};

function unlessEmpty<Read>(value: YamlValue, read: Read | null): Read | null {
  if (read === null || !value.isEmptyList) return read;
  return value.error('SUTRA.FLOWS.EMPTY', `${value.what} has no steps; write at least one`);
}
