/** Translates the JUEL of a model into FEEL, and keeps its source positions for error messages. */
import { shown } from '../../data/xml/shown.ts';
import { rewritten, stringLiteral, type Written } from '../../data/xml/source-text.ts';
import { DECISION_RESULT } from '../../feel/camunda/juel/decision-result.ts';
import { quoted } from '../../feel/camunda/juel/feel-text.ts';
import type { Replacements } from '../../feel/camunda/juel/paths.ts';
import { type JuelOptions, translateJuel } from '../../feel/camunda/juel/translate.ts';
import { ALL_VARIABLES } from '../../feel/camunda/names.ts';
import type { WhenMissing } from '../../notations/bpmn/required-variables.ts';
import { readsBean } from '../camunda7/beans.ts';
import { type DialectContext, leaveToWorker } from '../dialect-context.ts';
import { noteVariables } from './variables.ts';

const JUEL = /[$#]\{/;

export function isJuel(text: string): boolean {
  return JUEL.test(text);
}

/** These names of Camunda 7 are spelled differently here. Its `loopCounter` counts from 0, and BPMN's from 1. */
const RENAMED = [
  ['loopCounter', 'loopCounter - 1'],
  ['execution.processBusinessKey', 'businessKey'],
  ['execution.businessKey', 'businessKey'],
] as const;
const WITH_BPMN_COUNTS: Replacements = new Map([
  ...RENAMED,
  ['nrOfInstances', 'numberOfInstances'],
  ['nrOfActiveInstances', 'numberOfActiveInstances'],
  ['nrOfCompletedInstances', 'numberOfCompletedInstances'],
]);
/** A Camunda 7 process keeps the names `nrOf…Instances`, so BPMN's names for these counts are free for variables. */
const OF_CAMUNDA7: Replacements = new Map([...RENAMED, [ALL_VARIABLES, `\`${ALL_VARIABLES}\``]]);
const AFTER_DECISION: Replacements = new Map([...OF_CAMUNDA7, [DECISION_RESULT, DECISION_RESULT]]);

export function replacementsOf(context: DialectContext): Replacements {
  if (context.hasDecisionResult === true) return AFTER_DECISION;
  if (!context.isCamunda7) return WITH_BPMN_COUNTS;
  if (context.activityId === undefined) return OF_CAMUNDA7;
  return new Map([...OF_CAMUNDA7, ['execution.currentActivityId', quoted(context.activityId)]]);
}

function optionsOf(context: DialectContext): JuelOptions {
  return { replacements: replacementsOf(context), isExact: context.isExactJuel };
}

/** Translates `${…}` into FEEL. It returns null after reporting an error, or if a worker sets the output instead. */
export function feelOfJuel(
  context: DialectContext,
  juel: Written,
  whenMissing?: WhenMissing,
): Written | null {
  const ofBean = readsBean(context, juel.text) ? leaveToWorker(context, juel, null) : undefined;
  if (ofBean !== undefined) return ofBean;
  const translation = tryJuel(context, juel, whenMissing);
  if (typeof translation !== 'string') return translation;
  const refused = translateJuel(juel.text, optionsOf(context));
  const isCode = refused.kind === 'refused' && ['call', 'bean', 'assignment'].includes(refused.reason);
  const variable = isCode ? leaveToWorker(context, juel, null) : undefined;
  if (variable !== undefined) return variable;
  const offset = refused.kind === 'refused' ? refused.offset : 0;
  const message = `${shown(juel.text.trim())} is not translated into FEEL: ${translation}`;
  context.report.at('SUTRA.DIALECT.EXPRESSION_REFUSED', juel.inside(offset), message);
  return null;
}

/** Translates JUEL into FEEL. If there is no translation, it returns the reason as a string and reports nothing. */
export function tryJuel(
  context: DialectContext,
  juel: Written,
  whenMissing: WhenMissing = 'fails',
): Written | string {
  const translation = translateJuel(juel.text, optionsOf(context));
  if (translation.kind === 'refused') return translation.message;
  noteVariables(context, juel, whenMissing);
  // The first translation decides what is refused or left to a worker. The one with Java's calls covers fewer expressions.
  const hasJavaCalls = context.isExactJuel && /[([]/.test(juel.text);
  const exact = hasJavaCalls
    ? translateJuel(juel.text, { hasJavaCalls, ...optionsOf(context) })
    : translation;
  const { text, offsets } = exact.kind === 'feel' && exact.text !== translation.text ? exact : translation;
  return rewritten(juel, text, offsets);
}

/** Translates a value that contains JUEL. Any other value becomes a string literal. */
export function feelOfValue(context: DialectContext, written: Written): Written | null {
  return isJuel(written.text) ? feelOfJuel(context, written) : stringLiteral(written);
}
