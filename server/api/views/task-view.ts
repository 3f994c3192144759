/** The operator's view of a parked task. */
import { isUtf8 } from 'node:buffer';
import { formatDuration } from '../../../base/iso8601.ts';
import { parseExactJson, parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { TaskTerms } from '../../../definitions/model/task-contract.ts';
import { withPublicKey } from '../../../engine/core/keys/public-key.ts';
import { CLEAN, flattened, hiddenBy } from '../../../engine/core/secrets/mark.ts';
import { maskedBody, withheld, WITHHELD_TEXT } from '../../../engine/core/secrets/masking.ts';
import type { TaskRow, TaskSummary } from '../../../engine/store/queries/tasks.ts';
import { secretsOfRow } from '../../../engine/tasks/row-secrets.ts';
import { bodyFormOf } from '../http/media-type.ts';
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

/** Shows a task with its body as a worker would get it: JSON, a string or base64. Its hidden parts are withheld. */
export function taskView(
  { body, secrets: stored, ...task }: TaskRow,
  model: PackageModel | null,
): Record<string, unknown> {
  const secrets = secretsOfRow({ secrets: stored, contract: task.terms }, model);
  const headers =
    secrets?.headers === undefined
      ? task.headers
      : Object.fromEntries(Object.keys(task.headers).map((name) => [name, WITHHELD_TEXT]));
  const view = { ...taskSummaryView(task), headers };
  const form = bodyFormOf(task.contentType);
  const parsed = form === 'json' ? parseExactJson(body) : null;
  if (parsed?.ok)
    return { ...view, body: secrets === null ? parsed.value : maskedBody(parsed.value as Value, secrets) };
  // Text and bytes cannot be masked in part.
  const cause = secrets && (hiddenBy(flattened(secrets.body ?? CLEAN, null, new Set())) ?? secrets.names[0]);
  if (typeof cause === 'string') return { ...view, body: withheld(cause) };
  if (form === 'text' && isUtf8(body)) return { ...view, body: body.toString('utf8') };
  return { ...view, bodyBase64: body.toString('base64') };
}
