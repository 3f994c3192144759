/** Shows the fields of an object as rows. A group or a list has its own rows inside it. */
import { createContext, type ComponentChildren } from 'preact';
import { useContext, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { asError } from '../../api/use-api.ts';
import { Icon, IconButton } from '../../components/icon.tsx';
import { Details, Notes, OtherFields, Setting, type SchemaProps } from './field-details.tsx';
import { addField, isRequiredIn, removeField, renameField, setRequired, unusedName } from './field-list.ts';
import { FIELD_TYPES, fieldTypeOf, setFieldType, type FieldType } from './field-types.ts';
import { Checkbox, Input } from './inputs.tsx';
import { entriesOf, memberOf, moveMember, nodeAt } from './json-text.ts';

/** The paths of the schemas for which the form has no field, joined with slashes. */
export const LeftOut = createContext<readonly string[]>([]);

const TYPE_OPTIONS = Object.entries(FIELD_TYPES).map(([type, { label }]) => [type, label] as const);

export function FieldRows(props: SchemaProps) {
  const { edited, path } = props;
  const { text } = edited;
  const names = entriesOf(nodeAt(text, [...path, 'properties'])).map(([name]) => name);
  const { list, focusNext } = useRowFocus();
  const [refusal, setRefusal] = useState<{ text: string; row: number; message: string }>();
  const apply = (row: number, control: string, edit: () => string): void => {
    try {
      edited.change(edit());
      focusNext(row, control);
    } catch (thrown) {
      setRefusal({ text, row, message: asError(thrown).message });
    }
  };
  const refusalAt = (row: number) =>
    refusal?.text === text &&
    refusal.row === row && (
      <small class="panel-message bad" role="alert">
        {refusal.message}
      </small>
    );
  const mover = (name: string, row: number, direction: 'up' | 'down') => {
    const step = direction === 'up' ? -1 : 1;
    const label = `Move ${direction}`;
    const move = (): void =>
      apply(row + step, `[title="${label}"]`, () => moveMember(text, [...path, 'properties', name], step));
    return (
      <IconButton
        name={direction}
        label={label}
        isDisabled={names[row + step] === undefined}
        onClick={move}
      />
    );
  };
  const add = (): void => apply(names.length, 'input', () => addField(text, path, unusedName(text, path)));
  return (
    <div class="schema-rows" ref={list}>
      {names.map((name, row) => (
        <FieldRow key={row} {...props} name={name} note={refusalAt(row)}>
          {mover(name, row, 'up')}
          {mover(name, row, 'down')}
          <IconButton
            name="close"
            label="Remove"
            onClick={() => apply(row, 'input:not([type])', () => removeField(text, path, name))}
          />
        </FieldRow>
      ))}
      <div class="row spread">
        <button type="button" class="quiet" onClick={add}>
          <Icon name="plus" />
          Add field
        </button>
        {refusalAt(names.length)}
        <OtherFields {...props} />
      </div>
    </div>
  );
}

/** Rows are rendered by position, because their names change. So after an edit the focus has to be moved to the right row. */
function useRowFocus() {
  const list = useRef<HTMLDivElement>(null);
  const wanted = useRef<{ row: number; control: string } | null>(null);
  useLayoutEffect(() => {
    if (wanted.current === null) return;
    const row = list.current?.children[wanted.current.row];
    const control = row?.querySelector<HTMLElement>(wanted.current.control);
    const target = control?.matches(':enabled') ? control : row?.querySelector('button');
    target?.focus();
    if (target instanceof HTMLInputElement) target.select();
    wanted.current = null;
  });
  return { list, focusNext: (row: number, control: string) => void (wanted.current = { row, control }) };
}

/** @param props.path the path of the group that has the field */
function FieldRow(
  props: SchemaProps & { name: string; note: ComponentChildren; children: ComponentChildren },
) {
  const { edited, path: group, isForm, name } = props;
  const { text, change } = edited;
  const field = { edited, isForm, path: [...group, 'properties', name] };
  const rename = (typed: string): string => {
    if (isForm && typed.includes('.'))
      throw new Error('A name in a form cannot have a dot. Put the field into a group.');
    return renameField(text, group, name, typed.trim());
  };
  return (
    <Row {...field} label={`Field ${name}`} buttons={props.children} note={props.note}>
      <Input edited={edited} label="Name" value={name} write={rename} />
      <TypeInput {...field} label="Type" />
      <Setting {...field} keyword="title" />
      <Checkbox
        label="Required"
        isOn={isRequiredIn(nodeAt(text, group), name)}
        onChange={(isOn) => change(setRequired(text, group, name, isOn))}
      />
    </Row>
  );
}

function TypeInput({ edited, path, label }: SchemaProps & { label: string }) {
  const type = fieldTypeOf(nodeAt(edited.text, path));
  return (
    <Input
      edited={edited}
      label={label}
      value={type ?? ''}
      options={type === null ? [['', 'As written']] : TYPE_OPTIONS}
      write={(chosen) => setFieldType(edited.text, path, chosen as FieldType)}
    />
  );
}

interface RowProps extends SchemaProps {
  label: string;
  children: ComponentChildren;
  buttons?: ComponentChildren;
  note?: ComponentChildren;
}

function Row({ label, children, buttons, note, ...field }: RowProps) {
  const [isOpen, setOpen] = useState(false);
  const isLeftOut = useContext(LeftOut).includes(field.path.join('/'));
  const schema = nodeAt(field.edited.text, field.path);
  const hasSettings = schema?.type === 'object';
  const type = fieldTypeOf(schema);
  const item = { ...field, path: [...field.path, 'items'] };
  return (
    <div class="schema-field" role="group" aria-label={label}>
      <div class="schema-row">
        {children}
        <div class="schema-buttons">
          <button
            type="button"
            class="quiet"
            disabled={!hasSettings}
            aria-expanded={isOpen}
            onClick={() => setOpen(!isOpen)}
          >
            More
          </button>
          {buttons}
        </div>
      </div>
      {note}
      {isLeftOut && (
        <small class="panel-message warn">
          A form cannot show this type, so nobody can fill in the field.
        </small>
      )}
      <Notes {...field} />
      {isOpen && hasSettings && <Details {...field} />}
      {type === 'choice' && <Setting {...field} keyword="enum" />}
      {type === 'group' && <FieldRows {...field} />}
      {type === 'list' && memberOf(schema, 'items') && (
        <Row {...item} label="Each item">
          <span class="muted">Each item is</span>
          <TypeInput {...item} label="Type of each item" />
        </Row>
      )}
    </div>
  );
}
