/** The lines in which the command and the console tell how an instance went: one for each step that its author wrote. */
import { detailIn } from './entry-groups.ts';
import { briefSentence, type EventTone } from './history-sentences.ts';
import type { Visit } from './open-visits.ts';
import type { ShownEntry } from './shown-entries.ts';

export interface StepLine {
  /** The step in the words of the picture, after the name of its called process. It is empty for an event of the whole instance. */
  readonly name: string;
  /** Says that it is an undo step, and names its iteration of each loop, with the item if the history has that. */
  readonly notes: readonly string[];
  readonly text: string;
  readonly tone: EventTone;
  /** A short form of the result. It is empty if the history has none. */
  readonly preview: string;
  /** These are undefined if the history lacks them. */
  readonly input: unknown;
  readonly result: unknown;
}

/** Writes a value as JSON on one line. The command and the console each have their own exact numbers. */
export type FormatValue = (value: unknown) => string;

const MAX_PREVIEW_CHARACTERS = 160;
const MAX_ITEM_CHARACTERS = 60;

/** These events add nothing to a step's line. */
const QUIET: ReadonlySet<string> = new Set([
  'entered',
  'completed',
  'exited',
  'flowTaken',
  'inputRecorded',
  'resultRecorded',
  'messageUnbuffered',
  'attemptStarted',
  'userTaskCreated',
  'taskParked',
  'incidentResolved',
  'outcomeKept',
  'compensationThrown',
  'elementMigrated',
]);

/** An event is left out of a line that also has one of these events. */
const OUTDATED_BY: Readonly<Record<string, readonly string[]>> = {
  messageReceived: ['taskCompleted', 'taskResolved'],
  taskLocked: ['taskCompleted', 'taskBpmnError', 'taskFailed', 'taskResolved', 'interrupted'],
  errorThrown: ['taskBpmnError'],
  interrupted: ['errorThrown'],
  reportAwaited: ['lateSuccess', 'lateFailure', 'outcomeUnknown'],
  userTaskAssigned: ['userTaskCompleted'],
  userTaskUpdated: ['userTaskCompleted'],
};

/** An element that is no step gets a line only if one of these events has happened there. */
const TROUBLE: ReadonlySet<string> = new Set([
  'failed',
  'taskFailed',
  'deliveryPoisoned',
  'errorThrown',
  'moved',
  'nameMissing',
  'variableMissing',
  'undoInterrupted',
]);

/** An open element of one of these kinds waits for other steps. */
const BUSY_KINDS: ReadonlySet<unknown> = new Set(['subProcess', 'callActivity', 'intermediateThrowEvent']);

const INPUTS: ReadonlySet<string> = new Set(['sent', 'inputRecorded']);
const RESULTS: ReadonlySet<string> = new Set(['messageReceived', 'variablesSet', 'resultRecorded']);

/** The iteration of a block has no line, because the steps inside name it. Without its process, any element may be a step. */
export function hasLine({ elementId, element, iteration, entries }: Visit): boolean {
  if (elementId === null || entries.some(({ event }) => TROUBLE.has(event))) return true;
  if (element === undefined) return true;
  return element.isStep && (iteration === undefined || element.kind !== 'subProcess');
}

export function stepName({ elementId, element, outline, calledProcessId }: Pick<Visit, NameField>): string {
  if (elementId === null) return '';
  const label = element?.label ?? elementId;
  return calledProcessId === undefined ? label : `${outline?.name ?? calledProcessId} › ${label}`;
}

type NameField = 'elementId' | 'element' | 'outline' | 'calledProcessId';

/** @param isWhole the history has been read to its end, so a visit without an end is still open */
export function lineOf(visit: Visit, format: FormatValue, isWhole = true): StepLine {
  const payloadOf = (events: ReadonlySet<string>): unknown =>
    visit.entries.findLast(({ event, detail }) => events.has(event) && 'payload' in detail)?.detail[
      'payload'
    ];
  const result = payloadOf(RESULTS);
  return {
    name: stepName(visit),
    notes: notesOf(visit, format),
    ...outcomeOf(visit, isWhole),
    preview: result === undefined ? '' : inBrief(result, format, MAX_PREVIEW_CHARACTERS),
    input: payloadOf(INPUTS),
    result,
  };
}

export function notesOf(visit: Visit, format: FormatValue): readonly string[] {
  const notes: string[] = [];
  for (let around: Visit | null = visit; around !== null; around = around.around) {
    if (around.iteration === undefined) continue;
    const item = around.entries.find(({ event }) => event === 'entered')?.detail['payload'];
    const words = item === undefined ? '' : `: ${inBrief(item, format, MAX_ITEM_CHARACTERS)}`;
    notes.unshift(`iteration ${around.iteration}${words}`);
  }
  return visit.element?.isUndo === true ? ['undo step', ...notes] : notes;
}

function inBrief(value: unknown, format: FormatValue, maxCharacters: number): string {
  const isPlain = typeof value === 'object' && value !== null && format(value).startsWith('{');
  const text = isPlain
    ? Object.entries(value)
        .map(([name, inner]) => `${name} = ${format(inner)}`)
        .join(', ')
    : format(value);
  const characters = Array.from(text.slice(0, 2 * maxCharacters + 2));
  return characters.length > maxCharacters ? `${characters.slice(0, maxCharacters - 1).join('')}…` : text;
}

interface Phrase {
  readonly text: string;
  readonly tone: EventTone;
}

function outcomeOf(visit: Visit, isWhole: boolean): Phrase {
  const { toMs, isInterrupted, thrown, runs, entries } = visit;
  const phrases = [...toldEntries(visit).map((entry) => phraseOf(visit, entry)), ...choiceOf(visit)];
  if (thrown !== null && entries.every(({ event }) => event !== 'interrupted'))
    phrases.push({ text: `caught ${String(thrown.detail['code'])}`, tone: 'warn' });
  if (runs.length > 0)
    phrases.unshift({ text: `${runs.length} iteration${runs.length === 1 ? '' : 's'}`, tone: 'good' });
  if (isInterrupted && entries.every(({ event }) => event !== 'interrupted' && event !== 'errorThrown'))
    phrases.push({ text: 'interrupted', tone: 'warn' });
  const last = entries.at(-1)?.event;
  const isStuck =
    last === 'failed' || last === 'taskFailed' || last === 'deliveryPoisoned' || last === 'suspended';
  if (toMs === null && !isStuck && last !== 'taskLocked')
    phrases.push({ text: isWhole ? waitWords(visit) : 'goes on later in the history', tone: 'info' });
  const tone = phrases.at(-1)?.tone ?? 'good';
  const isDone = toMs !== null && visit.elementId !== null && (tone === 'info' || tone === 'neutral');
  return { text: phrases.map(({ text }) => text).join('; ') || 'done', tone: isDone ? 'good' : tone };
}

function waitWords({ element, openTask, runs }: Visit): string {
  if (openTask !== null) return 'waits for a worker';
  if (runs.length > 0 || BUSY_KINDS.has(element?.kind)) return 'under way';
  return element?.kind === 'userTask' ? 'waits for a person' : 'waits';
}

/** Returns the entries that a line tells of. Of a repeated event, such as a failed attempt, that is the last. */
function toldEntries({ elementId, entries, toMs }: Visit): readonly ShownEntry[] {
  const latest = new Map<string, ShownEntry>();
  for (const entry of entries) {
    latest.delete(entry.event);
    latest.set(entry.event, entry);
  }
  const told = [...latest.values()].filter(({ event, elementId: own, detail }) => {
    if (elementId === null) return latest.size === 1 || event !== 'commandReceived';
    // The variables of a user task or an error are its result, and the command before it says nothing new.
    if (QUIET.has(event) || own === null || event === 'variablesSet' || detail['purpose'] === 'loop')
      return false;
    if (event === 'taskLocked' && entries.at(-1)?.event !== event) return false;
    return OUTDATED_BY[event]?.some((later) => latest.has(later)) !== true;
  });
  // That a call was sent goes without saying once there is more to tell.
  return told.filter(
    ({ event }) => event !== 'sent' || (told.length === 1 && (toMs !== null || !latest.has('taskParked'))),
  );
}

function phraseOf({ entries, thrown }: Visit, { event, detail }: ShownEntry): Phrase {
  if (event === 'interrupted' && thrown !== null)
    return { text: `interrupted by the error ${String(thrown.detail['code'])}`, tone: 'warn' };
  if (event === 'userTaskCompleted')
    return briefSentence(event, { ...detail, user: detail['user'] ?? detailIn(entries, 'actor') });
  const isFirstAttempt = event === 'taskCompleted' && detail['attempts'] === 1;
  const { text, tone } = briefSentence(event, detail);
  return { text: isFirstAttempt ? text.replace(/,? attempt 1$/, '') : text, tone };
}

/** Names the ways that a gateway, or a step with conditions on its flows, has taken. */
function choiceOf({ element, outline, entries }: Visit): readonly Phrase[] {
  const takenIds = entries
    .filter(({ event }) => event === 'flowTaken')
    .map(({ detail }) => String(detail['flowId']));
  if (takenIds.length === 0) return [];
  const wordsOf = (flowId: string): string => {
    const own = element?.outgoingLabels[element.outgoing.indexOf(flowId)] ?? '';
    return `“${own || (outline?.targetOf(flowId)?.label ?? flowId)}”`;
  };
  const taken = takenIds.map(wordsOf).join(' and ');
  // By itself, "otherwise" does not say what was not the case.
  const others =
    taken === '“otherwise”' ? (element?.outgoing ?? []).filter((id) => !takenIds.includes(id)) : [];
  const instead = others.length === 0 ? '' : ` instead of ${others.map(wordsOf).join(' or ')}`;
  return [{ text: `took ${taken}${instead}`, tone: 'good' }];
}
