/** Expressions in JUEL, which Camunda 7 runs in decision models beside FEEL. They are translated as in processes. */
import { shown } from '../../data/xml/shown.ts';
import { translateJuel } from '../../feel/camunda/juel/translate.ts';
import { ParseError } from '../../feel/check-text.ts';
import { parseExpression } from '../../feel/parse-expression.ts';
import type { SourceText } from '../model.ts';
import type { Report } from '../report.ts';

/** This prefix makes a translated JUEL input entry mention `?`, so FEEL treats it as a condition even if the input is a boolean. */
const AS_CONDITION = '? = ? and (';

/** The files that have been warned that JUEL behaves differently here. One warning for each file is enough. */
const warned = new WeakSet<Report>();

/** Translates JUEL into FEEL. If there is no translation, it reports that and returns null. */
export function feelOfJuel(juel: SourceText, isInputEntry: boolean, report: Report): SourceText | null {
  const { translation, placeAt } = translate(juel);
  if (translation.kind === 'refused') {
    const message = `${shown(juel.text.trim())} is not translated from JUEL into FEEL: ${translation.message}`;
    report.at('SUTRA.DMN.LANGUAGE_UNSUPPORTED', placeAt(translation.offset), message);
    return null;
  }
  if (!warned.has(report)) {
    warned.add(report);
    const message =
      'in the JUEL of this file a variable that does not exist is null, and arithmetic is decimal; Camunda 7 fails the decision, and calculates in binary';
    report.warningAt('SUTRA.DIALECT.BEHAVIOUR_DIFFERS', placeAt(0), message);
  }
  const [before, after] = isInputEntry ? [AS_CONDITION, ')'] : ['', ''];
  return {
    text: `${before}${translation.text}${after}`,
    placeAt: (index) => placeAt(translation.offsets[index - before.length] ?? 0),
  };
}

/** Whether the text is valid JUEL but not valid FEEL. Before Camunda 7.13, an expression that named no language was JUEL. */
export function isOnlyJuel(source: SourceText): boolean {
  try {
    parseExpression(source.text, { dialect: 'camunda' });
    return false;
  } catch (error) {
    if (!(error instanceof ParseError)) throw error;
    return translate(source).translation.kind === 'feel';
  }
}

/** In decision models JUEL may be written without `${…}`. */
function translate({ text, placeAt }: SourceText): {
  readonly translation: ReturnType<typeof translateJuel>;
  readonly placeAt: SourceText['placeAt'];
} {
  if (/^\s*[$#]\{/.test(text)) return { translation: translateJuel(text, { isExact: true }), placeAt };
  return {
    translation: translateJuel(`\${${text}}`, { isExact: true }),
    placeAt: (offset) => placeAt(Math.min(Math.max(offset - 2, 0), text.length)),
  };
}
