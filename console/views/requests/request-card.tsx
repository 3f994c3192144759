/** The form of a start, with its button. */
import { editableFieldsOf } from '../../../base/operate/form-fields.ts';
import { ApiError } from '../../api/client.ts';
import { draftOf } from '../../api/drafts.ts';
import type { RequestForm } from '../../api/responses.ts';
import { useName } from '../../api/session.ts';
import { CommandForm } from '../../components/action.tsx';
import { Field, type FormValues } from '../../components/fields.tsx';
import { Card, Notice } from '../../components/layout.tsx';
import { Problem } from '../../components/loaded.tsx';
import { NAME } from '../tasks/assignment.tsx';
import { useTaskForm } from '../tasks/task-form.ts';
import { useSend, type Sending } from './use-send.ts';

export function keyOf({ tenant, module, processId, startEventId }: RequestForm): string {
  return [tenant, module, processId, startEventId].join('/');
}

export function titleOf({ name, startName }: RequestForm): string {
  return startName === null ? name : `${name}: ${startName}`;
}

/** An employee knows a field by its label, and has no use for an error's code. */
function inPlainWords(error: unknown, { form }: RequestForm): unknown {
  if (!(error instanceof ApiError)) return error;
  if (error.code === 'SUTRA.PROCESS.REQUEST_CONFLICT') return new Error(error.message);
  if (error.code !== 'SUTRA.USER_TASK.FORM_INVALID') return error;
  const labels = new Map(editableFieldsOf(form?.schema ?? {}).map((field) => [field.path, field.label]));
  const faults = error.attributes['fields'] as readonly { field: string; message: string }[];
  return new Error(
    faults.map(({ field, message }) => `${labels.get(field) ?? (field || 'the form')} ${message}`).join('; '),
  );
}

export function RequestCard({ start, ...sending }: Sending & { start: RequestForm }) {
  const name = useName();
  const send = useSend(sending, draftOf(name, `${keyOf(start)}/key`));
  const draft = draftOf(name, keyOf(start));
  const { container, form, error } = useTaskForm(
    { ...start, variables: {}, hiddenVariables: [] },
    draft,
    false,
    () => {},
  );
  const run = async ({ user = name ?? '' }: FormValues): Promise<string> => {
    const { tenant, module, processId, startEventId } = start;
    const submission = await form?.submission(() => Promise.resolve({}));
    if (name === null) localStorage.setItem(NAME, user);
    const note = await send('/sutra/requests', {
      tenant,
      module,
      processId,
      startEventId,
      user,
      variables: submission?.variables ?? {},
    }).catch((thrown: unknown) => {
      throw inPlainWords(thrown, start);
    });
    draft.write(null);
    return note ?? 'Your request was sent.';
  };
  if (error) return <Problem error={error} note="The form could not be shown." />;
  return (
    <Card title={titleOf(start)}>
      <div class="boxed stack request-form">
        {form?.draftNote && <Notice tone="warn">{form.draftNote}</Notice>}
        {start.form !== null && <div ref={container} class={form ? 'task-form' : 'task-form loading'} />}
        <CommandForm submit="Send request" isDisabled={start.form !== null && form === undefined} run={run}>
          {name === null && (
            <Field label="Your name" name="user" isRequired initial={localStorage.getItem(NAME) ?? ''} />
          )}
        </CommandForm>
      </div>
    </Card>
  );
}
