/** Tells a worker which code of another engine its task stands for, so that one worker can serve all such tasks. */
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import { CODE_HEADER, type CodeOperand, type CodeWork } from '../../../definitions/model/vendor-model.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { evaluateCopy } from './copied-values.ts';
import { headerText } from './evaluate.ts';

/** The limit on the total length of the values in a task's code header, because a program may get headers in its environment. */
export const MAX_CODE_VALUES_LENGTH = 32_000;

/** Builds the headers that describe a task's code: one for each simple field, and a full JSON description if workers fetch the task. */
export function codeHeaders(
  step: Step,
  token: LiveToken,
  code: CodeWork,
  hasWorkers: boolean,
): Record<string, string> {
  const headers = new Map<string, string>();
  const groups = new Map<CodeOperand['group'], [string, Context][]>();
  let room = MAX_CODE_VALUES_LENGTH;
  for (const operand of code.operands) {
    const { group, name, text, variable } = operand;
    const found = valueOf(step, token, operand);
    const header = group === 'fields' && 'value' in found ? headerText(found.value) : null;
    if (header !== null && /^[\w.-]+$/.test(name) && !/\p{Cc}|^sutra-park-/iu.test(name + header))
      headers.set(name, header);
    const size = asciiJson(found).length;
    const fits = size <= room;
    if (fits) room -= size;
    const description = {
      text,
      ...(variable !== null && { variable }),
      ...(fits ? found : { error: 'the value is too large' }),
    };
    groups.set(group, [...(groups.get(group) ?? []), [name, description]]);
  }
  const evaluated = [...groups].map(([group, all]) => [
    group,
    group === 'arguments' ? all.map(([, description]) => description) : Object.fromEntries(all),
  ]);
  if (hasWorkers) headers.set(CODE_HEADER, asciiJson({ ...code.facts, ...Object.fromEntries(evaluated) }));
  return Object.fromEntries(headers);
}

/** Evaluates an operand of the task's code. An error does not fail the task, as a name may be a bean that only the worker has. */
function valueOf(
  step: Step,
  token: LiveToken,
  { expression }: CodeOperand,
): { value: Value } | { error: string } {
  if (expression === null) return { error: 'only the worker can evaluate it' };
  try {
    return { value: evaluateCopy(step, token, expression) };
  } catch (error) {
    if (!(error instanceof ElementFailure) || error.code === 'SUTRA.CORE.COST_LIMIT') throw error;
    return { error: error.message };
  }
}

function asciiJson(data: unknown): string {
  return toPlainJson(data).replaceAll(
    /[^ -~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
