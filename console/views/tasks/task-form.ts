/** Shows the form of a user task in an element. The library for forms is loaded with the first one. */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Draft } from '../../api/drafts.ts';
import type { UserTaskDetail } from '../../api/responses.ts';
import { asError } from '../../api/use-api.ts';
import type { OpenForm } from '../../forms/open-form.ts';

interface FormOfTask extends Pick<UserTaskDetail, 'variables' | 'hiddenVariables' | 'yesOrNoFields'> {
  readonly form: Pick<NonNullable<UserTaskDetail['form']>, 'schema'> | null;
}

/** Only the first value of `task` is used, so that a refresh never overwrites what was typed. */
export function useTaskForm(task: FormOfTask, draft: Draft, isReadOnly: boolean, onChange: () => void) {
  const container = useRef<HTMLDivElement>(null);
  const [state, setState] = useState<{ form?: OpenForm; error?: Error }>({});
  const latest = useRef(onChange);
  latest.current = onChange;
  useEffect(() => {
    const { form, variables, hiddenVariables, yesOrNoFields = [] } = task;
    if (form === null) return undefined;
    const source = { schema: form.schema, variables, hiddenVariables, yesOrNoFields, draft };
    const opening = import('../../forms/open-form.ts').then(({ openForm }) =>
      container.current ? openForm(container.current, source, () => latest.current()) : undefined,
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
  useLayoutEffect(() => state.form?.setReadOnly(isReadOnly), [state.form, isReadOnly]);
  return { container, ...state };
}
