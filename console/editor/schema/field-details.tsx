/** The settings of a field that its row has no room for, and the notes below the row. */
import type { EditedText } from './edited-text.ts';
import {
  hasCrossedLimits,
  isSetting,
  setSetting,
  settingOf,
  SETTINGS,
  type SettingName,
} from './field-settings.ts';
import { FIELD_TYPES, fieldTypeOf } from './field-types.ts';
import { Checkbox, Input } from './inputs.tsx';
import { entriesOf, memberOf, nodeAt, setMember, sourceOf, type JsonPath } from './json-text.ts';

/** Each part of the editor shows the schema at `path`. */
export interface SchemaProps {
  edited: EditedText;
  path: JsonPath;
  isForm: boolean;
}

/** A note quotes a value up to this length. */
const MAX_QUOTED = 50;

export function Setting({ edited, path, keyword }: SchemaProps & { keyword: SettingName }) {
  const { text } = edited;
  return (
    <Input
      edited={edited}
      label={SETTINGS[keyword].label}
      hasLines={keyword === 'enum' || keyword === 'description'}
      value={settingOf(text, nodeAt(text, path), keyword)}
      write={(typed) => setSetting(text, path, keyword, typed)}
    />
  );
}

export function Details(props: SchemaProps) {
  const {
    edited: { text, change },
    path,
    isForm,
  } = props;
  const schema = nodeAt(text, path);
  const { has = [] } = FIELD_TYPES[fieldTypeOf(schema) ?? 'any'];
  return (
    <div class="schema-details">
      <Setting {...props} keyword="description" />
      {has.filter(isSetting).map((keyword) => (
        <Setting key={keyword} {...props} keyword={keyword} />
      ))}
      {isForm && (
        <Checkbox
          label="Read-only"
          isOn={memberOf(schema, 'readOnly')?.value === true}
          onChange={(isOn) => change(setMember(text, path, 'readOnly', isOn ? 'true' : undefined))}
        />
      )}
    </div>
  );
}

/** A form refuses unknown fields anyway, and a schema for them is left as it is. */
export function OtherFields({ edited: { text, change }, path, isForm }: SchemaProps) {
  const rule = nodeAt(text, [...path, 'additionalProperties']);
  if (isForm || rule?.type === 'object') return null;
  return (
    <Checkbox
      label="Refuse other fields"
      isOn={rule?.value === false}
      onChange={(isOn) => change(setMember(text, path, 'additionalProperties', isOn ? 'false' : undefined))}
    />
  );
}

/** Names the keywords that have no input, so that the author knows of every rule. */
export function Notes({ edited: { text }, path, isForm }: SchemaProps) {
  const schema = nodeAt(text, path);
  const type = path.length === 0 ? 'group' : fieldTypeOf(schema);
  const { starts = {}, has = [] } = FIELD_TYPES[type ?? 'any'];
  const shown = ['$schema', 'title', 'description', ...Object.keys(starts), ...has.filter(isSetting)];
  if (type !== null) shown.push('type', 'required');
  if (isForm) shown.push('readOnly');
  else if (memberOf(schema, 'additionalProperties')?.type === 'boolean') shown.push('additionalProperties');
  const kept = entriesOf(schema)
    .filter(([keyword]) => !shown.includes(keyword))
    .map(([keyword, value]) =>
      value.length > MAX_QUOTED ? keyword : `${keyword}: ${sourceOf(text, value)}`,
    );
  return (
    <>
      {kept.length > 0 && (
        <small class="muted">
          Kept as written: <code>{kept.join(', ')}</code>
        </small>
      )}
      {hasCrossedLimits(schema) && (
        <small class="panel-message warn">The lower limit is above the upper one, so no value fits.</small>
      )}
    </>
  );
}
