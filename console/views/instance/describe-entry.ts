/** An entry of the history as a sentence. An event that is not known here is shown with all its details. */
import type { HistoryEntry } from '../../api/responses.ts';
import type { Tone } from '../../components/layout.tsx';

/** `{name}` is a detail of the entry. A part in square brackets is left out if its detail is missing. */
const SENTENCES: Readonly<Record<string, readonly [sentence: string, tone?: Tone]>> = {
  started: ['Instance started', 'info'],
  ended: ['Instance {status}', 'good'],
  cancelled: ['Cancelled[: {reason}]', 'warn'],
  messageReceived: ['Message received on {channel}', 'info'],
  messageUnbuffered: ['Message taken from the buffer'],
  commandReceived: ['Command {command}[ by {actor}][: {reason}]', 'warn'],
  timerFired: ['Timer fired', 'info'],
  entered: ['Entered[, run {loopCounter}]'],
  completed: ['Completed[, run {loopCounter}]', 'good'],
  interrupted: ['Interrupted', 'warn'],
  sent: ['Sent on {channel}'],
  attemptStarted: ['Attempt {attempt} started'],
  attemptFailed: ['Attempt {attempt} failed: {code}', 'bad'],
  errorThrown: ['BPMN error {code} thrown[: {message}]', 'warn'],
  escalationThrown: ['Escalation {code} thrown', 'warn'],
  signalThrown: ['Signal {signal} thrown'],
  signalReceived: ['Signal {signal} received', 'info'],
  conditionMet: ['Condition met', 'info'],
  compensationThrown: ['Compensation thrown[ for {activityId}]', 'warn'],
  reportAwaited: ['Told to stop; its report is awaited, key {idempotencyKey}', 'warn'],
  lateSuccess: ['Succeeded after its interruption, and can be undone, key {idempotencyKey}', 'warn'],
  lateFailure: ['Ended after its interruption, with nothing to undo, key {idempotencyKey}'],
  outcomeUnknown: ['Outcome unknown: it may have had its effect, key {idempotencyKey}', 'bad'],
  undoSkipped: ['Not undone, because its outcome is unknown, key {idempotencyKey}', 'bad'],
  resultDropped: [
    'A result on {channel}[ from {workerId}] came after its call had ended, and was dropped',
    'bad',
  ],
  decided: ['Decision {decision} evaluated', 'info'],
  variablesSet: ['Variables set: {names}', 'warn'],
  failed: ['Failed: {code}', 'bad'],
  retried: ['Retried', 'warn'],
  moved: ['Token moved to {to}', 'warn'],
  migrated: ['Migrated to {to}', 'warn'],
  elementMigrated: ['Migrated to the element {to}', 'warn'],
  taskParked: ['Task queued on {channel}[, last error: {lastError}]'],
  taskLocked: ['Locked[ by {workerId}], attempt {attempts}[, after the error: {lastError}]'],
  taskCompleted: [
    'Task completed[ by {workerId}], attempt {attempts}[, after the error: {lastError}]',
    'good',
  ],
  taskBpmnError: ['Task ended[ by {workerId}] with the BPMN error {code}', 'warn'],
  taskFailed: ['Task failed[: {lastError}]', 'bad'],
  deliveryPoisoned: ['Delivery given up[: {lastError}]', 'bad'],
  taskResolved: ['Task resolved[ by {actor}][: {reason}]', 'warn'],
  suspended: ['Suspended until its task is repaired', 'bad'],
  resumed: ['Resumed', 'warn'],
  outcomeKept: ['Result kept until the instance is repaired'],
  blocked: ['Blocked[ by {actor}][: {reason}]', 'bad'],
  incidentResolved: ['Incident resolved'],
  userTaskAssigned: ['Assignee set[ to {assignee}][ by {user}]', 'info'],
  userTaskUpdated: ['User task changed[: {names}][ by {user}]', 'info'],
  userTaskCompleted: ['User task completed[ by {user}]', 'good'],
};

function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join(', ');
  return typeof value === 'string'
    ? value
    : value === undefined || value === null
      ? ''
      : JSON.stringify(value);
}

export function describeEntry({ event, detail }: HistoryEntry): { text: string; tone: Tone } {
  const known = Object.hasOwn(SENTENCES, event) ? SENTENCES[event] : undefined;
  if (known === undefined) return { text: `${event} ${JSON.stringify(detail)}`, tone: 'neutral' };
  const [sentence, tone = 'neutral'] = known;
  const text = sentence
    .replaceAll(/\[([^{]*\{(\w+)\})\]/g, (_, part: string, name: string) =>
      textOf(detail[name]) === '' ? '' : part,
    )
    .replaceAll(/\{(\w+)\}/g, (_, name: string) => textOf(detail[name]));
  return { text, tone };
}
