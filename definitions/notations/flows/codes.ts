/** Error codes of YAML flows, nearly all found at deploy time. The BPMN model built from a flow can also raise the BPMN codes. */
import type { CodeTable } from '../../../base/engine-error.ts';
import { mistake, refusal } from '../../codes.ts';

export const flowsCodes = {
  'SUTRA.FLOWS.YAML_INVALID': refusal(
    'A flow is not readable YAML, nests too deep, or uses anchors or aliases.',
    'Put quotes around an expression that contains ": " or " #", and around a cron expression that starts with "*" or "@".',
  ),
  'SUTRA.FLOWS.KEY_UNKNOWN': refusal(
    'A flow has a key that does not exist, or that means nothing where it stands.',
    'Move or correct the key as the finding says, or remove it.',
  ),
  'SUTRA.FLOWS.KEY_IGNORED': mistake(
    'A warning: a timer, signal or condition has a key that applies only to messages.',
    'Remove the key. It validates and hides nothing there.',
  ),
  'SUTRA.FLOWS.EQUALS_MISSING': refusal(
    'A value of a flow has no `=`, but could be an expression: a name that the flow has or may be given, a FEEL string, or a path, call, list or context.',
    'Write `=total` for the expression, which `sutra lint --fix` does, or `="total"` for the text.',
  ),
  'SUTRA.FLOWS.KEY_MISLEADING': mistake(
    'A key of a flow, a user task or an HTTP request is accepted, but does not do what it looks like.',
    'Write the form that the finding gives.',
  ),
  'SUTRA.FLOWS.KEY_MISSING': refusal('A flow lacks a key that it needs.', 'Add the named key.'),
  'SUTRA.FLOWS.VALUE_INVALID': refusal(
    'A value in a flow has the wrong type, or is not allowed for its key.',
    'Write a value as the finding describes it.',
  ),
  'SUTRA.FLOWS.VERB_MISSING': refusal(
    'A step of a flow has no verb, or has several.',
    'Give each step exactly one verb; the rest of its keys are options of it.',
  ),
  'SUTRA.FLOWS.ID_NEEDED': refusal(
    'Two steps of a flow would get the same id, or no id can be derived for a step.',
    'Give one of them an id of its own, as the finding proposes. Leave the one alone that is deployed already: instances wait under its id.',
  ),
  'SUTRA.FLOWS.ID_TAKEN': refusal(
    'An id in a flow is used twice, or is that of a gateway or an event that is generated for another step.',
    'Choose another id.',
  ),
  'SUTRA.FLOWS.UNREACHABLE': refusal(
    'A step of a flow comes after a step that always ends the path.',
    'Remove the step, or let a way lead to it.',
  ),
  'SUTRA.FLOWS.LOOP_MISSING': refusal(
    'A break or next stands outside a loop, or a break in a for-each whose runs go on at once.',
    'Move the step into a loop, or give the for-each one-by-one: true.',
  ),
  'SUTRA.FLOWS.WAIT_IN_HANDLER': refusal(
    'A handler with `continue: true` in a block with `on-message` waits for a message, a signal, a condition or a person. The block would take no other message meanwhile.',
    'Set a variable in the handler, and wait in the steps of the block.',
  ),
  'SUTRA.FLOWS.VARIABLE_OUT_OF_SCOPE': refusal(
    'A step reads a variable that belongs to the runs of a for-each or of a message handler, outside these.',
    'Collect the variable into a list, or set or declare it before the loop. In a handler, copy the message to another variable.',
  ),
  'SUTRA.FLOWS.VARIABLE_RACE': refusal(
    'Runs or branches that go on at once write the same variable, or one reads what another writes.',
    'Give each a name of its own, or declare the variable with shared: true.',
  ),
  'SUTRA.FLOWS.EMPTY': refusal(
    'A list of a flow is empty, and nothing would happen there.',
    'Write at least one step, or remove the key.',
  ),
  'SUTRA.REPEAT.AT_MOST': mistake(
    'A BPMN error: a repeat has had as many runs as at-most allows, and its condition asks for another.',
    'Catch the error with on-error of a try around the repeat, or allow more runs.',
  ),
  'SUTRA.FLOWS.NOT_CONVERTIBLE': mistake(
    'A BPMN process has something that flows cannot express, or a flow has something that XML cannot hold.',
    'Nothing was written. Change the model as the finding says, or keep it in the notation that it has.',
  ),
  'SUTRA.FLOWS.CONVERSION_NOTE': mistake(
    'A warning: a part of a BPMN file is left out of the flow, or has another id or form there. It runs as before unless the warning says otherwise.',
    'Nothing, unless instances of the process are running: those keep the version that they were started with.',
  ),
} as const satisfies CodeTable;

export type FlowCode = keyof typeof flowsCodes;
