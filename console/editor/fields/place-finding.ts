/** Lint speaks of XML. This finds the field that a finding means, and puts the panel's words into its message. */
import type { ModelFinding } from '../../../base/operate/editor.ts';
import type { Section } from './section.ts';
import { labelOf, wordsOf } from './words.ts';

export interface PlacedFinding extends ModelFinding {
  /** The labels that lead to the field: that of its element, of its sections, and its own. */
  readonly trail: readonly string[];
}

/** A finding at a whole element is about the field or section that its message matches. */
const MENTIONS: readonly (readonly [RegExp, string])[] = [
  [/\bq:source names its channel/, 'source-0-channel'],
  [/\bq:send (?:names its|needs the attribute) channel/, 'send-0-channel'],
  [/\bq:loop with a collection/, 'loop-0-collection'],
  [/\bimplementation\b/, 'implementation'],
  [/\bcalledElement\b/, 'calledElement'],
  [/\btimeDuration\b/, 'timeDuration'],
  [/\bloopCondition\b/, 'loopCondition'],
  [/\bscript\b/, 'script'],
  [/\bcondition/, 'conditionExpression'],
  [/\bform\b/, 'userTask-0-form'],
];

/** Messages about a channel or a process often name no setting, but a step has only one field for them. */
const TARGETS = ['implementation', 'calledElement', 'source-0-channel', 'send-0-channel'];

export function placeFinding(
  finding: ModelFinding,
  elementName: string,
  sections: readonly Section[],
): PlacedFinding {
  const trails = new Map(sections.flatMap((section) => trailsIn(section, [])));
  const { message, fieldId: given } = finding;
  const missing = /needs the attribute (\w+)/.exec(message)?.[1];
  const candidates = [
    `${given ?? ''}-${missing ?? ''}`,
    given,
    given?.replace(/-0$/, ''),
    /^\w+-\d|^implementation$/.test(given ?? '') ? 'left-over' : null,
    ...MENTIONS.filter(([pattern]) => pattern.test(message)).map(([, id]) => id),
    // The remedy comes last in a message.
    ...Array.from(message.matchAll(/\bq:(\w+)/g), ([, name]) => name).toReversed(),
    ...(/CHANNEL|CALLED/.test(finding.code) ? TARGETS : []),
  ];
  const fieldId = candidates.find((id) => trails.has(id ?? '')) ?? null;
  const trail = trails.get(fieldId ?? '') ?? [];
  const label = trail.at(-1) ?? '';
  const isEmpty =
    missing === undefined
      ? /has no implementation|names its channel|does not say what it calls/.test(message)
      : true;
  const text = isEmpty && fieldId !== null ? `Fill in “${label}”.` : inPanelWords(finding, trails);
  return { ...finding, fieldId, message: text, trail: [elementName, ...trail] };
}

function trailsIn(
  { id, label, fields = [], sections = [] }: Section,
  outer: readonly string[],
): (readonly [string, readonly string[]])[] {
  const trail = [...outer, label];
  return [
    [id, trail],
    ...fields.map((field) => [field.id, [...trail, field.label]] as const),
    ...sections.flatMap((section) => trailsIn(section, trail)),
  ];
}

/** Quoted text is the author's own, and stays as it is. */
function inPanelWords(
  { message, elementId }: ModelFinding,
  trails: ReadonlyMap<string, readonly string[]>,
): string {
  // An id that bpmn-js has made up tells the author nothing, and the list has the element's name.
  const text = /_\w{7}$/.test(elementId ?? '') ? message.replaceAll(` "${elementId ?? ''}"`, '') : message;
  return text.replace(/"[^"]*"|\B'[^']*'|\bq:\w+|\b[a-z]+[A-Z]\w+/g, (word) => {
    if (word.startsWith('q:')) return `“${wordsOf(word.slice('q:'.length)).label}”`;
    if (/(?:Task|Event|Gateway|Flow|Activity|Definition|Process)$/.test(word))
      return labelOf(word).toLowerCase();
    const label = [...trails].find(([id]) => id === word || id.endsWith(`-${word}`))?.[1].at(-1);
    return label === undefined ? word : `“${label}”`;
  });
}
