/**
 * Opens and changes a DMN file.
 *
 * dmn-js reads only DMN 1.3, and needs a valid and unique id on each part of a table. So it is given the file with that namespace and with
 * temporary ids, and both are taken back when the edit is applied.
 */
import { EngineError } from '../../../../base/engine-error.ts';
import type { Edit, EditableTable, ShownModel } from '../../../../base/operate/editor.ts';
import { attributeOf } from '../../../data/xml/document.ts';
import { readXml } from '../../../data/xml/read-xml.ts';
import { isDmnNamespace } from '../../../dmn/read/namespaces.ts';
import type { PackageFile } from '../../../model/package-model.ts';
import { applyEdit, quotedValues, withAttribute } from '../apply-edit.ts';
import { encodeLike } from '../encode-like.ts';
import { idOfFile, shown } from '../open-model.ts';
import {
  childrenNamed,
  elementsIn,
  readWritten,
  withReplacements,
  type WrittenElement,
} from '../written-xml.ts';
import { withDeclaredInputs } from './declare-inputs.ts';

const DMN_1_3 = 'https://www.omg.org/spec/DMN/20191111/MODEL/';
const NEEDS_ID =
  /^(?:definitions|decision|decisionTable|literalExpression|rule|(?:in|out)put(?:Entry|Expression)?)$/;
/** dmn-js drops an element with any other id. */
const READABLE_ID = /^[a-z_][\w.-]*$/i;
/** A temporary id has a number, and in hexadecimal the attribute that it replaces. */
const TEMPORARY_ID = /(\s)id="sutra-temporary-\d+-([\da-f]*)"/g;

export function emptyTable(path: string): PackageFile {
  const id = idOfFile(path, 'table');
  const text = `<?xml version="1.0" encoding="UTF-8"?>
<definitions xmlns="${DMN_1_3}" id="${id}-definitions" name="${id}" namespace="urn:sutra:rules:${id}">
  <decision id="${id}" name="${id}">
    <decisionTable id="${id}-table">
      <input id="${id}-input">
        <inputExpression id="${id}-expression" typeRef="string">
          <text></text>
        </inputExpression>
      </input>
      <output id="${id}-output" name="result" typeRef="string" />
    </decisionTable>
  </decision>
</definitions>
`;
  return { path, content: Buffer.from(text) };
}

export function openTable(file: PackageFile): EditableTable | ShownModel {
  const problem = problemOf(file.content);
  if (problem !== null) return shown(`This file ${problem}. Change it in a text editor.`);
  const { text, root } = readWritten(file.content);
  const xml = withNamespace(withTemporaryIds(text, root), root.element.namespace, DMN_1_3);
  return { kind: 'editable', xml, source: Buffer.from(file.content).toString('base64') };
}

/** @throws EngineError SUTRA.XML.*, or SUTRA.HTTP.FIELD_INVALID if the result could not be opened again */
export function applyTableEdit({ source, before, after }: Edit): Buffer {
  const original = Buffer.from(source, 'base64');
  if (before === after) return original;
  const { text, root } = readWritten(original);
  const merged = applyEdit({
    source: encodeLike(original, withTemporaryIds(text, root)).toString('base64'),
    before: withNamespace(before, DMN_1_3, root.element.namespace),
    after: withNamespace(after, DMN_1_3, root.element.namespace),
  });
  const content = withDeclaredInputs(original, encodeLike(original, withOwnIds(readWritten(merged).text)));
  const problem = problemOf(content);
  if (problem !== null) throw new EngineError('SUTRA.HTTP.FIELD_INVALID', `the edited file ${problem}`);
  return content;
}

/** Says why dmn-js cannot show the file. A mistake that can be corrected in the table is no such reason. */
function problemOf(content: Uint8Array): string | null {
  const root = readXml({ path: '', content }).document?.root;
  if (root?.localName !== 'definitions' || !isDmnNamespace(root.namespace)) return 'is not valid DMN';
  const decisions = childrenNamed(readWritten(content).root, 'decision');
  const tables = decisions.flatMap((decision) => childrenNamed(decision, 'decisionTable'));
  if (!tables.every(isComplete)) return 'has a table that lacks a column or a cell';
  const hasExpression = decisions.some((decision) => childrenNamed(decision, 'literalExpression').length > 0);
  return tables.length > 0 || hasExpression ? null : 'has no decision that is a table or a plain expression';
}

function isComplete(table: WrittenElement): boolean {
  const [inputs, outputs] = [childrenNamed(table, 'input'), childrenNamed(table, 'output')];
  return (
    outputs.length > 0 &&
    inputs.every((input) => childrenNamed(input, 'inputExpression').length === 1) &&
    childrenNamed(table, 'rule').every(
      (rule) =>
        childrenNamed(rule, 'inputEntry').length === inputs.length &&
        childrenNamed(rule, 'outputEntry').length === outputs.length,
    )
  );
}

function withNamespace(xml: string, from: string, to: string): string {
  return xml.replace(/(\sxmlns(?::[\w.-]+)?\s*=\s*["'])([^"']*)/g, (whole, start: string, namespace) =>
    namespace === from ? start + to : whole,
  );
}

function withTemporaryIds(text: string, root: WrittenElement): string {
  const seen = new Set<string | null>();
  const replacements = elementsIn(root).flatMap(({ element, startTag }, index) => {
    const id = attributeOf(element, 'id');
    const isFine = id === null ? !NEEDS_ID.test(element.localName) : READABLE_ID.test(id) && !seen.has(id);
    seen.add(id);
    if (isFine || element.namespace !== root.element.namespace) return [];
    const own = id === null ? '' : `id=${quotedValues(startTag).get('id') ?? ''}`;
    const temporary = `id="sutra-temporary-${index}-${Buffer.from(own).toString('hex')}"`;
    const tag = withAttribute(startTag, id === null ? undefined : 'id', temporary);
    return [{ from: element.offset, to: element.offset + startTag.length, text: tag }];
  });
  return withReplacements(text, replacements);
}

function withOwnIds(text: string): string {
  return text.replace(TEMPORARY_ID, (_whole, space: string, own: string) =>
    own === '' ? '' : space + Buffer.from(own, 'hex').toString(),
  );
}
