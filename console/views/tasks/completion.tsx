/**
 * The form of a user task, with its button.
 *
 * C1 The person's first entry claims the task.
 * C2 The next task opens under the person's fingers. So Enter completes only a task in which they have made an entry, and
 *    neither a key that is held down nor the second click of a double click completes anything.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { answersIn, editableFieldsOf, withoutFields } from '../../../base/operate/form-fields.ts';
import { get, path, post } from '../../api/client.ts';
import { draftOf, type Draft } from '../../api/drafts.ts';
import type { UserTaskDetail } from '../../api/responses.ts';
import { useCan } from '../../api/session.ts';
import { asError } from '../../api/use-api.ts';
import { CommandForm } from '../../components/action.tsx';
import { jsonOf, TextArea, type FormValues } from '../../components/fields.tsx';
import { Notice } from '../../components/layout.tsx';
import { Problem } from '../../components/loaded.tsx';
import { AskName, type TaskHold } from './assignment.tsx';
import { factLine, labelOf } from './case-facts.tsx';
import { GoneTask, isTaskGone } from './gone-task.tsx';
import { useTaskForm } from './task-form.ts';

const FIELDS = ':is(input, textarea):enabled:not([readonly], [tabindex="-1"], [type=file])';
const BUTTON = '.completion > form [type=submit]';

interface Props {
  task: UserTaskDetail;
  hold: TaskHold;
  /** Whether the form takes the keyboard's focus when it opens. */
  takesFocus?: boolean;
  onDone: () => void | Promise<void>;
}

export function Completion({ task, hold, takesFocus = false, onDone }: Props) {
  const draft = useOwnDraft(hold.person, task.id);
  const [isSending, setSending] = useState(false);
  // The task leaves its list before the next one opens, which is no reason for a warning.
  const lock = isSending ? null : hold.lock;
  const entries = useEntries(hold);
  const { container, form, error } = useTaskForm(
    { ...task, variables: withoutAnswers(task, task.variables) },
    draft,
    lock !== null,
    entries.noteChange,
  );
  const frame = useRef<HTMLDivElement>(null);
  const isReady = task.form === null || form !== undefined;
  useEffect(() => {
    if (takesFocus && isReady && lock === null) focusForm(frame.current, task.form !== null);
  }, [isReady, lock, hold.assignee]);

  const complete = async ({ variables }: FormValues): Promise<string> => {
    const url = path`/sutra/user-tasks/${task.id}`;
    const submission =
      form === undefined
        ? { variables: task.takesAnyVariables ? jsonOf('Variables', variables) : {} }
        : await form.submission(async () => withoutAnswers(task, (await get<UserTaskDetail>(url)).variables));
    entries.forgetError();
    await hold.claim();
    setSending(true);
    try {
      await post(`${url}/complete`, hold.user === null ? submission : { ...submission, user: hold.user });
    } catch (thrown) {
      setSending(false);
      throw thrown;
    }
    draft.write(null);
    await onDone();
    return confirmationOf(task, submission.variables);
  };
  if (error) return <Problem error={error} note="The form could not be shown." />;
  const isClaimed = hold.assignee !== null || (entries.hasEntry && hold.person !== null);
  return (
    <div ref={frame} class="stack completion" {...entries.listeners}>
      {form?.draftNote && <Notice tone="warn">{form.draftNote}</Notice>}
      {lock !== null && (hold.isGone ? <GoneTask id={task.id} /> : <Notice tone="warn">{lock}</Notice>)}
      {lock === null && <EarlierData task={task} />}
      {lock === null && entries.error && !isTaskGone(entries.error) && <Problem error={entries.error} />}
      {task.form !== null && <div ref={container} class={form ? 'task-form' : 'task-form loading'} />}
      <CommandForm
        submit="Complete"
        isDisabled={lock !== null || !isReady || !isClaimed}
        run={(values) => complete(values).catch(explainGone)}
      >
        {task.takesAnyVariables && <VariablesField draft={draft} />}
        {lock === null && <Hints task={task} user={hold.user} isClaimed={isClaimed} />}
      </CommandForm>
      {entries.isAskingName && <AskName hold={hold} onClose={entries.stopAsking} />}
    </div>
  );
}

function withoutAnswers({ earlierEntries }: UserTaskDetail, variables: UserTaskDetail['variables']) {
  return withoutFields(variables, earlierEntries?.answers ?? []);
}

/** Without authentication, people who share a browser differ only by the name that they give after the form has opened. */
function useOwnDraft(person: string | null, taskId: string): Draft {
  const own = useRef<Draft | null>(null);
  own.current = person === null ? null : draftOf(person, taskId);
  return { read: () => own.current?.read() ?? null, write: (text) => own.current?.write(text) };
}

function explainGone(error: unknown): never {
  throw isTaskGone(error)
    ? new Error('This answer was not saved, because the task is no longer open.')
    : error;
}

function confirmationOf({ name, elementId, summary, form }: UserTaskDetail, variables: unknown): string {
  const answer = answersIn(form?.schema ?? {}, variables).map((field) => ({ ...field, name: field.path }));
  return `Completed: ${summary?.businessKey ?? name ?? elementId}. ${factLine(answer.slice(0, 3), ': ')}`;
}

function EarlierData({ task: { form, earlierEntries } }: { task: UserTaskDetail }) {
  const labels = editableFieldsOf(form?.schema ?? {})
    .filter((field) => earlierEntries?.data.includes(field.path))
    .map((field) => field.label ?? labelOf(field.path));
  if (labels.length === 0) return null;
  return (
    <Notice tone="warn">
      Check what was filled in earlier, because you submit it as your own: {labels.join(', ')}.
    </Notice>
  );
}

/** A clerk seldom needs this field, so it is folded for them unless it has a draft. */
function VariablesField({ draft }: { draft: Draft }) {
  const canRead = useCan('read');
  const [hadDraft] = useState(draft.read() !== null);
  const field = (
    <div onInput={({ target }) => draft.write((target as HTMLTextAreaElement).value)}>
      <TextArea
        label="Variables to set"
        name="variables"
        initial={draft.read() ?? '{}'}
        hint="This task has no form. Leave this as it is, or give a JSON object."
      />
    </div>
  );
  if (canRead || hadDraft) return field;
  return (
    <details>
      <summary>This task has no form. Add data anyway</summary>
      {field}
    </details>
  );
}

function Hints({ task, user, isClaimed }: { task: UserTaskDetail; user: string | null; isClaimed: boolean }) {
  if (task.form === null && !isClaimed)
    return <small class="muted">Claim the task before you complete it.</small>;
  return (
    <small class="muted">
      {isClaimed ? '' : `Your first entry claims the task${user === null ? '' : ` for ${user}`}. `}
      <span class="keys">
        {task.yesOrNoFields === undefined
          ? 'After an entry, Ctrl+Enter completes it.'
          : 'Press Y or N to answer, and then Enter to complete.'}
      </span>
    </small>
  );
}

/** Notices the person's entries, and guards the keys and clicks that complete the task (C1, C2). */
function useEntries(hold: TaskHold) {
  const [hasEntry, setHasEntry] = useState(false);
  const [isAskingName, setAskingName] = useState(false);
  const [error, setError] = useState<Error>();
  const hasActed = useRef(false);
  const noteEntry = (): void => {
    if (hold.lock !== null) return;
    setHasEntry(true);
    if (hold.person === null) setAskingName(true);
    else
      hold.claim().then(
        () => setError(undefined),
        (thrown: unknown) => setError(asError(thrown)),
      );
  };
  const listeners = {
    onInput: (event: Event) => {
      if (!isInDialog(event)) noteEntry();
    },
    onClickCapture: (event: MouseEvent) => {
      hasActed.current = true;
      // A click on the option that is chosen already fires no `input` event.
      if ((event.target as Element).matches('[type=radio]')) setTimeout(noteEntry);
      if (event.detail > 1 && (event.target as Element).matches(BUTTON)) event.preventDefault();
    },
    onKeyDownCapture: (event: KeyboardEvent) => {
      hasActed.current = true;
      if (event.key !== 'Enter' || !event.repeat || (hasEntry && event.target instanceof HTMLTextAreaElement))
        return;
      event.preventDefault();
      event.stopPropagation();
    },
    onKeyDown: (event: KeyboardEvent & { currentTarget: HTMLElement }) => {
      if (!asksToComplete(event)) return;
      event.preventDefault();
      if (hasEntry) event.currentTarget.querySelector<HTMLElement>(BUTTON)?.click();
    },
  };
  return {
    hasEntry,
    isAskingName,
    error,
    listeners,
    /** A choice from a list fires no `input` event. But a form also changes its data by itself, which is no entry. */
    noteChange: (): void => {
      if (hasActed.current) noteEntry();
    },
    stopAsking: (): void => setAskingName(false),
    forgetError: (): void => setError(undefined),
  };
}

function isInDialog({ target }: Event): boolean {
  return target instanceof Element && target.closest('dialog') !== null;
}

/** Ctrl+Enter completes from anywhere. Enter does so from a radio button, and from the last field if it has one line. */
function asksToComplete(event: KeyboardEvent & { currentTarget: HTMLElement }): boolean {
  const { key, target, currentTarget } = event;
  if (key !== 'Enter' || event.isComposing || event.defaultPrevented || isInDialog(event)) return false;
  if (event.ctrlKey || event.metaKey) return true;
  if (!(target instanceof HTMLInputElement) || target.closest('.fjs-form-field-select, .fjs-taglist'))
    return false;
  return target.type === 'radio' || target === [...currentTarget.querySelectorAll(FIELDS)].at(-1);
}

/** The focus never goes to the button (C2), and is never taken from a control that the person is using. */
function focusForm(frame: HTMLElement | null, hasForm: boolean): void {
  if (frame === null || document.activeElement?.matches('body, main, a') === false) return;
  const field = frame.querySelector<HTMLElement>(FIELDS);
  // A phone's keyboard would cover the facts, a list would drop down, and Enter would write into a text area.
  const isQuiet = field?.matches('[type=radio], [type=checkbox]') === true;
  const isPlain = field?.matches('textarea, .fjs-form-field-select *, .fjs-taglist *') === false;
  const takesIt = hasForm && (isQuiet || (isPlain && matchMedia('(pointer: fine)').matches));
  frame.tabIndex = -1;
  (takesIt ? field : frame).focus({ preventScroll: true });
}
