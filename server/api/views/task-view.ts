/** The operator's view of a parked task. */
import { isUtf8 } from 'node:buffer';
import { formatDuration } from '../../../base/iso8601.ts';
import { parseExactJson, parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import type { TaskTerms } from '../../../definitions/model/task-contract.ts';
import { withPublicKey } from '../../../engine/core/keys/public-key.ts';
import type { TaskRow, TaskSummary } from '../../../engine/store/queries/tasks.ts';
import { bodyFormOf } from '../http/media-type.ts';
import type { SensitiveData } from './sensitive-data.ts';
import { backoffView } from './service-view.ts';

/** Shows a task's summary, with its contract, and with its progress note parsed from JSON. */
export function taskSummaryView(summary: TaskSummary): Record<string, unknown> {
  const { terms, ...task } = withPublicKey(summary);
  const view = { ...task, contract: contractView(terms) };
  if (task.progress === null) return view;
  const note = parseExactJsonText(task.progress);
  return { ...view, progress: note.ok ? note.value : null };
}

/** The contract as it was when the task was parked. */
function contractView({ effect, timeoutMs, lostLock, badResult, onTerminal, backoff }: TaskTerms): unknown {
  return {
    effect: effect ?? 'unknown',
    timeout: timeoutMs === null ? null : formatDuration(timeoutMs),
    lostLock,
    badResult,
    onTerminal,
    backoff: backoff && backoffView(backoff),
  };
}

/** Shows a task with its body as a worker would get it: JSON, a string or base64. Sensitive values are withheld. */
export function taskView(
  { body, quotedCount, ...task }: TaskRow,
  sensitive: SensitiveData,
): Record<string, unknown> {
  const view = { ...taskSummaryView(task), headers: sensitive.headers(task.headers) };
  // A call's body is masked by the names of its parameters, but a send's body may be sensitive as a whole.
  const holders = task.idempotencyKey.includes('call-') ? [] : [`channel:${task.channel}`, 'channel:*'];
  const form = bodyFormOf(task.contentType);
  const parsed = form === 'json' || !sensitive.isEmpty ? parseExactJson(body) : null;
  if (quotedCount && !(parsed?.ok && sensitive.countQuoted(parsed.value as Value) >= quotedCount))
    return { ...view, body: sensitive.withheld() };
  if (form === 'json' && parsed?.ok)
    return { ...view, body: sensitive.payload(parsed.value as Value, holders) };
  // Text and bytes cannot be partly masked. They are withheld if they are sensitive when read as JSON, a string or base64.
  const readings = sensitive.isEmpty
    ? []
    : [parsed?.ok ? (parsed.value as Value) : null, body.toString(), body.toString('base64')];
  if (readings.some((each) => sensitive.payload(each, holders) !== each))
    return { ...view, body: sensitive.withheld() };
  if (form === 'text' && isUtf8(body)) return { ...view, body: body.toString('utf8') };
  return { ...view, bodyBase64: body.toString('base64') };
}
