/** Rewords libxml2's errors without the values that they quote, because refusals are logged and kept. */
import type { XmlElement } from '../xml/document.ts';
import type { XsdProblem } from './libxml.ts';

export interface Violation {
  /** The path is a JSON Pointer into the payload. */
  readonly path: string;
  readonly message: string;
}

const SUBJECT = /^Element '([^']*)'(?:, attribute '([^']*)')?: /;
const WITHOUT_VALUES =
  /^(?:This element is not expected|Missing child element|The attribute '[^']*' is (?:required|not allowed)|No matching global|(?:Character|Element) content |The element (?:is not 'nillable'|declaration is abstract))/;
const MAX_MESSAGE_LENGTH = 400;

export function violationOf({ message, xpath }: XsdProblem, root: XmlElement): Violation {
  // Namespaces make the list of expected elements unreadable.
  const text = message.trim().replaceAll(/(?<=['( ])\{[^{}' ]*\}(?=\w)/g, '');
  if (text.startsWith('Internal error')) {
    const reason = text.includes('pattern facet')
      ? 'libxml2 gave up on a pattern of this element or its attributes. Simplify nested repetitions, such as (a+)+, in the schema.'
      : 'libxml2 gave up on this element.';
    return { path: pathOf(xpath ?? '', root), message: `The value cannot be checked: ${reason}` };
  }
  const [subject = '', element = root.localName, attribute] = SUBJECT.exec(text) ?? [];
  const name = attribute === undefined ? element : `@${attribute}`;
  const path = pathOf(xpath ?? '', root) + (attribute === undefined ? '' : `/${name}`);
  return {
    path,
    message: `${name}: ${reasonOf(text.slice(subject.length))}`.slice(0, MAX_MESSAGE_LENGTH).toWellFormed(),
  };
}

function reasonOf(text: string): string {
  if (WITHOUT_VALUES.test(text)) return text;
  const facet = /^\[facet '(\w+)'\]/.exec(text)?.[1];
  if (facet !== undefined) {
    const bound =
      facet === 'enumeration' ? text.slice(text.lastIndexOf("{'")) : /'([^']*)'[^']*$/.exec(text)?.[1];
    return `The value does not satisfy ${facet} ${(bound ?? '').replace(/\.$/, '')}.`;
  }
  const type = / is not a valid value of the (?:\w+ )?\w+ type(?: '([^']*)')?\.$/.exec(text);
  return type === null
    ? 'It does not satisfy the schema.'
    : `The value is no ${type[1] ?? 'value of its type'}.`;
}

/** libxml2 writes `*` for an element of a default namespace, and counts it among all its siblings. */
function pathOf(xpath: string, root: XmlElement): string {
  let [path, parent] = ['', root];
  for (const step of xpath.split('/').slice(2)) {
    const [, name, position = '1'] = /^([^[]*)(?:\[(\d+)\])?$/.exec(step) ?? [];
    const child = parent.children.filter((each) => name === '*' || each.name === name)[Number(position) - 1];
    if (child === undefined) break;
    const twins = parent.children.filter(({ localName }) => localName === child.localName);
    path += `/${child.localName}${twins.length > 1 ? `/${twins.indexOf(child)}` : ''}`;
    parent = child;
  }
  return path;
}
