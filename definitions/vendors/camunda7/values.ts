/** Translates the values of Camunda 7's mappings into FEEL: strings, expressions, lists and maps. */
import type { XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import {
  filled,
  joined,
  trimmed,
  type Written,
  writtenText,
  stringLiteral,
} from '../../data/xml/source-text.ts';
import { contextParts } from '../../feel/camunda/juel/feel-text.ts';
import { isFeelLanguage } from '../../notations/bpmn/expressions.ts';
import {
  type DialectContext,
  labelOf,
  leaveToWorker,
  textAt,
  refuse,
  warnOfDifference,
  inElement,
} from '../dialect-context.ts';
import { feelOfValue, isJuel, tryJuel } from '../juel/written.ts';
import { tryScript } from '../script/translate.ts';
import { ownAttribute } from '../vendor-settings.ts';

/** Translates the value of a parameter or map entry. It returns null after an error, or if a worker sets the output itself. */
export function feelOfHolder(context: DialectContext, holder: XmlElement): Written | null {
  const [inner] = holder.children;
  return inner === undefined ? feelOfText(context, holder) : feelOfElement(context, inner);
}

function feelOfText(context: DialectContext, element: XmlElement): Written | null {
  const text = trimmed(writtenText(context.document, element));
  return text.text === '' ? textAt(context, element, 'null') : feelOfValue(context, text);
}

function feelOfElement(context: DialectContext, element: XmlElement): Written | null {
  switch (element.localName) {
    case 'list':
      return feelOfList(inside(context), element);
    case 'map':
      return feelOfMap(inside(context), element);
    case 'value':
    case 'string':
    case 'expression':
      return feelOfText(context, element);
    default: {
      const text = trimmed(writtenText(context.document, element));
      const format = ownAttribute(context, element, 'scriptFormat')?.text.trim() ?? '';
      if (element.localName === 'script' && text.text !== '')
        return feelOfScript(context, format, text, 'value');
      const resource =
        element.localName === 'script' ? filled(ownAttribute(context, element, 'resource')) : null;
      const variable = resource === null ? undefined : leaveToWorker(context, resource, format, true);
      if (variable !== undefined) return variable;
      const message = `${labelOf(element)} is not run: write the value as an expression, \${…}`;
      return refuse(context, 'SUTRA.DIALECT.CODE_NOT_EXECUTED', textAt(context, element, ''), message);
    }
  }
}

/** Translates a script that gives a value. It returns null after an error, or if a worker sets the output itself. */
export function feelOfScript(
  context: DialectContext,
  format: string,
  script: Written,
  use: 'value' | 'event',
): Written | null {
  // The line break ends a comment on the last line.
  if (isFeelLanguage(format)) return joined(script, [script, '\n']);
  if (format.toLowerCase() === 'juel') return feelOfValue(context, script);
  const feel = context.isCamunda7 ? tryScript(context, format, script, use) : 'it has no translation';
  if (typeof feel !== 'string') return feel;
  const variable = leaveToWorker(context, script, format);
  if (variable !== undefined) return variable;
  const message = `the script in ${shown(format)} is not run: ${feel}; write the value as an expression, \${…}, or let a worker compute it in a task`;
  return refuse(context, 'SUTRA.DIALECT.CODE_NOT_EXECUTED', script, message);
}

/** Returns the context for an item of a list or map. A worker can compute only a whole output, not one of its items. */
function inside(context: DialectContext): DialectContext {
  return context.site?.side === 'after' ? { ...context, site: null } : context;
}

function feelOfList(context: DialectContext, list: XmlElement): Written | null {
  const read = list.children.flatMap((item) => feelOfElement(context, item) ?? []);
  if (read.length < list.children.length) return null;
  const listed = read.flatMap((item, index) => (index === 0 ? [item] : [', ', item]));
  return joined(textAt(context, list, ''), ['[', ...listed, ']']);
}

/** If several entries have the same key, the last one counts. */
function feelOfMap(context: DialectContext, map: XmlElement): Written | null {
  const at = textAt(context, map, '');
  const entries = map.children.flatMap((entry) => {
    const [key, value] = [ownAttribute(context, entry, 'key'), feelOfHolder(context, entry)];
    return key === null || value === null ? [] : [[key.text, value] as const];
  });
  if (entries.length < map.children.length) return null;
  const keys = computedKeys(context, map);
  if (keys !== null) {
    const puts = entries.flatMap(([, value], index) => [
      ', juelText(',
      keys[index] ?? '',
      ', null), ',
      value,
      ')',
    ]);
    return joined(at, ['context put('.repeat(entries.length), '{}', ...puts]);
  }
  const parts = contextParts(new Map(entries), ({ text }) => text);
  return joined(at, parts);
}

/** The keys of a map as FEEL, if any of them is an expression. A key that only a worker could compute stays text. */
function computedKeys(context: DialectContext, map: XmlElement): readonly Written[] | null {
  const keys = map.children.flatMap((entry) => ownAttribute(context, entry, 'key') ?? []);
  const computed = keys.find(({ text }) => isJuel(text));
  if (computed === undefined || !context.isExactJuel) return null;
  return keys.map((key) => {
    const feel = isJuel(key.text) ? tryJuel(context, key) : stringLiteral(key);
    if (typeof feel !== 'string') return feel;
    warnOfDifference(
      context,
      key,
      inElement(context, `this key stays the text of its expression, because ${feel}`),
    );
    return stringLiteral(key);
  });
}
