/**
 * Sends one change for each of many ids, several at a time.
 *
 * B1 Each id is sent once. Each id that may have been changed has exactly one result, and so has each refused one.
 * B2 After an error that would affect all ids, such as an unreachable engine or a wrong key, no further id is sent. The requests
 * under way are awaited, and their results are kept.
 */
import { EngineError } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { Refusal, type EngineClient } from '../client/engine-client.ts';
import { numberOf, rowOf, rowsOf, stringField, stringListField, type Row } from '../client/row.ts';
import { cliCodes } from '../codes.ts';
import { onOneLine } from './table.ts';

/** The result for one id has either the engine's response as `answer`, or an `error`. */
export interface ChangeResult {
  readonly id: string;
  readonly answer: Row | null;
  /** The error has `reasons` if the engine lists the obstacles to the change. */
  readonly error: {
    readonly code: string;
    readonly detail: string;
    readonly reasons?: readonly Row[];
  } | null;
  /** This word names a successful change. If it is set, an instance that is still failed afterwards counts as changed. */
  readonly done?: string;
}

/** Sends the ids, at most `concurrency` at once. An error that affects all ids is thrown after all results are reported. */
export async function changeEach(
  ids: readonly string[],
  concurrency: number,
  send: (id: string) => Promise<Row>,
  take: (result: ChangeResult) => void,
): Promise<void> {
  const waiting = ids.values();
  const ends: unknown[] = [];
  const sendWaiting = async (): Promise<void> => {
    for (const id of waiting) {
      if (ends.length > 0) return;
      try {
        take({ id, answer: await send(id), error: null });
      } catch (error) {
        if (!(error instanceof EngineError)) throw error;
        const affectsAllRequests = error instanceof Refusal && error.affectsAllRequests;
        if (affectsAllRequests || !(error instanceof Refusal)) ends.push(error);
        // A wrong key is reported once, and not for each id.
        if (!affectsAllRequests) take({ id, answer: null, error: refusalOf(error) });
      }
    }
  };
  const senders = Array.from({ length: Math.min(concurrency, ids.length) }, sendWaiting);
  const settled = await Promise.allSettled(senders);
  const bug = settled.find((each) => each.status === 'rejected');
  if (bug !== undefined) throw bug.reason;
  if (ends.length > 0) throw ends[0];
}

function refusalOf(error: EngineError): NonNullable<ChangeResult['error']> {
  const reasons = rowsOf(error.attributes, 'reasons');
  return { code: error.code, detail: error.message, ...(reasons.length === 0 ? {} : { reasons }) };
}

/** Returns true if the change succeeded. A retried instance that has failed again does not count. */
export function isDone({ answer, done }: ChangeResult): boolean {
  return answer !== null && (done !== undefined || stringField(answer, 'status') !== 'failed');
}

/** Formats the id and its outcome as one line. */
export function resultLine(result: ChangeResult): string {
  const { id, answer, error } = result;
  if (error !== null) {
    return `${id}  ${isUnknown(result) ? 'unknown' : 'refused'}: ${onOneLine(error.detail)} [${error.code}]`;
  }
  if (!isDone(result)) return `${id}  failed again: sutra instance show ${id}`;
  const copyId = stringField(answer ?? {}, 'rerunAs');
  if (copyId !== null)
    return `${id}  ${answer?.['duplicate'] === true ? 'was already run' : 'runs'} again as ${copyId}`;
  const retriedCount = numberOf(answer ?? {}, 'retriedCount');
  if (retriedCount !== null) {
    const leftCount = numberOf(answer ?? {}, 'leftCount') ?? 0;
    const left = `; ${inWords(leftCount, 'incident')} left: sutra incident list --instance ${id}`;
    return `${id}  retried ${String(retriedCount)} of its tasks and deliveries${leftCount === 0 ? '' : left}`;
  }
  const status = (answer === null ? null : stringField(answer, 'status'))?.toLowerCase() ?? 'done';
  // A paused instance keeps the status `running`, which would read as a contradiction.
  if (result.done === 'paused' && status === 'running') return `${id}  paused`;
  return `${id}  ${result.done === undefined ? '' : `${result.done}, `}${status}`;
}

/** Formats each warning once, with the items that got it. */
export function warningLines(results: readonly ChangeResult[], noun: string): readonly string[] {
  const idsByWarning = new Map<string, string[]>();
  for (const { id, answer } of results) {
    const warnings = answer === null ? [] : stringListField(rowOf(answer, 'preview') ?? answer, 'warnings');
    for (const warning of new Set(warnings)) getOrAdd(idsByWarning, warning, () => []).push(id);
  }
  return [...idsByWarning].map(([warning, [first = '', ...others]]) => {
    const which = others.length === 0 ? first : `${inWords(others.length + 1, noun)}, such as ${first}`;
    return `warning: ${which}: ${onOneLine(warning)}`;
  });
}

/** Returns true if the engine did not answer, so that the change may or may not have happened. */
export function isUnknown({ error }: ChangeResult): boolean {
  return error !== null && Object.hasOwn(cliCodes, error.code);
}

/** Returns a summary such as `3 instances: 2 done, 1 refused`. */
export function changeSummary(results: readonly ChangeResult[], noun: string): string {
  const done = results.filter(isDone).length;
  const unknown = results.filter(isUnknown).length;
  const refused = results.filter(({ error }) => error !== null).length - unknown;
  const others = [
    [results.length - done - refused - unknown, 'failed again'],
    [refused, 'refused'],
    [unknown, 'unknown'],
  ] as const;
  const otherCounts = others
    .filter(([number]) => number > 0)
    .map(([number, word]) => `${String(number)} ${word}`);
  return [`${inWords(results.length, noun)}: ${String(done)} done`, ...otherCounts].join(', ');
}

export function inWords(number: number, noun: string): string {
  if (number === 1) return `1 ${noun}`;
  return `${String(number)} ${noun.endsWith('y') ? `${noun.slice(0, -1)}ies` : `${noun}s`}`;
}

/** Builds the `--json` output. `idField` is the name of the id in the engine's response, and is used for refusals too. */
export function resultsJson(results: readonly ChangeResult[], idField: string): Row {
  return {
    isDryRun: false,
    doneCount: results.filter(isDone).length,
    notDoneCount: results.filter((result) => !isDone(result)).length,
    results: results.map(({ id, answer, error }) => ({ ...(answer ?? { [idField]: id }), error })),
  };
}

/** Sends a retry that repeats no request in doubt. */
export function postKeepingDoubt(client: EngineClient, path: string, body?: Row): Promise<Row> {
  return client.post(`${path}?keepDoubt=true`, body);
}
