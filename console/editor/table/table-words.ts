/** Lint speaks of XML. This says what to do in the table instead. */
import type { ModelFinding } from '../../../base/operate/editor.ts';

export function inTableWords({ code, message, cell }: ModelFinding): string {
  if (code === 'SUTRA.DMN.RULES_MISSING') return 'The table has no rules. Click its last row to add one.';
  if (code === 'SUTRA.DMN.EXPRESSION_MISSING' && cell?.column !== null)
    return 'Fill in the column’s “Expression” with the name of the value that it tests, such as amount.';
  if (code === 'SUTRA.DMN.OUTPUT_NAME_MISSING')
    return 'Fill in “Output name”. With several outputs, each needs one.';
  if (code === 'SUTRA.FEEL.NAME_UNKNOWN' && cell?.rule !== null && !message.endsWith('?'))
    return `${message}. Put text in double quotes, or add an input column with this name.`;
  if (message.includes('never passes this test'))
    return `${message}. Correct the test, or the column’s type.`;
  return message;
}
