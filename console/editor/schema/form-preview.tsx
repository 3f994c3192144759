/** Shows a form as its user task will. The engine converts the schema, and the renderer is that of the tasks' page. */
import { useEffect, useState } from 'preact/hooks';
import type { FormPreview } from '../../../base/operate/editor.ts';
import type { Draft } from '../../api/drafts.ts';
import { callEditor } from '../../api/editor.ts';
import { asError, type Resource } from '../../api/use-api.ts';
import { Card, Notice } from '../../components/layout.tsx';
import { Loaded, Problem } from '../../components/loaded.tsx';
import { useTaskForm } from '../../views/tasks/task-form.ts';

/** The preview follows when the author has paused for this long. */
const DELAY_MS = 150;
const NO_DRAFT: Draft = { read: () => null, write: () => {} };

/** The last preview stays until the next has arrived. Nothing is loaded if `json` is null. */
export function useFormPreview(json: string | null): Resource<FormPreview> {
  const [preview, setPreview] = useState<Resource<FormPreview>>({ data: undefined, error: undefined });
  useEffect(() => {
    if (json === null) return undefined;
    let isLatest = true;
    const load = async (): Promise<void> => {
      const next = await callEditor<FormPreview>('preview-form', { json }).then(
        (data) => ({ data, error: undefined }),
        (thrown: unknown) => ({ data: undefined, error: asError(thrown) }),
      );
      if (isLatest) setPreview(next);
    };
    const timer = setTimeout(() => void load(), DELAY_MS);
    return () => {
      isLatest = false;
      clearTimeout(timer);
    };
  }, [json]);
  return preview;
}

export function FormPreviewCard({ preview }: { preview: Resource<FormPreview> }) {
  return (
    <Card title="Preview">
      <Loaded of={preview}>
        {(data) =>
          data.problem === null ? (
            <Rendered key={JSON.stringify(data)} {...data} />
          ) : (
            <Notice tone="bad">This is no valid form: {data.problem}.</Notice>
          )
        }
      </Loaded>
    </Card>
  );
}

function Rendered({ schema, yesOrNoFields }: FormPreview) {
  const task = { form: { schema }, variables: {}, hiddenVariables: [], yesOrNoFields: [...yesOrNoFields] };
  const { container, error } = useTaskForm(task, NO_DRAFT, false, () => {});
  return (
    <div class="boxed">
      {error && <Problem error={error} />}
      <div ref={container} class="task-form" />
    </div>
  );
}
