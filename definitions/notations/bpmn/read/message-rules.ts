/** Reads the rules that check and hide the content of a message: `q:validators`, `q:onValidation` and `q:redactors`. */
import { RE2JS, RE2JSException } from 're2js';
import { attributeOf, type XmlElement } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import { allHitsOf } from '../../../dmn/file-decisions.ts';
import type { MessageRules, SourceDefinition } from '../../../model/messaging.ts';
import { Q_NAMESPACE } from '../namespaces.ts';
import { qChild, type ReadContext } from './context.ts';
import { findDecisionFile, findTemplate } from './package-files.ts';

const MODES = ['route', 'reject', 'error'] as const;

/** Reads the rules for an element's `q:source`. The process gives the defaults, except to the answer of a call. */
export function readMessageRules(
  context: ReadContext,
  element: XmlElement,
  source: XmlElement,
): { rules?: MessageRules } {
  const isCall = element.localName === 'serviceTask' || element.localName === 'businessRuleTask';
  const nearest = (name: string): XmlElement | null =>
    childrenOf(source, name)[0] ??
    qChild(element, name) ??
    (isCall || context.process === undefined ? null : qChild(context.process, name));
  const [validators, redactors, onValidation] = [
    nearest('validators'),
    nearest('redactors'),
    nearest('onValidation'),
  ];
  if ((validators ?? redactors ?? onValidation) === null) return {};
  const rules: MessageRules = {
    validators: childrenOf(validators, 'complexValidator').flatMap(
      (validator) =>
        findDecisionFile(context, validator, attributeOf(validator, 'source') ?? '', allHitsOf) ?? [],
    ),
    redactors: childrenOf(redactors, 'redactor').flatMap((redactor) => {
      const name = `${(attributeOf(redactor, 'ref') ?? '').replace(/\.hbs$/, '')}.hbs`;
      const code = 'SUTRA.VALIDATE.REDACTOR_NOT_FOUND';
      return findTemplate(context, redactor, ['redactors', name], 'text/plain', code)?.expression ?? [];
    }),
    mode: MODES.find((mode) => onValidation !== null && mode === attributeOf(onValidation, 'mode')) ?? null,
    errorCode: onValidation && attributeOf(onValidation, 'errorCode'),
  };
  return { rules };
}

function childrenOf(parent: XmlElement | null, name: string): readonly XmlElement[] {
  return (
    parent?.children.filter(({ namespace, localName }) => namespace === Q_NAMESPACE && localName === name) ??
    []
  );
}

/**
 * In the original format a pattern is a regular expression. Otherwise `*` is a wildcard, and a pattern with signs that
 * only regular expressions have is tried as both.
 */
export function readTypePattern(
  context: ReadContext,
  source: XmlElement,
  pattern: string,
): SourceDefinition['messageType'] {
  const wildcard = { kind: 'pattern', pattern } as const;
  if (!context.isOriginalFormat && !/[\\|([{+?^$]/.test(pattern)) return wildcard;
  try {
    const expression = RE2JS.compile(pattern);
    return {
      ...wildcard,
      matches: (type) => expression.matches(type),
      hasWildcards: !context.isOriginalFormat,
    };
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error;
    if (context.isOriginalFormat && /[\\|([{+?^$]/.test(pattern)) {
      const message = `messageTypePattern ${shown(pattern)} is no regular expression that can be matched in linear time`;
      context.report.error('SUTRA.Q.VALUE_INVALID', source, message);
    }
    return wildcard;
  }
}
