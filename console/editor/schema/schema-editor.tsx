/** Edits the JSON Schema of a form or a message as a list of fields. It takes the file's text, and reports each new text. */
import { useState } from 'preact/hooks';
import { asError } from '../../api/use-api.ts';
import { TextArea } from '../../components/fields.tsx';
import { IconButton } from '../../components/icon.tsx';
import { Card, Notice } from '../../components/layout.tsx';
import { useEditedText, type EditedText } from './edited-text.ts';
import { Notes, type SchemaProps } from './field-details.tsx';
import { FieldRows, LeftOut } from './field-rows.tsx';
import { FormPreviewCard, useFormPreview } from './form-preview.tsx';
import { addSampleFields } from './from-sample.ts';
import { Input } from './inputs.tsx';
import { entriesOf, nodeAt, parseObject } from './json-text.ts';

export function SchemaEditor(props: { text: string; isForm: boolean; onChange: (text: string) => void }) {
  const { text, isForm } = props;
  const edited = useEditedText(text, props.onChange);
  const preview = useFormPreview(isForm ? text : null);
  const [wantsJson, setWantsJson] = useState(false);
  const problem = problemOf(() => parseObject(text));
  const showsJson = wantsJson || problem !== null;
  const checked = (typed: string): string => {
    parseObject(typed);
    return typed;
  };
  const tools = (
    <div class="schema-buttons">
      <IconButton name="undo" label="Undo" isDisabled={!edited.undo} onClick={() => edited.undo?.()} />
      <IconButton name="redo" label="Redo" isDisabled={!edited.redo} onClick={() => edited.redo?.()} />
      <button type="button" class="quiet" onClick={() => hasValidInputs() && setWantsJson(!showsJson)}>
        {showsJson ? 'Show the list' : 'Show the JSON'}
      </button>
    </div>
  );
  return (
    <div class="schema-editor">
      <Card title="Fields" actions={tools}>
        {problem !== null && <Notice tone="bad">{problem}</Notice>}
        {showsJson ? (
          <div class="boxed schema-json">
            <Input edited={edited} label="JSON Schema" hasLines value={text} write={checked} />
          </div>
        ) : (
          <LeftOut.Provider value={preview.data?.leftOut ?? []}>
            <Fields edited={edited} path={[]} isForm={isForm} />
          </LeftOut.Provider>
        )}
      </Card>
      {isForm ? <FormPreviewCard preview={preview} /> : <Sample edited={edited} />}
    </div>
  );
}

/** A refused value is not in the text. If an input has one, this takes the author there and returns false. */
export function hasValidInputs(): boolean {
  const refused = document.querySelector<HTMLElement>('.schema-editor .field > [aria-invalid=true]');
  refused?.focus();
  return refused === null;
}

function Fields(props: SchemaProps) {
  const { text } = props.edited;
  const type = nodeAt(text, ['type']);
  if (type?.type === 'string' && type.value !== 'object')
    return (
      <Notice>This schema has the type {String(type.value)}, so it has no fields. Edit its JSON.</Notice>
    );
  return (
    <div class="boxed schema-list">
      <Notes {...props} />
      {entriesOf(nodeAt(text, ['properties'])).length === 0 ? (
        <p class="muted">
          {props.isForm
            ? 'Each field that a person fills in becomes a variable.'
            : 'Add the fields one by one, or take them from a sample.'}
        </p>
      ) : (
        <div class="schema-row schema-heads" aria-hidden="true">
          <span>Name</span>
          <span>Type</span>
          <span>Label</span>
          <span>Required</span>
        </div>
      )}
      <FieldRows {...props} />
    </div>
  );
}

function Sample({ edited }: { edited: EditedText }) {
  const [sample, setSample] = useState('');
  const [problem, setProblem] = useState<string | null>(null);
  const add = (): void => setProblem(problemOf(() => edited.change(addSampleFields(edited.text, sample))));
  return (
    <Card title="From a sample">
      <div class="boxed stack schema-json">
        <TextArea
          label="Sample message"
          hint="Paste a message as JSON. Only its names and types are kept."
          onChange={setSample}
        />
        {problem !== null && <Notice tone="bad">{problem}</Notice>}
        <div class="row end">
          <button type="button" disabled={sample.trim() === ''} onClick={add}>
            Add its fields
          </button>
        </div>
      </div>
    </Card>
  );
}

function problemOf(attempt: () => unknown): string | null {
  try {
    attempt();
    return null;
  } catch (thrown) {
    return asError(thrown).message;
  }
}
