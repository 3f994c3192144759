/** The sentences in which the command and the console show the history of an instance. */

type Detail = Readonly<Record<string, unknown>>;
export type EventTone = 'neutral' | 'info' | 'good' | 'warn' | 'bad';

const KEY = '[, key {idempotencyKey}]';
const ATTEMPT = '[by worker {workerId}, ]attempt {attempts}';
const AFTER_FAILURE = '[, after a failure: {lastError}]';

/**
 * `{name}` is a detail of the entry, and `{name|words}` has words for the case that it is missing. A part in square
 * brackets is left out if its detail is missing.
 */
const SENTENCES: Readonly<Record<string, readonly [sentence: string, tone?: EventTone]>> = {
  started: ['instance of {processId} started', 'info'],
  ended: ['instance {status}', 'good'],
  cancelled: [
    'cancelled[: {reason}][; undo steps left: {undoStepsLeft}][; undo steps in doubt: {undoStepsInDoubt}]',
    'warn',
  ],
  cancelling: [
    'cancelled, and ends when its work is undone and settled[: {reason}][; undo steps left: {undoStepsLeft}][; undo steps in doubt: {undoStepsInDoubt}]',
    'warn',
  ],
  commandReceived: [
    '{actor|an operator} said {command}[ of {rerunOf}][ from {rerunFrom}][: {reason}]',
    'warn',
  ],
  messageReceived: ['message[ {messageType}] received on channel {channel}[, key {key}]', 'info'],
  messageQueued: ['message[ {messageId}] on {channel} queued'],
  messageDropped: ['{count} queued on {channel} and not taken'],
  messageUnbuffered: ['message[ {messageId}] taken from the buffer'],
  timerFired: ['{timer|timer fired}', 'info'],
  timerMoved: ['timer moved to {dueAt|a time for which it has already fired}', 'info'],
  entered: ['entered[, run {loopCounter}]'],
  completed: ['completed[, run {loopCounter}]', 'good'],
  interrupted: ['interrupted', 'warn'],
  flowTaken: ['took the flow {flowId}'],
  sent: [`sent on channel {channel}${KEY}`],
  responseAwaited: [
    'accepted with status {status}; waits for a later response on {channel|no channel, so none can come}',
    'info',
  ],
  attemptStarted: ['attempt {attempt} started'],
  attemptFailed: ['attempt {attempt} failed: {code}[; the next one at {dueAt}]', 'bad'],
  errorThrown: ['BPMN error {code} thrown[: {message}]', 'warn'],
  escalationThrown: ['escalation {code} thrown', 'warn'],
  signalThrown: ['signal {signal} thrown'],
  signalReceived: ['signal {signal} received', 'info'],
  signalDropped: ['signal dropped: its wait had ended when its turn came'],
  conditionMet: ['condition met', 'info'],
  numberKeptAsText: ['the number at {place} stays text, because it is too long or not finite', 'warn'],
  nameMissing: ['condition not true, because it lacks {names}', 'warn'],
  compensationThrown: ['compensation thrown[ for {activityId}]', 'warn'],
  reportAwaited: [`{awaited}; its report is awaited${KEY}`, 'warn'],
  lateSuccess: [`succeeded after its interruption${KEY}`, 'warn'],
  lateFailure: [`ended after its interruption, with nothing to undo${KEY}`],
  held: ['waits before its request, until the interrupted calls are settled', 'warn'],
  callAbandoned: [`abandoned by an operator: it may have had its effect${KEY}`, 'bad'],
  leftInDoubt: [`ended while its request may have had its effect${KEY}`, 'bad'],
  outcomeUnknown: [`outcome unknown: it may have had its effect${KEY}`, 'bad'],
  undoSkipped: [`not undone, because its outcome is unknown${KEY}`, 'bad'],
  undoUnchanged: ['is an undo step, and keeps its earlier value of {name}', 'warn'],
  undoInterrupted: ['its undoing was interrupted, and is not repeated', 'bad'],
  undoLeft: [
    'an operator has ended an activity[; undo steps left: {undoStepsLeft}][; undo steps in doubt: {undoStepsInDoubt}]',
    'warn',
  ],
  notUndone: [`its late result was not undone${KEY}`, 'bad'],
  resultDropped: [
    'a result on channel {channel}[ from {workerId}] was dropped, because {why|its call had ended}',
    'bad',
  ],
  decided: ['evaluated the decision {decision}', 'info'],
  inputRecorded: ['input passed'],
  resultRecorded: ['result stored'],
  variablesSet: ['variables written from outside: {names}', 'warn'],
  userTaskCreated: ['user task created', 'info'],
  userTaskAssigned: ['assigned to {assignee|nobody}[ by {user}]', 'info'],
  userTaskUpdated: ['changed {names|nothing}[ by {user}]', 'info'],
  userTaskCompleted: ['submitted[ by {user}][ through {via}]', 'good'],
  failed: ['FAILED: {code}', 'bad'],
  retried: ['run again by an operator', 'warn'],
  suspended: ['SUSPENDED: its task is out of attempts', 'bad'],
  resumed: ['no longer suspended', 'warn'],
  outcomeKept: ['outcome kept until the instance runs again'],
  blocked: ['BLOCKED permanently[ by {actor}][: {reason}]', 'bad'],
  moved: ['moved to {to} by an operator', 'warn'],
  migrated: ['migrated from deployment {from} to {to}', 'warn'],
  elementMigrated: ['is {to} from then on', 'warn'],
  variableMissing: ['will read {name}, which the migrated instance lacks', 'warn'],
  migrationWarning: ['warning of the migration: {message}', 'warn'],
  taskParked: [`parked as task[ {taskId}] on channel {channel}${AFTER_FAILURE}`],
  taskLocked: [`locked ${ATTEMPT}[ until {lockExpiresAt}]${AFTER_FAILURE}`],
  taskCompleted: [`completed ${ATTEMPT}${AFTER_FAILURE}`, 'good'],
  taskBpmnError: [`ended ${ATTEMPT} in the BPMN error {code}${AFTER_FAILURE}`, 'warn'],
  taskResolved: ['outcome recorded by {actor|an operator}[: {reason}]', 'warn'],
  taskReplayed: ['retried[ on {toChannel}] by {actor|an operator}', 'warn'],
  taskRenewed: ['retried with a new input by {actor|an operator}', 'warn'],
  taskFailed: ['out of attempts[, by worker {workerId}][, attempt {attempts}][: {cause}]', 'bad'],
  deliveryPoisoned: ['delivery {deliveryId} given up[: {cause}]', 'bad'],
  incidentResolved: [
    '[task {taskId} retried, resolved][delivery {deliveryId} retried], discarded or withdrawn',
  ],
};

const TIMERS: ReadonlyMap<unknown, string> = new Map([
  ['call-timeout', 'no answer in time'],
  ['call-retry', 'time for the next attempt'],
  ['loop', 'the loop begins its next runs'],
]);

/** Adds the details that the sentences use and that an entry has only in another form. */
function withDerived(detail: Detail): Detail {
  const { purpose, dueAtMs, lastError, code, key, dedupKey, isDedupKeyWithheld } = detail;
  return {
    ...detail,
    timer: TIMERS.get(purpose),
    dueAt: typeof dueAtMs === 'number' ? new Date(dueAtMs).toJSON() : null,
    awaited: 'interruptedCallId' in detail ? 'told to stop' : 'timed out, and its running attempt may finish',
    cause: lastError ?? code,
    key: isDedupKeyWithheld === true ? 'withheld' : (key ?? dedupKey),
  };
}

function detailText(value: unknown): string {
  if (Array.isArray(value)) return value.map(detailText).join(', ');
  if (value === undefined || value === null) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** An event of a newer release has no sentence here. It is shown with all its details, so that nothing is left out. */
export function historySentence(
  event: string,
  detail: Detail,
): { readonly text: string; readonly tone: EventTone } {
  const known = Object.hasOwn(SENTENCES, event) ? SENTENCES[event] : undefined;
  if (known === undefined)
    return {
      text: Object.keys(detail).length === 0 ? event : `${event} ${JSON.stringify(detail)}`,
      tone: 'neutral',
    };
  const [sentence, tone = 'neutral'] = known;
  const facts = withDerived(detail);
  const text = sentence
    .replaceAll(/\[([^{]*\{(\w+)\}[^\]]*)\]/g, (_, part: string, name: string) =>
      detailText(facts[name]) === '' ? '' : part,
    )
    .replaceAll(/\{(\w+)\|?([^}]*)\}/g, (_, name: string, words: string) => detailText(facts[name]) || words);
  return { text, tone };
}

/** These details would crowd a list. They are shown when an entry is unfolded. */
const LEFT_OUT: ReadonlySet<string> = new Set([
  'key',
  'dedupKey',
  'isDedupKeyWithheld',
  'idempotencyKey',
  'messageId',
  'lockExpiresAt',
  'payload',
]);

/** Returns the sentence without keys and ids. */
export function briefSentence(event: string, detail: Detail): ReturnType<typeof historySentence> {
  if (event === 'exited') return { text: 'left', tone: 'neutral' };
  const isLeftOut = (name: string): boolean =>
    LEFT_OUT.has(name) || (event === 'taskParked' && name === 'taskId');
  return historySentence(
    event,
    Object.fromEntries(Object.entries(detail).filter(([name]) => !isLeftOut(name))),
  );
}
