/** The form of a user task, with its button. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Variables } from '../../api/responses.ts';
import { asError } from '../../api/use-api.ts';
import { CommandForm } from '../../components/action.tsx';
import { Notice } from '../../components/layout.tsx';
import { Problem } from '../../components/loaded.tsx';
import type { FormSource, OpenForm } from '../../forms/open-form.ts';

interface TaskFormProps {
  /** Only the first value is used, so that a refresh never overwrites what was typed. */
  source: FormSource;
  /** The reason why the user cannot fill in the form, or null if they can. */
  lock: string | null;
  readVariables: () => Promise<Variables>;
  complete: (submission: object) => Promise<string>;
}

export function TaskForm({ source, lock, readVariables, complete }: TaskFormProps) {
  const container = useRef<HTMLDivElement>(null);
  const [{ form, error }, setState] = useState<{ form?: OpenForm; error?: Error }>({});
  useEffect(() => {
    const opening = import('../../forms/open-form.ts').then(({ openForm }) =>
      container.current ? openForm(container.current, source) : undefined,
    );
    opening.then(
      (opened) => setState(opened ? { form: opened } : {}),
      (thrown: unknown) => setState({ error: asError(thrown) }),
    );
    return () =>
      void opening.then(
        (opened) => opened?.destroy(),
        () => {},
      );
  }, []);
  useEffect(() => form?.setReadOnly(lock !== null), [form, lock]);
  if (error) return <Problem error={error} note="The form could not be shown." />;
  return (
    <div class="stack">
      {form?.draftNote && <Notice tone="warn">{form.draftNote}</Notice>}
      <div ref={container} class={form ? 'task-form' : 'task-form loading'} />
      <CommandForm
        submit="Complete"
        isDisabled={lock !== null || !form}
        run={async () => complete((await form?.submission(readVariables)) ?? {})}
      >
        {lock !== null && <p class="muted">{lock}</p>}
      </CommandForm>
    </div>
  );
}
