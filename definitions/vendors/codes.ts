/** Lists the codes of findings about other vendors' extensions in BPMN files. All are reported at deployment. */
import type { CodeRow, CodeTable } from '../../base/engine-error.ts';
import { refusal } from '../codes.ts';

function warning(meaning: string, remedy: string): CodeRow {
  return { httpStatus: 422, retry: 'never', meaning, remedy };
}

export const dialectCodes = {
  'SUTRA.DIALECT.NAME_UNKNOWN': warning(
    "An extension in a vendor's namespace is unknown to Sutra and is not executed. If the vendor's engine acts on it, the process runs differently here (a warning).",
    'Find out what it does there. Correct the name, or model its effect without it.',
  ),
  'SUTRA.DIALECT.NAME_MISPLACED': warning(
    "An extension stands on an element where Sutra does not execute it. If the vendor's engine does, the process runs differently here (a warning).",
    'Move the extension, or take it out.',
  ),
  'SUTRA.DIALECT.SETTING_IGNORED': warning(
    "Advice: a file mixes Sutra's settings with another modeler's, and this one has no effect.",
    'Make the setting in the place that the finding names. Other modelers show `q:` settings only in their XML view.',
  ),
  'SUTRA.DIALECT.SETTING_AFFECTS_OTHERS': warning(
    "Advice: another modeler's setting beside Sutra's changes which variables a step passes, or the rules of the whole file.",
    "Use one modeler's settings for a step, and one engine's rules for a file.",
  ),
  'SUTRA.DIALECT.UNSTATED': refusal(
    'A file has the q: namespace and the marks of another engine, and its dialect is not stated, or is not that of its marks.',
    'Write `q:dialect` on its `definitions`, or `dialect` in package.yaml.',
  ),
  'SUTRA.DIALECT.EXTENSION_REFUSED': refusal(
    'An extension of another engine would change what runs, and is not executed here.',
    'Do what the finding says, then deploy again.',
  ),
  'SUTRA.DIALECT.CODE_NOT_EXECUTED': refusal(
    'A task or listener is code of another engine: a Java class, a bean, a script in another language.',
    'Make the task an external task and run its code in a worker, or say `unbound-tasks: external-task` in package.yaml. `sutra assess` names the settings that a project needs.',
  ),
  'SUTRA.DIALECT.TASK_UNBOUND': warning(
    'A task has no implementation, or has code for another engine, and package.yaml makes it an external task (a warning).',
    'Let a worker fetch the channel that the finding names. To end the warning, make it an external task with that topic.',
  ),
  'SUTRA.DIALECT.LISTENER_IGNORED': warning(
    'A listener of another engine is left out, because `listeners` in package.yaml or `sutra.compat.ignore-listeners` allows that (a warning).',
    'If the process depends on the listener, make it a task. Otherwise remove it.',
  ),
  'SUTRA.DIALECT.VERSION_NUMBER': warning(
    'A call is bound to a version number, which may mean another version here than in the other engine (a warning).',
    'Compare it with the number that the Camunda API lists, or bind the call by versionTag.',
  ),
  'SUTRA.DIALECT.BEHAVIOUR_DIFFERS': warning(
    'An element runs here, but not exactly as in the engine that the file was made for (a warning).',
    'Read the difference in the finding, and check that the process does not depend on it.',
  ),
  'SUTRA.DIALECT.LOOP_IGNORED': warning(
    'An activity of a Camunda 7 file has a loop marker with a condition or a maximum, and runs once, as it does there (a warning).',
    'Draw the loop with a gateway, or remove the marker.',
  ),
  'SUTRA.DIALECT.DEFAULT_FLOW_ASSUMED': warning(
    'An exclusive gateway of a Camunda 7 file has no default flow and one flow without a condition, which counts as the default (a warning).',
    'Mark the flow as the default of the gateway.',
  ),
  'SUTRA.DIALECT.CONDITION_IGNORED': warning(
    'A flow out of a parallel or event-based gateway has a condition, which is ignored as in Camunda (a warning).',
    'Remove the condition, or use an exclusive or inclusive gateway.',
  ),
  'SUTRA.DIALECT.NOTHING_SENT': warning(
    'A message event of a Camunda 7 file has neither a message nor an implementation. As there, it does nothing (a warning).',
    'Give it an implementation, or make it a plain event.',
  ),
  'SUTRA.DIALECT.EXPRESSION_REFUSED': refusal(
    'An expression in the language of another engine has no translation into FEEL.',
    'Write it in FEEL, or work its value out in a task.',
  ),
  'SUTRA.DIALECT.VALUE_INVALID': refusal(
    'An extension has a value that its own engine would not accept, or an expression where the value must be known at deployment.',
    'Correct the value at the reported line and column, then deploy again.',
  ),
} as const satisfies CodeTable;

export type DialectCode = keyof typeof dialectCodes;
