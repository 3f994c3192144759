/** Reports a setting of a user task that names a variable but lacks its `=`, and is therefore plain text. */
import type { Finding } from '../../../base/engine-error.ts';
import { asAdvice } from '../../advice.ts';
import { shown } from '../../data/xml/shown.ts';
import { compileExpression, isFeel } from '../../feel.ts';
import { mayBe } from '../../feel/check/static-type.ts';
import type { ProcessDefinition, UserTask } from '../../model/model.ts';
import type { LiteralSetting } from '../../model/user-task.ts';
import { namesReadIn } from '../../model/variables/reads-and-writes.ts';
import type { VariableTypes } from '../types/variable-types.ts';

const USER_SETTINGS = ['assignee', 'candidateUsers', 'excludedUsers'];
const LIST_SETTINGS = ['candidateUsers', 'candidateGroups', 'excludedUsers'];

/** Matches the name in `${order.id}` or `{{order.id}}`. */
const PLACEHOLDER = /(?:[$#]\{|\{\{)\s*(\w+)/;
/** Prose such as `amount or date` is valid FEEL too, so only a path, a list, a call, a joined string or an `if` counts. */
const LOOKS_LIKE_FEEL = /^\w+(?:\.\w+)+$|^[\w.]*\[.+\]|^[a-z][\w ]*\w\(.+\)$|"\s*\+|\+\s*"|^if /;

export function checkLiteralSettings(
  process: ProcessDefinition,
  typesOf: (process: ProcessDefinition) => VariableTypes,
): readonly Finding[] {
  const tasks = [...process.nodes.values()].filter((node) => node.kind === 'userTask');
  // Other engines mark an expression in other ways.
  if (tasks.length === 0 || process.isForeign === true) return [];
  const types = typesOf(process);
  const variables = new Set([...types.names(), ...(process.inputs?.keys() ?? []), ...namesReadIn(process)]);
  return tasks.flatMap((task) =>
    (task.details?.literals ?? []).flatMap((literal) => {
      const isMeant = (word: string): boolean =>
        variables.has(word) && canHoldSetting(word, literal, task, types);
      const form = computedFormOf(literal, variables, isMeant);
      if (form === null) return [];
      const message = `${shown(literal.text)} is taken as plain text; to use the variable, write ${form}`;
      const finding: Finding = {
        code: 'SUTRA.FLOWS.KEY_MISLEADING',
        severity: 'warning',
        message,
        place: literal.place,
      };
      // A wrong text in another setting shows in the inbox, but this one silently lets the excluded user in.
      return literal.setting === 'excludedUsers' ? finding : asAdvice(finding);
    }),
  );
}

/** Returns what the author probably meant to write, or null if the text is meant as it is. */
function computedFormOf(
  { setting, text }: LiteralSetting,
  variables: ReadonlySet<string>,
  isMeant: (word: string) => boolean,
): string | null {
  const placeholder = PLACEHOLDER.exec(text)?.[1];
  if (placeholder !== undefined) {
    const isName = USER_SETTINGS.includes(setting) || LIST_SETTINGS.includes(setting);
    return isName || variables.has(placeholder) ? 'FEEL, as in ="Order " + order.id' : null;
  }
  // The key of another application's form is often a file name, such as `order.html`.
  if (setting === 'formKey' && /\.(?:html?|json|form)$/.test(text)) return null;
  const isExpression = (part: string): boolean =>
    LOOKS_LIKE_FEEL.test(part) &&
    isFeel(part) &&
    compileExpression(part).names.some((name) => variables.has(name));
  if (isExpression(text)) return `=${text}`;
  if (isMeant(text)) return `=${text}, and to keep the text, ="${text}"`;
  const parts = LIST_SETTINGS.includes(setting) ? text.split(',').map((part) => part.trim()) : [];
  const isComputed = (part: string): boolean => isExpression(part) || isMeant(part);
  if (!parts.some(isComputed)) return null;
  return `=[${parts.map((part) => (isComputed(part) ? part : JSON.stringify(part))).join(', ')}]`;
}

/** A single word may equal the name of a variable by chance, as the group `finance` equals the result of its approval. */
function canHoldSetting(
  name: string,
  { setting }: LiteralSetting,
  task: UserTask,
  types: VariableTypes,
): boolean {
  if (setting === 'excludedUsers') return true;
  const origins = (types.graph.writesByName.get(name) ?? []).map(({ write }) => write?.origin.kind ?? '');
  const variable = types.lookUp(name, types.graph.beginOf(task));
  if (typeof variable === 'string')
    return variable === 'unlisted' && origins.length === 0 && USER_SETTINGS.includes(setting);
  if (!mayBe(variable.type, 'string', 'list')) return false;
  // A group or a title is hardly ever a user's name, a whole message or a whole answer.
  return (
    USER_SETTINGS.includes(setting) ||
    !origins.some((kind) => ['string', 'person', 'message', 'answer'].includes(kind))
  );
}
