/** Validates the values of q attributes by their type. */
import { parseDuration } from '../../../base/iso8601.ts';
import { shown } from '../../data/xml/shown.ts';
import { RESULT_FORMS } from '../../feel/camunda/names.ts';
import { MARKS } from '../../model/intended.ts';
import { schemaNameOf } from '../../model/messaging.ts';
import type { QAttributeKind } from './q-elements.ts';

/** The longest name of a channel, variable, alias, parameter or header. The engine's tables index these names. */
export const MAX_NAME_LENGTH = 255;

const VARIABLE_NAME = /^[\p{L}_][\p{L}\p{N}_]*$/u;
const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;
const MEDIA_TYPE = /^[!#$&^_.+0-9A-Za-z-]+\/[!#$&^_.+0-9A-Za-z-]+(?:\s*;\s*[\w.-]+=(?:[\w.-]+|"[^"]*"))*$/;

/** Whether FEEL can name it without quoting: letters, digits and `_`, not starting with a digit. */
export function isVariableName(name: string): boolean {
  return name.length <= MAX_NAME_LENGTH && VARIABLE_NAME.test(name);
}

/** Camunda takes nearly any name, and its FEEL reads it between backticks. A dot would begin a path. */
export function isCamundaName(name: string): boolean {
  return name.length <= MAX_NAME_LENGTH && name.trim() === name && /^[^`.@\p{C}]+$/u.test(name);
}

/** A field's name comes from another system, so it need not be one of FEEL. There are no wildcards or indexes. */
export function isFieldPath(path: string): boolean {
  return path.length <= MAX_NAME_LENGTH && path.split('.').every((key) => /^[\p{L}\p{N}_$@#:-]+$/u.test(key));
}

/** Says why a channel's name is invalid, or returns null if it is valid. */
export function channelNameProblem(name: string): string | null {
  if (name.length > MAX_NAME_LENGTH) {
    return `has ${name.length} characters, the limit is ${MAX_NAME_LENGTH}`;
  }
  return name !== '' && !/[\s\p{Cc}]/u.test(name) ? null : 'is no channel name: write one without spaces';
}

type Check = ((value: string) => string | null) & { readonly choices?: readonly string[] };

const CHECKS: Readonly<Record<QAttributeKind, Check>> = {
  text: textProblem,
  variable: (value) =>
    isVariableName(value) ? null : 'is no variable name: letters, digits and _, at most 255, no digit first',
  fields: (value) =>
    value.trim().split(/\s+/).every(isFieldPath)
      ? null
      : 'is no list of fields: write it as id charge.status',
  channel: channelNameProblem,
  'header-name': (value) =>
    value.length <= MAX_NAME_LENGTH && HEADER_NAME.test(value) ? null : 'is no header name',
  'media-type': (value) =>
    value.length <= MAX_NAME_LENGTH && MEDIA_TYPE.test(value)
      ? null
      : 'is no media type: write it as application/json',
  schema: (value) => (schemaNameOf(value) === null ? 'is no schema: write urn:<folder of schemas/>' : null),
  boolean: either('true', 'false'),
  expression: (value) => (value.trim() === '' ? 'is blank: write a FEEL expression' : null),
  setting: (value) => (value.trim() === '' ? 'is blank' : null),
  duration: (value) => {
    const duration = parseDuration(value);
    if (!duration.ok) {
      return duration.message;
    }
    return duration.ms > 0 ? null : 'must be longer than PT0S';
  },
  'positive-integer': (value) =>
    /^[1-9]\d{0,8}$/.test(value) ? null : 'is no whole number from 1 to 999999999',
  coefficient: (value) => (/^[1-9]\d{0,3}(?:\.\d{1,9})?$/.test(value) ? null : 'is no number from 1 to 9999'),
  'on-no-match': either('error', 'skip'),
  'on-validation': oneOf(['route', 'reject', 'error']),
  'loop-scope': oneOf(['run']),
  'exit-scope': oneOf(['process', 'loop', 'run']),
  'exit-status': oneOf(['completed', 'terminated']),
  overlap: oneOf(['allow', 'skip']),
  finding: oneOf(MARKS),
  'reply-mode': oneOf(['native']),
  binding: oneOf(['caller', 'latest', 'version', 'versionTag']),
  'result-form': oneOf(RESULT_FORMS),
  'all-or-none': either('all', 'none'),
  'on-conflict': either('reject', 'correlate'),
  ack: either('on-persist', 'on-complete'),
};

/** Says why the value is invalid, in words that follow the attribute's name. It returns null for a valid value. */
export function valueProblem(kind: QAttributeKind, value: string): string | null {
  const problem = CHECKS[kind](value);
  return problem === null || problem.startsWith(shown(value)) ? problem : `${shown(value)} ${problem}`;
}

function textProblem(value: string): string | null {
  if (value.trim() === '') {
    return 'is blank';
  }
  return value.length > MAX_NAME_LENGTH
    ? `has ${value.length} characters, the limit is ${MAX_NAME_LENGTH}`
    : null;
}

/** Lists the values of a kind that has only a few. */
export function choicesOf(kind: QAttributeKind): readonly string[] | null {
  return CHECKS[kind].choices ?? null;
}

function oneOf(choices: readonly string[], problem = `is none of ${choices.join(', ')}`): Check {
  return Object.assign((value: string) => (choices.includes(value) ? null : problem), { choices });
}

function either(one: string, other: string): Check {
  return oneOf([one, other], `is neither "${one}" nor "${other}"`);
}
