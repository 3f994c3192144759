/** The step `user-task`. The values of its settings are checked as those of `q:userTask` are. */
import type { Written } from '../../../data/xml/source-text.ts';
import { isSettingExpression } from '../../../model/user-task.ts';
import { optional } from '../../yaml/forms.ts';
import { mapped } from '../../yaml/kinds.ts';
import { USER_TASK_KEYS } from '../flow.ts';
import { expression, name, readString, variable, type Kind } from './kinds.ts';
import { oneOrMore } from './lists.ts';
import { undoable, undoField } from './try-verb.ts';
import { formVerb } from './verb.ts';

const setting: Kind<Written> = {
  what: 'text, or FEEL that begins with =',
  schema: { type: 'string', minLength: 1 },
  read: (value, reader) => {
    const text = readString(value, setting.what);
    return text !== null && isSettingExpression(text.text) ? expression.read(value, reader) : text;
  },
};

const names = mapped(oneOrMore(setting, 'name'), ([first, ...others], value) => {
  if (first === undefined || others.length === 0) return first ?? null;
  const texts = [first, ...others].map(({ text }) => text);
  if (!texts.some(isSettingExpression)) return { ...first, text: texts.join(', ') };
  return value.invalid(
    `${value.what}: a list holds plain names; write one expression instead, as '=["finance", team]'`,
  );
});

const priority: Kind<Written> = {
  what: 'a whole number, or FEEL that begins with =',
  schema: { type: ['integer', 'string'] },
  read: (value, reader) => (value.scalarKind === 'number' ? value.written : setting.read(value, reader)),
};

export const userTask = formVerb({
  verb: 'user-task',
  about: 'Waits until a person completes the task; the value is the name of the task.',
  main: 'name',
  fields: {
    title: optional(setting, 'The title that people see. Default: the name.'),
    description: optional(setting, 'Instructions for whoever does it.'),
    assignee: optional(setting, 'The user who does it.'),
    'candidate-users': optional(names, 'The users who may claim it.'),
    'candidate-groups': optional(names, 'The groups whose members may claim it.'),
    'excluded-users': optional(names, 'The users who can neither get nor complete it.'),
    due: optional(setting, 'A date and time, or a duration from its creation.'),
    'follow-up': optional(setting, 'When to look at the task again, in the same form as `due`.'),
    priority: optional(priority, 'Higher is more urgent. Default: 50.'),
    form: optional(name, 'The id of a form in forms/.'),
    'form-key': optional(setting, 'Names a form of another application.'),
    'completed-by': optional(variable, 'The variable that takes the name of the user who completes it.'),
    output: optional(
      variable,
      'The variable that takes the submitted values. Without it, each field becomes a variable of its own.',
    ),
    compensate: undoField,
  },
  build: (base, values) => {
    const settings = Object.entries(USER_TASK_KEYS).map(
      ([attribute, key]) => [attribute, values[key]] as const,
    );
    return undoable(
      { ...base, verb: 'user-task', settings: Object.fromEntries(settings), output: values.output },
      values.compensate,
    );
  },
});
