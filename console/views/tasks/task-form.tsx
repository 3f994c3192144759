/** The form of a user task, with its button. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Variables } from '../../api/responses.ts';
import { asError } from '../../api/use-api.ts';
import { CommandForm } from '../../components/action.tsx';
import { Problem } from '../../components/loaded.tsx';
import type { OpenForm } from './form-renderer.ts';

interface TaskFormProps {
  schema: object;
  /** Only the first value is used, so that a refresh never overwrites what was typed. */
  variables: Variables;
  /** Why the user cannot fill it in, or null. */
  lock: string | null;
  complete: (variables: unknown) => Promise<string>;
}

export function TaskForm({ schema, variables, lock, complete }: TaskFormProps) {
  const container = useRef<HTMLDivElement>(null);
  const [{ form, error }, setState] = useState<{ form?: OpenForm; error?: Error }>({});
  useEffect(() => {
    const opening = import('./form-renderer.ts').then(({ openForm }) =>
      container.current ? openForm(container.current, schema, variables) : undefined,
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
      <div ref={container} class={form ? 'task-form' : 'task-form loading'} />
      <CommandForm submit="Complete" isDisabled={lock !== null || !form} run={() => complete(form?.values())}>
        {lock !== null && <p class="muted">{lock}</p>}
      </CommandForm>
    </div>
  );
}
