/**
 * Writes values into XML, HTML, CSV and YAML, where the right escaping depends on the text around a value.
 *
 * A template first renders its own text, with a `HOLE` for each value. A filler reads that text as its format does, and fills
 * the holes in their order. The compiler runs the same filler once over the whole template, to learn what each place is.
 */
import { CST, Lexer } from 'yaml';
import { parseYaml } from '../../../base/parse-yaml.ts';
import { csvCell, withoutFormula } from '../../data/formats/write-csv.ts';
import { escapeXml, requireXmlText } from '../../data/formats/xml-value.ts';
import { toPlainJson } from '../../data/values/plain-json.ts';
import type { Value } from '../../data/values/value.ts';
import { escapeJson, scalarText, written, type TemplateFormat } from './escaping.ts';

/** Marks the position of a value in rendered text. No template or stored value contains this character. */
export const HOLE = '\0';

export interface ValuePlace {
  /** Describes the position if no escaping can guarantee that a value stays intact there. */
  readonly doubt?: string | undefined;
}

/** Gives the value of the next hole. */
type Take = (place: ValuePlace) => Value;

/** @throws FormatError */
export type Filler = (text: string, take: Take) => string;

const PLAIN: ValuePlace = {};

/** Returns null for a format whose values are escaped at once. @param outline the whole template with its holes */
export function fillerOf(format: TemplateFormat, outline: string): Filler | null {
  if (format === 'xml' || format === 'html') return (text, take) => fillMarkup(text, take, format === 'html');
  if (format === 'csv' || format === 'tsv')
    return csvFiller(format === 'tsv' ? ['\t'] : delimitersOf(outline));
  return format === 'yaml' ? fillYaml : null;
}

function fill(text: string, take: Take, place: ValuePlace, write = scalarText): string {
  return text.replaceAll(HOLE, () => write(take(place)));
}

const MARKUP = /<!\[CDATA\[[^]*?(?:\]\]>|$)|<!--[^]*?(?:-->|$)|<(?:[^<>"']+|"[^"]*"|'[^']*')*>?|[^<]+/g;

function fillMarkup(text: string, take: Take, isHtml: boolean): string {
  const escaped = (part: string, doubt?: string): string =>
    fill(part, take, { doubt }, (value) => escapeXml(scalarText(value)));
  let isCode = false;
  return text.replaceAll(MARKUP, (part) => {
    const wasCode = isCode;
    if (isHtml && /^<\/?(?:script|style)\b/i.test(part)) isCode = !part.startsWith('</');
    if (!part.includes(HOLE)) return part;
    if (wasCode) return escaped(part, 'in a script or a style sheet');
    if (!part.startsWith('<')) return escaped(part);
    if (part.startsWith('<!--')) return escaped(part, 'in a comment');
    if (part.startsWith('<![CDATA[')) {
      const content = part.slice('<![CDATA['.length, -']]>'.length);
      // A CDATA section with markup usually holds a document that is parsed again, so values in it must be escaped.
      if (isHtml || /<\/?[a-z]/i.test(content) || !part.endsWith(']]>'))
        return escaped(part, 'in markup inside of a CDATA section');
      const doubt = /^\s*[[{][\s[{]*"/.test(content) ? 'in JSON inside of a CDATA section' : undefined;
      // A parser would turn a carriage return into a line feed, so it is written between two sections.
      const marked = fill(content, take, { doubt }, (value) =>
        requireXmlText(scalarText(value)).replaceAll('\r', HOLE),
      );
      return `<![CDATA[${marked.replaceAll(']]>', ']]]]><![CDATA[>').replaceAll(HOLE, ']]>&#13;<![CDATA[')}]]>`;
    }
    return part.replaceAll(/([^"']*)("[^"]*"|'[^']*'|["']|$)/g, (_, before: string, quoted: string) => {
      const isHandler = isHtml && /\s(?:on[a-z]+|style)\s*=\s*$/i.test(before);
      return (
        escaped(before, 'in a tag, outside of quotes') +
        escaped(quoted, isHandler ? 'in a script or a style sheet' : undefined)
      );
    });
  });
}

/** Lists the signs that may separate the cells, by the first row that has any. The most frequent one comes first. */
function delimitersOf(outline: string): readonly string[] {
  const row =
    outline
      .replaceAll(/"[^"]*"/g, '')
      .split('\n')
      .find((line) => /[\t;,|]/.test(line)) ?? ',';
  const found = ['\t', ';', ',', '|'].filter((sign) => row.includes(sign));
  return found.sort((one, other) => row.split(other).length - row.split(one).length);
}

/** Quotes enclose a whole cell (RFC 4180 §2), so a value in a part of a cell can make the whole cell need them. */
function csvFiller([delimiter = ',', other]: readonly string[]): Filler {
  const cells = new RegExp(`(?: *(?:"[^"]*")+)?[^${delimiter}\\r\\n]*`, 'g');
  const doubt =
    other === undefined
      ? undefined
      : `in a row whose delimiter may be ${JSON.stringify(delimiter)} or ${JSON.stringify(other)}`;
  return (text, take) =>
    text.replaceAll(cells, (cell) => {
      if (!cell.includes(HOLE)) return cell;
      if (cell === HOLE || cell === `"${HOLE}"`)
        return fill(cell, take, PLAIN, (value) => written(value, 'csv', cell !== HOLE));
      const isQuoted = /^".*"$/s.test(cell);
      if (!isQuoted && /^(?: *|=)"/.test(cell))
        return fill(cell, take, { doubt: 'in quotes that do not enclose the whole cell' }, (value) =>
          written(value, 'csv', true),
        );
      const own = isQuoted ? cell.slice(1, -1).replaceAll('""', '"') : cell;
      const strings: string[] = [];
      const filled = fill(own, take, { doubt: own.startsWith('=') ? 'in a formula' : doubt }, (value) => {
        if (typeof value === 'string') strings.push(value);
        return scalarText(value);
      });
      const content =
        strings.length > 0 && own.trimStart().startsWith(HOLE) ? withoutFormula(filled) : filled;
      const needsQuotes =
        isQuoted || content.startsWith('"') || strings.some((each) => csvCell(each).startsWith('"'));
      return needsQuotes ? `"${content.replaceAll('"', '""')}"` : content;
    });
}

/** Fills values into YAML. A scalar that gets a string is double-quoted, the only style that can hold any string. */
function fillYaml(text: string, take: Take): string {
  const output: string[] = [];
  let isScalar = false;
  /** The header of a block scalar is at this index of the output until its content has come. */
  let headerAt: number | null = null;
  for (const token of new Lexer().lex(text)) {
    const type: string | null = isScalar ? 'content' : CST.tokenType(token);
    isScalar = type === 'scalar';
    if (isScalar || type === 'doc-mode' || type === 'flow-error-end') continue;
    if (!token.includes(HOLE)) output.push(token);
    else if (type === 'content' && headerAt !== null) {
      const header = output[headerAt] ?? '';
      const doubt = /\d/.test(header) ? 'in a block whose header names its indentation' : undefined;
      const content = yamlContent(`${header.replace(/\d/, '')}\n${token}`);
      output[headerAt] = yamlValue(fill(content, take, { doubt }));
    } else output.push(yamlToken(token, type, take));
    if (type === 'content') headerAt = null;
    if (type === 'block-scalar-header') headerAt = output.length - 1;
  }
  return output.join('');
}

function yamlToken(token: string, type: string | null, take: Take): string {
  if (token === HOLE) return yamlValue(take(PLAIN));
  if (type === 'comment' || type === 'double-quoted-scalar')
    return printable(fill(token, take, PLAIN, escapeJson));
  if (type !== 'content' && type !== 'single-quoted-scalar')
    return fill(token, take, { doubt: 'in a tag, anchor or directive' }, (value) =>
      written(value, 'form', false),
    );
  const values: Value[] = [];
  const source = { type: type === 'content' ? 'scalar' : type, source: token, offset: 0, indent: 0 } as const;
  // Invalid YAML is ignored here and left for the receiver to report, as with the other formats.
  const filled = fill(CST.resolveAsScalar(source, false, () => {}).value, take, PLAIN, (value) => {
    values.push(value);
    return scalarText(value);
  });
  const isNumeral =
    type === 'content' && /^[-+.\d]+$/.test(filled) && values.every((value) => typeof value !== 'string');
  return isNumeral ? filled : yamlValue(filled);
}

function yamlContent(block: string): string {
  const { root } = parseYaml(block, { maxDepth: 2 });
  return String(root?.toJSON());
}

function yamlValue(value: Value): string {
  return printable(toPlainJson(value));
}

/** JSON leaves these characters as they are, but readers of YAML refuse them or take them for line breaks. */
function printable(json: string): string {
  return json.replaceAll(
    /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
