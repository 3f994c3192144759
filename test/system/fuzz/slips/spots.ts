/**
 * Finds the spots in a model's text at which an author can slip. Labels, ids and the notation's own keywords are left out: the
 * first two decide nothing, and a wrong keyword is always refused.
 */
import { isMap, isPair, isScalar, isSeq, parseDocument, visit } from 'yaml';
import { attributeOf, type XmlElement } from '../../../../definitions/data/xml/document.ts';
import { readXml } from '../../../../definitions/data/xml/read-xml.ts';

export interface Range {
  readonly from: number;
  readonly to: number;
}

export type Role = 'expression' | 'reference' | 'variable' | 'key' | 'alias' | 'group' | 'code';

export interface Spots {
  readonly texts: (Range & { role: Role })[];
  /** Each of these can be left out as a whole. */
  readonly entries: (Range & { role: 'input' | 'output'; name: string })[];
  /** These are the steps and branches of a flow, or the elements of BPMN. Outer ones come first. */
  readonly steps: Range[];
}

const FLOW_VALUES: Record<string, Role> = {
  start: 'reference',
  call: 'reference',
  send: 'reference',
  wait: 'reference',
  channel: 'reference',
  flow: 'reference',
  decide: 'reference',
  render: 'reference',
  form: 'reference',
  validators: 'reference',
  redactors: 'reference',
  variable: 'variable',
  output: 'variable',
  'for-each': 'variable',
  'completed-by': 'variable',
  'started-by': 'variable',
  'code-variable': 'variable',
  'candidate-groups': 'group',
  fail: 'code',
  code: 'code',
};

/** The author chooses the keys of these mappings. */
const FLOW_KEYS: Record<string, Role> = {
  input: 'key',
  result: 'key',
  inputs: 'variable',
  set: 'variable',
  alias: 'alias',
};

export function spotsOfFlow(text: string): Spots {
  const spots: Spots = { texts: [], entries: [], steps: [] };
  const rangeOf = ({ range: [from, to] }) =>
    /['"]/.test(text[from]) ? { from: from + 1, to: to - 1 } : { from, to };
  const entryOf = ({ key, value }) => ({
    from: key.range[0],
    to: value.range[1] + Number(text[value.range[1]] === ','),
  });
  visit(parseDocument(text), {
    Map(index, map) {
      if (typeof index === 'number') spots.steps.push(rangeOf(map));
    },
    Pair(_, pair, ancestors) {
      const key = pair.key.value;
      const outer = ancestors.at(-2);
      const outerKey = isPair(outer) ? outer.key.value : '';
      const keyRole = FLOW_KEYS[outerKey];
      if (keyRole !== undefined) spots.texts.push({ ...rangeOf(pair.key), role: keyRole });
      for (const value of (isSeq(pair.value) ? pair.value.items : [pair.value]).filter(isScalar)) {
        const role = String(value.value).startsWith('=') ? 'expression' : FLOW_VALUES[key];
        if (role !== undefined) spots.texts.push({ ...rangeOf(value), role });
      }
      if (keyRole === 'key' && isMap(outer.value)) {
        const entry = entryOf(outer.value.items.length === 1 ? outer : pair);
        spots.entries.push({ ...entry, role: outerKey === 'input' ? 'input' : 'output', name: key });
      } else if (key === 'output')
        spots.entries.push({ ...entryOf(pair), role: 'output', name: pair.value.value });
    },
  });
  return spots;
}

/** A key is an attribute of any element, or an element and its attribute. */
const BPMN_ATTRIBUTES: Record<string, Role> = {
  expression: 'expression',
  channel: 'reference',
  implementation: 'reference',
  calledElement: 'reference',
  form: 'reference',
  'complexValidator source': 'reference',
  'redactor ref': 'reference',
  variable: 'variable',
  item: 'variable',
  completedBy: 'variable',
  startedBy: 'variable',
  'source name': 'variable',
  'input name': 'variable',
  'caught code': 'variable',
  'param name': 'key',
  'field name': 'key',
  'alias name': 'alias',
  candidateGroups: 'group',
  'error errorCode': 'code',
};

const BPMN_ENTRIES = { param: 'input', field: 'output', output: 'output' };

export function spotsOfBpmn(text: string): Spots {
  const spots: Spots = { texts: [], entries: [], steps: [] };
  const walk = (element: XmlElement, end: number) => {
    const { localName, offset, children } = element;
    const [tag] = /^(?:[^">]|"[^"]*")*>/.exec(text.slice(offset));
    const tagEnd = offset + tag.length;
    if (attributeOf(element, 'id') !== null) spots.steps.push({ from: offset, to: end });
    for (const match of tag.matchAll(/(\w+)="(?:channel:|decision:)?([^"]*)"/dg)) {
      const [, name, value] = match;
      const [from, to] = match.indices[2];
      const role = value.startsWith('=')
        ? 'expression'
        : (BPMN_ATTRIBUTES[`${localName} ${name}`] ?? BPMN_ATTRIBUTES[name]);
      if (role !== undefined) spots.texts.push({ from: offset + from, to: offset + to, role });
    }
    const content = { from: tagEnd, to: text.indexOf('<', tagEnd) };
    if (localName === 'to') spots.texts.push({ ...content, role: 'variable' });
    else if (element.text.startsWith('=') || localName === 'conditionExpression')
      spots.texts.push({ ...content, role: 'expression' });
    if (localName in BPMN_ENTRIES) {
      const name = attributeOf(element, 'name') ?? attributeOf(element, 'variable');
      spots.entries.push({ from: offset, to: tagEnd, role: BPMN_ENTRIES[localName], name });
    }
    children.forEach((child, index) => walk(child, children[index + 1]?.offset ?? end));
  };
  walk(readXml({ path: 'model.bpmn', content: Buffer.from(text) }).document.root, text.length);
  return spots;
}
