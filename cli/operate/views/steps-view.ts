import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
/** Prints how an instance went, with one line for each step that its author wrote. */
import type { Visit } from '../../../history/open-visits.ts';
import {
  processesIn,
  readOutlines,
  shownEntries,
  type HistoryEntry,
  type ShownInstance,
} from '../../../history/shown-entries.ts';
import { hasLine, lineOf, type StepLine } from '../../../history/step-lines.ts';
import { barOf } from '../../../history/timeline-bars.ts';
import { visitsOf } from '../../../history/visits.ts';
import { Refusal, type EngineClient } from '../../client/engine-client.ts';
import type { Row } from '../../client/row.ts';
import { formatTable, type Column } from '../table.ts';
import { measuredTime } from '../time.ts';

export interface PrintedStep extends Omit<StepLine, 'tone'> {
  readonly at: string;
  readonly elementId: string | null;
  readonly calledProcessId: string | null;
  readonly durationMs: number;
  readonly isOpen: boolean;
}

/** The history of a deleted instance does not name its deployment, so its elements are shown by their ids. */
const DELETED: ShownInstance = { deploymentId: '', processId: '', openTasks: [] };

/** Returns the visits that have a line. @param entries the latest entries of the history, oldest first */
export async function readSteps(
  client: EngineClient,
  instance: Row | null,
  entries: readonly Row[],
): Promise<readonly Visit[]> {
  const history = entries as unknown as readonly HistoryEntry[];
  const shown = (instance ?? DELETED) as unknown as ShownInstance;
  const get = (path: string): Promise<Row | null> =>
    client.get(path).catch((error: unknown) => {
      if (error instanceof Refusal) return null;
      throw error;
    });
  const places = processesIn(history, shown).filter(([deploymentId]) => deploymentId !== '');
  const outlines = await readOutlines(places, get);
  return visitsOf(shownEntries(history, shown, outlines), shown.openTasks).filter(hasLine);
}

export function printedStep(visit: Visit, nowMs: number): PrintedStep {
  const { tone: _, ...line } = lineOf(visit, toPlainJson);
  const { fromMs, toMs, isOpen } = barOf(visit, nowMs);
  const { elementId, calledProcessId = null } = visit;
  return {
    at: new Date(fromMs).toISOString(),
    elementId,
    calledProcessId,
    durationMs: toMs - fromMs,
    isOpen,
    ...line,
  };
}

const columns: readonly Column<PrintedStep>[] = [
  { title: 'AT', value: ({ at }) => at.replace(/\.\d+Z$/, 'Z'), isWhole: true },
  {
    title: 'TOOK',
    value: ({ durationMs }) => (durationMs === 0 ? '' : measuredTime(durationMs)),
    isWhole: true,
  },
  {
    title: 'STEP',
    value: ({ name, notes }) => (notes.length === 0 ? name : `${name} [${notes.join('; ')}]`),
  },
  { title: 'WHAT', value: ({ text, preview }) => (preview === '' ? text : `${text}: ${preview}`) },
];

export function formatSteps(steps: readonly PrintedStep[], width: number | null): string {
  return formatTable(steps, columns, width);
}
