/**
 * Makes findings name an element as its author did. A check quotes the element's id, best after its kind, as `labelOf` does.
 *
 * `names` explains each id of a modelling tool that a finding still shows. `place.elementId` never changes.
 */
import type { Finding } from '../../../base/engine-error.ts';
import type { Steps } from '../../../base/steps.ts';
import type { PackageFile } from '../../data/package-file.ts';
import { bpmnNamesOf, flowNamesOf, TOOL_ID, type ElementName, type ElementNames } from './element-names.ts';

/** Matches quoted text, and the word before it. */
const QUOTED = /(?:\b([\w:]+)([ =]))?"((?:[^"\\]|\\.)*)"/g;
/** Besides its own kind, these words announce an element. */
const KINDS = /^(?:steps?|handler|start|[Tt]ask|gateway|event|loop|transaction)$/;
/** After these words, the text is another kind of name, or the id itself is the subject. */
const OTHER_NAMES = /^(?:id|names|lists|mean|[Cc]hannel|[Pp]rocess|[Vv]ariable|decision|form|alias|code)$/;

export function* withElementNames(
  findings: readonly Finding[],
  files: readonly PackageFile[],
): Steps<readonly Finding[]> {
  if (!findings.some(needsNames)) return findings;
  const byFile = new Map<string, ElementNames>();
  for (const file of files) {
    yield;
    if (/\.bpmn(?:(?:20)?\.xml)?$/i.test(file.path)) byFile.set(file.path, yield* bpmnNamesOf(file));
    else if (/^flows\/.*\.ya?ml$/i.test(file.path) || files.length === 1)
      byFile.set(file.path, flowNamesOf(file));
  }
  return findings.map((finding) => {
    if (!needsNames(finding)) return finding;
    const find = (id: string): ElementName | undefined => findName(id, finding.place.file ?? '', byFile);
    return withLegend({ ...finding, message: reworded(finding.message, find) }, find);
  });
}

/** An error without a line may say that a file is too large to read. */
function needsNames({ severity, place }: Finding): boolean {
  return severity !== 'error' || place.line !== undefined;
}

type FindName = (id: string) => ElementName | undefined;

/** A message may also mention a step of a called process. An id that several other files have says too little. */
function findName(
  id: string,
  file: string,
  byFile: ReadonlyMap<string, ElementNames>,
): ElementName | undefined {
  const own = byFile.get(file)?.get(id);
  if (own !== undefined) return own;
  const [other, second] = [...byFile.values()].flatMap((names) => names.get(id) ?? []);
  return other?.isGenerated === true && second === undefined ? other : ownerOf(id, byFile.get(file));
}

/** The elements that a step becomes, such as its join, have the step's id with a suffix. */
function ownerOf(id: string, names: ElementNames | undefined): ElementName | undefined {
  for (let end = id.lastIndexOf('-'); end > 0; end = id.lastIndexOf('-', end - 1)) {
    const owner = names?.get(id.slice(0, end));
    if (owner?.kind === 'step') return { ...owner, isGenerated: false };
  }
  return undefined;
}

function reworded(message: string, find: FindName): string {
  return message.replace(QUOTED, (found, word: string = '', gap: string = '', id: string) => {
    const name = find(id);
    if (name === undefined || gap === '=' || OTHER_NAMES.test(word)) return found;
    const isFlow = name.kind === 'sequenceFlow' && /^flows?$/.test(word);
    if (word === name.kind || isFlow || KINDS.test(word)) return `${word} ${name.words}`;
    if (!name.isGenerated || word === 'flow') return found;
    return `${word}${gap}${name.words.startsWith('"') ? name.words : `the ${name.kind} ${name.words}`}`;
  });
}

function withLegend(finding: Finding, find: FindName): Finding {
  const { message, place } = finding;
  const quoted = [...message.matchAll(QUOTED)].map((match) => match[3] ?? '');
  const entries = [place.elementId ?? '', ...quoted].flatMap((id): [string, string][] => {
    const name = TOOL_ID.test(id) ? find(id) : undefined;
    return name === undefined || message.includes(name.words) ? [] : [[id, `${name.kind} ${name.words}`]];
  });
  return entries.length === 0 ? finding : { ...finding, names: Object.fromEntries(entries) };
}
